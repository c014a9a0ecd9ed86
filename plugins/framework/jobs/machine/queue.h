/* The runs that wait for an offer, by role and by what they need.
 *
 * Thousands of runs may wait for the same reason. So an offer is compared with the first
 * run of each need, and not with each run. */
#ifndef MU_JOBS_MACHINE_QUEUE_H
#define MU_JOBS_MACHINE_QUEUE_H

#include "machine/tables.h"

void jobs_launch_release(struct jobs_launch *l);
/* Look up what the run executes. Then its phase is JOBS_WAITS_OFFER or JOBS_WAITS_LOOKUP.
 * It keeps its place if it needs the same as before. */
void jobs_queue_look_up(struct jobs_machine *m, struct jobs_live *l);
void jobs_queue_leave(struct jobs_machine *m, struct jobs_live *l);
/* Find or add a role. */
struct jobs_role *jobs_queue_role(struct jobs_machine *m, const char *name);
/* Free the needs that have no runs. Until then, pointers to them stay valid. */
void jobs_queue_sweep(struct jobs_machine *m);
/* The runs must have left. */
void jobs_queue_clear(struct jobs_machine *m);

#endif
