/* Compares the local files that the selected services mount with the deployed copies.
 * Under Docker Compose, a restarted service reads an edited file. Here only `up` sends
 * it. The comparison builds nothing, pulls nothing and changes nothing. */
#ifndef MU_CLI_COMPOSE_UNSENT_H
#define MU_CLI_COMPOSE_UNSENT_H

#include "cli/compose/project.h"

/* Fails, and names the files, if some differ. */
int verb_check_unsent(struct verb *v);

#endif
