/* Builds the tables from the records of the store. */
#ifndef MU_JOBS_MACHINE_LOAD_H
#define MU_JOBS_MACHINE_LOAD_H

#include "machine/tables.h"

void jobs_load_record(struct jobs_machine *m, const struct jobs_record *rec);
/* All records have come. Steps must call jobs_load_continue() from now on. */
void jobs_load_begin(struct jobs_machine *m, bool is_damaged);
bool jobs_load_has_begun(const struct jobs_machine *m);
/* Connect some records, and remove those that belong to no job or run. Returns true if
 * the tables are complete. */
bool jobs_load_continue(struct jobs_machine *m);
void jobs_load_clear(struct jobs_machine *m);

#endif
