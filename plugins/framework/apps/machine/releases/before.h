/* Decides whether a change runs the jobs of `release.before`.
 *
 * A configuration "owes" its jobs until they have all succeeded. No instance of such a
 * configuration starts, and no instance ends for its sake. While a deployment runs the
 * jobs, its record has the progress. If the deployment ends earlier, or the app has no
 * instances, the record of the version keeps the debt for the next deployment.
 * A version that has waited in vain for another app keeps the same debt.
 *
 * Two kinds of service stop before the first job starts. One with `stops_before_jobs` may
 * hold a lock that the job needs. The other would serve new files (shared_files.h). They
 * stop when all of them have their new images, and in reverse dependency order, so that
 * requests wait in the gateway and not in a container that is about to stop.
 *
 * runs.h talks to the job scheduler. The functions here only read the apps. */
#ifndef MU_APPS_MACHINE_RELEASES_BEFORE_H
#define MU_APPS_MACHINE_RELEASES_BEFORE_H

#include "machine/scheduler.h"

struct deployment;
struct sched_app;

/* Set `before` and `owes_jobs` of a change of the new deployment d. `a` may be NULL. */
void before_prepare(const struct sched_app *a,
                    struct scheduler_change *c,
                    const struct deployment *d,
                    bool is_undo);
bool before_names_any(const struct mu_app *def, const struct mu_strings *jobs);
/* After before_prepare(): a change that owes no jobs runs those among `jobs` anyway. */
void before_repeat(struct scheduler_change *c,
                   const struct deployment *d,
                   const struct mu_strings *jobs);
/* Would the current version keep a debt if its deployment ended now? */
bool before_leaves_debt(const struct sched_app *a);
/* Does the current version want instances, but owe jobs that no deployment runs? */
bool before_is_stalled(const struct sched_app *a);
/* Return `wanted` unless it owes its jobs and its configuration has not served yet.
 * Otherwise return the newest version that has succeeded, or NULL. `wanted` may be NULL.
 */
const struct mu_app *before_launchable(const struct sched_app *a,
                                       const struct mu_app *wanted);
/* Do the kept versions show that the jobs have never succeeded for this code? Only then
 * does a project's rollback run them. Both arguments may be NULL. */
bool before_has_never_run(const struct sched_app *a, const struct mu_app *to);

/* The index of a change of d that still needs a job, or d->change_count. */
size_t before_find_job(const struct deployment *d);

enum before_stop {
    BEFORE_RUNS,
    BEFORE_FROZEN, /* no instance starts, and none stops */
    BEFORE_STOPS
};
/* `def` may be NULL. */
bool before_is_stop_first(const struct mu_app *def);
/* What the jobs of the app's deployment mean for its instances at this moment. */
enum before_stop before_stop_of(const struct sched_app *a);
/* With BEFORE_STOPS: the app that must become ready to stop, or stop, before `a`. */
const struct sched_app *before_find_earlier_stop(const struct scheduler *s,
                                                 const struct sched_app *a);
/* The app of a's deployment whose instances must exit before a's job starts, or NULL. */
const struct sched_app *before_find_unstopped(const struct scheduler *s,
                                              const struct sched_app *a);
/* This number changes when the result of one of those two functions may have changed. */
size_t before_stop_progress(const struct scheduler *s, const struct deployment *d);
/* May the volumes have files that no old instance of d can run? Only a rollback takes
 * them back. */
bool before_needs_rollback(const struct deployment *d);

#endif
