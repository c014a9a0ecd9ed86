/* Defaults of commands that depend on the caller's role. */
#ifndef MU_CLI_PEOPLE_DEFAULTS_H
#define MU_CLI_PEOPLE_DEFAULTS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

/* `me` is the answer to GET /muster/people/me, or NULL. */
bool cli_is_below_admin(const json_t *me);
/* `task` is an app with an image, or the `run` of a job. A caller who may not use the
 * host's network gets the private one, or a bridge if no host has that. Returns an exit
 * status. */
int cli_choose_network(struct cli_session *s, json_t *task);

#endif
