/* Applies the flags of this agent to the tasks that the agent receives. It also adds a
 * task's persistent and external volumes to the volumes of the task's container. */
#ifndef MU_AGENT_DRIVER_TASK_DEFAULTS_H
#define MU_AGENT_DRIVER_TASK_DEFAULTS_H

#include "agent/driver/agent_driver.h"
#include "domain/message.h"

/* msg is a RUN_TASK or RUN_GROUP. This function changes the tasks in msg, although msg is
 * const. That is safe, because the link has just decoded msg, and no other code refers to
 * the tasks yet. The agent journals the changed tasks. So a task keeps these values if
 * the agent restarts with other flags. */
void task_defaults_apply(const struct agent_driver_config *cfg,
                         const char *work_dir,
                         const struct mu_msg *msg);

#endif
