/* Shows the digests of a version's images, and the warnings about them. */
#ifndef MST_RELEASES_DIGESTS_H
#define MST_RELEASES_DIGESTS_H

#include <muster/app.h>

/* Write the member "images", unless the version simply runs its tags. */
void mst_write_images(struct mu_jw *w, const struct mu_app *app);
/* Write a sentence for each image with a warning. w must be inside an array. */
void mst_write_image_warnings(struct mu_jw *w, const struct mu_app *app);

#endif
