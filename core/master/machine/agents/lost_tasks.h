/* Notifies frameworks when an agent is lost, which means unreachable, removed or gone. */
#ifndef MU_MASTER_MACHINE_AGENTS_LOST_TASKS_H
#define MU_MASTER_MACHINE_AGENTS_LOST_TASKS_H

#include "master/machine/structs.h"

/* Tell the framework of t that the task is lost. Partition-aware frameworks get `state`.
 * Other frameworks get TASK_LOST. */
void master_lose_task(struct master *m,
                      struct master_task *t,
                      uint32_t state,
                      const char *message);
/* Tell all frameworks that agent a has failed. a->cause says why. */
void master_report_failure(struct master *m, const struct master_agent *a);

#endif
