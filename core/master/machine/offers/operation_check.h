/* The rules for RESERVE, UNRESERVE, CREATE, DESTROY, GROW and SHRINK. The rules and most
 * error texts are the same as in Mesos. */
#ifndef MU_MASTER_MACHINE_OFFERS_OPERATION_CHECK_H
#define MU_MASTER_MACHINE_OFFERS_OPERATION_CHECK_H

#include "master/machine/structs.h"

/* The agent on which an operation runs, and the framework or operator that requests
 * it. */
struct operation_site {
    const struct master *m;
    const struct master_framework *f; /* NULL: an operator */
    const struct master_agent *a;
    const char *role;      /* of the offers; NULL for operators, who have no offer */
    const char *principal; /* of the operator; NULL: none */
};

/* Check the operation, but not whether its resources are available. -EACCES: not
 * authorized. MU_E_INVALID: all other faults. */
MU_NODISCARD int operation_check(const struct operation_site *s,
                                 const struct mu_operation *op,
                                 struct mu_error *err);

#endif
