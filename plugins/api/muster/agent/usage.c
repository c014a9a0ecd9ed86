/* See usage.h. */
#include "agent/usage.h"

#include <stdlib.h>
#include <string.h>

#include "agent/sandbox.h"
#include "kit/json_members.h"
#include "requests/answers.h"
#include "views/prometheus.h"

static void write_sample(struct mu_jw *w, const struct mu_usage_sample *s)
{
    mst_write_time(w, "at", s->wall_ms);
    mu_jw_kv_milli(w, "cpus", s->cpu_milli);
    plug_kv_uint(w, "mem", s->mem_bytes);
    /* Zero means that the containerizer does not count processes. */
    if (s->processes > 0) {
        mu_jw_kv_int(w, "processes", s->processes);
    }
}

static void write_samples(struct mu_jw *w, const struct mu_usage_row *u)
{
    plug_kv_array(w, "samples");
    for (size_t i = 0; i < u->sample_count; i++) {
        mu_jw_object_begin(w);
        write_sample(w, &u->samples[i]);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

/* ---- the host ---- */

static void on_host(void *arg, const void *row)
{
    const struct mu_usage_row *u = row;
    if (u->task_id == NULL) {
        write_samples(arg, u);
    }
}

static void on_task(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_usage_row *u = row;
    if (u->task_id != NULL && u->sample_count > 0) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "id", u->task_id);
        write_sample(w, &u->samples[u->sample_count - 1]);
        mu_jw_object_end(w);
    }
}

static void on_agent(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    mst_write_resources(arg, "total", a->total);
}

void mst_on_usage(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    struct plug_viewer viewer;
    mst_viewer_init(m, req, &viewer);
    mst_object_begin(&o);
    int rc = plug_view(&viewer, MU_Q_LOCAL_USAGE, NULL, on_host, &o.w);
    if (rc < 0) {
        mst_object_drop(&o);
        mst_refuse_code(m, x, rc);
        return;
    }
    plug_kv_array(&o.w, "tasks");
    (void)plug_view(&viewer, MU_Q_LOCAL_USAGE, NULL, on_task, &o.w);
    mu_jw_array_end(&o.w);
    (void)plug_view(&viewer, MU_Q_LOCAL_AGENT, NULL, on_agent, &o.w);
    mst_object_reply(&o, m, x);
}

/* ---- one task ---- */

struct answer {
    struct mst_object o;
    const char *task_id;
    bool has_samples, has_limits;
};

static void on_samples(void *arg, const void *row)
{
    struct answer *a = arg;
    const struct mu_usage_row *u = row;
    /* The view may also contain the row of the host, which has no task id. */
    if (u->task_id != NULL && strcmp(u->task_id, a->task_id) == 0 && !a->has_samples) {
        a->has_samples = true;
        write_samples(&a->o.w, u);
    }
}

static void on_limits(void *arg, const void *row)
{
    struct answer *a = arg;
    const struct mu_local_task_row *t = row;
    /* Several tasks may have used the same id. The running task is listed first. */
    if (!a->has_limits) {
        a->has_limits = true;
        mst_write_limits(&a->o.w, t->info);
    }
}

void mst_on_task_usage(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_sandbox sandbox;
    struct answer a = {.task_id = sandbox.task_id.s};
    struct plug_viewer viewer;
    if (!mst_sandbox_wanted(m, x, MU_ACTION_VIEW_TASKS, &sandbox)) {
        return;
    }
    /* The sandbox itself is not needed. The search only makes sure that the task exists
     * and that the user may see it. */
    free(sandbox.directory);
    mst_viewer_init(m, req, &viewer);
    mst_object_begin(&a.o);
    int rc = plug_view(&viewer, MU_Q_LOCAL_USAGE, a.task_id, on_samples, &a);
    if (rc < 0 && rc != MU_E_NOT_FOUND) {
        mst_object_drop(&a.o);
        mst_refuse_code(m, x, rc);
        return;
    }
    if (!a.has_samples) { /* the task has ended or has just started */
        const struct mu_usage_row none = {0};
        write_samples(&a.o.w, &none);
    }
    (void)plug_view(&viewer, MU_Q_LOCAL_TASKS, a.task_id, on_limits, &a);
    mst_object_reply(&a.o, m, x);
}

#define BODY_MAX ((size_t)4 * 1024 * 1024)

static void on_usage(void *arg, const void *data)
{
    struct mu_buf *out = arg;
    const struct mu_usage_row *row = data;
    /* Only the host's own row is wanted. The leading master reports the usage of tasks,
     * summed up by app. */
    if (row->task_id != NULL || row->sample_count == 0) {
        return;
    }
    const struct mu_usage_sample *last = &row->samples[row->sample_count - 1];
    plug_prom_gauge(out, "muster_host_cpus_used", "Cores that are busy on this host.");
    plug_prom_sample(out, "muster_host_cpus_used", NULL, 0,
                     (double)last->cpu_milli / 1000);
    plug_prom_gauge(out, "muster_host_mem_used_bytes", "Memory in use on this host.");
    plug_prom_sample(out, "muster_host_mem_used_bytes", NULL, 0, (double)last->mem_bytes);
}

void mst_on_agent_metrics(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct plug_viewer viewer;
    struct mu_buf body;
    mst_viewer_init(m, req, &viewer);
    mu_buf_init(&body, BODY_MAX);
    plug_prom_host(&body, &viewer);
    (void)plug_view(&viewer, MU_Q_LOCAL_USAGE, NULL, on_usage, &body);
    plug_prom_reply(m->host, x, &body);
    mu_buf_release(&body);
}
