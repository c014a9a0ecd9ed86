/* The core's side of <muster/local_volumes.h>. The agent's driver owns the struct, which
 * is the interface's instance, and calls the watcher. */
#ifndef MU_AGENT_DRIVER_DISK_LOCAL_VOLUMES_H
#define MU_AGENT_DRIVER_DISK_LOCAL_VOLUMES_H

#include <muster/local_volumes.h>

struct local_volumes { /* borrows all members */
    const char *work_dir;
    uint64_t retention_ms;
    struct agent *machine;
    struct keeper *keeper;
    const struct mu_volume_watcher *watcher; /* NULL: none */
    void *arg;
};

extern const struct mu_local_volume_calls local_volumes_calls;

#endif
