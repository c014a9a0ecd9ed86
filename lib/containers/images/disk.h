/* Measures the free space of a disk. The call can block, so make it on a worker
 * thread. */
#ifndef PLUG_IMAGES_DISK_H
#define PLUG_IMAGES_DISK_H

#include <muster/abi.h>

/* As in df, these figures leave out the blocks that only root may use. */
struct plug_disk {
    double free_bytes, all_bytes;
};

/* Returns 0 or a negative errno code. */
MU_NODISCARD int plug_disk_measure(const char *dir, struct plug_disk *out);
/* The part of the disk that is free, from 0 to 1. */
double plug_disk_free_share(const struct plug_disk *disk);

#endif
