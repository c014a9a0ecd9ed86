/* `muster compose config`. It asks no cluster. */
#ifndef MU_CLI_COMPOSE_CONFIG_H
#define MU_CLI_COMPOSE_CONFIG_H

#include "cli/compose/project.h"

int verb_config(struct verb *v);
/* `config` needs no cluster. If the user has chosen one, create the session's client,
 * which asks only for the names of stored variables. The caller destroys it. */
int verb_config_connect(struct cli_session *s);

#endif
