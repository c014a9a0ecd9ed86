/* See fake_jobs.h. */
#include "lib/fake_jobs.h"

#include <stdio.h>
#include <string.h>

static int view_job(void *instance, const char *id, job_row_cb cb, void *arg)
{
    const struct fake_jobs *f = instance;
    static const struct mu_app task;
    char own[64], like[] = "/other";
    if (f->is_loading || strcmp(id, "missing") == 0) {
        return f->is_loading ? MU_E_UNAVAILABLE : 0;
    }
    (void)snprintf(own, sizeof(own), "%s", id);
    const struct job job = {.id = own,
                            .task = f->task != NULL ? f->task : &task,
                            .like = strncmp(id, "each", 4) == 0 ? NULL : like};
    cb(arg, &(struct job_row){.job = &job, .active_count = 1});
    return 1;
}

/* A job is listed once for each active run. */
static int
view_jobs(void *instance, const char *after, size_t max, job_row_cb cb, void *arg)
{
    const struct fake_jobs *f = instance;
    (void)after;
    (void)max;
    for (size_t i = 0; i < f->runs.count; i++) {
        if (f->runs.v[i].state <= JOB_RUN_ACTIVE) {
            (void)view_job(instance, f->runs.v[i].job_id, cb, arg);
        }
    }
    return f->is_loading ? MU_E_UNAVAILABLE : 0;
}

static int view_runs(void *instance,
                     const char *job_id,
                     const char *run_id,
                     size_t max,
                     job_run_cb cb,
                     void *arg)
{
    const struct fake_jobs *f = instance;
    int rows = 0;
    for (size_t i = 0; !f->is_loading && i < f->runs.count; i++) {
        const struct fake_run *r = &f->runs.v[i];
        if (r->is_trimmed || strcmp(r->job_id, job_id) != 0 ||
            (run_id != NULL && strcmp(r->id, run_id) != 0) ||
            (max == 0 && r->state > JOB_RUN_ACTIVE)) {
            continue;
        }
        const struct job_task_row task = {
            .id = "run.task",
            .agent_id = "S0",
            .host = "h0",
            .state = r->state == JOB_RUN_ACTIVE ? MU_TASK_RUNNING : MU_TASK_FAILED,
            .has_exited = r->state > JOB_RUN_ACTIVE,
            .exit_status = r->state == JOB_RUN_FAILED ? 3 : 0};
        const struct job_run_row row = {
            .id = r->id,
            .job_id = r->job_id,
            .state = r->state,
            .cause = JOB_BY_RELEASE,
            .waits_for = r->state == JOB_RUN_STARTING ? "It fits on no host." : NULL,
            .tasks = &task,
            .task_count = r->state != JOB_RUN_STARTING && !r->is_stopped};
        cb(arg, &row);
        rows++;
    }
    return f->is_loading ? MU_E_UNAVAILABLE : rows;
}

static bool uses_home(void *instance, const char *uuid)
{
    (void)uuid;
    return ((const struct fake_jobs *)instance)->uses_homes;
}

const struct job_calls fake_job_calls = {
    .job = view_job, .jobs = view_jobs, .runs = view_runs, .uses_home = uses_home};

struct fake_run *fake_jobs_submit(struct fake_jobs *f, const struct job_command *cmd)
{
    for (size_t i = 0; i < f->runs.count; i++) {
        struct fake_run *r = &f->runs.v[i];
        if (!r->is_trimmed && strcmp(r->job_id, cmd->job_id) == 0 &&
            strcmp(r->id, cmd->run_id) == 0) {
            if (cmd->type == JOB_CMD_STOP && r->state <= JOB_RUN_ACTIVE) {
                r->state = JOB_RUN_FAILED;
                r->is_stopped = true;
            }
            return NULL;
        }
    }
    struct fake_run r = {.state = JOB_RUN_STARTING, .release = mu_app_ref(cmd->release)};
    (void)snprintf(r.job_id, sizeof(r.job_id), "%s", cmd->job_id);
    (void)snprintf(r.id, sizeof(r.id), "%s", cmd->run_id);
    MU_VEC_PUSH(&f->runs, r);
    return &f->runs.v[f->runs.count - 1];
}

void fake_jobs_release(struct fake_jobs *f)
{
    for (size_t i = 0; i < f->runs.count; i++) {
        mu_app_unref(f->runs.v[i].release);
    }
    MU_VEC_RELEASE(&f->runs);
    mu_app_unref(f->task);
    f->task = NULL;
}
