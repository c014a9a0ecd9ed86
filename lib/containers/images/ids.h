/* Images that were built or loaded on a host. They have no digest, so tasks name them by
 * their tag, and a deploy records the image's ID in a label. The functions are pure. */
#ifndef PLUG_IMAGES_IDS_H
#define PLUG_IMAGES_IDS_H

#include "containers/compose_labels.h"
#include "containers/images/pins.h"

static inline bool plug_image_is_by_tag(const struct plug_image *image)
{
    return image->name != NULL && image->digest == NULL &&
           strchr(image->name, '@') == NULL;
}

/* NULL: the app has a digest, pulls at each start, or has no recorded ID. */
static inline const char *plug_image_id_of(const struct mu_app *app)
{
    if (app->pod != NULL) {
        return NULL;
    }
    const struct plug_image image = plug_image_at(app, 0);
    return plug_image_is_by_tag(&image) && !image.force_pull
               ? mu_pairs_get(&app->labels, PLUG_LABEL_IMAGE_ID)
               : NULL;
}

#endif
