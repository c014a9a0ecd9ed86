/* The HTTP client that an agent uses for its link to the master, tested against a server
 * that sends scripted bytes. The server answers each request with the next entry of the
 * script. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <malloc.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "link/link_http.h"

#define OK "HTTP/1.1 200 OK\r\n"
#define BODY "request body"
#define REQUEST_END "\r\n\r\n" BODY

struct fixture {
    struct test_host *th;
    struct link_http *http;
    uv_tcp_t listener;
    char address[64];
    const char *const *answers; /* ends with NULL; "" closes the connection */
    bool closes;                /* close the connection after each answer */
    size_t connections, requests;
    char seen[1024]; /* the last request */
    /* the client's side */
    const char *long_body; /* ends with REQUEST_END; NULL: send BODY */
    size_t memory;         /* in use when the body of the answer arrived */
    bool cancels, is_cancelled, is_done, collects;
    size_t text_len;
    int header_status, status;
    char id[16], body[64], error[256];
};

struct peer {
    uv_tcp_t tcp;
    uv_write_t write;
    struct fixture *x;
    char buf[1024];
    size_t len;
};

static void free_peer(uv_handle_t *h)
{
    free(h->data);
}

static void on_answered(uv_write_t *req, int status)
{
    struct peer *p = req->data;
    (void)status;
    if (p->x->closes) {
        uv_close((uv_handle_t *)&p->tcp, free_peer);
    }
}

static void on_alloc(uv_handle_t *h, size_t suggested, uv_buf_t *out)
{
    struct peer *p = h->data;
    (void)suggested;
    *out = uv_buf_init(p->buf + p->len, (unsigned)(sizeof(p->buf) - 1 - p->len));
}

static void on_read(uv_stream_t *s, ssize_t n, const uv_buf_t *buf)
{
    struct peer *p = s->data;
    struct fixture *x = p->x;
    (void)buf;
    if (n < 0) {
        if (!uv_is_closing((uv_handle_t *)s)) {
            uv_close((uv_handle_t *)s, free_peer);
        }
        return;
    }
    p->len += (size_t)n;
    p->buf[p->len] = '\0';
    if (strstr(p->buf, REQUEST_END) == NULL) {
        if (p->len == sizeof(p->buf) - 1) { /* full: keep only the last bytes */
            p->len = sizeof(REQUEST_END);
            memmove(p->buf, p->buf + sizeof(p->buf) - 1 - p->len, p->len);
        }
        return;
    }
    snprintf(x->seen, sizeof(x->seen), "%s", p->buf);
    p->len = 0;
    x->requests++;
    const char *answer = *x->answers++;
    assert_non_null(answer);
    if (answer[0] == '\0') {
        uv_close((uv_handle_t *)s, free_peer);
        return;
    }
    uv_buf_t out = uv_buf_init((char *)(uintptr_t)answer, (unsigned)strlen(answer));
    p->write.data = p;
    assert_int_equal(uv_write(&p->write, s, &out, 1, on_answered), 0);
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct fixture *x = listener->data;
    assert_int_equal(status, 0);
    struct peer *p = MU_NEW(struct peer);
    x->connections++;
    p->x = x;
    uv_tcp_init(x->th->loop, &p->tcp);
    p->tcp.data = p;
    assert_int_equal(uv_accept(listener, (uv_stream_t *)&p->tcp), 0);
    assert_int_equal(uv_read_start((uv_stream_t *)&p->tcp, on_alloc, on_read), 0);
}

static bool on_head(void *arg, const struct plug_answer *answer)
{
    struct fixture *x = arg;
    const char *id = plug_answer_header(answer, "mesos-stream-id");
    x->header_status = answer->status;
    snprintf(x->id, sizeof(x->id), "%s", id != NULL ? id : "");
    return !x->collects;
}

static size_t memory_in_use(void)
{
    struct mallinfo2 m = mallinfo2();
    return m.uordblks + m.hblkhd;
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct fixture *x = arg;
    x->memory = memory_in_use();
    size_t has = strlen(x->body);
    snprintf(x->body + has, sizeof(x->body) - has, "%.*s", (int)len, data);
    if (x->cancels) {
        link_http_close(x->http);
        x->is_cancelled = true;
    }
}

static void on_done(void *arg, int status, const char *text)
{
    struct fixture *x = arg;
    assert_false(x->is_done);
    x->is_done = true;
    x->status = status;
    x->text_len = strlen(text);
    snprintf(x->error, sizeof(x->error), "%s", text);
}

static const struct link_http_events events = {
    .head = on_head, .data = on_data, .done = on_done};

static struct fixture *open_fixture(const char *const *answers)
{
    struct fixture *x = MU_NEW(struct fixture);
    struct sockaddr_in at;
    int len = sizeof(at);
    x->answers = answers;
    x->th = test_host_open();
    x->http = link_http_create(x->th->host, &events, x);
    uv_tcp_init(x->th->loop, &x->listener);
    x->listener.data = x;
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &at), 0);
    assert_int_equal(uv_tcp_bind(&x->listener, (const struct sockaddr *)&at, 0), 0);
    assert_int_equal(uv_listen((uv_stream_t *)&x->listener, 8, on_connection), 0);
    assert_int_equal(uv_tcp_getsockname(&x->listener, (struct sockaddr *)&at, &len), 0);
    snprintf(x->address, sizeof(x->address), "127.0.0.1:%u", ntohs(at.sin_port));
    return x;
}

static void close_fixture(struct fixture *x)
{
    link_http_destroy(x->http);
    if (!uv_is_closing((uv_handle_t *)&x->listener)) {
        uv_close((uv_handle_t *)&x->listener, NULL);
    }
    test_host_turn(x->th, 20); /* the server sees that the client has gone */
    test_host_close(x->th);
    free(x);
}

static void begin(struct fixture *x, bool at_most_once)
{
    const char *body = x->long_body != NULL ? x->long_body : BODY;
    struct mu_buf request;
    mu_buf_init(&request, SIZE_MAX / 4);
    plug_request_begin(&request, "POST", "/link", x->address);
    plug_request_header(&request, "Accept", "application/json");
    plug_request_end(&request, body, strlen(body));
    x->is_done = false;
    x->body[0] = '\0';
    assert_int_equal(
        link_http_send(x->http, x->address, &request, 5000, at_most_once, NULL), 0);
    assert_false(x->is_done);
}

static void post(struct fixture *x)
{
    begin(x, false);
    assert_true(test_host_run_until(x->th, &x->is_done, 5000));
}

static void every_form_of_answer_is_read(void **state)
{
    (void)state;
    static const struct {
        const char *answer;
        bool closes;
        int status;
        const char *body;
    } cases[] = {
        {OK "Content-Length: 2\r\nMesos-Stream-Id: a1\r\n\r\nok", false, 200, "ok"},
        {OK
         "Transfer-Encoding: chunked\r\n\r\n2\r\nto\r\n5\r\ngethe\r\n1\r\nr\r\n0\r\n\r\n",
         false, 200, "together"},
        {"HTTP/1.1 100 Continue\r\n\r\n" OK "Content-Length: 2\r\n\r\nok", false, 200,
         "ok"},
        {"HTTP/1.1 202 Accepted\r\nContent-Length: 0\r\n\r\n", false, 202, ""},
        {OK "\r\nup to the end", true, 200, "up to the end"},
        {OK "Content-Length: 9\r\n\r\ncut", true, -ECONNRESET, "cut"},
        {OK "Transfer-Encoding: chunked\r\n\r\n3\r\ncut\r\n", true, -ECONNRESET, "cut"},
        {"SSH-2.0-OpenSSH\r\n", false, MU_E_PROTOCOL, ""},
        {"", false, -ECONNRESET, ""},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *const answers[] = {cases[i].answer, NULL};
        struct fixture *x = open_fixture(answers);
        x->closes = cases[i].closes;
        post(x);
        if (x->status != cases[i].status || strcmp(x->body, cases[i].body) != 0) {
            fail_msg("answer %zu: %d '%s' %s", i, x->status, x->body, x->error);
        }
        assert_true((x->status < 0) == (x->error[0] != '\0'));
        close_fixture(x);
    }
}

static void the_request_and_the_headers_arrive(void **state)
{
    (void)state;
    static const char *const answers[] = {
        "HTTP/1.1 307 Go\r\nMesos-Stream-Id:  a1 \r\nContent-Length: 0\r\n\r\n", NULL};
    struct fixture *x = open_fixture(answers);
    post(x);
    assert_int_equal(x->header_status, 307);
    assert_string_equal(x->id, "a1");
    assert_non_null(strstr(x->seen, "POST /link HTTP/1.1\r\nHost: 127.0.0.1:"));
    assert_non_null(strstr(x->seen, "\r\nAccept: application/json\r\n"));
    assert_non_null(strstr(x->seen, "\r\nContent-Length: 12\r\n\r\n" BODY));
    close_fixture(x);
}

static void a_connection_is_used_again(void **state)
{
    (void)state;
    static const char *const answers[] = {
        OK "Content-Length: 0\r\n\r\n", OK "Content-Length: 0\r\n\r\n",
        OK "Connection: close\r\nContent-Length: 0\r\n\r\n",
        OK "Content-Length: 0\r\n\r\n", NULL};
    struct fixture *x = open_fixture(answers);
    post(x);
    post(x);
    post(x);
    assert_int_equal(x->connections, 1);
    post(x); /* the third answer closed the first connection */
    assert_int_equal(x->connections, 2);
    close_fixture(x);
}

/* The server closes a connection while the next request is under way. */
static void a_request_on_a_dying_connection_is_sent_again(void **state)
{
    (void)state;
    static const char *const answers[] = {OK "Content-Length: 0\r\n\r\n", "",
                                          OK "Content-Length: 2\r\n\r\nok", NULL};
    struct fixture *x = open_fixture(answers);
    post(x);
    post(x);
    assert_int_equal(x->status, 200);
    assert_string_equal(x->body, "ok");
    assert_int_equal(x->connections, 2);
    assert_int_equal(x->requests, 3);
    close_fixture(x);
}

static void an_at_most_once_request_gets_a_new_connection(void **state)
{
    (void)state;
    static const char *const answers[] = {OK "Content-Length: 0\r\n\r\n", "", NULL};
    struct fixture *x = open_fixture(answers);
    post(x);
    begin(x, true);
    assert_true(test_host_run_until(x->th, &x->is_done, 5000));
    assert_int_equal(x->status, -ECONNRESET);
    assert_int_equal(x->connections, 2);
    assert_int_equal(x->requests, 2);
    close_fixture(x);
}

/* An agent's first request can be large, and the answer stays open until the link ends.
 * So the client must free the request before the answer ends. With sanitizers,
 * mallinfo2() does not see the allocations, so the check of the memory proves nothing. */
static void the_request_body_is_freed_before_the_answer_ends(void **state)
{
    (void)state;
    enum { LONG = 1024 * 1024 };
    static const char *const answers[] = {OK "Content-Length: 2\r\n\r\nok", NULL};
    struct fixture *x = open_fixture(answers);
    char *body = mu_xalloc(LONG + sizeof(REQUEST_END));
    memset(body, 'x', LONG);
    memcpy(body + LONG, REQUEST_END, sizeof(REQUEST_END));
    x->long_body = body;
    size_t before = memory_in_use();
    post(x);
    assert_string_equal(x->body, "ok");
    assert_true(x->memory < before + LONG / 2);
    free(body);
    close_fixture(x);
}

static void a_call_can_be_cancelled_at_any_time(void **state)
{
    (void)state;
    static const char *const answers[] = {OK "Content-Length: 9\r\n\r\npart", NULL};
    struct fixture *x = open_fixture(answers);
    begin(x, false); /* before there is a connection */
    link_http_close(x->http);
    x->cancels = true; /* cancel inside on_data() */
    begin(x, false);
    assert_true(test_host_run_until(x->th, &x->is_cancelled, 5000));
    test_host_turn(x->th, 20);
    assert_false(x->is_done);
    assert_string_equal(x->body, "part");
    close_fixture(x);
}

static void only_the_start_of_a_long_refusal_is_kept(void **state)
{
    (void)state;
    mu_auto_free char *answer =
        mu_xasprintf("HTTP/1.1 503 No\r\nContent-Length: 3000\r\n\r\n%-3000s", "full");
    const char *const answers[] = {answer, OK "Content-Length: 2\r\n\r\nok", NULL};
    struct fixture *x = open_fixture(answers);
    x->collects = true;
    post(x);
    assert_int_equal(x->status, 503);
    assert_int_equal(x->text_len, 1024);
    assert_memory_equal(x->error, "full ", 5);
    post(x);
    assert_string_equal(x->error, "ok");
    assert_int_equal(x->connections, 1);
    close_fixture(x);
}

static void a_refused_connection_is_reported_with_the_address(void **state)
{
    (void)state;
    struct fixture *x = open_fixture(NULL);
    uv_close((uv_handle_t *)&x->listener, NULL);
    test_host_turn(x->th, 2);
    post(x);
    assert_int_equal(x->status, -ECONNREFUSED);
    assert_non_null(strstr(x->error, "127.0.0.1:"));
    close_fixture(x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_form_of_answer_is_read),
        cmocka_unit_test(the_request_and_the_headers_arrive),
        cmocka_unit_test(a_connection_is_used_again),
        cmocka_unit_test(a_request_on_a_dying_connection_is_sent_again),
        cmocka_unit_test(an_at_most_once_request_gets_a_new_connection),
        cmocka_unit_test(the_request_body_is_freed_before_the_answer_ends),
        cmocka_unit_test(a_call_can_be_cancelled_at_any_time),
        cmocka_unit_test(only_the_start_of_a_long_refusal_is_kept),
        cmocka_unit_test(a_refused_connection_is_reported_with_the_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
