/* The address at which the other hosts reach this one, for all traffic between them.
 *
 * It is the flag advertise_ip of the master and of the agent. The file `address` beside
 * their flags repeats it, with " nat" behind it if it is on no link of this host. The
 * package's scripts `start` and `zookeeper` act on that file only while the flag has the
 * same address. So a flag that an administrator has written means what it always does.
 *
 * Only `muster init`, the tokens and the joins write these files. The calls block. */
#ifndef MU_CLI_ADDRESS_H
#define MU_CLI_ADDRESS_H

#include "cli/host/local.h"

bool cli_address_is_ip(const char *text);
/* Does a link of this host have the address? */
bool cli_address_is_on_link(const char *address);
/* Is it on a link, or has an earlier command taken it for an address of 1:1 NAT? */
bool cli_address_is_own(const struct cli_local *h, const char *address);
/* The address from which this host would send to a name or an address, or NULL. Nothing
 * is sent. The caller frees the result. */
char *cli_address_towards(const char *host);
/* The address that the role's flags give it. The caller frees it. */
char *cli_address_of(const struct cli_local *h, enum cli_role role);
/* The address that --address or the master's flags choose, or else that of an earlier
 * command, or NULL. The caller frees it. */
char *cli_address_chosen(const struct cli_local *h);
/* Has the address of an earlier command vanished from this host's links? */
bool cli_address_is_lost(const struct cli_local *h);
bool cli_address_is_certified(const struct cli_local *h, const char *name);

/* Check that the host can have this address. Only --address can introduce one of NAT. */
void cli_address_check(struct cli_local *h, const char *address);
/* Give the address to the agent, and to the master if `role` is that. A host with the
 * authority's key also adds it to its certificate. A second call completes the first. */
MU_NODISCARD int cli_address_adopt(struct cli_local *h,
                                   enum cli_role role,
                                   const char *address,
                                   struct mu_error *err);
/* Does the role's service run, but not with this address? */
bool cli_address_needs_restart(enum cli_role role, const char *address);

#endif
