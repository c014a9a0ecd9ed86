/* The measured free space for new volumes on a host. Reservations do not tell it, because
 * the size of a volume limits nothing. Loop thread of the leader. */
#ifndef PLUG_FREE_SPACE_H
#define PLUG_FREE_SPACE_H

#include <string.h>

#include <muster/host.h>

#include "interfaces/supplies.h"

/* The `purpose` of a disk is a list. This item marks the disks of the work directory. */
#define PLUG_PURPOSE_WORK_DIR "--work_dir"
#define PLUG_LOW_SPACE_BYTES (UINT64_C(2) << 30)

struct plug_free_space {
    bool is_known, is_low;
    uint64_t bytes;
};

/* The fullest disk counts if the work directory has several. */
static inline void plug_free_space_add(void *arg, const struct plug_disk_use *disk)
{
    struct plug_free_space *space = arg;
    if (disk->all_bytes == 0 || strstr(disk->purpose, PLUG_PURPOSE_WORK_DIR) == NULL) {
        return;
    }
    uint64_t bytes = disk->all_bytes - disk->used_bytes;
    if (!space->is_known || bytes < space->bytes) {
        space->bytes = bytes;
    }
    space->is_known = true;
    space->is_low |= bytes < PLUG_LOW_SPACE_BYTES ||
                     plug_is_scarce(disk->used_bytes, disk->all_bytes) ||
                     plug_is_scarce(disk->used_inodes, disk->all_inodes);
}

static inline struct plug_free_space plug_free_space_of(const struct mu_host *host,
                                                        const char *agent_id)
{
    struct plug_free_space space = {0};
    void *instance;
    const struct plug_disks_calls *disks =
        host->find_interface(host, PLUG_DISKS_INTERFACE, &instance);
    if (disks != NULL) {
        disks->each(instance, agent_id, plug_free_space_add, &space);
    }
    return space;
}

#endif
