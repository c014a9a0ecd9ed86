/* `muster compose version`. Scripts use it to detect Compose and to test for features, so
 * it leads with the version of Docker Compose that the verbs are tested against. */
#ifndef MU_CLI_COMPOSE_VERSION_H
#define MU_CLI_COMPOSE_VERSION_H

#include "cli/compose/project.h"

int verb_version(struct verb *v);

#endif
