/* A master that does not lead forwards requests to the leader. While there is no leader,
 * the requests wait. */
#include <errno.h>
#include <stdio.h>

#include "kit/to_leader.h"
#include "relay_kit.h"

struct rig {
    struct relay_kit kit;
    struct mu_core core;
    struct plug_to_leader t;
    struct mu_http_exchange x;
    bool leads, recovered;
    const char *leader_ip; /* NULL: no other master leads */
    int answered_here;
};

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    const struct rig *r = c->impl;
    (void)key;
    assert_int_equal(type, MU_Q_MASTER);
    const struct mu_member leader = {.struct_size = sizeof(leader),
                                     .id = "other",
                                     .hostname = "unknown-name",
                                     .ip = r->leader_ip,
                                     .port = 5050,
                                     .app_port = 8080};
    const struct mu_master_row row = {.id = "this",
                                      .leading = r->leads,
                                      .recovered = r->recovered,
                                      .leader = r->leader_ip != NULL ? &leader : NULL};
    cb(arg, &row);
    return 1;
}

static void
on_refused(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    (void)arg;
    assert_false(x->is_answered);
    x->is_answered = true;
    x->status = status;
    (void)snprintf(x->text, sizeof(x->text), "%s", text);
}

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct rig *r = arg;
    (void)req;
    if (plug_to_leader(&r->t, x, on_request, r)) {
        r->answered_here++;
        x->is_answered = true;
    }
}

static void open_rig(struct rig *r)
{
    memset(r, 0, sizeof(*r));
    relay_kit_open(&r->kit);
    r->core = (struct mu_core){
        .struct_size = sizeof(struct mu_core), .impl = r, .query = query};
    r->t = (struct plug_to_leader){
        .host = &r->kit.host, .core = &r->core, .wait_ms = 1000, .refuse = on_refused};
    relay_kit_ask(&r->x, "GET", "/a", NULL, 0, "");
}

static void close_rig(struct rig *r)
{
    plug_to_leader_stop(&r->t);
    assert_int_equal(r->t.count, 0);
    assert_true(r->x.is_answered);
    relay_kit_end_exchange(&r->x);
    relay_kit_close(&r->kit);
}

static void the_leader_answers_a_request_without_forwarding_it(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    r.leads = r.recovered = true;
    on_request(&r, &r.x, &r.x.request);
    assert_int_equal(r.answered_here, 1);
    close_rig(&r);
}

static void a_standby_passes_requests_to_the_same_port(void **state)
{
    (void)state;
    for (int is_marathon = 0; is_marathon < 2; is_marathon++) {
        struct rig r;
        open_rig(&r);
        r.leader_ip = "10.0.0.2";
        r.x.request.listener = is_marathon ? "marathon" : "master";
        on_request(&r, &r.x, &r.x.request);
        assert_int_equal(r.kit.target_count, 1);
        struct mu_stream *target = &r.kit.targets[0];
        assert_string_equal(target->address,
                            is_marathon ? "10.0.0.2:8080" : "10.0.0.2:5050");
        relay_kit_open_stream(target);
        assert_non_null(strstr(target->out.data, "X-Muster-Passed-By: us:5050\r\n"));
        relay_kit_say(target, "answer", 6);
        assert_string_equal(r.x.client.out.data, "answer");
        relay_kit_end_stream(target, 0, "end");
        close_rig(&r);
    }
}

static void a_request_waits_for_the_next_leader(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    r.leader_ip = "10.0.0.2";
    on_request(&r, &r.x, &r.x.request);
    /* The leader is dead. */
    relay_kit_end_stream(&r.kit.targets[0], -ECONNREFUSED, "refused");
    assert_false(r.x.is_answered);
    r.leader_ip = NULL;
    relay_kit_advance(&r.kit, 200);
    assert_int_equal(r.kit.target_count, 1);
    r.leader_ip = "10.0.0.3";
    relay_kit_advance(&r.kit, 200);
    assert_int_equal(r.kit.target_count, 2);
    assert_string_equal(r.kit.targets[1].address, "10.0.0.3:5050");
    relay_kit_open_stream(&r.kit.targets[1]);
    relay_kit_say(&r.kit.targets[1], "x", 1);
    relay_kit_end_stream(&r.kit.targets[1], 0, "end");
    close_rig(&r);
}

static void a_request_waits_until_this_master_leads(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    on_request(&r, &r.x, &r.x.request);
    r.leads = true;
    relay_kit_advance(&r.kit, 200);
    assert_int_equal(r.answered_here, 0); /* the master has not recovered its state yet */
    r.recovered = true;
    relay_kit_advance(&r.kit, 200);
    assert_int_equal(r.answered_here, 1);
    close_rig(&r);
}

static void waiting_requests_are_answered_in_order_and_in_batches(void **state)
{
    (void)state;
    enum { COUNT = 200 };
    static struct mu_http_exchange x[COUNT];
    struct rig r;
    open_rig(&r);
    for (size_t i = 0; i < COUNT; i++) {
        relay_kit_ask(&x[i], "GET", "/a", NULL, 0, "");
        on_request(&r, &x[i], &x[i].request);
    }
    relay_kit_hang_up(&x[1]);
    r.leads = r.recovered = true;
    int before = 0;
    while (r.answered_here < COUNT - 1) {
        relay_kit_advance(&r.kit, 50);
        assert_in_range(r.answered_here - before, 1, 64);
        before = r.answered_here;
        for (size_t i = 2; i < COUNT; i++) {
            assert_int_equal(x[i].is_answered, i <= (size_t)before);
        }
    }
    r.x.is_answered = true;
    close_rig(&r);
}

static void a_request_gets_503_if_no_master_leads_in_time(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    on_request(&r, &r.x, &r.x.request);
    relay_kit_advance(&r.kit, 900);
    assert_false(r.x.is_answered);
    relay_kit_advance(&r.kit, 200);
    assert_int_equal(r.x.status, 503);
    assert_string_equal(r.x.text, "no master leads at the moment");
    close_rig(&r);
}

/* The leader may have carried out the request, so the request must not be sent again. */
static void a_request_that_may_have_arrived_is_not_repeated(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    r.leader_ip = "10.0.0.2";
    on_request(&r, &r.x, &r.x.request);
    relay_kit_open_stream(&r.kit.targets[0]);
    relay_kit_end_stream(&r.kit.targets[0], -ECONNRESET, "reset");
    assert_int_equal(r.x.status, 502);
    close_rig(&r);
}

static void a_change_outlasts_the_election_after_a_loss_of_power(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    r.leader_ip = "10.0.0.2";
    r.x.request.method = "POST";
    on_request(&r, &r.x, &r.x.request);
    relay_kit_advance(&r.kit, 3000);
    relay_kit_end_stream(&r.kit.targets[0], -ETIMEDOUT, "too long");
    r.leader_ip = NULL;
    relay_kit_advance(&r.kit, 5000);
    r.leads = r.recovered = true;
    relay_kit_advance(&r.kit, 200);
    assert_int_equal(r.answered_here, 1);
    close_rig(&r);
}

static void no_request_waits_for_a_former_leader(void **state)
{
    (void)state;
    for (int is_change = 0; is_change < 2; is_change++) {
        struct rig r;
        open_rig(&r);
        r.leader_ip = "10.0.0.2";
        r.x.request.method = is_change ? "POST" : "GET";
        on_request(&r, &r.x, &r.x.request);
        relay_kit_open_stream(&r.kit.targets[0]);
        for (int second = 0; second < 13; second++) {
            assert_false(r.x.is_answered);
            r.leader_ip = second < 5 ? "10.0.0.2" : second < 10 ? NULL : "10.0.0.3";
            relay_kit_advance(&r.kit, 1000);
        }
        assert_int_equal(r.x.status, is_change ? 502 : 503);
        close_rig(&r);
    }
}

static void two_standbys_do_not_pass_a_request_back_and_forth(void **state)
{
    (void)state;
    static const struct mu_http_header passed = {"X-Muster-Passed-By", "them:5050"};
    struct rig r;
    open_rig(&r);
    r.leader_ip = "10.0.0.2";
    r.x.request.headers = &passed;
    r.x.request.header_count = 1;
    on_request(&r, &r.x, &r.x.request);
    assert_int_equal(r.x.status, 503);
    assert_int_equal(r.kit.target_count, 0);
    close_rig(&r);
}

static void a_waiting_client_may_leave(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    on_request(&r, &r.x, &r.x.request);
    relay_kit_hang_up(&r.x);
    assert_int_equal(r.t.count, 0);
    close_rig(&r);
}

static void stop_answers_all_waiting_requests_with_503(void **state)
{
    (void)state;
    for (int has_leader = 0; has_leader < 2; has_leader++) {
        struct rig r;
        open_rig(&r);
        r.leader_ip = has_leader ? "10.0.0.2" : NULL;
        on_request(&r, &r.x, &r.x.request);
        plug_to_leader_stop(&r.t);
        assert_int_equal(r.x.status, 503);
        close_rig(&r);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_leader_answers_a_request_without_forwarding_it),
        cmocka_unit_test(a_standby_passes_requests_to_the_same_port),
        cmocka_unit_test(a_request_waits_for_the_next_leader),
        cmocka_unit_test(a_request_waits_until_this_master_leads),
        cmocka_unit_test(waiting_requests_are_answered_in_order_and_in_batches),
        cmocka_unit_test(a_request_gets_503_if_no_master_leads_in_time),
        cmocka_unit_test(a_request_that_may_have_arrived_is_not_repeated),
        cmocka_unit_test(a_change_outlasts_the_election_after_a_loss_of_power),
        cmocka_unit_test(no_request_waits_for_a_former_leader),
        cmocka_unit_test(two_standbys_do_not_pass_a_request_back_and_forth),
        cmocka_unit_test(a_waiting_client_may_leave),
        cmocka_unit_test(stop_answers_all_waiting_requests_with_503),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
