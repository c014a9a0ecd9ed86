/* Creates the messages that an agent sends to executors that use the v0 protocol, which
 * is the protocol of Mesos' older driver library. The caller frees each result with
 * mesos_message_destroy(). Any thread may call these functions. */
#ifndef MU_MESOS_EXECUTOR_V0_WRITE_H
#define MU_MESOS_EXECUTOR_V0_WRITE_H

#include "mesos/executor/event.h"

ProtobufCMessage *mesos_v0_registered_create(const struct mesos_executor_welcome *w);
ProtobufCMessage *mesos_v0_reconnect_create(const struct mu_agent_info *agent);
ProtobufCMessage *mesos_v0_reregistered_create(const struct mu_agent_info *agent);
/* The message for RUN_TASK, KILL_TASK, ACK_UPDATE, EXECUTOR_DATA or SHUTDOWN_EXECUTOR. */
ProtobufCMessage *mesos_v0_order_create(const struct mesos_executor_welcome *w,
                                        const struct mu_msg *m);
/* The message for EXECUTOR_DATA on its way to the scheduler. */
ProtobufCMessage *mesos_v0_to_framework_create(const struct mu_msg *m);

#endif
