/* One byte stream: its states, and the order of its events.
 *
 * Only settle() calls the events opened(), room() and closed(), and settle() runs only
 * from the loop. All other functions record which event is due, and let the timer call
 * settle() in the next loop iteration. So no event is delivered while the user is calling
 * one of these functions. The memory is freed after libuv has closed the socket and the
 * timer, never while a function of the stream is running. */
#include "http/byte_stream.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <uv.h>

#include <muster/buf.h>
#include <muster/time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/sm.h"
#include "system/tcp_peer.h"
#include "system/turns.h"
#include "tls/tls_session.h"

/* ---- unsent bytes ---- */

/* The bytes that a byte stream has yet to send.
 *
 * Bytes that are written before there is a connection wait here. If the connection uses
 * TLS, the bytes are encrypted as early as possible, so all sizes count encrypted bytes.
 */
struct byte_output {
    uv_stream_t *io;         /* NULL: there is no connection yet */
    struct tls_session *tls; /* belongs to the stream; NULL: none */
    /* `flight` holds the bytes that libuv is sending. Later bytes wait in `out`. */
    struct mu_buf out, flight;
    uv_write_t req;
    bool is_sending;
    uint64_t given; /* bytes that were passed to libuv so far */
    /* Called when the socket has taken all of `flight`, or with a negative status if the
     * write has failed. The owner calls byte_output_go_on() to send the remaining
     * bytes. */
    void (*sent_cb)(void *arg, int status);
    void *arg;
};

/* An idle stream keeps buffers up to this size. */
enum { KEEP_BYTES = 4096 };

static void
byte_output_init(struct byte_output *o, void (*sent_cb)(void *arg, int status), void *arg)
{
    *o = (struct byte_output){.sent_cb = sent_cb, .arg = arg};
    /* The owner limits what it writes. */
    mu_buf_init(&o->out, SIZE_MAX / 4);
    mu_buf_init(&o->flight, SIZE_MAX / 4);
}

static void byte_output_release(struct byte_output *o)
{
    mu_buf_release(&o->out);
    mu_buf_release(&o->flight);
}

void byte_buffer_trim(struct mu_buf *b, size_t keep)
{
    if (b->cap > keep) {
        size_t max = b->max;
        mu_buf_release(b);
        mu_buf_init(b, max);
    }
}

/* The part of `flight` that the socket has not taken. */
static size_t in_flight(const struct byte_output *o)
{
    return o->is_sending ? uv_stream_get_write_queue_size(o->io) : 0;
}

static size_t byte_output_unsent(const struct byte_output *o)
{
    return o->out.len + in_flight(o);
}

/* Bytes that the socket has taken since the stream began. */
static uint64_t byte_output_taken(const struct byte_output *o)
{
    return o->given - in_flight(o);
}

/* Append all bytes that the socket has not taken. */
static void byte_output_copy_unsent(const struct byte_output *o, struct mu_buf *to)
{
    size_t left = in_flight(o);
    if (left > 0) {
        (void)mu_buf_append(to, o->flight.data + o->flight.len - left, left);
    }
    (void)mu_buf_append(to, o->out.data, o->out.len); /* it has no limit */
}

static void on_written(uv_write_t *req, int status)
{
    struct byte_output *o = req->data;
    o->is_sending = false;
    mu_buf_clear(&o->flight);
    o->sent_cb(o->arg, status);
}

static int byte_output_go_on(struct byte_output *o)
{
    if (o->io == NULL || o->is_sending) {
        return 0;
    }
    if (o->out.len == 0) {
        byte_buffer_trim(&o->out, KEEP_BYTES);
        byte_buffer_trim(&o->flight, KEEP_BYTES);
        return 0;
    }
    struct mu_buf spare = o->flight;
    o->flight = o->out;
    o->out = spare;
    uv_buf_t buf = {.base = o->flight.data, .len = o->flight.len};
    o->req.data = o;
    int status = uv_write(&o->req, o->io, &buf, 1, on_written);
    if (status == 0) {
        o->is_sending = true;
        o->given += o->flight.len;
    }
    return status;
}

/* Try to send data at once, which saves a copy and a loop iteration. The caller must not
 * pass data that would overtake the bytes in o->out. Returns the number of bytes that the
 * socket has taken, or a negative code. */
static ssize_t try_now(struct byte_output *o, const char *data, size_t len)
{
    if (o->io == NULL || o->is_sending || len == 0) {
        return 0;
    }
    uv_buf_t buf = {.base = (char *)(uintptr_t)data, .len = len};
    int n = uv_try_write(o->io, &buf, 1);
    if (n == UV_EAGAIN) {
        return 0;
    }
    o->given += n > 0 ? (uint64_t)n : 0;
    return n;
}

static int send_out(struct byte_output *o)
{
    ssize_t n = try_now(o, o->out.data, o->out.len);
    if (n < 0) {
        return (int)n;
    }
    mu_buf_consume(&o->out, (size_t)n);
    return byte_output_go_on(o);
}

static int byte_output_write(struct byte_output *o, const char *data, size_t len)
{
    if (o->tls != NULL) {
        int status = tls_session_send(o->tls, data, len, &o->out);
        return status < 0 ? status : send_out(o);
    }
    ssize_t n = o->out.len == 0 ? try_now(o, data, len) : 0;
    if (n < 0) {
        return (int)n;
    }
    (void)mu_buf_append(&o->out, data + n, len - (size_t)n); /* it has no limit */
    return byte_output_go_on(o);
}

/* Start sending on a new connection. unsent holds bytes that the previous owner of the
 * socket has not sent, already encrypted if TLS is used. These bytes are sent first, and
 * unsent is empty afterwards. The functions that send return 0 or a negative
 * socket error. */
static int byte_output_open(struct byte_output *o,
                            uv_stream_t *io,
                            struct tls_session *tls,
                            struct mu_buf *unsent)
{
    /* The bytes that the user has written so far are not encrypted yet. */
    struct mu_buf early = o->out;
    o->out = *unsent;
    *unsent = (struct mu_buf){0};
    o->io = io;
    o->tls = tls;
    int status = tls != NULL ? tls_session_send(tls, early.data, early.len, &o->out)
                             : mu_buf_append(&o->out, early.data, early.len);
    mu_buf_release(&early);
    return status < 0 ? status : byte_output_go_on(o);
}

/* For TLS: tell the other side that no more bytes follow. */
static int byte_output_finish(struct byte_output *o)
{
    if (o->tls == NULL) {
        return 0;
    }
    tls_session_finish(o->tls, &o->out);
    return send_out(o);
}

/* Send bytes that the TLS session has produced itself. They are not encrypted again. */
static int byte_output_add_wire(struct byte_output *o, const struct mu_buf *wire)
{
    (void)mu_buf_append(&o->out, wire->data, wire->len);
    return send_out(o);
}

/* ---- the stream ---- */

enum {
    READ_MAX = 64 * 1024,
    /* After the last byte, the other side has this long to close its end. */
    LINGER_MS = 5000,
    /* How often to check whether the client has disconnected, while we do not read. */
    CLIENT_LOOK_MS = 5000,
};

enum stream_state {
    STREAM_WAITING, /* there is no connection yet */
    STREAM_OPEN,
    STREAM_CLOSING, /* unsent bytes are being sent; the user gets no more events */
    /* Our side is shut. Input is dropped until the other side closes: closing a socket
     * with unread input makes the kernel send a reset, and the other side may then lose
     * the last bytes. */
    STREAM_LINGER,
    STREAM_ENDED, /* handles are closing or closed */
};

static const struct mu_sm_state states[] = {
    [STREAM_WAITING] = {"waiting", MU_SM_INITIAL,
                        MU_SM_TO(STREAM_OPEN) | MU_SM_TO(STREAM_ENDED)},
    [STREAM_OPEN] = {"open", 0, MU_SM_TO(STREAM_CLOSING) | MU_SM_TO(STREAM_ENDED)},
    [STREAM_CLOSING] = {"closing", 0, MU_SM_TO(STREAM_LINGER) | MU_SM_TO(STREAM_ENDED)},
    [STREAM_LINGER] = {"linger", 0, MU_SM_TO(STREAM_ENDED)},
    [STREAM_ENDED] = {"ended", MU_SM_FINAL, 0},
};
static const struct mu_sm stream_sm = {"stream", states, MU_COUNT_OF(states)};

struct mu_stream {
    struct byte_streams *set;
    struct mu_list link;
    enum stream_state state;
    const struct mu_stream_events *events; /* NULL: no more events */
    void *arg;
    mu_cb gone_cb, end_cb;
    void *gone_arg, *end_arg;
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    } io;
    struct tls_session *tls; /* NULL: the bytes are not encrypted */
    struct byte_output output;
    uv_timer_t timer;
    uv_shutdown_t shutdown_req;
    unsigned holds; /* handles and byte_stream_hold(); the memory is freed at 0 */

    /* Work that is due in the next loop iteration: settle(), opened() and room(). */
    bool owes_turn, owes_opened, owes_room;
    /* The connection is over, so closed() is due. is_broken: nothing can be sent. */
    bool is_over, is_broken;
    int status;
    char *why;

    bool has_io, is_started, is_reading, is_paused;
    bool eof; /* the other side has shut its end */
    struct mu_buf early;
    uint64_t deadline_at; /* of the state; MU_NEVER_MS: none */
    uint64_t stall_at;    /* when to check that the other side still takes bytes */
    uint64_t stall_sent;
    bool ends_with_client;
    uint64_t client_look_at; /* next check for a disconnect; MU_NEVER_MS: none */
};

static void move(struct mu_stream *s, enum stream_state to)
{
    s->state = (enum stream_state)mu_sm_move(&stream_sm, s->state, to);
}

/* ---- time ---- */

static void on_timer(uv_timer_t *timer);

static void arm(struct mu_stream *s)
{
    if (s->state == STREAM_ENDED) {
        return;
    }
    uint64_t at = s->deadline_at < s->stall_at ? s->deadline_at : s->stall_at;
    at = at < s->client_look_at ? at : s->client_look_at;
    uint64_t now = uv_now(s->set->loop);
    if (s->owes_turn) {
        at = now;
    }
    if (at == MU_NEVER_MS) {
        (void)uv_timer_stop(&s->timer); /* always 0 */
    } else {
        (void)uv_timer_start(&s->timer, on_timer, at > now ? at - now : 0, 0);
    }
}

static void ask_turn(struct mu_stream *s)
{
    s->owes_turn = true;
    arm(s);
}

static void set_deadline(struct mu_stream *s, uint64_t timeout_ms)
{
    /* The loop's cached time is stale if a callback of the user has run for long. */
    uv_update_time(s->set->loop);
    s->deadline_at = uv_now(s->set->loop) + timeout_ms;
    arm(s);
}

/* ---- the end ---- */

void byte_stream_hold(struct mu_stream *s)
{
    s->holds++;
}

void byte_stream_let_go(struct mu_stream *s)
{
    if (--s->holds > 0) {
        return;
    }
    struct byte_streams *set = s->set;
    mu_cb end_cb = s->end_cb;
    void *end_arg = s->end_arg;
    mu_list_remove(&s->link);
    mu_buf_release(&s->early);
    byte_output_release(&s->output);
    tls_session_destroy(s->tls);
    free(s->why);
    free(s);
    if (end_cb != NULL) {
        end_cb(end_arg);
    }
    set->changed_cb(set->arg); /* last, because it may release the set */
}

static void on_handle_closed(uv_handle_t *handle)
{
    byte_stream_let_go(handle->data);
}

/* Close the handles. The user gets no more events. */
static void end(struct mu_stream *s)
{
    move(s, STREAM_ENDED);
    s->events = NULL;
    s->set->count--;
    uv_close((uv_handle_t *)&s->timer, on_handle_closed);
    if (s->has_io) {
        uv_close(&s->io.handle, on_handle_closed);
    }
}

/* The connection is over. closed() follows in the next loop iteration. If this function
 * is called twice, closed() reports the first reason. */
static void set_over(struct mu_stream *s, int status, const char *why)
{
    if (!s->is_over) {
        s->is_over = true;
        s->status = status;
        s->why = mu_xstrdup(why);
    }
    ask_turn(s);
}

static void set_broken(struct mu_stream *s, int status, const char *why)
{
    s->is_broken = true;
    set_over(s, status, why);
}

static void on_shutdown(uv_shutdown_t *req, int status)
{
    struct mu_stream *s = req->data;
    if (status < 0 && s->state != STREAM_ENDED) {
        end(s);
    }
}

/* Shut our side when the last byte is sent. */
static void check_flushed(struct mu_stream *s)
{
    if (s->state != STREAM_CLOSING || byte_stream_unsent(s) > 0) {
        return;
    }
    s->shutdown_req.data = s;
    if (s->eof || uv_shutdown(&s->shutdown_req, &s->io.stream, on_shutdown) < 0) {
        end(s);
        return;
    }
    move(s, STREAM_LINGER);
    set_deadline(s, LINGER_MS);
}

static void update_reading(struct mu_stream *s);
static void note_progress(struct mu_stream *s);

/* Stop delivering events to the user, and send the remaining bytes. */
static void begin_close(struct mu_stream *s)
{
    s->events = NULL;
    mu_buf_release(&s->early);
    if (s->state == STREAM_WAITING || s->is_broken) {
        end(s);
        return;
    }
    move(s, STREAM_CLOSING);
    if (byte_output_finish(&s->output) < 0) {
        end(s);
        return;
    }
    note_progress(s);
    check_flushed(s);
    update_reading(s);
}

/* ---- sending ---- */

size_t byte_stream_unsent(const struct mu_stream *s)
{
    return byte_output_unsent(&s->output);
}

/* A write has failed. Unread input may still wait in the kernel, so keep reading until a
 * read also reports the end of the connection. */
static void on_send_failed(struct mu_stream *s, int status)
{
    s->is_broken = true;
    byte_buffer_trim(&s->output.out, 0);
    if (s->state != STREAM_OPEN) {
        end(s);
    } else if (!s->is_reading) {
        set_over(s, status, mu_strerror(status));
    } else {
        set_deadline(s, LINGER_MS);
    }
}

/* While bytes are unsent, schedule a check that the other side still reads them. */
static void note_progress(struct mu_stream *s)
{
    if (byte_stream_unsent(s) == 0) {
        s->stall_at = MU_NEVER_MS;
    } else if (s->stall_at == MU_NEVER_MS) {
        uv_update_time(s->set->loop);
        s->stall_sent = byte_output_taken(&s->output);
        s->stall_at = uv_now(s->set->loop) + s->set->send_timeout_ms;
        arm(s);
    }
}

static void settle(struct mu_stream *s);

static void on_sent(void *arg, int status)
{
    struct mu_stream *s = arg;
    if (s->state == STREAM_ENDED) {
        return;
    }
    status = status < 0 ? status : byte_output_go_on(&s->output);
    if (status < 0) {
        on_send_failed(s, status);
    } else {
        note_progress(s);
    }
    check_flushed(s);
    settle(s);
}

int byte_stream_write(struct mu_stream *s, const void *data, size_t len)
{
    MU_PRE(s->events != NULL);
    if (s->is_over || s->is_broken) {
        return -EPIPE;
    }
    if (byte_stream_unsent(s) > MU_STREAM_UNSENT_MAX) {
        s->owes_room = true;
        return -EAGAIN;
    }
    int status = byte_output_write(&s->output, data, len);
    if (status < 0) {
        on_send_failed(s, status);
        return -EPIPE;
    }
    note_progress(s);
    s->owes_room = s->owes_room || byte_stream_unsent(s) > MU_STREAM_LOW_BYTES;
    return 0;
}

/* ---- receiving ---- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    struct mu_stream *s = handle->data;
    (void)suggested;
    /* libuv calls on_read() directly after this function, and users do not keep the
     * data. So one buffer serves all streams. */
    *out = uv_buf_init(s->set->read_buf, READ_MAX);
}

static void on_read_end(struct mu_stream *s, int status)
{
    s->is_reading = false;
    s->eof = true;
    if (s->state == STREAM_LINGER || (s->state == STREAM_CLOSING && status != UV_EOF)) {
        end(s);
    } else if (s->state == STREAM_OPEN && status == UV_EOF) {
        /* The other side may still read, so the unsent bytes are sent. */
        bool is_cut = s->tls != NULL && tls_session_state(s->tls) == TLS_OPEN;
        set_over(s,
                 s->is_broken ? -EPIPE
                 : is_cut     ? -ECONNRESET
                              : 0,
                 is_cut ? "the connection was cut"
                        : "the other side has closed the connection");
    } else if (s->state == STREAM_OPEN) {
        bool is_tls = s->tls != NULL && tls_session_state(s->tls) == TLS_FAILED;
        set_broken(s, status, is_tls ? tls_session_error(s->tls) : mu_strerror(status));
    }
}

static void tell_data(struct mu_stream *s, const char *data, size_t len)
{
    if (len > 0 && s->state == STREAM_OPEN && !s->is_over) {
        s->set->bytes_in += len;
        s->events->data(s->arg, data, len);
    }
}

static void read_tls(struct mu_stream *s, const char *data, size_t len)
{
    struct mu_buf *plain = &s->set->plain;
    struct mu_buf wire;
    mu_buf_clear(plain);
    mu_buf_init(&wire, SIZE_MAX / 4);
    int status = tls_session_receive(s->tls, data, len, plain, &wire);
    int sent = wire.len > 0 ? byte_output_add_wire(&s->output, &wire) : 0;
    mu_buf_release(&wire);
    if (sent < 0) {
        on_send_failed(s, sent);
    }
    tell_data(s, plain->data, plain->len);
    /* The user may have ended the stream, or given its connection away. */
    if (s->state == STREAM_ENDED || s->tls == NULL) {
        return;
    }
    if (status < 0 || tls_session_state(s->tls) == TLS_ENDED) {
        (void)uv_read_stop(&s->io.stream); /* always 0 */
        on_read_end(s, status < 0 ? status : UV_EOF);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct mu_stream *s = stream->data;
    turn_begin_work("reading streams");
    if (n < 0) {
        on_read_end(s, (int)n);
    } else if (n > 0 && s->tls != NULL) {
        read_tls(s, buf->base, (size_t)n);
    } else {
        tell_data(s, buf->base, (size_t)n);
    }
}

static void update_reading(struct mu_stream *s)
{
    bool is_wanted = s->is_started && !s->is_paused && !s->is_over && s->early.len == 0;
    bool want =
        s->state == STREAM_OPEN
            ? is_wanted && !s->eof
            : (s->state == STREAM_CLOSING || s->state == STREAM_LINGER) && !s->eof;
    if (s->state == STREAM_ENDED) {
        return;
    }
    bool must_look = s->ends_with_client && s->state == STREAM_OPEN && !want;
    if (must_look != (s->client_look_at != MU_NEVER_MS)) {
        s->client_look_at =
            must_look ? uv_now(s->set->loop) + CLIENT_LOOK_MS : MU_NEVER_MS;
        arm(s);
    }
    if (want == s->is_reading) {
        return;
    }
    s->is_reading = want;
    if (!want) {
        (void)uv_read_stop(&s->io.stream); /* always 0 */
        return;
    }
    int status = uv_read_start(&s->io.stream, on_alloc, on_read);
    if (status < 0) {
        on_read_end(s, status);
    }
}

void byte_stream_pause(struct mu_stream *s, bool is_paused)
{
    MU_PRE(s->events != NULL);
    s->is_paused = is_paused;
    if (s->early.len > 0) {
        ask_turn(s);
    }
    update_reading(s);
    /* After a failed write, on_send_failed() expects a later read to detect the end of
     * the connection. A paused stream does not read, so report the end here. */
    if (s->is_broken && !s->is_reading) {
        set_over(s, -EPIPE, mu_strerror(-EPIPE));
    }
}

/* ---- events ---- */

static void tell_early(struct mu_stream *s)
{
    if (s->state != STREAM_OPEN || s->is_paused || s->early.len == 0) {
        return;
    }
    /* The user may close the stream in data(), which releases s->early. */
    struct mu_buf early = s->early;
    s->early = (struct mu_buf){0};
    s->events->data(s->arg, early.data, early.len);
    mu_buf_release(&early);
}

static void tell_closed(struct mu_stream *s)
{
    const struct mu_stream_events *events = s->events;
    char *why = mu_steal(&s->why);
    void *arg = s->arg;
    int status = s->status;
    mu_cb gone_cb = s->state == STREAM_WAITING ? s->gone_cb : NULL;
    void *gone_arg = s->gone_arg;
    begin_close(s);
    if (gone_cb != NULL) {
        gone_cb(gone_arg);
    }
    events->closed(arg, status, why);
    free(why);
}

/* Deliver the due events in a fixed order. Each callback may close the stream. */
static void settle(struct mu_stream *s)
{
    s->owes_turn = false;
    s->is_started = s->state == STREAM_OPEN;
    if (s->state == STREAM_OPEN && s->owes_opened) {
        s->owes_opened = false;
        if (s->events->opened != NULL) {
            s->events->opened(s->arg);
        }
    }
    tell_early(s);
    if (s->state == STREAM_OPEN && s->owes_room && !s->is_over &&
        byte_stream_unsent(s) < MU_STREAM_LOW_BYTES) {
        s->owes_room = false;
        if (s->events->room != NULL) {
            s->events->room(s->arg);
        }
    }
    if (s->events != NULL && s->is_over) {
        tell_closed(s);
    }
    update_reading(s);
    arm(s);
}

/* Return whether to keep waiting for the peer to read our unsent bytes. While the stream
 * is open, the peer only has to be alive, because a person may have paused a terminal.
 * The stream's user can end this wait by closing the stream. After the close, only this
 * function limits the wait, so the peer must make progress. */
static bool may_go_on(const struct mu_stream *s)
{
    int fd = -1;
    if (s->state != STREAM_OPEN) {
        return byte_output_taken(&s->output) - s->stall_sent >= MU_STREAM_LOW_BYTES;
    }
    return byte_output_taken(&s->output) > s->stall_sent ||
           uv_fileno(&s->io.handle, &fd) < 0 || !tcp_peer_is_silent(fd);
}

static void check_stall(struct mu_stream *s)
{
    int fd = -1;
    if (may_go_on(s)) {
        s->stall_sent = byte_output_taken(&s->output);
        s->stall_at = uv_now(s->set->loop) + s->set->send_timeout_ms;
        return;
    }
    s->stall_at = MU_NEVER_MS;
    s->set->stalled++;
    if (s->state == STREAM_OPEN) {
        set_broken(s, -ETIMEDOUT, "the other side does not answer any more");
    } else {
        /* After a normal close, the peer would notice the end only after reading all
         * bytes that wait in the kernel. So drop these bytes. */
        if (uv_fileno(&s->io.handle, &fd) == 0) {
            tcp_peer_drop_unsent(fd);
        }
        end(s);
    }
}

static void look_for_client(struct mu_stream *s)
{
    int fd = -1;
    if (uv_fileno(&s->io.handle, &fd) == 0 && tcp_peer_has_closed(fd)) {
        s->client_look_at = MU_NEVER_MS;
        set_over(s, 0, "the other side has closed the connection");
    } else {
        s->client_look_at = uv_now(s->set->loop) + CLIENT_LOOK_MS;
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct mu_stream *s = timer->data;
    uint64_t now = uv_now(s->set->loop);
    if (now >= s->client_look_at && s->state == STREAM_OPEN) {
        look_for_client(s);
    }
    if (now >= s->deadline_at) {
        s->deadline_at = MU_NEVER_MS;
        if (s->state == STREAM_LINGER) {
            end(s);
        } else if (s->state == STREAM_WAITING) {
            set_over(s, -ETIMEDOUT, "the connection took too long");
        } else if (s->state == STREAM_OPEN) {
            set_over(s, -EPIPE, mu_strerror(-EPIPE));
        }
    }
    if (now >= s->stall_at && s->state != STREAM_ENDED) {
        check_stall(s);
    }
    if (s->state != STREAM_ENDED) {
        settle(s);
    }
}

/* ---- sockets ---- */

/* After success, the stream owns the descriptor. */
static int open_io(struct mu_stream *s, int fd)
{
    bool is_tcp = uv_guess_handle(fd) == UV_TCP;
    int status = is_tcp ? uv_tcp_init(s->set->loop, &s->io.tcp)
                        : uv_pipe_init(s->set->loop, &s->io.pipe, 0);
    if (status < 0) {
        return status;
    }
    s->has_io = true;
    s->holds++;
    s->io.handle.data = s;
    if (!is_tcp) {
        return uv_pipe_open(&s->io.pipe, fd);
    }
    status = uv_tcp_open(&s->io.tcp, fd);
    if (status == 0) {
        (void)uv_tcp_nodelay(&s->io.tcp, 1); /* a failure only adds latency */
        tcp_peer_watch(fd);
    }
    return status;
}

int byte_stream_release(struct mu_stream *s, struct byte_socket *k)
{
    MU_PRE(s->events != NULL);
    if (s->state == STREAM_WAITING) {
        /* For example, the client disconnected before a handler took over. */
        int why = s->is_over ? s->status : -ENOTCONN;
        byte_stream_close(s);
        return why;
    }
    int fd = -1;
    int status = s->is_broken ? -EPIPE : uv_fileno(&s->io.handle, &fd);
    if (status == 0) {
        /* libuv always closes its descriptor, so the next owner gets a duplicate. */
        fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
        status = fd < 0 ? -errno : 0;
    }
    if (status == 0) {
        byte_socket_init(k, fd);
        k->tls = mu_steal(&s->tls);
        k->early = s->early;
        s->early = (struct mu_buf){0};
        byte_output_copy_unsent(&s->output, &k->unsent);
    }
    end(s);
    return status;
}

/* ---- beginning ---- */

void byte_stream_attach(struct mu_stream *s, struct byte_socket *k)
{
    MU_PRE(s->state == STREAM_WAITING);
    s->gone_cb = NULL;
    int status = s->is_over ? 0 : open_io(s, k->fd);
    if (status < 0) {
        set_over(s, status, mu_strerror(status));
    }
    if (!s->is_over) {
        k->fd = -1;
        move(s, STREAM_OPEN);
        s->deadline_at = MU_NEVER_MS;
        s->owes_opened = true;
        s->early = k->early;
        k->early = (struct mu_buf){0};
        s->tls = mu_steal(&k->tls);
        status = byte_output_open(&s->output, &s->io.stream, s->tls, &k->unsent);
        if (status < 0) {
            on_send_failed(s, status);
        } else {
            note_progress(s);
        }
        if (s->tls != NULL && tls_session_state(s->tls) == TLS_ENDED) {
            s->eof = true;
            set_over(s, 0, "the other side has closed the connection");
        }
        ask_turn(s);
    }
    byte_socket_release(k);
}

struct mu_stream *byte_stream_wait(struct byte_streams *set,
                                   uint64_t timeout_ms,
                                   const struct mu_stream_events *events,
                                   void *arg,
                                   mu_cb gone_cb,
                                   void *gone_arg)
{
    struct mu_stream *s = MU_NEW(struct mu_stream);
    s->set = set;
    s->events = events;
    s->arg = arg;
    s->gone_cb = gone_cb;
    s->gone_arg = gone_arg;
    s->deadline_at = MU_NEVER_MS;
    s->stall_at = MU_NEVER_MS;
    s->client_look_at = MU_NEVER_MS;
    byte_output_init(&s->output, on_sent, s);
    mu_list_append(&set->list, &s->link);
    set->count++;
    (void)uv_timer_init(set->loop, &s->timer); /* always 0 */
    s->timer.data = s;
    s->holds = 1;
    if (timeout_ms != MU_NEVER_MS) {
        set_deadline(s, timeout_ms);
    }
    if (set->is_stopping) {
        s->is_broken = set->is_cut;
        set_over(s, -ECANCELED, "this process is stopping");
    }
    return s;
}

struct mu_stream *byte_stream_open(struct byte_streams *set,
                                   struct byte_socket *k,
                                   const struct mu_stream_events *events,
                                   void *arg)
{
    struct mu_stream *s = byte_stream_wait(set, MU_NEVER_MS, events, arg, NULL, NULL);
    byte_stream_attach(s, k);
    s->owes_opened = false;
    return s;
}

int byte_stream_join(struct mu_stream *waiting, struct mu_stream *ready)
{
    struct byte_socket k = {.fd = -1};
    int status = byte_stream_release(ready, &k);
    if (status < 0) {
        byte_stream_fail(waiting, status, mu_strerror(status));
        return status;
    }
    byte_stream_attach(waiting, &k);
    return 0;
}

void byte_stream_fail(struct mu_stream *s, int status, const char *why)
{
    s->gone_cb = NULL;
    if (s->events != NULL) {
        set_over(s, status, why);
    }
}

void byte_stream_end_with_client(struct mu_stream *s)
{
    s->ends_with_client = true;
}

void byte_stream_on_end(struct mu_stream *s, mu_cb cb, void *arg)
{
    s->end_cb = cb;
    s->end_arg = arg;
}

void byte_stream_close(struct mu_stream *s)
{
    MU_PRE(s->events != NULL);
    mu_cb gone_cb = s->state == STREAM_WAITING ? s->gone_cb : NULL;
    void *gone_arg = s->gone_arg;
    begin_close(s);
    if (gone_cb != NULL) {
        gone_cb(gone_arg);
    }
}

/* ---- sets ---- */

void byte_streams_init(struct byte_streams *set,
                       struct uv_loop_s *loop,
                       uint64_t send_timeout_ms,
                       mu_cb changed_cb,
                       void *arg)
{
    *set = (struct byte_streams){
        .loop = loop,
        .send_timeout_ms = send_timeout_ms,
        .read_buf = mu_xalloc(READ_MAX),
        .changed_cb = changed_cb,
        .arg = arg,
    };
    mu_list_init(&set->list);
    /* One read can complete a TLS record that began in an earlier read, so the decrypted
     * data can exceed READ_MAX. */
    mu_buf_init(&set->plain, (size_t)READ_MAX * 4);
}

void byte_streams_stop(struct byte_streams *set)
{
    set->is_stopping = true;
    mu_list_each (struct mu_stream, s, &set->list, link) {
        if (s->events != NULL) {
            set_over(s, -ECANCELED, "this process is stopping");
        }
    }
}

void byte_streams_cut(struct byte_streams *set)
{
    set->is_cut = true;
    byte_streams_stop(set);
    mu_list_each (struct mu_stream, s, &set->list, link) {
        s->is_broken = true;
        if (s->state == STREAM_CLOSING || s->state == STREAM_LINGER) {
            end(s);
        }
    }
}

bool byte_streams_are_gone(const struct byte_streams *set)
{
    return mu_list_empty(&set->list);
}

void byte_streams_release(struct byte_streams *set)
{
    MU_PRE(byte_streams_are_gone(set));
    mu_buf_release(&set->plain);
    free(set->read_buf);
    set->read_buf = NULL;
}

/* ---- sockets between two owners ---- */

/* struct byte_socket carries a socket from one owner to the next. */

void byte_socket_init(struct byte_socket *k, int fd)
{
    k->fd = fd;
    k->tls = NULL;
    /* The previous owner has limited these bytes already. */
    mu_buf_init(&k->early, SIZE_MAX / 4);
    mu_buf_init(&k->unsent, SIZE_MAX / 4);
}

void byte_socket_release(struct byte_socket *k)
{
    if (k->fd >= 0) {
        (void)close(k->fd); /* unsent data no longer matters */
    }
    k->fd = -1;
    tls_session_destroy(k->tls);
    k->tls = NULL;
    mu_buf_release(&k->early);
    mu_buf_release(&k->unsent);
}
