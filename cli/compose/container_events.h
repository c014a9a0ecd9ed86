/* `muster compose events`: the cluster's events about the project's services, in the
 * words of Docker Compose. */
#ifndef MU_CLI_COMPOSE_CONTAINER_EVENTS_H
#define MU_CLI_COMPOSE_CONTAINER_EVENTS_H

#include "cli/compose/project.h"

int verb_events(struct verb *v);

#endif
