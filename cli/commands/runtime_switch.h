/* `muster node switch`: the check and the drain before a host changes its runtime. */
#ifndef MU_CLI_RUNTIME_SWITCH_H
#define MU_CLI_RUNTIME_SWITCH_H

struct cli_session;

int cli_node_switch(struct cli_session *s);

#endif
