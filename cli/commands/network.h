/* muster network show, check and why. Each returns the exit status. */
#ifndef MU_CLI_NETWORK_H
#define MU_CLI_NETWORK_H

struct cli_session;

int cli_network_show(struct cli_session *s);
int cli_network_check(struct cli_session *s);
int cli_network_why(struct cli_session *s);

#endif
