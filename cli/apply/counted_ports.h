/* Refuses a Compose service that scales by `requestsPerSecond` but has no HTTP port. The
 * proxies count only HTTP requests, so that target would never act. */
#ifndef MU_CLI_APPLY_COUNTED_PORTS_H
#define MU_CLI_APPLY_COUNTED_PORTS_H

#include <jansson.h>

struct cli_session;

/* Prints the reasons, and returns the exit status. With --force, and for `muster diff`,
 * it only warns. `group` may be NULL. */
int cli_counted_ports_check(struct cli_session *s, const json_t *group);

#endif
