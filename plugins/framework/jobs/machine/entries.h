/* The table of jobs: a job is added, gets another definition, or goes away. */
#ifndef MU_JOBS_MACHINE_ENTRIES_H
#define MU_JOBS_MACHINE_ENTRIES_H

#include "machine/tables.h"

/* Add a job to the table, but not to the store. */
struct jobs_entry *jobs_entry_add(struct jobs_machine *m, const struct job *def);
/* Store a definition, whose version_ms is set, as a new job or as a new version. The
 * caller links the dependencies, when all parents exist. */
struct jobs_entry *jobs_entry_put(struct jobs_machine *m, const struct job *def);
/* Remove the record that makes the job exist. jobs_entry_delete() must follow. */
void jobs_entry_unstore(struct jobs_machine *m, struct jobs_entry *e);
/* End the job's runs, and remove its other records, in as many commits as that needs. */
void jobs_entry_delete(struct jobs_machine *m, struct jobs_entry *e);
/* Delete the job with is_once that has been idle for longest. There must be one. */
void jobs_entries_expire_one(struct jobs_machine *m);
/* Empty the table, but not the store. */
void jobs_entries_clear(struct jobs_machine *m);

#endif
