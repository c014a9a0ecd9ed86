/* Decides which tasks run the wanted configuration, which is the configuration in their
 * app's current definition.
 *
 * A deployment replaces only the tasks that run a different configuration. So a task
 * keeps running when its app returns to the configuration that the task was launched
 * from. A task also keeps running when a change concerns only the scheduler, such as a
 * new number of instances. A restart replaces all tasks whose version is older than the
 * restart. */
#ifndef MU_APPS_MACHINE_APPS_WANTED_H
#define MU_APPS_MACHINE_APPS_WANTED_H

#include <muster/app.h>

struct sched_app;
struct sched_task;

/* Remembers the last comparison. Thousands of tasks share a few definitions, and
 * comparing two definitions is slow. Zeroed: none. */
struct wanted_memo {
    const struct mu_app *def;
    int64_t version_ms;
    bool runs;
};

/* Return true if t runs a configuration other than def and is not being killed. */
bool wanted_is_outdated(struct wanted_memo *memo,
                        const struct sched_task *t,
                        const struct mu_app *def);
/* Return true if the app has such a task. */
bool wanted_has_outdated_tasks(const struct sched_app *a, const struct mu_app *def);

/* Return true if t is outdated: t does not run the wanted configuration, or a restart
 * replaces t. The caller stores the answer in t->is_old. */
bool wanted_is_old(const struct sched_task *t);
/* The same as wanted_is_old(), for many tasks of one app. */
bool wanted_judge(struct wanted_memo *memo, const struct sched_task *t);

/* The version of t that users and constraints see. Clients consider a task outdated if
 * its version is older than the last change of the configuration. So for a task that is
 * not outdated, the result is at least the version of that change. */
int64_t wanted_version(const struct sched_task *t);

#endif
