/* Makes sure that some gateway opens each port that a Compose project publishes.
 *
 * The leader knows in advance which ports Muster keeps for itself. A gateway finds
 * another program at a port only when it tries to open it. The first two functions print
 * the reasons, and return the exit status. `group` may be NULL. */
#ifndef MU_CLI_APPLY_GATEWAYS_H
#define MU_CLI_APPLY_GATEWAYS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

/* Before any change. With --force, and for `muster diff`, it only warns. */
int cli_gateways_check(struct cli_session *s, const json_t *group, const json_t *diff);
/* After the release. */
int cli_gateways_confirm(struct cli_session *s, const json_t *group);
/* After the release of Muster's own files. An instance can be healthy before the gateways
 * have opened its new port, so wait for them if the diff changes an `expose`. */
void cli_gateways_await(struct cli_session *s, const json_t *diff);

#endif
