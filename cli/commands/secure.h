/* The commands that create a secure cluster, and add hosts to it. Each returns the exit
 * status. */
#ifndef MU_CLI_SECURE_H
#define MU_CLI_SECURE_H

struct cli_session;

int cli_init(struct cli_session *s);
int cli_agent_token(struct cli_session *s);
int cli_master_token(struct cli_session *s);
int cli_agent_join(struct cli_session *s);
int cli_master_join(struct cli_session *s);
int cli_secret_key(struct cli_session *s);

#endif
