/* Tells the persistent volumes that stand for bind mounts of a Compose file. Docker
 * Compose never deletes a bind mount, so `down --volumes` keeps them. The name decides,
 * because a volume outlives the labels of its mount. Pure. */
#ifndef PLUG_APPLYING_BIND_VOLUMES_H
#define PLUG_APPLYING_BIND_VOLUMES_H

#include "apps/backups/pins.h"

/* The volume has the data of a relative path, or it is the pin that leads a service back
 * to the host of an absolute one. The names are those of cmp_store_name(). */
static inline bool plug_is_bind_volume(const char *name)
{
    if (strncmp(name, "dir-", strlen("dir-")) != 0 &&
        strncmp(name, "file-", strlen("file-")) != 0) {
        return plug_is_pin_name(name);
    }
    const char *checksum = strrchr(name, '-') + 1;
    return strlen(checksum) == 8 && strspn(checksum, "0123456789abcdef") == 8;
}

#endif
