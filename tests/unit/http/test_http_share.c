/* One greedy client uses as much of the server as it can, but other clients must still be
 * served. Different addresses of 127.0.0.0/8 represent different hosts. */
#include <stdio.h>

#include "http/http_gate.h"
#include "http_fixture.h"

#define HOST "Host: x\r\n"
#define GREEDY "127.0.0.1"
#define OTHER "127.0.0.2"

static void
on_events(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    struct fx *f = arg;
    (void)r;
    const struct mu_http_header h = {"Content-Type", "text/event-stream"};
    http_exchange_stream_begin(x, 200, &h, 1, false);
    http_exchange_on_close(x, NULL, NULL);
    f->write_status = http_exchange_stream_write(x, "hello", 5);
    f->calls++;
}

/* A gate that accepts every request. The principal is the value of the header "Name". */
static bool check(void *arg,
                  const struct http_visit *v,
                  const char **out_principal,
                  struct http_refusal *out)
{
    (void)arg;
    (void)out;
    *out_principal =
        mu_http_header_get(v->request->headers, v->request->header_count, "name");
    return true;
}

static struct fx *begin(const struct http_server_config *cfg)
{
    struct fx *f = fx_open(cfg);
    struct mu_error err;
    assert_int_equal(
        http_server_route(f->server, "test", "GET", "/events", on_events, f, &err), 0);
    const struct http_gate gate = {.check = check};
    http_server_set_gate(f->server, &gate);
    return f;
}

/* Send a request. The answer must have this status, and its body must contain `text`. */
static void
expect(struct fx *f, const char *from, const char *request, int status, const char *text)
{
    struct fx_answer a;
    int fd = fx_connect_from(f, from);
    fx_send(fd, request);
    fx_expect(f, fd, &a);
    if (a.status != status || strstr(a.body, text) == NULL) {
        fail_msg("%s from %s: %d %.300s", request, from, a.status, a.body);
    }
    fx_answer_release(&a);
    fx_disconnect(f, fd);
}

/* Returns whether the server has begun the event stream. */
static bool subscribe(struct fx *f, const char *from, const char *name)
{
    char request[200];
    (void)snprintf(request, sizeof(request), "GET /events HTTP/1.1\r\n" HOST "%s%s\r\n",
                   name, name[0] != '\0' ? "\r\n" : "");
    int calls = f->calls;
    fx_send(fx_connect_from(f, from), request);
    fx_until(f, &f->calls, calls + 1);
    return f->write_status == 0;
}

static uint64_t refused(struct fx *f, enum http_resource resource)
{
    struct http_server_stats stats;
    fx_stats(f, &stats);
    return stats.refused[resource];
}

static void a_greedy_client_cannot_use_up_all_connections(void **state)
{
    (void)state;
    static const char hello[] = "GET /hello HTTP/1.1\r\n" HOST "\r\n";
    struct fx *f = begin(
        &(struct http_server_config){.max_connections = 32, .max_event_streams = 32});
    for (int i = 0; i < 28; i++) {
        fx_send(fx_connect_from(f, GREEDY), "GET /stream HTTP/1.1\r\n" HOST "\r\n");
        fx_until(f, &f->calls, i + 1);
    }
    expect(f, GREEDY, hello, 503, "you or your proxy hold too many connections");
    expect(f, GREEDY, hello, 503, "you or your proxy hold too many connections");
    expect(f, OTHER, hello, 200, "hello");
    assert_int_equal(refused(f, HTTP_RESOURCE_CONNECTIONS), 2);
    /* Two refusals cause only one log line, because the server logs this at most once a
     * minute. */
    const char *line = strstr(mu_buf_str(&f->log), "one client uses more than its share");
    assert_non_null(line);
    assert_non_null(strstr(line, "client=127.0.0.1 what=connections holds=29"));
    assert_null(strstr(line + 1, "one client uses more than its share"));
    fx_close(f);
}

static void a_greedy_client_cannot_use_up_all_event_streams(void **state)
{
    (void)state;
    struct fx *f = begin(&(struct http_server_config){.max_event_streams = 16});
    for (int i = 0; i < 14; i++) {
        assert_true(subscribe(f, GREEDY, ""));
    }
    assert_false(subscribe(f, GREEDY, ""));
    assert_true(subscribe(f, OTHER, ""));
    assert_false(subscribe(f, OTHER, "")); /* OTHER has its share now */
    assert_int_equal(refused(f, HTTP_RESOURCE_STREAMS), 2);
    fx_close(f);
}

/* Each user who has signed in is a separate client, whatever the address is. */
static void each_signed_in_user_behind_a_proxy_has_a_separate_share(void **state)
{
    (void)state;
    struct fx *f = begin(&(struct http_server_config){.max_event_streams = 16});
    for (int i = 0; i < 14; i++) {
        assert_true(subscribe(f, GREEDY, "Name: ann"));
    }
    assert_false(subscribe(f, OTHER, "Name: ann"));
    assert_non_null(strstr(mu_buf_str(&f->log), "client=principal:ann what=streams"));
    assert_true(subscribe(f, GREEDY, "Name: bob"));
    fx_close(f);
}

static void a_greedy_client_cannot_use_up_the_budget_for_request_bodies(void **state)
{
    (void)state;
    enum { SIZE = 60000, ALL = 1500000 };
    static char zeros[SIZE];
    struct fx *f = begin(&(struct http_server_config){.max_bodies = ALL});
    char head[128];
    int n = snprintf(head, sizeof(head),
                     "POST /echo HTTP/1.1\r\n" HOST "Content-Length: %d\r\n\r\n", SIZE);
    /* Send all but the last byte of each body. */
    for (int i = 0; refused(f, HTTP_RESOURCE_BODIES) == 0; i++) {
        struct http_server_stats before;
        assert_true(i <= ALL / SIZE);
        int fd = fx_connect_from(f, GREEDY);
        fx_stats(f, &before);
        fx_send(fd, head);
        fx_send_bytes(fd, zeros, SIZE - 1);
        fx_until_read(f, before.bytes_in + (uint64_t)n + SIZE - 1);
    }
    int fd = fx_connect_from(f, OTHER);
    fx_send(fd, head);
    fx_send_bytes(fd, zeros, SIZE);
    struct fx_answer a;
    fx_expect(f, fd, &a);
    assert_int_equal(a.status, 200);
    fx_answer_release(&a);
    fx_close(f);
}

static void a_greedy_client_cannot_use_up_the_budget_for_unsent_answers(void **state)
{
    (void)state;
    static const char big[] = "GET /big?n=20000000 HTTP/1.1\r\n" HOST "\r\n";
    struct fx *f = begin(&(struct http_server_config){.max_unsent = 40000000});
    struct http_server_stats stats;
    int fd = fx_connect_from(f, GREEDY);
    fx_send(fd, big); /* the client never reads the answer */
    do {
        fx_turn(f, -1, 100);
        fx_stats(f, &stats);
    } while (stats.responses[2] == 0);
    static const char more[] = "GET /big?n=36000000 HTTP/1.1\r\n" HOST "\r\n";
    expect(f, GREEDY, more, 503, "you or your proxy have yet to read too many");
    expect(f, OTHER, more, 200, "");
    assert_int_equal(refused(f, HTTP_RESOURCE_ANSWERS), 1);
    fx_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_greedy_client_cannot_use_up_all_connections),
        cmocka_unit_test(a_greedy_client_cannot_use_up_all_event_streams),
        cmocka_unit_test(each_signed_in_user_behind_a_proxy_has_a_separate_share),
        cmocka_unit_test(a_greedy_client_cannot_use_up_the_budget_for_request_bodies),
        cmocka_unit_test(a_greedy_client_cannot_use_up_the_budget_for_unsent_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
