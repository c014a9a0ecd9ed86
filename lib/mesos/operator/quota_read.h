/* Converts quotas that operators set. Any thread may call these functions. */
#ifndef MU_MESOS_OPERATOR_QUOTA_READ_H
#define MU_MESOS_OPERATOR_QUOTA_READ_H

#include "domain/operator/order.h"
#include "mesos/master.pb-c.h"

/* The caller must release *out, even after an error. MU_E_INVALID: err says which role
 * and resource is wrong. */
MU_NODISCARD int mesos_quota_update_read(const Mesos__V1__Master__Call__UpdateQuota *m,
                                         struct mu_order *out,
                                         struct mu_error *err);
/* Read the older call SET_QUOTA, in which each guarantee is also a limit. */
MU_NODISCARD int mesos_quota_request_read(const Mesos__V1__Quota__QuotaRequest *m,
                                          struct mu_order *out,
                                          struct mu_error *err);

#endif
