/* `muster compose up`: an apply, perhaps a restart, and the output. */
#ifndef MU_CLI_COMPOSE_UP_H
#define MU_CLI_COMPOSE_UP_H

#include "cli/compose/project.h"

int verb_up(struct verb *v);
int verb_diff(struct verb *v);

#endif
