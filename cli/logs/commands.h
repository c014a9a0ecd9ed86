/* `muster app logs` and `muster task logs`, also for a project or a job, and with times.
 * Each returns the exit status. */
#ifndef MU_CLI_LOGS_COMMANDS_H
#define MU_CLI_LOGS_COMMANDS_H

struct cli_session;

int cli_logs_of_path(struct cli_session *s);
int cli_logs_of_task(struct cli_session *s);

#endif
