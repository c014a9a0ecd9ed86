/* The mounts of a container with NAT_DOCKER: binds, tmpfs, anonymous volumes, and the
 * files for name resolution.
 *
 * Other containers may change a volume while this one starts. So each mount is prepared
 * detached, with its final attributes, and then attached to an open descriptor. No path
 * is resolved twice. This needs Linux 5.12. */
#ifndef NAT_HELPER_MOUNTS_H
#define NAT_HELPER_MOUNTS_H

#include "spec.h"

/* Create the sources that are missing, and seed the empty ones. Call this function while
 * `root` has only the image's files. */
int nat_mounts_prepare(const struct nat_spec *spec, int root, struct nat_fault *fault);
/* Make the mounts, in the order of the spec. */
int nat_mounts_make(const struct nat_spec *spec, int root, struct nat_fault *fault);
/* Make the root directory read-only, but none of the mounts in it. */
int nat_mounts_seal_root(int root, struct nat_fault *fault);

#endif
