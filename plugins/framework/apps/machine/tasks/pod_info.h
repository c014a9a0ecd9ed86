/* Describes one instance of a pod for its agent: a task for each container, and the
 * executor that they share. Pure. */
#ifndef MU_APPS_MACHINE_TASKS_POD_INFO_H
#define MU_APPS_MACHINE_TASKS_POD_INFO_H

#include "domain/operation.h"
#include "machine/tasks/env.h"

/* Add the tasks to out. `resources` is the part of the offer that the whole instance
 * uses. */
void pod_info_build(const struct task_place *place,
                    const struct mu_resources *resources,
                    struct mu_operation *out);

#endif
