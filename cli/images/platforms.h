/* Whether the processors of the hosts can run an image. `listing` is the answer of GET
 * /muster/images, and a platform is a text such as "linux/amd64". */
#ifndef MU_CLI_IMAGES_PLATFORMS_H
#define MU_CLI_IMAGES_PLATFORMS_H

#include <jansson.h>

enum cli_fit {
    CLI_FITS_ALL,
    CLI_FITS_SOME,
    CLI_FITS_NONE,
    /* It fits none of the known platforms, but some host has not told its own. */
    CLI_FITS_NONE_KNOWN,
};

enum cli_fit cli_platform_fit(const json_t *listing, const char *platform);
/* A sentence about an image that does not fit all hosts. The caller frees it. */
char *
cli_platform_explain(const json_t *listing, const char *image, const char *platform);

#endif
