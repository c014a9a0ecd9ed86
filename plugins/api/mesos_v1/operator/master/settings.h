/* The calls of the operator API that report what operators have set: weights, quotas and
 * maintenance. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_SETTINGS_H
#define MU_OPERATOR_MASTER_SETTINGS_H

#include "operator/operator_call.h"

struct master_driver;

void master_read_weights(struct master_driver *driver, struct operator_call *c);
void master_read_quota(struct master_driver *driver, struct operator_call *c);
void master_read_schedule(struct master_driver *driver, struct operator_call *c);
void master_read_machines(struct master_driver *driver, struct operator_call *c);

#endif
