/* See faults.h. */
#include "machine/releases/faults.h"

#include <string.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/releases/baseline.h"
#include "machine/releases/migration.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/tasks.h"

/* The container whose check has failed, or else one that does not run, or the first. */
static const char *suspect_of(const struct sched_task *t)
{
    const struct mu_pod *pod = t->def->pod;
    for (size_t i = 0; pod != NULL && i < pod->container_count; i++) {
        struct check_slice own = containers_checks_of(pod, &pod->containers[i]);
        for (size_t k = own.first; k < own.first + own.count && k < t->results.count;
             k++) {
            if (!t->results.v[k].is_good && t->results.v[k].cause != NULL) {
                return pod->containers[i].name;
            }
        }
    }
    for (size_t i = 0; i < t->containers.count; i++) {
        if (t->containers.v[i].state != MU_TASK_RUNNING) {
            return t->containers.v[i].name;
        }
    }
    return t->containers.v[0].name;
}

static void name_instance(struct scheduler_release_failure *f,
                          const struct sched_task *t,
                          const char *task_id)
{
    struct mu_task_id id = task_id_of(t);
    if (t->containers.count > 0) {
        container_task_id(t->id, suspect_of(t), &id);
    }
    f->task_id = mu_xstrdup(task_id != NULL ? task_id : id.s);
    f->host = mu_xstrdup(t->host->name);
    f->agent_id = t->agent->id;
}

bool release_fail_with(struct scheduler *s,
                       struct sched_app *a,
                       const struct sched_task *t,
                       const char *task_id,
                       const char *reason)
{
    struct deployment *d = a->deployment;
    /* A deployment that trims its record has done all its steps. */
    if (release_of(a) == NULL || d->release.halt != HALT_NONE || d->trim != TRIM_NONE) {
        return false;
    }
    d->release.halt = HALT_FAILING;
    d->release.culprit = a->change;
    d->release.ask_again_ms = 0;
    d->release.failed_ms = s->now.mono_ms;
    d->release.failure = MU_NEW(struct scheduler_release_failure);
    d->release.failure->reason = mu_xstrdup(reason);
    d->release.failure->wall_ms = s->now.wall_ms;
    if (t != NULL) {
        name_instance(d->release.failure, t, task_id);
    }
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        d->states[i].may_migrate =
            c->to != NULL &&
            migration_is_possible(app_get(s, c->app_id), release_old_version(c));
    }
    deployment_mark_apps_dirty(s, d);
    return true;
}

bool release_fail(struct scheduler *s, struct sched_app *a, const char *reason)
{
    return release_fail_with(s, a, NULL, NULL, reason);
}

void release_fail_by_last_failure(struct scheduler *s,
                                  struct sched_app *a,
                                  const char *reason)
{
    if (release_fail(s, a, reason)) {
        struct scheduler_release_failure *f = a->deployment->release.failure;
        f->task_id = mu_xstrdup(a->failure->task_id);
        f->host = mu_xstrdup(a->failure->host);
        f->agent_id = a->failure->agent_id;
    }
}

bool release_defers_faults(const struct deployment *d, size_t change)
{
    for (size_t i = 0; d->only_creates && d->has_order && i < d->change_count; i++) {
        if (d->states[i].is_waiting && d->states[i].step <= d->states[change].step) {
            return true;
        }
    }
    return false;
}

/* The cause was outside the service, and has gone. */
static bool has_old_version_recovered(const struct sched_app *a, uint64_t now_ms)
{
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->is_old && t->counted_class == CLASS_UP &&
            task_rare(t)->listeners.closed_port == 0 &&
            now_ms >= later_ms(t->running_ms, PROBATION_MS)) {
            return true;
        }
    }
    return false;
}

bool release_gives_up(struct scheduler *s, struct sched_app *a)
{
    if (!baseline_is_tolerated(a) || release_is_early(a) ||
        a->deployment->release.halt != HALT_NONE ||
        has_old_version_recovered(a, s->now.mono_ms)) {
        return false;
    }
    struct change_state *st = &a->deployment->states[a->change];
    if (!st->is_given_up) {
        emit_log(s, MU_WARN, "a service stays broken, and its release goes on: app=%s",
                 a->id);
        st->is_given_up = st->has_quit = true;
        st->watch.least_ms = 0;
        probation_mark_unready(a, true);
        deployment_mark_apps_dirty(s, a->deployment);
    }
    return true;
}

void release_on_fault(struct scheduler *s,
                      const struct sched_task *t,
                      const char *task_id,
                      const char *what,
                      const char *cause)
{
    const struct scheduler_change *c = release_of(t->app);
    /* A task of an earlier version may have the same configuration. This release has not
     * started it. */
    if (c == NULL || t->is_old || t->version_ms < c->to->last_config_ms) {
        return;
    }
    /* An instance from before the deployment may fail because an earlier step has not
     * mended its dependency yet. */
    const struct deployment *d = t->app->deployment;
    if (d->states[t->app->change].step > d->current && t->version_ms < d->version_ms) {
        return;
    }
    if (!t->never_ran && (c->former == FORMER_ENDED || release_gives_up(s, t->app))) {
        return;
    }
    if (release_defers_faults(d, t->app->change) && t->app->failure != NULL) {
        d->states[t->app->change].has_fault = true;
        return;
    }
    size_t len = strlen(cause);
    while (len > 0 && strchr(". \n", cause[len - 1]) != NULL) {
        len--;
    }
    mu_auto_free char *reason =
        mu_xasprintf("A new instance on %s %s%s%.*s.", t->host->name, what,
                     len > 0 ? ": " : "", (int)len, cause);
    (void)release_fail_with(s, t->app, t, task_id, reason);
}

void release_progress(const struct scheduler *s, struct sched_app *a, uint64_t next_ms)
{
    if (release_of(a) != NULL) {
        /* When the timer fires, judge.c finds the later deadline. */
        struct release_watch *w = &a->deployment->states[a->change].watch;
        uint64_t from_ms = later_ms(s->now.mono_ms, next_ms);
        w->progress_ms = from_ms > w->progress_ms ? from_ms : w->progress_ms;
    }
}
