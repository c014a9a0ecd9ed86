/* Former frameworks of the app scheduler.
 *
 * When the registry is lost, the app scheduler of this process subscribes with a new
 * framework id. Agents still report its tasks with the old id, and a task never changes
 * its framework. So the old framework stays, and the app scheduler becomes its heir: it
 * gets the updates of these tasks, and its calls reach them. The ids of its tasks are
 * unique, so the scheduler need not know which framework a task has.
 *
 * The other frameworks of this process, such as the job scheduler, inherit in the same
 * way from frameworks with their name.
 *
 * Nothing of this is stored. Each leader recognizes a former framework by its info. */
#ifndef MU_MASTER_MACHINE_FRAMEWORKS_FORMER_H
#define MU_MASTER_MACHINE_FRAMEWORKS_FORMER_H

#include "master/machine/structs.h"

/* Return the framework whose scheduler answers for the tasks of f. */
static inline struct master_framework *master_scheduler_of(struct master_framework *f)
{
    return f->heir != NULL ? f->heir : f;
}

/* Did an app scheduler in a master's process write this info? */
bool master_is_of_built_in(const struct mu_framework_info *info);
/* Call this when f has subscribed, or when an agent has reported f. */
void master_formers_find(struct master *m, struct master_framework *f);
/* Call this before f is freed. */
void master_formers_forget(struct master *m, const struct master_framework *f);
/* Return the next former framework of f. Pass NULL as `after` to get the first. */
struct master_framework *master_formers_next(const struct master *m,
                                             const struct master_framework *f,
                                             const struct master_framework *after);
/* Return the former framework of f that has this task, or else f. */
struct master_framework *master_framework_of_task(const struct master *m,
                                                  struct master_framework *f,
                                                  const struct mu_task_id *id);

#endif
