/* See http_tls.h. */
#include "http/http_tls.h"

#include <stdio.h>

#include "http/http_log.h"
#include "tls/tls_context.h"
#include "tls/tls_session.h"

enum {
    /* Up to this size, the head and the body of an answer are joined into one TLS
     * record. */
    RECORD_BYTES = 16 * 1024,
    /* Any client can cause log lines about TLS errors, so at most TELL_MAX lines are
     * written per second. */
    TELL_MAX = 10,
    TELL_EVERY_MS = 1000,
};

void http_tls_begin(struct http_conn *c, const struct tls_context *tls)
{
    if (tls != NULL) {
        c->tls = tls_context_accept(tls);
        c->first_byte = tls_context_allows_plain(tls) ? FIRST_BYTE_ANY : FIRST_BYTE_TLS;
    }
}

static void tell(struct http_conn *c, const char *reason)
{
    struct http_server *s = c->server;
    uint64_t now = uv_now(s->loop);
    if (now >= s->tls_told_until) {
        s->tls_told_until = now + TELL_EVERY_MS;
        s->tls_told = 0;
    }
    if (s->tls_told++ < TELL_MAX) {
        http_log(s, MU_INFO, "http client refused by TLS", "peer=%s reason=%s", c->peer,
                 reason);
    }
}

/* The client does not speak TLS, so drop the session. If the server has answered before
 * the client's first byte (a 503, for example), that answer still waits in the session
 * and is now sent unencrypted. */
static enum http_tls_news become_plain(struct http_conn *c, bool is_allowed)
{
    struct http_server *s = c->server;
    size_t waiting = tls_session_take_waiting(c->tls, &s->encrypted);
    tls_session_destroy(c->tls);
    c->tls = NULL;
    if (!is_allowed) {
        tell(c, "a plain request on a port that requires TLS");
    }
    return is_allowed || waiting > 0 ? HTTP_TLS_PLAIN : HTTP_TLS_WRONG;
}

enum http_tls_news http_tls_receive(struct http_conn *c, const char *data, size_t len)
{
    struct http_server *s = c->server;
    enum http_first_byte expected = c->first_byte;
    mu_buf_clear(&s->decrypted);
    mu_buf_clear(&s->encrypted);
    c->first_byte = FIRST_BYTE_SEEN;
    if (expected != FIRST_BYTE_SEEN && !tls_is_first_byte(data[0])) {
        return become_plain(c, expected == FIRST_BYTE_ANY);
    }
    if (tls_session_state(c->tls) == TLS_FAILED) {
        return HTTP_TLS_DATA; /* TLS has already failed, so ignore further input */
    }
    if (tls_session_receive(c->tls, data, len, &s->decrypted, &s->encrypted) < 0) {
        tell(c, tls_session_error(c->tls));
        return HTTP_TLS_FAILED;
    }
    return HTTP_TLS_DATA;
}

int http_tls_encrypt(struct http_conn *c, const uv_buf_t *parts, size_t count)
{
    struct http_server *s = c->server;
    size_t total = 0;
    mu_buf_clear(&s->encrypted);
    for (size_t i = 0; i < count; i++) {
        total += parts[i].len;
    }
    if (count > 1 && total <= RECORD_BYTES) {
        mu_buf_clear(&s->record);
        for (size_t i = 0; i < count; i++) {
            (void)mu_buf_append(&s->record, parts[i].base, parts[i].len);
        }
        return tls_session_send(c->tls, s->record.data, total, &s->encrypted);
    }
    int status = 0;
    for (size_t i = 0; i < count && status == 0; i++) {
        status = tls_session_send(c->tls, parts[i].base, parts[i].len, &s->encrypted);
    }
    return status;
}

const struct mu_buf *http_tls_finish(struct http_conn *c)
{
    struct mu_buf *encrypted = &c->server->encrypted;
    mu_buf_clear(encrypted);
    tls_session_finish(c->tls, encrypted);
    return encrypted;
}
