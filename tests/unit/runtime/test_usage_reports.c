/* Agents report the usage of their tasks to the leading master. The tests check which
 * agents the master asks, and which reports it accepts. The master is real (reign_kit.h),
 * and the test acts as the agent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "agent/driver/agent_driver.h"
#include "base/alloc.h"
#include "domain/message.h"
#include "link/link_client.h"
#include "reign_kit.h"

struct agent {
    struct kit *k;
    struct link_client *link;
    uint32_t abilities;
    uint16_t port;
    struct mu_agent_id id;
    uint64_t number; /* of the link */
    bool is_registered, is_wanted;
    uint64_t wanted_ms;
};

static void on_up(void *arg, uint64_t link)
{
    struct agent *a = arg;
    struct mu_msg m;
    struct mu_agent_info info = {.port = a->port, .abilities = a->abilities};
    info.hostname = mu_xstrdup("host");
    info.ip = mu_xstrdup("127.0.0.1");
    a->number = link;
    mu_msg_init(&m, MU_MSG_REGISTER);
    mu_msg_set_agent(&m, &info);
    link_client_send(a->link, link, &m);
    mu_msg_release(&m);
    mu_agent_info_release(&info);
}

static void on_down(void *arg, uint64_t link, const char *why)
{
    (void)arg, (void)link, (void)why;
}

static void on_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    struct agent *a = arg;
    (void)link;
    if (msg->type == MU_MSG_REGISTERED) {
        a->id = msg->agent_id;
        a->is_registered = true;
    } else if (msg->type == MU_MSG_WANT_USAGE) {
        a->wanted_ms = msg->heartbeat_ms;
        a->is_wanted = true;
    }
}

static const struct link_client_events link_events = {on_up, on_down, on_message};

static struct agent *add_agent(struct kit *k, uint16_t port, uint32_t abilities)
{
    struct agent *a = MU_NEW(struct agent);
    char master[32];
    a->k = k;
    a->port = port;
    a->abilities = abilities;
    (void)snprintf(master, sizeof(master), "127.0.0.1:%u", (unsigned)a->k->port);
    a->link = link_client_create(a->k->th->host, &link_events, a);
    link_client_set_master(a->link, master);
    assert_true(kit_run_until(a->k, &a->is_registered));
    return a;
}

/* Start a master that leads, and register one agent. */
static struct agent *open_agent(uint32_t abilities)
{
    struct kit *k = kit_open();
    kit_elect(k);
    kit_wait_for_status(k, k->app_port, "/v2/apps", 200);
    return add_agent(k, 5051, abilities);
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void stop_link(struct agent *a)
{
    bool is_stopped = false;
    link_client_stop(a->link, set_flag, &is_stopped);
    assert_true(kit_run_until(a->k, &is_stopped));
}

static void close_agent(struct agent *a)
{
    stop_link(a);
    kit_close(a->k);
    link_client_destroy(a->link);
    free(a);
}

static void report(struct agent *a, const char *about, uint32_t tasks)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_USAGE);
    (void)snprintf(m.agent_id.s, sizeof(m.agent_id.s), "%s", about);
    for (uint32_t i = 0; i < tasks; i++) {
        const struct mu_usage_sample s = {5, 4096, 1500 + i, 2};
        char id[16];
        (void)snprintf(id, sizeof(id), "t%u", i);
        mu_msg_add_usage(&m, id, "f", &s);
    }
    link_client_send(a->link, a->number, &m);
    mu_msg_release(&m);
}

struct seen {
    struct agent *a;
    uint32_t rows;
};

static void on_row(void *arg, const void *data)
{
    struct seen *seen = arg;
    const struct mu_usage_row *row = data;
    assert_string_equal(row->agent_id, seen->a->id.s);
    assert_string_equal(row->framework_id, "f");
    assert_int_equal(row->sample_count, 1);
    assert_int_equal(row->samples[0].cpu_milli, 1500 + seen->rows);
    assert_int_equal(row->samples[0].mem_bytes, 4096);
    assert_int_equal(row->samples[0].processes, 2);
    assert_int_equal(row->samples[0].wall_ms, 5);
    seen->rows++;
}

static int look(struct agent *a, const char *agent_id)
{
    struct seen seen = {a, 0};
    const struct mu_core *core = a->k->core;
    int count = core->query(core, MU_Q_USAGE, agent_id, on_row, &seen);
    assert_true(count < 0 || (uint32_t)count == seen.rows);
    return count;
}

static void wait_for_rows(struct agent *a, int rows)
{
    /* The suite's time limit ends the test if the rows never arrive. */
    while (look(a, a->id.s) != rows) {
        bool never = false;
        (void)test_host_run_until(a->k->th, &never, 5);
    }
}

static void a_usage_query_makes_the_master_ask_its_agents_for_reports(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    assert_false(a->is_wanted);
    assert_int_equal(look(a, NULL), 0);
    assert_true(kit_run_until(a->k, &a->is_wanted));
    assert_int_equal(a->wanted_ms, 60000);
    report(a, a->id.s, 3);
    wait_for_rows(a, 3);
    assert_int_equal(look(a, NULL), 3);
    assert_int_equal(look(a, "nobody"), 0);
    /* The next report leaves out a task that has ended. */
    report(a, a->id.s, 1);
    wait_for_rows(a, 1);
    /* When the link is lost, the master removes the agent's rows. */
    link_client_set_master(a->link, NULL);
    wait_for_rows(a, 0);
    assert_int_equal(look(a, NULL), 0);
    close_agent(a);
}

static void an_agent_reports_only_about_itself(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES);
    struct agent *other = add_agent(a->k, 5052, AGENT_ABILITIES);
    assert_int_equal(look(a, NULL), 0);
    report(other, other->id.s, 3);
    wait_for_rows(other, 3);
    report(a, other->id.s, 2);
    report(a, "unknown", 2);
    report(a, "", 2);
    /* A link keeps the order. When this report is visible, the master has read all. */
    report(a, a->id.s, 1);
    wait_for_rows(a, 1);
    assert_int_equal(look(other, other->id.s), 3);
    assert_int_equal(look(a, "unknown"), 0);
    stop_link(other);
    kit_lose(a->k, "test");
    assert_int_equal(look(a, NULL), MU_E_NOT_LEADER);
    close_agent(a);
    link_client_destroy(other->link);
    free(other);
}

static void an_older_agent_is_not_asked_for_usage_reports(void **state)
{
    (void)state;
    struct agent *a = open_agent(AGENT_ABILITIES & ~(uint32_t)MU_CAN_USAGE);
    assert_int_equal(look(a, NULL), 0);
    assert_int_equal(kit_ask(a->k, "GET", a->k->port, "/state", NULL), 200);
    test_host_turn(a->k->th, 20);
    assert_false(a->is_wanted);
    close_agent(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_usage_query_makes_the_master_ask_its_agents_for_reports),
        cmocka_unit_test(an_agent_reports_only_about_itself),
        cmocka_unit_test(an_older_agent_is_not_asked_for_usage_reports),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
