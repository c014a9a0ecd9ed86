/* Keeps the old instances of a release from serving new files before its jobs are done.
 *
 * A launch can put new files into a volume that running instances mount
 * (apps/mounts/new_files.h). They would then run new code on the old schema. So while a
 * deployment has jobs to run, each app with changed files has a role (enum files_role).
 * It waits as it does for a dependency (deployments/order.h), and stops as a stop-first
 * service does (before.h).
 *
 * Nothing is stored: a new leader derives the roles from the apps and the jobs. */
#ifndef MU_APPS_MACHINE_RELEASES_SHARED_FILES_H
#define MU_APPS_MACHINE_RELEASES_SHARED_FILES_H

#include "machine/scheduler.h"

struct deployment;
struct sched_app;

/* Could the change get a role? If so, it must wait until it has one. */
bool shared_files_concern(const struct deployment *d, const struct scheduler_change *c);
/* Choose the roles of d's apps, if they are undecided and that is possible now. */
void shared_files_settle(struct scheduler *s, struct deployment *d);
/* The app whose job keeps the new instances of `a` from starting, or NULL. */
const struct sched_app *shared_files_find_job(const struct scheduler *s,
                                              const struct sched_app *a);
/* The app that must stop before the new instances of `a` start, or NULL. */
const struct sched_app *shared_files_find_unstopped(const struct scheduler *s,
                                                    const struct sched_app *a);

#endif
