/* Deletes the records of agents that have been unreachable or gone for too long. If there
 * are too many such agents, the oldest records are deleted even before that time.
 *
 * An agent that comes back during the deletion is kept. The registry writes in order, so
 * it stores the agent's new admission after the deletion. When the deletion is done, the
 * master checks the agent's state again before it frees the agent. */
#ifndef MU_MASTER_MACHINE_AGENTS_OLD_RECORDS_H
#define MU_MASTER_MACHINE_AGENTS_OLD_RECORDS_H

#include "master/machine/structs.h"

/* The registry is recovered. Collect the unreachable and gone agents, and sort them by
 * age. */
void master_old_records_begin(struct master *m);
/* Agent a has become unreachable or gone. */
void master_old_records_add(struct master *m, struct master_agent *a);
/* TIMER_OLD_RECORDS: delete the records that are too old or too many. */
void master_old_records_delete(struct master *m);
/* The registry has deleted the record of agent a. */
void master_on_forget_committed(struct master *m, struct master_agent *a);

#endif
