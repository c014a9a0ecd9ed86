/* Finds a file in the layers of an image without mounting them. The result is the file
 * that an overlay of these layers shows to a container.
 *
 * The layers are untrusted. The store makes them without the overlay's features
 * redirect_dir and metacopy (helper/overlay.h). A single layer may also be the root of a
 * running container, which can change during the lookup. Blocks. */
#ifndef NAT_ROOTFS_MERGED_H
#define NAT_ROOTFS_MERGED_H

#include <muster/task.h>

/* `layers` are directories, the lowest first. Symbolic links and ".." are resolved inside
 * the image. Returns an O_PATH descriptor, or -1 if there is no such file or if
 * its links are too many or too deep. */
int nat_merged_open(const struct mu_strings *layers, const char *path);

#endif
