/* Strays are tasks of jobs that belong to no run. Most are killed. But a store that was
 * restored or lost lacks runs that are rightly active, so their tasks are adopted: each
 * gets a new run, which counts for the concurrencyPolicy like any other.
 *
 * Such a task shows only when its agent is back. Until then the machine is in doubt (enum
 * jobs_doubt), and launches no run that must not overlap with others. */
#ifndef MU_JOBS_MACHINE_STRAYS_H
#define MU_JOBS_MACHINE_STRAYS_H

#include "machine/tables.h"

/* Call this with each update. Afterwards its task may have a run. */
void jobs_strays_on_update(struct jobs_machine *m, const struct mu_task_status *s);
/* The job has just been stored. Adopt the tasks that were waiting for it. */
void jobs_strays_adopt(struct jobs_machine *m, struct jobs_entry *e);
/* End the doubt, if all agents have been heard. */
void jobs_strays_settle(struct jobs_machine *m);
uint64_t jobs_strays_deadline_ms(const struct jobs_machine *m);
void jobs_strays_clear(struct jobs_machine *m);

#endif
