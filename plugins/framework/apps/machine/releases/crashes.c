/* See crashes.h. */
#include "machine/releases/crashes.h"

#include "apps/compose_service.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/machine.h"
#include "machine/releases/baseline.h"
#include "machine/releases/faults.h"
#include "machine/releases/probation.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tasks.h"

/* After a crash, an instance must outlast twice the longest attempt by this much. */
#define CRASH_MARGIN_MS 5000u

static bool has_listened(const struct sched_app *a)
{
    const struct scheduler_change *c = release_of(a);
    if (c == NULL) {
        return a->probation.is_open && a->probation.was_server;
    }
    return baseline_former_ports(a)->count > 0 && !c->baseline.allows_fewer_ports &&
           !c->baseline.has_served;
}

bool crashes_must_keep_running(const struct sched_app *a, const struct mu_app *def)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        if (def->exposed[i].host != NULL || def->exposed[i].public_port != 0) {
            return plug_is_compose_service(def);
        }
    }
    return has_listened(a);
}

static bool is_first_start(const struct scheduler_change *c)
{
    return c->back == NULL || c->back->instances == 0 || c->from == NULL ||
           c->from->instances == 0;
}

/* Is `other` starting, so that `crashed` may have missed it? */
static bool
is_starting(const struct sched_app *other, const struct mu_app *crashed, uint64_t now_ms)
{
    const struct deployment *d = other->deployment;
    const struct change_state *st = &d->states[other->change];
    /* A service whose turn has not come may be waiting for the crashed one. */
    if (other->def == NULL || other->def->holds_only || st->step == 0 ||
        st->step > d->current || release_is_early(other) || st->has_quit ||
        failure_tolerated(other) != NULL) {
        return false;
    }
    struct goal g;
    goal_of(other, &g);
    if (other->tally.n[0][CLASS_UP] < (g.canaries > 0 ? g.canaries : g.count)) {
        return true;
    }
    return release_names_job(&crashed->dependencies, other->id) &&
           probation_may_be_starting(other, now_ms);
}

static bool is_peer_starting(const struct scheduler *s, const struct sched_app *a)
{
    const struct deployment *d = a->deployment;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct sched_app *other = app_get(s, d->changes[i].app_id);
        if (other != NULL && other != a && is_starting(other, a->def, s->now.mono_ms)) {
            return true;
        }
    }
    return false;
}

bool crashes_lack_dependency(const struct scheduler *s, const struct sched_app *a)
{
    for (size_t i = 0; i < a->def->dependencies.count; i++) {
        const struct sched_app *other = app_get(s, a->def->dependencies.v[i]);
        if (other != NULL && other->deployment == a->deployment &&
            is_starting(other, a->def, s->now.mono_ms)) {
            return true;
        }
    }
    return probation_misses_dependency(s, a);
}

/* The service exits with 0 and starts again. If that is how it works, it has reached its
 * goal. An app of Marathon's API shows that by not having stayed up before either. */
static void note_quit(const struct sched_task *t)
{
    struct deployment *d = t->app->deployment;
    probation_note_completion(t);
    if (d != NULL && !t->is_old &&
        (plug_is_compose_service(t->def) ||
         d->changes[t->app->change].former == FORMER_UNWELL)) {
        d->states[t->app->change].has_quit = true;
    }
}

static void restart_watch(struct change_state *st, uint64_t attempt_ms)
{
    if (attempt_ms > st->longest_attempt_ms) {
        st->longest_attempt_ms = attempt_ms;
    }
    st->has_quit = false;
    st->watch.has_passed = false;
    /* A watch that ends with a crash counts toward the deadline. */
    if (st->watch.phase == MU_PHASE_WATCHING) {
        st->watch.phase = MU_PHASE_ROLLING;
    }
}

/* Count the crash of t. Returns true if it fails the release. */
static bool take_crash(const struct scheduler *s, const struct sched_task *t)
{
    const struct sched_app *a = t->app;
    const struct scheduler_change *c = release_of(a);
    if (c == NULL || t->is_old) {
        return false;
    }
    if (!plug_is_compose_service(a->def) || !failure_may_be_tolerated(a)) {
        return !a->def->may_end_at_start;
    }
    struct change_state *st = &a->deployment->states[a->change];
    if (st->is_given_up) {
        return false;
    }
    restart_watch(st, t->running_ms != 0 ? s->now.mono_ms - t->running_ms : 0);
    if (is_peer_starting(s, a) || probation_misses_dependency(s, a)) {
        return false;
    }
    /* Docker Compose would not start this service again, so it cannot rely on that. */
    if (!a->def->may_end_at_start) {
        return true;
    }
    crash_loop_add(&st->crashes, t, s->now.mono_ms);
    return st->crashes.is_looping && (!is_first_start(c) || baseline_is_tolerated(a));
}

void crashes_note_exit(struct scheduler *s,
                       const struct sched_task *t,
                       uint32_t state,
                       const struct mu_task_status *status)
{
    const struct mu_app *def = t->app->def;
    if (def == NULL) {
        return;
    }
    if (t->never_ran) {
        release_on_fault(s, t, status->task_id.s, "has failed", status->message);
        return;
    }
    if (state == MU_TASK_FINISHED && def->may_end_at_start) {
        if (!crashes_must_keep_running(t->app, def)) {
            note_quit(t);
            return;
        }
        failure_remember(s, t, MU_TASK_FAILED, status->message);
    }
    probation_note_crash(s, t);
    if (take_crash(s, t)) {
        release_on_fault(s, t, status->task_id.s,
                         state == MU_TASK_FINISHED ? "exited unexpectedly" : "has failed",
                         status->message);
    }
}

/* Has an instance of the release exited for good, although it should not have? */
static bool has_lost_instance(const struct sched_app *a, const struct scheduler_change *c)
{
    if (c->former == FORMER_ENDED || failure_finished(a, a->def) == 0 ||
        a->failure->version_ms < c->to->version_ms) {
        return false;
    }
    return failure_given_up(a) > 0 ||
           (crashes_must_keep_running(a, a->def) && !is_first_start(c));
}

void crashes_judge(struct scheduler *s, struct sched_app *a)
{
    const struct scheduler_change *c = release_of(a);
    if (c == NULL || a->failure == NULL) {
        return;
    }
    struct change_state *st = &a->deployment->states[a->change];
    st->has_fault |= probation_take_failure(a) || has_lost_instance(a, c);
    if (!st->has_fault || release_defers_faults(a->deployment, a->change)) {
        return;
    }
    st->has_fault = false;
    if (release_gives_up(s, a)) {
        return;
    }
    mu_auto_free char *reason = mu_xasprintf("A new instance on %s has failed: %s.",
                                             a->failure->host, a->failure->message);
    release_fail_by_last_failure(s, a, reason);
}

uint64_t crashes_watch_ms(const struct sched_app *a)
{
    if (!plug_is_compose_service(a->def) || failure_tolerated(a) == NULL ||
        a->deployment->states[a->change].is_given_up) {
        return 0;
    }
    /* A busy host can stretch an attempt that is going to crash like the others. */
    uint64_t ms = 2 * a->deployment->states[a->change].longest_attempt_ms;
    return sooner_ms(ms, (uint64_t)2 * PROBATION_MS) + CRASH_MARGIN_MS;
}
