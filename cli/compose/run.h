/* `muster compose run`.
 *
 * The project gets a copy of the service, which is translated as a job. An apply prepares
 * what that job needs, and changes no service that runs. Then the job runs once. */
#ifndef MU_CLI_COMPOSE_RUN_H
#define MU_CLI_COMPOSE_RUN_H

#include "cli/compose/project.h"

int verb_run(struct verb *v);

#endif
