/* The planned stop: the host shuts down, so the agent ends its tasks and then itself. It
 * keeps its id, and nothing is stored, so the next process takes tasks as usual.
 *
 * - ASKING: the agent refuses tasks, and tells each leader of the shutdown. The leader
 *   confirms, withdraws the tasks from the traffic, and kills them.
 * - WARNING: no leader has confirmed, or tasks are left after its time. The agent reports
 *   TASK_KILLING, at which a leader withdraws a task, and delays the signals.
 * - STOPPING: the tasks get their signals and grace periods.
 * - REPORTING: no container is left. The frameworks acknowledge the ends of the tasks. */
#ifndef MU_AGENT_MACHINE_SHUTDOWN_H
#define MU_AGENT_MACHINE_SHUTDOWN_H

#include "agent/machine/structs.h"

/* A second call changes nothing. */
void agent_shutdown_begin(struct agent *a);
/* Start the next phase if the current one is over. Call this after each event. */
void agent_shutdown_settle(struct agent *a);

#endif
