/* Advice for typical mistakes with a command that exists: a name outside the user's
 * groups, a job taken for an app, and the like. It goes to standard error, and changes no
 * exit status. The session must be connected. */
#ifndef MU_CLI_HINTS_H
#define MU_CLI_HINTS_H

struct cli_session;

void cli_hints_before(struct cli_session *s);
/* After a failure, this may ask the master for what the user has meant. */
void cli_hints_after(struct cli_session *s, int exit_status);

#endif
