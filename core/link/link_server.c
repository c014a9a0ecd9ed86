/* See link_server.h. A link ends when the master calls link_server_close, or when the
 * agent disconnects (on_agent_gone). Both lead to link_free. */
#include "link/link_server.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/decimal.h"
#include "base/host_calls.h"
#include "base/json_size.h"
#include "base/map.h"
#include "base/parse.h"
#include "base/vec.h"
#include "codec/message_json.h"
#include "codec/recordio.h"
#include "link/link_guard.h"

#define PATH "/api/v1/agent-link"

/* The HTTP server cuts a stream that has a few megabytes unsent, and the launches of one
 * offer can be larger, for example with `files`. So after this many bytes, messages wait
 * until the stream has sent all that it has. */
enum { BURST_BYTES = 1024 * 1024 };
/* A call of this size, such as a pong, never waits. An agent makes one call at a time, so
 * its messages keep their order. */
enum { SMALL_CALL_BYTES = 200 };
/* The buffers for a message are used again if they are not larger than this. */
enum { KEPT_BYTES = 16 * 1024 };

struct link {
    struct link_server *server;
    struct mu_http_exchange *exchange; /* the stream to the agent */
    uint64_t number;
    struct mu_uuid stream;
    struct link_holder holder;
    size_t burst_bytes;    /* written since the stream was last known to be empty */
    struct mu_buf waiting; /* whole frames */
};

struct link_server {
    const struct mu_host *host;
    const struct link_server_events *events;
    void *arg;
    struct link_guard guard;
    uint64_t last_number;
    struct mu_buf body, frame;          /* of the message that is being sent */
    struct mu_map by_stream, by_number; /* struct link */
    struct link_queue opening;          /* requests for new links */
    struct link_queue calls;            /* on open links */
    struct link_queue knocks;           /* only invite() takes requests from it */
    size_t invited_bytes;               /* of the reports that are expected */
    uint64_t paused_until_ms;
    struct mu_timer *doubt;
};

/* A request in a struct link_queue. */
struct waiting {
    struct mu_list link;
    struct link_queue *queue;
    struct mu_http_exchange *x;
    const struct mu_http_request *req; /* lives as long as x */
    size_t bytes;
    uint64_t since_ms;
};

static void renew_buffers(struct link_server *s)
{
    mu_buf_release(&s->body);
    mu_buf_release(&s->frame);
    mu_buf_init(&s->body, MU_MESSAGE_MAX);
    /* RecordIO puts the length in front of the message. */
    mu_buf_init(&s->frame, MU_MESSAGE_MAX + 32);
}

static void link_free(struct link *l)
{
    char key[MU_DECIMAL_TEXT];
    (void)mu_u64_format(l->number, key);
    mu_map_remove(&l->server->by_number, key);
    mu_map_remove(&l->server->by_stream, l->stream.s);
    mu_buf_release(&l->waiting);
    free(l->holder.principal);
    free(l);
}

static struct link *find_link(struct link_server *s, uint64_t number)
{
    char key[MU_DECIMAL_TEXT];
    (void)mu_u64_format(number, key);
    return mu_map_get(&s->by_number, key);
}

/* The decoded messages of one call. They are delivered only if all of them are valid. */
struct batch {
    MU_VEC(struct mu_msg) msgs;
    int status;
    struct mu_error err;
};

static int on_record(void *arg, const char *data, size_t len)
{
    struct batch *b = arg;
    struct mu_msg m;
    b->status = message_decode(data, len, &m, &b->err);
    /* Skip types that this version does not know. They come from a newer agent. */
    if (b->status == 0 && m.type != MU_MSG_NONE) {
        MU_VEC_PUSH(&b->msgs, m);
    }
    return b->status;
}

/* The messages of an agent may be much longer than other requests, so they have a limit
 * of their own. A decoded value takes up to about 50 bytes. An object becomes a struct,
 * such as a status with all of its ids. */
enum { VALUES_MAX = 3 * 1024 * 1024, VALUES_PER_OBJECT = 24 };

static int check_size(const struct mu_http_request *req, struct mu_error *err)
{
    /* An exact count takes as long as the decoding, so try an upper bound first. A value
     * takes at least two bytes with its comma. */
    size_t most = req->body_len / 2 + 1;
    const char *at = req->body, *end = at + req->body_len;
    for (; most <= VALUES_MAX && (at = memchr(at, '{', (size_t)(end - at))); at++) {
        most += VALUES_PER_OBJECT;
    }
    if (most <= VALUES_MAX) {
        return 0;
    }
    struct json_size size = json_size_of(req->body, req->body_len);
    if (size.values + VALUES_PER_OBJECT * size.objects > VALUES_MAX) {
        return mu_fail(err, MU_E_LIMIT,
                       "the messages of this agent have more than %d values, where an "
                       "object counts as %d more",
                       VALUES_MAX, VALUES_PER_OBJECT);
    }
    return 0;
}

static int batch_decode(struct batch *b, const struct mu_http_request *req)
{
    if (check_size(req, &b->err) < 0) {
        return MU_E_LIMIT;
    }
    struct recordio_decoder d;
    recordio_decoder_init(&d, MU_MESSAGE_MAX);
    int rc = recordio_decoder_feed(&d, req->body, req->body_len, on_record, b, &b->err);
    /* Each call contains only whole messages. */
    if (rc == 0 && recordio_decoder_is_partial(&d)) {
        rc = mu_fail(&b->err, MU_E_PROTOCOL, "the last record is incomplete");
    }
    recordio_decoder_release(&d);
    return b->status < 0 ? b->status : rc;
}

static void batch_release(struct batch *b)
{
    for (size_t i = 0; i < b->msgs.count; i++) {
        mu_msg_release(&b->msgs.v[i]);
    }
    free(b->msgs.v);
}

static void on_agent_gone(void *arg)
{
    struct link *l = arg;
    struct link_server *s = l->server;
    uint64_t number = l->number;
    link_free(l);
    s->events->closed(s->arg, number);
}

static struct link *
link_open(struct link_server *s, struct mu_http_exchange *x, const char *principal)
{
    struct link *l = MU_NEW(struct link);
    l->server = s;
    l->exchange = x;
    link_guard_on_call(&s->guard, &l->holder, principal);
    l->number = ++s->last_number;
    mu_uuid_make(s->host->random(s->host), s->host->random(s->host), &l->stream);
    char key[MU_DECIMAL_TEXT];
    (void)mu_u64_format(l->number, key);
    /* The master refers to a link by its number. The agent refers to it by the id of its
     * stream. */
    mu_map_put(&s->by_number, key, l);
    mu_map_put(&s->by_stream, l->stream.s, l);
    const struct mu_http_header headers[] = {
        {"Content-Type", "application/json"},
        {"Mesos-Stream-Id", l->stream.s},
        {"Cache-Control", "no-cache"},
    };
    /* The server can refuse the stream in http_stream_begin(). The server then calls
     * on_agent_gone(), so register that callback first. */
    s->host->http_on_close(x, on_agent_gone, l);
    s->host->http_stream_begin(x, 200, headers, 3, false);
    return l;
}

static const char *stream_of(const struct mu_http_request *req)
{
    return mu_http_header_get(req->headers, req->header_count, "Mesos-Stream-Id");
}

/* ---- knocks ---- */

enum {
    TASK_BYTES = 2048, /* a usual task in a report */
    /* The room for invited and waiting reports. It must last for the time that an agent
     * takes to send its report. */
    INVITED_BYTES = LINK_QUEUE_MAX_BYTES / 2,
    DOUBT_MS = 250,
};

static void
hold(struct link_queue *q, struct mu_http_exchange *x, const struct mu_http_request *req);
static struct waiting *take(struct link_queue *q);
static bool invite(struct link_server *s);

/* The estimated size of the report that req announces or contains. 0: req does not say.
 */
static size_t announced_bytes(const struct mu_http_request *req)
{
    const char *text =
        mu_http_header_get(req->headers, req->header_count, "Muster-Tasks");
    uint64_t n = 0;
    if (text == NULL || mu_parse_u64(text, &n, NULL) < 0) {
        return 0;
    }
    return n < INVITED_BYTES / TASK_BYTES ? (size_t)n * TASK_BYTES : INVITED_BYTES;
}

/* An invited agent may never send its report, so the expectation fades. */
static void on_doubt(void *arg)
{
    struct link_server *s = arg;
    s->doubt = NULL;
    s->invited_bytes /= 2;
    s->events->queue(s->arg, invite(s));
}

/* Returns true if agents still wait, or are expected. */
static bool invite(struct link_server *s)
{
    struct waiting *w;
    while (s->opening.waiting_bytes + s->invited_bytes < INVITED_BYTES &&
           s->host->now_ms(s->host) >= s->paused_until_ms &&
           (w = take(&s->knocks)) != NULL) {
        s->invited_bytes += announced_bytes(w->req);
        s->host->http_reply(w->x, 204, NULL, 0, NULL, 0);
        free(w);
    }
    size_t bytes = s->invited_bytes + s->knocks.waiting_bytes + s->opening.waiting_bytes;
    if (s->doubt == NULL && bytes > 0) {
        s->doubt = s->host->timer_start(s->host, DOUBT_MS, on_doubt, s);
    }
    return bytes > 0;
}

void link_server_pause(struct link_server *s, bool is_paused)
{
    s->paused_until_ms = is_paused ? s->host->now_ms(s->host) + DOUBT_MS : 0;
    invite(s);
}

/* ---- calls ---- */

static void
deliver(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct link_server *s = arg;
    /* The leadership may have ended while the request waited in the queue. */
    if (!s->events->gate(s->arg, x, req)) {
        return;
    }
    const char *stream = stream_of(req);
    struct link *l = stream == NULL ? NULL : mu_map_get(&s->by_stream, stream);
    /* The link was closed, or the agent had opened it to an earlier process of this
     * master. */
    if (stream != NULL && l == NULL) {
        host_reply_text(s->host, x, 404,
                        "this master has no such stream: open a new one");
        return;
    }
    struct batch b = {0};
    bool is_whole = batch_decode(&b, req) == 0;
    int refusal =
        link_guard_check(&s->guard, req->principal, b.msgs.v, b.msgs.count, &b.err);
    if (refusal != 0 || !is_whole) {
        host_reply_text(s->host, x, refusal != 0 ? refusal : 400, b.err.text);
        batch_release(&b);
        return;
    }
    bool opens = b.msgs.count > 0 && (b.msgs.v[0].type == MU_MSG_REGISTER ||
                                      b.msgs.v[0].type == MU_MSG_REREGISTER);
    /* The master handles messages only from an agent that it knows. */
    if (l == NULL && !opens) {
        host_reply_text(s->host, x, 400,
                        "a new stream opens with REGISTER or REREGISTER");
        batch_release(&b);
        return;
    }
    if (l == NULL) {
        l = link_open(s, x, req->principal); /* the HTTP server frees the body of req */
        invite(s);
    } else {
        link_guard_on_call(&s->guard, &l->holder, req->principal);
        /* 202 only says that the messages have arrived. Their results go through the
         * stream. */
        s->host->http_reply(x, 202, NULL, 0, NULL, 0);
    }
    uint64_t number = l->number; /* a message can close the link and free l */
    for (size_t i = 0; i < b.msgs.count; i++) {
        s->events->message(s->arg, number, &b.msgs.v[i]);
    }
    batch_release(&b);
}

static void
on_call(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct link_server *s = arg;
    if (stream_of(req) != NULL && req->body_len <= SMALL_CALL_BYTES) {
        deliver(s, x, req);
    } else if (stream_of(req) != NULL) {
        link_queue_push(&s->calls, x, req);
    } else if (s->events->gate(s->arg, x, req)) {
        size_t bytes = announced_bytes(req);
        if (bytes > 0 && req->body_len == 0) {
            hold(&s->knocks, x, req);
            invite(s);
        } else {
            s->invited_bytes -= bytes < s->invited_bytes ? bytes : s->invited_bytes;
            link_queue_add(&s->opening, x, req);
        }
    }
}

struct link_server *link_server_create(const struct mu_host *host,
                                       const struct link_server_events *events,
                                       void *arg)
{
    struct link_server *s = MU_NEW(struct link_server);
    *s = (struct link_server){.host = host, .events = events, .arg = arg};
    renew_buffers(s);
    mu_map_init(&s->by_stream, host->random(host));
    mu_map_init(&s->by_number, host->random(host));
    link_queue_init(&s->opening, host, deliver, s);
    link_queue_init(&s->calls, host, deliver, s);
    link_queue_init(&s->knocks, host, NULL, NULL);
    return s;
}

void link_server_set_guard(struct link_server *s, const struct link_guard *guard)
{
    s->guard = *guard;
}

int link_server_start(struct link_server *s, struct mu_error *err)
{
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = MU_ACTION_REGISTER_AGENTS,
        .listener = "master",
        .method = "POST",
        .pattern = PATH,
        .handler = on_call,
        .arg = s,
        .takes_large_bodies = true,
    };
    return s->host->http_serve(s->host, &route, err);
}

static int write_waiting(struct link *l)
{
    int rc =
        l->server->host->http_stream_write(l->exchange, l->waiting.data, l->waiting.len);
    l->burst_bytes = l->waiting.len;
    mu_buf_release(&l->waiting);
    return rc;
}

static void on_drained(void *arg)
{
    struct link *l = arg;
    if (l->waiting.len > 0) {
        (void)write_waiting(l); /* after a failure, on_agent_gone() follows */
    }
}

static int send_frame(struct link *l, const struct mu_buf *frame)
{
    const struct mu_host *h = l->server->host;
    if (l->waiting.len == 0 && l->burst_bytes + frame->len <= BURST_BYTES) {
        l->burst_bytes += frame->len;
        return h->http_stream_write(l->exchange, frame->data, frame->len);
    }
    if (l->waiting.len == 0) {
        mu_buf_init(&l->waiting, 3 * (size_t)MU_MESSAGE_MAX);
        h->http_stream_drain(l->exchange, 1, on_drained, l);
    }
    (void)mu_buf_append(&l->waiting, frame->data, frame->len); /* fits */
    /* If the agent reads too slowly, this write makes the server cut the stream. */
    return l->waiting.len > MU_MESSAGE_MAX ? write_waiting(l) : 0;
}

void link_server_send(struct link_server *s, uint64_t link, const struct mu_msg *msg)
{
    struct link *l = find_link(s, link);
    if (l == NULL) {
        return;
    }
    link_guard_on_send(&s->guard, &l->holder, msg);
    struct mu_buf *body = &s->body, *frame = &s->frame;
    message_encode(body, msg);
    recordio_encode(frame, mu_buf_str(body), body->len);
    const char *type = mu_msg_type_name((enum mu_msg_type)msg->type);
    if (!mu_buf_ok(body) || !mu_buf_ok(frame)) {
        s->host->log(
            s->host, MU_WARN,
            "agent link: message is too large and is dropped, the link stays open",
            "link=%" PRIu64 " type=%s max_bytes=%zu", link, type, (size_t)MU_MESSAGE_MAX);
    } else {
        int rc = send_frame(l, frame);
        if (rc < 0) { /* after a failed write, the server calls on_agent_gone() */
            s->host->log(s->host, MU_WARN,
                         "agent link: message not sent, the agent will come back",
                         "link=%" PRIu64 " type=%s error=%s", link, type,
                         mu_strerror(rc));
        }
    }
    mu_buf_clear(body);
    mu_buf_clear(frame);
    if (body->cap > KEPT_BYTES) {
        renew_buffers(s);
    }
}

/* Remove the callback before the stream ends, so that on_agent_gone does not run for a
 * link that the master closes. */
static void close_link(struct link *l)
{
    if (l->waiting.len > 0) {
        (void)write_waiting(l); /* the last message may say why the link ends */
    }
    l->server->host->http_on_close(l->exchange, NULL, NULL);
    l->server->host->http_stream_end(l->exchange);
    link_free(l);
}

void link_server_close(struct link_server *s, uint64_t link)
{
    struct link *l = find_link(s, link);
    if (l != NULL) {
        close_link(l);
    }
}

void link_server_close_all(struct link_server *s)
{
    link_queue_clear(&s->opening);
    link_queue_clear(&s->calls);
    link_queue_clear(&s->knocks);
    host_timer_stop(s->host, &s->doubt);
    s->invited_bytes = 0;
    mu_map_foreach_safe (e, &s->by_number) {
        close_link(e->value);
    }
}

void link_server_destroy(struct link_server *s)
{
    if (s == NULL) {
        return;
    }
    link_server_close_all(s);
    mu_map_release(&s->by_number);
    mu_map_release(&s->by_stream);
    mu_buf_release(&s->body);
    mu_buf_release(&s->frame);
    free(s);
}

uint64_t link_server_new_number(struct link_server *s)
{
    return ++s->last_number;
}

uint64_t link_server_lag_ms(const struct link_server *s)
{
    struct mu_list *node = mu_list_first(&s->calls.waiting);
    return node == NULL ? 0
                        : s->host->now_ms(s->host) -
                              mu_list_entry(node, struct waiting, link)->since_ms;
}

/* ---- the queues of requests ---- */

static const char queue_is_full[] = "too many agents are registering: try again";

static size_t bytes_of(const struct mu_http_request *req)
{
    return req->body_len + LINK_QUEUE_REQUEST_BYTES;
}

static void on_waiting_gone(void *arg)
{
    struct waiting *w = arg;
    w->queue->waiting_bytes -= w->bytes;
    mu_list_remove(&w->link);
    free(w);
}

static void
hold(struct link_queue *q, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct waiting *w = MU_NEW(struct waiting);
    *w = (struct waiting){.queue = q, .x = x, .req = req, .bytes = bytes_of(req)};
    w->since_ms = q->host->now_ms(q->host);
    mu_list_append(&q->waiting, &w->link);
    q->waiting_bytes += w->bytes;
    q->host->http_on_close(x, on_waiting_gone, w);
}

/* Take the oldest request out of the queue. The caller frees it. NULL: none waits. */
static struct waiting *take(struct link_queue *q)
{
    struct mu_list *node = mu_list_pop(&q->waiting);
    if (node == NULL) {
        return NULL;
    }
    struct waiting *w = mu_list_entry(node, struct waiting, link);
    q->waiting_bytes -= w->bytes;
    q->host->http_on_close(w->x, NULL, NULL);
    return w;
}

static void on_turn(void *arg);

static void handle(struct link_queue *q,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    q->turn_bytes += bytes_of(req);
    if (q->next_turn == NULL) {
        q->next_turn = q->host->timer_start(q->host, 0, on_turn, q);
    }
    /* This comes last, because it may call link_queue_clear(). */
    q->handle(q->arg, x, req);
}

static bool handle_oldest(struct link_queue *q)
{
    mu_auto_free struct waiting *w = take(q);
    if (w != NULL) {
        handle(q, w->x, w->req);
    }
    return w != NULL;
}

static void on_turn(void *arg)
{
    struct link_queue *q = arg;
    q->next_turn = NULL;
    q->turn_bytes = 0;
    q->host->begin_work(q->host, "POST " PATH);
    while (handle_oldest(q) && q->host->has_time(q->host)) {
    }
}

void link_queue_init(struct link_queue *q,
                     const struct mu_host *host,
                     mu_http_handler_cb handler,
                     void *arg)
{
    *q = (struct link_queue){.host = host, .handle = handler, .arg = arg};
    mu_list_init(&q->waiting);
}

void link_queue_add(struct link_queue *q,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    if (q->turn_bytes < LINK_QUEUE_TURN_BYTES && mu_list_empty(&q->waiting)) {
        handle(q, x, req);
    } else if (q->waiting_bytes >= LINK_QUEUE_MAX_BYTES) {
        host_reply_text(q->host, x, 503, queue_is_full);
    } else {
        hold(q, x, req);
    }
}

void link_queue_push(struct link_queue *q,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req)
{
    link_queue_add(q, x, req);
    while (q->waiting_bytes >= LINK_QUEUE_MAX_BYTES / 2 && handle_oldest(q)) {
    }
}

void link_queue_clear(struct link_queue *q)
{
    for (struct waiting *w = take(q); w != NULL; w = take(q)) {
        host_reply_text(q->host, w->x, 503, queue_is_full);
        free(w);
    }
    host_timer_stop(q->host, &q->next_turn);
    q->turn_bytes = 0;
}
