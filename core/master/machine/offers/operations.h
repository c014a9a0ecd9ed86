/* Applies the operations that change reservations and volumes: RESERVE, UNRESERVE,
 * CREATE, DESTROY, GROW and SHRINK. They come from a framework's ACCEPT or from an
 * operator. core/master/machine/launch handles LAUNCH and LAUNCH_GROUP.
 *
 * As in Mesos, the master does not wait for the agent. It changes the agent's total at
 * once, so that the next operation of the same ACCEPT can use the result. If the agent
 * cannot apply an operation, it registers again, and the master adopts the resources that
 * the agent reports. */
#ifndef MU_MASTER_MACHINE_OFFERS_OPERATIONS_H
#define MU_MASTER_MACHINE_OFFERS_OPERATIONS_H

#include "master/machine/structs.h"

/* Apply the operation of framework f to `pool`, which holds what is left of the accepted
 * offers of agent a in this role. The next operations of the same ACCEPT use what the
 * pool holds then. Returns true if the pool has changed. If the operation is not valid,
 * it is refused as master_operation_refuse() does, and the pool stays as it is. */
bool master_operation_apply(struct master *m,
                            struct master_framework *f,
                            struct master_agent *a,
                            const char *role,
                            struct mu_resources *pool,
                            const struct mu_operation *op);
/* Change the reservations or volumes of agent a as an operator wants. Only free resources
 * can be changed. If the operation needs more than is free, the agent's offers are
 * rescinded first. Returns 0, MU_E_INVALID, -EACCES, or MU_E_CONFLICT if the agent still
 * lacks the free resources. After an error, err has the text. */
MU_NODISCARD int master_operation_order(struct master *m,
                                        struct master_agent *a,
                                        const char *principal,
                                        const struct mu_operation *op,
                                        struct mu_error *err);
/* Log why the operation is dropped. If it has an id, tell the framework that it has ended
 * with OPERATION_ERROR. */
void master_operation_refuse(struct master *m,
                             const struct master_framework *f,
                             const struct mu_operation *op,
                             const char *why);

#endif
