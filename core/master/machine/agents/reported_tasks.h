/* Compares the tasks that a returning agent reports with the tasks that the master knows.
 *
 * The master accepts the agent's report about tasks that the master does not know, and
 * about tasks whose state the master had to guess while the agent was unreachable. If the
 * master knows for certain that a task has ended, the task stays ended. The master's
 * answer lists the tasks that the agent has not reported. The agent then reports that
 * these tasks are gone. */
#ifndef MU_MASTER_MACHINE_AGENTS_REPORTED_TASKS_H
#define MU_MASTER_MACHINE_AGENTS_REPORTED_TASKS_H

#include "master/machine/structs.h"

/* Take over the tasks that the agent reports in msg (REREGISTER). Tasks which the master
 * has on this agent, but which the agent does not report, are added to reply
 * (REREGISTERED). came_from is the agent's state before it came back. */
void master_take_reported_tasks(struct master *m,
                                struct master_agent *a,
                                const struct mu_msg *msg,
                                uint32_t came_from,
                                struct mu_msg *reply);

#endif
