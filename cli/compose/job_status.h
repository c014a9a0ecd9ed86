/* The state of a service that is a job, in the words of `ps` and `why`, and the warning
 * of `up` about a cron job that cannot start. */
#ifndef MU_CLI_COMPOSE_JOB_STATUS_H
#define MU_CLI_COMPOSE_JOB_STATUS_H

#include "cli/compose/project.h"

struct verb_job_status {
    const char *state; /* as in `ps --status`; NULL: the job has no schedule and no run */
    char *text;        /* the caller frees it */
};

/* `job` is a row of cli_jobs_below(). Pure. */
struct verb_job_status verb_job_status(const json_t *job, int64_t now_ms);

/* Warn of each cron job for which the services leave too little of the group's quota. */
void verb_warn_of_quota(struct verb *v);

#endif
