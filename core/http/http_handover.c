/* See http_handover.h. */
#include "http/http_handover.h"

#include <errno.h>
#include <stdio.h>

#include <uv.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/byte_stream.h"
#include "http/http_conn.h"
#include "http/http_crowd.h"
#include "http/http_exchange.h"
#include "http/http_listener.h"

/* ---- from a connection to a stream ---- */

static void on_handed_end(void *arg)
{
    struct http_handed *h = arg;
    if (h->taken != NULL) {
        http_crowd_give_back(h->taken);
    }
    mu_list_remove(&h->link);
    free(h->principal);
    free(h);
}

static void
note_handed(struct http_conn *c, struct mu_stream *s, struct http_taken *taken)
{
    struct http_handed *h = MU_NEW(struct http_handed);
    h->stream = s;
    h->taken = taken;
    h->principal = mu_xstrdup(c->x.request.principal);
    h->admission = (struct http_admission){h->principal, c->x.action, c->x.ticket};
    mu_list_init(&h->link);
    mu_list_append(&c->server->handed, &h->link);
    byte_stream_on_end(s, on_handed_end, h);
}

/* Get the socket of the exchange. If the server is stopping or has too many streams,
 * answer with 503. Returns 0, or a negative code with its reason in out_why. */
static int take_socket(struct http_conn *c,
                       struct byte_socket *k,
                       struct http_taken **out_taken,
                       const char **out_why)
{
    *out_why = "the client has disconnected";
    if (c->x.state == EXCHANGE_DYING || c->state != CONN_EXCHANGE) {
        return -ECONNRESET;
    }
    if (c->server->stopping) {
        *out_why = "this process is stopping";
        http_exchange_reject(c, 503, *out_why);
        return -ECANCELED;
    }
    const char *full = http_crowd_take(c, out_taken);
    if (full != NULL) {
        *out_why = full;
        http_exchange_reject(c, 503, full);
        return -EUSERS;
    }
    int status = http_conn_release(c, k);
    if (status < 0) {
        /* http_crowd_take() has counted a stream that will not exist. */
        if (*out_taken != NULL) {
            http_crowd_give_back(*out_taken);
        }
        *out_why = mu_strerror(status);
    }
    return status;
}

struct mu_stream *http_exchange_take(struct mu_http_exchange *x,
                                     const struct mu_stream_events *events,
                                     void *arg)
{
    MU_PRE(x->magic == HTTP_EXCHANGE_MAGIC);
    MU_PRE(x->state == EXCHANGE_OPEN || x->state == EXCHANGE_DYING);
    struct http_conn *c = mu_container_of(x, struct http_conn, x);
    struct byte_streams *set = &c->server->streams;
    struct byte_socket k;
    struct http_taken *taken = NULL;
    const char *why;
    struct mu_stream *s;
    if (x->state == EXCHANGE_OPEN) {
        http_exchange_tell_gate(c, 101);
    }
    int status = take_socket(c, &k, &taken, &why);
    if (status < 0) {
        /* The handler gets a stream in any case, and learns of the failure from closed().
         * So the handler needs no separate error path. */
        s = byte_stream_wait(set, MU_NEVER_MS, events, arg, NULL, NULL);
        byte_stream_fail(s, status, why);
    } else {
        s = byte_stream_open(set, &k, events, arg);
        byte_stream_end_with_client(s);
        note_handed(c, s, taken);
    }
    if (x->state == EXCHANGE_OPEN) {
        http_exchange_finish(x); /* this may free c */
    }
    return s;
}

/* ---- from a stream to a connection ---- */

static int open_socket(struct http_conn *c, int fd)
{
    uv_loop_t *loop = c->server->loop;
    bool is_tcp = uv_guess_handle(fd) == UV_TCP;
    int status =
        is_tcp ? uv_tcp_init(loop, &c->io.tcp) : uv_pipe_init(loop, &c->io.pipe, 0);
    if (status < 0) {
        return status;
    }
    c->has_io = true;
    /* The handle is initialized now. So it must be closed through libuv, even if libuv
     * refuses the socket below. */
    c->open_handles++;
    c->io.handle.data = c;
    return is_tcp ? uv_tcp_open(&c->io.tcp, fd) : uv_pipe_open(&c->io.pipe, fd);
}

int http_server_adopt(struct http_server *s,
                      const char *listener,
                      struct mu_stream *stream,
                      const char *peer,
                      const char *data,
                      size_t len)
{
    struct byte_socket k;
    int status = byte_stream_release(stream, &k);
    if (status < 0) {
        return status;
    }
    if (s->stopping) {
        byte_socket_release(&k);
        return -ECANCELED;
    }
    struct http_conn *c =
        http_conn_create(s, http_listener_get(s, listener), &http_exchange_events);
    c->is_adopted = true;
    s->stats.adopted_open++;
    status = open_socket(c, k.fd);
    k.fd = status == 0 ? -1 : k.fd; /* on success, c owns the descriptor */
    c->tls = mu_steal(&k.tls);
    (void)snprintf(c->peer, sizeof(c->peer), "%s", peer);
    if (status == 0) {
        status = http_conn_write_wire(c, k.unsent.data, k.unsent.len);
    }
    /* The caller has already read `data` from the stream, so `data` precedes the unread
     * bytes in k.early. */
    if (status == 0 && (mu_buf_append(&c->pending, data, len) < 0 ||
                        mu_buf_append(&c->pending, k.early.data, k.early.len) < 0)) {
        status = -E2BIG;
    }
    byte_socket_release(&k);
    if (status < 0) {
        http_conn_close(c);
        return status;
    }
    /* The limits of the server also hold for this connection. */
    http_listener_welcome(c);
    /* No handler may run inside this call. */
    http_conn_defer(c, DEFER_FLUSH | DEFER_RESUME);
    return 0;
}
