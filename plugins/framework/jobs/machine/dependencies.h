/* Jobs that wait for other jobs.
 *
 * A job starts when the latest run of each parent has succeeded since the job was last
 * started in this way. That follows from the `order` members of the jobs' states. So the
 * end of a parent and the start of its children need no common commit, and a new leader
 * finds each start that is owed. */
#ifndef MU_JOBS_MACHINE_DEPENDENCIES_H
#define MU_JOBS_MACHINE_DEPENDENCIES_H

#include "machine/tables.h"

/* Add the job to the children of its parents, or take it out. */
void jobs_dependencies_link(struct jobs_machine *m, struct jobs_entry *e);
void jobs_dependencies_unlink(struct jobs_machine *m, struct jobs_entry *e);
/* Start the marked jobs whose parents are done, or the first ones if they are many. With
 * only_forget, all of them only begin to wait anew. */
void jobs_dependencies_settle(struct jobs_machine *m, bool only_forget);
/* `puts` (id -> struct job) are about to be stored. Return the id of one that would then
 * depend on itself, or NULL. All parents must exist. */
const char *jobs_dependencies_find_cycle(const struct jobs_machine *m,
                                         const struct mu_map *puts);

#endif
