/* See event_stream.h. A stream is freed when its answer has ended, or when the client has
 * disconnected. */
#include "frameworks/event_stream.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "codec/recordio.h"
#include "mesos/json_write.h"
#include "mesos/wire.h"

/* The HTTP server holds at most about this many unsent bytes of the stream. At 4 MiB, the
 * server would close the connection. */
#define PART_BYTES (1024u * 1024)
#define LOW_BYTES (128u * 1024)
/* The offers of 10,000 agents need about 10 MB. */
#define QUEUE_MAX (64u * 1024 * 1024)
#define FIRST_MAX ((size_t)1024 * 1024 * 1024)

struct event_stream {
    const struct mu_host *host;
    struct mu_http_exchange *exchange;
    bool is_protobuf;
    void (*closed)(void *arg); /* NULL: the owner has ended the stream */
    void *arg;
    struct event_source first; /* write is NULL if no such event is being sent */
    struct mu_buf queue;       /* whole records; the bytes before `sent` have been sent */
    size_t max;                /* of the queue */
    size_t sent;
    size_t handed;        /* bytes passed to the server since the last on_drain() */
    bool is_paused;       /* on_drain will run */
    bool is_over;         /* the queue was full, or the client has gone */
    struct mu_timer *cut; /* will end a stream whose queue was full */
};

static void drop_first(struct event_stream *s)
{
    if (s->first.write != NULL) {
        s->first.destroy(s->first.arg);
        s->first.write = NULL;
    }
}

static void free_stream(struct event_stream *s)
{
    drop_first(s);
    s->host->timer_cancel(s->host, s->cut);
    mu_buf_release(&s->queue);
    free(s);
}

static void on_gone(void *arg)
{
    struct event_stream *s = arg;
    void (*closed)(void *arg) = s->closed;
    void *owner = s->arg;
    free_stream(s);
    if (closed != NULL) {
        closed(owner);
    }
}

static void pump(struct event_stream *s);

static void on_drain(void *arg)
{
    struct event_stream *s = arg;
    s->is_paused = false;
    s->handed = 0;
    /* Drop what was sent, so that the buffer's limit counts only what is waiting. */
    mu_buf_consume(&s->queue, s->sent);
    s->sent = 0;
    pump(s);
}

/* Pass the next part of the queue to the HTTP server. After the last part, end the answer
 * if the owner has ended the stream. */
static void pump(struct event_stream *s)
{
    size_t waiting = s->queue.len - s->sent;
    if (s->is_paused || s->is_over || s->first.write != NULL) {
        return;
    }
    while (waiting > 0 && s->handed < PART_BYTES) {
        size_t room = PART_BYTES - s->handed;
        size_t len = waiting < room ? waiting : room;
        if (s->host->http_stream_write(s->exchange, s->queue.data + s->sent, len) < 0) {
            s->is_over = true; /* on_gone follows */
            return;
        }
        s->sent += len;
        s->handed += len;
        waiting -= len;
    }
    if (waiting == 0) {
        /* Free a queue that has grown large, for example for many offers. */
        if (s->queue.cap > PART_BYTES) {
            mu_buf_release(&s->queue);
            mu_buf_init(&s->queue, s->max);
        }
        mu_buf_clear(&s->queue);
        s->sent = 0;
    }
    if (waiting == 0 && s->closed == NULL) {
        s->host->http_on_close(s->exchange, NULL, NULL);
        s->host->http_stream_end(s->exchange);
        free_stream(s);
    } else if (s->handed >= PART_BYTES) {
        s->is_paused = true;
        s->host->http_stream_drain(s->exchange, LOW_BYTES, on_drain, s);
    }
}

struct event_stream *event_stream_open(const struct mu_host *host,
                                       struct mu_http_exchange *x,
                                       const char *id,
                                       bool is_protobuf,
                                       void (*closed)(void *arg),
                                       void *arg)
{
    struct event_stream *s = MU_NEW(struct event_stream);
    *s = (struct event_stream){.host = host,
                               .exchange = x,
                               .is_protobuf = is_protobuf,
                               .closed = closed,
                               .arg = arg};
    mu_buf_init(&s->queue, FIRST_MAX);
    const struct mu_http_header headers[] = {
        {"Content-Type", is_protobuf ? "application/x-protobuf" : "application/json"},
        {"Cache-Control", "no-cache"},
        {"Mesos-Stream-Id", id},
    };
    /* The server can refuse the stream in http_stream_begin(). The server then calls
     * on_gone(), so register that callback first. */
    host->http_on_close(x, on_gone, s);
    host->http_stream_begin(x, 200, headers, id != NULL ? 3 : 2, false);
    return s;
}

static const struct mu_buf *encode(struct event_record *r, bool is_protobuf)
{
    struct mu_buf *form = &r->forms[is_protobuf];
    if (form->len > 0 || form->overflow) {
        return form;
    }
    mu_buf_init(form, FIRST_MAX);
    if (is_protobuf) {
        (void)mesos_wire_write(form, r->event);
    } else {
        struct mu_jw w;
        mu_jw_init(&w, form);
        mesos_json_write(&w, r->event);
    }
    return form;
}

void event_record_release(struct event_record *r)
{
    mu_buf_release(&r->forms[0]);
    mu_buf_release(&r->forms[1]);
}

static void append(struct event_stream *s, struct event_record *r)
{
    const struct mu_buf *body = encode(r, s->is_protobuf);
    if (mu_buf_ok(body)) {
        recordio_encode(&s->queue, mu_buf_str(body), body->len);
    }
    s->is_over = s->is_over || !mu_buf_ok(body) || !mu_buf_ok(&s->queue);
    if (s->max == 0) { /* the first event */
        s->max = s->queue.max = QUEUE_MAX + s->queue.len;
    }
}

static void cut_stream(void *arg)
{
    struct event_stream *s = arg;
    s->cut = NULL;
    s->host->http_on_close(s->exchange, NULL, NULL);
    s->host->http_stream_abort(s->exchange);
    on_gone(s);
}

static void send_first(void *arg)
{
    struct event_stream *s = arg;
    if (s->is_over) {
        return;
    }
    MU_AUTO_BUF(piece, FIRST_MAX);
    int rc;
    do {
        rc = s->first.write(s->first.arg, &piece);
    } while (rc == 1 && piece.len < LOW_BYTES && s->host->has_time(s->host));
    if (rc < 0) {
        s->is_over = true;
        s->cut = s->host->timer_start(s->host, 0, cut_stream, s);
    } else if (s->host->http_stream_write(s->exchange, mu_buf_str(&piece), piece.len) <
               0) {
        s->is_over = true; /* on_gone follows */
    } else if (rc == 1) {
        s->host->http_stream_drain(s->exchange, LOW_BYTES, send_first, s);
    } else {
        drop_first(s);
        pump(s);
    }
}

void event_stream_begin_with(struct event_stream *s, const struct event_source *first)
{
    s->first = *first;
    send_first(s);
}

void event_stream_share(struct event_stream *s, struct event_record *r)
{
    if (s->is_over) {
        return;
    }
    append(s, r);
    if (s->is_over) {
        s->host->log(s->host, MU_WARN,
                     "a client reads its events too slowly, ending its stream",
                     "waiting_bytes=%zu", s->queue.len - s->sent);
        /* The owner may be in the middle of a step, so notify the owner later. */
        s->cut = s->host->timer_start(s->host, 0, cut_stream, s);
        return;
    }
    pump(s);
}

void event_stream_send(struct event_stream *s, const ProtobufCMessage *event)
{
    struct event_record r = {.event = event};
    event_stream_share(s, &r);
    event_record_release(&r);
}

void event_stream_end(struct event_stream *s)
{
    s->closed = NULL;
    if (s->first.write != NULL) {
        s->host->timer_cancel(s->host, s->cut);
        cut_stream(s);
    } else {
        pump(s);
    }
}
