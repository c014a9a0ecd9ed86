/* The kit's table of routes, and its calls to masters. The test is the core. */
#include <errno.h>

#include "kit/administrator.h"
#include "kit/alloc.h"
#include "kit/master_calls.h"
#include "kit/route_table.h"
#include "relay_kit.h"

struct mu_http_call {
    struct mu_http_ask ask;
    bool is_cancelled;
};

static struct world {
    struct relay_kit kit;
    struct mu_core core;
    struct plug_routes routes;
    struct plug_jobs jobs;
    struct plug_calls calls;
    struct mu_http_route served[8];
    struct mu_http_call asked[8];
    size_t served_count, asked_count, member_count;
    const char *own;
    const struct mu_member *leader;
    bool leads, is_screened_out, is_not_admitted, cannot_send;
    enum mu_action denied;
    struct mu_buf trace;
} w;

static const struct mu_member members[] = {{.ip = "127.0.0.1", .port = 1},
                                           {.ip = "::1", .hostname = "b", .port = 2},
                                           {.ip = "", .hostname = "c", .port = 3},
                                           {.hostname = "away", .port = 4}};
static const struct plug_question question = {.path = "/q"};

#define TRACE(...) (void)mu_buf_printf(&w.trace, __VA_ARGS__)

static void expect_trace(const char *text)
{
    assert_string_equal(mu_buf_str(&w.trace), text);
    mu_buf_clear(&w.trace);
}

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    (void)key;
    if (type == MU_Q_MASTER) {
        cb(arg, &(struct mu_master_row){
                    .leading = w.leads, .recovered = true, .leader = w.leader});
    } else if (type == MU_Q_LOCAL_AGENT) {
        cb(arg, &(struct mu_agent_row){.master = "m:5"});
    }
    for (size_t i = 0; type == MU_Q_MASTERS && i < w.member_count; i++) {
        cb(arg, &(struct mu_member_row){
                    &members[i], i == 3 ? MU_MEMBER_AWAY : MU_MEMBER_STANDS_BY, 0});
    }
    return 1;
}

static int
serve(const struct mu_host *h, const struct mu_http_route *route, struct mu_error *err)
{
    (void)h;
    (void)err;
    w.served[w.served_count++] = *route;
    TRACE("%s%s:%d%s ", route->listener, route->pattern, route->action,
          route->is_vital ? "!" : "");
    return 0;
}

static int request(const struct mu_host *h,
                   const struct mu_http_ask *ask,
                   struct mu_http_call **out_call,
                   struct mu_error *err)
{
    (void)h;
    if (w.cannot_send) {
        return mu_fail(err, -EMFILE, "no descriptor");
    }
    assert_int_equal(ask->bits, MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER);
    assert_true(ask->timeout_ms > 0);
    *out_call = &w.asked[w.asked_count++];
    (*out_call)->ask = *ask;
    TRACE("%s ", ask->url);
    return 0;
}

static void cancel(struct mu_http_call *call)
{
    call->is_cancelled = true;
}

static const char *own_address(const struct mu_host *h)
{
    (void)h;
    return w.own;
}

static bool may(const struct mu_host *h,
                const char *principal,
                enum mu_action action,
                const char *object)
{
    (void)h;
    (void)principal;
    return action != w.denied || object != NULL;
}

static int set_up(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w));
    relay_kit_open(&w.kit);
    w.kit.host.http_serve = serve;
    w.kit.host.http_request = request;
    w.kit.host.http_cancel = cancel;
    w.kit.host.master_address = own_address;
    w.kit.host.may = may;
    w.core.query = query;
    w.own = "127.0.0.1:1";
    w.trace.max = 1024;
    w.jobs.host = &w.kit.host;
    w.calls = (struct plug_calls){&w.kit.host, &w.core, .jobs = &w.jobs};
    plug_routes_init(&w.routes, &w.kit.host, &w.core, MU_ROLE_MASTER);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    plug_routes_stop(&w.routes);
    plug_routes_release(&w.routes);
    assert_int_equal(w.calls.count + w.jobs.count, 0);
    relay_kit_close(&w.kit);
    mu_buf_release(&w.trace);
    return 0;
}

/* ---- routes ---- */

static void
handle(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)x;
    (void)req;
    assert_ptr_equal(arg, &w);
    TRACE("handle ");
}

static bool
screen(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)x;
    (void)req;
    TRACE("screen ");
    return !((struct world *)arg)->is_screened_out;
}

static bool
admit(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)x;
    (void)req;
    TRACE("admit ");
    return !((struct world *)arg)->is_not_admitted;
}

static const struct plug_route rows[] = {
    {"GET", "/a", MU_ACTION_READ, PLUG_AT_LEADER, handle},
    {"GET", "/b", MU_ACTION_CHANGE, PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, handle},
    {"GET", "/c", MU_ACTION_OPEN, PLUG_AT_AGENT | PLUG_VITAL, handle},
};
static const struct plug_route_table table = {PLUG_ROWS(rows), &w, screen, admit};

static void each_role_serves_its_rows_with_their_rights(void **state)
{
    (void)state;
    assert_int_equal(plug_routes_add(&w.routes, &table, NULL), 0);
    expect_trace("master/a:2 marathon/a:2 master/b:3 ");
    w.routes.roles = MU_ROLE_AGENT;
    assert_int_equal(plug_routes_add(&w.routes, &table, NULL), 0);
    expect_trace("agent/c:1! ");
}

static void a_table_with_an_incomplete_row_is_not_served(void **state)
{
    static const struct plug_route bad[] = {
        {"GET", "/x", .place = PLUG_AT_LEADER, .handler = handle},
        {"GET", "/x", .place = PLUG_AT_AGENT, .handler = handle},
        {"GET", "/x", MU_ACTION_READ, .handler = handle},
        {"GET", "/x", MU_ACTION_READ, PLUG_AT_LEADER | PLUG_AT_ANY_MASTER, handle},
        {"GET", "/x", MU_ACTION_READ, PLUG_AT_LEADER, NULL},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(bad); i++) {
        const struct plug_route two[] = {rows[0], bad[i]};
        const struct plug_route_table t = {PLUG_ROWS(two)};
        assert_int_equal(plug_routes_add(&w.routes, &t, NULL), MU_E_INVALID);
        expect_trace("");
    }
}

static void visit(size_t route, struct mu_http_exchange *x, const char *trace)
{
    mu_buf_clear(&w.trace);
    w.served[route].handler(w.served[route].arg, x, &x->request);
    expect_trace(trace);
}

static void a_handler_runs_only_in_its_place_and_after_both_checks(void **state)
{
    struct mu_http_exchange x;
    (void)state;
    assert_int_equal(plug_routes_add(&w.routes, &table, NULL), 0);
    relay_kit_ask(&x, "GET", "/a", NULL, 0, "");
    visit(2, &x, "screen admit handle ");
    visit(0, &x, "screen ");
    w.leads = true;
    relay_kit_advance(&w.kit, 100);
    expect_trace("screen admit handle ");
    w.is_not_admitted = true;
    visit(0, &x, "screen admit ");
    w.is_screened_out = true;
    visit(0, &x, "screen ");
    relay_kit_end_exchange(&x);
}

static void an_administrator_lacks_no_right(void **state)
{
    static const enum mu_action needed[] = {
        MU_ACTION_CHANGE,          MU_ACTION_VIEW_APPS,   MU_ACTION_CHANGE_APPS,
        MU_ACTION_VIEW_FRAMEWORKS, MU_ACTION_VIEW_TASKS,  MU_ACTION_RUN_TASKS,
        MU_ACTION_USE_SECRETS,     MU_ACTION_CLAIM_HOSTS, MU_ACTION_CLAIM_PORTS,
        MU_ACTION_REACH_HOSTS};
    (void)state;
    assert_true(plug_administers(&w.kit.host, MU_PRINCIPAL_USER "a"));
    for (size_t i = 0; i < MU_COUNT_OF(needed); i++) {
        w.denied = needed[i];
        assert_false(plug_administers(&w.kit.host, MU_PRINCIPAL_TOKEN "a"));
        assert_int_equal(plug_administers(&w.kit.host, "a"),
                         w.denied == MU_ACTION_REACH_HOSTS);
    }
}

/* ---- calls ---- */

static void answer(size_t i, int status)
{
    w.asked[i].ask.on_done(w.asked[i].ask.arg,
                           &(struct mu_http_answer){.status = status});
}

static void on_answer(void *arg, const struct mu_http_answer *a)
{
    *(int *)arg = a->status;
}

static void on_each(void *arg, const char *address, const struct mu_http_answer *a)
{
    (void)arg;
    TRACE("%s=%d ", address, a->status);
}

static void on_done(void *arg)
{
    (void)arg;
    TRACE("done ");
}

static void masters_and_agents_find_the_leader(void **state)
{
    int status = 0;
    (void)state;
    w.leader = &members[1];
    plug_ask_leader(&w.calls, &question, on_answer, &status);
    w.own = NULL;
    plug_ask_leader(&w.calls, &question, on_answer, &status);
    expect_trace("http://[::1]:2/q http://m:5/q ");
    answer(0, 200);
    answer(1, 404);
    assert_int_equal(status, 404);
}

static void a_request_that_is_not_sent_fails_later(void **state)
{
    int got[4] = {0};
    const int wanted[] = {MU_E_UNAVAILABLE, -EHOSTUNREACH, MU_E_INVALID, -EMFILE};
    (void)state;
    w.cannot_send = true;
    plug_ask_leader(&w.calls, &question, on_answer, &got[0]);
    plug_ask_master(&w.calls, NULL, &question, on_answer, &got[1]);
    plug_ask_master(&w.calls, "m:5", &(struct plug_question){.path = "q"}, on_answer,
                    &got[2]);
    plug_call_cancel(plug_ask_master(&w.calls, "m:5", &question, on_answer, &got[3]));
    assert_int_equal(got[0] | got[1] | got[2] | got[3], 0);
    relay_kit_advance(&w.kit, 1);
    assert_memory_equal(got, wanted, sizeof(got));
}

static void a_round_ends_after_all_other_present_masters(void **state)
{
    (void)state;
    w.member_count = 4;
    plug_ask_all(&w.calls, &question, on_each, on_done, NULL);
    expect_trace("http://[::1]:2/q http://c:3/q ");
    answer(1, 404);
    answer(0, 200);
    expect_trace("c:3=404 [::1]:2=200 done ");
    w.member_count = 1;
    plug_ask_all(&w.calls, &question, on_each, on_done, NULL);
    expect_trace("");
    relay_kit_advance(&w.kit, 1);
    expect_trace("done ");
}

static void a_stop_cancels_requests_and_waits_for_them(void **state)
{
    int early = 0, late = 0;
    (void)state;
    plug_ask_master(&w.calls, "m:5", &question, on_answer, &early);
    plug_calls_stop(&w.calls);
    plug_jobs_wait(&w.jobs, on_done, NULL);
    plug_ask_master(&w.calls, "m:6", &question, on_answer, &late);
    relay_kit_advance(&w.kit, 1);
    expect_trace("http://m:5/q ");
    assert_true(w.asked[0].is_cancelled && late == -ECANCELED);
    answer(0, -ECANCELED);
    relay_kit_advance(&w.kit, 1);
    expect_trace("done ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_role_serves_its_rows_with_their_rights),
        TEST(a_table_with_an_incomplete_row_is_not_served),
        TEST(a_handler_runs_only_in_its_place_and_after_both_checks),
        TEST(an_administrator_lacks_no_right),
        TEST(masters_and_agents_find_the_leader),
        TEST(a_request_that_is_not_sent_fails_later),
        TEST(a_round_ends_after_all_other_present_masters),
        TEST(a_stop_cancels_requests_and_waits_for_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
