/* `muster rebalance`: moves instances to emptier hosts, and follows the moves. */
#ifndef MU_CLI_COMMANDS_REBALANCE_H
#define MU_CLI_COMMANDS_REBALANCE_H

struct cli_session;

int cli_rebalance(struct cli_session *s);

#endif
