/* The views of machine.h. They show memory, which may be one commit ahead of the
 * store. */
#include "machine/effects.h"
#include "machine/machine.h"
#include "machine/runs.h"
#include "machine/store.h"
#include "machine/waiting.h"

int jobs_view_status(const struct jobs_machine *m)
{
    return m->status == JOBS_READY     ? 0
           : m->status == JOBS_LOADING ? MU_E_UNAVAILABLE
                                       : MU_E_NOT_LEADER;
}

static void show_job(const struct jobs_machine *m,
                     const struct jobs_entry *e,
                     job_row_cb cb,
                     void *arg)
{
    uint32_t wait;
    mu_auto_free char *waits_for = jobs_waiting_of_job(m, e, &wait);
    const struct job_row row = {
        .job = e->def,
        .next_ms = e->next_wall_ms,
        .active_count = e->active_count,
        .success_count = e->state.success_count,
        .failure_count = e->state.failure_count,
        .missed_count = e->state.missed_count,
        .last_success_ms = e->state.last_success_ms,
        .last_failure_ms = e->state.last_failure_ms,
        .waits_for = waits_for,
        .wait = wait,
    };
    cb(arg, &row);
}

static int
find_shown(const struct jobs_machine *m, const char *id, const struct jobs_entry **out)
{
    int status = jobs_view_status(m);
    *out = mu_omap_get(&m->entries, id);
    return status < 0 ? status : *out == NULL ? MU_E_NOT_FOUND : 0;
}

int jobs_view_job(const struct jobs_machine *m, const char *id, job_row_cb cb, void *arg)
{
    const struct jobs_entry *e;
    int status = find_shown(m, id, &e);
    if (status < 0) {
        return status;
    }
    show_job(m, e, cb, arg);
    return 1;
}

int jobs_view_jobs(
    const struct jobs_machine *m, const char *after, size_t max, job_row_cb cb, void *arg)
{
    int count = jobs_view_status(m);
    const struct mu_omap_entry *e =
        after != NULL ? mu_omap_upper_bound(&m->entries, after) : m->entries.first;
    for (; count >= 0 && e != NULL && (size_t)count < max; e = e->next, count++) {
        show_job(m, e->value, cb, arg);
    }
    return count;
}

static void
show_run(const struct jobs_machine *m, const struct jobs_run *r, job_run_cb cb, void *arg)
{
    struct quota_detail quota = {0};
    mu_auto_free char *waits_for = jobs_waiting_of_run(m, r, &quota);
    struct jobs_row view;
    jobs_row_fill(m, r, &view);
    view.row.waits_for = waits_for;
    view.row.quota = waits_for != NULL ? quota.text : r->rec.quota;
    view.row.quota_role = quota.role[0] != '\0' ? quota.role : NULL;
    cb(arg, &view.row);
}

static int show_newest(const struct jobs_machine *m,
                       const struct mu_list *runs,
                       size_t max,
                       job_run_cb cb,
                       void *arg)
{
    int count = 0;
    for (struct mu_list *n = runs->prev; n != runs && (size_t)count < max; n = n->prev) {
        show_run(m, mu_list_entry(n, struct jobs_run, link), cb, arg);
        count++;
    }
    return count;
}

int jobs_view_runs(const struct jobs_machine *m,
                   const char *job_id,
                   const char *run_id,
                   size_t max,
                   job_run_cb cb,
                   void *arg)
{
    const struct jobs_entry *e;
    int status = find_shown(m, job_id, &e);
    if (status < 0) {
        return status;
    }
    if (run_id == NULL) {
        int active = show_newest(m, &e->active, SIZE_MAX, cb, arg);
        return active + show_newest(m, &e->history, max, cb, arg);
    }
    const struct jobs_run *r = jobs_run_find(e, run_id);
    if (r == NULL) {
        return MU_E_NOT_FOUND;
    }
    show_run(m, r, cb, arg);
    return 1;
}

const struct mu_app *jobs_view_task_definition(const struct jobs_machine *m,
                                               const char *task_id,
                                               const char *agent_id)
{
    const struct jobs_run *r = mu_map_get(&m->tasks, task_id);
    if (r == NULL || strcmp(jobs_last_attempt(r)->agent_id, agent_id) != 0) {
        return NULL;
    }
    /* An earlier leader has stored the launch only if it had stored secrets. */
    return r->live->launch.app != NULL ? r->live->launch.app : r->live->def->task;
}

bool jobs_view_uses_home(const struct jobs_machine *m, const char *uuid)
{
    mu_map_foreach (e, &m->tasks) {
        const struct jobs_run *r = e->value;
        for (size_t i = 0; i < r->live->launch.volumes.count; i++) {
            if (strstr(r->live->launch.volumes.v[i].value, uuid) != NULL) {
                return true;
            }
        }
    }
    return false;
}

bool jobs_view_is_storing(const struct jobs_machine *m,
                          const char *id,
                          int64_t version_ms)
{
    return jobs_store_has_pending_job(m, id, version_ms);
}

void jobs_view_active(const struct jobs_machine *m,
                      void (*cb)(void *arg, const char *path, const struct mu_app *task),
                      void *arg)
{
    mu_omap_foreach (e, &m->entries) {
        const struct jobs_entry *entry = e->value;
        mu_list_each (struct jobs_run, r, &entry->active, link) {
            char path[JOB_ID_MAX + 2];
            job_path(entry->id, path);
            cb(arg, path, r->live->def->task);
            cb(arg, path, r->live->release);
            cb(arg, path, r->live->launch.app);
        }
    }
}

void jobs_view_metrics(const struct jobs_machine *m, mu_metric_cb cb, void *arg)
{
    cb(arg, "jobs/defined", (double)m->entries.count);
    cb(arg, "jobs/runs_waiting", (double)(m->active_count - m->tasks.count));
    cb(arg, "jobs/runs_active", (double)m->tasks.count);
    cb(arg, "jobs/runs_started_total", (double)m->stats.started);
    cb(arg, "jobs/runs_succeeded_total", (double)m->stats.succeeded);
    cb(arg, "jobs/runs_failed_total", (double)m->stats.failed);
    cb(arg, "jobs/runs_missed_total", (double)m->stats.missed);
    cb(arg, "jobs/launches_total", (double)m->stats.launches);
    cb(arg, "jobs/commits_total", (double)m->stats.commits);
}
