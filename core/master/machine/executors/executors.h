/* The executors of frameworks that run on agents.
 *
 * An executor begins with its first task and exists until its agent reports its end, even
 * if it has no tasks in between. The executor's own resources are booked only once, and
 * stay booked as long as it exists. Tasks with a command need no executor. */
#ifndef MU_MASTER_MACHINE_EXECUTORS_EXECUTORS_H
#define MU_MASTER_MACHINE_EXECUTORS_EXECUTORS_H

#include "master/machine/structs.h"

/* NULL: the framework has no such executor on agent a. */
struct master_executor *master_executor_find(const struct master_agent *a,
                                             const struct master_framework *f,
                                             const struct mu_executor_id *id);
/* Add an executor and book its resources. They are charged to `role`, which is the role
 * of the offer. NULL selects the only role of f. */
struct master_executor *master_executor_create(struct master *m,
                                               struct master_framework *f,
                                               struct master_agent *a,
                                               const struct mu_executor_info *info,
                                               const char *role);
/* Free e and its resources. */
void master_executor_destroy(struct master *m, struct master_executor *e);
/* The agent is unreachable, removed or gone. Free all its executors. */
void master_agent_end_executors(struct master *m, struct master_agent *a);
/* The agent has reported the end of e. Free e only when none of its tasks is left,
 * because a task that was on its way to the agent may have started the executor again. */
void master_executor_exited(struct master *m, struct master_executor *e);
/* Returns whether e has a task that has not ended. */
bool master_executor_is_used(const struct master_executor *e);
/* A task with an executor has reached this state. */
void master_executor_note_state(struct master *m,
                                const struct master_task *t,
                                uint32_t state);
/* Add the ids of all executors that f has on a. */
void master_executor_ids(const struct master_agent *a,
                         const struct master_framework *f,
                         struct mu_strings *out);

#endif
