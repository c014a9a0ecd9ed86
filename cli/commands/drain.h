/* `muster node drain`, `muster node undrain` and `muster node remove`. */
#ifndef MU_CLI_DRAIN_H
#define MU_CLI_DRAIN_H

struct cli_session;

int cli_node_drain(struct cli_session *s);
int cli_node_undrain(struct cli_session *s);
int cli_node_remove(struct cli_session *s);

#endif
