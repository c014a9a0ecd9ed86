/* The part of `muster setup` and `muster upgrade` that lets this machine reach every
 * master. A master's address for clients is the name that ssh uses for its host. */
#ifndef MU_CLI_SSH_CLIENT_ADDRESSES_H
#define MU_CLI_SSH_CLIENT_ADDRESSES_H

#include "cli/ssh/remote.h"

/* Give the host's master this address, if it can take one. Returns the exit status. */
int cli_client_address_give(struct cli_remote *h, const char *name, bool *out_is_given);
/* After the login: give an address to each listed master that has none that works from
 * here, and store the new list of masters. Then connect to each master, and warn of those
 * that do not respond. Returns the exit status. */
int cli_client_addresses_settle(struct cli_remotes *all, size_t *out_unreached);
/* The same after an upgrade. Other clients may depend on the present addresses, so a
 * master gets one only if this machine cannot reach it otherwise. */
int cli_client_addresses_repair(struct cli_remotes *all);

#endif
