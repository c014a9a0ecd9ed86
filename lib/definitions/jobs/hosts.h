/* Tells whether any host could run a job. Otherwise its runs would wait, and nobody
 * watches a scheduled run. launch/runtime.h has the rule. Loop thread of the leader. */
#ifndef MU_DEFINITIONS_JOBS_HOSTS_H
#define MU_DEFINITIONS_JOBS_HOSTS_H

#include "jobs/job.h"
#include "rights/viewer.h"

/* Returns a sentence that the caller frees, or NULL if `next` may find a host. `stored`
 * is the job that it replaces, or NULL. *out_is_new is false if that job has no host
 * either: the user has accepted the problem then. */
char *job_describe_hostless(const struct plug_viewer *v,
                            const struct job *next,
                            const struct job *stored,
                            bool *out_is_new);

#endif
