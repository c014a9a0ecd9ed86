/* Starts tasks: from RUN_TASK until the container runs. A task starts only when its
 * record in the journal is durable, and never starts twice. */
#ifndef MU_AGENT_MACHINE_TASK_START_H
#define MU_AGENT_MACHINE_TASK_START_H

#include "agent/machine/structs.h"

void agent_task_on_run(struct agent *a, const struct mu_msg *m);
/* Return true if the agent has received this launch before. A repeated launch needs no
 * answer, because the master gets the updates of the tasks. */
bool agent_task_has_come(const struct agent *a, const struct mu_msg *m);
/* Return true if the agent can accept all tasks of m. Otherwise report the reason to the
 * master. `extra` holds resources that are needed in addition to the tasks' resources, or
 * is NULL. */
bool agent_task_can_take(struct agent *a,
                         const struct mu_msg *m,
                         const struct mu_resources *extra);
/* Report that the agent does not accept the tasks of m. */
void agent_task_refuse(struct agent *a,
                       const struct mu_msg *m,
                       const char *reason,
                       const char *why);
/* Look for a containerizer. t must be in the phase CHOOSING. */
void agent_task_choose(struct agent *a, struct task *t);
void agent_task_on_chosen(struct agent *a, const struct agent_event *ev);
/* The task's record is durable, so its container may be prepared. */
void agent_task_prepare(struct agent *a, struct task *t);
void agent_task_on_prepared(struct agent *a, const struct agent_event *ev);
/* The external volumes of t are attached, or `why` explains why attaching has failed. */
void agent_task_on_volumes(struct agent *a, struct task *t, const char *why);
/* The sandbox and the volumes of t are ready. */
void agent_task_launch(struct agent *a, struct task *t);
void agent_task_on_launched(struct agent *a, const struct agent_event *ev);
/* The containerizer reports that the container of t runs. */
void agent_task_started(struct task *t, const struct mu_container_status *container);
/* The container of t runs: start its checks, and plan to kill the task after its
 * max_completion_ms. */
void agent_task_watch(struct agent *a, struct task *t);
/* If t was killed before its container was launched, end t. Its phase must be ACCEPTED,
 * PREPARING or RECOVERING. Returns false if the task was not killed. */
bool agent_task_end_killed_start(struct agent *a, struct task *t);

#endif
