/* Prints the end of a task's output, to explain why the task failed. */
#ifndef MU_CLI_LAST_OUTPUT_H
#define MU_CLI_LAST_OUTPUT_H

struct cli_session;

/* Print the last lines of the task's stderr, or of its stdout if stderr is empty. If the
 * task's agent cannot be reached, print nothing, because the caller also prints the
 * message of the failure. The function shortens the timeout for all later requests of the
 * session, so call it last. */
void cli_say_last_output(struct cli_session *s, const char *task);

#endif
