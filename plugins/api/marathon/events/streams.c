/* GET /v2/events: server-sent events.
 *
 * All streams share one subscription to the core's events, called a watch. So all clients
 * see the events in the same order. An event is encoded at most twice: in the full form,
 * and in the "light" form, where a deployment plan leaves out the groups (event_json.h).
 * A subscriber that does not read is disconnected when its unread events exceed
 * --event_stream_max_outstanding_messages.
 *
 * For a subscriber who may not see all apps, each event is encoded separately, without
 * the hidden apps.
 *
 * deliver() only marks a slow stream as ended, because deliver() is iterating over the
 * list of streams. sweep() removes these streams afterwards.
 *
 * Each line must end with CR LF, because some clients split the stream at these two
 * bytes. */
#include "events/streams.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "events/event_json.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "rights/walls.h"

enum {
    HEARTBEAT_MS = 10000,
    EVENT_MAX = 16 * 1024 * 1024,
    TYPES_MAX = 64,
    ADDRESS_MAX = 64,
};

struct mrt_stream {
    struct mrt_stream *next;
    struct mrt *m;
    struct mu_http_exchange *x;
    struct plug_viewer viewer;
    char peer[ADDRESS_MAX];
    bool light;
    bool knows_muster; /* it gets release_failed_event without naming it */
    /* The event names that the client asked for. If empty, it gets all events except the
     * rare ones (event_json.h). */
    struct mu_strings types;
    /* Messages that were written since the socket last had nothing left to send. */
    uint32_t outstanding;
    bool draining;
    bool ended; /* too slow; sweep() removes it */
};

/* ---- delivery ---- */

/* One event that is being delivered. A frame is encoded when the first stream needs
 * it. */
struct event {
    const char *name;
    bool rare;
    /* The core's event. NULL if the event is given in `json`, or if it reports that the
     * stream of `peer` was attached or detached. */
    const struct mu_event *core;
    const struct mu_buf *json;
    const char *peer;
    int64_t wall_ms;
    struct mu_buf frame[2]; /* index 1: light */
};

static const struct mu_buf *frame_of(struct event *e, bool light)
{
    struct mu_buf *f = &e->frame[light];
    struct mu_jw w;
    if (f->len > 0) {
        return f;
    }
    mu_buf_init(f, EVENT_MAX);
    /* Clients of server-sent events end the data at the first line end. The JSON text
     * contains no line end. */
    (void)mu_buf_printf(f, "event: %s\r\ndata: ", e->name);
    mu_jw_init(&w, f);
    if (e->core != NULL) {
        mrt_event_write(&w, e->core, light);
    } else if (e->json != NULL) {
        (void)mu_buf_append(f, e->json->data, e->json->len);
    } else {
        mrt_stream_event_write(&w, e->name, e->peer, e->wall_ms);
    }
    (void)mu_buf_puts(f, "\r\n\r\n");
    return f;
}

static bool wants(const struct mrt_stream *s, const struct event *e)
{
    for (size_t i = 0; i < s->types.count; i++) {
        if (strcmp(s->types.v[i], e->name) == 0) {
            return true;
        }
    }
    bool is_own = e->core != NULL && e->core->type == MU_EV_RELEASE_FAILED;
    return s->types.count == 0 && (!e->rare || (is_own && s->knows_muster));
}

static void on_drained(void *arg)
{
    struct mrt_stream *s = arg;
    s->draining = false;
    s->outstanding = 0;
}

static void send_frame(struct mrt_stream *s, const struct mu_buf *f)
{
    const struct mu_host *host = s->m->host;
    /* Without this limit, the events for a client that does not read would fill the
     * memory. */
    if (++s->outstanding > s->m->max_outstanding) {
        host->log(host, MU_INFO, "event stream closed, because its client does not read",
                  "client=%s unread_events=%u", s->peer, (unsigned)s->outstanding);
        s->ended = true;
        return;
    }
    if (!mu_buf_ok(f) || host->http_stream_write(s->x, f->data, f->len) < 0) {
        /* The event is too large, or the write failed and on_client_gone() follows. */
        return;
    }
    if (!s->draining) {
        s->draining = true;
        host->http_stream_drain(s->x, 1, on_drained, s);
    }
}

static void release_frames(struct event *e)
{
    mu_buf_release(&e->frame[0]);
    mu_buf_release(&e->frame[1]);
}

static void send_visible(void *arg, const struct mu_event *visible)
{
    struct mrt_stream *s = arg;
    struct event e = {.name = mrt_event_name(visible->type), .core = visible};
    send_frame(s, frame_of(&e, s->light));
    release_frames(&e);
}

/* For a subscriber who may not see all apps: deliver the visible part of the event. */
static void deliver_part(struct mrt_stream *s, struct event *e)
{
    if (e->core != NULL) {
        plug_view_event(&s->viewer, e->core, send_visible, s);
    } else if (e->peer != NULL && strcmp(e->peer, s->peer) == 0) {
        /* This subscriber gets the events about its own stream, but no events about other
         * streams or about callback URLs. */
        send_frame(s, frame_of(e, s->light));
    }
}

static void deliver(struct mrt *m, struct event *e)
{
    for (struct mrt_stream *s = m->streams; s != NULL; s = s->next) {
        if (s->ended || !wants(s, e)) {
            continue;
        }
        if (s->viewer.sees_apps && !plug_is_walled(&s->viewer)) {
            send_frame(s, frame_of(e, s->light));
        } else {
            deliver_part(s, e);
        }
    }
    release_frames(e);
}

static void deliver_about(struct mrt *m, const char *name, const char *peer)
{
    struct event e = {.name = name, .peer = peer, .wall_ms = m->host->wall_ms(m->host)};
    deliver(m, &e);
}

/* ---- attaching and detaching ---- */

static void free_stream(struct mrt_stream *s)
{
    mu_strings_release(&s->types);
    free(s);
}

static void stop_watching(struct mrt *m)
{
    struct mu_watch *watch = m->watch;
    struct mu_timer *heartbeat = m->heartbeat;
    m->watch = NULL;
    m->heartbeat = NULL;
    if (watch != NULL) {
        m->core->unwatch(watch);
    }
    m->host->timer_cancel(m->host, heartbeat);
}

/* Find the first stream that is marked as ended, remove it from the list and return it.
 * Returns NULL if there is none. */
static struct mrt_stream *take_ended(struct mrt *m)
{
    for (struct mrt_stream **at = &m->streams; *at != NULL; at = &(*at)->next) {
        struct mrt_stream *s = *at;
        if (s->ended) {
            *at = s->next;
            return s;
        }
    }
    return NULL;
}

/* End the marked streams and notify the other subscribers. The notification is an event
 * too, so more streams may turn out to be too slow. */
static void sweep(struct mrt *m)
{
    struct mrt_stream *s;
    while ((s = take_ended(m)) != NULL) {
        m->host->http_stream_end(s->x);
        deliver_about(m, "event_stream_detached", s->peer);
        free_stream(s);
    }
    /* Without subscribers, the core need not prepare events for this plugin. */
    if (m->streams == NULL) {
        stop_watching(m);
    }
}

static void on_client_gone(void *arg)
{
    struct mrt_stream *s = arg;
    struct mrt *m = s->m;
    PLUG_UNLINK(&s->m->streams, s);
    deliver_about(m, "event_stream_detached", s->peer);
    free_stream(s);
    sweep(m);
}

static void end_all(struct mrt *m)
{
    while (m->streams != NULL) {
        struct mrt_stream *s = m->streams;
        m->streams = s->next;
        m->host->http_stream_end(s->x);
        free_stream(s);
    }
    stop_watching(m);
}

static void on_event(void *arg, const struct mu_event *ev)
{
    struct mrt *m = arg;
    struct event e = {
        .name = mrt_event_name(ev->type),
        .rare = mrt_event_is_rare(ev->type),
        .core = ev,
    };
    /* Marathon's rule: only the leader serves streams. When their streams end, clients
     * connect again and are redirected to the new leader. */
    if (ev->type == MU_EV_LEADERSHIP_LOST) {
        end_all(m);
    } else if (e.name != NULL) {
        deliver(m, &e);
        sweep(m);
    }
}

static void on_heartbeat(void *arg)
{
    struct mrt *m = arg;
    m->heartbeat = m->host->timer_start(m->host, HEARTBEAT_MS, on_heartbeat, m);
    for (struct mrt_stream *s = m->streams; s != NULL; s = s->next) {
        /* on_client_gone() reports failures. */
        (void)m->host->http_stream_write(s->x, "\r\n", 2);
    }
}

/* Return false if this process has no app scheduler. */
static bool start_watching(struct mrt *m)
{
    if (m->watch == NULL) {
        m->watch = m->core->watch(m->core, on_event, m);
    }
    if (m->watch != NULL && m->heartbeat == NULL) {
        m->heartbeat = m->host->timer_start(m->host, HEARTBEAT_MS, on_heartbeat, m);
    }
    return m->watch != NULL;
}

static void read_types(const struct mu_http_request *req, struct mu_strings *out)
{
    for (size_t i = 0; i < TYPES_MAX; i++) {
        char name[128];
        int n = mu_http_query_get(req->query, "event_type", i, name, sizeof(name));
        if (n == MU_E_NOT_FOUND) {
            return;
        }
        if (n > 0) {
            mu_strings_add(out, name);
        }
    }
}

static void begin(struct mrt_request *rq)
{
    struct mu_http_header headers[MRT_HEADERS_MAX];
    struct mrt_header_text text;
    size_t n =
        mrt_headers(rq->m, rq->http, "text/event-stream;charset=UTF-8", &text, headers);
    headers[n++] = (struct mu_http_header){"Connection", "close"};
    rq->m->host->http_stream_begin(rq->x, 200, headers, n, false);
}

void mrt_events_stream(struct mrt_request *rq)
{
    struct mrt *m = rq->m;
    /* Like Marathon, answer 405 to a client that does not accept events. A browser that
     * opens the URL would otherwise load forever. */
    if (!mrt_accepts_events(rq->http)) {
        mrt_answer_message(m, rq->x, 405,
                           "This is a stream of events: ask for it with 'Accept: "
                           "text/event-stream'.");
        return;
    }
    if (!start_watching(m)) {
        mrt_answer_not_ready(m, rq->x, MU_E_NOT_LEADER);
        return;
    }
    struct mrt_stream *s = PLUG_NEW(struct mrt_stream);
    s->m = m;
    s->x = rq->x;
    s->viewer = rq->viewer;
    s->light = mrt_query_has(rq->http, "plan-format", "light");
    s->knows_muster = mrt_wants_own_members(rq->http);
    (void)snprintf(s->peer, sizeof(s->peer), "%s", rq->http->peer);
    read_types(rq->http, &s->types);
    begin(rq);
    s->next = m->streams;
    m->streams = s;
    m->host->http_on_close(s->x, on_client_gone, s);
    /* The stream is already in the list, because in Marathon the first event that a
     * subscriber gets is its own event_stream_attached. */
    deliver_about(m, "event_stream_attached", s->peer);
    sweep(m);
}

void mrt_events_publish(struct mrt *m, const char *name, const struct mu_buf *json)
{
    struct event e = {.name = name, .json = json};
    deliver(m, &e);
    if (m->streams != NULL) {
        sweep(m);
    }
}

void mrt_events_stop(struct mrt *m)
{
    end_all(m);
}
