/* Builds the tables from the records of the store. */
#ifndef MU_JOBS_MACHINE_LOAD_H
#define MU_JOBS_MACHINE_LOAD_H

#include "machine/tables.h"

void jobs_load_record(struct jobs_machine *m, const struct jobs_record *rec);
/* All records have come. This removes those that belong to no job or run. */
void jobs_load_finish(struct jobs_machine *m, bool is_damaged);
void jobs_load_clear(struct jobs_machine *m);

#endif
