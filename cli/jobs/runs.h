/* The commands that start, follow and stop the runs of jobs. Each returns the exit
 * status. */
#ifndef MU_CLI_JOBS_RUNS_H
#define MU_CLI_JOBS_RUNS_H

#include <stdint.h>

#include <jansson.h>

struct cli_session;

int cli_job_run(struct cli_session *s);
int cli_job_start(struct cli_session *s);
int cli_job_stop(struct cli_session *s);
int cli_job_logs(struct cli_session *s);

/* Stop the job's active runs, and wait for their end. */
int cli_stop_runs_of(struct cli_session *s, const char *job);

/* Make the container of a Docker job wait for the client with this key. */
void cli_run_make_attachable(struct cli_session *s, json_t *job, const uint64_t key[2]);

/* Start a run, and follow it. `definition` is NULL for a stored job. With the `key` of a
 * job that has PLUG_LABEL_ATTACHED, the run gets this command's input and terminal.
 * Otherwise `key` is NULL. */
int cli_run_and_follow(struct cli_session *s,
                       const char *job,
                       json_t *definition,
                       const uint64_t *key);

#endif
