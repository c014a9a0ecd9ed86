/* Tells users what a run or a job waits for. The results are whole sentences, which the
 * caller frees, or NULL if it waits for nothing. */
#ifndef MU_JOBS_MACHINE_WAITING_H
#define MU_JOBS_MACHINE_WAITING_H

#include "launch/quota.h"
#include "machine/tables.h"

/* *out_quota is set only if a quota holds the run back. */
char *jobs_waiting_of_run(const struct jobs_machine *m,
                          const struct jobs_run *r,
                          struct quota_detail *out_quota);
enum job_wait jobs_wait_of_run(const struct jobs_machine *m, const struct jobs_run *r);
/* out_wait gets an enum job_wait. */
char *jobs_waiting_of_job(const struct jobs_machine *m,
                          const struct jobs_entry *e,
                          uint32_t *out_wait);
/* Has the latest run of `parent` succeeded since the child was last triggered? */
bool jobs_parent_is_done(const struct jobs_entry *child, const struct jobs_entry *parent);

#endif
