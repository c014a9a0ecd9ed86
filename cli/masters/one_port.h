/* The command `muster master one-port`. It asks one master after the other to change
 * join/one_port.h and to restart. It keeps no state, so a second run goes on where the
 * first one has stopped. */
#ifndef MU_CLI_MASTERS_ONE_PORT_H
#define MU_CLI_MASTERS_ONE_PORT_H

#include "cli/host/local.h"

int cli_master_one_port(struct cli_session *s);
/* The master's flags must have been read. Prints errors, and returns the exit status. */
int cli_one_port_change(const struct cli_local *h, bool is_on);

#endif
