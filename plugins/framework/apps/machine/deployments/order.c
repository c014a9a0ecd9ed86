/* See order.h. */
#include "machine/deployments/order.h"

#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/health/explain.h"
#include "machine/machine.h"
#include "machine/releases/before.h"
#include "machine/releases/faults.h"
#include "machine/releases/shared_files.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"

/* No event tells a deployment about the apps outside it. */
enum { ORDER_AGAIN_MS = 1000, ORDER_REASON_MAX = 2000 };

enum prospect {
    PROSPECT_MET,
    PROSPECT_COMING,   /* the other app's release or check limits the wait */
    PROSPECT_DOUBTFUL, /* only the deadline of the waiting app does */
    PROSPECT_UNHEALTHY,
    PROSPECT_ABSENT /* the other app has ended, or will not start */
};

static bool brings_first_instances(const struct scheduler_change *c, uint32_t kind)
{
    return c->is_release || c->from == NULL || c->from->instances == 0 ||
           (kind == MU_ACTION_RESTART && !c->to->release.is_set);
}

void order_plan(struct deployment *d)
{
    for (size_t i = 0; MU_ID_EMPTY(d->release.undoes) && i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        struct change_state *st = &d->states[i];
        if (st->step == 0 || c->to == NULL || c->to->instances == 0 ||
            !brings_first_instances(c, st->kind)) {
            continue;
        }
        if (shared_files_concern(d, c)) {
            st->files.role = FILES_UNDECIDED;
            d->has_undecided_files = true;
        }
        st->is_waiting = c->to->depends_on_count > 0 || st->files.role != FILES_FREE;
        d->has_order = d->has_order || st->is_waiting || before_is_stop_first(c->to);
    }
}

/* ---- one condition ---- */

static bool has_crashed_in(const struct deployment *d, const struct sched_app *other)
{
    const struct scheduler_failure_record *f = other->failure;
    return f != NULL && f->state == MU_TASK_FAILED && f->version_ms >= d->version_ms;
}

static enum prospect prospect_of_start(const struct deployment *d,
                                       const struct sched_app *other)
{
    if (other->deployment != d || has_crashed_in(d, other) ||
        goal_has_its_instances(other)) {
        return PROSPECT_MET;
    }
    const uint32_t *n = other->tally.n[0];
    struct goal g;
    goal_of(other, &g);
    return n[CLASS_FRESH] + n[CLASS_SETTLING] + n[CLASS_UP] + n[CLASS_SICK] >= g.count
               ? PROSPECT_MET
               : PROSPECT_COMING;
}

static bool gives_verdict(const struct mu_checks *checks)
{
    for (size_t i = 0; i < checks->count; i++) {
        if (checks->v[i].purpose == MU_CHECK_HEALTH && checks->v[i].max_failures == 0) {
            return false;
        }
    }
    return true;
}

static enum prospect prospect_of_task(const struct deployment *d,
                                      const struct sched_task *t)
{
    if (t->state != MU_TASK_RUNNING || tally_is_unknown(t)) {
        return PROSPECT_DOUBTFUL;
    }
    if (t->counted_class == CLASS_UP && !t->is_excused) {
        return PROSPECT_MET;
    }
    if (t->verdict.is_failing) {
        return PROSPECT_UNHEALTHY;
    }
    /* The check of a program that keeps crashing begins anew each time. */
    return t->verdict.health != HEALTH_GOOD && gives_verdict(&t->def->checks) &&
                   t->app->launch.failed_wall_ms < d->version_ms
               ? PROSPECT_COMING
               : PROSPECT_DOUBTFUL;
}

/* The release of the app's version has failed, and it has crashed again since d began. */
static bool fails_again(const struct deployment *d, const struct sched_app *other)
{
    return other->releases.count > 0 &&
           releases_result(other, other->releases.count - 1) == MU_RELEASE_FAILED &&
           other->launch.failed_wall_ms > d->version_ms;
}

/* One healthy instance will do, so that a lost host holds up no other app. */
static enum prospect prospect_of_health(const struct deployment *d,
                                        const struct sched_app *other)
{
    bool is_changing = other->deployment == d;
    if (failure_has_ended(other) || (is_changing && d->states[other->change].has_fault)) {
        return PROSPECT_ABSENT;
    }
    if (is_changing && !goal_has_its_instances(other)) {
        return PROSPECT_COMING;
    }
    enum prospect best = PROSPECT_ABSENT;
    TASK_WALK(walk, other);
    for (const struct sched_task *t;
         best != PROSPECT_MET && (t = task_walk_next(&walk)) != NULL;) {
        if (t->is_counted && t->counted_class != CLASS_KILLING) {
            enum prospect own = prospect_of_task(d, t);
            best = own < best ? own : best;
        }
    }
    if (best >= PROSPECT_DOUBTFUL && !is_changing && fails_again(d, other)) {
        return PROSPECT_ABSENT;
    }
    return best == PROSPECT_ABSENT ? PROSPECT_DOUBTFUL : best;
}

static enum prospect prospect_of(const struct scheduler *s,
                                 const struct deployment *d,
                                 const struct mu_dependency *entry)
{
    const struct sched_app *other = app_get(s, entry->app_id);
    if (other == NULL || other->def == NULL || other->def->instances == 0 ||
        other->def->holds_only) {
        return PROSPECT_MET;
    }
    if (other->deployment == d && release_holds(other)) {
        return PROSPECT_COMING;
    }
    enum prospect p = before_is_stalled(other) && other->tasks.count == 0
                          ? PROSPECT_ABSENT
                      : entry->needs_health ? prospect_of_health(d, other)
                                            : prospect_of_start(d, other);
    return entry->is_optional && p >= PROSPECT_UNHEALTHY ? PROSPECT_MET : p;
}

/* ---- one app ---- */

/* The condition with the worst prospect. job_id is NULL for those of the instances. */
static const struct mu_dependency *
find_unmet(const struct scheduler *s, const struct sched_app *a, const char *job_id)
{
    const struct mu_dependency *found = NULL;
    enum prospect worst = PROSPECT_MET;
    for (size_t i = 0; i < a->def->depends_on_count; i++) {
        const struct mu_dependency *entry = &a->def->depends_on[i];
        if (entry->app_id != NULL && texts_equal(entry->job_id, job_id)) {
            enum prospect own = prospect_of(s, a->deployment, entry);
            found = own > worst ? entry : found;
            worst = own > worst ? own : worst;
        }
    }
    return found;
}

void order_settle(struct scheduler *s, struct sched_app *a)
{
    struct deployment *d = a->deployment;
    if (d == NULL) {
        return;
    }
    shared_files_settle(s, d);
    struct change_state *st = &d->states[a->change];
    if (!st->is_waiting) {
        return;
    }
    const char *job_id = release_awaited_job(a);
    st->awaited = NULL;
    if (job_id == NULL && tally_present(&a->tally, 0) + failure_finished(a, a->def) > 0) {
        st->is_waiting = false;
    } else if (st->step <= d->current && d->release.halt == HALT_NONE &&
               !st->job.has_run) {
        st->awaited = find_unmet(s, a, job_id);
        st->is_waiting = job_id != NULL || st->awaited != NULL ||
                         shared_files_find_job(s, a) != NULL ||
                         shared_files_find_unstopped(s, a) != NULL;
        /* Failures of the old version must not delay the new one. */
        if (!st->is_waiting && a->is_held_back && a->launch.def != a->def) {
            queue_reset(s, a);
        }
    }
}

uint64_t order_judge(struct scheduler *s, struct sched_app *a)
{
    const struct deployment *d = a->deployment;
    const struct mu_dependency *entry = d != NULL ? d->states[a->change].awaited : NULL;
    /* The deadline of the job's own app limits this wait. */
    if (d != NULL && release_awaited_job(a) == NULL &&
        shared_files_find_job(s, a) != NULL && entry == NULL) {
        release_progress(s, a, ORDER_AGAIN_MS);
        return later_ms(s->now.mono_ms, ORDER_AGAIN_MS);
    }
    if (entry == NULL) {
        return MU_NEVER_MS;
    }
    enum prospect p = prospect_of(s, d, entry);
    if (p == PROSPECT_COMING) {
        release_progress(s, a, ORDER_AGAIN_MS);
    } else if (p >= PROSPECT_UNHEALTHY) {
        MU_AUTO_BUF(reason, ORDER_REASON_MAX);
        (void)mu_buf_printf(&reason, "It depends on %s, which %s",
                            plug_name_beside(a->def, entry->app_id),
                            p == PROSPECT_UNHEALTHY ? "is unhealthy" : "does not run");
        explain_put_checks(app_get(s, entry->app_id), true, s->now.mono_ms, &reason);
        (void)mu_buf_printf(&reason, ". See '%s', and %s again when it is well.",
                            plug_app_command(a->def, "why", entry->app_id + 1).s,
                            plug_has_project(a->def) ? "deploy" : "apply");
        (void)release_fail(s, a, mu_buf_str(&reason)); /* any other change waits on */
    }
    return later_ms(s->now.mono_ms, ORDER_AGAIN_MS);
}

void order_wake(struct scheduler *s, struct deployment *d)
{
    size_t progress = d->has_order ? before_stop_progress(s, d) : 0;
    if (progress != d->stop_progress) {
        d->stop_progress = progress;
        deployment_mark_apps_dirty(s, d);
    }
    for (size_t i = 0; d->has_order && i < d->change_count; i++) {
        const struct change_state *st = &d->states[i];
        if ((st->awaited != NULL && prospect_of(s, d, st->awaited) == PROSPECT_MET) ||
            (st->has_fault && !release_defers_faults(d, i))) {
            app_mark_dirty(s, app_get(s, d->changes[i].app_id));
        }
    }
}

bool order_put_waiting(const struct scheduler *s,
                       const struct sched_app *a,
                       uint64_t now_ms,
                       struct mu_buf *out)
{
    const struct deployment *d = a->deployment;
    const struct mu_dependency *entry = d != NULL ? d->states[a->change].awaited : NULL;
    if (entry == NULL) {
        return false;
    }
    (void)mu_buf_printf(out, "%s: %s %s yet", app_name(a),
                        plug_name_beside(a->def, entry->app_id),
                        entry->needs_health ? "is not healthy" : "has not started");
    const struct sched_app *other = app_get(s, entry->app_id);
    if (other != NULL) {
        explain_put_checks(other, true, now_ms, out);
    }
    return true;
}
