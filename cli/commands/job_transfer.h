/* The jobs of `muster import` and `muster export`. */
#ifndef MU_CLI_JOB_TRANSFER_H
#define MU_CLI_JOB_TRANSFER_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

struct cli_job_plan { /* zeroed: no jobs */
    /* [{"id", "action": create|replace|keep|same|refuse, "reason"}] */
    json_t *rows;
    json_t *request; /* that stores them */
};

/* Compare the jobs (as struct cli_job_list has them) with those of the cluster. Append
 * {"id", "message"} to `warnings`. The caller releases `out` in any case. */
int cli_job_plan_make(struct cli_session *s,
                      const json_t *jobs,
                      json_t *warnings,
                      struct cli_job_plan *out);
void cli_job_plan_release(struct cli_job_plan *p);
bool cli_job_plan_has(const struct cli_job_plan *p, const char *action);
void cli_job_plan_print(struct cli_session *s, const struct cli_job_plan *p);
int cli_job_plan_store(struct cli_session *s, const struct cli_job_plan *p);

/* Put the cluster's stored jobs into the member `jobs` of the root group, if it has any.
 */
int cli_jobs_export(struct cli_session *s, json_t *root);

#endif
