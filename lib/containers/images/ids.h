/* Images that were built or loaded on a host. They have no digest, so tasks name them by
 * their tag, and a deploy records the image's ID in a label. The functions are pure. */
#ifndef PLUG_IMAGES_IDS_H
#define PLUG_IMAGES_IDS_H

#include "containers/compose_labels.h"
#include "containers/images/pins.h"

/* The app scheduler gives this label to the tasks of a version that a rollback has
 * returned to an earlier ID, or that a later image has replaced. The value is that ID.
 * Such a task runs the image of that time or fails, wherever the tag points. */
#define PLUG_LABEL_EARLIER_IMAGE "MUSTER_COMPOSE_EARLIER_IMAGE"
/* The other tasks with an ID get this label: the time of the app's last change or
 * restart, in milliseconds. It tells a replacement that a user has asked for from one
 * after a crash. */
#define PLUG_LABEL_IMAGE_SINCE "MUSTER_COMPOSE_IMAGE_SINCE"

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
