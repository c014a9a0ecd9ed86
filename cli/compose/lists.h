/* The verbs that print lists, such as `ps`. Their rows have the members of Docker
 * Compose. */
#ifndef MU_CLI_COMPOSE_LISTS_H
#define MU_CLI_COMPOSE_LISTS_H

#include "cli/compose/project.h"

int verb_ls(struct verb *v);
int verb_ps(struct verb *v);
int verb_images(struct verb *v);
int verb_stats(struct verb *v);
int verb_volumes(struct verb *v);

#endif
