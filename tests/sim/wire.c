/* See wire.h. The address of master k is "k:5050". */
#include "wire.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "codec/message_json.h"

#define RESEND_MS 500u

struct mu_timer {
    uint64_t id;
    const struct wire_node *node;
    mu_cb cb;
    void *arg;
};

static const struct wire_node *node_of(const struct mu_host *h)
{
    return (const struct wire_node *)h;
}

/* ---- timers ---- */

static void timer_cancel(const struct mu_host *h, struct mu_timer *t)
{
    struct wire *w = node_of(h)->wire;
    for (size_t i = 0; t != NULL && i < w->timers.count; i++) {
        if (w->timers.v[i] == t) {
            MU_VEC_REMOVE(&w->timers, i);
            break;
        }
    }
    free(t);
}

static struct mu_timer *find_timer(const struct wire *w, uint64_t id)
{
    for (size_t i = 0; i < w->timers.count; i++) {
        if (w->timers.v[i]->id == id) {
            return w->timers.v[i];
        }
    }
    return NULL;
}

static void on_timer(struct sim *s, struct event *e)
{
    struct mu_timer *t = find_timer(s->wire, e->number);
    /* The end of a lease may cancel the timer, so look for it again. */
    if (t != NULL && t->node->is_master) {
        t = sim_master_runs(s, e) ? find_timer(s->wire, e->number) : NULL;
    }
    if (t != NULL) {
        const struct mu_timer due = *t;
        timer_cancel(&t->node->host, t);
        due.cb(due.arg);
    }
}

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    const struct wire_node *n = node_of(h);
    struct mu_timer *t = MU_NEW(struct mu_timer);
    *t = (struct mu_timer){++n->wire->last_id, n, cb, arg};
    MU_VEC_PUSH(&n->wire->timers, t);
    (n->is_master ? sim_master_later : sim_agent_later)(n->wire->sim, n->index, delay_ms,
                                                        "timer", on_timer)
        ->number = t->id;
    return t;
}

/* ---- connections ---- */

bool wire_is_blocked(const struct sim *s, size_t i, size_t k)
{
    return s->agents[i].silent_until > s->now.mono_ms || sim_is_cut(s, k) ||
           sim_apart(s, k, SIM_AGENT(i));
}

static void stream_free(struct mu_stream *c)
{
    mu_buf_release(&c->up.bytes);
    mu_buf_release(&c->down.bytes);
    mu_buf_release(&c->x.text);
    free(c);
}

/* This also frees the connections whose ends are both closed. So call it only at the
 * beginning of an event, when no caller holds one of them. */
static struct mu_stream *find_stream(struct wire *w, uint64_t id)
{
    struct mu_stream *found = NULL;
    for (size_t i = w->streams.count; i-- > 0;) {
        struct mu_stream *c = w->streams.v[i];
        if (c->events == NULL && !c->x.is_open) {
            MU_VEC_REMOVE(&w->streams, i);
            stream_free(c);
        } else if (c->id == id) {
            found = c;
        }
    }
    return found;
}

static struct mu_stream *stream_create(struct wire *w, size_t i, size_t k)
{
    struct mu_stream *c = MU_NEW(struct mu_stream);
    *c = (struct mu_stream){.wire = w, .id = ++w->last_id, .agent = i, .master = k};
    c->x.stream = c;
    c->up.bytes.max = c->down.bytes.max = c->x.text.max = 4 * (size_t)MU_MESSAGE_MAX;
    MU_VEC_PUSH(&w->streams, c);
    return c;
}

static void on_up(struct sim *s, struct event *e);
static void on_down(struct sim *s, struct event *e);

static void schedule(struct mu_stream *c, struct wire_lane *lane, uint64_t delay_ms)
{
    struct sim *s = c->wire->sim;
    if (!lane->is_scheduled) {
        lane->is_scheduled = true;
        (lane == &c->up ? sim_master_later(s, c->master, delay_ms, "up", on_up)
                        : sim_later(s, delay_ms, "down", on_down))
            ->number = c->id;
    }
}

static void put(struct mu_stream *c, struct wire_lane *lane, const void *data, size_t len)
{
    struct sim *s = c->wire->sim;
    if (c->agent != AGENTS_MAX && sim_chance(s, s->faults.cut)) {
        sim_agent_cut(s, c->agent);
    }
    if (!c->is_broken && !lane->ends) {
        (void)mu_buf_append(&lane->bytes, data, len);
        schedule(c, lane, sim_rand(s, 0, 20));
    }
}

static void end_lane(struct mu_stream *c, struct wire_lane *lane, uint64_t most_ms)
{
    lane->ends = true;
    schedule(c, lane, sim_rand(c->wire->sim, 0, most_ms));
}

/* Returns false if a partition holds the lane back. */
static bool arrives(struct mu_stream *c, struct wire_lane *lane)
{
    lane->is_scheduled = false;
    if (c->agent != AGENTS_MAX && !c->is_broken &&
        wire_is_blocked(c->wire->sim, c->agent, c->master)) {
        schedule(c, lane, RESEND_MS);
        return false;
    }
    return true;
}

void wire_cut(struct wire *w, size_t i)
{
    for (size_t k = 0; k < w->streams.count; k++) {
        struct mu_stream *c = w->streams.v[k];
        if (c->agent == i && !c->is_broken) {
            c->is_broken = true;
            mu_buf_clear(&c->up.bytes);
            mu_buf_clear(&c->down.bytes);
            end_lane(c, &c->up, 500);
            end_lane(c, &c->down, 500);
        }
    }
}

/* ---- the agent's end ---- */

static void tell_closed(struct mu_stream *c, int status)
{
    mu_steal(&c->events)->closed(c->arg, status, "the connection has ended");
}

static void on_down(struct sim *s, struct event *e)
{
    struct mu_stream *c = find_stream(s->wire, e->number);
    if (c == NULL || !arrives(c, &c->down)) {
        return;
    }
    size_t len = c->down.bytes.len;
    mu_auto_free char *bytes = mu_buf_take(&c->down.bytes);
    if (c->events != NULL && len > 0) {
        c->events->data(c->arg, bytes, len);
    }
    if (c->events != NULL && c->down.ends) {
        tell_closed(c, c->is_broken ? -ECONNRESET : 0);
    }
    mu_cb drained = c->x.drain_cb;
    c->x.drain_cb = NULL;
    if (c->x.is_open && drained != NULL) {
        drained(c->x.drain_arg);
    }
}

static void on_dialed(struct sim *s, struct event *e)
{
    struct mu_stream *c = find_stream(s->wire, e->number);
    if (c == NULL || c->events == NULL) {
        return;
    }
    if (e->status < 0 || !s->masters[c->master].up) {
        tell_closed(c, e->status < 0 ? e->status : -ECONNREFUSED);
    } else if (!c->is_broken) {
        c->x.is_open = true; /* the kernel accepts even for a frozen process */
        c->events->opened(c->arg);
    }
}

static int stream_connect(const struct mu_host *h,
                          const char *address,
                          uint64_t timeout_ms,
                          const struct mu_stream_events *events,
                          void *arg,
                          struct mu_stream **out,
                          struct mu_error *err)
{
    (void)err;
    const struct wire_node *n = node_of(h);
    struct sim *s = n->wire->sim;
    struct mu_stream *c = stream_create(n->wire, n->index, strtoul(address, NULL, 10));
    c->events = events;
    c->arg = arg;
    bool is_lost = wire_is_blocked(s, c->agent, c->master);
    struct event *e =
        sim_later(s, is_lost ? timeout_ms : sim_rand(s, 0, 20), "dialed", on_dialed);
    e->number = c->id;
    e->status = is_lost ? -ETIMEDOUT : 0;
    *out = c;
    return 0;
}

static int stream_write(struct mu_stream *c, const void *data, size_t len)
{
    struct sim *s = c->wire->sim;
    c->wire->on_request(s, c, data);
    /* A report can wait in the leader's queue, so it is old when it is read. */
    if (strstr(data, "Mesos-Stream-Id") == NULL && sim_chance(s, 200000)) {
        schedule(c, &c->up, sim_rand(s, 0, 1000));
    }
    put(c, &c->up, data, len);
    return 0;
}

static void stream_close(struct mu_stream *c)
{
    c->events = NULL;
    end_lane(c, &c->up, 20);
}

/* ---- the master's end ---- */

/* A client sends one request at a time, so `text` is exactly one request. */
static void handle(struct mu_stream *c, struct mu_buf *text)
{
    const struct wire_node *n = &c->wire->masters[c->master];
    struct mu_http_exchange *x = &c->x;
    mu_buf_clear(&x->text);
    (void)mu_buf_append(&x->text, text->data, text->len);
    mu_buf_clear(text);
    x->request = (struct mu_http_request){.headers = x->headers};
    char *line = strstr(x->text.data, "\r\n") + 2;
    while (line[0] != '\r') {
        char *colon = strchr(line, ':'), *end = strstr(line, "\r\n");
        *colon = *end = '\0';
        if (!n->hides_knocks || strcmp(line, "Muster-Tasks") != 0) {
            MU_ASSERT(x->request.header_count < MU_COUNT_OF(x->headers));
            x->headers[x->request.header_count++] =
                (struct mu_http_header){line, colon + 2};
        }
        line = end + 2;
    }
    x->request.body = line + 2;
    x->request.body_len = x->text.len - (size_t)(x->request.body - x->text.data);
    x->is_knock = x->request.body_len == 0;
    x->asked = ++c->wire->last_id;
    n->route.handler(n->route.arg, x, &x->request);
}

static void on_up(struct sim *s, struct event *e)
{
    if (!sim_master_runs(s, e)) {
        return;
    }
    struct mu_stream *c = find_stream(s->wire, e->number);
    if (c == NULL || !arrives(c, &c->up)) {
        return;
    }
    if (c->x.is_open && c->up.bytes.len > 0) {
        handle(c, &c->up.bytes);
    }
    if (c->x.is_open && c->up.ends) {
        c->x.is_open = c->x.is_knock = false;
        if (c->x.closed_cb != NULL) {
            c->x.closed_cb(c->x.closed_arg);
        }
    }
}

void wire_crowd_knock(struct wire *w, size_t k)
{
    static const char knock[] = "POST / HTTP/1.1\r\nMuster-Tasks: 8000\r\n\r\n";
    struct mu_stream *c = stream_create(w, AGENTS_MAX, k);
    c->x.is_open = true;
    put(c, &c->up, knock, strlen(knock));
}

static int stream_send(struct mu_http_exchange *x, const void *data, size_t len)
{
    if (x->is_open) {
        put(x->stream, &x->stream->down, data, len);
    }
    return 0;
}

/* Without a body, the answer lasts until the connection ends. */
static void send_head(struct mu_http_exchange *x,
                      int status,
                      const struct mu_http_header *headers,
                      size_t count,
                      const struct mu_slice *body)
{
    MU_AUTO_BUF(out, 65536);
    (void)mu_buf_printf(&out, "HTTP/1.1 %d Status\r\n", status);
    for (size_t i = 0; i < count; i++) {
        (void)mu_buf_printf(&out, "%s: %s\r\n", headers[i].name, headers[i].value);
    }
    if (body != NULL) {
        (void)mu_buf_printf(&out, "Content-Length: %zu\r\n\r\n%.*s", body->len,
                            (int)body->len,
                            body->len > 0 ? (const char *)body->data : "");
    } else {
        (void)mu_buf_puts(&out, "\r\n");
    }
    (void)stream_send(x, out.data, out.len);
}

static void reply(struct mu_http_exchange *x,
                  int status,
                  const struct mu_http_header *headers,
                  size_t count,
                  const void *body,
                  size_t len)
{
    struct mu_stream *c = x->stream;
    if (x->is_knock) {
        x->is_knock = false;
        c->wire->on_knock_answered(c->wire->sim, c, status);
    }
    x->closed_cb = NULL;
    x->is_open = x->is_open && c->agent != AGENTS_MAX;
    send_head(x, status, headers, count, &(struct mu_slice){body, len});
}

static void stream_begin(struct mu_http_exchange *x,
                         int status,
                         const struct mu_http_header *headers,
                         size_t count,
                         bool bounded)
{
    (void)bounded;
    x->stream->wire->answered = x->stream;
    send_head(x, status, headers, count, NULL);
}

static void stream_drain(struct mu_http_exchange *x, size_t low, mu_cb cb, void *arg)
{
    (void)low;
    x->drain_cb = cb;
    x->drain_arg = arg;
    schedule(x->stream, &x->stream->down, 1);
}

static void stream_end(struct mu_http_exchange *x)
{
    x->is_open = x->is_knock = false;
    end_lane(x->stream, &x->stream->down, 20);
}

static void on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg)
{
    x->closed_cb = cb;
    x->closed_arg = arg;
}

static int
serve(const struct mu_host *h, const struct mu_http_route *route, struct mu_error *err)
{
    (void)err;
    node_of(h)->wire->masters[node_of(h)->index].route = *route;
    return 0;
}

/* ---- the host ---- */

static uint64_t now_ms(const struct mu_host *h)
{
    return node_of(h)->wire->sim->now.mono_ms;
}

static uint64_t random_number(const struct mu_host *h)
{
    return sim_rand(node_of(h)->wire->sim, 0, UINT64_MAX - 1);
}

/* The link logs only messages that it cannot read or send. */
static void
log_line(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)level, (void)fmt;
    sim_fail(node_of(h)->wire->sim, "%s", message);
}

static const char *no_authorization(const struct mu_host *h)
{
    (void)h;
    return NULL;
}

static void begin_work(const struct mu_host *h, const char *what)
{
    (void)h, (void)what;
}

static bool has_no_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

void wire_init(struct wire *w, struct sim *s)
{
    static const struct mu_host host = {
        .log = log_line,
        .now_ms = now_ms,
        .random = random_number,
        .timer_start = timer_start,
        .timer_cancel = timer_cancel,
        .http_serve = serve,
        .http_reply = reply,
        .http_stream_begin = stream_begin,
        .http_stream_write = stream_send,
        .http_stream_drain = stream_drain,
        .http_stream_end = stream_end,
        .http_on_close = on_close,
        .stream_connect = stream_connect,
        .stream_write = stream_write,
        .stream_close = stream_close,
        .member_authorization = no_authorization,
        .begin_work = begin_work,
        .has_time = has_no_time,
    };
    w->sim = s;
    for (size_t i = 0; i < AGENTS_MAX; i++) {
        w->agents[i] = (struct wire_node){.host = host, .wire = w, .index = i};
    }
    for (size_t k = 0; k < MASTERS_MAX; k++) {
        w->masters[k] =
            (struct wire_node){.host = host, .wire = w, .is_master = true, .index = k};
    }
}

void wire_node_died(struct wire_node *n)
{
    struct wire *w = n->wire;
    for (size_t i = 0; n->is_master && i < w->streams.count; i++) {
        struct mu_stream *c = w->streams.v[i];
        if (c->master == n->index) {
            c->up.is_scheduled = false; /* that event has ended with the process */
            if (c->x.is_open) {
                stream_end(&c->x);
            }
        }
    }
    for (size_t i = 0; i < w->timers.count; i++) {
        if (w->timers.v[i]->node == n) {
            w->timers.v[i]->id = 0; /* no event finds it, but it can be cancelled */
        }
    }
}

void wire_release(struct wire *w)
{
    for (size_t i = 0; i < w->timers.count; i++) {
        free(w->timers.v[i]);
    }
    for (size_t i = 0; i < w->streams.count; i++) {
        stream_free(w->streams.v[i]);
    }
    free(w->timers.v);
    free(w->streams.v);
}
