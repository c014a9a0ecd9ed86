/* A master that does not lead forwards requests to the leader. While no leader is known,
 * this master keeps the requests for a while. If the leader may have carried out a
 * change, the master never sends that change again. */
#include "fake.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static const char *const passed_on[] = {"X-Muster-Passed-By: other:8080", NULL};
static const char *const not_taken[] = {"X-Muster-Not-Taken: x", NULL};

static const char *const json[] = {"Content-Type: application/json", NULL};

static struct fake *standby(const char *leader_host)
{
    struct fake *f = fake_open(NULL);
    f->leads = false;
    f->leader_host = leader_host;
    return f;
}

static void request_and_answer_are_forwarded_without_hop_by_hop_headers(void **state)
{
    (void)state;
    static const char *const headers[] = {"Content-Type: application/json",
                                          "Host: us:8080",
                                          "Connection: close, x-hop",
                                          "X-Own: kept",
                                          "X-Hop: left behind",
                                          "Accept-Encoding: gzip",
                                          "Via: 1.1 cache",
                                          NULL};
    static const char *const answer[] = {"Content-Type: application/json",
                                         "X-Marathon-Leader: http://them:8080",
                                         "Connection: keep-alive", NULL};
    struct fake *f = standby("them");
    struct mu_http_exchange *x =
        fake_ask_with(f, "PUT", "/v2/apps//a%20b?force=true", headers, "{\"id\":\"a\"}");
    assert_int_equal(x->status, 0);
    const struct mu_http_call *call = f->calls;
    assert_non_null(call);
    assert_string_equal(call->method, "PUT");
    assert_non_null(strstr(call->url, "http://them:"));
    assert_non_null(strstr(call->url, "/v2/apps//a%20b?force=true"));
    assert_string_equal(call->body, "{\"id\":\"a\"}");
    assert_non_null(strstr(call->headers, "X-Own: kept\n"));
    assert_non_null(strstr(call->headers, "Host: us:8080\n"));
    assert_non_null(strstr(call->headers, "Via: 1.1 cache, 1.1 us:8080\n"));
    assert_non_null(strstr(call->headers, "X-Muster-Passed-By: us:8080\n"));
    assert_null(strstr(call->headers, "X-Hop"));
    assert_non_null(strstr(call->headers, "X-Forwarded-For: "));
    assert_null(strstr(call->headers, "Connection:"));
    assert_null(strstr(call->headers, "Accept-Encoding:"));
    fake_call_answer(f, 201, answer, "{\"id\":\"/a\"}");
    fake_expect_answer(x, 201, "{\"id\":\"/a\"}");
    assert_string_equal(fake_header(x, "X-Marathon-Leader"), "http://them:8080");
    assert_string_equal(fake_header(x, "Via"), "1.1 us:8080");
    assert_null(fake_header(x, "Connection"));
    fake_close(f);
}

static void without_a_leader_a_request_waits_for_one(void **state)
{
    (void)state;
    struct fake *f = standby(NULL);
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/apps", NULL);
    fake_advance(f, 2000);
    assert_int_equal(x->status, 0);
    f->leader_host = "them";
    fake_advance(f, 100);
    fake_call_answer(f, 200, json, "{}");
    fake_expect_answer(x, 200, "{}");
    /* A waiting request is also answered when this process becomes the leader. */
    x = fake_ask(f, "GET", "/v2/apps", NULL);
    fake_call_answer(f, -ECONNREFUSED, NULL, "");
    f->leader_host = NULL;
    f->leads = true;
    fake_advance(f, 100);
    fake_expect_answer(x, 200, "{\"apps\":[]}");
    fake_close(f);
}

static void a_request_gets_503_if_no_leader_is_ready_in_time(void **state)
{
    (void)state;
    struct fake *f = standby(NULL);
    struct mu_http_exchange *x = fake_ask(f, "PUT", "/v2/apps/a", "{}");
    fake_advance(f, 6000);
    fake_expect_answer(x, 503,
                       "{\"message\":\"Could not determine the current leader.\"}");
    assert_string_equal(fake_header(x, "Retry-After"), "1");
    f->leads = true;
    f->recovered = false;
    x = fake_ask(f, "PUT", "/v2/apps/a", "{}");
    assert_int_equal(x->status, 0);
    fake_advance(f, 6000);
    assert_int_equal(x->status, 503);
    fake_close(f);
}

static void a_change_of_one_app_waits_only_for_that_app(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    f->recovered = false;
    struct mu_http_exchange *other = fake_ask(f, "PUT", "/v2/apps/b", "{}");
    struct mu_http_exchange *list = fake_ask(f, "GET", "/v2/apps/a", NULL);
    struct mu_http_exchange *x = fake_ask(f, "PATCH", "/v2/apps/a", "{}");
    f->open_app = "/a";
    fake_advance(f, 100);
    assert_int_equal(x->status, 404);
    assert_int_equal(other->status + list->status, 0);
    fake_advance(f, 6000);
    fake_close(f);
}

static void a_change_that_was_not_sent_waits_for_a_leader(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    struct mu_http_exchange *x = fake_ask(f, "POST", "/v2/apps", "{}");
    fake_call_answer(f, -EHOSTUNREACH, NULL, "");
    assert_int_equal(x->status, 0);
    fake_advance(f, 100);
    fake_call_answer(f, 201, json, "{}");
    fake_expect_answer(x, 201, "{}");
    /* The attempt to connect takes longer than a request may wait for a leader. */
    x = fake_ask(f, "POST", "/v2/apps", "{}");
    fake_advance(f, 6000);
    fake_call_answer(f, -EHOSTUNREACH, NULL, "");
    fake_expect_answer(x, 503, "{\"message\":\"The leader cannot be reached.\"}");
    fake_close(f);
}

static void a_change_that_the_leader_may_have_applied_is_not_sent_again(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    struct mu_http_exchange *x = fake_ask(f, "POST", "/v2/apps", "{}");
    fake_call_answer(f, -ECONNRESET, NULL, "");
    assert_int_equal(x->status, 502);
    assert_null(f->calls);
    x = fake_ask(f, "GET", "/v2/apps", NULL); /* a read may be sent again */
    fake_call_answer(f, -ECONNRESET, NULL, "");
    assert_int_equal(x->status, 0);
    fake_advance(f, 100);
    fake_call_answer(f, 200, json, "{}");
    fake_expect_answer(x, 200, "{}");
    /* A change may be sent again if the leader has refused it with X-Muster-Not-Taken. */
    x = fake_ask(f, "POST", "/v2/apps", "{}");
    fake_call_answer(f, 503, not_taken, "");
    fake_advance(f, 100);
    fake_call_answer(f, 201, json, "{}");
    fake_expect_answer(x, 201, "{}");
    x = fake_ask(f, "POST", "/v2/apps", "{}");
    fake_call_answer(f, -ETIMEDOUT, NULL, "");
    assert_int_equal(x->status, 504);
    fake_close(f);
}

static void forwarding_loops_are_detected_and_refused(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    struct mu_http_exchange *x = fake_ask_with(f, "GET", "/v2/apps", passed_on, NULL);
    assert_int_equal(x->status, 503);
    assert_non_null(fake_header(x, "X-Muster-Not-Taken"));
    x = fake_ask_with(f, "GET", "/v2/apps",
                      (const char *const[]){"Via: 1.1 other:1, 1.1 us:8080 (it)", NULL},
                      NULL);
    assert_int_equal(x->status, 502);
    x = fake_ask_with(f, "GET", "/v2/apps",
                      (const char *const[]){"Via: 1.1 other:1", "via: 1.1 US:8080", NULL},
                      NULL);
    assert_int_equal(x->status, 502);
    assert_null(f->calls);
    fake_close(f);
}

/* Any proxy may add a Via header. A name that only resembles this master's name must not
 * be mistaken for a loop. */
static void request_through_a_foreign_proxy_is_passed_on(void **state)
{
    (void)state;
    static const char *const vias[] = {"Via: 1.1 varnish", "Via: 1.1 bus:8080",
                                       "Via: 1.1 us:80801", "Via: us:8080", "Via: ,, "};
    struct fake *f = standby("them");
    for (size_t i = 0; i < sizeof(vias) / sizeof(vias[0]); i++) {
        struct mu_http_exchange *x = fake_ask_with(
            f, "GET", "/v2/apps", (const char *const[]){vias[i], NULL}, NULL);
        assert_int_equal(x->status, 0);
        fake_call_answer(f, 200, json, "{}");
        fake_expect_answer(x, 200, "{}");
    }
    fake_close(f);
}

/* The standby may be unable to resolve the leader's host name, even if clients can. So it
 * connects to the leader's IP address. */
static void a_standby_connects_to_the_ip_address_of_the_leader(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    f->leader_ip = "10.0.0.7";
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/apps", NULL);
    assert_string_equal(f->calls->url, "http://10.0.0.7:8081/v2/apps");
    fake_call_answer(f, 200, json, "{}");
    f->leader_ip = "fd00::7";
    x = fake_ask(f, "GET", "/v2/apps", NULL);
    assert_string_equal(f->calls->url, "http://[fd00::7]:8081/v2/apps");
    fake_call_answer(f, 200, json, "{}");
    x = fake_ask(f, "GET", "/v2/events", NULL);
    assert_string_equal(fake_header(x, "Location"), "http://them:8081/v2/events");
    fake_expect(f, "GET", "/v2/leader", NULL, 200, "{\"leader\":\"them:8081\"}");
    fake_close(f);
}

static void
requests_get_503_naming_the_leader_if_it_belongs_to_another_system(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    f->leader_is_foreign = true;
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/apps", NULL);
    assert_int_equal(x->status, 503);
    assert_non_null(strstr(mu_buf_str(&x->body), "them:5050"));
    assert_non_null(strstr(mu_buf_str(&x->body), "another system"));
    assert_string_equal(fake_header(x, "Retry-After"), "1");
    assert_int_equal(fake_ask(f, "GET", "/v2/leader", NULL)->status, 404);
    assert_int_equal(fake_ask(f, "GET", "/v2/info", NULL)->status, 200);
    fake_close(f);
}

/* Another program may answer at the leader's address. */
static void an_invalid_answer_from_the_leader_becomes_502(void **state)
{
    (void)state;
    static const int statuses[] = {101, 100, 199, 600, 999};
    struct fake *f = standby("them");
    for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
        struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/apps", NULL);
        fake_call_answer(f, statuses[i], json, "x");
        assert_int_equal(x->status, 502);
    }
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/apps", NULL);
    const char *many[300];
    for (size_t i = 0; i < 299; i++) {
        many[i] = "X-One-Of-Many: 1";
    }
    many[299] = NULL;
    fake_call_answer(f, 200, many, "{}");
    assert_int_equal(x->status, 502);
    /* The answer is too long, or it is not HTTP. */
    x = fake_ask(f, "POST", "/v2/apps", "{}");
    fake_call_answer(f, MU_E_LIMIT, NULL, "");
    assert_int_equal(x->status, 502);
    fake_close(f);
}

static void a_change_is_sent_again_if_connecting_to_the_leader_failed(void **state)
{
    (void)state;
    static const int codes[] = {-ECONNREFUSED, -EHOSTUNREACH, -ENETUNREACH};
    struct fake *f = standby("them");
    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        struct mu_http_exchange *x = fake_ask(f, "POST", "/v2/apps", "{}");
        fake_call_answer(f, codes[i], NULL, "");
        assert_int_equal(x->status, 0);
        fake_advance(f, 100);
        fake_call_answer(f, 201, json, "{}");
        fake_expect_answer(x, 201, "{}");
    }
    fake_close(f);
}

static void waiting_requests_are_forwarded_in_order(void **state)
{
    (void)state;
    struct fake *f = standby(NULL);
    struct mu_http_exchange *first = fake_ask(f, "PUT", "/v2/apps/a", "{}");
    fake_advance(f, 50);
    struct mu_http_exchange *second = fake_ask(f, "PUT", "/v2/apps/b", "{}");
    assert_true(f->kept == 2);
    f->leader_host = "them";
    fake_advance(f, 10);
    assert_true(f->kept == 0);
    assert_non_null(strstr(f->calls->url, "/v2/apps/a"));
    fake_call_answer(f, 200, json, "{}");
    fake_expect_answer(first, 200, "{}");
    assert_non_null(strstr(f->calls->url, "/v2/apps/b"));
    fake_call_answer(f, 200, json, "{}");
    fake_expect_answer(second, 200, "{}");
    fake_close(f);
}

static void requests_over_the_limit_of_concurrent_forwards_wait(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    struct mu_http_exchange *x[66];
    for (size_t i = 0; i < 66; i++) {
        x[i] = fake_ask(f, "GET", "/v2/apps", NULL);
    }
    assert_true(f->kept == 2);
    fake_call_answer(f, 200, json, "{}");
    fake_advance(f, 0);
    assert_true(f->kept == 1);
    for (size_t i = 0; i < 65; i++) {
        fake_call_answer(f, 200, json, "{}");
        fake_advance(f, 0);
    }
    for (size_t i = 0; i < 66; i++) {
        fake_expect_answer(x[i], 200, "{}");
    }
    fake_close(f);
}

static void waiting_requests_are_limited_in_number_and_total_size(void **state)
{
    (void)state;
    struct fake *f = standby(NULL);
    for (size_t i = 0; i < 1000; i++) {
        assert_int_equal(fake_ask(f, "GET", "/v2/apps", NULL)->status, 0);
    }
    assert_int_equal(fake_ask(f, "GET", "/v2/apps", NULL)->status, 503);
    fake_advance(f, 6000);
    char *body = malloc((8 << 20) + 1);
    memset(body, ' ', 8 << 20);
    body[8 << 20] = '\0';
    for (size_t i = 0; i < 8; i++) { /* 64 MiB of bodies */
        assert_int_equal(fake_ask(f, "PUT", "/v2/apps", body)->status, 0);
    }
    assert_int_equal(fake_ask(f, "PUT", "/v2/apps", body)->status, 503);
    assert_int_equal(fake_ask(f, "GET", "/v2/apps", NULL)->status, 0);
    free(body);
    fake_advance(f, 6000);
    assert_true(f->kept == 0);
    fake_close(f);
}

/* When this process becomes the leader, it handles all hundred requests that it has
 * kept. */
static void all_waiting_requests_are_handled_when_this_master_becomes_leader(void **state)
{
    (void)state;
    struct fake *f = standby(NULL);
    struct mu_http_exchange *x[100];
    for (size_t i = 0; i < 100; i++) {
        x[i] = fake_ask(f, "GET", "/v2/apps", NULL);
    }
    f->leads = true;
    fake_advance(f, 10);
    for (size_t i = 0; i < 100; i++) {
        fake_expect_answer(x[i], 200, "{\"apps\":[]}");
    }
    fake_close(f);
}

static void
a_leader_change_resends_forwarded_reads_and_fails_forwarded_changes(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    struct mu_http_exchange *read = fake_ask(f, "GET", "/v2/apps", NULL);
    struct mu_http_exchange *change = fake_ask(f, "POST", "/v2/apps", "{}");
    f->leader_host = "others";
    fake_advance(f, 100);
    assert_int_equal(change->status, 502);
    assert_int_equal(read->status, 0);
    fake_advance(f, 10);
    assert_non_null(strstr(f->calls->url, "http://others:"));
    fake_call_answer(f, 200, json, "{}");
    fake_expect_answer(read, 200, "{}");
    fake_close(f);
}

/* A change that waits for an earlier change has not been sent to the core. So this master
 * can forward the waiting change to the next leader when it loses the leadership. */
static void queued_changes_are_forwarded_to_the_next_leader(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct mu_http_exchange *first =
        fake_ask(f, "POST", "/v2/apps", "{\"id\":\"a\",\"cmd\":\"x\"}");
    struct mu_http_exchange *second =
        fake_ask(f, "POST", "/v2/apps", "{\"id\":\"b\",\"cmd\":\"x\"}");
    struct mu_http_exchange *passed =
        fake_ask_with(f, "DELETE", "/v2/apps/a", passed_on, NULL);
    f->leads = false;
    f->leader_host = "them";
    fake_fail(f, MU_E_NOT_LEADER, "whether it was stored is not known", NULL);
    fake_expect_answer(first, 503,
                       "{\"message\":\"whether it was stored is not known\"}");
    assert_null(fake_header(first, "X-Muster-Not-Taken"));
    assert_int_equal(passed->status, 503);
    assert_non_null(fake_header(passed, "X-Muster-Not-Taken"));
    assert_string_equal(f->calls->body, "{\"id\":\"b\",\"cmd\":\"x\"}");
    fake_call_answer(f, 201, json, "{}");
    fake_expect_answer(second, 201, "{}");
    fake_close(f);
}

static void
v2_info_is_forwarded_if_a_leader_is_known_and_else_answered_locally(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/info", NULL);
    assert_non_null(strstr(f->calls->url, "/v2/info"));
    fake_call_answer(f, 200, json, "{}");
    fake_expect_answer(x, 200, "{}");
    f->leader_host = NULL;
    x = fake_ask(f, "GET", "/v2/info", NULL);
    assert_int_equal(x->status, 200);
    assert_non_null(strstr(mu_buf_str(&x->body), "\"elected\":false,\"leader\":null"));
    fake_close(f);
}

static void event_streams_wait_for_a_leader_too(void **state)
{
    (void)state;
    struct fake *f = standby(NULL);
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/events", NULL);
    assert_int_equal(x->status, 0);
    f->leader_host = "them";
    fake_advance(f, 10);
    assert_int_equal(x->status, 302);
    fake_close(f);
}

static void requests_do_not_wait_if_leader_wait_is_zero(void **state)
{
    (void)state;
    struct fake *f = fake_open((const char *const[]){"leader_wait=0secs", NULL});
    f->leads = false;
    assert_int_equal(fake_ask(f, "GET", "/v2/apps", NULL)->status, 503);
    f->leader_host = "them";
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/apps", NULL);
    fake_call_answer(f, -ECONNREFUSED, NULL, "");
    fake_expect_answer(x, 503, "{\"message\":\"Connection to leader refused.\"}");
    assert_string_equal(fake_header(x, "Retry-After"), "1");
    fake_close(f);
}

static void event_streams_are_redirected(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    struct mu_http_exchange *x =
        fake_ask(f, "GET", "/v2/events?event_type=deployment_success", NULL);
    assert_int_equal(x->status, 302);
    const char *location = fake_header(x, "Location");
    assert_non_null(strstr(location, "http://them:"));
    assert_non_null(strstr(location, "/v2/events?event_type=deployment_success"));
    fake_close(f);
}

static void a_client_disconnect_cancels_its_forwarded_or_waiting_request(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    fake_hang_up(fake_ask(f, "GET", "/v2/apps", NULL));
    assert_true(f->calls->cancelled);
    fake_advance(f, 0);
    assert_null(f->calls);
    f->leader_host = NULL;
    fake_hang_up(fake_ask(f, "GET", "/v2/apps", NULL));
    fake_advance(f, 10000);
    fake_close(f);
}

static void stopping_the_plugin_answers_waiting_and_forwarded_requests(void **state)
{
    (void)state;
    struct fake *f = standby("them");
    assert_int_equal(fake_ask(f, "GET", "/v2/apps", NULL)->status, 0);
    f->leader_host = NULL;
    assert_int_equal(fake_ask(f, "GET", "/v2/apps", NULL)->status, 0);
    fake_close(f); /* fails the test if an exchange, a timer or a call is left */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(request_and_answer_are_forwarded_without_hop_by_hop_headers),
        cmocka_unit_test(without_a_leader_a_request_waits_for_one),
        cmocka_unit_test(a_request_gets_503_if_no_leader_is_ready_in_time),
        cmocka_unit_test(a_change_of_one_app_waits_only_for_that_app),
        cmocka_unit_test(a_change_that_was_not_sent_waits_for_a_leader),
        cmocka_unit_test(a_change_that_the_leader_may_have_applied_is_not_sent_again),
        cmocka_unit_test(forwarding_loops_are_detected_and_refused),
        cmocka_unit_test(request_through_a_foreign_proxy_is_passed_on),
        cmocka_unit_test(a_standby_connects_to_the_ip_address_of_the_leader),
        cmocka_unit_test(
            requests_get_503_naming_the_leader_if_it_belongs_to_another_system),
        cmocka_unit_test(an_invalid_answer_from_the_leader_becomes_502),
        cmocka_unit_test(a_change_is_sent_again_if_connecting_to_the_leader_failed),
        cmocka_unit_test(waiting_requests_are_forwarded_in_order),
        cmocka_unit_test(requests_over_the_limit_of_concurrent_forwards_wait),
        cmocka_unit_test(waiting_requests_are_limited_in_number_and_total_size),
        cmocka_unit_test(
            all_waiting_requests_are_handled_when_this_master_becomes_leader),
        cmocka_unit_test(
            a_leader_change_resends_forwarded_reads_and_fails_forwarded_changes),
        cmocka_unit_test(queued_changes_are_forwarded_to_the_next_leader),
        cmocka_unit_test(
            v2_info_is_forwarded_if_a_leader_is_known_and_else_answered_locally),
        cmocka_unit_test(event_streams_wait_for_a_leader_too),
        cmocka_unit_test(requests_do_not_wait_if_leader_wait_is_zero),
        cmocka_unit_test(event_streams_are_redirected),
        cmocka_unit_test(a_client_disconnect_cancels_its_forwarded_or_waiting_request),
        cmocka_unit_test(stopping_the_plugin_answers_waiting_and_forwarded_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
