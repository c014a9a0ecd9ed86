/* Events that are sent to callback URLs: which receivers get them, in which order, and
 * what happens when a receiver does not answer. */
#include "fake.h"

#include <errno.h>
#include <string.h>

static const char *const flags[] = {"event_subscriber=http_callback",
                                    "http_endpoints=http://one/e,http://two/e", NULL};

static void publish(struct fake *f, const char *app_id)
{
    struct mu_event ev = {.struct_size = sizeof(ev),
                          .type = MU_EV_APP_TERMINATED,
                          .wall_ms = FAKE_WALL_MS,
                          .app_id = app_id};
    fake_emit(f, &ev);
}

/* The body of the oldest open request to that URL. Fails the test if there is none. */
static const char *sent_to(const struct fake *f, const char *url)
{
    for (const struct mu_http_call *c = f->calls; c != NULL; c = c->next) {
        if (strcmp(c->url, url) == 0) {
            assert_string_equal(c->method, "POST");
            assert_non_null(strstr(c->headers, "Content-Type: application/json\n"));
            return c->body;
        }
    }
    fail_msg("nothing was sent to %s", url);
    return "";
}

static void each_endpoint_gets_each_event_in_order(void **state)
{
    (void)state;
    struct fake *f = fake_open(flags);
    publish(f, "/a");
    publish(f, "/b");
    (void)sent_to(f, "http://two/e");
    assert_string_equal(sent_to(f, "http://one/e"),
                        "{\"appId\":\"/a\",\"eventType\":\"app_terminated_event\","
                        "\"timestamp\":\"" FAKE_WALL "\"}");
    fake_call_answer(f, 200, NULL, ""); /* answers the oldest request */
    fake_call_answer(f, 200, NULL, "");
    assert_non_null(strstr(sent_to(f, "http://one/e"), "/b"));
    fake_close(f);
}

/* The receiver cannot be reached at first. The plugin keeps the events and sends them
 * again later. */
static void events_for_a_failing_receiver_are_retried_with_backoff_in_order(void **state)
{
    (void)state;
    static const char *const one[] = {"event_subscriber=http_callback",
                                      "http_endpoints=http://one/e", NULL};
    struct fake *f = fake_open(one);
    publish(f, "/a");
    fake_call_answer(f, -ECONNREFUSED, NULL, "");
    publish(f, "/b");
    assert_null(f->calls); /* the plugin waits before it tries again */
    fake_advance(f, 1000);
    assert_non_null(strstr(sent_to(f, "http://one/e"), "/a"));
    fake_call_answer(f, 503, NULL, "");
    fake_advance(f, 1000);
    assert_null(f->calls); /* the second pause is twice as long */
    fake_advance(f, 1000);
    /* The receiver refuses this event, so it is not repeated. */
    fake_call_answer(f, 404, NULL, "");
    assert_non_null(strstr(sent_to(f, "http://one/e"), "/b"));
    fake_close(f);
}

static void a_full_callback_queue_drops_the_oldest_waiting_event(void **state)
{
    (void)state;
    static const char *const one[] = {"event_subscriber=http_callback",
                                      "http_endpoints=http://one/e", NULL};
    struct fake *f = fake_open(one);
    char id[16];
    for (int i = 0; i < 1002; i++) {
        (void)snprintf(id, sizeof(id), "/n%d", i);
        publish(f, id);
    }
    assert_non_null(strstr(f->calls->body, "\"/n0\""));
    fake_call_answer(f, 200, NULL, "");
    assert_non_null(strstr(f->calls->body, "\"/n2\""));
    fake_close(f);
}

static void a_subscription_is_stored_listed_and_gets_a_subscribe_event(void **state)
{
    (void)state;
    static const char *const none[] = {"event_subscriber=http_callback", NULL};
    struct fake *f = fake_open(none);
    fake_expect(f, "GET", "/v2/eventSubscriptions", NULL, 200, "{\"callbackUrls\":[]}");
    struct mu_http_exchange *x =
        fake_ask(f, "POST",
                 "/v2/eventSubscriptions?callbackUrl=http%3A%2F%2Fme%2Fcb%3Fx%3D1", NULL);
    assert_int_equal(fake_command(f)->type, MU_CMD_CALLBACK_ADD);
    assert_string_equal(fake_command(f)->ids.v[0], "http://me/cb?x=1");
    fake_succeed(f);
    fake_expect_answer(x, 200,
                       "{\"clientIp\":\"10.0.0.9\",\"callbackUrl\":\"http://me/cb?x=1\","
                       "\"eventType\":\"subscribe_event\",\"timestamp\":\"" FAKE_WALL
                       "\"}");
    fake_expect(f, "GET", "/v2/eventSubscriptions", NULL, 200,
                "{\"callbackUrls\":[\"http://me/cb?x=1\"]}");
    assert_non_null(strstr(sent_to(f, "http://me/cb?x=1"), "subscribe_event"));
    assert_int_equal(
        fake_ask(f, "POST", "/v2/eventSubscriptions?callbackUrl=file:///x", NULL)->status,
        422);
    fake_ask(f, "DELETE", "/v2/eventSubscriptions?callbackUrl=http://me/cb?x=1", NULL);
    assert_int_equal(fake_command(f)->type, MU_CMD_CALLBACK_REMOVE);
    fake_succeed(f);
    fake_close(f);
}

static void v2_info_lists_the_callback_endpoints(void **state)
{
    (void)state;
    struct fake *f = fake_open(flags);
    const struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/info", NULL);
    assert_non_null(strstr(mu_buf_str(&x->body),
                           "\"event_subscriber\":{\"type\":\"http_callback\","
                           "\"http_endpoints\":[\"http://one/e\",\"http://two/e\"]}"));
    fake_close(f);
}

static void losing_the_leadership_cancels_open_callback_requests(void **state)
{
    (void)state;
    struct fake *f = fake_open(flags);
    publish(f, "/a");
    struct mu_event lost = {.struct_size = sizeof(lost), .type = MU_EV_LEADERSHIP_LOST};
    fake_emit(f, &lost);
    fake_advance(f, 0);
    assert_null(f->calls);
    fake_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_endpoint_gets_each_event_in_order),
        cmocka_unit_test(events_for_a_failing_receiver_are_retried_with_backoff_in_order),
        cmocka_unit_test(a_full_callback_queue_drops_the_oldest_waiting_event),
        cmocka_unit_test(a_subscription_is_stored_listed_and_gets_a_subscribe_event),
        cmocka_unit_test(v2_info_lists_the_callback_endpoints),
        cmocka_unit_test(losing_the_leadership_cancels_open_callback_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
