/* The executors of this agent, and which tasks belong to them. README.md describes the
 * states of an executor.
 *
 * Other files only change the tasks of an executor, and then mark it. executors.c decides
 * at the end of the step what follows for the executor. */
#ifndef MU_AGENT_MACHINE_EXECUTORS_EXECUTOR_LIST_H
#define MU_AGENT_MACHINE_EXECUTORS_EXECUTOR_LIST_H

#include "agent/machine/structs.h"
#include "base/sm.h"

extern const struct mu_sm agent_executor_states;
/* Move e to the next state. Aborts if the table does not allow it. */
void agent_executor_enter(struct executor *e, enum executor_state next);

/* Add an executor in the state REGISTERING. */
struct executor *agent_executor_add(struct agent *a,
                                    const struct mu_executor_info *info,
                                    const struct mu_framework_info *f,
                                    const struct mu_container_id *id,
                                    const char *sandbox);
/* Return the executor with this id that has not TERMINATED, or NULL. */
struct executor *agent_executor_find(const struct agent *a,
                                     const struct mu_framework_id *f,
                                     const struct mu_executor_id *id);
/* Remove e and free it. No task may belong to it. */
void agent_executor_remove(struct agent *a, struct executor *e);
/* Free all executors. Their tasks must have been freed before. */
void agent_executors_clear(struct agent *a);

/* The task t, or the container of a custom executor, belongs to e. e may be NULL. */
void agent_executor_join(struct executor *e, struct task *t);
/* t does not belong to an executor any more. */
void agent_executor_leave(struct agent *a, struct task *t);

/* Something has changed for e: settle it at the end of the step. */
void agent_executor_mark(struct agent *a, struct executor *e);
void agent_executors_mark_all(struct agent *a);
/* Return a marked executor and clear its mark. Returns NULL if no executor is marked. */
struct executor *agent_executor_take_marked(struct agent *a);

#endif
