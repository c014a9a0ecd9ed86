/* The text of `muster compose why`. With --json or --verbose, the verb prints what
 * `muster app why` prints instead. */
#ifndef MU_CLI_COMPOSE_WHY_H
#define MU_CLI_COMPOSE_WHY_H

#include "cli/compose/project.h"

/* Explain the named service, or else all of them. `project` is from cli_project_get(). */
int verb_explain(struct verb *v, const json_t *project);

#endif
