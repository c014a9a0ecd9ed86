/* The frameworks that the master knows.
 *
 * A framework that is being removed is TERMINATING until the agents have reported the end
 * of all its tasks and executors, because they use resources until then. After that, the
 * framework moves into a history of limited length.
 *
 * After a failover, the master learns of frameworks from the agents that run their tasks.
 * Such a framework has at least agent_reregister_timeout to subscribe, even if its own
 * failover timeout is shorter, because its scheduler must first find the new master.
 */
#ifndef MU_MASTER_MACHINE_FRAMEWORKS_FRAMEWORKS_H
#define MU_MASTER_MACHINE_FRAMEWORKS_FRAMEWORKS_H

#include "base/sm.h"
#include "master/machine/structs.h"

extern const struct mu_sm master_framework_sm;
/* NULL: there is no such framework, or it is completed. */
struct master_framework *master_framework_find(const struct master *m,
                                               const struct mu_framework_id *id);
struct master_framework *master_framework_create(struct master *m,
                                                 const struct mu_framework_info *info,
                                                 enum master_framework_state state);
/* Create a framework that an agent has reported with its tasks. NULL: the id or the role
 * is not valid. */
struct master_framework *master_framework_recover(struct master *m,
                                                  const struct mu_framework_info *info);
/* An agent has reported a task of a completed framework. Move the framework back to
 * TERMINATING, so that the task is killed. NULL: there is no such completed framework. */
struct master_framework *master_framework_reopen(struct master *m,
                                                 const struct mu_framework_id *id);
void master_framework_destroy(struct master *m, struct master_framework *f);
void master_framework_move(struct master *m, struct master_framework *f, uint32_t state);
/* The first role that info names, or "*". */
const char *master_framework_role(const struct mu_framework_info *info);
/* Part of each step: complete the frameworks that are being removed and have no tasks
 * and executors left. */
void master_frameworks_settle(struct master *m);

/* ---- the address of a driver ---- */

/* Tells agents the address of a scheduler that uses Mesos' driver library.
 *
 * The address is the member `driver` of the framework's info, so an agent gets it with
 * each task. The address changes when another scheduler takes over the framework. The
 * agents that run executors of the framework then get UPDATE_FRAMEWORK. */

void master_driver_address_changed(struct master *m, const struct master_framework *f);
/* An agent may have missed changes of addresses while it was disconnected. Correct the
 * addresses that it reports in its REREGISTER. */
void master_driver_addresses_compare(struct master *m,
                                     const struct master_agent *a,
                                     const struct mu_msg *msg);

#endif
