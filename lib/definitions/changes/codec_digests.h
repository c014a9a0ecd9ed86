/* Makes a moved image tag visible in the comparison of two versions. Pure. */
#ifndef MRT_CODEC_DIGESTS_H
#define MRT_CODEC_DIGESTS_H

#include <jansson.h>

#include "containers/images/pins.h"

/* Does the app `after` have the image name of `before`, but another digest? */
static inline bool mrt_digest_changes(const struct mu_app *before,
                                      const struct mu_app *after)
{
    if (before == NULL || before->pod != NULL || after->pod != NULL) {
        return false;
    }
    const struct plug_image x = plug_image_at(before, 0), y = plug_image_at(after, 0);
    return y.digest != NULL && x.name != NULL && strcmp(x.name, y.name) == 0 &&
           (x.digest == NULL || strcmp(x.digest, y.digest) != 0);
}

/* Add the field `digest` to the app's mrt_comparable_create(), if it has a digest. */
static inline void mrt_digest_add(json_t *comparable, const struct mu_app *app)
{
    (void)json_object_set_new(comparable, "digest",
                              json_string(plug_image_at(app, 0).digest));
}

#endif
