/* The verbs that run a command of `muster app` or `muster volume` on the project, or on
 * one of its services. They only translate the arguments. */
#ifndef MU_CLI_COMPOSE_ALIASES_H
#define MU_CLI_COMPOSE_ALIASES_H

#include "cli/compose/project.h"

/* Fail unless the project is deployed, and is the one that the user means. The caller
 * owns *out in any case. */
int verb_read_project(struct verb *v, bool with_releases, json_t **out);

int verb_releases(struct verb *v);
int verb_rollback(struct verb *v);
int verb_why(struct verb *v);
int verb_scale(struct verb *v);
int verb_backup(struct verb *v);
int verb_restore(struct verb *v);

#endif
