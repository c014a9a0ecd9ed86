/* Groups of tasks that the agent runs itself (LAUNCH_GROUP with the executor type
 * DEFAULT). Each task has a container of its own, and its sandbox is inside the sandbox
 * of the group's executor.
 *
 * The rules are those of Mesos' default executor: the tasks of a group start together. If
 * a task fails or is killed, the agent kills the other tasks of its group. If a task
 * finishes successfully, the others keep running. Several groups can share one
 * executor. */
#ifndef MU_AGENT_MACHINE_EXECUTORS_GROUPS_H
#define MU_AGENT_MACHINE_EXECUTORS_GROUPS_H

#include "agent/machine/structs.h"

/* Accept a task of a group. */
void agent_group_add(struct agent *a,
                     struct executor *e,
                     const struct mu_task_info *info,
                     const struct mu_framework_info *f);
/* Something has changed for a task of e. Start the groups that are ready, and kill the
 * remaining tasks of each group in which a task has failed or was killed. */
void agent_groups_settle(struct agent *a, struct executor *e);

#endif
