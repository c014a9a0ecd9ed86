/* Puts a new container into the slice of --task_slice.
 *
 * The spelling of the parent depends on the engine's cgroup driver, so a launch asks the
 * engine unless the driver is known. That call is the container's current call. A cgroup
 * parent of the task or of the engine's daemon.json stays. Loop thread. */
#ifndef DKR_CODEC_SLICE_H
#define DKR_CODEC_SLICE_H

#include "container.h"

/* Add the parent to the container's create requests, and call `next`, perhaps at once. If
 * the engine does not respond, the machine gets that outcome instead. */
void dkr_slice_join(struct dkr_container *c, void (*next)(struct dkr_container *c));

#endif
