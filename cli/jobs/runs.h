/* The commands that start, follow and stop the runs of jobs. Each returns the exit
 * status. */
#ifndef MU_CLI_JOBS_RUNS_H
#define MU_CLI_JOBS_RUNS_H

struct cli_session;

int cli_job_run(struct cli_session *s);
int cli_job_start(struct cli_session *s);
int cli_job_stop(struct cli_session *s);
int cli_job_logs(struct cli_session *s);

#endif
