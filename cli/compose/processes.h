/* `muster compose kill` and `top`. The cluster has no route for signals or processes, so
 * these verbs run a shell in each container, as `exec` would. */
#ifndef MU_CLI_COMPOSE_PROCESSES_H
#define MU_CLI_COMPOSE_PROCESSES_H

#include "cli/compose/project.h"

int verb_kill(struct verb *v);
int verb_top(struct verb *v);

#endif
