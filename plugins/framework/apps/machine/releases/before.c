/* See before.h. */
#include "machine/releases/before.h"

#include <muster/compose.h>

#include "apps/compose_service.h"
#include "containers/images/pins.h"
#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/apps/known_good.h"
#include "machine/apps/same_task.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"

static bool version_owes(const struct sched_app *a, size_t index)
{
    return a->releases.v[index].owes_jobs ||
           (index + 1 == a->releases.count && release_awaited_job(a) != NULL);
}

static bool can_owe(const struct mu_app *def)
{
    return def != NULL && def->jobs_before.count + def->depends_on_count > 0;
}

/* A pulled image is new code under the same tag. A restart has no digest yet. */
static bool runs_same_code(const struct mu_app *version, const struct mu_app *to)
{
    if (plug_is_compose_service(to) && !plug_images_are_pending(to) &&
        !plug_images_are_pending(version)) {
        return app_same_task(version, to);
    }
    return app_same_task_by_tag(version, to);
}

/* The current configuration keeps its debt, or its freedom from it. A return to an older
 * one is a rollback if that one has served, or if the change undoes a deployment. */
static bool would_owe(const struct sched_app *a, const struct mu_app *to, bool is_undo)
{
    if (a == NULL || a->def == NULL) {
        return !is_undo;
    }
    for (size_t i = a->versions.count; i-- > 0;) {
        if (!runs_same_code(a->versions.v[i], to)) {
            continue;
        }
        if (is_undo || i + 1 == a->versions.count) {
            return version_owes(a, i);
        }
        if (known_good(a, i) && !version_owes(a, i)) {
            return false;
        }
    }
    return !is_undo;
}

bool before_has_never_run(const struct sched_app *a, const struct mu_app *to)
{
    if (a == NULL || a->def == NULL || to == NULL) {
        return false;
    }
    bool owes = false;
    for (size_t i = 0; i < a->versions.count; i++) {
        if (runs_same_code(a->versions.v[i], to)) {
            if (!version_owes(a, i)) {
                return false;
            }
            owes = true;
        }
    }
    /* New values of secrets alone leave the debt of the current version. */
    return owes || (app_same_task_beside_secrets(a->def, to) &&
                    version_owes(a, a->versions.count - 1));
}

/* After a repeated job has failed, its app still serves, and may need more instances. */
static bool only_scales(const struct sched_app *a, const struct mu_app *to)
{
    return a != NULL && before_is_stalled(a) && before_launchable(a, a->def) == a->def &&
           to->instances != a->def->instances &&
           to->last_config_ms == a->def->last_config_ms;
}

void before_prepare(const struct sched_app *a,
                    struct scheduler_change *c,
                    const struct deployment *d,
                    bool is_undo)
{
    if (c->to == NULL || c->to->jobs_before.count == 0 || !would_owe(a, c->to, is_undo)) {
        return;
    }
    if (is_undo || c->to->instances == 0 || only_scales(a, c->to)) {
        c->owes_jobs = true;
    } else if (a != NULL && release_awaited_job(a) != NULL &&
               app_same_task(a->def, c->to)) {
        /* The new deployment goes on with the runs of the one that it replaces. */
        changes_copy_before(&c->before, &release_of(a)->before);
    } else {
        c->before.origin = d->id;
        c->before.since_ms = d->version_ms;
    }
}

bool before_names_any(const struct mu_app *def, const struct mu_strings *jobs)
{
    bool names = false;
    for (size_t i = 0; i < def->jobs_before.count; i++) {
        names = names || release_names_job(jobs, def->jobs_before.v[i]);
    }
    return names;
}

void before_repeat(struct scheduler_change *c,
                   const struct deployment *d,
                   const struct mu_strings *jobs)
{
    if (c->to == NULL || c->to->instances == 0 || c->before.since_ms != 0 ||
        !before_names_any(c->to, jobs)) {
        return;
    }
    c->before.origin = d->id;
    c->before.since_ms = d->version_ms;
    for (size_t i = 0; !c->owes_jobs && i < c->to->jobs_before.count; i++) {
        if (!release_names_job(jobs, c->to->jobs_before.v[i])) {
            mu_strings_add(&c->before.done, c->to->jobs_before.v[i]);
        }
    }
    c->owes_jobs = false;
}

bool before_leaves_debt(const struct sched_app *a)
{
    if (release_awaited_job(a) != NULL) {
        return true;
    }
    if (!release_is_early(a)) {
        return false;
    }
    const struct scheduler_change *c = &a->deployment->changes[a->change];
    /* The configuration of a restart runs already. */
    return c->back == NULL || !app_same_task(c->back, c->to);
}

bool before_is_stalled(const struct sched_app *a)
{
    return can_owe(a->def) && a->def->instances > 0 && a->releases.count > 0 &&
           a->releases.v[a->releases.count - 1].owes_jobs;
}

const struct mu_app *before_launchable(const struct sched_app *a,
                                       const struct mu_app *wanted)
{
    size_t i = can_owe(wanted) ? a->releases.count : 0;
    while (i > 0 && a->releases.v[i - 1].version_ms != wanted->version_ms) {
        i--;
    }
    bool is_early = i == a->releases.count && release_is_early(a);
    if (i == 0 || !(is_early || version_owes(a, i - 1))) {
        return wanted;
    }
    /* An app that was suspended in between stays so. */
    while (i-- > 0 && a->versions.v[i]->instances > 0) {
        /* A version that has run on the data can only owe a repeated wait. */
        bool owes = version_owes(a, i) && !a->releases.v[i].marks.has_used_data;
        if (known_good_may_substitute(a, i) && !owes) {
            bool is_same = a->versions.v[i]->last_config_ms == wanted->last_config_ms;
            return is_same && !is_early ? wanted : a->versions.v[i];
        }
    }
    return NULL;
}

bool before_is_stop_first(const struct mu_app *def)
{
    return def != NULL && def->compose != NULL && def->compose->stops_before_jobs &&
           !def->every_host;
}

size_t before_find_job(const struct deployment *d)
{
    size_t i = 0;
    while (i < d->change_count && release_next_job(&d->changes[i]) == NULL) {
        i++;
    }
    return i;
}

static bool stops_for_files(const struct change_state *st)
{
    return st->is_waiting && st->files.role == FILES_STOP;
}

bool before_needs_rollback(const struct deployment *d)
{
    bool has_stopped = false;
    for (size_t i = 0; i < d->change_count; i++) {
        has_stopped = has_stopped || stops_for_files(&d->states[i]);
    }
    return has_stopped && before_find_job(d) < d->change_count;
}

enum before_stop before_stop_of(const struct sched_app *a)
{
    const struct deployment *d = a->deployment;
    const struct change_state *st = &d->states[a->change];
    if (st->is_waiting && st->files.role == FILES_UNDECIDED) {
        return BEFORE_FROZEN;
    }
    if (d->release.halt != HALT_NONE) {
        return stops_for_files(st) && before_needs_rollback(d) ? BEFORE_FROZEN
                                                               : BEFORE_RUNS;
    }
    size_t step = stops_for_files(st) ? st->files.stop_step : SIZE_MAX;
    /* A tag that cannot be resolved must cost no downtime. */
    if (d->changes[a->change].before.since_ms != 0 && before_is_stop_first(a->def) &&
        !plug_images_are_pending(a->def) && release_is_early(a) && st->step < step) {
        step = st->step;
    }
    if (step == SIZE_MAX) {
        return BEFORE_RUNS;
    }
    /* A new leader begins with the first step again, while the job may be running. */
    return step <= d->current ? BEFORE_STOPS : BEFORE_FROZEN;
}

/* The app of this change if it stops for the jobs now. Otherwise NULL. */
static const struct sched_app *
get_stopping(const struct scheduler *s, const struct deployment *d, size_t change)
{
    const struct sched_app *a = app_get(s, d->changes[change].app_id);
    return a != NULL && a->deployment == d && before_stop_of(a) == BEFORE_STOPS ? a
                                                                                : NULL;
}

const struct sched_app *before_find_earlier_stop(const struct scheduler *s,
                                                 const struct sched_app *a)
{
    const struct deployment *d = a->deployment;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct sched_app *other = get_stopping(s, d, i);
        if (other != NULL && other != a && tally_all_present(&other->tally) > 0 &&
            (!d->states[i].is_ready_to_stop ||
             release_names_job(&other->def->dependencies, a->id))) {
            return other;
        }
    }
    return NULL;
}

static bool must_stop_for(const struct deployment *d, size_t change, const char *job_id)
{
    const struct scheduler_change *c = &d->changes[change];
    const struct change_state *st = &d->states[change];
    if ((st->is_waiting && st->files.role == FILES_UNDECIDED) ||
        (stops_for_files(st) && st->files.stop_step <= d->current)) {
        return true;
    }
    /* An app of a later step would never stop for this one. */
    return job_id != NULL && before_is_stop_first(c->to) && st->step <= d->current &&
           release_next_job(c) != NULL && release_names_job(&c->to->jobs_before, job_id);
}

const struct sched_app *before_find_unstopped(const struct scheduler *s,
                                              const struct sched_app *a)
{
    const struct deployment *d = a->deployment;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct sched_app *other = must_stop_for(d, i, release_awaited_job(a))
                                            ? app_get(s, d->changes[i].app_id)
                                            : NULL;
        if (other != NULL && tally_all_present(&other->tally) > 0) {
            return other;
        }
    }
    return NULL;
}

size_t before_stop_progress(const struct scheduler *s, const struct deployment *d)
{
    size_t progress = 0;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct sched_app *a = get_stopping(s, d, i);
        if (a != NULL) {
            progress +=
                tally_all_present(&a->tally) == 0 ? 3 : 1 + d->states[i].is_ready_to_stop;
        }
    }
    return progress;
}
