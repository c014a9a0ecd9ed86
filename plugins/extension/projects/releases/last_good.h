/* Finds the jobs and secrets that unfinished releases have replaced, for the scheduled
 * runs of the job scheduler. These functions implement interfaces/last_good_jobs.h. They
 * only read the records, so nothing has to be undone when a release ends. Loop thread. */
#ifndef REL_LAST_GOOD_H
#define REL_LAST_GOOD_H

#include "interfaces/last_good_jobs.h"

enum job_good
rel_last_good_job(void *prj, const struct job *stored, const struct job **out_earlier);
enum job_good rel_last_good_secret(void *prj,
                                   const char *name,
                                   const char *current,
                                   const struct job *job,
                                   int64_t like_ms,
                                   const char **out_earlier);

#endif
