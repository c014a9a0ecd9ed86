/* Decides if this agent can accept tasks, and if the master may offer its resources.
 *
 * The master offers the resources that the agent has registered with. An agent is
 * "unwell" if its journal has failed or its disk is full. An unwell agent refuses tasks,
 * so its resources stay free and the master would offer them again and again. To prevent
 * this, an agent that has been unwell for 3 s registers again without resources, and the
 * tasks go to other agents. When it has been well for 3 s, it registers with its
 * resources again. Running tasks are not affected. */
#ifndef MU_AGENT_MACHINE_OFFERS_H
#define MU_AGENT_MACHINE_OFFERS_H

#include "agent/machine/structs.h"

/* Return a message that explains why the agent accepts no tasks, or NULL if it accepts
 * tasks. */
const char *agent_unwell(const struct agent *a);
/* Decide if the agent offers its resources. Call this after each event. Returns true if
 * the decision has changed: the agent must then register again. */
bool agent_offers_settle(struct agent *a);
/* Note which kinds of tasks the containerizers cannot start now (MU_LACKS_...). */
void agent_offers_set_lacks(struct agent *a, uint32_t lacks);
/* Tell the master of a change. */
void agent_offers_tell_lacks(struct agent *a);
/* Note how the containerizers run tasks now (enum mu_runtimes). */
void agent_offers_set_runtimes(struct agent *a, uint32_t runtimes);
/* Returns true if the agent must register again, so that the master stores them. */
bool agent_offers_tell_runtimes(struct agent *a);

#endif
