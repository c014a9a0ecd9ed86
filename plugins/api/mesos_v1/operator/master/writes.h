/* The calls of the operator API that change the cluster. Each call becomes a command
 * (struct mu_order) for the master's state machine, which also checks the caller's
 * permission. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_WRITES_H
#define MU_OPERATOR_MASTER_WRITES_H

#include "operator/operator_call.h"

struct master_driver;
void master_write(struct master_driver *driver, struct operator_call *c);

#endif
