/* Ends tasks. This module kills tasks, handles the exit of their containers, removes the
 * containers, and decides when the agent forgets a task. */
#ifndef MU_AGENT_MACHINE_TASK_END_H
#define MU_AGENT_MACHINE_TASK_END_H

#include "agent/machine/structs.h"

void agent_task_on_kill(struct agent *a, const struct mu_msg *m);
/* Kill t. If grace_ms is NULL, the task's own grace period applies. */
void agent_task_kill(struct agent *a, struct task *t, const uint64_t *grace_ms);
/* Send SIGTERM to the running container of a killed task, or SHUTDOWN to an executor. The
 * container is destroyed if it still runs when the grace period is over. */
void agent_task_terminate(struct agent *a, struct task *t);
/* Remove the container. If it is still being launched, this stops the launch. */
void agent_task_destroy(struct agent *a, struct task *t);
/* The container has ended. */
void agent_task_on_exited(struct agent *a,
                          struct task *t,
                          const struct mu_container_exit *how);
/* TIMER_KILL or TIMER_DESTROY. */
void agent_task_on_end_timer(struct agent *a, struct task *t);
/* TIMER_LATEST: the task has run for longer than it may. */
void agent_task_on_overdue(struct agent *a, struct task *t);
void agent_task_on_destroyed(struct agent *a, const struct agent_event *ev);
/* Forget the task if its container is gone and its end is acknowledged. Its sandbox stays
 * until gc.h removes it. */
void agent_task_maybe_forget(struct agent *a, struct task *t);

#endif
