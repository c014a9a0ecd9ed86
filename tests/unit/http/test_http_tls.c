/* A port that speaks TLS, and clients that do not. Many other tests of this folder also
 * run a second time with TLS (see meson.build). */
#include <signal.h>
#include <stdio.h>

#include "http/byte_dial.h"
#include "http/http_client.h"
#include "lib/certs.h"
#include "stream_user.h"
#include "tls/tls_context.h"

#define HOST "Host: x\r\n"

struct secure {
    struct fx *f;
    struct tls_context *context;
    uint16_t plain_port; /* f->port speaks TLS */
};

static void
open_secure(struct secure *s, const struct http_server_config *cfg, bool allow_plain)
{
    char dir[64], cert[128], key[128], ca[128];
    certs_make_dir(dir);
    certs_make_usual(dir);
    (void)snprintf(cert, sizeof(cert), "%s/server.pem", dir);
    (void)snprintf(key, sizeof(key), "%s/server.key", dir);
    (void)snprintf(ca, sizeof(ca), "%s/ca.pem", dir);
    struct tls_settings settings = {
        .cert_file = cert, .key_file = key, .ca_file = ca, .allow_plain = allow_plain};
    struct mu_error err;
    assert_int_equal(tls_context_create(&settings, &s->context, &err), 0);
    certs_remove_dir(dir);
    s->f = fx_open(cfg);
    s->plain_port = s->f->port;
    assert_int_equal(http_server_listen(s->f->server, "test", "127.0.0.1", 0, s->context,
                                        &s->f->port, &err),
                     0);
}

static void close_secure(struct secure *s)
{
    fx_close(s->f);
    tls_context_destroy(s->context);
}

static void a_plain_request_on_a_tls_port_gets_400_with_a_hint(void **state)
{
    (void)state;
    struct secure s;
    open_secure(&s, NULL, false);
    struct fx_answer a;
    int fd = fx_connect(s.f);
    fx_send(fd, "GET /hello HTTP/1.1\r\n" HOST "\r\n");
    fx_expect(s.f, fd, &a);
    assert_int_equal(a.status, 400);
    assert_non_null(strstr(a.body, "this port requires TLS: use https://"));
    assert_int_equal(s.f->calls, 0);
    assert_non_null(strstr(s.f->log.data, "a plain request on a port that requires TLS"));
    fx_answer_release(&a);
    fx_expect_closed(s.f, fd);
    close_secure(&s);
}

static void a_port_can_serve_plain_clients_as_well(void **state)
{
    (void)state;
    struct secure s;
    open_secure(&s, NULL, true);
    assert_int_equal(fx_status_of(s.f, "GET /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
    close_secure(&s);
}

static void a_plain_client_over_the_connection_limit_gets_503(void **state)
{
    (void)state;
    struct secure s;
    open_secure(&s, &(struct http_server_config){.max_connections = 1}, true);
    int first = fx_connect(s.f);
    fx_send(first, "GET /hold HTTP/1.1\r\n" HOST "\r\n");
    fx_until(s.f, &s.f->calls, 1);
    /* The server sends the 503 only after the client's first bytes have shown whether the
     * client uses TLS. */
    assert_int_equal(fx_status_of(s.f, "GET /hello HTTP/1.1\r\n" HOST "\r\n"), 503);
    fx_release(s.f);
    close_secure(&s);
}

static void nonsense_in_tls_ends_with_an_alert(void **state)
{
    (void)state;
    struct secure s;
    open_secure(&s, NULL, false);
    int fd = fx_connect(s.f);
    size_t len;
    fx_send_bytes(fd, "\x16\x03\x01\x00\x05nonsense and more of it", 28);
    char *answer = fx_read_all(s.f, fd, &len);
    /* RFC 8446, section 6: an alert record has seven bytes, and 2 means fatal. */
    assert_int_equal(len, 7);
    assert_int_equal(answer[0], 21);
    assert_int_equal(answer[5], 2);
    free(answer);
    assert_non_null(strstr(s.f->log.data, "http client refused by TLS peer=127.0.0.1:"));
    close_secure(&s);
}

/* ---- masters and agents that do not speak TLS yet ---- */

struct asked {
    int done, status;
    char error[252];
};

static void on_done(void *arg, const struct mu_http_answer *a)
{
    struct asked *asked = arg;
    asked->status = a->status;
    (void)snprintf(asked->error, sizeof(asked->error), "%s",
                   a->error_text != NULL ? a->error_text : "");
    asked->done++;
}

static void on_client_closed(void *arg)
{
    (*(int *)arg)++;
}

/* Send a request to the plain port of the fixture, as if that port belonged to another
 * member of the cluster. */
static void ask_plain_member(struct secure *s, struct asked *out)
{
    struct http_client *client;
    struct mu_error err;
    char url[64];
    assert_int_equal(http_client_create(s->f->loop, s->context, &client, &err), 0);
    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%u/echo", s->plain_port);
    *out = (struct asked){0};
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "POST",
                                    .url = url,
                                    .body = "once",
                                    .body_len = 4,
                                    .on_done = on_done,
                                    .arg = out,
                                    .bits = MU_HTTP_TO_MEMBER};
    assert_int_equal(http_client_request(client, &ask, NULL, &err), 0);
    fx_until(s->f, &out->done, 1);
    int closed = 0;
    http_client_close(client, on_client_closed, &closed);
    fx_until(s->f, &closed, 1);
}

static void a_request_falls_back_to_plain_only_if_that_is_allowed(void **state)
{
    (void)state;
    struct secure s;
    struct asked asked;
    (void)signal(SIGPIPE, SIG_IGN); /* as the executable does */
    open_secure(&s, NULL, true);
    ask_plain_member(&s, &asked);
    assert_string_equal(asked.error, "");
    assert_int_equal(asked.status, 200);
    assert_int_equal(s.f->calls, 1);
    assert_string_equal(s.f->seen_body, "once");
    close_secure(&s);
    open_secure(&s, NULL, false);
    ask_plain_member(&s, &asked);
    assert_true(asked.status < 0);
    assert_non_null(strstr(asked.error, "does the server speak https at this port?"));
    assert_int_equal(s.f->calls, 0);
    close_secure(&s);
}

static void on_streams_changed(void *arg)
{
    (void)arg;
}

static void dial_plain_member(struct secure *s, struct stream_user *u)
{
    struct byte_streams set;
    char address[64];
    struct mu_error err;
    static const char request[] =
        "GET /hello HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n";
    byte_streams_init(&set, s->f->loop, 10000, on_streams_changed, NULL);
    set.tls = s->context;
    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", s->plain_port);
    stream_user_init(u);
    assert_int_equal(byte_dial(&set, &(struct byte_dial_target){address, 10000, false},
                               &stream_user_events, u, &u->stream, &err),
                     0);
    assert_int_equal(byte_stream_write(u->stream, request, sizeof(request) - 1), 0);
    fx_until(s->f, &u->closed, 1);
    while (!byte_streams_are_gone(&set)) {
        fx_turn(s->f, -1, 10);
    }
    byte_streams_release(&set);
}

static void a_stream_falls_back_to_plain_only_if_that_is_allowed(void **state)
{
    (void)state;
    struct secure s;
    struct stream_user u;
    open_secure(&s, NULL, true);
    dial_plain_member(&s, &u);
    assert_int_equal(u.status, 0);
    assert_non_null(strstr(u.got.data, "hello\n"));
    stream_user_release(&u);
    close_secure(&s);
    open_secure(&s, NULL, false);
    dial_plain_member(&s, &u);
    assert_int_equal(u.status, MU_E_PROTOCOL);
    assert_int_equal(u.opened, 0);
    assert_non_null(strstr(u.why, "the other side does not speak TLS"));
    stream_user_release(&u);
    close_secure(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_request_on_a_tls_port_gets_400_with_a_hint),
        cmocka_unit_test(a_port_can_serve_plain_clients_as_well),
        cmocka_unit_test(a_plain_client_over_the_connection_limit_gets_503),
        cmocka_unit_test(nonsense_in_tls_ends_with_an_alert),
        cmocka_unit_test(a_request_falls_back_to_plain_only_if_that_is_allowed),
        cmocka_unit_test(a_stream_falls_back_to_plain_only_if_that_is_allowed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
