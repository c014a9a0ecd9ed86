/* Finds a file in the layers of an image without mounting them. The result is the file
 * that an overlay of these layers shows to a container.
 *
 * The layers are untrusted, but they do not change. The store makes them without the
 * overlay's features redirect_dir and metacopy (helper/overlay.h). Blocks. */
#ifndef NAT_ROOTFS_MERGED_H
#define NAT_ROOTFS_MERGED_H

#include <muster/task.h>

/* `layers` are directories, the lowest first. Symbolic links and ".." are resolved inside
 * the image. Returns an O_PATH descriptor, or -1 if there is no such file. */
int nat_merged_open(const struct mu_strings *layers, const char *path);

#endif
