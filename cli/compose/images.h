/* `muster compose pull` and `build`.
 *
 * `pull` lets one host pull, and stores the digests in the project. The next `up` deploys
 * them (translate/digests.h). */
#ifndef MU_CLI_COMPOSE_IMAGES_H
#define MU_CLI_COMPOSE_IMAGES_H

#include "cli/compose/project.h"

int verb_pull(struct verb *v);
int verb_build(struct verb *v);
/* An `edit` of struct cmp_wishes for the flags of builds. `arg` is the verb. */
void verb_edit_builds(void *arg, struct cmp_run *r, const struct cmp_project *project);

#endif
