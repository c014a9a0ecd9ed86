/* Makes durable what the engine has written.
 *
 * Docker syncs its record of a layer, but not the layer's files, and not the files that
 * it copies into a new volume. After a power cut, those files would be empty, and neither
 * a pull nor a new container would replace them. Loop thread. */
#ifndef DKR_IMAGES_SYNCS_H
#define DKR_IMAGES_SYNCS_H

#include <muster/host.h>
#include <muster/task.h>

struct dkr_instance;
struct dkr_sync;

/* Sync the file systems of these directories. cb runs once, later. A failure is only
 * logged, because the agent may lack access to the engine's directories. */
struct dkr_sync *dkr_sync_dirs(struct dkr_instance *in,
                               const struct mu_strings *dirs,
                               mu_cb cb,
                               void *arg);
/* The same for the directories in which the engine keeps images. */
struct dkr_sync *dkr_sync_images(struct dkr_instance *in, mu_cb cb, void *arg);
/* After this, cb does not run. Accepts NULL. */
void dkr_sync_cancel(struct dkr_sync *sync);

#endif
