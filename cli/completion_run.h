/* muster completion: prints the completion script for a shell. When such a script calls
 * `muster completion words`, this module prints the candidates. */
#ifndef MU_CLI_COMPLETION_RUN_H
#define MU_CLI_COMPLETION_RUN_H

struct cli_session;

/* Returns the exit status. */
int cli_completion_run(struct cli_session *s);

#endif
