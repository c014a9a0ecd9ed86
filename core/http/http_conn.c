/* One connection: reading, writing, time-outs, and its end.
 *
 * http_conn.h lists the states. Input goes to the parser while the connection waits for a
 * request or reads one, unless too many bytes are unsent. Input that arrives while a
 * handler works is stored in `pending`. Reading stops only when `pending` is full, so
 * that we notice at once when a client disconnects.
 *
 * http_conn_close() may be called at any time, because it only starts to close the
 * connection. The request's handler is notified in the close callback. libuv runs that
 * callback from the loop, when no other function of ours is running. */
#include "http/http_conn.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/http_parse.h"
#include "http/http_share.h"
#include "system/turns.h"
#include "tls/tls_context.h"
#include "tls/tls_session.h"

/* ---- TLS ---- */

/* The connection gets a TLS session as soon as it is accepted. The first byte from the
 * client shows whether the client speaks TLS at all. If the server answers before this
 * byte arrives (a 503, for example), the answer waits in the session. */

enum http_tls_news {
    HTTP_TLS_DATA,   /* server->decrypted has bytes for the parser, perhaps none */
    HTTP_TLS_PLAIN,  /* plain HTTP: the port allows it, or an early answer is waiting */
    HTTP_TLS_WRONG,  /* plain HTTP, which this port refuses */
    HTTP_TLS_FAILED, /* TLS has failed; the reason is logged */
};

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

/* Pass received bytes to c->tls. Afterwards, server->decrypted holds the decrypted input,
 * and server->encrypted holds the bytes that the caller must send. */
static enum http_tls_news
http_tls_receive(struct http_conn *c, const char *data, size_t len)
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

/* Encrypt the parts. The result is server->encrypted. Returns 0 or a negative code. */
static int http_tls_encrypt(struct http_conn *c, const uv_buf_t *parts, size_t count)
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

/* End the TLS session. Returns server->encrypted, with the last bytes to send. */
static const struct mu_buf *http_tls_finish(struct http_conn *c)
{
    struct mu_buf *encrypted = &c->server->encrypted;
    mu_buf_clear(encrypted);
    tls_session_finish(c->tls, encrypted);
    return encrypted;
}

/* ---- writes that wait ---- */

/* Bytes that the socket of a connection could not take at once. libuv sends them when the
 * socket is writable. */
struct http_write {
    uv_write_t req;
    struct mu_list link; /* in conn->writes */
    struct http_conn *conn;
    struct http_share *client; /* the client that has to read the bytes */
    size_t len;
    char data[];
};

static void on_written(struct http_conn *c, int status);

static void on_write_done(uv_write_t *req, int status)
{
    struct http_write *w = mu_container_of(req, struct http_write, req);
    struct http_conn *c = w->conn;
    c->server->unsent_held -= w->len;
    http_share_sub(w->client, HTTP_RESOURCE_ANSWERS, w->len);
    http_share_drop(w->client);
    mu_list_remove(&w->link);
    free(w);
    on_written(c, status);
}

/* Skip the first `skip` bytes of bufs, copy the next `rest` bytes, and let libuv send the
 * copy. Unless this fails, on_written() runs later, even after http_conn_close(). */
static int http_writes_add(
    struct http_conn *c, const uv_buf_t *bufs, size_t count, size_t skip, size_t rest)
{
    struct http_write *w = mu_xalloc(sizeof(*w) + rest);
    w->conn = c;
    w->len = rest;
    size_t at = 0;
    for (size_t i = 0; i < count; i++) {
        if (skip >= bufs[i].len) {
            skip -= bufs[i].len;
            continue;
        }
        memcpy(w->data + at, bufs[i].base + skip, bufs[i].len - skip);
        at += bufs[i].len - skip;
        skip = 0;
    }
    MU_ASSERT(at == rest);
    uv_buf_t whole = uv_buf_init(w->data, (unsigned)rest);
    int status = uv_write(&w->req, &c->io.stream, &whole, 1, on_write_done);
    if (status < 0) {
        free(w);
        return status;
    }
    mu_list_init(&w->link);
    mu_list_append(&c->writes, &w->link);
    c->server->unsent_held += rest;
    w->client = http_share_hold(c->client);
    http_share_add(w->client, HTTP_RESOURCE_ANSWERS, rest);
    c->queued_total += rest;
    return 0;
}

/* Append all bytes that the socket has not taken. */
static void http_writes_copy(const struct http_conn *c, struct mu_buf *to)
{
    size_t queued = 0;
    mu_list_foreach (node, &c->writes) {
        queued += mu_list_entry(node, struct http_write, link)->len;
    }
    /* The socket has taken the first bytes of the queue already. */
    size_t skip = queued - uv_stream_get_write_queue_size(&c->io.stream);
    mu_list_each (const struct http_write, w, &c->writes, link) {
        size_t sent = skip < w->len ? skip : w->len;
        (void)mu_buf_append(to, w->data + sent, w->len - sent); /* it has no limit */
        skip -= sent;
    }
}

/* ---- the connection ---- */

/* An idle stream keeps a buffer of at most this size for its next pieces. */
#define IDLE_OUT_MAX 1024u
/* So many connections end, or do their deferred work, without a look at the time. */
#define AT_ONCE 32u

static void check_flushed(struct http_conn *c);
static void resume(struct http_conn *c);

static uint64_t now_ms(const struct http_conn *c)
{
    return uv_now(c->server->loop);
}

/* ---- time-outs ---- */

static void on_timer(uv_timer_t *t);

/* Make the timer fire no later than `at`. If the timer is already set to an earlier time,
 * leave it unchanged. This saves a restart for every request. When the timer fires too
 * early, on_timer() sets it again. */
static void arm(struct http_conn *c, uint64_t at)
{
    if (at == MU_NEVER_MS || (c->timer_due <= at && c->timer_due != MU_NEVER_MS)) {
        return;
    }
    uint64_t now = now_ms(c);
    c->timer_due = at;
    (void)uv_timer_start(&c->timer, on_timer, at > now ? at - now : 0, 0);
}

static void set_deadline(struct http_conn *c, uint64_t at)
{
    c->deadline_at = at;
    arm(c, at);
}

static void move(struct http_conn *c, enum http_conn_state state)
{
    const struct http_server_config *cfg = &c->server->cfg;
    c->state = state;
    switch (state) {
    case CONN_IDLE:
        if (c->keeper != 0) {
            set_deadline(c, MU_NEVER_MS);
            break;
        }
        /* The long time-out is for clients that have sent a request. A new connection
         * that sends nothing is closed earlier. */
        set_deadline(c, now_ms(c) + (c->served > 0 ? cfg->idle_timeout_ms
                                                   : cfg->header_timeout_ms));
        break;
    case CONN_HEAD:
        set_deadline(c, now_ms(c) + cfg->header_timeout_ms);
        break;
    case CONN_BODY:
        c->body_started_at = now_ms(c);
        set_deadline(c, now_ms(c) + cfg->body_timeout_ms);
        break;
    case CONN_LINGER:
        set_deadline(c, now_ms(c) + HTTP_LINGER_MS);
        break;
    /* A handler may take as long as it needs. While an answer is being sent, stall_at
     * finds clients that do not read. */
    case CONN_EXCHANGE:
    case CONN_FLUSH:
    case CONN_CLOSED:
        c->deadline_at = MU_NEVER_MS;
        break;
    }
}

void http_conn_set_keeper(struct http_conn *c, uint64_t keeper)
{
    c->keeper = keeper;
    if (c->state == CONN_IDLE) {
        move(c, CONN_IDLE); /* update the deadline */
    }
}

static void on_deadline(struct http_conn *c)
{
    /* A client that is in the middle of a request gets an answer. An idle client expects
     * no answer. */
    if (c->state == CONN_HEAD || c->state == CONN_BODY) {
        c->server->stats.timeouts++;
        c->events->refuse(c, 408,
                          c->state == CONN_HEAD ? "the request's head took too long"
                                                : "the request's body took too long");
    } else {
        http_conn_close(c);
    }
}

/* Disconnect the client if it has taken none of the unsent bytes since the last check. */
static void on_stall_check(struct http_conn *c)
{
    uint64_t sent = c->queued_total - uv_stream_get_write_queue_size(&c->io.stream);
    if (sent == c->stall_sent) {
        c->server->stats.timeouts++;
        http_log(c->server, MU_INFO, "http client has stopped reading, disconnecting it",
                 "peer=%s unsent=%zu", c->peer, http_conn_unsent(c));
        http_conn_close(c);
        return;
    }
    c->stall_sent = sent;
    c->stall_at = now_ms(c) + c->server->cfg.send_timeout_ms;
}

static void on_timer(uv_timer_t *t)
{
    struct http_conn *c = t->data;
    uint64_t now = now_ms(c);
    c->timer_due = MU_NEVER_MS;
    if (now >= c->deadline_at) {
        c->deadline_at = MU_NEVER_MS;
        on_deadline(c);
    }
    if (c->state != CONN_CLOSED && now >= c->stall_at) {
        on_stall_check(c);
    }
    if (c->state != CONN_CLOSED) {
        arm(c, c->deadline_at < c->stall_at ? c->deadline_at : c->stall_at);
    }
}

/* ---- end of life ---- */

static void conn_destroy(struct http_conn *c)
{
    mu_list_remove(&c->link);
    /* An orphan may still have deferred work. */
    mu_list_remove(&c->deferred_link);
    http_deflater_destroy(c->x.deflater);
    http_parse_release(c);
    tls_session_destroy(c->tls);
    http_share_drop(c->address);
    http_share_drop(c->client);
    mu_buf_release(&c->pending);
    mu_buf_release(&c->out);
    if (c->is_subrequest) {
        c->sink(c->sink_arg, NULL, 0);
    }
    free(c);
}

void http_conn_destroy_orphan(struct http_conn *c)
{
    MU_PRE(c->state == CONN_CLOSED && c->open_handles == 0);
    conn_destroy(c);
}

/* All handles are closed, and no other function of ours is running. */
static void conn_gone(struct http_conn *c)
{
    struct http_server *s = c->server;
    turn_begin_work("closing connections");
    mu_list_remove(&c->link);
    if (c->keeper != 0 && c->keeper_lost != NULL) {
        c->keeper_lost(c->keeper_arg, c->keeper);
    }
    if (c->x.state == EXCHANGE_NONE || c->events->gone(c)) {
        conn_destroy(c);
    } else {
        mu_list_append(&s->orphans, &c->link);
        c->events->sent(c); /* a waiting writer goes on and gets -EPIPE */
    }
    http_stop_check(s);
}

static void on_handle_closed(uv_handle_t *h)
{
    struct http_conn *c = h->data;
    if (--c->open_handles == 0) {
        conn_gone(c);
    }
}

/* Returns whether the client would mistake an incomplete answer for a complete answer.
 * This happens if closing the connection marks the end of the answer. Then only a TCP
 * reset tells the client that something is missing. */
static bool is_cut_by_close(const struct http_conn *c)
{
    return c->until_close && c->has_io && c->io.handle.type == UV_TCP &&
           (c->x.state == EXCHANGE_STREAMING || http_conn_unsent(c) > 0);
}

/* Tell a TLS client that we close the connection on purpose (close_notify). Do not send
 * this message while older bytes wait for the socket, because the close will discard
 * those bytes. */
static void say_goodbye(struct http_conn *c)
{
    if (c->tls == NULL || !c->has_io || c->is_broken ||
        uv_stream_get_write_queue_size(&c->io.stream) > 0) {
        return;
    }
    const struct mu_buf *encrypted = http_tls_finish(c);
    if (encrypted->len > 0) {
        uv_buf_t buf = uv_buf_init(encrypted->data, (unsigned)encrypted->len);
        (void)uv_try_write(&c->io.stream, &buf, 1); /* the client may have gone */
    }
}

void http_conn_close(struct http_conn *c)
{
    if (c->state == CONN_CLOSED) {
        return;
    }
    /* Count the connection as closed now. libuv closes the descriptor at once, although
     * the close callback runs later. */
    c->server->stats.adopted_open -= c->is_adopted ? 1 : 0;
    http_share_sub(c->address, HTTP_RESOURCE_CONNECTIONS, 1);
    if (c->counted) {
        c->server->stats.connections_open--;
    } else {
        c->server->refused_open--;
    }
    bool cut = is_cut_by_close(c);
    if (!cut) {
        say_goodbye(c);
    }
    move(c, CONN_CLOSED);
    mu_list_remove(&c->deferred_link);
    c->deferred = 0;
    uv_close((uv_handle_t *)&c->timer, on_handle_closed);
    if (!c->has_io) {
        return;
    }
    if (!cut || uv_tcp_close_reset(&c->io.tcp, on_handle_closed) < 0) {
        uv_close(&c->io.handle, on_handle_closed);
    }
}

static void on_shutdown(uv_shutdown_t *req, int status)
{
    struct http_conn *c = req->data;
    if (status < 0 && c->state != CONN_CLOSED) {
        http_conn_close(c);
    }
}

/* Close the connection when the last answer is sent. If the client may still be sending,
 * first shut only our side. Closing a socket with unread input makes the kernel send a
 * reset, and the client may then lose the answer. */
static void check_flushed(struct http_conn *c)
{
    if (c->state != CONN_FLUSH || http_conn_unsent(c) > 0) {
        return;
    }
    if (!c->linger || c->eof || !c->has_io) {
        http_conn_close(c);
        return;
    }
    c->shutdown_req.data = c;
    if (uv_shutdown(&c->shutdown_req, &c->io.stream, on_shutdown) < 0) {
        http_conn_close(c);
        return;
    }
    move(c, CONN_LINGER);
}

/* ---- writing ---- */

size_t http_conn_unsent(const struct http_conn *c)
{
    if (c->state == CONN_CLOSED) {
        return 0;
    }
    size_t waiting = c->tls != NULL ? tls_session_waiting(c->tls) : 0;
    return c->out.len + waiting +
           (c->has_io ? uv_stream_get_write_queue_size(&c->io.stream) : 0);
}

static void on_written(struct http_conn *c, int status)
{
    if (c->state == CONN_CLOSED) {
        return;
    }
    if (status < 0) {
        c->is_broken = true;
        http_conn_close(c);
        return;
    }
    if (uv_stream_get_write_queue_size(&c->io.stream) == 0) {
        c->stall_at = MU_NEVER_MS;
    }
    check_flushed(c);
    /* The connection processes no requests while too many bytes are unsent. After this
     * write, it may be able to continue. */
    resume(c);
    c->events->sent(c);
}

static int queue_rest(
    struct http_conn *c, const uv_buf_t *bufs, size_t count, size_t skip, size_t rest)
{
    int status = http_writes_add(c, bufs, count, skip, rest);
    if (status == 0 && c->stall_at == MU_NEVER_MS) {
        /* The loop's cached time is stale if building a large answer took long. */
        uv_update_time(c->server->loop);
        c->stall_sent = c->queued_total - uv_stream_get_write_queue_size(&c->io.stream);
        c->stall_at = now_ms(c) + c->server->cfg.send_timeout_ms;
        arm(c, c->stall_at);
    }
    return status;
}

static int write_io(struct http_conn *c, const uv_buf_t *bufs, size_t count, size_t total)
{
    size_t sent = 0;
    if (c->is_broken) {
        return -EPIPE;
    }
    /* Sending at once saves a copy of the bytes. If older bytes still wait, the new ones
     * must queue behind them. */
    if (uv_stream_get_write_queue_size(&c->io.stream) == 0) {
        int n = uv_try_write(&c->io.stream, bufs, (unsigned)count);
        if (n < 0 && n != UV_EAGAIN) {
            c->is_broken = true;
            return n;
        }
        sent = n > 0 ? (size_t)n : 0;
    }
    return sent < total ? queue_rest(c, bufs, count, sent, total - sent) : 0;
}

int http_conn_write_wire(struct http_conn *c, const char *data, size_t len)
{
    uv_buf_t buf = {.base = (char *)(uintptr_t)data, .len = len};
    return len > 0 ? write_io(c, &buf, 1, len) : 0;
}

static int write_tls(struct http_conn *c, const uv_buf_t *bufs, size_t count)
{
    int status = http_tls_encrypt(c, bufs, count);
    const struct mu_buf *encrypted = &c->server->encrypted;
    return status < 0 ? status : http_conn_write_wire(c, encrypted->data, encrypted->len);
}

int http_conn_write(struct http_conn *c, const uv_buf_t *bufs, size_t count)
{
    enum { PARTS_MAX = 5 };
    MU_PRE(count < PARTS_MAX);
    if (c->state == CONN_CLOSED) {
        return -EPIPE;
    }
    uv_buf_t all[PARTS_MAX];
    size_t n = 0;
    size_t total = 0;
    /* The gathered pieces are older than bufs. */
    if (c->out.len > 0) {
        all[n++] = uv_buf_init(c->out.data, (unsigned)c->out.len);
    }
    for (size_t i = 0; i < count; i++) {
        all[n++] = bufs[i];
    }
    for (size_t i = 0; i < n; i++) {
        total += all[i].len;
    }
    int status = 0;
    if (c->tls != NULL) {
        status = write_tls(c, all, n);
    } else if (c->has_io) {
        status = write_io(c, all, n, total);
    } else {
        for (size_t i = 0; i < n; i++) {
            c->sink(c->sink_arg, all[i].base, all[i].len);
        }
    }
    mu_buf_clear(&c->out);
    /* The client of a kept connection (http_crowd_keep()) does not wait for answers, and
     * may have exited after its last request. That request must still be served, so
     * ignore the failed write. The connection closes when all input is read. */
    if (c->keeper != 0 && (status == -EPIPE || status == -ECONNRESET)) {
        return 0;
    }
    if (status < 0) {
        http_conn_close(c);
        return -EPIPE;
    }
    return 0;
}

int http_conn_flush(struct http_conn *c)
{
    return c->out.len > 0 ? http_conn_write(c, NULL, 0) : 0;
}

int http_conn_release(struct http_conn *c, struct byte_socket *k)
{
    int fd = -1;
    if (c->state != CONN_EXCHANGE || !c->has_io) {
        return -ECONNRESET;
    }
    int status = uv_fileno(&c->io.handle, &fd);
    /* libuv always closes its descriptor, so the next owner gets a duplicate. */
    fd = status == 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (fd < 0) {
        status = status < 0 ? status : -errno;
        http_conn_close(c);
        return status;
    }
    byte_socket_init(k, fd);
    /* If the handler runs inside process(), the input that follows its request is in
     * `rest`, and not yet in `pending`. */
    uv_buf_t input =
        c->processing ? c->rest : uv_buf_init(c->pending.data, (unsigned)c->pending.len);
    (void)mu_buf_append(&k->early, input.base, input.len);
    /* Answers to earlier requests may still wait. */
    http_writes_copy(c, &k->unsent);
    if (c->tls == NULL) {
        (void)mu_buf_append(&k->unsent, c->out.data, c->out.len);
    } else if (c->out.len > 0) {
        /* If the session has failed, the next owner finds out. */
        (void)tls_session_send(c->tls, c->out.data, c->out.len, &k->unsent);
    }
    k->tls = mu_steal(&c->tls);
    http_conn_close(c);
    return 0;
}

/* ---- reading ---- */

static void on_alloc(uv_handle_t *h, size_t suggested, uv_buf_t *out)
{
    struct http_conn *c = h->data;
    (void)suggested;
    /* All connections share one buffer. libuv calls on_read() directly after this
     * function, and on_read() does not keep the data. */
    *out = uv_buf_init(c->server->read_buf, HTTP_READ_MAX);
}

static void end_input(struct http_conn *c)
{
    /* A kept connection (http_crowd_keep()) still serves its pending requests. */
    if (c->is_broken && c->keeper == 0) {
        http_conn_close(c);
    } else {
        http_conn_feed_eof(c);
    }
}

static void end_input_soon(struct http_conn *c)
{
    struct http_server *s = c->server;
    s->ends = s->ends_ms == now_ms(c) ? s->ends + 1 : 1;
    s->ends_ms = now_ms(c);
    /* Thousands of agents can vanish at once. */
    if (s->ends > AT_ONCE) {
        http_conn_defer(c, DEFER_END);
    } else {
        end_input(c);
    }
}

static void on_tls_bytes(struct http_conn *c, const char *data, size_t len)
{
    const struct http_server *s = c->server;
    enum http_tls_news news = http_tls_receive(c, data, len);
    if (http_conn_write_wire(c, s->encrypted.data, s->encrypted.len) < 0) {
        http_conn_close(c);
    } else if (news == HTTP_TLS_PLAIN) {
        http_conn_feed(c, data, len);
    } else if (news == HTTP_TLS_WRONG) {
        c->linger = true;
        c->events->refuse(c, 400, "this port requires TLS: use https://");
    } else if (s->decrypted.len > 0) {
        http_conn_feed(c, s->decrypted.data, s->decrypted.len);
    }
    if (c->state == CONN_CLOSED) {
        return; /* closed, or taken over by a handler */
    }
    if (news == HTTP_TLS_FAILED) {
        /* If we closed at once, the client could lose the TLS alert that explains the
         * failure. */
        c->linger = true;
        mu_buf_clear(&c->out);
        http_conn_finish(c);
    } else if (c->tls != NULL && !c->eof && tls_session_state(c->tls) == TLS_ENDED) {
        (void)uv_read_stop(&c->io.stream); /* always 0 */
        end_input_soon(c);
    } else {
        /* The TLS session may have held back the last answer until now. */
        check_flushed(c);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct http_conn *c = stream->data;
    turn_begin_work("reading requests");
    /* libuv reports 0 bytes if there was nothing to read after all. */
    if (n > 0 && c->tls != NULL) {
        on_tls_bytes(c, buf->base, (size_t)n);
    } else if (n > 0) {
        http_conn_feed(c, buf->base, (size_t)n);
    } else if (n < 0) {
        c->is_broken = c->is_broken || n != UV_EOF;
        end_input_soon(c);
    }
}

static bool expects_request(const struct http_conn *c)
{
    return c->state == CONN_IDLE || c->state == CONN_HEAD || c->state == CONN_BODY;
}

static bool may_process(const struct http_conn *c)
{
    return expects_request(c) && http_conn_unsent(c) <= HTTP_UNSENT_HIGH;
}

void http_conn_update_reading(struct http_conn *c)
{
    /* After the last answer, input is read and dropped, so that no unread input turns the
     * close into a reset. */
    bool swallows = c->state == CONN_FLUSH || c->state == CONN_LINGER;
    bool want = c->has_io && c->state != CONN_CLOSED && !c->eof &&
                (swallows || c->pending.len < HTTP_PENDING_MAX);
    if (want == c->reading) {
        return;
    }
    c->reading = want;
    if (c->state == CONN_CLOSED || !c->has_io) {
        return;
    }
    if (!want) {
        (void)uv_read_stop(&c->io.stream); /* always 0 */
    } else if (uv_read_start(&c->io.stream, on_alloc, on_read) < 0) {
        http_conn_close(c);
    }
}

/* A part of a request has arrived. Update the state and the deadline. */
static void note_progress(struct http_conn *c)
{
    if (c->state == CONN_HEAD && c->head_done) {
        move(c, CONN_BODY);
        /* The client waits for this line before it sends the body (RFC 9110, section
         * 10.1.1). */
        if (c->expect_continue && c->body.len == 0) {
            static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
            uv_buf_t buf = {.base = (char *)(uintptr_t)go_on, .len = sizeof(go_on) - 1};
            (void)http_conn_write(c, &buf, 1); /* a failure closes the connection */
        }
    } else if (c->state == CONN_BODY) {
        /* New bytes extend the deadline, but only up to a limit. Otherwise a client could
         * hold the connection forever with one byte at a time. */
        uint64_t last = c->body_started_at + 10 * c->server->cfg.body_timeout_ms;
        uint64_t next = now_ms(c) + c->server->cfg.body_timeout_ms;
        set_deadline(c, next < last ? next : last);
    }
}

/* Parse and dispatch requests while may_process() allows. Returns the bytes used. */
static size_t process(struct http_conn *c, const char *data, size_t len)
{
    size_t used = 0;
    c->processing = true;
    while (used < len && may_process(c)) {
        if (c->state == CONN_IDLE) {
            move(c, CONN_HEAD);
        }
        used += http_parse_feed(c, data + used, len - used);
        if (c->reject_status != 0) {
            c->events->refuse(c, c->reject_status, c->reject_text);
        } else if (c->message_ready) {
            c->message_ready = false;
            move(c, CONN_EXCHANGE);
            /* The handler may take over the connection. The next owner then gets this
             * input. */
            c->rest = uv_buf_init((char *)(uintptr_t)data + used, (unsigned)(len - used));
            c->events->request(c);
        } else {
            note_progress(c);
        }
    }
    c->processing = false;
    if (c->state == CONN_IDLE || c->state == CONN_FLUSH || c->state == CONN_LINGER) {
        http_parse_trim(c); /* the client may stay connected for long */
    }
    return used;
}

void http_conn_feed(struct http_conn *c, const char *data, size_t len)
{
    c->server->stats.bytes_in += len;
    size_t used = c->pending.len == 0 ? process(c, data, len) : 0;
    if (c->state == CONN_FLUSH || c->state == CONN_LINGER || c->state == CONN_CLOSED) {
        return; /* the rest is not needed */
    }
    if (used < len && mu_buf_append(&c->pending, data + used, len - used) != 0) {
        http_conn_close(c); /* cannot happen: reading stops in time */
        return;
    }
    http_conn_update_reading(c);
}

/* The client may have shut only its sending side, and may still wait for the answer. So a
 * finite stream continues. If the client has really disconnected, the next write fails.
 * An exchange whose answer has not begun also continues, unless the handler has set
 * on_close to learn about disconnects. An endless stream ends, because it is useful only
 * while the client is connected. */
bool http_conn_outlives_eof(const struct http_conn *c)
{
    const struct mu_http_exchange *x = &c->x;
    return x->state == EXCHANGE_OPEN ? x->closed_cb == NULL : x->bounded;
}

void http_conn_feed_eof(struct http_conn *c)
{
    c->eof = true;
    c->reading = false;
    /* The rest of an incomplete request can never come. */
    if (expects_request(c) && c->pending.len == 0) {
        http_conn_close(c);
    } else if (c->state == CONN_EXCHANGE) {
        if (!http_conn_outlives_eof(c)) {
            http_conn_close(c);
        }
    } else if (c->state == CONN_LINGER) {
        http_conn_close(c);
    }
}

/* Process the input that waits in `pending`. */
static void resume(struct http_conn *c)
{
    if (c->pending.len == 0 || !may_process(c)) {
        return;
    }
    size_t used = process(c, c->pending.data, c->pending.len);
    mu_buf_consume(&c->pending, used);
    if (c->pending.len == 0) {
        mu_buf_release(&c->pending);
        mu_buf_init(&c->pending, HTTP_PENDING_CAP);
        if (c->eof && expects_request(c)) {
            http_conn_finish(c);
        }
    }
    http_conn_update_reading(c);
}

/* ---- exchanges ---- */

void http_conn_finish(struct http_conn *c)
{
    if (c->state == CONN_CLOSED) {
        return;
    }
    /* If unread input is left, closing at once would cause a reset. */
    c->linger = c->linger || c->pending.len > 0;
    move(c, CONN_FLUSH);
    (void)http_conn_flush(c); /* a failure closes the connection */
    if (c->tls != NULL && c->state != CONN_CLOSED) {
        /* The TLS message close_notify after the answer shows the client that the answer
         * is complete. */
        const struct mu_buf *encrypted = http_tls_finish(c);
        if (http_conn_write_wire(c, encrypted->data, encrypted->len) < 0) {
            http_conn_close(c);
        }
    }
    check_flushed(c);
    http_conn_update_reading(c);
}

void http_conn_exchange_done(struct http_conn *c)
{
    c->served++;
    if (c->state == CONN_FLUSH || c->state == CONN_LINGER) {
        return; /* the request was refused after its answer had begun */
    }
    if (c->state == CONN_CLOSED) {
        if (c->open_handles == 0) {
            conn_destroy(c); /* the connection was an orphan */
        }
        return;
    }
    if (!c->keep_alive || c->server->stopping) {
        if (!c->processing) {
            http_parse_trim(c); /* if process() is running, it trims later */
        }
        http_conn_finish(c);
        return;
    }
    move(c, CONN_IDLE);
    if (c->processing) {
        return; /* process() continues with the remaining input */
    }
    http_parse_trim(c);
    if (c->pending.len > 0) {
        http_conn_defer(c, DEFER_RESUME);
    } else if (c->eof) {
        http_conn_finish(c);
    }
}

static void run_deferred(struct http_conn *c, unsigned what)
{
    if ((what & DEFER_CLOSE) != 0) {
        if (c->state != CONN_CLOSED) {
            http_conn_close(c);
        } else if (c->open_handles == 0 && c->events->gone(c)) {
            conn_destroy(c);
        }
        return;
    }
    if ((what & DEFER_FLUSH) != 0) {
        (void)http_conn_flush(c); /* a failure closes the connection */
        /* The streams of thousands of agents are mostly idle, so do not let each stream
         * keep the memory of its largest burst. */
        if (c->out.len == 0 && c->out.cap > IDLE_OUT_MAX) {
            size_t max_bytes = c->out.max;
            mu_buf_release(&c->out);
            mu_buf_init(&c->out, max_bytes);
        }
    }
    if ((what & DEFER_RESUME) != 0) {
        resume(c);
    }
    if ((what & DEFER_END) != 0 && c->state != CONN_CLOSED) {
        end_input(c);
    }
    c->events->sent(c); /* last, because it may free an orphan */
}

/* ---- deferred work ---- */

static void run_some(struct mu_list *deferred)
{
    /* Work that is added meanwhile waits for the next iteration of the event loop. */
    struct mu_list todo, skipped;
    mu_list_init(&todo);
    mu_list_init(&skipped);
    mu_list_splice(&todo, deferred);
    struct mu_list *node;
    unsigned done = 0, ended = 0, late_pieces = 0;
    turn_begin_work("sending answers");
    /* The handlers learn about an end later, from libuv. So limit the ends by number. */
    while (ended < 2 * AT_ONCE && (done++ < AT_ONCE || turn_has_time()) &&
           (node = mu_list_pop(&todo)) != NULL) {
        struct http_conn *c = mu_list_entry(node, struct http_conn, deferred_link);
        unsigned what = c->deferred;
        /* Even the smallest piece of a long answer may take a millisecond. */
        if ((what & DEFER_DRAIN) != 0 && turn_is_late() && ++late_pieces > 3) {
            mu_list_append(&skipped, node);
            continue;
        }
        c->deferred = 0;
        ended += (what & DEFER_END) != 0;
        run_deferred(c, what);
    }
    /* The work that is left comes first in the next turn. */
    mu_list_splice(&skipped, &todo);
    mu_list_splice(&skipped, deferred);
    mu_list_splice(deferred, &skipped);
}

static void on_idle(uv_idle_t *idle)
{
    struct http_server *s = idle->data;
    run_some(&s->deferred[0]);
    run_some(&s->deferred[1]);
    if (mu_list_empty(&s->deferred[0]) && mu_list_empty(&s->deferred[1])) {
        (void)uv_idle_stop(&s->idle); /* always 0 */
    }
}

void http_conn_defer(struct http_conn *c, unsigned what)
{
    struct http_server *s = c->server;
    c->deferred |= what;
    if (!mu_list_linked(&c->deferred_link)) {
        mu_list_append(&s->deferred[c->is_of_agent], &c->deferred_link);
        /* A handler may still hold an exchange when the server has stopped and its idle
         * handle is closed. */
        if (!s->own_handles_closed) {
            (void)uv_idle_start(&s->idle, on_idle); /* -EINVAL only for a NULL callback */
        }
    }
}

/* ---- creation ---- */

struct http_conn *http_conn_create(struct http_server *s,
                                   struct http_listener *l,
                                   const struct http_conn_events *events)
{
    struct http_conn *c = MU_NEW(struct http_conn);
    c->server = s;
    c->accepted_by = c->listener = l;
    c->events = events;
    c->owner.status = -ENOENT;
    mu_list_init(&c->deferred_link);
    mu_list_init(&c->writes);
    mu_list_append(&s->conns, &c->link);
    mu_buf_init(&c->pending, HTTP_PENDING_CAP);
    /* This buffer holds the head of a stream as well as the collected pieces. */
    mu_buf_init(&c->out, HTTP_COALESCE_MAX + 1024 * 1024);
    c->stall_at = MU_NEVER_MS;
    c->timer_due = MU_NEVER_MS;
    c->x.magic = HTTP_EXCHANGE_MAGIC;
    http_parse_init(c);
    (void)uv_timer_init(s->loop, &c->timer); /* always 0 */
    c->timer.data = c;
    c->open_handles = 1;
    /* A connection beyond the limit is also created, because its client gets a 503 with
     * the reason. */
    c->counted = s->stats.connections_open + s->streams.count < s->cfg.max_connections;
    if (c->counted) {
        s->stats.connections_open++;
    } else {
        s->refused_open++;
        s->stats.refused[HTTP_RESOURCE_CONNECTIONS]++;
    }
    s->stats.connections_total++;
    move(c, CONN_IDLE);
    return c;
}

/* ---- the end of the last connection ---- */

static void on_own_handle_closed(uv_handle_t *h)
{
    struct http_server *s = h->data;
    if (--s->open_handles == 0) {
        s->stopped = true;
        s->stop_cb(s->stop_arg); /* the callback may free s */
    }
}

void http_stop_check(struct http_server *s)
{
    /* The idle handle and the stop timer are two handles. A higher count means that a
     * listening socket is still closing. */
    if (!s->stopping || s->own_handles_closed || s->open_handles > 2 ||
        !mu_list_empty(&s->conns) || !byte_streams_are_gone(&s->streams)) {
        return;
    }
    s->own_handles_closed = true;
    uv_close((uv_handle_t *)&s->idle, on_own_handle_closed);
    uv_close((uv_handle_t *)&s->stop_timer, on_own_handle_closed);
}
