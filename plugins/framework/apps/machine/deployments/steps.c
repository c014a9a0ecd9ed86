/* See steps.h. */
#include "machine/deployments/steps.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/sm.h"
#include "machine/apps/apps.h"
#include "machine/apps/wanted.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/deployments/order.h"
#include "machine/deployments/planner.h"
#include "machine/deployments/stops.h"
#include "machine/emit.h"
#include "machine/health/excuses.h"
#include "machine/homes/settle.h"
#include "machine/machine.h"
#include "machine/releases/probation.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/tasks.h"

/* Return an allocated array with one flag per change: true if a user asked to kill a task
 * of that app. */
static bool *find_victims(const struct scheduler *s, const struct deployment *d)
{
    bool *has = mu_xcalloc(d->change_count, sizeof(*has));
    for (size_t v = 0; v < d->victims.count; v++) {
        const struct sched_task *t = task_get(s, d->victims.v[v]);
        /* The task may have ended since the user named it. */
        size_t i = t != NULL ? changes_find(d->changes, d->change_count, t->app->id)
                             : d->change_count;
        if (i < d->change_count) {
            has[i] = true;
        }
    }
    return has;
}

/* Return an allocated array with one flag per change: true if a task of that app must be
 * replaced. */
static bool *find_old(const struct scheduler *s, const struct deployment *d)
{
    bool *has = mu_xcalloc(d->change_count, sizeof(*has));
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct sched_app *a = app_get(s, c->app_id);
        has[i] = a != NULL && c->to != NULL && wanted_has_outdated_tasks(a, c->to);
    }
    return has;
}

static void index_steps(struct deployment *d)
{
    for (size_t s = 0; s < d->plan.step_count; s++) {
        const struct mu_deployment_step *step = &d->plan.steps[s];
        for (size_t a = 0; a < step->count; a++) {
            if (step->actions[a].kind != MU_ACTION_START) {
                size_t i =
                    changes_find(d->changes, d->change_count, step->actions[a].app_id);
                d->states[i] =
                    (struct change_state){.step = s + 1, .kind = step->actions[a].kind};
            }
        }
    }
}

void deployment_plan(struct scheduler *s, struct deployment *d)
{
    /* The planner and changes_find() need the changes sorted by app id. */
    changes_sort(d->changes, d->change_count);
    deployment_sort_victims(d);
    bool *has_victims = find_victims(s, d), *has_old = find_old(s, d);
    struct planner_input in = {
        .tree = &s->tree,
        .changes = d->changes,
        .change_count = d->change_count,
        .has_victims = has_victims,
        .has_old = has_old,
        /* An app that waited for its step would launch the version that has failed. */
        .ignores_dependencies = !MU_ID_EMPTY(d->release.undoes),
    };
    planner_plan(&in, &d->plan);
    free(has_victims);
    free(has_old);
    d->states = mu_xcalloc(d->change_count, sizeof(*d->states));
    index_steps(d);
    order_plan(d);
    stops_plan(s, d);
    d->only_creates = true;
    for (size_t i = 0; i < d->change_count; i++) {
        d->only_creates = d->only_creates && d->changes[i].from == NULL;
    }
}

/* `c` is NULL if the app leaves its deployment. */
static void
set_demands(struct scheduler *s, struct sched_app *a, const struct scheduler_change *c)
{
    int64_t restart_ms = c != NULL ? changes_restart_ms(c) : 0;
    bool excuses_health = c != NULL && excuses_apply(c);
    if (a->restart_ms != restart_ms || a->excuses_health != excuses_health) {
        a->excuses_health = excuses_health;
        a->restart_ms = restart_ms;
        task_judge_all(s, a);
    }
}

void deployment_install(struct scheduler *s, struct deployment *d)
{
    mu_list_append(&s->deployments, &d->link);
    s->running_deployments++;
    for (size_t i = 0; i < d->change_count; i++) {
        struct sched_app *a = app_make(s, d->changes[i].app_id);
        /* Two deployments with different goals for an app would undo each other's
         * work. */
        MU_ASSERT(a->deployment == NULL);
        a->deployment = d;
        a->change = i;
        /* A new leader finds the last version of a deleted app only here. */
        if (a->def == NULL && d->changes[i].from != NULL) {
            a->is_never_twice |= d->changes[i].from->never_twice;
        }
        set_demands(s, a, &d->changes[i]);
        app_mark_dirty(s, a);
        /* An earlier leader has paused the deployment. */
        if (d->changes[i].is_paused) {
            d->release.halt = HALT_PAUSED;
            d->release.culprit = i;
            d->current = d->states[i].step;
        }
    }
    /* For each task in d->victims, its app was scaled down by one. Clients repeat
     * requests, and is_scaled keeps a repeated request from scaling the app down
     * again. */
    for (size_t i = 0; i < d->victims.count; i++) {
        struct sched_task *t = task_get(s, d->victims.v[i]);
        if (t != NULL) {
            t->is_scaled = true;
        }
    }
    deployment_mark_dirty(s, d);
}

/* d stops acting on its apps, so that other deployments may change them. */
static void unlock(struct scheduler *s, struct deployment *d)
{
    s->running_deployments--;
    mu_list_remove(&d->dirty);
    for (size_t i = 0; i < d->change_count; i++) {
        struct sched_app *a = app_get(s, d->changes[i].app_id);
        if (a != NULL && a->deployment == d) {
            a->deployment = NULL;
            set_demands(s, a, NULL);
            app_mark_dirty(s, a);
        }
    }
}

void deployment_cancel(struct scheduler *s, struct deployment *d, const char *reason)
{
    emit_log(s, MU_WARN, "deployment cancelled: deployment=%s reason=%s", d->id.s,
             reason);
    emit_deployment_event(s, MU_EV_DEPLOYMENT_FAILED, d, reason);
    s->stats.deployments_failed++;
    s->runs.must_sweep = true;
    /* The command that cancels d has already removed its record from the registry. */
    unlock(s, d);
    deployment_free(d);
}

void deployment_ended(struct scheduler *s, const struct mu_uuid *id)
{
    struct deployment *d = deployment_get(s, id->s);
    if (d == NULL || d->state != DEPLOYMENT_ENDING) {
        return;
    }
    /* Report the success only now. While the record exists, the next leader could find it
     * and run the deployment again. */
    emit_deployment_event(s, MU_EV_DEPLOYMENT_SUCCESS, d, NULL);
    s->stats.deployments_done++;
    deployment_free(d);
}

/* This runs after each change of a task, and a step may have thousands of apps. So begin
 * with the app that was not done the last time, and not with those that were. */
static bool step_is_done(const struct scheduler *s, struct deployment *d)
{
    const struct mu_deployment_step *step = &d->plan.steps[d->current - 1];
    for (size_t n = 0; n < step->count; n++) {
        size_t i = (d->awaited + n) % step->count;
        const struct sched_app *a = app_get(s, step->actions[i].app_id);
        if (a != NULL && a->deployment == d && !goal_ends_step(a)) {
            d->awaited = i;
            return false;
        }
    }
    return release_find_watched(d) == NULL;
}

static void enter_step(struct scheduler *s, struct deployment *d)
{
    d->current++;
    emit_deployment_event(s, MU_EV_DEPLOYMENT_INFO, d, NULL);
    /* These apps have another goal in the new step. */
    const struct mu_deployment_step *step = &d->plan.steps[d->current - 1];
    for (size_t i = 0; i < step->count; i++) {
        struct sched_app *a = app_get(s, step->actions[i].app_id);
        if (a != NULL) {
            app_mark_dirty(s, a);
        }
    }
    /* The step may be done already, for example after a failover. In that case no task
     * will change, so nothing else would mark the deployment as dirty. */
    deployment_mark_dirty(s, d);
}

static void leave_step(struct scheduler *s, struct deployment *d)
{
    const struct mu_deployment_step *step = &d->plan.steps[d->current - 1];
    for (size_t i = 0; i < step->count; i++) {
        if (step->actions[i].kind == MU_ACTION_STOP) {
            emit_event(s, MU_EV_APP_TERMINATED)->app_id =
                mu_arena_strdup(&s->arena, step->actions[i].app_id);
        }
    }
    emit_deployment_event(s, MU_EV_DEPLOYMENT_STEP_SUCCESS, d, NULL);
}

/* Return true if d deletes an app that has persistent volumes. The end of d destroys
 * these volumes. */
static bool has_doomed_volumes(const struct scheduler *s, const struct deployment *d)
{
    bool has = false;
    for (size_t i = 0; i < d->change_count; i++) {
        const char *id = d->changes[i].app_id;
        has = has || (app_definition(s, id) == NULL && homes_first(s, id) != NULL);
    }
    return has;
}

/* Return true if d must trim its record before it gives up the volumes of deleted apps.
 *
 * It may take several commits to store that d has given up its homes and that d has
 * ended. If the leader dies between these commits, the next leader finds the record of d,
 * but some volumes are lost already. That leader must not accept an undo of d. A trimmed
 * record prevents the undo: it has only the deleted apps, and their tasks have all ended,
 * so the next leader ends d before it runs any command. If the record still had the other
 * changes, d would keep running, for example until the agents have reported its tasks,
 * and a user could undo d in that time. */
static bool needs_trim(const struct scheduler *s, const struct deployment *d)
{
    bool keeps_an_app = false;
    for (size_t i = 0; i < d->change_count; i++) {
        keeps_an_app = keeps_an_app || d->changes[i].to != NULL;
    }
    return d->trim == TRIM_NONE && keeps_an_app && has_doomed_volumes(s, d);
}

void deployment_trimmed(struct scheduler *s, const struct mu_uuid *id)
{
    struct deployment *d = deployment_get(s, id->s);
    /* A user may have cancelled the deployment during the commit. */
    if (d != NULL) {
        d->trim = TRIM_STORED;
        deployment_mark_dirty(s, d);
    }
}

void deployment_advance(struct scheduler *s, struct deployment *d)
{
    if (d->state != DEPLOYMENT_RUNNING || d->trim == TRIM_STORING ||
        d->release.halt != HALT_NONE) {
        return;
    }
    order_wake(s, d);
    stops_wake(s, d);
    /* The registry may already have stored a command that restores the deleted app. So
     * wait for the result of that commit before destroying the app's volumes. */
    if (d->is_being_cancelled && has_doomed_volumes(s, d)) {
        return;
    }
    /* A deployment with a trimmed record has left its last step already. */
    if (d->current > 0 && d->trim == TRIM_NONE) {
        if (!step_is_done(s, d)) {
            return;
        }
        leave_step(s, d);
    }
    if (d->current < d->plan.step_count) {
        enter_step(s, d);
        return;
    }
    if (needs_trim(s, d)) {
        d->trim = TRIM_STORING;
        store_deployment_trim(s, &d->id);
        return;
    }
    emit_log(s, MU_INFO, "deployment done: deployment=%s", d->id.s);
    /* The data of deleted apps was kept while a user could still undo the deployment.
     * Give up that data now. */
    for (size_t i = 0; i < d->change_count; i++) {
        if (app_definition(s, d->changes[i].app_id) == NULL) {
            homes_give_up_all(s, d->changes[i].app_id);
        } else {
            probation_begin(app_get(s, d->changes[i].app_id));
        }
    }
    /* Unlock the apps at once. If a command changes one of the apps before the
     * deployment's record is removed, commands/commands.c removes the record in
     * the commit of that command. */
    unlock(s, d);
    d->state = mu_sm_move(&deployment_sm, d->state, DEPLOYMENT_ENDING);
    store_deployment_end(s, &d->id);
}
