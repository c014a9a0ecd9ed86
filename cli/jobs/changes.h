/* The commands that store and delete jobs. Each returns the exit status. */
#ifndef MU_CLI_JOBS_CHANGES_H
#define MU_CLI_JOBS_CHANGES_H

struct cli_session;

int cli_job_create(struct cli_session *s);
int cli_job_delete(struct cli_session *s);

#endif
