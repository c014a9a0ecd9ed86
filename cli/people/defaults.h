/* Defaults of commands that depend on the caller's role. */
#ifndef MU_CLI_PEOPLE_DEFAULTS_H
#define MU_CLI_PEOPLE_DEFAULTS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

/* `me` is the answer to GET /muster/people/me, or NULL. */
bool cli_is_below_admin(const json_t *me);
/* Fit a new app or job to a caller below `admin`. It gets the private network, or a
 * bridge if no host has that. With `is_unnamed`, its id moves into the caller's first
 * group. Returns an exit status. */
int cli_fit_to_role(struct cli_session *s, json_t *definition, bool is_unnamed);

#endif
