/* Turns due times into runs and missed rows.
 *
 * Each job stores its last due time in the same commit as the run or the row for it, and
 * only later times are ever due. So neither a failover nor a clock that jumps back
 * repeats one. But if that time is more than a day ahead, the schedule goes on from now,
 * and leaves out only the times that have a run in the history. */
#ifndef MU_JOBS_MACHINE_SCHEDULES_H
#define MU_JOBS_MACHINE_SCHEDULES_H

#include "machine/tables.h"

/* Read the schedule of the job's current version, and wait for its next time. */
void jobs_schedule_open(struct jobs_machine *m, struct jobs_entry *e);
void jobs_schedule_close(struct jobs_machine *m, struct jobs_entry *e);
/* Account for all due times of the job up to now. */
void jobs_schedule_catch_up(struct jobs_machine *m, struct jobs_entry *e);
/* Do so for the jobs that are due. If they are many, the next steps do the rest. */
void jobs_schedules_settle(struct jobs_machine *m);
uint64_t jobs_schedules_deadline_ms(const struct jobs_machine *m);

#endif
