/* The tasks that the master knows, and their states.
 *
 * A task leaves its framework's map when the framework has acknowledged the terminal
 * update, or when the framework is gone and cannot acknowledge it. The task then stays in
 * the framework's history for a while. */
#ifndef MU_MASTER_MACHINE_TASKS_TASKS_H
#define MU_MASTER_MACHINE_TASKS_TASKS_H

#include "master/machine/structs.h"

struct master_task *master_task_create(struct master *m,
                                       struct master_framework *f,
                                       struct master_agent *a,
                                       const struct mu_task_info *info);
void master_task_destroy(struct master *m, struct master_task *t);
/* NULL: f has no such task, or it is completed. */
struct master_task *master_task_find(const struct master_framework *f,
                                     const struct mu_task_id *id);
/* Set the state, and book or release the task's resources as the state requires. */
void master_task_set_state(struct master *m, struct master_task *t, uint32_t state);
/* The agent of t reports this state. Set it, unless the task has ended. A state that the
 * master guessed while the agent was unreachable is always replaced. */
void master_task_take_state(struct master *m, struct master_task *t, uint32_t state);
/* Store the check results that the agent has sent. Empty results change nothing. */
void master_task_take_results(struct master_task *t,
                              const struct mu_check_results *results);
/* Keep a copy of the agent's latest update until the framework acknowledges it. Pass NULL
 * when the update has been acknowledged. */
void master_task_set_unacknowledged(struct master_task *t, const struct master_update *u);
/* The agent of t has become unreachable (true) or is back (false). */
void master_task_set_unreachable(struct master_task *t, bool unreachable);
/* Move t into the framework's history. This may free t. */
void master_task_complete(struct master *m, struct master_task *t);

#endif
