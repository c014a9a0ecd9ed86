/* Describes the task of an app that has a custom executor. Pure. */
#ifndef MU_APPS_MACHINE_TASKS_EXECUTOR_INFO_H
#define MU_APPS_MACHINE_TASKS_EXECUTOR_INFO_H

#include "launch/env.h"

void app_executor_id(const char *task_id, struct mu_executor_id *out);
/* Like task_info_build(), but the task gets the app's executor, if the app has one. */
struct mu_task_info *app_task_build(const struct task_place *place,
                                    struct mu_resources *resources);

#endif
