/* Reads the messages of executors that use the v0 protocol, which is the protocol of
 * Mesos' older driver library. The results are the same as for the v1 API (call.h). Any
 * thread may call these functions. */
#ifndef MU_MESOS_EXECUTOR_V0_READ_H
#define MU_MESOS_EXECUTOR_V0_READ_H

#include "domain/message.h"
#include "mesos/internal.pb-c.h"

/* Fill a STATUS_UPDATE from an update of this executor. The caller releases *out. The
 * errors are those of mesos_executor_update_read(). An update that names another executor
 * is also MU_E_INVALID. */
MU_NODISCARD int mesos_v0_update_read(const Mesos__Internal__StatusUpdate *update,
                                      const struct mu_framework_id *framework,
                                      const struct mu_executor_id *executor,
                                      struct mu_msg *out,
                                      struct mu_error *err);
/* An executor that registers again repeats its unacknowledged updates. Sort these updates
 * into the order in which the executor originally sent them. */
void mesos_v0_updates_sort(Mesos__Internal__ReregisterExecutorMessage *m);
/* Like mesos_executor_subscribe_read(): fill a SUBSCRIBE with the ids of m's tasks. */
void mesos_v0_tasks_read(const Mesos__Internal__ReregisterExecutorMessage *m,
                         struct mu_msg *out);

#endif
