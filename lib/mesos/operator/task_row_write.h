/* Creates the message Task, with which masters and agents show a task to operators. Any
 * thread may call this. */
#ifndef MU_MESOS_OPERATOR_TASK_ROW_WRITE_H
#define MU_MESOS_OPERATOR_TASK_ROW_WRITE_H

#include <muster/task.h>

#include "mesos/tasks.pb-c.h"

/* `statuses` must be sorted, oldest first. The message has no environment variables, so
 * it does not reveal secrets that they may hold. */
Mesos__V1__Task *mesos_task_row_create(const struct mu_task_info *t,
                                       uint32_t state,
                                       const struct mu_task_status *statuses,
                                       size_t status_count);

#endif
