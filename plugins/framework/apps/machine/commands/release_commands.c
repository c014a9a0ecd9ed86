/* See release_commands.h. */
#include "machine/commands/release_commands.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/applying/owners.h"
#include "apps/compose/wording.h"
#include "apps/compose_service.h"
#include "apps/rollback/protection.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "domain/texts.h"
#include "machine/apps/claims.h"
#include "machine/apps/known_good.h"
#include "machine/apps/same_task.h"
#include "machine/commands/put_apps.h"
#include "machine/commands/version_notes.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/goals.h"
#include "machine/emit.h"
#include "machine/guards/writers.h"
#include "machine/health/excuses.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/releases/baseline.h"
#include "machine/releases/before.h"
#include "machine/releases/failure.h"
#include "machine/releases/faults.h"
#include "machine/releases/migration.h"
#include "machine/releases/stalls.h"
#include "machine/secrets/pins.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tasks.h"

/* The types of commands that no user can give. */
#define CMD_RELEASE_PAUSE 1000u
#define CMD_RELEASE_JOBS_DONE 1001u
/* An instance that is being launched at a failure gets time to start, and then to exit.
 */
#define UNDECIDED_MAX_MS ((uint64_t)2 * MIGRATION_QUICK_EXIT_MS)

/* ---- the commands that the scheduler gives itself ---- */

static bool is_route_of_old_version(const void *arg, const struct mu_exposed *route)
{
    const struct deployment *d = arg;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct mu_app *old = release_old_version(&d->changes[i]);
        for (size_t k = 0; old != NULL && k < old->exposed_count; k++) {
            if (texts_equal(old->exposed[k].host, route->host) &&
                texts_equal(old->exposed[k].path, route->path)) {
                return true;
            }
        }
    }
    return false;
}

/* Then a service that d starts may be the successor of the stopped one. */
static bool stops_a_running_app(const struct deployment *d)
{
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct mu_app *old = release_old_version(c);
        if (old != NULL && old->instances > 0 &&
            (c->to == NULL || c->to->instances == 0)) {
            return true;
        }
    }
    return false;
}

static uint32_t count_at(const struct sched_app *a, int64_t time_ms)
{
    for (size_t i = a->versions.count; i-- > 0;) {
        const struct mu_app *v = a->versions.v[i];
        if (v->version_ms <= time_ms) {
            return v->holds_only ? 0 : v->instances;
        }
    }
    return 0;
}

/* `stop` is the version that has stopped a service. If other services kept running, the
 * user had a reason to stop just this one. */
static bool is_stop_of_project(const struct scheduler *s, const struct mu_app *stop)
{
    mu_auto_free char *prefix = mu_xasprintf("%.*s/", plug_project_len(stop), stop->id);
    for (struct mu_omap_entry *e = mu_omap_lower_bound(&s->apps, prefix);
         e != NULL && strncmp(e->key, prefix, strlen(prefix)) == 0; e = e->next) {
        const struct sched_app *a = e->value;
        if (a->def != NULL && plug_is_compose_service(a->def) &&
            strchr(a->id + strlen(prefix), '/') == NULL &&
            count_at(a, stop->version_ms) > 0) {
            return false;
        }
    }
    return true;
}

uint32_t release_count_before_stop(const struct scheduler *s,
                                   const struct deployment *d,
                                   const struct scheduler_change *c)
{
    const struct mu_app *old = release_old_version(c);
    if (c->to == NULL || c->to->instances == 0 || old->instances > 0 ||
        !plug_is_compose_service(old) || plug_only_owns_volumes(old) ||
        stops_a_running_app(d)) {
        return 0;
    }
    const struct sched_app *a = app_get(s, c->app_id);
    for (size_t i = a->versions.count; i-- > 0;) {
        const struct mu_app *v = a->versions.v[i];
        if (v->version_ms < old->version_ms &&
            (v->instances > 0 || !app_same_task(v, old))) {
            const struct mu_app *stop =
                i + 1 < a->versions.count ? a->versions.v[i + 1] : old;
            return app_same_task(v, old) && is_stop_of_project(s, stop) ? v->instances
                                                                        : 0;
        }
    }
    return 0;
}

const struct mu_app *release_protected_version(const struct deployment *d,
                                               const struct scheduler_change *c)
{
    const struct mu_app *old = release_old_version(c);
    return c->to != NULL ? plug_protected_version(old, c->to, is_route_of_old_version, d)
                         : mu_app_ref(old);
}

bool release_restores(const struct deployment *d, const struct scheduler_change *c)
{
    const struct mu_app *old = c->is_release ? c->back : c->from;
    if (d->states[c - d->changes].is_kept) {
        return false;
    }
    if (old == NULL || c->to == NULL || !app_same_task(old, c->to)) {
        return old != NULL;
    }
    const struct mu_app *back = release_protected_version(d, c);
    bool restores = !put_apps_changes_nothing(c->to, back);
    mu_app_unref(back);
    return restores;
}

/* Does `app` use the data of an app that d has stopped, and that the rollback starts
 * again? Then it may be the same database under a new name. Returns the version that
 * would start, or NULL. */
static const struct mu_app *find_former_user(const struct deployment *d,
                                             const struct mu_app *app)
{
    if (app == NULL || (app->borrows.count == 0 && !plug_is_compose_service(app))) {
        return NULL;
    }
    const struct mu_app *before =
        d->changes[changes_find(d->changes, d->change_count, app->id)].from;
    bool has_run = before != NULL && before->instances > 0;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct mu_app *old = release_old_version(c);
        bool returns = (c->to == NULL || c->to->instances == 0) && c->to != app &&
                       release_restores(d, c) && old->instances > 0 && !old->holds_only;
        if (returns && writers_conflict(app, old) &&
            !(has_run && writers_conflict(before, old))) {
            return old;
        }
        for (size_t k = 0; returns && k < app->borrows.count; k++) {
            const struct plug_borrow b = plug_borrow_at(app, k);
            if (strcmp(b.lender, c->app_id) == 0 ||
                plug_borrows_from(old, b.lender, b.volume)) {
                return old;
            }
        }
    }
    return NULL;
}

/* A Compose service that d has added belongs to the rejected release. But an app that
 * stays ahead for its data may need it, also without saying so in depends_on. */
static bool stops_with_rollback(const struct deployment *d,
                                const struct scheduler_change *c)
{
    if (c->from != NULL || c->to == NULL || !plug_is_compose_service(c->to) ||
        c->to->holds_only || c->to->instances == 0) {
        return false;
    }
    for (size_t i = 0; i < d->change_count; i++) {
        if (d->states[i].is_kept && d->states[i].may_migrate) {
            return false;
        }
    }
    return true;
}

void release_return_claims(struct proposal *p, const struct deployment *d)
{
    struct mu_map needed = {0};
    for (size_t i = 0; i < d->change_count; i++) {
        if (release_restores(d, &d->changes[i])) {
            claims_collect(release_old_version(&d->changes[i]), &needed);
        }
    }
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        if (release_restores(d, c)) {
            continue;
        }
        bool is_in_the_way =
            claims_meet(c->to, &needed) || find_former_user(d, c->to) != NULL;
        if (is_in_the_way || stops_with_rollback(d, c)) {
            /* With instances, the rollback would wait for an app that may never start. */
            struct mu_app *to = mu_app_clone(c->to);
            if (!d->states[i].is_kept || find_former_user(d, c->to) != NULL) {
                to->instances = 0;
            }
            to->version_ms = to->last_scaling_ms = p->deployment->version_ms;
            if (is_in_the_way) {
                mu_app_clear_exposed(to);
            }
            proposal_add_change(p, c->app_id, c->to, to);
            mu_app_unref(to);
        }
    }
    mu_map_release(&needed);
}

/* Decide which apps the rollback of d must not interrupt. Returns false if the rollback
 * has to wait, because an instance may still exit quickly. Meanwhile the failed app
 * already gets instances of its old version. */
static bool choose_kept_apps(const struct scheduler *s, struct deployment *d)
{
    bool is_decided = true;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct sched_app *a = app_get(s, d->changes[i].app_id);
        const struct mu_app *old = release_old_version(&d->changes[i]);
        if (d->changes[i].to == NULL) {
            continue;
        }
        enum migration_state state = migration_since(a, old).state;
        d->states[i].is_kept = state != MIGRATION_NONE || stalls_runs_one_off(a, old);
        is_decided = is_decided && state != MIGRATION_UNDECIDED;
    }
    return is_decided ||
           s->now.mono_ms >= later_ms(d->release.failed_ms, UNDECIDED_MAX_MS);
}

/* A renamed service cannot be kept, because its predecessor would return to the same
 * files. So if it may be migrating them, nothing goes back. */
static bool has_renamed_migration(const struct scheduler *s, const struct deployment *d)
{
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct mu_app *former = find_former_user(d, c->to);
        if (former != NULL &&
            migration_since(app_get(s, c->app_id), former).state != MIGRATION_NONE) {
            return true;
        }
    }
    return false;
}

/* Every client shows the reason, so that is where a user learns how to go on. */
static void name_kept_apps(const struct scheduler *s, struct deployment *d)
{
    struct scheduler_release_failure *f = d->release.failure;
    if (d->release.has_named_kept) {
        return;
    }
    d->release.has_named_kept = true;
    for (size_t i = 0; i < d->change_count && strlen(f->reason) < RELEASE_OUTPUT_MAX;
         i++) {
        const struct sched_app *a = app_get(s, d->changes[i].app_id);
        if (d->states[i].is_kept && d->states[i].may_migrate) {
            char *reason = mu_xasprintf(
                "%s %s keeps its new image, which may have changed its data. To start "
                "the old image on that data, run '%s'.",
                f->reason, app_name(a), plug_rollback_command(d->changes[i].to).s);
            free(f->reason);
            f->reason = reason;
        }
    }
}

static void choose_answer_to_failure(const struct deployment *d, struct queued_command *c)
{
    const struct scheduler_change *culprit = &d->changes[d->release.culprit];
    bool restores = false;
    for (size_t i = 0; i < d->change_count; i++) {
        restores = restores || release_restores(d, &d->changes[i]);
    }
    bool pauses = d->release.must_pause ||
                  (culprit->to->release.pauses_on_failure && !before_needs_rollback(d) &&
                   (restores || culprit->back != NULL));
    c->type = pauses ? CMD_RELEASE_PAUSE : MU_CMD_DEPLOYMENT_STOP;
    /* With nothing to restore, the deployment just ends. */
    c->force = !restores;
}

static bool has_job_success(const struct deployment *d)
{
    bool has = false;
    for (size_t i = 0; i < d->change_count; i++) {
        has = has || d->states[i].job.success != SUCCESS_NONE;
    }
    return has;
}

static bool has_verdict(const struct deployment *d)
{
    bool has = d->release.halt == HALT_FAILING || has_job_success(d);
    for (size_t i = 0; d->release.halt == HALT_NONE && i < d->change_count; i++) {
        has = has || d->states[i].watch.wants_promotion;
    }
    return has && d->state == DEPLOYMENT_RUNNING;
}

struct queued_command *release_next_command(struct scheduler *s)
{
    if (!s->commands.has_verdicts) {
        return NULL;
    }
    mu_list_each (struct deployment, d, &s->deployments, link) {
        if (d->release.ask_again_ms > s->now.mono_ms || !has_verdict(d)) {
            continue;
        }
        if (d->release.halt == HALT_FAILING && !choose_kept_apps(s, d)) {
            continue;
        }
        d->release.ask_again_ms = later_ms(s->now.mono_ms, SCHED_STORE_RETRY_MS);
        struct queued_command *c = MU_NEW(struct queued_command);
        c->token = SCHED_NO_TOKEN;
        c->type = has_job_success(d) ? CMD_RELEASE_JOBS_DONE : MU_CMD_DEPLOYMENT_PROMOTE;
        c->is_automatic = true;
        mu_strings_add(&c->ids, d->id.s);
        if (d->release.halt == HALT_FAILING) {
            name_kept_apps(s, d);
            d->release.must_pause |= has_renamed_migration(s, d);
            choose_answer_to_failure(d, c);
        }
        return c;
    }
    s->commands.has_verdicts = false;
    return NULL;
}

/* Another app may have taken a port or a name that the old version needs. */
void release_refused(struct scheduler *s, const struct proposal *p, const char *why)
{
    struct deployment *d = deployment_get(s, p->command->ids.v[0]);
    if (p->command->type == MU_CMD_DEPLOYMENT_STOP) {
        char *reason = mu_xasprintf("%s The rollback was refused: %s",
                                    d->release.failure->reason, why);
        free(d->release.failure->reason);
        d->release.failure->reason = reason;
        d->release.must_pause = true;
        d->release.ask_again_ms = 0;
    }
}

/* ---- promotion, pause, jobs and output ---- */

static struct sched_app *culprit_of(const struct scheduler *s, const struct deployment *d)
{
    return app_get(s, d->changes[d->release.culprit].app_id);
}

static int propose_promotion(struct scheduler *s,
                             struct proposal *p,
                             const struct deployment *d,
                             struct mu_error *err)
{
    if (d->release.halt == HALT_FAILING) {
        return mu_fail(err, MU_E_CONFLICT, "The release has just failed. %s",
                       d->release.failure->reason);
    }
    if (d->release.halt == HALT_PAUSED) {
        const struct sched_app *a = culprit_of(s, d);
        version_notes_forgive(p, a);
        /* If a job has failed, no canary was on trial yet. */
        if (release_canaries(release_of(a)) > 0 && !release_is_early(a)) {
            MU_VEC_PUSH(&p->promoted, d->release.culprit);
        }
        return 0;
    }
    for (size_t i = 0; i < d->change_count; i++) {
        const struct release_watch *w = &d->states[i].watch;
        bool is_up =
            w->phase == MU_PHASE_WATCHING || w->phase == MU_PHASE_AWAITS_PROMOTION;
        if (release_canaries(&d->changes[i]) > 0 &&
            (p->command->is_automatic ? w->wants_promotion : is_up)) {
            MU_VEC_PUSH(&p->promoted, i);
            const struct sched_app *a = app_get(s, d->changes[i].app_id);
            if (a->releases.v[a->releases.count - 1].evidence.is_set) {
                (void)version_notes_again(p, a, a->releases.count - 1);
            }
        }
    }
    if (p->promoted.count > 0) {
        return 0;
    }
    return mu_fail(err, MU_E_CONFLICT, "%s",
                   release_phase(d) == MU_PHASE_CANARIES
                       ? "The canaries are not up yet. Promote them when they are."
                       : "The deployment has no canaries that wait, and is not paused.");
}

/* A shared run also counts for the apps whose step comes later. */
static void propose_jobs_done(struct proposal *p, const struct deployment *d)
{
    size_t first = 0;
    while (d->states[first].job.success == SUCCESS_NONE) {
        first++;
    }
    const char *job_id = release_next_job(&d->changes[first]);
    bool is_shared = d->states[first].job.success == SUCCESS_SHARED;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        if ((i == first || is_shared) &&
            c->before.since_ms == d->changes[first].before.since_ms &&
            release_names_job(&c->to->jobs_before, job_id) &&
            !release_names_job(&c->before.done, job_id)) {
            mu_pairs_add(&p->jobs_done, c->app_id, job_id);
        }
    }
}

static bool changes_a_record(const struct queued_command *c)
{
    return c->type == MU_CMD_DEPLOYMENT_PROMOTE || c->type == CMD_RELEASE_PAUSE ||
           c->type == CMD_RELEASE_JOBS_DONE ||
           c->type == MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS;
}

static int
propose_output(const struct scheduler *s, struct proposal *p, struct mu_error *err)
{
    const struct mu_strings *ids = &p->command->ids;
    if (ids->count != 3 || strlen(ids->v[2]) > RELEASE_OUTPUT_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "Give an app, a task, and at most %u bytes of output.",
                       RELEASE_OUTPUT_MAX);
    }
    const struct sched_app *a = app_get(s, ids->v[0]);
    for (size_t i = 0; a != NULL && i < a->releases.count; i++) {
        const struct scheduler_release_failure *f = a->releases.v[i].failure;
        if (f != NULL && texts_equal(f->task_id, ids->v[1])) {
            mu_text_set(&version_notes_again(p, a, i)->failure->output, ids->v[2]);
            return 0;
        }
    }
    return mu_fail(err, MU_E_NOT_FOUND, "No release has failed because of this task.");
}

bool release_propose(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    if (c->type == MU_CMD_RELEASE_OUTPUT) {
        o->status = propose_output(s, p, &o->err);
        return true;
    }
    if (!changes_a_record(c)) {
        return false;
    }
    const char *id = c->ids.count > 0 ? c->ids.v[0] : "";
    const struct deployment *d = deployment_get(s, id);
    if (d == NULL || d->state != DEPLOYMENT_RUNNING) {
        o->status = mu_fail(&o->err, MU_E_NOT_FOUND, "No deployment '%.64s' runs.", id);
    } else if (c->type == CMD_RELEASE_JOBS_DONE) {
        propose_jobs_done(p, d);
    } else if (c->type == CMD_RELEASE_PAUSE) {
        (void)version_notes_again(p, culprit_of(s, d),
                                  culprit_of(s, d)->versions.count - 1);
    } else if (c->type == MU_CMD_DEPLOYMENT_PROMOTE) {
        o->status = propose_promotion(s, p, d, &o->err);
    }
    return true;
}

/* The deployment whose record p changes. It cannot end while p is being stored, because
 * it waits for p. */
static struct deployment *changed_by(const struct scheduler *s, const struct proposal *p)
{
    return changes_a_record(p->command) ? deployment_get(s, p->command->ids.v[0]) : NULL;
}

/* `changes` belongs to d, or to a record of d. */
static void note_jobs(const struct proposal *p,
                      const struct deployment *d,
                      struct scheduler_change *changes)
{
    for (size_t i = 0; i < p->jobs_done.count; i++) {
        size_t k = changes_find(changes, d->change_count, p->jobs_done.v[i].key);
        mu_strings_add(&changes[k].before.done, p->jobs_done.v[i].value);
    }
    bool resumes =
        p->command->type == MU_CMD_DEPLOYMENT_PROMOTE && d->release.halt == HALT_PAUSED;
    for (size_t i = 0; resumes && i < d->change_count; i++) {
        changes[i].before.tries++;
    }
}

static void allow_fewer_ports(struct scheduler_change *changes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        changes[i].baseline.allows_fewer_ports = changes[i].is_release;
    }
}

void release_record(const struct scheduler *s,
                    const struct proposal *p,
                    struct record_list *out)
{
    const struct deployment *d = changed_by(s, p);
    if (d == NULL) {
        return;
    }
    /* Change only the record. The deployment changes when the record is stored. */
    record_deployment(out, d);
    struct scheduler_change *changes = out->v[out->count - 1].deployment->changes;
    if (p->command->type == MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS) {
        allow_fewer_ports(changes, d->change_count);
    } else if (p->command->type != CMD_RELEASE_JOBS_DONE) {
        changes[d->release.culprit].is_paused = p->command->type == CMD_RELEASE_PAUSE;
    }
    note_jobs(p, d, changes);
    for (size_t i = 0; i < p->promoted.count; i++) {
        changes[p->promoted.v[i]].is_promoted = true;
    }
}

static void announce_failure(struct scheduler *s, const struct proposal *p)
{
    const struct deployment *d = deployment_get(s, p->command->ids.v[0]);
    const char *app_id = d->changes[d->release.culprit].app_id;
    emit_log(s, MU_WARN, "release failed: deployment=%s app=%s next=%s reason=%s",
             d->id.s, app_id,
             p->deployment != NULL                   ? "rollback"
             : p->command->type == CMD_RELEASE_PAUSE ? "pause"
                                                     : "end",
             d->release.failure->reason);
    emit_deployment_event(s, MU_EV_RELEASE_FAILED, d, d->release.failure->reason);
    s->out->v[s->out->count - 1].event.app_id = mu_arena_strdup(&s->arena, app_id);
    s->stats.releases_failed++;
    s->stats.rollbacks += p->deployment != NULL;
}

static void
apply_promotion(struct scheduler *s, const struct proposal *p, struct deployment *d)
{
    emit_log(s, MU_INFO, "release promoted: deployment=%s by=%s", d->id.s,
             p->command->is_automatic ? "health" : "user");
    for (size_t i = 0; i < p->promoted.count; i++) {
        struct scheduler_change *c = &d->changes[p->promoted.v[i]];
        c->is_promoted = true;
        d->states[p->promoted.v[i]].watch = (struct release_watch){0};
        /* Failures of the old version must not delay the new one. */
        queue_reset(s, app_get(s, c->app_id));
    }
    if (d->release.halt == HALT_PAUSED) {
        size_t culprit = d->release.culprit;
        queue_reset(s, culprit_of(s, d));
        d->changes[culprit].is_paused = false;
        d->states[culprit].watch = (struct release_watch){0};
        d->release = (struct release_state){0};
        /* The app may have failed after its step, and may have old instances again. */
        d->current = d->states[culprit].step;
    }
}

static void
apply_jobs_done(struct scheduler *s, const struct proposal *p, struct deployment *d)
{
    for (size_t i = 0; i < p->jobs_done.count; i++) {
        struct sched_app *a = app_get(s, p->jobs_done.v[i].key);
        emit_log(s, MU_INFO, "job of a release succeeded: deployment=%s app=%s job=%s",
                 d->id.s, a->id, p->jobs_done.v[i].value);
        d->states[a->change].job = (struct job_state){0};
        d->states[a->change].watch = (struct release_watch){0};
        /* Failures of the old version must not delay the new one. */
        if (release_awaited_job(a) == NULL) {
            queue_reset(s, a);
        }
    }
}

void release_apply(struct scheduler *s, const struct proposal *p)
{
    struct deployment *d = changed_by(s, p);
    if (d == NULL) {
        if (p->command->is_automatic) {
            announce_failure(s, p);
        }
        return;
    }
    note_jobs(p, d, d->changes);
    if (p->command->type == CMD_RELEASE_JOBS_DONE) {
        apply_jobs_done(s, p, d);
    } else if (p->command->type == MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS) {
        allow_fewer_ports(d->changes, d->change_count);
    } else if (p->command->type == CMD_RELEASE_PAUSE) {
        s->runs.must_sweep = true;
        d->changes[d->release.culprit].is_paused = true;
        d->release.halt = HALT_PAUSED;
        /* The failure of the new version must not delay the old one. */
        if (d->changes[d->release.culprit].back != NULL) {
            queue_reset(s, culprit_of(s, d));
        }
        announce_failure(s, p);
        release_failure_destroy(d->release.failure);
        d->release.failure = NULL;
    } else {
        apply_promotion(s, p, d);
    }
    d->release.ask_again_ms = 0;
    deployment_mark_apps_dirty(s, d);
}

/* ---- new deployments ---- */

/* Are instances up, and not just between two crashes? */
static bool is_up_for_good(const struct sched_app *a)
{
    bool has_crashed = plug_is_compose_service(a->def) && failure_tolerated(a) != NULL;
    return tally_both(&a->tally, CLASS_UP) > 0 && !has_crashed &&
           a->releases.v[a->releases.count - 1].marks.standing != STANDING_CRASHING;
}

/* A user may have stopped the deployment of the current version, and may have lived with
 * that version ever since. `proved` is the result of find_way_back(). */
static bool is_in_service(const struct sched_app *a, const struct mu_app *proved)
{
    uint32_t up = a->tally.n[0][CLASS_UP];
    bool serves = is_up_for_good(a) && up >= a->def->instances &&
                  tally_present(&a->tally, 1) == 0 &&
                  a->releases.v[a->releases.count - 1].failure == NULL;
    return a->deployment == NULL && (serves || app_same_task(proved, a->def));
}

/* The newest version that has proved itself. If there is none, a version that serves
 * users is still better than nothing. */
static const struct mu_app *find_way_back(const struct scheduler *s,
                                          const struct sched_app *a)
{
    for (size_t i = a->versions.count; i-- > 0;) {
        enum mu_release result =
            i + 1 == a->versions.count ? version_notes_result(a) : releases_result(a, i);
        if (known_good_after(a, i, result) && pins_are_kept(s, a->versions.v[i])) {
            return a->versions.v[i];
        }
    }
    if (release_of(a) != NULL && release_of(a)->back != NULL) {
        return release_of(a)->back;
    }
    return is_up_for_good(a) ? a->def : NULL;
}

const struct mu_app *release_last_good(const struct scheduler *s,
                                       const struct sched_app *a)
{
    const struct scheduler_change *running = release_of(a);
    const struct deployment *d = a->deployment;
    const struct mu_app *good = running != NULL ? running->back : find_way_back(s, a);
    if (good == NULL || (d != NULL && !MU_ID_EMPTY(d->release.undoes)) ||
        migration_since(a, good).state != MIGRATION_NONE) {
        return a->def;
    }
    /* As in is_in_service(), a user may live with a version whose deployment was stopped.
     * A missing instance or a scaling must not bring an older version back then. */
    bool is_on_trial =
        running != NULL || (d != NULL && a->def->last_config_ms == a->def->version_ms);
    bool serves_alone = a->tally.n[0][CLASS_UP] > 0 && tally_present(&a->tally, 1) == 0 &&
                        version_notes_result(a) != MU_RELEASE_FAILED;
    return (serves_alone && !is_on_trial) || app_same_task(good, a->def) ? a->def : good;
}

static void prepare_change(const struct scheduler *s, struct scheduler_change *c)
{
    const struct sched_app *a = app_get(s, c->app_id);
    const struct mu_app *back = a != NULL && a->def != NULL ? find_way_back(s, a) : NULL;
    if (back != NULL && is_in_service(a, back)) {
        back = a->def;
    }
    /* Scaling is no release, and neither is the return to the version that works. But
     * that version may not work on migrated data. */
    c->is_release = back == NULL || migration_since(a, back).state != MIGRATION_NONE ||
                    c->before.since_ms != 0 || changes_restart_ms(c) != 0 ||
                    !app_same_task(back, c->to);
    /* A rollback would run the old program once more, which its limit forbids. */
    if (c->is_release && back != NULL &&
        !(failure_has_limit(a, back) && failure_has_ended(a) &&
          a->probation.update != UPDATE_REOPENED)) {
        const struct scheduler_change *running = release_of(a);
        c->back = mu_app_ref(back);
        c->is_promoted = running != NULL && running->is_promoted &&
                         running->to->last_config_ms == c->to->last_config_ms;
    }
    if (c->is_release) {
        baseline_prepare(s, a, c);
    }
}

static bool has_release(const struct deployment *d)
{
    bool has = false;
    for (size_t i = 0; i < d->change_count; i++) {
        has = has || d->changes[i].is_release;
    }
    return has;
}

void release_prepare(const struct scheduler *s, struct proposal *p)
{
    struct deployment *d = p->deployment;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct sched_app *a = app_get(s, d->changes[i].app_id);
        if (!p->command->is_rollback || before_has_never_run(a, d->changes[i].to)) {
            before_prepare(a, &d->changes[i], d,
                           p->command->type == MU_CMD_DEPLOYMENT_STOP);
        }
        before_repeat(&d->changes[i], d, &p->command->again);
    }
    excuses_prepare(s, d, p->command->type == MU_CMD_DEPLOYMENT_STOP);
    /* A rollback has no releases, so it cannot fail and start another rollback. */
    if (p->command->type == MU_CMD_DEPLOYMENT_STOP &&
        has_release(deployment_get(s, p->cancelled.v[0].s))) {
        d->release.undoes = p->cancelled.v[0];
        return;
    }
    for (size_t i = 0; i < d->change_count; i++) {
        struct scheduler_change *c = &d->changes[i];
        if (c->to != NULL && c->to->release.is_set && c->to->instances > 0) {
            prepare_change(s, c);
        }
    }
}

/* Has the app nothing left to do in its deployment? */
static bool is_through(const struct scheduler *s, const struct sched_app *a)
{
    /* Only the end of the deployment gives up the volumes of a deleted app. */
    if (a->def == NULL && homes_first(s, a->id) != NULL) {
        return false;
    }
    return a->deployment->states[a->change].step <= a->deployment->current &&
           goal_is_reached(a);
}

static bool replaces_tasks(const struct scheduler_change *c)
{
    return c->from == NULL || c->to == NULL || !app_same_task(c->from, c->to);
}

/* What the changes of a later deployment mean for the services of a running one. */
struct meeting {
    bool fixes;      /* it changes a service that is waited for in vain */
    bool interrupts; /* it stops a migration or a one-off job */
};

static struct meeting meet_services(const struct scheduler *s,
                                    const struct deployment *next,
                                    const struct deployment *d)
{
    struct meeting m = {0};
    for (size_t i = 0; i < next->change_count; i++) {
        const struct scheduler_change *c = &next->changes[i];
        const struct sched_app *a = app_get(s, c->app_id);
        if (a == NULL || a->deployment != d) {
            continue;
        }
        enum mu_stall stall = stalls_of_app(a, s->now.mono_ms);
        bool stops = replaces_tasks(c) || c->to->instances == 0;
        if (stall == MU_STALL_UNREADY) {
            m.fixes = m.fixes || stops || !mu_app_same_config(c->from, c->to);
        } else if (stall != MU_STALL_NONE && failure_tolerated(a) == NULL) {
            /* A service that crashes has interrupted its work by itself. */
            m.interrupts = m.interrupts || stops || changes_restart_ms(c) != 0;
        }
    }
    return m;
}

bool release_yields(const struct scheduler *s,
                    const struct proposal *p,
                    const struct deployment *d)
{
    const struct meeting m = meet_services(s, p->deployment, d);
    bool is_halted =
        release_phase(d) >= MU_PHASE_AWAITS_PROMOTION || !MU_ID_EMPTY(d->release.undoes);
    if (!is_halted && (m.interrupts || !(m.fixes || goal_any_crashes(s, d)))) {
        return false;
    }
    bool is_fix = m.fixes, is_covered = true;
    struct mu_map named = {0};
    for (size_t i = 0; i < p->results.count; i++) {
        mu_map_put(&named, p->results.v[i]->id, &named);
    }
    const struct deployment *next = p->deployment;
    for (size_t i = 0; i < d->change_count; i++) {
        const char *id = d->changes[i].app_id;
        size_t k = changes_find(next->changes, next->change_count, id);
        if (k < next->change_count) {
            is_fix = is_fix || replaces_tasks(&next->changes[k]);
        } else if (mu_map_get(&named, id) == NULL && !is_through(s, app_get(s, id))) {
            /* No deployment would finish the change of this app. */
            is_covered = false;
        }
    }
    mu_map_release(&named);
    return is_fix && is_covered;
}
