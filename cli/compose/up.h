/* `muster compose up`: an apply, perhaps a restart, and the output. */
#ifndef MU_CLI_COMPOSE_UP_H
#define MU_CLI_COMPOSE_UP_H

#include "cli/compose/project.h"

/* The `edit` of struct cmp_wishes for --build-arg and --scale. `arg` is the verb. */
void verb_edit_for_up(void *arg, struct cmp_run *r, const struct cmp_project *project);
/* As under Docker Compose, -V includes --force-recreate. That renews temporary volumes.
 */
bool verb_recreates_all(const struct verb *v);
int verb_up(struct verb *v);
int verb_diff(struct verb *v);

#endif
