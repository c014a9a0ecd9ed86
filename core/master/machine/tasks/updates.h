/* Status updates from agents, and their acknowledgement by frameworks.
 *
 * An agent sends the updates of a task one by one, and waits for the acknowledgement of
 * each. With each update the agent also sends the task's latest state, which may be newer
 * than the update. The master uses the latest state to book and release resources without
 * delay. For acknowledgements and reconciliation the master also keeps the last
 * update. */
#ifndef MU_MASTER_MACHINE_TASKS_UPDATES_H
#define MU_MASTER_MACHINE_TASKS_UPDATES_H

#include "master/machine/structs.h"

void master_on_status_update(struct master *m,
                             struct master_agent *a,
                             const struct mu_msg *msg);
void master_on_acknowledge(struct master *m,
                           struct master_framework *f,
                           const struct mu_msg *msg);
/* Tell agent a that the update with this uuid was acknowledged. */
void master_acknowledge_update(struct master *m,
                               const struct master_agent *a,
                               const struct mu_framework_id *framework_id,
                               const struct mu_task_id *task_id,
                               const struct mu_uuid *uuid);
/* The framework has subscribed. Repeat all updates that it has not acknowledged. */
void master_resend_updates(struct master *m, struct master_framework *f);
/* If an agent has refused a task or never knew it, the agent reports the task's end only
 * once (agent_update_unkept()). The master keeps the task until the framework
 * acknowledges that update, and a drain waits for the task. So the master repeats these
 * updates. Call this regularly while agent a is active. */
void master_repeat_unkept_updates(struct master *m, struct master_agent *a);

#endif
