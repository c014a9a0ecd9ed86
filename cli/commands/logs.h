/* The commands `muster app logs` and `muster task logs` print the output of tasks. Each
 * returns the exit status. */
#ifndef MU_CLI_LOGS_H
#define MU_CLI_LOGS_H

struct cli_session;

int cli_app_logs(struct cli_session *s);
int cli_task_logs(struct cli_session *s);

#endif
