/* `muster compose ls` and `ps`. Their rows have the members of Docker Compose. */
#ifndef MU_CLI_COMPOSE_LISTS_H
#define MU_CLI_COMPOSE_LISTS_H

#include "cli/compose/project.h"

int verb_ls(struct verb *v);
int verb_ps(struct verb *v);
int verb_volumes(struct verb *v);

#endif
