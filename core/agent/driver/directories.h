/* Functions for directories of the host. Any thread. */
#ifndef MU_AGENT_DRIVER_DIRECTORIES_H
#define MU_AGENT_DRIVER_DIRECTORIES_H

#include <muster/error.h>

/* Like `mkdir -p`. Blocks until it is done. */
MU_NODISCARD int directories_make(const char *path, unsigned mode, struct mu_error *err);
/* Make the name of this file durable, by syncing the directory above it. */
MU_NODISCARD int directories_sync_parent(const char *path, struct mu_error *err);
/* Returns whether a file system is mounted at this path. */
bool directories_is_mount(const char *path);

#endif
