/* The calls of the operator API that report what operators have set: weights, quotas and
 * maintenance. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_SETTINGS_H
#define MU_OPERATOR_MASTER_SETTINGS_H

#include <muster/locked/api.h>
#include <muster/locked/master.h>

#include "operator/operator_call.h"

void master_read_weights(const struct mu_master *master, struct operator_call *c);
void master_read_quota(const struct mu_master *master, struct operator_call *c);
void master_read_schedule(const struct mu_master *master, struct operator_call *c);
void master_read_machines(const struct mu_master *master, struct operator_call *c);

#endif
