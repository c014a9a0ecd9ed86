/* Mounts a container's file system: its image, and a writable layer above the image.
 *
 * All containers of an image share the image's files. The writable layer is in the state
 * directory, so it is removed with the container. */
#ifndef NAT_HELPER_OVERLAY_H
#define NAT_HELPER_OVERLAY_H

#include "spec.h"

/* Mount a container's overlay at <state_dir>/root. Call it in a new mount namespace.
 * Returns a descriptor of that directory, or a negative code with *fault filled in. */
int nat_overlay_make(const struct nat_spec *spec, struct nat_fault *fault);

#endif
