/* A guard refuses a risky change. Each guard has a flag that skips only that guard
 * (guards.inc), and --force skips all that protect no data. The CLI checks some guards
 * itself, and names the others to the leader (apps/applying/guards.h). The API's own
 * `force` would skip every guard, so the CLI does not send it alone. */
#ifndef MU_CLI_GUARDS_H
#define MU_CLI_GUARDS_H

#include <jansson.h>

#include "cli/arguments.h"

/* The query with which a route below /v2 cancels deployments, and skips no other guard.
 */
#define CLI_CANCELS "force=true&keepGuards=true"

/* True if the user has given the guard's flag, or --force and the guard protects no data.
 */
bool cli_skips_guard(const struct cli_arguments *args, enum cli_option guard);
/* The same for the guard with this value of `allow`. */
bool cli_skips_named_guard(const struct cli_arguments *args, const char *name);
/* The list for the field `allow`, or NULL if it is empty. The caller owns it. */
json_t *cli_guards_encode(const struct cli_arguments *args);
/* The same as parameters, such as "&allow=data-loss", or "". The caller frees them. */
char *cli_guards_query(const struct cli_arguments *args);
/* The whole query for a route below /v2, with `force`. The caller frees it. */
char *cli_guards_marathon_query(const struct cli_arguments *args);

#endif
