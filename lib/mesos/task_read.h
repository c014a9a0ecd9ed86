/* Reads TaskInfo and ExecutorInfo. Any thread may call these functions.
 *
 * These functions create their result and set its ids even on an error, because the
 * master needs the ids to tell the framework which tasks are invalid. An error here means
 * that our structs cannot represent the message. The master checks the other rules of
 * Mesos later. */
#ifndef MU_MESOS_TASK_READ_H
#define MU_MESOS_TASK_READ_H

#include <muster/task.h>

#include "mesos/tasks.pb-c.h"

/* The caller drops the reference to *out. For a custom executor, (*out)->wire holds the
 * message in protobuf, because the agent passes the original message on to the
 * executor. */
int mesos_executor_read(const Mesos__V1__ExecutorInfo *m,
                        const struct mu_framework_id *framework,
                        struct mu_executor_info **out,
                        struct mu_error *err);
/* If the task is part of a group, `group` is the executor that all tasks of the group
 * share. Otherwise `group` is NULL. The caller drops the reference to *out. */
int mesos_task_read(const Mesos__V1__TaskInfo *m,
                    const struct mu_framework_id *framework,
                    const struct mu_executor_info *group,
                    struct mu_task_info **out,
                    struct mu_error *err);
/* MU_E_LIMIT: the tasks do not fit into one message to the agent. */
int mesos_group_check(const Mesos__V1__ExecutorInfo *executor,
                      const Mesos__V1__TaskGroupInfo *group,
                      struct mu_error *err);

#endif
