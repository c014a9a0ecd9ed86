/* Frees space when the disk with the engine's images gets full. It removes only images
 * that Muster pulled or built, and that no task uses. pulled.h decides which images may
 * be removed. A build may be the only copy of its image, so it stays unless the leader
 * says that no release needs it.
 *
 * The agent stores a list of the images that it pulled. A crash or a full
 * disk may leave an image out of this list. Such an image is never removed. The agent
 * measures the disk only while the list has images. When the disk fills, the agent first
 * removes the sandboxes of ended tasks. That may free enough space. So an image is
 * removed only if the disk was short of space at two measurements in a row. Loop
 * thread. */
#ifndef DKR_IMAGES_IMAGE_GC_H
#define DKR_IMAGES_IMAGE_GC_H

#include "instance.h"

struct dkr_image_gc;

/* config is the value of --image_gc_config. NULL: use the defaults. */
MU_NODISCARD int dkr_image_gc_create(struct dkr_instance *in,
                                     const char *config,
                                     struct dkr_image_gc **out,
                                     struct mu_error *err);
void dkr_image_gc_destroy(struct dkr_image_gc *gc); /* accepts NULL */
/* Read the list and begin to watch the disk. Call it once, when the work_dir exists. */
void dkr_image_gc_start(struct dkr_image_gc *gc);
void dkr_image_gc_stop(struct dkr_image_gc *gc);
/* A dkr_image_new_cb (pulls.h). arg is the collector. */
void dkr_image_gc_on_pulled(void *arg, const char *ref, bool is_cancelled);
/* A container started from this image, or ended. */
void dkr_image_gc_on_used(struct dkr_image_gc *gc, const char *ref);
/* The records of earlier.h are stored with the list. The result is an image's id or NULL,
 * and is valid until the next change. */
const char *dkr_image_gc_get_run(const struct dkr_image_gc *gc, const char *key);
void dkr_image_gc_set_run(struct dkr_image_gc *gc, const char *key, const char *id);
/* The engine has gone or come back. It may keep its images in another place afterwards.
 */
void dkr_image_gc_on_engine_change(struct dkr_image_gc *gc);

#endif
