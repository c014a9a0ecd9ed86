/* The verbs that run a command of `muster app` or `muster volume` on the project, or on
 * one of its services. They only translate the arguments. */
#ifndef MU_CLI_COMPOSE_ALIASES_H
#define MU_CLI_COMPOSE_ALIASES_H

#include "cli/compose/project.h"

int verb_releases(struct verb *v);
int verb_rollback(struct verb *v);
int verb_why(struct verb *v);
int verb_scale(struct verb *v);
int verb_backup(struct verb *v);
int verb_restore(struct verb *v);

#endif
