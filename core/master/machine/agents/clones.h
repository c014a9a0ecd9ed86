/* Keeps a copy of a host's disk from taking the place of that host.
 *
 * A clone has the original's agent id and credential, and an old state of its volumes.
 * The master cannot tell it from a host that got a new name and a new address, so an
 * admin must. The confirmation stores both in the agent's record. A refusal changes
 * nothing about the agent, so the original can return in any state. Refusals are not
 * stored, because the clone also asks the next leader. */
#ifndef MU_MASTER_MACHINE_AGENTS_CLONES_H
#define MU_MASTER_MACHINE_AGENTS_CLONES_H

#include "master/machine/structs.h"

/* Does a host with this info need a confirmation to register as agent a? */
bool master_clone_is_suspected(const struct master_agent *a,
                               const struct mu_agent_info *info);
void master_clone_on_refused(struct master *m,
                             struct master_agent *a,
                             uint64_t link,
                             const struct mu_agent_info *info);
/* Does a refused host still ask to be agent a? */
bool master_clone_is_waiting(const struct master *m, const struct master_agent *a);
/* Give agent a the name and the address of that host, and answer the order. */
void master_clone_confirm(struct master *m,
                          struct master_agent *a,
                          uint64_t token,
                          const struct mu_machine *host);

#endif
