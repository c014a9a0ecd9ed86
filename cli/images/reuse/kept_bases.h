/* Which base images from registries a service keeps. The field `build` of each pushed
 * image has the digests of its bases, so every checkout finds those of the deployed
 * image. A pull adds newer digests to that record, for the next deploy.
 *
 * `images` is the list of GET /muster/images, and a row is one of its elements. All maps
 * lead from the name of a base to its digest. The functions are pure. */
#ifndef MU_CLI_IMAGES_REUSE_KEPT_BASES_H
#define MU_CLI_IMAGES_REUSE_KEPT_BASES_H

#include <stdbool.h>

#include <jansson.h>

/* The maps in `build`. An image that was pushed before 0.6.0 has none of them. */
#define CLI_REGISTRY_BASES "registry_bases"
#define CLI_LOCAL_BASES "local_bases"
#define CLI_PULLED_BASES "pulled_bases"

/* Lend one of these maps of the row, or NULL. */
json_t *cli_bases_of(const json_t *row, const char *map);
/* The digest of a base of either kind in a `build`, or "". */
const char *cli_bases_digest(const json_t *build, const char *name);
/* Return the repository's newest image that runs, or else its newest one, or NULL.
 * *out_is_certain is false if several run, as during a deployment, or none of several. */
const json_t *cli_bases_guess_current(const json_t *images,
                                      const char *repository,
                                      bool *out_is_certain);
/* Add the digests that were pulled for the `current` row and not deployed since. Both
 * functions keep the names that `pins` has already, and accept NULL for `current`. */
void cli_bases_add_pulled(const json_t *images, const json_t *current, json_t *pins);
/* Add the digests of the `current` row, and then those of the repository's other rows. */
void cli_bases_add_kept(const json_t *images, const json_t *current, json_t *pins);

#endif
