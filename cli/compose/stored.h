/* `muster compose variables` and `logout`: the values that the cluster stores for a
 * project. Neither verb prints a value. */
#ifndef MU_CLI_COMPOSE_STORED_H
#define MU_CLI_COMPOSE_STORED_H

#include "cli/compose/project.h"

int verb_variables(struct verb *v);
int verb_logout(struct verb *v);

#endif
