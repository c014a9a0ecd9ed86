/* Writes a task as Mesos' message TaskInfo, for containerizers that pass it on. */
#ifndef MU_MESOS_V1_EXECUTORS_TASK_MESSAGE_H
#define MU_MESOS_V1_EXECUTORS_TASK_MESSAGE_H

#include <muster/task.h>

/* Append the message, in protobuf or as a JSON object. -E2BIG: it does not fit. */
int task_message_write(const struct mu_task_info *task, bool is_json, struct mu_buf *out);

#endif
