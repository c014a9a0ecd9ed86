/* `muster compose wait`. Like Docker Compose, it waits for the present containers, and
 * not for those that a restart policy or a release starts after them. */
#ifndef MU_CLI_COMPOSE_WAIT_H
#define MU_CLI_COMPOSE_WAIT_H

#include "cli/compose/project.h"

int verb_wait(struct verb *v);

#endif
