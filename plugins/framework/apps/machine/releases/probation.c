/* See probation.h. */
#include "machine/releases/probation.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose_service.h"
#include "machine/apps/apps.h"
#include "machine/apps/known_good.h"
#include "machine/apps/same_task.h"
#include "machine/deployments/deployments.h"
#include "machine/machine.h"
#include "machine/releases/baseline.h"
#include "machine/releases/before.h"
#include "machine/releases/migration.h"
#include "machine/releases/release.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tasks.h"

void crash_loop_add(struct crash_loop *loop, const struct sched_task *t, uint64_t now_ms)
{
    if (loop->first_ms == 0) {
        loop->first_ms = now_ms;
    } else if (t->launched_ms >= loop->first_ms) {
        loop->is_looping = true;
    }
}

/* Returns NULL unless the app is a Compose service. Another configuration starts anew. */
static struct probation *probation_of(struct sched_app *a)
{
    if (a->def == NULL || a->releases.count == 0 || !plug_is_compose_service(a->def)) {
        return NULL;
    }
    if (a->probation.config_ms != a->def->last_config_ms) {
        a->probation = (struct probation){.config_ms = a->def->last_config_ms};
    }
    return &a->probation;
}

static void set_standing(struct release *r, enum version_standing standing)
{
    if (r->marks.standing != standing) {
        r->marks.standing = standing;
        r->has_unstored_marks = true;
    }
}

/* Each scaling is a version, so several versions have the current configuration. */
static bool has_current_config(const struct sched_app *a, size_t index)
{
    return a->versions.v[index]->last_config_ms == a->def->last_config_ms;
}

static void mark_as_good(struct sched_app *a)
{
    for (size_t i = 0; i < a->releases.count; i++) {
        struct release *r = &a->releases.v[i];
        if (i + 1 == a->releases.count ||
            (has_current_config(a, i) && r->marks.standing == STANDING_CRASHING)) {
            set_standing(r, STANDING_GOOD);
        }
    }
    a->probation.is_open = false;
    a->probation.update = UPDATE_NONE;
}

/* A restart or a rollback brings tasks that have passed an earlier probation. */
static bool has_passed_before(const struct sched_app *a)
{
    for (size_t i = a->releases.count; i-- > 0;) {
        if (a->releases.v[i].marks.standing == STANDING_GOOD &&
            app_same_task(a->versions.v[i], a->def)) {
            return true;
        }
    }
    return false;
}

void probation_mark_unready(struct sched_app *a, bool is_unready)
{
    struct release *r = &a->releases.v[a->releases.count - 1];
    r->has_unstored_marks |= r->marks.ended_unready != is_unready;
    r->marks.ended_unready = is_unready;
}

static bool is_unready(const struct sched_app *a)
{
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->counted_class == CLASS_UP && t->is_excused) {
            return true;
        }
    }
    return a->deployment != NULL && a->deployment->states[a->change].is_given_up;
}

void probation_begin(struct sched_app *a)
{
    struct probation *p = probation_of(a);
    const struct scheduler_change *c = release_of(a);
    if (p == NULL) {
        return;
    }
    probation_mark_unready(a, is_unready(a));
    /* After a stop, the service has a first start again. */
    if (a->def->instances == 0 || p->update == UPDATE_REOPENED) {
        p->update = UPDATE_NONE;
    }
    if (c == NULL || (c->back != NULL && app_same_task(c->back, c->to))) {
        return;
    }
    p->is_open = !has_passed_before(a);
    p->was_server = c->baseline.ports.count > 0 &&
                    a->releases.v[a->releases.count - 1].marks.dropped_port == 0;
    p->crashes = (struct crash_loop){0};
    /* The bridge form has neither of these two fields. */
    if (c->back != NULL && c->back->instances > 0 && !baseline_is_tolerated(a) &&
        (c->to->may_end_at_start || c->to->may_finish)) {
        p->update = UPDATE_REVOCABLE;
    }
}

bool probation_may_be_starting(const struct sched_app *a, uint64_t now_ms)
{
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        uint64_t ready_ms = task_rare(t)->listeners.ready_ms;
        uint64_t up_ms = ready_ms > t->running_ms ? ready_ms : t->running_ms;
        if (t->counted_class == CLASS_UP && !t->verdict.is_checked &&
            t->is_of_this_leader && now_ms < later_ms(up_ms, PROBATION_MS)) {
            return true;
        }
    }
    return false;
}

bool probation_misses_dependency(const struct scheduler *s, const struct sched_app *a)
{
    const struct mu_app *def = a->def;
    for (size_t i = 0; i < def->dependencies.count; i++) {
        const struct sched_app *other = app_get(s, def->dependencies.v[i]);
        if (other == NULL || other->def == NULL || other->def->holds_only ||
            failure_has_ended(other) ||
            (a->deployment != NULL && other->deployment == a->deployment)) {
            continue;
        }
        /* The app has got along without a service that is stopped, or never worked. */
        bool is_expected =
            other->def->instances > 0 &&
            !other->releases.v[other->releases.count - 1].marks.ended_unready;
        if ((is_expected && tally_both(&other->tally, CLASS_UP) == 0) ||
            probation_may_be_starting(other, s->now.mono_ms)) {
            return true;
        }
    }
    return false;
}

void probation_note_crash(const struct scheduler *s, const struct sched_task *t)
{
    struct sched_app *a = t->app;
    struct probation *p = probation_of(a);
    /* A running release judges its crashes itself. */
    if (p == NULL || !p->is_open || t->is_old || release_of(a) != NULL) {
        return;
    }
    if (!probation_misses_dependency(s, a)) {
        crash_loop_add(&p->crashes, t, s->now.mono_ms);
    }
    /* An instance that gets no successor cannot crash a second time. */
    bool is_final = p->update != UPDATE_NONE && failure_finished(a, a->def) > 0;
    if (!p->crashes.is_looping && !is_final) {
        return;
    }
    for (size_t i = 0; i < a->releases.count; i++) {
        if (has_current_config(a, i)) {
            set_standing(&a->releases.v[i], STANDING_CRASHING);
        }
    }
    if (p->update == UPDATE_REVOCABLE) {
        p->update = UPDATE_CRASHING;
    }
}

void probation_note_restore(struct scheduler *s, const char *owner)
{
    mu_omap_foreach (e, &s->apps) {
        struct sched_app *a = e->value;
        struct probation *p = probation_of(a);
        if (p == NULL ||
            !(strcmp(a->id, owner) == 0 || plug_borrows_from(a->def, owner, NULL) ||
              release_names_job(&a->def->dependencies, owner))) {
            continue;
        }
        p->is_open = false;
        /* A crash loop from before the restore still fails its release. */
        if (p->update == UPDATE_REVOCABLE) {
            p->update = UPDATE_NONE;
        }
    }
}

void probation_note_completion(const struct sched_task *t)
{
    if (probation_of(t->app) != NULL && !t->is_old && t->app->deployment == NULL) {
        mark_as_good(t->app);
        /* Its next run may be over before a port is seen open. */
        MU_VEC_CLEAR(&t->app->listeners.known);
    }
}

bool probation_take_failure(struct sched_app *a)
{
    struct probation *p = probation_of(a);
    if (p == NULL || p->update != UPDATE_REOPENED) {
        return false;
    }
    p->update = UPDATE_NONE;
    return true;
}

bool probation_needs_deployment(const struct sched_app *a)
{
    /* Another deployment waits for a migration once more, or confirms a late success. */
    size_t current = a->releases.count - 1;
    return a->probation.update == UPDATE_REOPENED ||
           (releases_result(a, current) == MU_RELEASE_FAILED &&
            (known_good(a, current) || migration_is_kept(a)));
}

static bool runs_well(const struct sched_app *a)
{
    const uint32_t *n = a->tally.n[0];
    if (release_of(a) != NULL || before_is_stalled(a) ||
        tally_present(&a->tally, 1) > 0) {
        return false;
    }
    uint32_t well = n[CLASS_UP];
    /* The deployment has accepted the service's health, so only crashes count. */
    if (releases_result(a, a->releases.count - 1) == MU_RELEASE_SUCCEEDED) {
        well += n[CLASS_SETTLING] + n[CLASS_SICK];
    }
    return well > 0 && well == tally_present(&a->tally, 0);
}

static uint64_t watch_probation(struct sched_app *a, uint64_t now_ms)
{
    struct probation *p = &a->probation;
    if (a->releases.v[a->releases.count - 1].marks.standing == STANDING_GOOD ||
        !runs_well(a)) {
        p->running_ms = 0;
        return MU_NEVER_MS;
    }
    if (p->running_ms == 0) {
        p->running_ms = now_ms;
    }
    uint64_t end_ms = later_ms(p->running_ms, PROBATION_MS);
    if (now_ms < end_ms) {
        return end_ms;
    }
    mark_as_good(a);
    return MU_NEVER_MS;
}

static bool owes_command(const struct sched_app *a)
{
    for (size_t i = 0; i < a->releases.count; i++) {
        if (a->releases.v[i].has_unstored_marks) {
            return true;
        }
    }
    return a->probation.update >= UPDATE_CRASHING;
}

uint64_t probation_settle(struct scheduler *s, struct sched_app *a)
{
    struct probation *p = probation_of(a);
    if (p == NULL) {
        return MU_NEVER_MS;
    }
    uint64_t now_ms = s->now.mono_ms;
    uint64_t again_ms =
        sooner_ms(migration_observe(a, now_ms), watch_probation(a, now_ms));
    if (a->deployment == NULL && a->tally.n[0][CLASS_UP] >= a->def->instances &&
        a->releases.v[a->releases.count - 1].marks.standing == STANDING_GOOD) {
        probation_mark_unready(a, false);
    }
    if (!owes_command(a)) {
        p->ask_ms = 0;
        return again_ms;
    }
    /* No event reports a failed commit, so ask again until nothing is owed. */
    if (now_ms >= p->ask_ms) {
        p->ask_ms = later_ms(now_ms, SCHED_STORE_RETRY_MS);
        p->wants_command = s->commands.has_probations = true;
    }
    return sooner_ms(again_ms, p->ask_ms);
}
