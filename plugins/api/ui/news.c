/* See news.h. */
#include "news.h"

#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>
#include <muster/json_writer.h>

#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/list.h"
#include "rights/viewer.h"
#include "views/absence.h"
#include "websocket.h"

enum {
    /* After an event, wait this long for further events, and send all in one message. */
    COLLECT_MS = 200,
    /* Every message makes all pages send requests, so at most one message is sent in this
     * time. */
    PACE_MS = 1000,
    PING_MS = 30 * 1000,
    /* A host that falls silent makes no event, so look for such hosts this often. */
    ABSENCE_MS = 2000,
    PAGES_MAX = 1000,
    /* A message names at most this many apps. If more have changed, it names no apps, and
     * the page reads all apps again. */
    APPS_MAX = 100,
    TEXT_MAX = 256 * 1024,
};

struct reader {
    struct reader *next;
    struct news *news;
    struct plug_viewer viewer;
    /* The viewer's own copy of the user name, because a socket outlives its request. */
    char *principal;
    struct websocket *socket;
};

struct news {
    const struct mu_host *host;
    const struct mu_core *core;
    struct mu_watch *watch; /* NULL: no page is open */
    struct mu_timer *collecting, *ping, *looking;
    uint64_t absence; /* the last plug_absence_stamp() */
    struct reader *readers;
    size_t reader_count;
    uint64_t sent_ms; /* the time of the last message */
    /* The changes since the last message. */
    struct mu_strings apps;
    bool has_deployments;
    bool has_hosts; /* a host has gone or returned, which may change every answer */
};

static void free_reader(struct reader *r)
{
    free(r->principal);
    free(r);
}

/* ---- messages ---- */

static void send_to(struct reader *r, const struct mu_buf *text)
{
    /* A page that reads too slowly misses news. That does no harm, because a page also
     * reads everything again from time to time. */
    if (websocket_unsent(r->socket) < MU_STREAM_LOW_BYTES) {
        websocket_send_text(r->socket, mu_buf_str(text), text->len);
    }
}

/* Write the news that the viewer may see. Returns false if the viewer may see none of the
 * changes. */
static bool
write_news(const struct news *n, const struct plug_viewer *v, struct mu_buf *out)
{
    struct mu_jw w;
    size_t visible = 0;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    plug_kv_object(&w, "changed");
    /* If the message lists no apps, the page must assume that all have changed. */
    if (!n->has_hosts && n->apps.count > 0 && n->apps.count <= APPS_MAX) {
        plug_kv_array(&w, "apps");
        for (size_t i = 0; i < n->apps.count; i++) {
            if (v->sees_apps || plug_may(v, MU_ACTION_VIEW_APPS, n->apps.v[i])) {
                mu_jw_string(&w, n->apps.v[i]);
                visible++;
            }
        }
        mu_jw_array_end(&w);
    }
    mu_jw_kv_bool(&w, "deployments", n->has_deployments || n->has_hosts);
    mu_jw_object_end(&w);
    mu_jw_object_end(&w);
    return v->sees_apps || visible > 0 || n->has_hosts || n->apps.count > APPS_MAX;
}

static void send_to_all(const struct news *n)
{
    struct plug_viewer everybody;
    struct mu_buf all;
    plug_viewer_init_all(&everybody, n->host, n->core);
    mu_buf_init(&all, TEXT_MAX);
    (void)write_news(n, &everybody, &all);
    for (struct reader *r = n->readers; r != NULL; r = r->next) {
        if (r->viewer.sees_apps) {
            send_to(r, &all);
            continue;
        }
        struct mu_buf part;
        mu_buf_init(&part, TEXT_MAX);
        if (write_news(n, &r->viewer, &part)) {
            send_to(r, &part);
        }
        mu_buf_release(&part);
    }
    mu_buf_release(&all);
}

static void on_collected(void *arg)
{
    struct news *n = arg;
    n->collecting = NULL;
    n->sent_ms = n->host->now_ms(n->host);
    send_to_all(n);
    mu_strings_release(&n->apps);
    n->has_deployments = n->has_hosts = false;
}

static void note_app(struct news *n, const char *id)
{
    bool is_known = id == NULL || n->apps.count > APPS_MAX;
    for (size_t i = 0; i < n->apps.count && !is_known; i++) {
        is_known = strcmp(n->apps.v[i], id) == 0;
    }
    if (!is_known) {
        mu_strings_add(&n->apps, id);
    }
}

/* ---- the watch ---- */

static void stop_watching(struct news *n)
{
    struct mu_watch *watch = n->watch;
    n->watch = NULL;
    if (watch != NULL) {
        n->core->unwatch(watch);
    }
    n->host->timer_cancel(n->host, n->collecting);
    n->host->timer_cancel(n->host, n->ping);
    n->host->timer_cancel(n->host, n->looking);
    n->collecting = n->ping = n->looking = NULL;
    mu_strings_release(&n->apps);
}

static void close_all(struct news *n, const char *reason)
{
    while (n->readers != NULL) {
        struct reader *r = n->readers;
        n->readers = r->next;
        websocket_close(r->socket, WEBSOCKET_GOING_AWAY, reason);
        free_reader(r);
    }
    n->reader_count = 0;
    stop_watching(n);
}

static void on_event(void *arg, const struct mu_event *ev)
{
    struct news *n = arg;
    if (ev->type == MU_EV_LEADERSHIP_LOST) {
        close_all(n, "another master leads");
        return;
    }
    note_app(n, ev->app_id);
    note_app(n, ev->app != NULL ? ev->app->id : NULL);
    note_app(n, ev->task != NULL ? ev->task->app_id : NULL);
    for (size_t i = 0; ev->deployment != NULL && i < ev->deployment->affected_count;
         i++) {
        note_app(n, ev->deployment->affected[i]);
    }
    n->has_deployments = n->has_deployments || ev->deployment != NULL;
    if (n->collecting == NULL) {
        uint64_t since_ms = n->host->now_ms(n->host) - n->sent_ms;
        bool is_early = n->sent_ms != 0 && since_ms < PACE_MS - COLLECT_MS;
        uint64_t delay_ms = is_early ? PACE_MS - since_ms : COLLECT_MS;
        n->collecting = n->host->timer_start(n->host, delay_ms, on_collected, n);
    }
}

static void on_ping(void *arg)
{
    struct news *n = arg;
    for (struct reader *r = n->readers; r != NULL; r = r->next) {
        websocket_ping(r->socket);
    }
    n->ping = n->host->timer_start(n->host, PING_MS, on_ping, n);
}

static void look_for_absence(void *arg)
{
    struct news *n = arg;
    uint64_t absence = plug_absence_stamp(n->core);
    n->has_hosts = n->has_hosts || absence != n->absence;
    n->absence = absence;
    if (n->has_hosts && n->collecting == NULL) {
        n->collecting = n->host->timer_start(n->host, COLLECT_MS, on_collected, n);
    }
    n->looking = n->host->timer_start(n->host, ABSENCE_MS, look_for_absence, n);
}

static bool start_watching(struct news *n)
{
    if (n->watch == NULL) {
        n->watch = n->core->watch(n->core, on_event, n);
    }
    if (n->watch != NULL && n->ping == NULL) {
        n->ping = n->host->timer_start(n->host, PING_MS, on_ping, n);
        n->looking = n->host->timer_start(n->host, ABSENCE_MS, look_for_absence, n);
    }
    return n->watch != NULL;
}

/* ---- pages ---- */

static void on_message(void *arg, const void *data, size_t len)
{
    (void)arg; /* messages from pages are ignored */
    (void)data;
    (void)len;
}

static void on_closed(void *arg)
{
    struct reader *r = arg;
    struct news *n = r->news;
    PLUG_UNLINK(&n->readers, r);
    free_reader(r);
    n->reader_count--;
    if (n->readers == NULL) {
        stop_watching(n);
    }
}

void news_on_request(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req)
{
    static const struct websocket_events events = {.message = on_message,
                                                   .closed = on_closed};
    static const struct mu_http_header headers[] = {{"Content-Type", "text/plain"}};
    static const char text[] = "This master cannot send live updates at the moment.\n";
    struct news *n = arg;
    if (n->reader_count >= PAGES_MAX || !start_watching(n)) {
        n->host->http_reply(x, 503, headers, 1, text, sizeof(text) - 1);
        return;
    }
    struct reader *r = PLUG_NEW(struct reader);
    r->news = n;
    plug_viewer_init(&r->viewer, n->host, n->core, req);
    r->viewer.principal = r->principal = plug_strdup(req->principal);
    r->socket = websocket_accept(n->host, x, req, &events, r);
    if (r->socket == NULL) {
        free_reader(r);
        if (n->readers == NULL) {
            stop_watching(n);
        }
        return;
    }
    r->next = n->readers;
    n->readers = r;
    n->reader_count++;
}

/* ---- life cycle ---- */

struct news *news_create(const struct mu_host *host)
{
    struct news *n = PLUG_NEW(struct news);
    n->host = host;
    return n;
}

void news_attach(struct news *n, const struct mu_core *core)
{
    n->core = core;
}

void news_stop(struct news *n)
{
    close_all(n, "this master is stopping");
}

void news_destroy(struct news *n)
{
    free(n);
}
