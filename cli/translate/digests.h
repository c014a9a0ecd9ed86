/* Pulls the images that a deploy must look up, for `apply`, `diff` and `compose up`, and
 * sends their digests. The leader chooses all other digests from the project's image
 * table (plugins/extension/projects/images/table.h). */
#ifndef MU_CLI_TRANSLATE_DIGESTS_H
#define MU_CLI_TRANSLATE_DIGESTS_H

#include "cli/translate/choice.h"

/* Set all->out->digests, which is that field of POST /muster/apply, and
 * c->status. The result maps the ids of the services to the digests that they will run,
 * if these are known. The caller owns it. */
json_t *cmp_digests_choose(struct cmp_choice *c, struct cmp_apps *all);
/* A stored job without a digest runs whatever its host has under the tag. A deploy pins
 * such a job to the image that `facts` describe, which is no reason to run it again. */
void cmp_digests_adopt(struct cmp_apps *all,
                       const struct cmp_app *a,
                       const json_t *facts);
/* Whether --pull, or else the service's `pull_policy`, is this word. */
bool cmp_has_pull_policy(const struct cli_session *s,
                         const struct cmp_app *a,
                         const char *policy);
/* The name of the service's image, or "". */
const char *cmp_image_name(const struct cmp_app *a);
/* The digest of the image of `a` in its repository, according to `facts`. NULL: none. */
const char *cmp_digests_find(const struct cmp_app *a, const json_t *facts);

#endif
