/* `muster compose pull` and `build`.
 *
 * `pull` moves the tags in the engine of one host, the first that answers. `up` then
 * finds an image there that the service has never run, and restarts it. That release asks
 * the registry, and brings the image to the hosts that need it. */
#ifndef MU_CLI_VERBS_IMAGES_H
#define MU_CLI_VERBS_IMAGES_H

#include "cli/verbs/project.h"

int verb_pull(struct verb *v);
int verb_build(struct verb *v);
/* Add the chosen services that have a newer image, if their ids are keys of `among`. */
int verb_find_outdated(struct verb *v, const json_t *among, struct mu_strings *out);
/* An `edit` of struct cmp_wishes for the flags of builds. `arg` is the verb. */
void verb_edit_builds(void *arg, struct cmp_run *r, const struct cmp_project *project);

#endif
