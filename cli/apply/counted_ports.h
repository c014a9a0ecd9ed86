/* Warns of a Compose service that scales by `requestsPerSecond` but has no HTTP port. The
 * proxies count only HTTP requests, so that target would never act. */
#ifndef MU_CLI_APPLY_COUNTED_PORTS_H
#define MU_CLI_APPLY_COUNTED_PORTS_H

#include <jansson.h>

struct cli_session;

/* `group` may be NULL. */
void cli_counted_ports_warn(struct cli_session *s, const json_t *group);

#endif
