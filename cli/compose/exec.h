/* `muster compose exec`. */
#ifndef MU_CLI_COMPOSE_EXEC_H
#define MU_CLI_COMPOSE_EXEC_H

#include "cli/compose/project.h"

int verb_exec(struct verb *v);

#endif
