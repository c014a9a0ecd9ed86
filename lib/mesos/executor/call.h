/* Reads the calls of custom executors (POST /api/v1/executor). Any thread may call these
 * functions. */
#ifndef MU_MESOS_EXECUTOR_CALL_H
#define MU_MESOS_EXECUTOR_CALL_H

#include "domain/message.h"
#include "mesos/executor.pb-c.h"

/* Check a call by the rules of Mesos. MU_E_INVALID: err has the text that Mesos answers
 * with 400. */
MU_NODISCARD int mesos_executor_call_check(const Mesos__V1__Executor__Call *call,
                                           struct mu_error *err);

/* Fill a STATUS_UPDATE with the status, and with its protobuf form in `data`. The caller
 * releases *out. The errors are those of mesos_executor_call_check(), and -E2BIG if the
 * status is too long. */
MU_NODISCARD int mesos_executor_update_read(const Mesos__V1__Executor__Call *call,
                                            const Mesos__V1__TaskStatus *status,
                                            struct mu_msg *out,
                                            struct mu_error *err);
/* Fill a SUBSCRIBE with one status for each unacknowledged task. Only the task ids are
 * set. */
void mesos_executor_subscribe_read(const Mesos__V1__Executor__Call__Subscribe *subscribe,
                                   struct mu_msg *out);

#endif
