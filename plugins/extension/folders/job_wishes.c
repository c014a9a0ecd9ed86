/* See job_wishes.h. */
#include "job_wishes.h"

#include <string.h>

#include "base/alloc.h"

struct wishing_job {
    const struct mu_app *task;
    int64_t version_ms;
};

struct wishing_jobs {
    MU_VEC(struct wishing_job) jobs;
    uint64_t serial;
};

void fld_job_wishes_add(struct fld_job_wishes *all,
                        const char *volume_id,
                        const struct mu_app *task,
                        int64_t version_ms)
{
    struct wishing_jobs *w = mu_map_get(&all->by_volume, volume_id);
    if (w == NULL) {
        w = MU_NEW(struct wishing_jobs);
        (void)mu_map_put(&all->by_volume, volume_id, w);
    }
    for (size_t i = w->jobs.count; i-- > 0;) {
        if (strcmp(w->jobs.v[i].task->id, task->id) == 0) {
            mu_app_unref(w->jobs.v[i].task);
            MU_VEC_REMOVE(&w->jobs, i);
        }
    }
    const struct wishing_job job = {mu_app_ref(task), version_ms};
    MU_VEC_PUSH(&w->jobs, job);
    w->serial = ++all->last_serial;
}

uint64_t fld_job_wishes_copy(const struct fld_job_wishes *all,
                             const char *volume_id,
                             struct fld_wishes *out)
{
    const struct wishing_jobs *w = mu_map_get(&all->by_volume, volume_id);
    for (size_t i = 0; w != NULL && i < w->jobs.count; i++) {
        const struct wishing_job *job = &w->jobs.v[i];
        fld_wishes_add(out, job->task->id, &job->task->labels, job->version_ms);
    }
    return all->last_serial;
}

void fld_job_wishes_remove(struct fld_job_wishes *all,
                           const char *volume_id,
                           uint64_t serial)
{
    struct wishing_jobs *w = mu_map_get(&all->by_volume, volume_id);
    if (w == NULL || w->serial > serial) {
        return;
    }
    (void)mu_map_remove(&all->by_volume, volume_id);
    for (size_t i = 0; i < w->jobs.count; i++) {
        mu_app_unref(w->jobs.v[i].task);
    }
    MU_VEC_RELEASE(&w->jobs);
    free(w);
}

void fld_job_wishes_release(struct fld_job_wishes *all)
{
    mu_map_foreach_safe (e, &all->by_volume) {
        fld_job_wishes_remove(all, e->key, UINT64_MAX);
    }
    mu_map_release(&all->by_volume);
}
