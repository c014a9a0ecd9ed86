/* Resumes the tasks of the journal after a restart. The agent asks the containerizers
 * what became of the containers. The next step for each task depends on the last record
 * of the task:
 *
 * - TASK without a containerizer: the container did not start. Choose a containerizer
 *   again.
 * - TASK: the container may have started. If the containerizer reports that it did not,
 *   prepare the container.
 * - UPDATE (running): the container has started. It runs, has ended, or is lost.
 * - UPDATE (terminal): the task has ended. The containerizer removes what is left of the
 *   container, and the agent repeats the update until it is acknowledged.
 * - ACK (terminal): the end of the task is acknowledged. Forget the task. */
#ifndef MU_AGENT_MACHINE_RECOVERY_H
#define MU_AGENT_MACHINE_RECOVERY_H

#include "agent/machine/structs.h"
#include "base/sm.h"

/* The states of the agent itself. agent.h describes them. */
extern const struct mu_sm agent_states;

/* The journal is read to its end. Ask the containerizers. */
void agent_recovery_begin(struct agent *a);
/* A containerizer reports a container. */
void agent_recovery_on_container(struct agent *a, const struct agent_event *ev);
/* All containerizers have answered. If their recovery has succeeded, the agent enters the
 * state RUNNING. */
void agent_recovery_end(struct agent *a, const struct agent_event *ev);

#endif
