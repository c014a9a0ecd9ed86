/* The commands that create a secure cluster, and invite hosts to it. They work on the
 * files of this host, and return the exit status.
 *
 * `muster init --start` makes a managed cluster (join/roster_dir.h). In such a cluster,
 * these commands and those of join.h also start the services. Each of them can run again
 * after it was interrupted. */
#ifndef MU_CLI_INIT_H
#define MU_CLI_INIT_H

struct cli_session;

int cli_init(struct cli_session *s);
int cli_agent_token(struct cli_session *s);
int cli_master_token(struct cli_session *s);

#endif
