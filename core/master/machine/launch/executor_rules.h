/* The rules for the executor of a task. The rules and their error texts are the same as
 * in Mesos. */
#ifndef MU_MASTER_MACHINE_LAUNCH_EXECUTOR_RULES_H
#define MU_MASTER_MACHINE_LAUNCH_EXECUTOR_RULES_H

#include "master/machine/launch/task_rules.h"
#include "master/machine/structs.h"

/* Check the executor of a task, and that the agent can run it. */
int master_executor_check(const struct master_launch_site *s,
                          const struct mu_executor_info *info,
                          struct mu_error *err);
/* Check that the executor of a group has at least the minimum of cpus, mem and disk. */
int master_executor_minimum_check(const struct mu_executor_info *info,
                                  struct mu_error *err);

#endif
