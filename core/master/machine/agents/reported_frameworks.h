/* The frameworks of tasks and executors that a returning agent reports. After a failover
 * the master learns of frameworks from the agents, because the registry does not store
 * them. */
#ifndef MU_MASTER_MACHINE_AGENTS_REPORTED_FRAMEWORKS_H
#define MU_MASTER_MACHINE_AGENTS_REPORTED_FRAMEWORKS_H

#include "master/machine/structs.h"

/* The description of the framework in msg, or NULL. */
const struct mu_framework_info *master_info_in(const struct mu_msg *msg,
                                               const struct mu_framework_id *id);
/* Find the framework, or create it as msg describes it. Returns NULL if the master does
 * not know the framework and msg has no valid description of it. */
struct master_framework *master_reported_framework(struct master *m,
                                                   const struct mu_msg *msg,
                                                   const struct mu_framework_id *id);

#endif
