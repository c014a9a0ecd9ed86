/* The interface "image_facts" of a containerizer: what an image declares.
 * Loop thread only. */
#ifndef PLUG_IMAGES_FACTS_H
#define PLUG_IMAGES_FACTS_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/buf.h>

#define PLUG_FACTS_INTERFACE "image_facts"
/* The same calls for the store of native containers, also on a host that uses Docker. */
#define PLUG_NATIVE_FACTS_INTERFACE "native_image_facts"

struct plug_facts_calls {
    uint32_t struct_size;
    /* Returns 0 with the answer of POST /muster/image-facts in `out`, or an error with a
     * phrase there: -EAGAIN (repeat the call; work that nobody asks for ends),
     * MU_E_NOT_FOUND (only without `may_pull`), MU_E_INVALID (the pull has failed),
     * MU_E_UNSUPPORTED (this host runs no images), MU_E_UNAVAILABLE. */
    int (*ask)(void *instance, const char *image, bool may_pull, struct mu_buf *out);
    /* The same, after a pull even if the engine has the image. */
    int (*refresh)(void *instance, const char *image, struct mu_buf *out);
    /* Like ask() with `may_pull`, or like refresh(). `docker_config` is the text of a
     * config.json with the project's credentials. */
    int (*pull)(void *instance,
                const char *image,
                bool is_fresh,
                const char *docker_config,
                struct mu_buf *out);
};

#endif
