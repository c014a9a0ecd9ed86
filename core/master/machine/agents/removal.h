/* Removes agents that will not come back: they have unregistered, or another agent has
 * replaced them. The registry deletes the record first. Then the tasks are lost.
 */
#ifndef MU_MASTER_MACHINE_AGENTS_REMOVAL_H
#define MU_MASTER_MACHINE_AGENTS_REMOVAL_H

#include "master/machine/structs.h"

/* cause is a text for frameworks and the log. */
void master_agent_remove(struct master *m, struct master_agent *a, const char *cause);
/* Remove agent a, because a new agent has registered at its address. */
void master_agent_remove_replaced(struct master *m, struct master_agent *a);
/* The registry has deleted the record of agent a. */
void master_on_remove_committed(struct master *m, struct master_agent *a);

#endif
