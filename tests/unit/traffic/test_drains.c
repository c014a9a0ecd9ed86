/* Withdrawals of direct connections, between a fake table and a fake kernel. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "lib/test_host.h"
#include "private/drains.h"
#include "transit/sysctl.h"

#define TASK 0x0a380102u
#define SERVICE 0xc6120102u
enum { FULL_TIMEOUT_S = 432000, LAST_MARK = 7 };

static struct world {
    struct test_host *th;
    struct trf_table table;
    struct prv_drains drains;
    mu_cb synced_cb;
    bool is_syncing, has_count, is_closed;
    uint32_t count;
} w;

int trf_sysctl_get(const char *name)
{
    (void)name;
    return FULL_TIMEOUT_S;
}

/* Only the first flow counts. */
int trf_flows_forget(bool (*is_stale)(void *arg, const struct trf_flow *flow), void *arg)
{
    static const struct {
        uint32_t address, idle_s;
        uint16_t port;
        bool is_open;
    } rows[] = {{SERVICE, 10, 80, true},   {SERVICE, 700, 80, true},
                {SERVICE, 10, 80, false},  {TASK, 10, 80, true},
                {SERVICE, 10, 4369, true}, {SERVICE, 10, 53, true}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        (void)is_stale(arg,
                       &(struct trf_flow){.address = rows[i].address,
                                          .translated_address = TASK,
                                          .translated_port = rows[i].port,
                                          .timeout_s = FULL_TIMEOUT_S - rows[i].idle_s,
                                          .is_open = rows[i].is_open});
    }
    return 0;
}

void prv_filter_sync(struct prv_filter *f, mu_cb cb, void *arg)
{
    (void)f;
    assert_ptr_equal(arg, &w.drains);
    w.synced_cb = cb;
    w.is_syncing = true;
}

void trf_table_limit_marks(struct trf_table *t, uint64_t limit)
{
    t->mark_limit = limit;
}

void trf_table_direct_connections(struct trf_table *t,
                                  const char *instance_id,
                                  uint32_t count)
{
    (void)instance_id;
    /* After the confirmation, the leader would assume that there is no connection. */
    assert_int_equal(t->mark_limit, LAST_MARK);
    w.count = count;
    w.has_count = true;
}

static void withdraw(struct trf_range range)
{
    char id[] = "/web", member[] = "/web open", ip[] = "10.56.1.2";
    char tcp[] = "0", udp[] = SVC_UDP_PREFIX "1";
    struct svc_endpoint ends[] = {{.service = id, .port_id = tcp, .ip = ip, .port = 80},
                                  {.service = id, .port_id = udp, .ip = ip, .port = 53}};
    const struct svc_instance i = {.id = id,
                                   .service = id,
                                   .member = member,
                                   .container_ip = ip,
                                   .state = SVC_LEAVING,
                                   .endpoints = ends,
                                   .endpoint_count = 2};
    w = (struct world){.th = test_host_open()};
    w.table = (struct trf_table){.host = w.th->host,
                                 .private_range = range,
                                 .last_mark = LAST_MARK,
                                 .mark_limit = UINT64_MAX};
    prv_drains_begin(&w.drains, &w.table, (struct prv_filter *)&w);
    prv_drains_service(&w.drains, NULL,
                       &(struct svc_service){.id = id, .direct_peers = true});
    prv_drains_instance(&w.drains, NULL, &i);
}

static void on_closed(void *arg)
{
    *(bool *)arg = true;
}

static int close_world(void **state)
{
    (void)state;
    prv_drains_close(&w.drains, on_closed, &w.is_closed);
    assert_true(test_host_run_until(w.th, &w.is_closed, TEST_LIMIT_MS));
    prv_drains_release(&w.drains);
    test_host_close(w.th);
    return 0;
}

static void only_live_connections_to_known_ports_hold_a_stop_up(void **state)
{
    (void)state;
    withdraw((struct trf_range){0x0a380000, 13});
    assert_true(test_host_run_until(w.th, &w.is_syncing, TEST_LIMIT_MS));
    w.synced_cb(&w.drains);
    assert_true(test_host_run_until(w.th, &w.has_count, TEST_LIMIT_MS));
    assert_int_equal(w.count, 1);
    assert_int_equal(w.table.mark_limit, UINT64_MAX);
}

static void a_host_outside_the_network_waits_for_no_rules(void **state)
{
    (void)state;
    withdraw((struct trf_range){0});
    assert_int_equal(w.table.mark_limit, UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(only_live_connections_to_known_ports_hold_a_stop_up,
                                  close_world),
        cmocka_unit_test_teardown(a_host_outside_the_network_waits_for_no_rules,
                                  close_world)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
