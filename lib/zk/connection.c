/* See connection.h. */
#include "connection.h"

#include <errno.h>

#include <uv.h>

#include "common/alloc.h"

#define LENGTH_BYTES 4u
#define READ_BYTES (64u * 1024)
/* ZooKeeper limits the size of requests, but not of answers: a list of children may have
 * some megabytes. If a frame claims to be longer than this, the peer is not a ZooKeeper
 * server. */
#define FRAME_MAX_BYTES (256u << 20)
#define IN_MAX_BYTES ((size_t)FRAME_MAX_BYTES + 2 * READ_BYTES)
#define KEPT_BYTES (1u << 20) /* a larger receive buffer is freed when it is empty */
#define UNSENT_MAX_BYTES ((size_t)1 << 30)

struct zkc {
    const struct mu_host *host;
    const struct zkc_events *events;
    void *arg;
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_write_t write;
    /* libuv writes `sending`. Meanwhile `unsent` collects the next requests, and they are
     * written together. */
    struct mu_buf sending, unsent;
    struct mu_buf in;
    struct mu_timer *failing; /* reports a failed call with the event `lost` */
    int error;
    bool is_connected, is_writing, is_lost, is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

static void lose(struct zkc *c, int error)
{
    if (!c->is_lost && !c->is_closing) {
        /* libuv may report one error several times, for a read and for a write. The owner
         * gets one event. */
        c->is_lost = true;
        c->events->lost(c->arg, error == UV_EOF ? "the server closed the connection"
                                                : mu_strerror(error));
    }
}

static void on_failing(void *arg)
{
    struct zkc *c = arg;
    c->failing = NULL;
    lose(c, c->error);
}

static void fail_later(struct zkc *c, int error)
{
    if (c->failing == NULL) {
        /* The event must not be emitted inside the owner's call, so a timer reports
         * it. */
        c->error = error;
        c->failing = c->host->timer_start(c->host, 0, on_failing, c);
    }
}

/* ---- sending ---- */

static void on_written(uv_write_t *write, int status);

static void flush(struct zkc *c)
{
    if (!c->is_connected || c->is_writing || c->unsent.len == 0 || c->is_closing) {
        return;
    }
    struct mu_buf done = c->sending;
    c->sending = c->unsent;
    c->unsent = done;
    mu_buf_clear(&c->unsent);
    uv_buf_t data = {.base = c->sending.data, .len = c->sending.len};
    int rc = uv_write(&c->write, (uv_stream_t *)&c->tcp, &data, 1, on_written);
    c->is_writing = rc == 0;
    if (rc < 0) {
        fail_later(c, rc);
    }
}

static void on_written(uv_write_t *write, int status)
{
    struct zkc *c = write->data;
    c->is_writing = false;
    if (status < 0) {
        lose(c, status);
    } else {
        flush(c);
    }
}

void zkc_send(struct zkc *c, const struct mu_buf *frame)
{
    if (!mu_buf_ok(frame) || mu_buf_append(&c->unsent, frame->data, frame->len) < 0) {
        fail_later(c, -ENOBUFS);
        return;
    }
    flush(c);
}

/* ---- receiving ---- */

static uint32_t length_at(const char *at)
{
    const unsigned char *b = (const unsigned char *)at;
    return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
}

/* Pass all complete frames to the owner, which may close the connection inside the
 * event. */
static void deliver(struct zkc *c)
{
    size_t at = 0;
    while (!c->is_lost && !c->is_closing && c->in.len - at >= LENGTH_BYTES) {
        size_t len = length_at(c->in.data + at);
        if (len > FRAME_MAX_BYTES) {
            /* This is not a ZooKeeper server, or a frame was damaged. The next frame
             * cannot be found. */
            lose(c, -EPROTO);
            return;
        }
        if (c->in.len - at - LENGTH_BYTES < len) {
            break;
        }
        char *frame = c->in.data + at + LENGTH_BYTES;
        at += LENGTH_BYTES + len;
        c->events->frame(c->arg, frame, len);
    }
    if (c->is_closing) {
        /* The owner closed the connection in its callback. */
        return;
    }
    mu_buf_consume(&c->in, at);
    if (c->in.len == 0 && c->in.cap > KEPT_BYTES) {
        mu_buf_release(&c->in);
        mu_buf_init(&c->in, IN_MAX_BYTES);
    }
}

static void on_memory(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    (void)suggested;
    struct zkc *c = handle->data;
    char *at = mu_buf_reserve(&c->in, READ_BYTES);
    /* If there is no space, the length is 0. libuv then reports ENOBUFS to on_read(). */
    *out = (uv_buf_t){.base = at, .len = at != NULL ? READ_BYTES : 0};
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *data)
{
    (void)data;
    struct zkc *c = stream->data;
    if (count < 0) {
        lose(c, (int)count);
    } else if (count > 0) {
        c->in.len += (size_t)count;
        deliver(c);
    }
}

/* ---- life ---- */

static void on_connected(uv_connect_t *connect, int status)
{
    struct zkc *c = connect->data;
    if (status == 0 && !c->is_closing) {
        status = uv_read_start((uv_stream_t *)&c->tcp, on_memory, on_read);
    }
    if (status < 0) {
        lose(c, status);
    } else if (!c->is_closing) {
        c->is_connected = true;
        c->events->connected(c->arg);
        flush(c);
    }
}

struct zkc *zkc_open(const struct mu_host *host,
                     const struct sockaddr *address,
                     const struct zkc_events *events,
                     void *arg)
{
    struct zkc *c = plug_alloc(sizeof(*c));
    c->host = host;
    c->events = events;
    c->arg = arg;
    c->tcp.data = c->connect.data = c->write.data = c;
    mu_buf_init(&c->sending, UNSENT_MAX_BYTES);
    mu_buf_init(&c->unsent, UNSENT_MAX_BYTES);
    mu_buf_init(&c->in, IN_MAX_BYTES);
    /* Cannot fail: it opens no socket yet. */
    (void)uv_tcp_init(host->loop(host), &c->tcp);
    int rc = uv_tcp_connect(&c->connect, &c->tcp, address, on_connected);
    if (rc < 0) {
        fail_later(c, rc);
    } else {
        /* Send small requests at once. If this fails, the connection is only slower. */
        (void)uv_tcp_nodelay(&c->tcp, 1);
    }
    return c;
}

void zkc_hand_over(struct zkc *c, const struct zkc_events *events, void *arg)
{
    c->events = events;
    c->arg = arg;
}

static void on_closed(uv_handle_t *handle)
{
    struct zkc *c = handle->data;
    mu_cb cb = c->closed_cb;
    void *arg = c->closed_arg;
    mu_buf_release(&c->sending);
    mu_buf_release(&c->unsent);
    mu_buf_release(&c->in);
    free(c);
    cb(arg);
}

void zkc_close(struct zkc *c, mu_cb closed_cb, void *arg)
{
    c->is_closing = true;
    c->closed_cb = closed_cb;
    c->closed_arg = arg;
    c->host->timer_cancel(c->host, c->failing);
    uv_close((uv_handle_t *)&c->tcp, on_closed);
}
