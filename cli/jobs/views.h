/* The commands that show jobs and their runs. Each returns the exit status. */
#ifndef MU_CLI_JOBS_VIEWS_H
#define MU_CLI_JOBS_VIEWS_H

#include <jansson.h>

struct cli_session;

int cli_job_list(struct cli_session *s);
int cli_job_show(struct cli_session *s);
int cli_job_runs(struct cli_session *s);
int cli_print_runs_of_job(struct cli_session *s, const char *id);

/* Print the schedule, the next times and the notes of a job as the master describes it.
 */
void cli_say_job_times(struct cli_session *s, const json_t *job);

#endif
