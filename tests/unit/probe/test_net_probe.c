/* HTTP, HTTPS and TCP probes against servers on loopback. */
#include "probe_kit.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"

static struct kit k;

static int setup(void **state)
{
    (void)state;
    kit_open(&k);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    kit_close(&k);
    return 0;
}

static void an_http_probe_reports_the_status_of_the_answer(void **state)
{
    (void)state;
    static const struct {
        const char *answer;
        int status;
    } cases[] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", 200},
        {"HTTP/1.0 204 No Content\r\n\r\n", 204},
        {"HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\n\r\n", 500},
        {"HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: "
         "0\r\n\r\n",
         302}, /* the redirect is not followed */
        {"HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\nHTTP/1.1 503 Service "
         "Unavailable\r\nContent-Length: 0\r\n\r\n",
         503},
        {"HTTP/1.1 100 Continue\r\n\r\n",
         /* After this answer, the server closes the connection. */
         100},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct kit_server s = {.answer = cases[i].answer};
        kit_serve(&k, &s);
        const struct mu_probe_outcome *o =
            kit_ask(&k, kit_probe(MU_CHECK_HTTP, s.port, "/health"));
        assert_int_equal(o->end, MU_PROBE_ANSWERED);
        assert_int_equal(o->status, cases[i].status);
        assert_int_equal(s.connections, 1);
        kit_unserve(&k, &s);
    }
}

static void a_path_cannot_become_another_request(void **state)
{
    (void)state;
    static const struct {
        const char *path, *line;
    } cases[] = {
        {"/health?full=1&x=%20", "GET /health?full=1&x=%20 HTTP/1.1\r\n"},
        {"health", "GET /health HTTP/1.1\r\n"},
        {NULL, "GET / HTTP/1.1\r\n"},
        {"/a b\r\nX-Evil: 1", "GET /a%20b%0D%0AX-Evil:%201 HTTP/1.1\r\n"},
        {"/caf\xc3\xa9#x", "GET /caf%C3%A9%23x HTTP/1.1\r\n"},
        {"/../a/./b", "GET /../a/./b HTTP/1.1\r\n"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct kit_server s = {.answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"};
        kit_serve(&k, &s);
        (void)kit_ask(&k, kit_probe(MU_CHECK_HTTP, s.port, cases[i].path));
        if (strncmp(s.request, cases[i].line, strlen(cases[i].line)) != 0) {
            fail_msg("%s", s.request);
        }
        char host[64];
        (void)snprintf(host, sizeof(host), "\r\nHost: 127.0.0.1:%u\r\n", s.port);
        assert_non_null(strstr(s.request, host));
        kit_unserve(&k, &s);
    }
}

/* Return a port that is free at the moment. */
static uint16_t free_port(void)
{
    struct kit_server s = {0};
    kit_serve(&k, &s);
    kit_unserve(&k, &s);
    return s.port;
}

static void a_probe_of_a_closed_port_reports_connection_refused(void **state)
{
    (void)state;
    static const uint32_t protocols[] = {MU_CHECK_HTTP, MU_CHECK_HTTPS, MU_CHECK_TCP};
    for (size_t i = 0; i < MU_COUNT_OF(protocols); i++) {
        const struct mu_probe_outcome *o =
            kit_ask(&k, kit_probe(protocols[i], free_port(), "/"));
        assert_int_equal(o->end, MU_PROBE_FAILED);
        assert_string_equal(o->text, "connection refused");
    }
}

static void a_tcp_probe_succeeds_as_soon_as_it_connects(void **state)
{
    (void)state;
    struct kit_server s = {0};
    kit_serve(&k, &s);
    const struct mu_probe_outcome *o = kit_ask(&k, kit_probe(MU_CHECK_TCP, s.port, NULL));
    assert_int_equal(o->end, MU_PROBE_ANSWERED);
    assert_int_equal(o->status, 1);
    assert_string_equal(s.request, "");
    kit_unserve(&k, &s);
}

static void a_probe_of_a_hanging_server_times_out(void **state)
{
    (void)state;
    struct kit_server s = {0};
    kit_serve(&k, &s);
    struct mu_probe p = kit_probe(MU_CHECK_HTTP, s.port, "/");
    p.timeout_ms = 50;
    assert_int_equal(kit_ask(&k, p)->end, MU_PROBE_TIMED_OUT);
    kit_unserve(&k, &s);
}

static void a_probe_fails_if_the_answer_is_not_http(void **state)
{
    (void)state;
    static const struct {
        const char *answer, *cause;
    } cases[] = {
        {"hello\r\n\r\n", "the answer is not HTTP"},
        {"SSH-2.0-x\r\n", "the answer is not HTTP"},
        {"", "empty reply from server"},
        {"HTTP/1.1 200", "empty reply from server"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct kit_server s = {.answer = cases[i].answer};
        kit_serve(&k, &s);
        const struct mu_probe_outcome *o =
            kit_ask(&k, kit_probe(MU_CHECK_HTTP, s.port, "/"));
        assert_int_equal(o->end, MU_PROBE_FAILED);
        assert_string_equal(o->text, cases[i].cause);
        kit_unserve(&k, &s);
    }
}

static void endless_answers_are_cut_off(void **state)
{
    (void)state;
    /* The prober stops reading the first answer because it is too long, and the second
     * because it takes too long. */
    char *much = mu_xalloc(100000);
    memset(much, 'x', 100000);
    memcpy(much, "HTTP/1.1 200 OK\r\n\r\n", 19);
    struct kit_server s = {.answer = much, .len = 100000, .repeats = true};
    kit_serve(&k, &s);
    assert_int_equal(kit_ask(&k, kit_probe(MU_CHECK_HTTP, s.port, "/"))->status, 200);
    kit_unserve(&k, &s);
    s = (struct kit_server){.answer = "HTTP/1.1 200 OK\r\n\r\ndata: 1\n\n",
                            .stays_open = true};
    kit_serve(&k, &s);
    assert_int_equal(kit_ask(&k, kit_probe(MU_CHECK_HTTP, s.port, "/"))->status, 200);
    kit_unserve(&k, &s);
    /* A header without an end is a failure. */
    memcpy(much, "HTTP/1.1 200 OK\r\nA: ", 20);
    s = (struct kit_server){.answer = much, .len = 100000, .repeats = true};
    kit_serve(&k, &s);
    assert_int_equal(kit_ask(&k, kit_probe(MU_CHECK_HTTP, s.port, "/"))->end,
                     MU_PROBE_FAILED);
    kit_unserve(&k, &s);
    free(much);
}

static void keep_response_keeps_the_start_of_a_long_body(void **state)
{
    (void)state;
    char *long_one = mu_xalloc(10000);
    memset(long_one, 'y', 10000);
    const char head[] = "HTTP/1.1 503 No\r\nContent-Type: text/plain\r\n\r\n";
    memcpy(long_one, head, sizeof(head) - 1);
    /* A character of two bytes straddles the limit. */
    memcpy(long_one + sizeof(head) - 1 + 4095, "\xc3\xa9", 2);
    struct kit_server s = {.answer = long_one, .len = 10000};
    kit_serve(&k, &s);
    struct mu_probe p = kit_probe(MU_CHECK_HTTP, s.port, "/ready");
    p.keep_response = true;
    const struct mu_probe_outcome *o = kit_ask(&k, p);
    assert_int_equal(o->status, 503);
    assert_string_equal(o->content_type, "text/plain");
    assert_int_equal(strlen(o->body), 4095);
    o = kit_ask(&k, kit_probe(MU_CHECK_HTTP, s.port, "/ready"));
    assert_null(o->body);
    kit_unserve(&k, &s);
    free(long_one);
}

static void a_cancelled_probe_reports_no_outcome(void **state)
{
    (void)state;
    struct kit_server s = {0};
    kit_serve(&k, &s);
    struct mu_probe p = kit_probe(MU_CHECK_HTTP, s.port, "/");
    uint64_t token = p.token;
    kit_start(&k, p, NULL);
    test_host_turn(k.th, 3);
    prober_cancel(k.prober, token);
    /* A second cancellation does no harm. */
    prober_cancel(k.prober, token);
    p = kit_probe(MU_CHECK_TCP, s.port, NULL);
    token = p.token;
    (void)kit_ask(&k, p);
    assert_int_equal(k.done, 1);
    /* This probe is still running when the test ends. */
    kit_start(&k, kit_probe(MU_CHECK_HTTP, s.port, "/"), NULL);
    kit_unserve(&k, &s);
}

static void probes_over_the_limit_wait_in_order(void **state)
{
    (void)state;
    struct kit_server hangs = {0};
    struct kit_server s = {.answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"};
    kit_serve(&k, &hangs);
    kit_serve(&k, &s);
    uint64_t first = 0;
    for (unsigned i = 0; i < PROBES_MAX; i++) {
        struct mu_probe p = kit_probe(MU_CHECK_HTTP, hangs.port, "/");
        first = first == 0 ? p.token : first;
        kit_start(&k, p, NULL);
    }
    uint64_t waiting[3];
    for (unsigned i = 0; i < 3; i++) {
        struct mu_probe p = kit_probe(MU_CHECK_HTTP, s.port, "/");
        waiting[i] = p.token;
        kit_start(&k, p, NULL);
    }
    test_host_turn(k.th, 10);
    assert_int_equal(s.connections, 0);
    assert_int_equal(prober_waiting(k.prober), 3);
    prober_cancel(k.prober, waiting[1]);
    assert_int_equal(prober_waiting(k.prober), 2);
    /* This frees one slot, so the waiting probes run one after another. */
    prober_cancel(k.prober, first);
    kit_expect(&k, 1);
    assert_int_equal(k.last_token, waiting[0]);
    kit_expect(&k, 1);
    assert_int_equal(k.last_token, waiting[2]);
    assert_int_equal(s.connections, 2);
    kit_unserve(&k, &s);
    kit_unserve(&k, &hangs);
}

/* ---- TLS ---- */

struct tls_server {
    uv_process_t process;
    uv_pipe_t out;
    char text[512];
    size_t len;
    unsigned port;
    bool is_ready, is_over;
};

static void on_tls_alloc(uv_handle_t *h, size_t want, uv_buf_t *out)
{
    struct tls_server *t = h->data;
    (void)want;
    *out = uv_buf_init(t->text + t->len, (unsigned)(sizeof(t->text) - 1 - t->len));
}

static void on_tls_output(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct tls_server *t = stream->data;
    (void)buf;
    t->len += n > 0 ? (size_t)n : 0;
    const char *at = strstr(t->text, "ACCEPT 127.0.0.1:");
    t->is_ready = n < 0 || (at != NULL && strchr(at, '\n') != NULL);
    if (at != NULL) {
        (void)sscanf(at, "ACCEPT 127.0.0.1:%u", &t->port);
    }
}

static void on_tls_exit(uv_process_t *process, int64_t status, int signal_number)
{
    struct tls_server *t = process->data;
    (void)status;
    (void)signal_number;
    t->is_over = true;
}

static int run(struct tls_server *t, const char *const *argv, bool with_output)
{
    *t = (struct tls_server){0};
    t->process.data = t->out.data = t;
    assert_int_equal(uv_pipe_init(k.th->loop, &t->out, 0), 0);
    uv_stdio_container_t stdio[3] = {{.flags = UV_IGNORE}, {.flags = UV_IGNORE}, {0}};
    if (with_output) {
        stdio[1].flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE;
        stdio[1].data.stream = (uv_stream_t *)&t->out;
    }
    const uv_process_options_t options = {.exit_cb = on_tls_exit,
                                          .file = argv[0],
                                          .args = (char **)(uintptr_t)argv,
                                          .cwd = k.th->work_dir,
                                          .stdio_count = 3,
                                          .stdio = stdio};
    int rc = uv_spawn(k.th->loop, &t->process, &options);
    if (rc == 0 && with_output) {
        (void)uv_read_start((uv_stream_t *)&t->out, on_tls_alloc, on_tls_output);
    }
    return rc;
}

static void close_tls(struct tls_server *t)
{
    assert_true(test_host_run_until(k.th, &t->is_over, TEST_LIMIT_MS));
    uv_close((uv_handle_t *)&t->out, NULL);
    uv_close((uv_handle_t *)&t->process, NULL);
    test_host_turn(k.th, 2);
}

/* Marathon accepts any certificate and any version of TLS. This certificate is
 * self-signed, its key is too short by today's rules, and the server speaks only TLS
 * 1.0. */
static void https_takes_any_certificate(void **state)
{
    (void)state;
    static const char *const make[] = {"openssl",  "req",     "-x509", "-newkey",
                                       "rsa:1024", "-nodes",  "-subj", "/CN=elsewhere",
                                       "-keyout",  "key.pem", "-out",  "cert.pem",
                                       "-days",    "1",       NULL};
    static const char *const serve[] = {"openssl",  "s_server",    "-www",
                                        "-accept",  "127.0.0.1:0", "-cert",
                                        "cert.pem", "-key",        "key.pem",
                                        "-tls1",    "-cipher",     "DEFAULT:@SECLEVEL=0",
                                        NULL};
    struct tls_server t;
    int rc = run(&t, make, false);
    if (rc == UV_ENOENT) {
        uv_close((uv_handle_t *)&t.out, NULL);
        uv_close((uv_handle_t *)&t.process, NULL);
        test_host_turn(k.th, 2);
        skip(); /* openssl is not installed */
    }
    assert_int_equal(rc, 0);
    close_tls(&t);
    assert_int_equal(run(&t, serve, true), 0);
    assert_true(test_host_run_until(k.th, &t.is_ready, TEST_LIMIT_MS));
    assert_true(t.port != 0);
    const struct mu_probe_outcome *o =
        kit_ask(&k, kit_probe(MU_CHECK_HTTPS, (uint16_t)t.port, "/"));
    if (o->end != MU_PROBE_ANSWERED || o->status != 200) {
        fail_msg("%u %d %s", o->end, o->status, o->text == NULL ? "" : o->text);
    }
    assert_int_equal(uv_process_kill(&t.process, SIGTERM), 0);
    close_tls(&t);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(an_http_probe_reports_the_status_of_the_answer),
        T(a_path_cannot_become_another_request),
        T(a_probe_of_a_closed_port_reports_connection_refused),
        T(a_tcp_probe_succeeds_as_soon_as_it_connects),
        T(a_probe_of_a_hanging_server_times_out),
        T(a_probe_fails_if_the_answer_is_not_http),
        T(endless_answers_are_cut_off),
        T(keep_response_keeps_the_start_of_a_long_body),
        T(a_cancelled_probe_reports_no_outcome),
        T(probes_over_the_limit_wait_in_order),
        T(https_takes_any_certificate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
