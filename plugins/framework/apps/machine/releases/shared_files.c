/* See shared_files.h. */
#include "machine/releases/shared_files.h"

#include "apps/compose/wording.h"
#include "apps/mounts/new_files.h"
#include "base/map.h"
#include "base/vec.h"
#include "jobs/calls.h"
#include "machine/apps/apps.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/machine.h"
#include "machine/releases/before.h"

/* A job, or an app that a job needs. It starts before the jobs are done. */
struct early_launch {
    const struct mu_app *def; /* a counted reference */
    size_t step;
    size_t job_of; /* the change that runs the job; change_count for an app */
};

struct early_launches {
    MU_VEC(struct early_launch) all;
    size_t step, job_of; /* for on_early_job() */
};

/* The version whose instances may be running, or NULL. */
static const struct mu_app *serving_version(const struct scheduler_change *c)
{
    const struct mu_app *old = release_old_version(c);
    bool serves = old != NULL && old->instances > 0 && c->to != NULL;
    return serves ? old : NULL;
}

static bool sees_launch(const struct scheduler_change *c, const struct mu_app *launched)
{
    const struct mu_app *old = serving_version(c);
    return old != NULL && plug_is_in_project_of(old, launched->id) &&
           plug_launch_changes_files(launched, old, c->to);
}

/* Do old instances of any app get new files when the change launches an instance? */
static bool reveals_files(const struct deployment *d, const struct scheduler_change *c)
{
    if (!plug_names_other_files(c->to, serving_version(c))) {
        return false;
    }
    for (size_t i = 0; i < d->change_count; i++) {
        if (sees_launch(&d->changes[i], c->to)) {
            return true;
        }
    }
    return false;
}

bool shared_files_concern(const struct deployment *d, const struct scheduler_change *c)
{
    const struct mu_app *old = serving_version(c);
    /* An app that drops its mount still sees the files that a job brings. */
    return ((old != NULL && plug_names_other_files(old, c->to)) || reveals_files(d, c)) &&
           before_find_job(d) < d->change_count;
}

/* ---- the apps that the jobs need ---- */

static void mark_needed(const struct scheduler *s,
                        struct deployment *d,
                        const char *id,
                        struct mu_map *seen)
{
    const struct mu_app *def = app_definition(s, id);
    if (def == NULL || mu_map_get(seen, id) != NULL) {
        return;
    }
    mu_map_put(seen, id, d);
    size_t change = changes_find(d->changes, d->change_count, id);
    if (change < d->change_count) {
        d->states[change].files.is_needed = true;
        /* Only an app of the deployment waits for others. */
        for (size_t i = 0; i < def->depends_on_count; i++) {
            if (def->depends_on[i].app_id != NULL) {
                mark_needed(s, d, def->depends_on[i].app_id, seen);
            }
        }
    }
}

/* Neither a dependency of a job nor an app of an earlier step can wait for that job. */
static void find_needed(const struct scheduler *s, struct deployment *d)
{
    struct mu_map seen = {0};
    size_t last_step = 0;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        if (c->before.since_ms == 0) {
            continue;
        }
        last_step = d->states[i].step > last_step ? d->states[i].step : last_step;
        for (size_t k = 0; k < c->to->depends_on_count; k++) {
            const struct mu_dependency *entry = &c->to->depends_on[k];
            if (entry->job_id != NULL && entry->app_id != NULL) {
                mark_needed(s, d, entry->app_id, &seen);
            }
        }
    }
    for (size_t i = 0; i < d->change_count; i++) {
        d->states[i].files.is_needed |= d->states[i].step < last_step;
    }
    mu_map_release(&seen);
}

/* ---- the roles ---- */

static void on_early_job(void *arg, const struct job_row *row)
{
    struct early_launches *e = arg;
    const struct early_launch one = {mu_app_ref(row->job->task), e->step, e->job_of};
    MU_VEC_PUSH(&e->all, one);
}

/* Finished jobs count too, because their files are in the volume. Returns false while the
 * job scheduler is loading. */
static bool find_early_launches(const struct scheduler *s,
                                const struct deployment *d,
                                struct early_launches *e)
{
    void *instance = NULL;
    const struct job_calls *jobs =
        s->cfg.find_jobs != NULL ? s->cfg.find_jobs(s->cfg.explain_arg, &instance) : NULL;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct change_state *st = &d->states[i];
        if (st->files.role != FILES_FREE && st->files.is_needed && reveals_files(d, c)) {
            const struct early_launch one = {mu_app_ref(c->to), st->step,
                                             d->change_count};
            MU_VEC_PUSH(&e->all, one);
        }
        e->step = st->step;
        e->job_of = i;
        size_t count =
            jobs != NULL && c->before.since_ms != 0 ? c->to->jobs_before.count : 0;
        for (size_t k = 0; k < count; k++) {
            int rc = jobs->job(instance, c->to->jobs_before.v[k], on_early_job, e);
            if (rc == MU_E_UNAVAILABLE || rc == MU_E_NOT_LEADER) {
                return false;
            }
        }
    }
    return true;
}

static void
choose_role(struct deployment *d, size_t change, const struct early_launches *e)
{
    const struct scheduler_change *c = &d->changes[change];
    struct files_state *files = &d->states[change].files;
    files->stop_step = SIZE_MAX;
    for (size_t i = 0; i < e->all.count; i++) {
        const struct early_launch *early = &e->all.v[i];
        /* An app that a job needs can stay away only during its own jobs. */
        if ((!files->is_needed || early->job_of == change) &&
            early->step < files->stop_step && sees_launch(c, early->def)) {
            files->stop_step = early->step;
        }
    }
    if (files->stop_step != SIZE_MAX) {
        files->role = FILES_STOP;
    } else {
        files->role = reveals_files(d, c) ? FILES_WAIT : FILES_FREE;
    }
}

void shared_files_settle(struct scheduler *s, struct deployment *d)
{
    if (!d->has_undecided_files) {
        return;
    }
    struct early_launches e = {0};
    find_needed(s, d);
    d->has_undecided_files = !find_early_launches(s, d, &e);
    for (size_t i = 0; !d->has_undecided_files && i < d->change_count; i++) {
        if (d->states[i].files.role == FILES_UNDECIDED) {
            choose_role(d, i, &e);
        }
    }
    if (!d->has_undecided_files) {
        deployment_mark_apps_dirty(s, d);
    }
    for (size_t i = 0; i < e.all.count; i++) {
        mu_app_unref(e.all.v[i].def);
    }
    MU_VEC_RELEASE(&e.all);
}

/* ---- the waits ---- */

const struct sched_app *shared_files_find_job(const struct scheduler *s,
                                              const struct sched_app *a)
{
    const struct deployment *d = a->deployment;
    const struct change_state *st = &d->states[a->change];
    bool waits = st->files.role == FILES_UNDECIDED ||
                 (st->files.role != FILES_FREE && !st->files.is_needed);
    size_t change = waits && st->is_waiting ? before_find_job(d) : d->change_count;
    return change < d->change_count ? app_get(s, d->changes[change].app_id) : NULL;
}

const struct sched_app *shared_files_find_unstopped(const struct scheduler *s,
                                                    const struct sched_app *a)
{
    const struct change_state *st = &a->deployment->states[a->change];
    bool waits = st->is_waiting && st->files.role != FILES_FREE && st->files.is_needed;
    return waits ? before_find_unstopped(s, a) : NULL;
}
