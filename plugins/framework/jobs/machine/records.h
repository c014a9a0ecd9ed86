/* Copies and frees the parts of records. machine.h declares the functions for whole
 * records. */
#ifndef MU_JOBS_MACHINE_RECORDS_H
#define MU_JOBS_MACHINE_RECORDS_H

#include "machine/machine.h"

void jobs_attempt_release(struct jobs_attempt *a);
/* dst is overwritten without freeing its old content. */
void jobs_run_record_copy(struct jobs_run_record *dst, const struct jobs_run_record *src);
void jobs_run_record_release(struct jobs_run_record *r);

#endif
