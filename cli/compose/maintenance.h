/* `muster compose maintenance`, and the reminder that other verbs print. */
#ifndef MU_CLI_COMPOSE_MAINTENANCE_H
#define MU_CLI_COMPOSE_MAINTENANCE_H

#include "cli/compose/project.h"

int verb_maintenance(struct verb *v);
/* Print a note if the project, a response of /muster/projects or NULL, is in the mode. */
void verb_remind_of_maintenance(struct cli_session *s, const json_t *project);

#endif
