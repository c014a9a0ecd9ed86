/* See queue.h. */
#include "machine/launch/queue.h"

#include <inttypes.h>

#include "base/check.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/launch/backoff.h"
#include "machine/launch/needs.h"
#include "machine/machine.h"
#include "machine/releases/release.h"
#include "machine/roles.h"
#include "machine/store/batch.h"
#include "machine/store/records.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

#define FAILED_STARTS_KEPT 16u

bool queue_is_delayed(const struct scheduler *s, const struct sched_app *a)
{
    return backoff_left(&a->launch.backoff, s->now.mono_ms) > 0;
}

/* Put the app into the list `ready` or `delayed`, or into neither if it wants no
 * instances. An app that becomes ready asks for all offers again, because earlier offers
 * were declined without considering this app. */
static void place(struct scheduler *s, struct sched_app *a)
{
    struct launch_entry *e = &a->launch;
    bool was_ready = e->is_ready, was_waiting = mu_list_linked(&e->link);
    mu_list_remove(&e->link);
    needs_leave(s, e);
    e->is_ready = false;
    if (e->want == 0) {
        e->spread = (struct launch_spread){0};
        e->awaited_retry = 0;
        (void)mu_omap_remove(&s->queue.waiting, a->id);
        timer_set(s, &e->timer, MU_NEVER_MS);
        return;
    }
    if (!was_waiting) {
        mu_omap_put(&s->queue.waiting, a->id, a);
    }
    /* A delayed app takes no part in matching until its timer fires. */
    if (queue_is_delayed(s, a)) {
        mu_list_append(&s->queue.delayed, &e->link);
        timer_set(s, &e->timer, e->backoff.deadline_ms);
        return;
    }
    mu_list_append(&s->queue.ready, &e->link);
    needs_join(s, e);
    timer_set(s, &e->timer, MU_NEVER_MS);
    e->is_ready = true;
    s->demand.new_work = s->demand.new_work || !was_ready;
}

static void set_def(struct launch_entry *e, const struct mu_app *def)
{
    if (e->def != def) {
        const struct mu_app *before = e->def;
        e->def = def != NULL ? mu_app_ref(def) : NULL;
        mu_app_unref(before);
        queue_model_release(&e->model);
    }
}

static void unrecord(struct scheduler *s, struct sched_app *a)
{
    mu_strings_release(&a->launch.failed_starts);
    if (a->launch.is_recorded) {
        a->launch.is_recorded = false;
        store_delay(s, a->id);
    }
}

/* The app wants instances again, which ends its quiet time (the period without failures,
 * see backoff.h). If the quiet time was long enough, forget the app's failures. But keep
 * the failures while an instance is still starting, because that instance may fail
 * too. */
static void end_quiet_time(struct scheduler *s, struct sched_app *a)
{
    struct backoff *b = &a->launch.backoff;
    if (b->active && a->def != NULL && tally_both(&a->tally, CLASS_STARTING) == 0) {
        backoff_expire(b, a->def, s->now.mono_ms);
        if (!b->active) {
            unrecord(s, a);
        }
    }
}

void queue_want(struct scheduler *s,
                struct sched_app *a,
                const struct mu_app *def,
                uint32_t want)
{
    struct launch_entry *e = &a->launch;
    want = def != NULL ? want : 0;
    bool more = want > e->want;
    if (e->want == 0 && want > 0) {
        end_quiet_time(s, a);
        e->since_ms = s->now.wall_ms;
    }
    /* The new version may suit offers that the old one refused. So forget the refusals
     * and ask for all offers again. */
    if (want > 0 && e->def != def) {
        if (mu_omap_get(&s->roles.used, roles_of_app(s, def)) == NULL) {
            roles_note_app(s, def);
        }
        needs_leave(s, e);
        needs_forget_offers(e);
        e->last_used_ms = 0;
        s->demand.new_work = s->demand.new_work || e->is_ready;
    }
    set_def(e, want > 0 ? def : NULL);
    if (want == e->want) {
        /* A need is a group of apps that require the same from an offer
         * (launch/needs.h). The code above took the entry out of its group, because the
         * new version may belong in another one. So join a group again. */
        if (e->is_ready && e->need == NULL) {
            needs_join(s, e);
        }
        return;
    }
    e->want = want;
    place(s, a);
    s->demand.new_work = s->demand.new_work || (more && e->is_ready);
}

void queue_taken(struct scheduler *s, struct sched_app *a)
{
    MU_PRE(a->launch.want > 0);
    a->launch.want--;
    a->launch.last_used_ms = s->now.wall_ms;
    if (a->launch.want == 0) {
        set_def(&a->launch, NULL);
        place(s, a);
    }
}

/* Instances that were launched before the last failure probably fail for the same reason.
 * So they do not make the delay longer: failures that happen together count as one. A
 * failure of an old configuration does not count either, because the next launch uses the
 * wanted configuration, unless a release holds the app back. A release that has failed
 * launches only the old one. */
void queue_failed(struct scheduler *s, struct sched_app *a, const struct sched_task *t)
{
    struct launch_entry *e = &a->launch;
    const struct mu_app *params = a->def != NULL ? a->def : t->def;
    bool is_launched_again =
        t->is_old ? a->is_held_back : !a->is_held_back || !release_is_culprit(a);
    if (!is_launched_again || (e->failed_ms != 0 && t->launched_ms <= e->failed_ms)) {
        return;
    }
    /* If the task never ran, the time that it spent starting does not count as quiet
     * time. */
    if (t->running_ms == 0) {
        backoff_advance(&e->backoff, s->now.mono_ms);
    }
    bool is_at_start =
        t->running_ms == 0 || s->now.mono_ms - t->running_ms < SCHED_SETTLE_MS;
    if (is_at_start && a->tally.n[t->is_old][CLASS_UP] > 0 &&
        e->failed_starts.count < FAILED_STARTS_KEPT) {
        mu_strings_add(&e->failed_starts, t->agent->id.s);
    }
    backoff_fail(&e->backoff, params, s->now.mono_ms);
    e->failed_ms = s->now.mono_ms;
    e->failed_wall_ms = s->now.wall_ms;
    e->is_recorded = true;
    store_delay(s, a->id);
    place(s, a);
    emit_log(s, MU_INFO, "next launch delayed after a failure: app=%s delay_ms=%" PRIu64,
             a->id, e->backoff.delay_ms);
}

void queue_alive(struct scheduler *s, struct sched_app *a)
{
    backoff_advance(&a->launch.backoff, s->now.mono_ms);
}

void queue_reset(struct scheduler *s, struct sched_app *a)
{
    bool was_delayed = queue_is_delayed(s, a);
    backoff_reset(&a->launch.backoff);
    /* When failed_ms is 0, the next failure always counts: see queue_failed(). */
    a->launch.failed_ms = 0;
    unrecord(s, a);
    if (was_delayed) {
        place(s, a);
    }
}

void queue_places_changed(struct scheduler *s, struct sched_app *a)
{
    const struct launch_entry *e = &a->launch;
    s->demand.new_work =
        s->demand.new_work ||
        (e->is_ready && (e->def->constraint_count > 0 || e->def->disk_count > 0));
}

/* The previous leader stored the time of the failure. Its clock may differ from ours, so
 * the failure may seem to be in the future. Treat such a failure as if it had just
 * happened, so that the app never waits longer than the full delay. Forget the delay if
 * it ended so long ago that the quiet time (backoff.h) has passed too. */
void queue_restore(struct scheduler *s, struct sched_app *a)
{
    struct launch_entry *e = &a->launch;
    const struct scheduler_delay_record *r = e->loaded;
    if (r == NULL) {
        return;
    }
    e->is_recorded = true;
    uint64_t most_ms = a->def != NULL ? a->def->max_launch_delay_ms : 0;
    uint64_t delay_ms = r->delay_ms < most_ms ? r->delay_ms : most_ms;
    uint64_t age_ms =
        s->now.wall_ms > r->failed_ms ? (uint64_t)(s->now.wall_ms - r->failed_ms) : 0;
    bool is_valid = a->def != NULL && a->def->last_config_ms == r->config_ms &&
                    (age_ms < delay_ms || age_ms - delay_ms <= most_ms);
    /* The delay only applies to the configuration that has failed. */
    if (is_valid) {
        e->failed_wall_ms = r->failed_ms;
        uint64_t left_ms = age_ms < delay_ms ? delay_ms - age_ms : 0;
        uint64_t deadline_ms = later_ms(s->now.mono_ms, left_ms);
        e->backoff = (struct backoff){.active = true,
                                      .delay_ms = delay_ms,
                                      .reference_ms = deadline_ms,
                                      .deadline_ms = deadline_ms};
    } else {
        unrecord(s, a);
    }
    delay_release(e->loaded);
    e->loaded = NULL;
}

void queue_on_timer(struct scheduler *s, struct sched_app *a)
{
    place(s, a);
}

uint64_t queue_next_deadline(const struct scheduler *s)
{
    uint64_t next = MU_NEVER_MS;
    /* The list is not sorted by deadline, so scan all entries. */
    mu_list_each (const struct launch_entry, e, &s->queue.delayed, link) {
        next = e->backoff.deadline_ms < next ? e->backoff.deadline_ms : next;
    }
    return next;
}
