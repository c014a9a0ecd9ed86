/* A standby asks the leader for permits, over real HTTP. A permit allows the standby to
 * depose the leader after a given time of silence (core/election/machine/permits.h). The
 * election is a fake. In the second test, the leader is a fake too. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "election/driver/permit_client.h"
#include "election/driver/permit_server.h"
#include "lib/test_host.h"

#define ZNODE "json.info_0000000007"
#define ENOUGH_MS 20000u

struct fixture {
    struct test_host *th;
    struct mu_member leader;
    struct permit_client *client;
    /* What the standby has asked the election to do. */
    int deposes;
    uint64_t deposed_mark;
    char proof[80];
    bool is_deposed;
    /* The leader's election. */
    uint64_t mark;
    int looks;
    /* The requests that the fake leader has not answered yet. */
    struct mu_http_exchange *open[256];
    size_t open_count;
};

static int on_depose(void *arg,
                     const struct mu_member *member,
                     uint64_t mark,
                     const char *proof,
                     struct mu_error *err)
{
    (void)err;
    struct fixture *x = arg;
    assert_string_equal(member->znode, ZNODE);
    x->deposes++;
    x->deposed_mark = mark;
    snprintf(x->proof, sizeof(x->proof), "%s", proof);
    x->is_deposed = true;
    return 0;
}

static struct fixture *open_fixture(void)
{
    struct fixture *x = MU_NEW(struct fixture);
    x->th = test_host_open();
    x->leader = (struct mu_member){.struct_size = sizeof(x->leader),
                                   .id = "it",
                                   .hostname = "localhost",
                                   .ip = "127.0.0.1",
                                   .znode = ZNODE};
    const struct permit_client_config cfg = {
        .host = x->th->host, .self_id = "me", .depose = on_depose, .arg = x};
    x->client = permit_client_create(&cfg);
    return x;
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void close_fixture(struct fixture *x)
{
    bool is_stopped = false;
    permit_client_stop(x->client, set_flag, &is_stopped);
    assert_false(is_stopped);
    assert_true(test_host_run_until(x->th, &is_stopped, ENOUGH_MS));
    permit_client_destroy(x->client);
    for (size_t i = 0; i < x->open_count; i++) {
        x->th->host->http_reply(x->open[i], 503, NULL, 0, "", 0);
    }
    test_host_close(x->th);
    free(x);
}

static void wait_a_little(struct fixture *x)
{
    bool never = false;
    (void)test_host_run_until(x->th, &never, 10);
}

/* ---- the real leader ---- */

static int el_change_mark(void *instance, mu_mark_cb cb, void *arg, struct mu_error *err)
{
    (void)err;
    struct fixture *x = instance;
    cb(arg, ++x->mark);
    return 0;
}

static void on_look(void *arg)
{
    struct fixture *x = arg;
    x->looks++;
}

static void permits_limit_the_lease_only_while_a_standby_asks(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    const struct mu_election_ops ops = {
        .struct_size = sizeof(ops), .change_mark = el_change_mark, .depose_marked = NULL};
    const struct permit_server_config cfg = {.host = x->th->host,
                                             .listener = "master",
                                             .self_id = "it",
                                             .ops = &ops,
                                             .instance = x,
                                             .entry = &x->leader,
                                             .look = on_look,
                                             .arg = x};
    struct permit_server *s = permit_server_create(&cfg);
    assert_int_equal(permit_server_start(s, NULL), 0);
    x->leader.port = test_host_listen(x->th, "master");
    permit_server_lead(s, true);
    assert_true(permit_server_lease_ms(s) == MU_NEVER_MS);
    permit_client_set(x->client, &x->leader);
    while (permit_server_lease_ms(s) == MU_NEVER_MS) {
        wait_a_little(x);
    }
    assert_true(x->mark > 0);
    uint64_t first = permit_server_lease_ms(s);
    while (permit_server_lease_ms(s) <= first) {
        wait_a_little(x);
    }
    assert_true(x->looks > 0);
    /* The standby has gone. Its permit becomes invalid, and the leader continues to
     * lead. */
    permit_client_set(x->client, NULL);
    uint64_t mark = x->mark;
    while (permit_server_lease_ms(s) != MU_NEVER_MS) {
        wait_a_little(x);
    }
    assert_true(x->mark > mark);
    permit_server_lead(s, false);
    assert_true(permit_server_lease_ms(s) == MU_NEVER_MS);
    assert_int_equal(x->deposes, 0);
    permit_server_destroy(s);
    close_fixture(x);
}

/* ---- a leader that falls silent ---- */

static void
on_question(void *arg, struct mu_http_exchange *e, const struct mu_http_request *req)
{
    struct fixture *x = arg;
    const char *heard =
        mu_http_header_get(req->headers, req->header_count, "Muster-Heard");
    assert_non_null(heard);
    if (strcmp(heard, "0") != 0) {
        assert_string_equal(heard, "12");
        assert_true(x->open_count < MU_COUNT_OF(x->open));
        x->open[x->open_count++] = e;
        return;
    }
    const struct mu_http_header permit[] = {{"Muster-Master-Id", "it"},
                                            {"Muster-Answer", "12"},
                                            {"Muster-Znode", ZNODE},
                                            {"Muster-Mark", "5"},
                                            {"Muster-Wait-Ms", "600"}};
    x->th->host->http_reply(e, 200, permit, MU_COUNT_OF(permit), "", 0);
}

static void a_standby_deposes_a_leader_that_falls_silent(void **state)
{
    (void)state;
    struct fixture *x = open_fixture();
    assert_int_equal(x->th->host->http_route(x->th->host, "agent", "POST",
                                             "/api/v1/leader-watch", on_question, x,
                                             NULL),
                     0);
    x->leader.port = test_host_listen(x->th, "agent");
    permit_client_set(x->client, &x->leader);
    assert_true(test_host_run_until(x->th, &x->is_deposed, ENOUGH_MS));
    assert_true(x->deposed_mark == 5);
    assert_non_null(strstr(x->proof, "silent"));
    assert_true(x->open_count > 0);
    close_fixture(x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(permits_limit_the_lease_only_while_a_standby_asks),
        cmocka_unit_test(a_standby_deposes_a_leader_that_falls_silent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
