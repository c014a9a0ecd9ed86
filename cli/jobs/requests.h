/* Requests below /muster/jobs. Ids have their whole form (cli_job_id()). */
#ifndef MU_CLI_JOBS_REQUESTS_H
#define MU_CLI_JOBS_REQUESTS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_reply;
struct cli_session;

/* The path of a job, or of its run if `run` is not NULL, with `rest` behind it. The
 * caller frees it. */
char *cli_job_path(const char *job, const char *run, const char *rest);
/* Like cli_reply_explain(). If the job does not exist, the error names a similar one. */
int cli_job_explain(struct cli_session *s, const char *job, const struct cli_reply *r);
/* Send a request without a body to cli_job_path(). On success the caller owns *out.
 * Otherwise the function prints an error. Returns the exit status. */
int cli_job_ask(struct cli_session *s,
                const char *method,
                const char *job,
                const char *run,
                const char *rest,
                json_t **out);
/* Print the `warnings` of a master's answer. */
void cli_job_warn(struct cli_session *s, const json_t *answer);
bool cli_run_is_active(const json_t *run);
/* For a definition that was made from a command line: in a refusal, replace the paths of
 * members with the options that the user has typed. */
void cli_job_name_options(struct cli_reply *r);
/* Return the run's reason without "The run has failed on HOST: ", which would fill a
 * narrow column. Any other reason is returned as it is. */
const char *cli_run_brief_reason(const json_t *run);

#endif
