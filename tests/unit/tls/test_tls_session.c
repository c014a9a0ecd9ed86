/* A TLS client and a TLS server without a network. All bytes pass through buffers. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lib/certs.h"
#include "tls/tls_context.h"

struct pair {
    char dir[64];
    struct tls_context *context;
    struct tls_session *client, *server;
    struct mu_buf to_server, to_client; /* on the wire */
    struct mu_buf at_server, at_client; /* plain bytes that have arrived */
};

static void settings_of(const char *dir, struct tls_settings *out, char paths[3][128])
{
    (void)snprintf(paths[0], 128, "%s/server.pem", dir);
    (void)snprintf(paths[1], 128, "%s/server.key", dir);
    (void)snprintf(paths[2], 128, "%s/ca.pem", dir);
    *out = (struct tls_settings){.cert_file = paths[0],
                                 .key_file = paths[1],
                                 .ca_file = paths[2],
                                 .verify_server = true};
}

static struct tls_context *make_context(const struct tls_settings *settings)
{
    struct tls_context *c = NULL;
    struct mu_error err = {0};
    if (tls_context_create(settings, &c, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return c;
}

static void begin(struct pair *p, const struct tls_context *client, const char *host)
{
    mu_buf_init(&p->to_server, 1 << 24);
    mu_buf_init(&p->to_client, 1 << 24);
    mu_buf_init(&p->at_server, 1 << 24);
    mu_buf_init(&p->at_client, 1 << 24);
    p->server = tls_context_accept(p->context);
    p->client = tls_context_connect(client, host, &p->to_server);
}

static void end(struct pair *p)
{
    tls_session_destroy(p->client);
    tls_session_destroy(p->server);
    mu_buf_release(&p->to_server);
    mu_buf_release(&p->to_client);
    mu_buf_release(&p->at_server);
    mu_buf_release(&p->at_client);
}

static void open_pair(struct pair *p)
{
    *p = (struct pair){0};
    certs_make_dir(p->dir);
    certs_make_usual(p->dir);
    struct tls_settings settings;
    char paths[3][128];
    settings_of(p->dir, &settings, paths);
    p->context = make_context(&settings);
}

static void close_pair(struct pair *p)
{
    tls_context_destroy(p->context);
    certs_remove_dir(p->dir);
}

/* Deliver all bytes on the wire, in pieces of at most `piece` bytes. Returns the number
 * of bytes that were delivered to the server. */
static size_t deliver(struct pair *p, size_t piece)
{
    size_t total = 0;
    while (p->to_server.len > 0 || p->to_client.len > 0) {
        struct mu_buf in = p->to_server;
        mu_buf_init(&p->to_server, 1 << 24);
        total += in.len;
        for (size_t at = 0; at < in.len; at += piece) {
            size_t n = in.len - at < piece ? in.len - at : piece;
            (void)tls_session_receive(p->server, in.data + at, n, &p->at_server,
                                      &p->to_client);
        }
        mu_buf_release(&in);
        in = p->to_client;
        mu_buf_init(&p->to_client, 1 << 24);
        for (size_t at = 0; at < in.len; at += piece) {
            size_t n = in.len - at < piece ? in.len - at : piece;
            (void)tls_session_receive(p->client, in.data + at, n, &p->at_client,
                                      &p->to_server);
        }
        mu_buf_release(&in);
    }
    return total;
}

static void bytes_arrive_in_both_directions_however_they_are_cut(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    for (size_t piece = 1; piece < 1200; piece += piece < 40 ? 1 : 97) {
        begin(&p, p.context, "127.0.0.1");
        /* The client sends before the handshake is complete. */
        assert_int_equal(tls_session_send(p.client, "GET /", 5, &p.to_server), 0);
        assert_int_equal(tls_session_waiting(p.client), 5);
        deliver(&p, piece);
        assert_int_equal(tls_session_state(p.client), TLS_OPEN);
        assert_int_equal(tls_session_state(p.server), TLS_OPEN);
        assert_int_equal(tls_session_waiting(p.client), 0);
        assert_string_equal(mu_buf_str(&p.at_server), "GET /");
        assert_int_equal(tls_session_send(p.server, "200", 3, &p.to_client), 0);
        deliver(&p, piece);
        assert_string_equal(mu_buf_str(&p.at_client), "200");
        end(&p);
    }
    close_pair(&p);
}

static void a_large_text_arrives_whole(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    begin(&p, p.context, "localhost");
    struct mu_buf text;
    mu_buf_init(&text, 1 << 21);
    for (int i = 0; i < 100000; i++) {
        mu_buf_printf(&text, "%d ", i);
    }
    assert_int_equal(tls_session_send(p.client, text.data, text.len, &p.to_server), 0);
    deliver(&p, 5000);
    assert_int_equal(p.at_server.len, text.len);
    assert_memory_equal(p.at_server.data, text.data, text.len);
    mu_buf_release(&text);
    end(&p);
    close_pair(&p);
}

static void close_notify_ends_only_one_direction(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    begin(&p, p.context, "localhost");
    deliver(&p, 1000);
    tls_session_send(p.client, "last", 4, &p.to_server);
    tls_session_finish(p.client, &p.to_server);
    tls_session_finish(p.client, &p.to_server);
    assert_int_equal(tls_session_send(p.client, "more", 4, &p.to_server), -EPIPE);
    deliver(&p, 1000);
    assert_string_equal(mu_buf_str(&p.at_server), "last");
    assert_int_equal(tls_session_state(p.server), TLS_ENDED);
    /* Only one direction has ended. */
    tls_session_send(p.server, "answer", 6, &p.to_client);
    deliver(&p, 1000);
    assert_string_equal(mu_buf_str(&p.at_client), "answer");
    assert_int_equal(tls_session_state(p.client), TLS_OPEN);
    end(&p);
    close_pair(&p);
}

static void a_close_before_the_handshake_still_sends_the_waiting_bytes(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    begin(&p, p.context, "localhost");
    tls_session_send(p.server, "503", 3, &p.to_client);
    tls_session_finish(p.server, &p.to_client);
    deliver(&p, 1000);
    assert_string_equal(mu_buf_str(&p.at_client), "503");
    assert_int_equal(tls_session_state(p.client), TLS_ENDED);
    end(&p);
    close_pair(&p);
}

static void a_changed_byte_never_delivers_wrong_data(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    /* The last run changes nothing, because `at` is past the client's last byte. */
    bool is_changed = true;
    for (size_t at = 0; is_changed; at++) {
        begin(&p, p.context, "localhost");
        tls_session_send(p.client, "secret", 6, &p.to_server);
        size_t before = 0;
        while (p.to_server.len > 0 || p.to_client.len > 0) {
            if (at >= before && at < before + p.to_server.len) {
                p.to_server.data[at - before] ^= 0x41;
            }
            before += p.to_server.len;
            struct mu_buf in = p.to_server;
            mu_buf_init(&p.to_server, 1 << 24);
            (void)tls_session_receive(p.server, in.data, in.len, &p.at_server,
                                      &p.to_client);
            mu_buf_release(&in);
            in = p.to_client;
            mu_buf_init(&p.to_client, 1 << 24);
            (void)tls_session_receive(p.client, in.data, in.len, &p.at_client,
                                      &p.to_server);
            mu_buf_release(&in);
        }
        is_changed = at < before;
        /* The client's last bytes are the encrypted text and its 16-byte tag. */
        bool is_in_data = is_changed && before - at <= 6 + 16;
        if (is_in_data) {
            assert_int_equal(p.at_server.len, 0);
        } else if (!is_changed || p.at_server.len > 0) {
            /* The server ignores some bytes of the handshake. If such a byte is changed,
             * the text arrives intact. */
            assert_string_equal(mu_buf_str(&p.at_server), "secret");
        }
        end(&p);
    }
    close_pair(&p);
}

/* ---- peers that are refused ---- */

static void assert_refused(const struct tls_session *s, const char *word)
{
    assert_int_equal(tls_session_state(s), TLS_FAILED);
    if (strstr(tls_session_error(s), word) == NULL) {
        fail_msg("'%s' does not contain '%s'", tls_session_error(s), word);
    }
}

static void a_server_with_another_name_or_address_is_refused(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    begin(&p, p.context, "master1.example");
    deliver(&p, 1000);
    assert_refused(p.client, "for another host name; it is for: localhost 127.0.0.1");
    end(&p);
    begin(&p, p.context, "127.0.0.2");
    deliver(&p, 1000);
    assert_refused(p.client, "for another address");
    end(&p);
    close_pair(&p);
}

static void a_server_with_an_expired_certificate_is_refused(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    tls_context_destroy(p.context);
    certs_make(&(struct certs_ask){.dir = p.dir,
                                   .name = "server",
                                   .ca = "ca",
                                   .hosts = "IP:127.0.0.1",
                                   .is_expired = true});
    struct tls_settings settings;
    char paths[3][128];
    settings_of(p.dir, &settings, paths);
    p.context = make_context(&settings);
    begin(&p, p.context, "127.0.0.1");
    deliver(&p, 1000);
    assert_refused(p.client, "'server' is refused: certificate has expired");
    assert_refused(p.server, "expired");
    end(&p);
    close_pair(&p);
}

static void a_server_of_another_ca_is_refused_unless_nothing_is_verified(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    char other[64];
    certs_make_dir(other);
    certs_make_usual(other);
    struct tls_settings settings;
    char paths[3][128];
    settings_of(other, &settings, paths);
    struct tls_context *stranger = make_context(&settings);
    begin(&p, stranger, "127.0.0.1");
    deliver(&p, 1000);
    assert_refused(p.client, "is refused: its CA is not trusted");
    assert_refused(p.server, "does not trust");
    end(&p);
    tls_context_destroy(stranger);
    settings.verify_server = false;
    stranger = make_context(&settings);
    begin(&p, stranger, "127.0.0.1");
    deliver(&p, 1000);
    assert_int_equal(tls_session_state(p.client), TLS_OPEN);
    end(&p);
    tls_context_destroy(stranger);
    certs_remove_dir(other);
    close_pair(&p);
}

static void a_client_without_a_known_certificate_is_refused(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    tls_context_destroy(p.context);
    struct tls_settings settings;
    char paths[3][128];
    settings_of(p.dir, &settings, paths);
    settings.require_client_cert = true;
    p.context = make_context(&settings);
    begin(&p, p.context, "127.0.0.1");
    deliver(&p, 1000);
    assert_int_equal(tls_session_state(p.server), TLS_OPEN);
    end(&p);
    /* The client's certificate comes from another CA. */
    char other[64];
    certs_make_dir(other);
    certs_make_usual(other);
    settings_of(other, &settings, paths);
    settings.verify_server = false;
    struct tls_context *stranger = make_context(&settings);
    begin(&p, stranger, "127.0.0.1");
    tls_session_send(p.client, "let me in", 9, &p.to_server);
    deliver(&p, 1000);
    assert_refused(p.server, "'server' is refused: its CA is not trusted");
    assert_int_equal(p.at_server.len, 0);
    assert_refused(p.client, "certificate");
    end(&p);
    tls_context_destroy(stranger);
    certs_remove_dir(other);
    close_pair(&p);
}

static void plain_http_is_distinguished_from_tls(void **state)
{
    (void)state;
    struct pair p;
    open_pair(&p);
    begin(&p, p.context, "127.0.0.1");
    assert_true(tls_is_first_byte(p.to_server.data[0]));
    assert_false(tls_is_first_byte('G'));
    const char http[] = "HTTP/1.1 400 Bad Request\r\n\r\n";
    assert_int_equal(
        tls_session_receive(p.client, http, sizeof(http) - 1, &p.at_client, &p.to_server),
        MU_E_PROTOCOL);
    assert_refused(p.client, "does not speak TLS");
    end(&p);
    close_pair(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_arrive_in_both_directions_however_they_are_cut),
        cmocka_unit_test(a_large_text_arrives_whole),
        cmocka_unit_test(close_notify_ends_only_one_direction),
        cmocka_unit_test(a_close_before_the_handshake_still_sends_the_waiting_bytes),
        cmocka_unit_test(a_changed_byte_never_delivers_wrong_data),
        cmocka_unit_test(a_server_with_another_name_or_address_is_refused),
        cmocka_unit_test(a_server_with_an_expired_certificate_is_refused),
        cmocka_unit_test(a_server_of_another_ca_is_refused_unless_nothing_is_verified),
        cmocka_unit_test(a_client_without_a_known_certificate_is_refused),
        cmocka_unit_test(plain_http_is_distinguished_from_tls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
