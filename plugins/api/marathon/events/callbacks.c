/* See callbacks.h.
 *
 * Each URL has a queue of its own and one request at a time. So a receiver that is slow
 * or down does not delay the other receivers, and each receiver gets the events in order.
 * If a receiver cannot be reached, the event is sent again after 1, 2, 4, ... seconds. A
 * full queue drops its oldest events, because a client that comes back can read the
 * current state instead. */
#include "events/callbacks.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "events/event_json.h"
#include "kit/alloc.h"

enum {
    QUEUE_MAX = 1000,
    EVENT_MAX = 16 * 1024 * 1024,
    PAUSE_MIN_MS = 1000,
    PAUSE_MAX_MS = 300000,
};

struct text { /* one event, shared by all queues */
    uint32_t refs;
    size_t len;
    char json[];
};

struct receiver {
    struct receiver *next;
    struct mrt *m;
    char *url;
    struct mrt_tls_files tls;
    bool is_wanted; /* for drop_unwanted() */
    struct text *queue[QUEUE_MAX];
    size_t first, count;
    uint64_t dropped, pause_ms;
    /* The event that is being sent was dropped from the full queue. on_answer() must not
     * drop a second event when the request ends. */
    bool is_overtaken;
    struct mu_http_call *call;
    struct mu_timer *retry;
};

struct mrt_callbacks {
    struct mu_strings endpoints; /* of --http_endpoints */
    struct mrt_tls_files tls;
    uint64_t timeout_ms;
    struct mu_watch *watch;
    struct receiver *receivers;
};

/* ---- queues ---- */

static void text_unref(struct text *t)
{
    t->refs--;
    if (t->refs == 0) {
        free(t);
    }
}

static void drop_first(struct receiver *r)
{
    text_unref(r->queue[r->first]);
    r->first = (r->first + 1) % QUEUE_MAX;
    r->count--;
}

static void push(struct receiver *r, struct text *t)
{
    if (r->count == QUEUE_MAX) {
        drop_first(r);
        r->dropped++;
        r->is_overtaken = r->call != NULL;
    }
    t->refs++;
    r->queue[(r->first + r->count++) % QUEUE_MAX] = t;
}

/* ---- delivery ---- */

static void send_next(struct receiver *r);

static void on_retry(void *arg)
{
    struct receiver *r = arg;
    r->retry = NULL;
    send_next(r);
}

static void pause_after(struct receiver *r, const char *why)
{
    const struct mu_host *host = r->m->host;
    r->pause_ms = r->pause_ms == 0 ? PAUSE_MIN_MS : r->pause_ms * 2;
    r->pause_ms = r->pause_ms < PAUSE_MAX_MS ? r->pause_ms : PAUSE_MAX_MS;
    host->log(host, MU_WARN, "event not delivered to a URL, trying again",
              "url=%s reason=%s waiting_events=%zu dropped_events=%llu retry_in_ms=%llu",
              r->url, why, r->count, (unsigned long long)r->dropped,
              (unsigned long long)r->pause_ms);
    r->retry = host->timer_start(host, r->pause_ms, on_retry, r);
}

static void free_receiver(struct receiver *r)
{
    while (r->count > 0) {
        drop_first(r);
    }
    r->m->host->timer_cancel(r->m->host, r->retry);
    free(r->url);
    free(r);
}

/* Return true if the receiver was removed from the list. Such a receiver is freed when
 * its request has ended. */
static bool is_gone(const struct receiver *r)
{
    for (const struct receiver *x = r->m->callbacks->receivers; x != NULL; x = x->next) {
        if (x == r) {
            return false;
        }
    }
    return true;
}

static void on_answer(void *arg, const struct mu_http_answer *answer)
{
    struct receiver *r = arg;
    r->call = NULL;
    if (is_gone(r)) {
        struct mrt *m = r->m;
        free_receiver(r);
        plug_jobs_end(&m->unfinished);
        return;
    }
    bool is_overtaken = r->is_overtaken;
    r->is_overtaken = false;
    /* A 5xx may come from a proxy in front of a receiver that restarts, so it is treated
     * like a lost connection. */
    bool is_away = answer->status < 0 || answer->status >= 500;
    if (is_away) {
        pause_after(r, answer->status < 0 ? answer->error_text
                                          : mu_http_status_text(answer->status));
        return;
    }
    /* After any other status, the event is not sent again. A receiver that refuses an
     * event with 4xx would also refuse the retry. */
    r->pause_ms = 0;
    if (!is_overtaken) {
        drop_first(r);
    }
    send_next(r);
}

static void send_next(struct receiver *r)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                                    {"Accept", "application/json"}};
    struct mrt *m = r->m;
    struct mu_error err = {.text = ""};
    /* One request at a time keeps the events in order. */
    if (r->count == 0 || r->call != NULL || r->retry != NULL) {
        return;
    }
    const struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = "POST",
        .url = r->url,
        .headers = headers,
        .header_count = 2,
        .body = r->queue[r->first]->json,
        .body_len = r->queue[r->first]->len,
        .timeout_ms = m->callbacks->timeout_ms,
        .on_done = on_answer,
        .arg = r,
        .ca_file = r->tls.ca,
        .cert_file = r->tls.cert,
        .key_file = r->tls.key,
    };
    if (m->host->http_request(m->host, &ask, &r->call, &err) < 0) {
        r->call = NULL;
        pause_after(r, err.text);
    }
}

/* ---- the list of receivers ---- */

static struct receiver *find_receiver(struct mrt *m, const char *url)
{
    for (struct receiver *r = m->callbacks->receivers; r != NULL; r = r->next) {
        if (strcmp(r->url, url) == 0) {
            return r;
        }
    }
    return NULL;
}

static struct receiver *want(struct mrt *m, const char *url)
{
    struct receiver *r = find_receiver(m, url);
    if (r == NULL) {
        r = PLUG_NEW(struct receiver);
        r->m = m;
        r->url = plug_strdup(url);
        r->next = m->callbacks->receivers;
        m->callbacks->receivers = r;
    }
    /* refresh() marks all URLs that are wanted now. drop_unwanted() removes the unmarked
     * receivers, and clears the marks for the next time. */
    r->is_wanted = true;
    return r;
}

static void on_callback_row(void *arg, const void *row)
{
    const struct mu_callback_row *r = row;
    (void)want(arg, r->url);
}

/* Remove the receivers that want() has not marked since the last call of this
 * function. */
static void drop_unwanted(struct mrt *m)
{
    for (struct receiver **at = &m->callbacks->receivers; *at != NULL;) {
        struct receiver *r = *at;
        if (r->is_wanted) {
            r->is_wanted = false;
            at = &r->next;
            continue;
        }
        *at = r->next;
        if (r->call != NULL) {
            plug_jobs_begin(&m->unfinished);
            m->host->http_cancel(r->call); /* on_answer() frees r */
        } else {
            free_receiver(r);
        }
    }
}

/* Update the list of receivers from the flag and from the stored subscriptions. */
static void refresh(struct mrt *m)
{
    const struct mu_strings *endpoints = &m->callbacks->endpoints;
    for (size_t i = 0; i < endpoints->count; i++) {
        /* Clients choose the URLs of subscriptions, so those get no certificate. */
        want(m, endpoints->v[i])->tls = m->callbacks->tls;
    }
    (void)m->core->query(m->core, MU_Q_CALLBACKS, NULL, on_callback_row, m);
    drop_unwanted(m);
}

static void tell_all(struct mrt *m, const struct mu_buf *json)
{
    if (!mu_buf_ok(json)) {
        return; /* the event is larger than EVENT_MAX */
    }
    struct text *t = plug_alloc(sizeof(*t) + json->len);
    t->refs = 1;
    t->len = json->len;
    memcpy(t->json, json->data, json->len);
    for (struct receiver *r = m->callbacks->receivers; r != NULL; r = r->next) {
        push(r, t);
        send_next(r);
    }
    text_unref(t);
}

static void on_event(void *arg, const struct mu_event *ev)
{
    struct mrt *m = arg;
    if (ev->type == MU_EV_LEADERSHIP_LOST) {
        drop_unwanted(m); /* none is marked, so this removes all receivers */
        return;
    }
    if (mrt_event_name(ev->type) == NULL || mrt_event_is_rare(ev->type)) {
        return;
    }
    /* The subscriptions may have changed since the last event. */
    refresh(m);
    if (m->callbacks->receivers == NULL) {
        return;
    }
    struct mu_buf json;
    struct mu_jw w;
    mu_buf_init(&json, EVENT_MAX);
    mu_jw_init(&w, &json);
    mrt_event_write(&w, ev, false);
    tell_all(m, &json);
    mu_buf_release(&json);
}

/* ---- life cycle ---- */

void mrt_callbacks_create(struct mrt *m,
                          const char *const *endpoints,
                          size_t count,
                          const struct mrt_tls_files *tls,
                          uint64_t timeout_ms)
{
    m->callbacks = PLUG_NEW(struct mrt_callbacks);
    m->callbacks->tls = *tls;
    m->callbacks->timeout_ms = timeout_ms;
    for (size_t i = 0; i < count; i++) {
        mu_strings_add(&m->callbacks->endpoints, endpoints[i]);
    }
}

void mrt_callbacks_start(struct mrt *m)
{
    if (m->callbacks != NULL) {
        m->callbacks->watch = m->core->watch(m->core, on_event, m);
    }
}

void mrt_callbacks_stop(struct mrt *m)
{
    if (m->callbacks == NULL) {
        return;
    }
    struct mu_watch *watch = m->callbacks->watch;
    m->callbacks->watch = NULL;
    if (watch != NULL) {
        m->core->unwatch(watch);
    }
    drop_unwanted(m);
}

void mrt_callbacks_destroy(struct mrt *m)
{
    if (m->callbacks != NULL) {
        mu_strings_release(&m->callbacks->endpoints);
        free(m->callbacks);
    }
}

const struct mu_strings *mrt_callbacks_endpoints(const struct mrt *m)
{
    return m->callbacks == NULL ? NULL : &m->callbacks->endpoints;
}

/* The list of receivers is refreshed first, so that a new subscriber gets the event
 * too. */
void mrt_callbacks_publish(struct mrt *m, const struct mu_buf *json)
{
    refresh(m);
    tell_all(m, json);
}
