/* See jobs.h. */
#include "jobs.h"

#include <muster/locked/api.h>

#include "common/alloc.h"
#include "common/app_secrets.h"
#include "common/secret_names.h"
#include "jobs/calls.h"

static const struct job_calls *job_scheduler(const struct mu_core *core,
                                             void **out_instance)
{
    const struct mu_locked_core *locked = mu_locked_core_of(core);
    return locked->framework(locked, "jobs", out_instance);
}

static void ignore_job(void *arg, const struct job_row *row)
{
    (void)arg;
    (void)row;
}

int sec_jobs_find_task(const struct mu_core *core,
                       const char *task_id,
                       const char *agent_id,
                       const struct mu_app **out)
{
    void *jobs;
    const struct job_calls *calls = job_scheduler(core, &jobs);
    /* Only a view tells a scheduler that is loading from one that lacks the task. */
    int rc = calls != NULL ? calls->jobs(jobs, NULL, 1, ignore_job, NULL) : 0;
    if (rc < 0) {
        return rc;
    }
    *out = calls != NULL ? calls->task_definition(jobs, task_id, agent_id) : NULL;
    return 0;
}

static void note_job_user(void *arg, const struct job_row *row)
{
    struct sec_job_users *u = arg;
    struct mu_strings sources = {0};
    if (!row->job->is_once || row->active_count > 0) {
        plug_app_secrets(row->job->task, PLUG_SECRETS_USED, &sources);
    }
    for (size_t i = 0; i < sources.count; i++) {
        struct plug_secret_name name;
        if (!plug_secret_name(sources.v[i], &name)) {
            continue;
        }
        struct mu_strings *ids = mu_map_get(&u->by_name, name.s);
        if (ids == NULL) {
            ids = PLUG_NEW(struct mu_strings);
            mu_map_put(&u->by_name, name.s, ids);
        }
        /* A job may spell one source in two ways. */
        if (ids->count == 0 || strcmp(ids->v[ids->count - 1], row->job->id) != 0) {
            mu_strings_add(ids, row->job->id);
        }
    }
    mu_strings_release(&sources);
}

int sec_job_users_read(const struct mu_core *core, struct sec_job_users *out)
{
    void *jobs;
    const struct job_calls *calls = job_scheduler(core, &jobs);
    *out = (struct sec_job_users){0};
    int rc = calls != NULL ? calls->jobs(jobs, NULL, SIZE_MAX, note_job_user, out) : 0;
    return rc < 0 ? rc : 0;
}

void sec_job_users_release(struct sec_job_users *u)
{
    mu_map_foreach (e, &u->by_name) {
        mu_strings_release(e->value);
        free(e->value);
    }
    mu_map_release(&u->by_name);
}

size_t sec_job_users_show(const struct sec_job_users *u,
                          const char *name,
                          const struct mu_host *host,
                          const char *principal,
                          struct mu_strings *out)
{
    const struct mu_strings *ids = mu_map_get(&u->by_name, name);
    for (size_t i = 0; ids != NULL && i < ids->count; i++) {
        char path[JOB_ID_MAX + 2];
        job_path(ids->v[i], path);
        if (host->may(host, principal, MU_ACTION_VIEW_APPS, path)) {
            mu_strings_add(out, ids->v[i]);
        }
    }
    return ids != NULL ? ids->count : 0;
}
