/* Converts an operator's call that changes the cluster. The result is a struct mu_order,
 * which is an operator's command for the master's state machine. Any thread may call
 * this. */
#ifndef MU_MESOS_OPERATOR_ORDER_READ_H
#define MU_MESOS_OPERATOR_ORDER_READ_H

#include "domain/operator/order.h"
#include "mesos/master.pb-c.h"

/* The call must have passed mesos_call_check(). The master validates the order later, so
 * this function refuses only calls that struct mu_order cannot represent. The error is
 * MU_E_UNSUPPORTED if the call needs a feature of Mesos that Muster lacks, and
 * MU_E_INVALID or MU_E_LIMIT if a value is missing, wrong or beyond a limit. *out is only
 * written on success, and the caller releases it. */
MU_NODISCARD int mesos_order_read(const Mesos__V1__Master__Call *call,
                                  struct mu_order *out,
                                  struct mu_error *err);

#endif
