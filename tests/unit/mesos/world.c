/* See world.h. */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "extension/file_access/files.h"
#include "http/http_router.h"
#include "lib/part_reader.h"
#include "unit/common/team_rules.h"

extern const struct mu_plugin MU_PLUGIN_SYMBOL(api_mesos);

struct mu_http_exchange {
    struct world *w;
    const struct mu_http_request *req;
};

static struct world *of(const struct mu_host *h)
{
    return h->impl;
}

/* ---- host ---- */

static int host_serve(const struct mu_host *h,
                      const struct mu_http_route *route,
                      struct mu_error *err)
{
    assert_true(strcmp(route->listener, "master") == 0 ||
                strcmp(route->listener, "agent") == 0);
    if (strcmp(route->method, "GET") == 0) {
        mu_strings_add(&of(h)->paths, route->pattern);
    }
    return http_router_add(of(h)->router, route, err);
}

static void take_header(const struct mu_http_header *h, const char *name, char **out)
{
    if (strcasecmp(h->name, name) == 0) {
        assert_null(*out);
        *out = mu_xstrdup(h->value);
    }
}

static void host_reply(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t count,
                       const void *body,
                       size_t len)
{
    struct world_answer *a = &x->w->answer;
    assert_int_equal(a->status, 0);
    a->status = status;
    for (size_t i = 0; i < count; i++) {
        take_header(&headers[i], "Content-Type", &a->type);
        take_header(&headers[i], "Location", &a->location);
        take_header(&headers[i], "Retry-After", &a->retry_after);
    }
    (void)mu_buf_append(&a->body, body == NULL ? "" : body, len);
}

static void host_stream_begin(struct mu_http_exchange *x,
                              int status,
                              const struct mu_http_header *headers,
                              size_t count,
                              bool bounded)
{
    assert_true(bounded);
    host_reply(x, status, headers, count, NULL, 0);
    x->w->is_streaming = true;
}

static int host_stream_write(struct mu_http_exchange *x, const void *data, size_t len)
{
    assert_true(x->w->is_streaming);
    x->w->pieces++;
    return mu_buf_append(&x->w->answer.body, data, len);
}

/* world_ask() calls cb when the handler has returned. */
static void
host_stream_drain(struct mu_http_exchange *x, size_t low_bytes, mu_cb cb, void *arg)
{
    (void)low_bytes;
    assert_null(x->w->drained);
    x->w->drained = cb;
    x->w->drained_arg = arg;
}

static void host_stream_end(struct mu_http_exchange *x)
{
    assert_true(x->w->is_streaming);
    x->w->is_streaming = false;
}

static void host_stream_abort(struct mu_http_exchange *x)
{
    host_stream_end(x);
    x->w->is_cut = true;
}

static const struct mu_http_request *host_request_of(const struct mu_http_exchange *x)
{
    return x->req;
}

static void host_metrics(const struct mu_host *h,
                         void (*cb)(void *arg, const char *name, double value),
                         void *arg)
{
    (void)h;
    cb(arg, "master/elected", 1);
}

static struct mu_timer *
host_timer(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    assert_int_equal(delay_ms, 0);
    of(h)->timer_cb = cb;
    of(h)->timer_arg = arg;
    return (struct mu_timer *)of(h);
}

/* world_ask() does the work when the handler has returned. */
static int host_work(const struct mu_host *h, mu_cb work, mu_cb done, void *arg)
{
    struct world *w = of(h);
    assert_null(w->work);
    w->work = work;
    w->work_done = done;
    w->work_arg = arg;
    return 0;
}

static void host_on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg)
{
    /* The clients of these tests stay until they have their answer. */
    (void)x, (void)cb, (void)arg;
}

/* ---- core ---- */

static struct files files_of(const struct mu_core *c)
{
    const struct world *w = c->impl;
    return (struct files){.host = &w->host, .core = c};
}

static struct mu_file *core_file_open(const struct mu_core *c,
                                      const struct mu_file_ask *ask,
                                      mu_file_cb cb,
                                      void *arg)
{
    struct files files = files_of(c);
    return files_open(&files, ask, cb, arg);
}

static void core_file_roots(const struct mu_core *c,
                            uint32_t role,
                            const char *principal,
                            mu_file_root_cb cb,
                            void *arg)
{
    struct files files = files_of(c);
    files_roots(&files, role, principal, cb, arg);
}

static int show(const struct world_rows *rows, mu_row_cb cb, void *arg)
{
    for (size_t i = 0; i < rows->count; i++) {
        cb(arg, (const char *)rows->v + i * rows->size);
    }
    return (int)rows->count;
}

struct only {
    const char *id;
    mu_row_cb cb;
    void *arg;
};

/* The first member of the rows of agents and frameworks is their id, and that of an
 * allocation is the id of its agent. */
static void on_row(void *arg, const void *row)
{
    const struct only *o = arg;
    const char *id;
    memcpy(&id, row, sizeof(id));
    if (o->id == NULL || strcmp(o->id, id) == 0) {
        o->cb(o->arg, row);
    }
}

static void on_task(void *arg, const void *row)
{
    const struct only *o = arg;
    const struct mu_task_row *t = row;
    if (o->id == NULL || strcmp(o->id, t->info->framework_id.s) == 0) {
        o->cb(o->arg, row);
    }
}

static void on_offer(void *arg, const void *row)
{
    const struct only *o = arg;
    if (o->id == NULL ||
        strcmp(o->id, ((const struct mu_offer_row *)row)->framework_id) == 0) {
        o->cb(o->arg, row);
    }
}

static void on_executor(void *arg, const void *row)
{
    const struct only *o = arg;
    const struct mu_executor_row *e = row;
    if (o->id == NULL || strcmp(o->id, e->info->framework_id.s) == 0) {
        o->cb(o->arg, row);
    }
}

static int core_query(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    static const struct mu_flag_row flag = {"zk", "zk://z1:2181/mesos"};
    struct world *w = c->impl;
    struct only only = {key, cb, arg};
    switch (type) {
    case MU_Q_MASTER:
        cb(arg, &w->master);
        return 1;
    case MU_Q_PROCESS: {
        /* A row is valid only during the callback. Overwrite the string afterwards, so
         * that a plugin that keeps the pointer fails the test. */
        struct mu_process_row row = w->process;
        mu_auto_free char *unwell = mu_xstrdup(row.unwell);
        row.unwell = unwell;
        cb(arg, &row);
        if (unwell != NULL) {
            memset(unwell, '?', strlen(unwell));
        }
        return 1;
    }
    case MU_Q_REGISTRY:
        return show(&w->stores, cb, arg);
    case MU_Q_LOCAL_AGENT:
        cb(arg, &w->local_agent);
        return 1;
    case MU_Q_LOCAL_TASKS:
        return show(&w->local_tasks, cb, arg);
    case MU_Q_LOCAL_USAGE:
        return show(&w->local_usage, cb, arg);
    case MU_Q_FLAGS:
        cb(arg, &flag);
        return 1;
    case MU_Q_AGENTS:
        return show(&w->agents, on_row, &only);
    case MU_Q_FRAMEWORKS:
        return show(&w->frameworks, on_row, &only);
    case MU_Q_OFFERS:
        return show(&w->offers, on_offer, &only);
    case MU_Q_EXECUTORS:
        return show(&w->executors, on_executor, &only);
    case MU_Q_ALLOCATIONS:
        return show(&w->allocations, on_row, &only);
    case MU_Q_ROLES:
        return show(&w->roles, on_row, &only);
    case MU_Q_TASKS:
        w->task_queries++;
        return show(&w->tasks, on_task, &only);
    default:
        return 0;
    }
}

/* The calls of the operator API have tests of their own. */
static int core_operate(const struct mu_core *c,
                        uint32_t role,
                        const char *principal,
                        const char *json,
                        size_t len,
                        mu_operator_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    (void)c, (void)role, (void)principal, (void)json, (void)len, (void)cb, (void)arg;
    return mu_fail(err, MU_E_UNSUPPORTED, "this world has no operators");
}

/* The rows of local_usage are always fresh. */
static bool core_measure(const struct mu_core *c, mu_cb cb, void *arg)
{
    (void)c, (void)cb, (void)arg;
    return false;
}

/* Each slice ends at once, so that tests cover every pause. */
static bool host_has_time(const struct mu_host *h)
{
    (void)h;
    return false;
}

/* ---- life ---- */

struct world *world_open(uint32_t roles)
{
    struct mu_error err;
    struct world *w = MU_NEW(struct world);
    const struct mu_plugin *p = &MU_PLUGIN_SYMBOL(api_mesos);
    w->host = (struct mu_host){.struct_size = sizeof(struct mu_host),
                               .impl = w,
                               .timer_start = host_timer,
                               .metrics_each = host_metrics,
                               .http_serve = host_serve,
                               .http_reply = host_reply,
                               .http_stream_begin = host_stream_begin,
                               .http_stream_write = host_stream_write,
                               .http_stream_drain = host_stream_drain,
                               .http_stream_end = host_stream_end,
                               .http_stream_abort = host_stream_abort,
                               .http_request_of = host_request_of,
                               .http_on_close = host_on_close,
                               .work = host_work,
                               .has_time = host_has_time,
                               .may = team_may};
    w->core = (struct mu_core){.struct_size = sizeof(struct mu_core),
                               .impl = w,
                               .query = core_query,
                               .read_begin = part_reader_begin,
                               .read_next = part_reader_next,
                               .read_end = part_reader_end,
                               .operate = core_operate,
                               .measure = core_measure,
                               .file_open = core_file_open,
                               .file_next = files_next,
                               .file_close = files_close,
                               .file_roots = core_file_roots};
    w->router = http_router_create();
    mu_buf_init(&w->answer.body, 256 << 20);
    assert_int_equal(p->create(&w->host, NULL, &w->instance, &err), 0);
    const struct mu_api_ops *ops = p->ops;
    ops->attach(w->instance, roles, &w->core);
    if (p->start(w->instance, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return w;
}

static void clear_answer(struct world *w)
{
    struct world_answer *a = &w->answer;
    free(a->type);
    free(a->location);
    free(a->retry_after);
    a->type = a->location = a->retry_after = NULL;
    a->status = 0;
    mu_buf_clear(&a->body);
}

static void on_stopped(void *arg)
{
    *(bool *)arg = true;
}

void world_close(struct world *w)
{
    const struct mu_plugin *p = &MU_PLUGIN_SYMBOL(api_mesos);
    p->stop(w->instance, on_stopped, &w->stopped);
    assert_false(w->stopped);
    w->timer_cb(w->timer_arg);
    assert_true(w->stopped);
    p->destroy(w->instance);
    http_router_destroy(w->router);
    mu_strings_release(&w->paths);
    clear_answer(w);
    mu_buf_release(&w->answer.body);
    free(w);
}

const struct world_answer *
world_ask(struct world *w, const char *method, const char *target)
{
    char *path = mu_xstrdup(target);
    char *query = strchr(path, '?');
    if (query != NULL) {
        *query++ = '\0';
    }
    const struct mu_http_request req = {.struct_size = sizeof(req),
                                        .method = method,
                                        .path = path,
                                        .query = query == NULL ? "" : query,
                                        .body = "",
                                        .principal = w->principal};
    struct mu_http_exchange x = {w, &req};
    struct http_route_match match;
    clear_answer(w);
    w->is_cut = false;
    switch (http_router_match(w->router, method, path, strlen(path), &match)) {
    case HTTP_ROUTE_FOUND:
        match.target.handler(match.target.arg, &x, &req);
        while (w->work != NULL) {
            mu_cb work = w->work;
            w->work = NULL;
            work(w->work_arg);
            w->work_done(w->work_arg);
        }
        while (w->drained != NULL) {
            mu_cb drained = w->drained;
            w->drained = NULL;
            w->master.leading = w->master.leading && !w->loses_leadership;
            drained(w->drained_arg);
        }
        assert_false(w->is_streaming);
        break;
    case HTTP_ROUTE_NO_METHOD:
        w->answer.status = 405;
        break;
    case HTTP_ROUTE_NO_PATH:
        w->answer.status = 404;
        break;
    }
    free(path);
    return &w->answer;
}

json_t *world_get(struct world *w, const char *target)
{
    json_error_t err;
    const struct world_answer *a = world_ask(w, "GET", target);
    if (a->status != 200) {
        fail_msg("GET %s: %d", target, a->status);
    }
    assert_string_equal(a->type, "application/json");
    json_t *value = json_loads(mu_buf_str(&w->answer.body), JSON_REJECT_DUPLICATES, &err);
    if (value == NULL) {
        fail_msg("not JSON (%s): %s", err.text, mu_buf_str(&w->answer.body));
    }
    return value;
}
