/* Chooses the image digest of each service, for `apply`, `diff` and `compose up`.
 *
 * A service keeps its digest while its image name is the same, also through `down
 * --volumes`. It gets another one from `muster compose pull`, or from a pull that its
 * policy asks for. A service with a new name takes the digest of the other services with
 * that name, if they agree. Otherwise the scheduler resolves the tag. */
#ifndef MU_CLI_COMPOSE_DIGESTS_H
#define MU_CLI_COMPOSE_DIGESTS_H

#include "cli/compose/choice.h"

/* Set all->out->digests, which is that field of POST /muster/apply, and
 * c->status. The result maps the ids of the services to the digests that they will run,
 * if these are known. The caller owns it. */
json_t *cmp_digests_choose(struct cmp_choice *c, struct cmp_apps *all);
/* The name of the service's image, or "". */
const char *cmp_image_name(const struct cmp_app *a);

#endif
