/* Status updates of tasks, from their agents or from the master. */
#ifndef MU_APPS_MACHINE_TASKS_UPDATES_H
#define MU_APPS_MACHINE_TASKS_UPDATES_H

#include "domain/message.h"

struct scheduler;

/* Handle one status update. `results` are the results of the task's checks, or NULL if
 * the message has none. */
void task_on_update(struct scheduler *s,
                    const struct mu_task_status *st,
                    const struct mu_check_results *results);
void task_send_acknowledge(struct scheduler *s,
                           const struct mu_agent_id *agent_id,
                           const struct mu_task_id *task_id,
                           const struct mu_uuid *uuid);

#endif
