/* An operator takes the agent out of the cluster permanently. The agent's tasks end here
 * and start again on other agents. The phases are:
 *
 * - WITHDRAWING: the agent registers again without resources, so it gets no new tasks.
 * - STOPPING: the agent kills all tasks, each with its own grace period, and reports
 *   their ends.
 * - LEAVING: the agent unregisters, and the master closes the link.
 * - RETIRED: the process may end. At its next start it gets a new agent id.
 *
 * If the master does not answer, each phase ends after a time limit.
 *
 * An operator can also ask the master to remove the agent. The master then sends
 * SHUTDOWN, which leads to this phase:
 *
 * - EXPELLED: the master has forgotten the agent, and frameworks have replaced its tasks.
 *   So the agent does not register again. It kills all tasks, and the process ends. */
#ifndef MU_AGENT_MACHINE_RETIREMENT_H
#define MU_AGENT_MACHINE_RETIREMENT_H

#include "agent/machine/structs.h"
#include "base/sm.h"

extern const struct mu_sm agent_retirement_phases;

void agent_retire(struct agent *a);
/* SHUTDOWN: the master has expelled this agent. */
void agent_on_shutdown(struct agent *a, const struct mu_msg *m);
/* Start the next phase if the current one is over. Call this after each event. */
void agent_retirement_settle(struct agent *a);
/* Kill all tasks and executors, each with its own grace period. */
void agent_kill_all(struct agent *a);
/* Are there containers, or volumes that the agent must detach before it ends? */
bool agent_has_containers(const struct agent *a);

#endif
