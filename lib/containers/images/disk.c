#include "disk.h"

#include <errno.h>
#include <sys/statvfs.h>

int plug_disk_measure(const char *dir, struct plug_disk *out)
{
    struct statvfs fs;
    if (statvfs(dir, &fs) < 0) {
        return -errno;
    }
    double block = (double)fs.f_frsize;
    out->free_bytes = (double)fs.f_bavail * block;
    out->all_bytes = (double)(fs.f_blocks - fs.f_bfree) * block + out->free_bytes;
    return 0;
}

double plug_disk_free_share(const struct plug_disk *disk)
{
    return disk->all_bytes > 0 ? disk->free_bytes / disk->all_bytes : 1;
}
