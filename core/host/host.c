/* See host.h. Each plugin gets a view: a struct mu_host whose impl points to the plugin's
 * name and to the shared host. The functions assert that they run on the loop thread,
 * except for log and the two clocks. */
#include "host/host.h"

#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include <uv.h>

#include <muster/fields.h>
#include <muster/problems.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/log_fields.h"
#include "base/parse.h"
#include "base/vec.h"
#include "host/timers.h"
#include "host/workers.h"
#include "http/byte_dial.h"
#include "http/http_client.h"
#include "http/http_exchange.h"
#include "http/http_gate.h"
#include "http/http_handover.h"
#include "http/http_server.h"
#include "journal/journal.h"
#include "system/clock.h"
#include "system/log_sinks.h"
#include "system/metric_table.h"
#include "system/turns.h"

/* ---- inboxes ---- */

/* The inbox: other threads use it to hand messages to the loop thread.
 *
 * It consists of a list with a mutex and one uv_async handle. libuv may merge several
 * wake-ups into one, so the callback takes items until its slice is over, and then wakes
 * itself. Items arrive in the order in which they were posted.
 *
 * Any thread may post. Only the loop thread opens and closes. The poster allocates an
 * item, the receiver (or drop_cb) frees it. An item that is posted after close, but
 * before the closed callback, goes to drop_cb. The owner must ensure that no thread posts
 * after the closed callback, because the inbox is freed by then.
 *
 * The lock is held only to change the list and to send the wake-up, never
 * during a callback. The wake-up is sent under the lock, so that the handle cannot be
 * closed at the same time. */

#define INBOX_MAGIC 0x494e4258u

struct mu_inbox {
    uint32_t magic;
    bool closing; /* guarded by lock */
    const char *owner;
    uv_async_t async;
    uv_mutex_t lock;
    struct mu_inbox_item *head, **tail; /* guarded by lock */
    mu_inbox_cb cb;
    mu_inbox_cb drop_cb;
    void *arg;
    mu_cb closed_cb;
    void *closed_arg;
};

static struct mu_inbox_item *take_first(struct mu_inbox *in)
{
    uv_mutex_lock(&in->lock);
    struct mu_inbox_item *item = in->head;
    if (item != NULL) {
        in->head = mu_steal(&item->next);
        in->tail = in->head == NULL ? &in->head : in->tail;
    }
    uv_mutex_unlock(&in->lock);
    return item;
}

static void on_async(uv_async_t *async)
{
    struct mu_inbox *in = async->data;
    struct mu_inbox_item *item;
    turn_begin_work(in->owner);
    /* Only this thread writes `closing`. */
    while (!in->closing && (item = take_first(in)) != NULL) {
        TURN_CALL(in->cb, in->cb(in->arg, item));
        if (!in->closing && !turn_has_time()) {
            (void)uv_async_send(async); /* cannot fail for a uv_async handle */
            return;
        }
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct mu_inbox *in = handle->data;
    for (struct mu_inbox_item *item; (item = take_first(in)) != NULL;) {
        if (in->drop_cb != NULL) {
            in->drop_cb(in->arg, item);
        }
    }
    uv_mutex_destroy(&in->lock);
    mu_cb cb = in->closed_cb;
    void *arg = in->closed_arg;
    in->magic = 0;
    free(in);
    if (cb != NULL) {
        cb(arg);
    }
}

static void rt_inbox_post(struct mu_inbox *in, struct mu_inbox_item *item)
{
    MU_ASSERT(in->magic == INBOX_MAGIC);
    item->next = NULL;
    uv_mutex_lock(&in->lock);
    *in->tail = item;
    in->tail = &item->next;
    /* After the close, the handle must not be used. on_closed() drops the item. */
    if (!in->closing) {
        (void)uv_async_send(&in->async); /* cannot fail for a uv_async handle */
    }
    uv_mutex_unlock(&in->lock);
}

/* closed_cb runs from the loop after the last drop_cb. The inbox is already freed then.
 * closed_cb may be NULL. */
static void rt_inbox_close(struct mu_inbox *in, mu_cb closed_cb, void *arg)
{
    MU_ASSERT(in->magic == INBOX_MAGIC);
    uv_mutex_lock(&in->lock);
    MU_ASSERT(!in->closing);
    in->closing = true;
    uv_mutex_unlock(&in->lock);
    in->closed_cb = closed_cb;
    in->closed_arg = arg;
    uv_close((uv_handle_t *)&in->async, on_closed);
}

/* ---- the host ---- */

#define HOST_MAGIC 0x484f5354u
#define RANDOM_POOL 64 /* random numbers per system call */
/* See struct byte_streams. */
#define SEND_TIMEOUT_MS 60000

/* The struct mu_host that one plugin gets, and the plugin's name for its log lines. */
struct view {
    struct mu_host table;
    struct rt_host *host;
    char *plugin; /* NULL: the core */
    struct view *next;
};

/* A call of work() that has not ended. */
struct work {
    struct rt_host *host;
    const char *owner;
    mu_cb work, done;
    void *arg;
};

/* A table that find_interface() gives. */
struct offer {
    const char *name, *by;
    const void *table;
    void *instance;
};

struct rt_host {
    uint32_t magic;
    struct uv_loop_s *loop;
    uv_thread_t thread;
    char *work_dir;
    char *master_address;
    struct rt_access access;
    rt_task_writer write_task; /* NULL: none */
    uint64_t descriptors_soft, descriptors_hard;
    struct rt_log log;
    void (*on_failed)(void *arg, const char *plugin, const struct mu_error *err);
    void *arg;
    struct rt_timers *timers;
    struct metric_table metrics;
    void (*metrics_source)(void *arg); /* NULL: none */
    void *metrics_source_arg;
    struct http_server *server;  /* NULL: no HTTP */
    struct http_client *client;  /* NULL: not needed yet */
    struct byte_streams streams; /* connections to other members of the cluster */
    bool checks_servers;
    uint8_t master_ports[(UINT16_MAX + 1) / 8]; /* one bit for each port */
    struct view *views;                         /* the core's view is the last */
    MU_VEC(struct offer) offers;
    uint64_t random_pool[RANDOM_POOL];
    size_t random_left;
    struct workers *workers; /* NULL: not needed yet */
    size_t works;            /* in flight */
    mu_cb idle_cb;           /* for rt_host_wait_for_work(); NULL: nobody waits */
    void *idle_arg;
    bool closing, timers_closed;
    mu_cb closed_cb;
    void *closed_arg;
};

static const struct view *view_of(const struct mu_host *h)
{
    const struct view *v = h->impl;
    MU_ASSERT(v->host->magic == HOST_MAGIC);
    return v;
}

static struct rt_host *host_of(const struct mu_host *h)
{
    struct rt_host *host = view_of(h)->host;
    uv_thread_t self = uv_thread_self();
    MU_ASSERT(uv_thread_equal(&self, &host->thread) != 0);
    return host;
}

static void
host_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    const struct view *v = view_of(h); /* this also works on other threads */
    va_list ap;
    va_start(ap, fmt);
    rt_log_write(&v->host->log, v->plugin, level, message, fmt, ap);
    va_end(ap);
}

static uint64_t host_now_ms(const struct mu_host *h)
{
    (void)h;
    return rt_clock_now_ms();
}

static int64_t host_wall_ms(const struct mu_host *h)
{
    (void)h;
    return rt_clock_wall_ms();
}

static uint64_t host_random(const struct mu_host *h)
{
    struct rt_host *host = host_of(h);
    if (host->random_left == 0) {
        /* getrandom() can block only early in the system's boot, and does not fail for so
         * few bytes. */
        ssize_t n = getrandom(host->random_pool, sizeof(host->random_pool), 0);
        MU_ASSERT(n == (ssize_t)sizeof(host->random_pool));
        host->random_left = RANDOM_POOL;
    }
    return host->random_pool[--host->random_left];
}

static struct uv_loop_s *host_loop(const struct mu_host *h)
{
    return host_of(h)->loop;
}

static void host_failed(const struct mu_host *h, const struct mu_error *err)
{
    struct rt_host *host = host_of(h);
    const char *plugin = view_of(h)->plugin;
    h->log(h, MU_ERROR, "cannot go on", "reason=%s", err->text);
    MU_ASSERT(host->on_failed != NULL);
    /* The plugin is still on the stack, so on_failed() only records the failure. */
    host->on_failed(host->arg, plugin, err);
}

static void host_begin_work(const struct mu_host *h, const char *what)
{
    (void)h;
    turn_begin_work(what);
}

static bool host_has_time(const struct mu_host *h)
{
    (void)h;
    return turn_has_time();
}

static const char *owner_of(const struct mu_host *h)
{
    return view_of(h)->plugin != NULL ? view_of(h)->plugin : "core";
}

static struct mu_timer *
host_timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    return rt_timers_start(host_of(h)->timers, delay_ms, owner_of(h), cb, arg);
}

static void host_timer_cancel(const struct mu_host *h, struct mu_timer *t)
{
    rt_timers_cancel(host_of(h)->timers, t);
}

/* Returns NULL if the loop cannot create a handle (no file descriptor is left). drop_cb
 * gets each item that is left at close. If drop_cb is NULL, these items are not freed. */
static struct mu_inbox *
host_inbox_open(const struct mu_host *h, mu_inbox_cb cb, mu_inbox_cb drop_cb, void *arg)
{
    struct mu_inbox *in = MU_NEW(struct mu_inbox);
    in->magic = INBOX_MAGIC;
    in->tail = &in->head;
    in->owner = owner_of(h);
    in->cb = cb;
    in->drop_cb = drop_cb;
    in->arg = arg;
    if (uv_mutex_init(&in->lock) != 0) {
        free(in);
        return NULL;
    }
    if (uv_async_init(host_of(h)->loop, &in->async, on_async) != 0) {
        uv_mutex_destroy(&in->lock);
        free(in);
        return NULL;
    }
    in->async.data = in;
    return in;
}

static void maybe_idle(void *arg)
{
    struct rt_host *host = arg;
    mu_cb cb = host->idle_cb;
    if (host->works == 0 && cb != NULL) {
        host->idle_cb = NULL;
        cb(host->idle_arg);
    }
}

static void on_work(void *arg)
{
    struct work *w = arg;
    w->work(w->arg);
}

static void maybe_closed(void *rt_host);

static void on_work_done(void *arg)
{
    struct work *w = arg;
    struct rt_host *host = w->host;
    mu_cb done = w->done;
    void *done_arg = w->arg;
    turn_begin_work(w->owner);
    free(w);
    /* Decrement host->works only after done() has returned, because done() may still use
     * the host. */
    TURN_CALL(done, done(done_arg));
    host->works--;
    if (host->closing) {
        maybe_closed(host);
    } else {
        maybe_idle(host);
    }
}

static int host_work(const struct mu_host *h, mu_cb work, mu_cb done, void *arg)
{
    struct rt_host *host = host_of(h);
    /* rt_host_close() waits for all work, so no new work may begin after it. */
    MU_ASSERT(!host->closing);
    /* Many processes never need a worker, so the pool is created only for the first
     * job. */
    int status = host->workers != NULL ? 0 : workers_open(host->loop, &host->workers);
    if (status < 0) {
        return status;
    }
    struct work *w = MU_NEW(struct work);
    *w = (struct work){host, owner_of(h), work, done, arg};
    status = workers_run(host->workers, on_work, on_work_done, w);
    if (status < 0) {
        free(w);
        return status;
    }
    host->works++;
    return 0;
}

static void host_counter_add(const struct mu_host *h, const char *name, double delta)
{
    *metric_table_value(&host_of(h)->metrics, name) += delta;
}

static void host_gauge_set(const struct mu_host *h, const char *name, double value)
{
    *metric_table_value(&host_of(h)->metrics, name) = value;
}

static void host_metrics_each(const struct mu_host *h, mu_metric_cb cb, void *arg)
{
    struct rt_host *host = host_of(h);
    /* The state machines compute their metrics only on demand, so update these metrics
     * first. */
    if (host->metrics_source != NULL) {
        host->metrics_source(host->metrics_source_arg);
    }
    metric_table_list(&host->metrics, cb, arg);
}

/* A caller of http_route() cannot set is_vital. For it, these patterns are vital. */
static bool is_vital_pattern(const char *pattern)
{
    static const char *const patterns[] = {
        "/health", "/master/health", "/slave(1)/health", "/ping", "/api/v1/log/{name}"};
    for (size_t i = 0; i < MU_COUNT_OF(patterns); i++) {
        if (strcmp(pattern, patterns[i]) == 0) {
            return true;
        }
    }
    return false;
}

static int host_http_serve(const struct mu_host *h,
                           const struct mu_http_route *route,
                           struct mu_error *err)
{
    struct rt_host *host = host_of(h);
    if (host->server == NULL) {
        return mu_fail(err, -ENOTSUP, "no HTTP listener '%s' for '%s'", route->listener,
                       route->pattern);
    }
    return http_server_serve(host->server, route, err);
}

static int host_http_route(const struct mu_host *h,
                           const char *listener,
                           const char *method,
                           const char *pattern,
                           mu_http_handler_cb handler,
                           void *arg,
                           struct mu_error *err)
{
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = http_gate_default_action(method),
        .listener = listener,
        .method = method,
        .pattern = pattern,
        .handler = handler,
        .arg = arg,
        .is_vital = is_vital_pattern(pattern),
    };
    return host_http_serve(h, &route, err);
}

static bool host_may(const struct mu_host *h,
                     const char *principal,
                     enum mu_action action,
                     const char *object)
{
    const struct rt_access *access = &host_of(h)->access;
    /* An executor may use only its own container, which the operator API checks itself.
     */
    if (principal != NULL &&
        strncmp(principal, MU_PRINCIPAL_EXECUTOR, strlen(MU_PRINCIPAL_EXECUTOR)) == 0) {
        return false;
    }
    return access->may == NULL || access->may(access->arg, principal, action, object);
}

static const char *host_member_authorization(const struct mu_host *h)
{
    return host_of(h)->access.authorization;
}

void rt_host_set_tls(struct rt_host *host, const struct tls_context *tls)
{
    host->streams.tls = tls;
}

void rt_host_check_servers(struct rt_host *host)
{
    host->checks_servers = true;
}

void rt_host_note_master_port(struct rt_host *host, uint16_t port)
{
    host->master_ports[port / 8] |= (uint8_t)(1u << (port % 8));
}

/* The core connects only to masters. Plugins also connect to tasks and other servers. */
static bool must_check_server(const struct mu_host *h, const char *address)
{
    struct rt_host *host = host_of(h);
    const char *colon = strrchr(address, ':');
    uint64_t port = 0;
    if (!host->checks_servers || colon == NULL ||
        mu_parse_u64(colon + 1, &port, NULL) < 0 || port > UINT16_MAX) {
        return false;
    }
    if (rt_host_plugin(h) == NULL) {
        rt_host_note_master_port(host, (uint16_t)port);
    }
    return (host->master_ports[port / 8] & (1u << (port % 8))) != 0;
}

static int host_write_task(const struct mu_host *h,
                           const struct mu_task_info *task,
                           bool is_json,
                           struct mu_buf *out)
{
    const struct rt_host *host = host_of(h);
    return host->write_task != NULL ? host->write_task(task, is_json, out) : -ENOTSUP;
}

void rt_host_set_task_writer(struct rt_host *host, rt_task_writer writer)
{
    host->write_task = writer;
}

void rt_host_set_access(struct rt_host *host, const struct rt_access *access)
{
    host->access = *access;
}

/* Send the request with the credential of this process. */
static int request_as_member(struct rt_host *host,
                             const struct mu_http_ask *ask,
                             struct mu_http_call **out_call,
                             struct mu_error *err)
{
    struct mu_http_header *headers = mu_xcalloc(ask->header_count + 1, sizeof(*headers));
    if (ask->header_count > 0) {
        memcpy(headers, ask->headers, ask->header_count * sizeof(*headers));
    }
    headers[ask->header_count] =
        (struct mu_http_header){"Authorization", host->access.authorization};
    struct mu_http_ask as_member = *ask;
    as_member.headers = headers;
    as_member.header_count = ask->header_count + 1;
    int status = http_client_request(host->client, &as_member, out_call, err);
    free(headers);
    return status;
}

/* The client is created for the first request. libcurl and its TLS library need memory
 * that a process without requests can save. */
static int host_http_request(const struct mu_host *h,
                             const struct mu_http_ask *ask,
                             struct mu_http_call **out_call,
                             struct mu_error *err)
{
    struct rt_host *host = host_of(h);
    if (host->closing) {
        return mu_fail(err, -ECANCELED, "'%s': the host is closing", ask->url);
    }
    /* Many agents have no Docker engine, but probe for its socket again and again. Detect
     * a missing socket here, so that these agents never load libcurl. */
    if (host->client == NULL && ask->unix_socket != NULL &&
        access(ask->unix_socket, F_OK) < 0 && errno == ENOENT) {
        return mu_fail(err, -ENOENT, "%s", mu_strerror(-ENOENT));
    }
    if (host->client == NULL) {
        int status =
            http_client_create(host->loop, host->streams.tls, &host->client, err);
        if (status < 0) {
            return status;
        }
    }
    bool is_member =
        (ask->bits & MU_HTTP_AS_MEMBER) != 0 && host->access.authorization != NULL;
    return is_member ? request_as_member(host, ask, out_call, err)
                     : http_client_request(host->client, ask, out_call, err);
}

static int host_stream_connect(const struct mu_host *h,
                               const char *address,
                               uint64_t timeout_ms,
                               const struct mu_stream_events *events,
                               void *arg,
                               struct mu_stream **out,
                               struct mu_error *err)
{
    const struct byte_dial_target target = {address, timeout_ms,
                                            must_check_server(h, address)};
    return byte_dial(&host_of(h)->streams, &target, events, arg, out, err);
}

/* Another program has deleted, replaced or truncated the file of an open journal. */
static void on_journal_missing(void *arg, const char *path, int status)
{
    const struct mu_host *h = rt_host_get(arg);
    if (status == 0) {
        h->log(h, MU_WARN,
               "a file was deleted from the work_dir and has been written again: keep "
               "cleanup jobs away from that directory",
               "path=%s", path);
    } else {
        const char *why = status == -EEXIST    ? "another file is in its place"
                          : status == -ENODATA ? "its end was cut off"
                                               : mu_strerror(status);
        h->log(h, MU_ERROR,
               "a file of the work_dir was deleted or replaced: changes are refused",
               "path=%s error=%s", path, why);
    }
}

static int host_journal_open(const struct mu_host *h,
                             const char *path,
                             mu_journal_record_cb on_record,
                             void *arg,
                             struct mu_journal **out,
                             struct mu_error *err)
{
    int status = journal_open(host_of(h)->loop, path, on_record, arg, out, err);
    if (status == 0) {
        journal_on_missing(*out, on_journal_missing, host_of(h));
    }
    if (status == 0 && journal_torn_bytes(*out) > 0) {
        h->log(h, MU_WARN,
               "cut off an unfinished write at the end of a journal, continuing",
               "path=%s bytes=%" PRIu64, path, journal_torn_bytes(*out));
    }
    return status;
}

static void host_http_error_body(const struct mu_host *h,
                                 const char *listener,
                                 mu_http_error_body_cb cb)
{
    /* A process without HTTP sends no error answers. */
    if (host_of(h)->server != NULL) {
        http_server_set_error_body(host_of(h)->server, listener, cb);
    }
}

static const char *host_work_dir(const struct mu_host *h)
{
    return host_of(h)->work_dir;
}

static bool
host_descriptor_limit(const struct mu_host *h, uint64_t *out_soft, uint64_t *out_hard)
{
    const struct rt_host *host = host_of(h);
    /* 0 means that the limits could not be read at the start. */
    if (host->descriptors_hard == 0) {
        return false;
    }
    *out_soft = host->descriptors_soft;
    *out_hard = host->descriptors_hard;
    return true;
}

static const char *host_master_address(const struct mu_host *h)
{
    return host_of(h)->master_address;
}

void rt_host_set_master_address(struct rt_host *host, const char *address)
{
    free(host->master_address);
    host->master_address = mu_xstrdup(address);
}

const char *rt_host_plugin(const struct mu_host *view)
{
    return view_of(view)->plugin;
}

static const struct offer *find_offer(const struct rt_host *host, const char *name)
{
    for (size_t i = 0; i < host->offers.count; i++) {
        if (strcmp(host->offers.v[i].name, name) == 0) {
            return &host->offers.v[i];
        }
    }
    return NULL;
}

static void each_problem(void *instance, mu_problem_cb cb, void *arg)
{
    const struct rt_host *host = instance;
    for (size_t i = 0; i < host->offers.count; i++) {
        const struct offer *o = &host->offers.v[i];
        const struct mu_problem_calls *calls = o->table;
        if (strcmp(o->name, MU_PROBLEMS_INTERFACE) == 0 && calls->each != NULL) {
            calls->each(o->instance, cb, arg);
        }
    }
}

static void each_problem_for(void *instance, const struct mu_problem_reader *reader)
{
    const struct rt_host *host = instance;
    for (size_t i = 0; i < host->offers.count; i++) {
        const struct mu_problem_calls *calls = host->offers.v[i].table;
        if (strcmp(host->offers.v[i].name, MU_PROBLEMS_INTERFACE) == 0 &&
            calls->each_for != NULL) {
            calls->each_for(host->offers.v[i].instance, reader);
        }
    }
}

static const struct mu_field *field_at(void *instance, size_t index, void **out_owner)
{
    const struct rt_host *host = instance;
    for (size_t i = 0; i < host->offers.count; i++) {
        const struct offer *o = &host->offers.v[i];
        if (strcmp(o->name, MU_FIELD_INTERFACE) == 0 && index-- == 0) {
            *out_owner = o->instance;
            return o->table;
        }
    }
    return NULL;
}

static int offer_field(struct rt_host *host, struct offer o, struct mu_error *err)
{
    static const struct mu_field_list list = {sizeof(list), field_at};
    static const char signs[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    const struct mu_field *f = o.table;
    bool is_whole =
        MU_HAS(struct mu_field, f, describe) && f->name != NULL && f->schema != NULL;
    size_t len = is_whole ? strspn(f->name, signs) : 0;
    if (len == 0 || len > 64 || f->name[len] != '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "a field of %s needs its struct_size, a schema, and a name of at "
                       "most 64 letters and digits",
                       o.by);
    }
    for (size_t i = 0; i < host->offers.count; i++) {
        const struct offer *other = &host->offers.v[i];
        if (strcmp(other->name, MU_FIELD_INTERFACE) == 0 &&
            strcmp(((const struct mu_field *)other->table)->name, f->name) == 0) {
            return mu_fail(err, MU_E_EXISTS,
                           "%s and %s both offer the field '%s'; switch one of them off",
                           other->by, o.by, f->name);
        }
    }
    if (find_offer(host, MU_FIELD_LIST_INTERFACE) == NULL) {
        const struct offer all = {MU_FIELD_LIST_INTERFACE, "the core", &list, host};
        MU_VEC_PUSH(&host->offers, all);
    }
    MU_VEC_PUSH(&host->offers, o);
    return 0;
}

static const void *
host_find_interface(const struct mu_host *h, const char *name, void **out_instance)
{
    static const struct mu_problem_calls of_all = {sizeof(of_all), each_problem,
                                                   each_problem_for};
    const struct offer *o = find_offer(view_of(h)->host, name);
    if (o != NULL && strcmp(name, MU_PROBLEMS_INTERFACE) == 0) {
        *out_instance = view_of(h)->host;
        return &of_all;
    }
    *out_instance = o != NULL ? o->instance : NULL;
    return o != NULL ? o->table : NULL;
}

int rt_host_offer(const struct mu_host *by,
                  const char *name,
                  const void *table,
                  void *instance,
                  struct mu_error *err)
{
    const struct view *v = view_of(by);
    const struct offer o = {name, v->plugin != NULL ? v->plugin : "the core", table,
                            instance};
    if (strcmp(name, MU_FIELD_INTERFACE) == 0) {
        return offer_field(v->host, o, err);
    }
    const struct offer *taken = find_offer(v->host, name);
    if (taken != NULL && strcmp(name, MU_PROBLEMS_INTERFACE) != 0) {
        return mu_fail(err, MU_E_EXISTS,
                       "%s and %s both offer the interface '%s'; switch one of them off",
                       taken->by, o.by, name);
    }
    MU_VEC_PUSH(&v->host->offers, o);
    return 0;
}

static const struct mu_host host_table = {
    .struct_size = sizeof(struct mu_host),
    .abi_major = MU_ABI_MAJOR,
    .abi_minor = MU_ABI_MINOR,
    .log = host_log,
    .now_ms = host_now_ms,
    .wall_ms = host_wall_ms,
    .random = host_random,
    .loop = host_loop,
    .failed = host_failed,
    .timer_start = host_timer_start,
    .timer_cancel = host_timer_cancel,
    .inbox_open = host_inbox_open,
    .inbox_post = rt_inbox_post,
    .inbox_close = rt_inbox_close,
    .work = host_work,
    .counter_add = host_counter_add,
    .gauge_set = host_gauge_set,
    .metrics_each = host_metrics_each,
    .http_route = host_http_route,
    .http_reply = http_exchange_reply,
    .http_stream_begin = http_exchange_stream_begin,
    .http_stream_write = http_exchange_stream_write,
    .http_stream_drain = http_exchange_stream_drain,
    .http_stream_end = http_exchange_stream_end,
    .http_stream_abort = http_exchange_stream_abort,
    .http_on_close = http_exchange_on_close,
    .http_request_of = http_exchange_request,
    .http_request = host_http_request,
    .http_cancel = http_client_cancel,
    .journal_open = host_journal_open,
    .journal_append = journal_append,
    .journal_rewrite = journal_rewrite,
    .journal_size = journal_size,
    .journal_close = journal_close,
    .work_dir = host_work_dir,
    .http_error_body = host_http_error_body,
    .descriptor_limit = host_descriptor_limit,
    .master_address = host_master_address,
    .journal_stats = journal_stats,
    .http_take = http_exchange_take,
    .stream_connect = host_stream_connect,
    .stream_write = byte_stream_write,
    .stream_unsent = byte_stream_unsent,
    .stream_pause = byte_stream_pause,
    .stream_close = byte_stream_close,
    .http_serve = host_http_serve,
    .may = host_may,
    .member_authorization = host_member_authorization,
    .write_task = host_write_task,
    .begin_work = host_begin_work,
    .has_time = host_has_time,
    .journal_rewrite_bufs = journal_rewrite_bufs,
    .find_interface = host_find_interface,
};

const struct mu_host *rt_host_view(struct rt_host *host, const char *plugin)
{
    struct view *v = MU_NEW(struct view);
    v->table = host_table;
    /* Each function gets the table as its first argument, and finds the view through
     * impl. */
    v->table.impl = v;
    v->host = host;
    v->plugin = mu_xstrdup(plugin);
    v->next = host->views;
    host->views = v;
    return &v->table;
}

int rt_host_open(const struct rt_host_config *config,
                 struct rt_host **out,
                 struct mu_error *err)
{
    /* A program that a plugin starts may run in another directory, where a relative path
     * would mean something else. */
    if (config->work_dir != NULL && config->work_dir[0] != '/') {
        return mu_fail(err, -EINVAL, "work_dir '%s' is not absolute", config->work_dir);
    }
    struct rt_host *host = MU_NEW(struct rt_host);
    host->magic = HOST_MAGIC;
    host->loop = config->loop;
    /* This thread runs the loop. host_of() checks that all calls come from it. */
    host->thread = uv_thread_self();
    host->work_dir = mu_xstrdup(config->work_dir);
    host->descriptors_soft = config->descriptors_soft;
    host->descriptors_hard = config->descriptors_hard;
    host->log = (struct rt_log){
        .fd = config->log_fd,
        .file_fd = config->log_file_fd,
        .is_quiet = config->log_quiet,
        .level = config->log_level == 0 ? MU_INFO : config->log_level,
        .json = config->log_json,
    };
    host->on_failed = config->on_failed;
    host->arg = config->arg;
    host->timers = rt_timers_open(host->loop);
    byte_streams_init(&host->streams, host->loop, SEND_TIMEOUT_MS, maybe_closed, host);
    /* Create the core's view before any other view. rt_host_get() relies on this
     * order. */
    (void)rt_host_view(host, NULL);
    *out = host;
    return 0;
}

const struct mu_host *rt_host_get(struct rt_host *host)
{
    /* The core's view was created first, so it is the last one in the list. */
    struct view *v = host->views;
    while (v->next != NULL) {
        v = v->next;
    }
    return &v->table;
}

void rt_host_set_http_server(struct rt_host *host, struct http_server *server)
{
    host->server = server;
}

void rt_host_log_pairs(void *arg, int level, const char *message, const char *pairs)
{
    /* Each route has such a line at the start, and preparing the pairs takes time. */
    if (level <= rt_host_log_level(arg)) {
        log_pairs_send(rt_host_get(arg), level, message, pairs == NULL ? "" : pairs);
    }
}

size_t rt_host_timer_count(const struct rt_host *host)
{
    return rt_timers_count(host->timers);
}

/* Called whenever a part of the host has closed, to take the next step of
 * rt_host_close(). First the running work and the timers end, then the worker threads,
 * then the memory is freed. */
static void maybe_closed(void *rt_host)
{
    struct rt_host *host = rt_host;
    if (!host->closing || host->works > 0 || !host->timers_closed ||
        !byte_streams_are_gone(&host->streams)) {
        return;
    }
    if (host->workers != NULL) {
        struct workers *w = host->workers;
        host->workers = NULL;
        workers_close(w, maybe_closed, host);
        return;
    }
    while (host->views != NULL) {
        struct view *v = host->views;
        host->views = v->next;
        free(v->plugin);
        free(v);
    }
    MU_VEC_RELEASE(&host->offers);
    byte_streams_release(&host->streams);
    metric_table_release(&host->metrics);
    free(host->work_dir);
    free(host->master_address);
    mu_cb cb = host->closed_cb;
    void *arg = host->closed_arg;
    host->magic = 0;
    free(host);
    if (cb != NULL) {
        cb(arg);
    }
}

static void on_timers_closed(void *arg)
{
    struct rt_host *host = arg;
    host->timers_closed = true;
    maybe_closed(host);
}

/* The timers are closed after the HTTP client, because the callbacks of the cancelled
 * requests may still use timers. */
static void close_timers(void *arg)
{
    struct rt_host *host = arg;
    /* http_client_close() has freed the client. */
    host->client = NULL;
    size_t left = rt_timers_count(host->timers);
    if (left > 0) {
        const struct mu_host *h = rt_host_get(host);
        h->log(h, MU_DEBUG, "timers left at the end", "count=%zu", left);
    }
    rt_timers_close(host->timers, on_timers_closed, host);
}

void rt_host_wait_for_work(struct rt_host *host, mu_cb cb, void *arg)
{
    MU_ASSERT(host->idle_cb == NULL);
    host->idle_cb = cb;
    host->idle_arg = arg;
    (void)rt_timers_start(host->timers, 0, "core", maybe_idle, host);
}

void rt_host_close(struct rt_host *host, mu_cb cb, void *arg)
{
    MU_ASSERT(!host->closing);
    host->closing = true;
    host->closed_cb = cb;
    host->closed_arg = arg;
    byte_streams_cut(&host->streams);
    if (host->client != NULL) {
        http_client_close(host->client, close_timers, host);
    } else {
        close_timers(host);
    }
}

void rt_host_set_metrics_source(struct rt_host *host,
                                void (*source)(void *arg),
                                void *arg)
{
    host->metrics_source = source;
    host->metrics_source_arg = arg;
}

void rt_host_gauge(void *host, const char *name, double value)
{
    struct rt_host *h = host;
    *metric_table_value(&h->metrics, name) = value;
}

void rt_host_gauge_once(void *host, const char *name, double value)
{
    struct rt_host *h = host;
    metric_table_pass(&h->metrics, name, value);
}

int rt_host_log_level(const struct rt_host *host)
{
    return host->log.level;
}

void rt_host_set_log_level(struct rt_host *host, int level)
{
    host->log.level = level;
}
