/* `muster compose create` and `up --no-start`. A release stores the services without
 * instances, and the cron jobs paused. An order then tells the leader what `start` is to
 * start. If that order is lost, the command can be repeated. */
#ifndef MU_CLI_COMPOSE_CREATE_H
#define MU_CLI_COMPOSE_CREATE_H

#include "cli/compose/project.h"

int verb_create(struct verb *v);

#endif
