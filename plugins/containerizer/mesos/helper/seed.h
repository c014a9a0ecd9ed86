/* Copies a directory of the image into an empty volume, as Docker does for a new volume.
 *
 * The copy goes into a staging directory in the volume, so a crash leaves a volume that
 * still counts as empty. A rename marks the copy as complete, and its entries then move
 * up. After a crash during the moves, the next start finishes them.
 *
 * The image's author controls the source, and a running container may change the volume
 * meanwhile. So every step names one entry of an open directory, and follows no link. */
#ifndef NAT_HELPER_SEED_H
#define NAT_HELPER_SEED_H

#include <stdbool.h>

/* The descriptors may have O_PATH. Nothing happens unless both are directories and the
 * volume is empty. With must_sync, the files are on the disk afterwards. Returns 1 if
 * this call has made the whole copy, and otherwise 0 or a negative errno. */
int nat_seed(int image_dir, int volume, bool must_sync);

#endif
