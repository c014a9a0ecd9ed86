/* `muster setup` runs apt, `muster init` and the joins on hosts, through ssh. It stores
 * no progress: each run reads from the hosts what is left to do. */
#ifndef MU_CLI_SSH_SETUP_H
#define MU_CLI_SSH_SETUP_H

struct cli_session;

int cli_setup(struct cli_session *s);

#endif
