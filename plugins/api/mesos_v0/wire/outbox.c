/* See outbox.h.
 *
 * After its owner has closed a peer, the peer is called "leaving". A leaving peer stays
 * in the outbox until it has a connection and has given all its bytes to the stream,
 * which then sends the rest. */
#include "wire/outbox.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "base/list.h"
#include "kit/http_wire.h"
#include "mesos/wire.h"

enum {
    WARNING_PERIOD_MS = 10 * 1000,
    ANSWER_MAX_BYTES = 64 * 1024, /* drivers send a few lines */
    /* The queue also holds bytes that the stream has already accepted. Those bytes fill
     * at most half of the buffer (see flush()). */
    QUEUE_ROOM_BYTES = 2 * V0_QUEUE_MAX_BYTES,
};

struct v0_outbox {
    const struct mu_host *host;
    struct mu_list owned, leaving; /* struct v0_peer, oldest first */
    uint64_t quiet_until_ms;
};

struct v0_peer {
    struct v0_outbox *box;
    struct mu_list node;
    struct v0_address from, to;
    struct mu_stream *stream; /* NULL: the peer has failed */
    struct mu_buf queue;      /* requests */
    size_t taken_bytes;       /* bytes of the queue that the stream accepted */
    struct plug_answer answer;
    bool is_open; /* opened() has been called */
    /* After a failure, this timer reports the status and the reason. */
    struct mu_timer *report;
    int status;
    char *why;
    const struct v0_peer_events *events; /* NULL: the peer is leaving */
    void *arg;
};

static void free_peer(struct v0_peer *p)
{
    const struct mu_host *h = p->box->host;
    if (p->stream != NULL) {
        h->stream_close(p->stream);
    }
    h->timer_cancel(h, p->report);
    mu_list_remove(&p->node);
    mu_buf_release(&p->queue);
    plug_answer_release(&p->answer);
    free(p->why);
    free(p);
}

/* A leaving peer has no owner who could report the loss. */
static void report_loss(const struct v0_peer *p, const char *why)
{
    const struct mu_host *h = p->box->host;
    bool is_warning = h->now_ms(h) >= p->box->quiet_until_ms;
    if (is_warning) {
        p->box->quiet_until_ms = h->now_ms(h) + WARNING_PERIOD_MS;
    }
    h->counter_add(h, "v0/sends_failed", 1);
    h->log(h, is_warning ? MU_WARN : MU_DEBUG, "message to a driver lost",
           "driver=%s cause=%s", p->to.endpoint, why);
}

/* The stream has ended. */
static void end_peer(struct v0_peer *p, int status, const char *why)
{
    const struct v0_peer_events *events = p->events;
    void *owner = p->arg;
    if (events == NULL) {
        report_loss(p, why);
    }
    free_peer(p);
    if (events != NULL) {
        events->broken(owner, status, why);
    }
}

static void on_report(void *arg)
{
    struct v0_peer *p = arg;
    mu_auto_free char *why = mu_steal(&p->why);
    p->report = NULL;
    end_peer(p, p->status, why);
}

/* The owner may be inside a call of this module right now, so a timer reports the failure
 * later. */
static void fail(struct v0_peer *p, int status, const char *why)
{
    const struct mu_host *h = p->box->host;
    h->stream_close(mu_steal(&p->stream));
    mu_buf_release(&p->queue);
    p->status = status;
    p->why = mu_xstrdup(why);
    p->report = h->timer_start(h, 0, on_report, p);
}

static size_t waiting_bytes(const struct v0_peer *p)
{
    return p->queue.len - p->taken_bytes;
}

/* Write as much of the queue to the stream as the stream accepts. This can free a leaving
 * peer. */
static void flush(struct v0_peer *p)
{
    if (!p->is_open || p->stream == NULL) {
        return;
    }
    while (waiting_bytes(p) > 0) {
        /* A closed stream keeps its unsent bytes for a while, and the limits of the
         * outbox do not cover these bytes. So give the stream only small pieces. */
        size_t len = waiting_bytes(p) < MU_STREAM_LOW_BYTES ? waiting_bytes(p)
                                                            : MU_STREAM_LOW_BYTES;
        if (p->box->host->stream_write(p->stream, p->queue.data + p->taken_bytes, len) <
            0) {
            break; /* room() or closed() follows */
        }
        p->taken_bytes += len;
    }
    if (waiting_bytes(p) == 0 && p->events == NULL) {
        free_peer(p);
    } else if (waiting_bytes(p) == 0) {
        mu_buf_release(&p->queue);
        mu_buf_init(&p->queue, QUEUE_ROOM_BYTES);
        p->taken_bytes = 0;
    } else if (p->taken_bytes > waiting_bytes(p)) {
        mu_buf_consume(&p->queue, p->taken_bytes);
        p->taken_bytes = 0;
    }
}

/* ---- events of the stream ---- */

static void on_opened(void *arg)
{
    struct v0_peer *p = arg;
    const struct v0_peer_events *events = p->events;
    void *owner = p->arg;
    p->is_open = true;
    flush(p);
    if (events != NULL && events->opened != NULL) {
        events->opened(owner);
    }
}

static void on_room(void *arg)
{
    flush(arg);
}

/* Some drivers never answer. Other drivers answer 404 if the addressed name no longer
 * exists. That happens when the driver has stopped but its process still runs, or when
 * another process has taken over the port. */
static void on_data(void *arg, const char *data, size_t len)
{
    struct v0_peer *p = arg;
    char why[100];
    enum plug_answer_step step;
    do {
        step = plug_answer_read(&p->answer, &data, &len);
    } while (p->answer.status < 300 &&
             (step == PLUG_ANSWER_HEAD || step == PLUG_ANSWER_END));
    if (p->answer.status >= 300) {
        (void)snprintf(why, sizeof(why), "the process at this address answers with %d",
                       p->answer.status);
        fail(p, MU_E_NOT_FOUND, why);
    } else if (step == PLUG_ANSWER_INVALID) {
        fail(p, MU_E_NOT_FOUND, "the process at this address does not answer in HTTP");
    }
}

static void on_closed(void *arg, int status, const char *why)
{
    struct v0_peer *p = arg;
    p->stream = NULL;
    end_peer(p, status, why);
}

static const struct mu_stream_events stream_events = {
    .struct_size = sizeof(stream_events),
    .opened = on_opened,
    .data = on_data,
    .room = on_room,
    .closed = on_closed,
};

/* ---- peers ---- */

struct v0_peer *v0_peer_open(struct v0_outbox *box,
                             const struct v0_address *from,
                             const struct v0_address *to,
                             const struct v0_peer_events *events,
                             void *arg)
{
    const struct mu_host *h = box->host;
    struct v0_peer *p = MU_NEW(struct v0_peer);
    *p = (struct v0_peer){
        .box = box, .from = *from, .to = *to, .events = events, .arg = arg};
    /* The address is valid, so the call can fail only because this process is
     * stopping. */
    if (h->stream_connect(h, to->endpoint, V0_CONNECT_TIMEOUT_MS, &stream_events, p,
                          &p->stream, NULL) < 0) {
        free(p);
        return NULL;
    }
    mu_buf_init(&p->queue, QUEUE_ROOM_BYTES);
    plug_answer_init(&p->answer, ANSWER_MAX_BYTES);
    mu_list_append(&box->owned, &p->node);
    return p;
}

static void append(struct v0_peer *p, const ProtobufCMessage *m)
{
    if (p->stream == NULL) {
        return;
    }
    /* The driver for Go closes the connection unless Keep-Alive has this spelling. */
    (void)mu_buf_printf(&p->queue,
                        "POST /%s/%s HTTP/1.1\r\n"
                        "User-Agent: libprocess/%s\r\n"
                        "Libprocess-From: %s\r\n"
                        "Connection: Keep-Alive\r\n"
                        "Host: %s\r\n"
                        "Content-Length: %zu\r\n\r\n",
                        p->to.name, m->descriptor->name, p->from.text, p->from.text,
                        p->to.endpoint, protobuf_c_message_get_packed_size(m));
    (void)mesos_wire_write(&p->queue, m); /* the buffer remembers an overflow */
    if (!mu_buf_ok(&p->queue) || waiting_bytes(p) > V0_QUEUE_MAX_BYTES) {
        fail(p, -E2BIG, "the driver reads too slowly: more than 64 MB wait for it");
    }
}

void v0_peer_send(struct v0_peer *p, const ProtobufCMessage *m)
{
    append(p, m);
    flush(p);
}

/* Drop the oldest leaving peers until the remaining peers are within the limits. */
static void limit_leaving(struct v0_outbox *box)
{
    size_t count = 0, bytes = 0;
    for (struct mu_list *at = box->leaving.prev; at != &box->leaving; at = at->prev) {
        struct v0_peer *p = mu_list_entry(at, struct v0_peer, node);
        if (p->stream == NULL) {
            continue;
        }
        count++;
        bytes += waiting_bytes(p);
        if (count > V0_LEAVING_MAX || bytes > V0_LEAVING_MAX_BYTES) {
            fail(p, MU_E_LIMIT, "too many messages wait for drivers that do not read");
        }
    }
}

void v0_peer_close(struct v0_peer *p)
{
    if (p == NULL) {
        return;
    }
    struct v0_outbox *box = p->box;
    if (p->stream != NULL && waiting_bytes(p) == 0) {
        free_peer(p);
        return;
    }
    p->events = NULL;
    mu_list_remove(&p->node);
    mu_list_append(&box->leaving, &p->node);
    flush(p);
    limit_leaving(box);
}

/* ---- the outbox ---- */

void v0_outbox_send_once(struct v0_outbox *box,
                         const struct v0_address *from,
                         const struct v0_address *to,
                         const ProtobufCMessage *m)
{
    struct v0_peer *p = NULL;
    mu_list_each (struct v0_peer, other, &box->leaving, node) {
        if (other->stream != NULL && strcmp(other->to.text, to->text) == 0 &&
            strcmp(other->from.text, from->text) == 0) {
            p = other;
        }
    }
    p = p != NULL ? p : v0_peer_open(box, from, to, NULL, NULL);
    if (p != NULL) {
        append(p, m);
        v0_peer_close(p);
    }
}

struct v0_outbox *v0_outbox_create(const struct mu_host *host)
{
    struct v0_outbox *box = MU_NEW(struct v0_outbox);
    box->host = host;
    mu_list_init(&box->owned);
    mu_list_init(&box->leaving);
    return box;
}

void v0_outbox_destroy(struct v0_outbox *box)
{
    if (box == NULL) {
        return;
    }
    mu_list_splice(&box->leaving, &box->owned);
    mu_list_foreach_safe (node, &box->leaving) {
        free_peer(mu_list_entry(node, struct v0_peer, node));
    }
    free(box);
}
