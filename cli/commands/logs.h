/* The commands `muster app logs` and `muster task logs` print the output of tasks. Each
 * returns the exit status. */
#ifndef MU_CLI_LOGS_H
#define MU_CLI_LOGS_H

struct cli_session;

int cli_app_logs(struct cli_session *s);
int cli_task_logs(struct cli_session *s);

/* To explain why a task failed, print the last lines of the task's stderr, or of its
 * stdout if stderr is empty. If the task's agent cannot be reached, print nothing,
 * because the caller also prints the message of the failure. The function shortens the
 * timeout for all later requests of the session, so call it last. */
void cli_say_last_output(struct cli_session *s, const char *task);

#endif
