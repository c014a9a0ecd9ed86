/* Identifies the base image that a build on this machine would use, in a way that other
 * machines can compare. */
#ifndef MU_CLI_IMAGES_REUSE_BASES_H
#define MU_CLI_IMAGES_REUSE_BASES_H

#include <jansson.h>

struct cli_session;

struct cli_base_search {
    const char *platform;
    /* Hashing an image that no registry has takes long. So this object gets its id and
     * hash, and the hashes in the `stored` images of GET /muster/images are used again.
     */
    json_t *hashed;
    const json_t *stored;
    const char *repository; /* only its images are trusted */
};

/* Return a digest, which the caller frees, or NULL if the image cannot be found. */
char *cli_base_identify(struct cli_session *s,
                        const struct cli_base_search *search,
                        const char *image);

#endif
