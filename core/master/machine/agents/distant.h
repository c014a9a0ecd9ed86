/* Refuses agents whose version is too far from the leader's (peers/versions.h), and
 * remembers them for the status.
 *
 * A refusal changes nothing about the agent's record, and never stops a task. Refusals
 * are not stored, because the agent also asks the next leader. */
#ifndef MU_MASTER_MACHINE_AGENTS_DISTANT_H
#define MU_MASTER_MACHINE_AGENTS_DISTANT_H

#include "master/machine/structs.h"

/* Return why this agent may not register, or NULL. The text is valid until the next call.
 */
const char *master_distant_judge(struct master *m, const struct mu_agent_info *info);
/* Call cb with a struct plug_distant_row for each refused agent that still asks. Returns
 * the number of rows. */
int master_distant_query(const struct master *m, mu_row_cb cb, void *arg);

#endif
