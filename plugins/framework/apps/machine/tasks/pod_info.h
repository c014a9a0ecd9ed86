/* Describes one instance of a pod for its agent: a task for each container, and the
 * executor that they share. Pure. */
#ifndef MU_APPS_MACHINE_TASKS_POD_INFO_H
#define MU_APPS_MACHINE_TASKS_POD_INFO_H

#include "domain/operation.h"
#include "launch/env.h"

/* Add the tasks to out. `resources` is the part of the offer that the whole instance
 * uses. */
void pod_info_build(const struct task_place *place,
                    const struct mu_resources *resources,
                    struct mu_operation *out);
/* Move the cpus, memory, disk and gpus of c from pool to out, as far as pool has them. */
void pod_take_amounts(struct mu_resources *pool,
                      const struct mu_pod_container *c,
                      struct mu_resources *out);
/* Add the persistent volumes of `all` to out_volumes, and the others to out_rest. */
void pod_split_volumes(const struct mu_resources *all,
                       struct mu_resources *out_volumes,
                       struct mu_resources *out_rest);
/* Add the port to out, with its role, if pool has it. */
void pod_find_port(const struct mu_resources *pool,
                   uint16_t port,
                   struct mu_resources *out);

#endif
