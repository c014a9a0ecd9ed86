/* The server has more clients than it has connections or file descriptors. */
#include <stdio.h>

#include "http_fixture.h"

#define ASK(path) "GET " path " HTTP/1.1\r\nHost: x\r\n\r\n"

enum { ALL = 16, RESERVE = 2 };

static void
on_events(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    struct fx *f = arg;
    (void)r;
    const struct mu_http_header h = {"Content-Type", "text/event-stream;charset=UTF-8"};
    f->held = x;
    f->calls++;
    http_exchange_stream_begin(x, 200, &h, 1, false);
    fx_watch_close(f);
    f->write_status = http_exchange_stream_write(x, "hello", 5);
}

static void
on_health(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    (void)arg;
    (void)r;
    http_exchange_reply(x, 200, NULL, 0, "", 0);
}

static struct fx *begin(const struct http_server_config *cfg)
{
    struct fx *f = fx_open(cfg);
    struct mu_error err;
    assert_int_equal(
        http_server_route(f->server, "test", "GET", "/events", on_events, f, &err), 0);
    const struct mu_http_route health = {.struct_size = sizeof(health),
                                         .action = MU_ACTION_OPEN,
                                         .listener = "test",
                                         .method = "GET",
                                         .pattern = "/health",
                                         .handler = on_health,
                                         .arg = f,
                                         .is_vital = true};
    assert_int_equal(http_server_serve(f->server, &health, &err), 0);
    return f;
}

static void health_is_answered_when_clients_hold_all_connections(void **state)
{
    (void)state;
    struct fx *f = begin(
        &(struct http_server_config){.max_connections = ALL, .max_event_streams = ALL});
    for (int i = 0; i < ALL - RESERVE; i++) {
        fx_send(fx_connect(f), ASK("/stream"));
        fx_until(f, &f->calls, i + 1);
    }
    assert_int_equal(fx_status_of(f, ASK("/hello")), 503);
    assert_int_equal(fx_status_of(f, ASK("/health")), 200);
    assert_non_null(strstr(mu_buf_str(&f->log), "running out of connections"));
    assert_non_null(strstr(mu_buf_str(&f->log), "max=16"));
    fx_close(f);
}

static void a_full_server_closes_the_oldest_idle_connection(void **state)
{
    (void)state;
    struct fx *f = begin(&(struct http_server_config){.max_connections = ALL});
    int clients[ALL - RESERVE];
    struct fx_answer a;
    for (int i = 0; i < ALL - RESERVE; i++) {
        clients[i] = fx_connect(f);
        fx_send(clients[i], ASK("/hello"));
        fx_expect(f, clients[i], &a);
        fx_answer_release(&a);
    }
    int late = fx_connect(f);
    fx_send(late, ASK("/hello"));
    fx_expect(f, late, &a);
    assert_int_equal(a.status, 200);
    fx_answer_release(&a);
    fx_expect_closed(f, clients[0]);
    fx_send(clients[1], ASK("/hello"));
    fx_expect(f, clients[1], &a);
    assert_int_equal(a.status, 200);
    fx_answer_release(&a);
    fx_close(f);
}

static void clients_with_unfinished_requests_do_not_block_new_clients(void **state)
{
    (void)state;
    struct fx *f = begin(&(struct http_server_config){.max_connections = ALL});
    for (int i = 0; i < 3 * ALL; i++) {
        fx_send(fx_connect(f), "GET /hello HTT");
        fx_turn(f, -1, 10);
    }
    assert_int_equal(fx_status_of(f, ASK("/health")), 200);
    assert_int_equal(fx_status_of(f, ASK("/hello")), 200);
    fx_close(f);
}

static void only_health_is_answered_at_the_limit_of_open_files(void **state)
{
    (void)state;
    struct fx *f = begin(&(struct http_server_config){.max_files = 3});
    assert_int_equal(fx_status_of(f, ASK("/hello")), 503);
    assert_int_equal(fx_status_of(f, ASK("/health")), 200);
    assert_non_null(strstr(mu_buf_str(&f->log), "open_files_limit=3"));
    fx_close(f);
}

static void event_streams_over_the_limit_get_503_but_other_requests_work(void **state)
{
    (void)state;
    struct fx *f = begin(&(struct http_server_config){.max_event_streams = 2});
    int first = fx_connect(f);
    fx_send(first, ASK("/events"));
    fx_until(f, &f->calls, 1);
    fx_send(fx_connect(f), ASK("/events"));
    fx_until(f, &f->calls, 2);
    assert_int_equal(f->write_status, 0);

    struct fx_answer a;
    int third = fx_connect(f);
    fx_send(third, ASK("/events"));
    fx_expect(f, third, &a);
    assert_int_equal(a.status, 503);
    assert_non_null(strstr(a.body, "too many open streams on this port"));
    assert_string_equal(fx_header(&a, "retry-after"), "1");
    fx_answer_release(&a);
    assert_int_equal(f->write_status, -EPIPE);
    fx_disconnect(f, third);
    fx_until(f, &f->closed, 1); /* the handler is notified that its client is gone */
    assert_int_equal(fx_status_of(f, ASK("/hello")), 200);

    fx_disconnect(f, first);
    fx_until(f, &f->closed, 2);
    fx_send(fx_connect(f), ASK("/events"));
    fx_until(f, &f->calls, 5);
    assert_int_equal(f->write_status, 0);
    fx_close(f);
}

/* max_event_streams applies to endless answers of any content type. For example, the
 * stream with a task's output is plain text, and can also stay open for days. */
static void the_stream_limit_covers_any_content_type_but_not_leader_watch(void **state)
{
    (void)state;
    struct fx *f = begin(&(struct http_server_config){.max_event_streams = 1});
    struct mu_error err;
    const struct mu_http_route watch = {.struct_size = sizeof(watch),
                                        .action = MU_ACTION_REGISTER_MASTERS,
                                        .listener = "test",
                                        .method = "GET",
                                        .pattern = "/api/v1/leader-watch",
                                        .handler = on_events,
                                        .arg = f};
    assert_int_equal(http_server_serve(f->server, &watch, &err), 0);
    fx_send(fx_connect(f), ASK("/stream"));
    fx_until(f, &f->calls, 1);
    assert_int_equal(fx_status_of(f, ASK("/stream")), 503);
    fx_send(fx_connect(f), ASK("/api/v1/leader-watch"));
    fx_until(f, &f->calls, 3);
    assert_int_equal(f->write_status, 0);
    fx_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(health_is_answered_when_clients_hold_all_connections),
        cmocka_unit_test(a_full_server_closes_the_oldest_idle_connection),
        cmocka_unit_test(clients_with_unfinished_requests_do_not_block_new_clients),
        cmocka_unit_test(only_health_is_answered_at_the_limit_of_open_files),
        cmocka_unit_test(event_streams_over_the_limit_get_503_but_other_requests_work),
        cmocka_unit_test(the_stream_limit_covers_any_content_type_but_not_leader_watch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
