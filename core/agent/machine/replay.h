/* Reads the journal after a restart. A crash can cut the journal off after any record.
 * recovery.h describes how the agent continues after the replay. */
#ifndef MU_AGENT_MACHINE_REPLAY_H
#define MU_AGENT_MACHINE_REPLAY_H

#include "agent/machine/structs.h"

/* Apply one record of the journal. Pass the records oldest first. */
void agent_replay(struct agent *a, const struct agent_record *r);

#endif
