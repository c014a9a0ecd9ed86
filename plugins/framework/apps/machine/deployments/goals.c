/* See goals.h. */
#include "machine/deployments/goals.h"

#include "apps/applying/owners.h"
#include "base/omap.h"
#include "containers/images/pins.h"
#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/apps/digests.h"
#include "machine/apps/same_task.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/rolling.h"
#include "machine/moves/plan.h"
#include "machine/releases/before.h"
#include "machine/releases/migration.h"
#include "machine/scheduler.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"

/* How many instances may exist in addition to those of `old`? Both versions must allow
 * them. */
static uint32_t room_beside(const struct mu_app *old, const struct mu_app *next)
{
    struct rolling_limits x, y;
    rolling_limits(old->instances, &old->upgrade, false, 0, &x);
    rolling_limits(old->instances, &next->upgrade, false, 0, &y);
    uint32_t most = x.max_capacity < y.max_capacity ? x.max_capacity : y.max_capacity;
    return old->instances > 0 ? most - old->instances : 0;
}

/* Keep the instances of `old`, as far as its jobs allow that. */
static void
hold_version(const struct sched_app *a, const struct mu_app *old, struct goal *out)
{
    /* Only the current version gets its digests. */
    if (old != a->def && plug_images_are_pending(old) && old->instances > 0) {
        old = digests_last_good(a);
    }
    out->mode = GOAL_HOLD;
    out->def = before_launchable(a, old);
    out->count = out->def != NULL ? out->def->instances : 0;
}

/* An app that was suspended during its release has an older version as its way back. That
 * one must not start while the app waits: a migration may have run since, and a step that
 * only scales would never replace its instances. */
static const struct mu_app *version_meanwhile(const struct sched_app *a)
{
    const struct scheduler_change *c = &a->deployment->changes[a->change];
    if (c->from != NULL && c->from->instances == 0) {
        return c->from;
    }
    /* While it is undecided which image the data belongs to, neither starts. */
    const struct migration migration = migration_since(a, release_old_version(c));
    if (migration.state != MIGRATION_NONE) {
        return migration.version;
    }
    if (c->back == NULL) {
        return c->from;
    }
    /* A forced change may have replaced the start that followed the suspension. */
    bool waits = a->deployment->states[a->change].step > a->deployment->current ||
                 release_is_early(a);
    for (size_t i = 0; waits && a->tasks.count == 0 && i < a->versions.count; i++) {
        const struct mu_app *v = a->versions.v[i];
        if (v->version_ms > c->back->version_ms && v->instances == 0) {
            return v;
        }
    }
    return c->back;
}

/* If the held version has the wanted configuration, its instances count as new ones. */
static bool launches_old(const struct sched_app *a, const struct mu_app *held)
{
    return held->version_ms < a->restart_ms || !app_same_task(held, a->def);
}

static void hold_back(const struct sched_app *a, struct goal *out)
{
    const struct scheduler_change *c = &a->deployment->changes[a->change];
    const uint32_t *n = a->tally.n[0];
    hold_version(a, version_meanwhile(a), out);
    out->is_held_back = true;
    if (out->def == NULL || release_is_early(a)) {
        return;
    }
    out->canaries = a->deployment->release.halt == HALT_NONE ? release_canaries(c) : 0;
    /* Canaries come in addition. Other new instances count as capacity if they may be
     * serving users, or if they have the place that an old instance would need. */
    if (release_canaries(c) > 0) {
        out->count += tally_present(&a->tally, 0);
    } else if (!app_is_tied(out->def) && !app_is_tied(a->def) && !out->def->every_host &&
               launches_old(a, out->def)) {
        uint32_t idle = n[CLASS_STARTING] + n[CLASS_SETTLING] + n[CLASS_SICK];
        uint32_t room = room_beside(out->def, a->def);
        out->count += idle < room ? idle : room;
    }
}

bool goal_only_holds(const struct sched_app *a)
{
    bool is_new = a->deployment != NULL && a->deployment->changes[a->change].from == NULL;
    return a->def != NULL &&
           (a->def->holds_only || (is_new && plug_is_retired_owner(a->def)));
}

static void find_goal(const struct sched_app *a, struct goal *out)
{
    *out = (struct goal){.mode = GOAL_KEEP, .def = a->def};
    out->count = a->def != NULL ? a->def->instances : 0;
    /* A holder does not wait for its step, because borrowers of earlier steps need it. */
    if (a->def != NULL && goal_only_holds(a)) {
        out->count = a->def->holds_only ? out->count : 1;
        return;
    }
    if (before_is_stalled(a) && before_launchable(a, a->def) != a->def) {
        hold_version(a, a->def, out);
        out->is_held_back = true;
        return;
    }
    if (a->deployment == NULL) {
        return;
    }
    const struct change_state *st = &a->deployment->states[a->change];
    enum before_stop stop = before_stop_of(a);
    if (stop != BEFORE_RUNS) {
        out->mode = GOAL_HOLD;
        out->stops_for_jobs = stop == BEFORE_STOPS;
        out->def = out->stops_for_jobs ? a->def : NULL;
        out->count = out->stops_for_jobs ? out->count : 0;
        return;
    }
    if (release_holds(a)) {
        hold_back(a, out);
        return;
    }
    if (st->step == 0 || st->step < a->deployment->current) {
        return;
    }
    if (st->step > a->deployment->current) {
        /* The app already has its new definition. But until its step begins, it keeps
         * running the old one. */
        hold_version(a, version_meanwhile(a), out);
        return;
    }
    out->mode = st->kind == MU_ACTION_STOP      ? GOAL_STOP
                : st->kind == MU_ACTION_RESTART ? GOAL_RESTART
                                                : GOAL_SCALE;
}

void goal_of(const struct sched_app *a, struct goal *out)
{
    find_goal(a, out);
    out->count = slots_are_wanted(out->def) ? a->slots.count : out->count;
    uint32_t finished = failure_finished(a, out->def);
    out->count -= finished < out->count ? finished : out->count;
}

/* Count the instances that were launched before the deployment and that either have never
 * been up or are unreachable. A deployment cannot repair such instances, so it normally
 * does not wait for them. The exception is a deployment that adds instances, which must
 * wait until the full number runs. */
static uint32_t count_earlier(const struct sched_app *a)
{
    uint32_t n = 0;
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        bool is_one = t->is_counted && (t->counted_class == CLASS_SETTLING ||
                                        t->counted_class == CLASS_UNREACHABLE ||
                                        t->counted_class == CLASS_SILENT);
        n += is_one && t->staged_ms < a->deployment->version_ms;
    }
    return n;
}

static bool scale_is_done(const struct sched_app *a, const struct goal *g)
{
    const struct scheduler_change *c = &a->deployment->changes[a->change];
    struct moves_plan p;
    moves_plan(&a->tally, g->def, g->count, &p);
    if (tally_both(&a->tally, CLASS_KILLING) > 0 ||
        tally_alive(&a->tally) > g->count + p.extra) {
        return false;
    }
    /* An inactive instance is on an agent that has been unreachable for a long time. That
     * agent may come back with the instance still running. So scaling to 0 is not
     * finished until the scheduler has given up these instances too. */
    if (g->count == 0) {
        return tally_both(&a->tally, CLASS_INACTIVE) == 0;
    }
    /* Instances of two classes count as done although they are not up. A CLASS_SICK
     * instance was healthy earlier, so scaling need not wait for it to recover. A
     * CLASS_FRESH instance has just started and has no health checks. Unlike a restart,
     * scaling does not replace working instances with fresh ones. So scaling need not
     * wait to see whether a fresh instance keeps running. */
    uint32_t counted = tally_both(&a->tally, CLASS_UP) +
                       tally_both(&a->tally, CLASS_SICK) +
                       tally_both(&a->tally, CLASS_FRESH);
    bool asks_for_more = c->from == NULL || c->to->instances > c->from->instances;
    /* count_earlier() scans all tasks, so ask it only if its answer can be enough. */
    uint32_t most = counted + tally_both(&a->tally, CLASS_SETTLING) +
                    tally_both(&a->tally, CLASS_UNREACHABLE) +
                    tally_both(&a->tally, CLASS_SILENT);
    return counted >= g->count ||
           (!asks_for_more && most >= g->count && counted + count_earlier(a) >= g->count);
}

static bool restart_is_done(const struct sched_app *a, const struct goal *g)
{
    bool old_left = tally_present(&a->tally, 1) > 0 || a->tally.n[1][CLASS_INACTIVE] > 0;
    return !old_left && a->tally.n[0][CLASS_KILLING] == 0 &&
           tally_alive(&a->tally) == g->count && a->tally.n[0][CLASS_UP] >= g->count;
}

bool goal_is_reached(const struct sched_app *a)
{
    return (a->deployment == NULL || release_has_passed(a)) && goal_has_its_instances(a);
}

bool goal_ends_step(const struct sched_app *a)
{
    return (release_has_passed(a) || release_watch_may_overlap(a)) &&
           goal_has_its_instances(a);
}

bool goal_has_its_instances(const struct sched_app *a)
{
    struct goal g;
    goal_of(a, &g);
    if (a->def != NULL && goal_only_holds(a)) {
        return a->held_version_ms == a->def->version_ms;
    }
    if (a->deployment != NULL && a->deployment->states[a->change].has_quit &&
        tally_present(&a->tally, 1) == 0) {
        return true;
    }
    if (slots_are_wanted(g.def) && (g.mode == GOAL_SCALE || g.mode == GOAL_RESTART)) {
        return a->deployment != NULL && a->slots.done_ms == a->deployment->version_ms;
    }
    switch (g.mode) {
    case GOAL_KEEP:
    case GOAL_HOLD:
        /* The current step has no action for this app. */
        return true;
    case GOAL_SCALE:
        return scale_is_done(a, &g);
    case GOAL_RESTART:
        return restart_is_done(a, &g);
    case GOAL_STOP:
        return a->tasks.count == 0;
    }
    return true;
}

/* Count the instances that are past their start period, and whose health cannot fail the
 * deployment. They may need the caller's next command to become healthy. */
static uint32_t count_retrying(const struct sched_app *a)
{
    uint32_t n = 0;
    if (!a->excuses_health) {
        return 0;
    }
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        n += t->is_counted && !t->counted_old && t->counted_class == CLASS_SETTLING &&
             t->verdict.health == HEALTH_BAD;
    }
    return n;
}

static bool new_version_serves(const struct sched_app *a)
{
    struct goal g;
    if (release_holds(a)) {
        return false;
    }
    if (goal_has_its_instances(a)) {
        return true;
    }
    /* People restart an app to end its old processes. */
    if (a->restart_ms != 0 && tally_present(&a->tally, 1) > 0) {
        return false;
    }
    goal_of(a, &g);
    const uint32_t *n = a->tally.n[0];
    return (g.mode == GOAL_RESTART || g.mode == GOAL_SCALE) && g.count > 0 &&
           !slots_are_wanted(g.def) &&
           n[CLASS_UP] + n[CLASS_FRESH] + count_retrying(a) == g.count &&
           tally_alive(&a->tally) == g.count;
}

bool goal_all_serve(const struct scheduler *s, const struct deployment *d)
{
    bool serves = d->current > 0 && d->current == d->plan.step_count &&
                  d->release.halt == HALT_NONE;
    for (size_t i = 0; serves && i < d->change_count; i++) {
        const struct sched_app *a = app_get(s, d->changes[i].app_id);
        serves = a == NULL || a->deployment != d || new_version_serves(a);
    }
    return serves;
}

bool goal_any_crashes(const struct scheduler *s, const struct deployment *d)
{
    for (size_t i = 0; i < d->change_count; i++) {
        const struct mu_app *to = d->changes[i].to;
        const struct sched_app *a = to != NULL ? app_get(s, to->id) : NULL;
        if (a != NULL && a->deployment == d && failure_tolerated(a) != NULL &&
            (!goal_has_its_instances(a) || d->states[i].watch.least_ms > 0)) {
            return true;
        }
    }
    return false;
}
