/* See byte_output.h. */
#include "http/byte_output.h"

#include "tls/tls_session.h"

/* An idle stream keeps buffers up to this size. */
enum { KEEP_BYTES = 4096 };

void byte_output_init(struct byte_output *o,
                      void (*sent_cb)(void *arg, int status),
                      void *arg)
{
    *o = (struct byte_output){.sent_cb = sent_cb, .arg = arg};
    /* The owner limits what it writes. */
    mu_buf_init(&o->out, SIZE_MAX / 4);
    mu_buf_init(&o->flight, SIZE_MAX / 4);
}

void byte_output_release(struct byte_output *o)
{
    mu_buf_release(&o->out);
    mu_buf_release(&o->flight);
}

void byte_output_drop(struct byte_output *o)
{
    size_t max = o->out.max;
    mu_buf_release(&o->out);
    mu_buf_init(&o->out, max);
}

/* ---- sizes ---- */

/* The part of `flight` that the socket has not taken. */
static size_t in_flight(const struct byte_output *o)
{
    return o->is_sending ? uv_stream_get_write_queue_size(o->io) : 0;
}

size_t byte_output_unsent(const struct byte_output *o)
{
    return o->out.len + in_flight(o);
}

uint64_t byte_output_taken(const struct byte_output *o)
{
    return o->given - in_flight(o);
}

void byte_output_copy_unsent(const struct byte_output *o, struct mu_buf *to)
{
    size_t left = in_flight(o);
    if (left > 0) {
        (void)mu_buf_append(to, o->flight.data + o->flight.len - left, left);
    }
    (void)mu_buf_append(to, o->out.data, o->out.len); /* it has no limit */
}

/* ---- sending ---- */

static void trim(struct mu_buf *b)
{
    if (b->cap > KEEP_BYTES) {
        size_t max = b->max;
        mu_buf_release(b);
        mu_buf_init(b, max);
    } else {
        mu_buf_clear(b);
    }
}

static void on_written(uv_write_t *req, int status)
{
    struct byte_output *o = req->data;
    o->is_sending = false;
    mu_buf_clear(&o->flight);
    o->sent_cb(o->arg, status);
}

int byte_output_go_on(struct byte_output *o)
{
    if (o->io == NULL || o->is_sending) {
        return 0;
    }
    if (o->out.len == 0) {
        trim(&o->out);
        trim(&o->flight);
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

int byte_output_write(struct byte_output *o, const char *data, size_t len)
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

int byte_output_open(struct byte_output *o,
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

int byte_output_finish(struct byte_output *o)
{
    if (o->tls == NULL) {
        return 0;
    }
    tls_session_finish(o->tls, &o->out);
    return send_out(o);
}

int byte_output_add_wire(struct byte_output *o, const struct mu_buf *wire)
{
    (void)mu_buf_append(&o->out, wire->data, wire->len);
    return send_out(o);
}
