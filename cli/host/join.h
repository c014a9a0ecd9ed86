/* The commands with which this host joins a secure cluster (init.h). Each returns the
 * exit status. */
#ifndef MU_CLI_JOIN_H
#define MU_CLI_JOIN_H

struct cli_session;

int cli_agent_join(struct cli_session *s);
int cli_master_join(struct cli_session *s);

#endif
