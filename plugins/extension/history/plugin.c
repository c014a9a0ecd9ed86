/* The extension `history`: what has happened, and the data of graphs. See README.md. */
#include <muster/kind/extension.h>

#include "copies.h"
#include "events.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "routes.h"
#include "series.h"
#include "versions.h"

#include "extension_history_openapi.h" /* NOLINT(include): the build makes it */

static const struct mu_flag history_flags[] = {
    {"size", MU_FLAG_BYTES, 0, "512MB", NULL,
     "The maximum size of the history on this master's disk. At the limit, the oldest "
     "records of the kind that uses the most space are deleted first."},
    {0},
};

static void record_leader(void *arg, const void *row)
{
    const struct mu_master_row *m = row;
    hst_record(arg, &(struct hst_entry){.kind = "leader", .host = m->hostname},
               "The master %s:%u has begun to lead.", m->hostname, m->port);
}

static void on_leading(void *arg, bool is_leading)
{
    struct hst *h = arg;
    h->is_elected = is_leading;
    if (h->is_leading != (is_leading && h->is_started)) {
        h->is_leading = !h->is_leading;
        hst_versions_reset(h);
        hst_series_reset(h);
        json_object_clear(h->hosts);
        h->proxy_count = 0;
        if (h->is_leading) {
            (void)h->core->query(h->core, MU_Q_MASTER, NULL, record_leader, &h->worker);
        }
    }
    hst_copies_reset(h);
}

static void on_scheduler_event(void *arg, const struct mu_event *ev)
{
    hst_task_event(arg, ev);
    hst_versions_event(arg, ev);
}

static int history_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    if (mu_flags_bytes(values, "size") < 1 << 20) {
        return mu_fail(err, MU_E_INVALID, "--history_size must be at least 1MB");
    }
    struct hst *h = *out_instance = PLUG_NEW(struct hst);
    *h = (struct hst){
        .host = host,
        .worker = {.host = host, .jobs.host = host},
        .max_bytes = mu_flags_bytes(values, "size"),
        .watcher = {sizeof(h->watcher), h, .leading = on_leading, .agent = hst_on_agent},
        .hosts = json_object(),
        .changed = json_object(),
        .counts = json_object(),
        .usage = json_object()};
    return 0;
}

static void history_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct hst *h = instance;
    h->core = core;
    h->calls = (struct plug_calls){h->host, core, .jobs = &h->worker.jobs};
    plug_routes_init(&h->routes, h->host, core, roles);
    plug_openapi_add(h->host, "history", openapi_part);
    if (core->watch_tasks(core, &h->watcher) < 0) {
        h->host->log(
            h->host, MU_ERROR,
            "the history is incomplete, because too many plugins watch the tasks", NULL);
    }
}

static int history_start(void *instance, struct mu_error *err)
{
    struct hst *h = instance;
    h->worker.db = hst_db_create(h->host->work_dir(h->host), h->max_bytes);
    int rc = hst_routes_add(h, err);
    rc = rc < 0 ? rc : hst_copies_start(h, err);
    if (rc == 0) {
        h->host->counter_add(h->host, "history/dropped_entries", 0);
        h->watch = h->core->watch(h->core, on_scheduler_event, h);
        h->is_started = true;
        on_leading(h, h->is_elected);
    }
    return rc;
}

static void history_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct hst *h = instance;
    plug_routes_stop(&h->routes);
    if (h->watch != NULL) {
        h->core->unwatch(mu_steal(&h->watch));
    }
    h->is_started = false;
    on_leading(h, false);
    hst_worker_stop(&h->worker, stopped_cb, arg);
}

static void history_destroy(void *instance)
{
    struct hst *h = instance;
    hst_copies_release(h);
    hst_db_destroy(h->worker.db);
    json_decref(h->hosts);
    json_decref(h->changed);
    json_decref(h->counts);
    json_decref(h->usage);
    plug_routes_release(&h->routes);
    free(h);
}

static const struct mu_api_ops history_ops = {sizeof(history_ops), history_attach};
static const struct mu_problem_calls problem_calls = {
    .struct_size = sizeof(problem_calls), .each_for = hst_copies_problems};
static const struct mu_notice_calls notice_calls = {sizeof(notice_calls), hst_on_notice};
static const struct mu_interface history_offers[] = {
    {MU_PROBLEMS_INTERFACE, &problem_calls}, {MU_HISTORY_INTERFACE, &notice_calls}, {0}};

MU_PLUGIN_DEFINE(extension_history) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "history",
    .version = MU_PLUGIN_VERSION,
    .summary = "keeps changes, releases, stopped tasks and metrics, with SQLite",
    .flags = history_flags,
    .ops = &history_ops,
    .create = history_create,
    .start = history_start,
    .stop = history_stop,
    .destroy = history_destroy,
    .interfaces = history_offers,
    .roles = MU_ROLE_MASTER,
};
