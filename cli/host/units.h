/* Starts the package's services on this host, and waits until they work. */
#ifndef MU_CLI_UNITS_H
#define MU_CLI_UNITS_H

#include "cli/host/local.h"

struct cli_client;

/* A client for "HOST:PORT", which signs in with this host's credential. The caller
 * destroys it. */
MU_NODISCARD int cli_units_connect(const struct cli_local *h,
                                   const char *endpoint,
                                   struct cli_client **out,
                                   struct mu_error *err);
/* GET a path from this host's master. NULL: no good answer. The caller releases it. */
json_t *cli_units_ask(const struct cli_local *h, const char *path);

/* Enable and start the service, and wait until a master knows a leader, or until an agent
 * has registered. Prints errors, and returns the exit status. */
int cli_units_start(const struct cli_local *h, enum cli_role role, bool must_restart);

/* Call look() until it returns an exit status, as cli_wait() does. It writes what it
 * waits for into `why`. Without --timeout, the wait ends after three minutes. Then the
 * end of the role's log is printed. */
int cli_units_wait(const struct cli_local *h,
                   enum cli_role role,
                   int (*look)(void *arg, struct mu_error *why),
                   void *arg);

#endif
