/* Creates sandboxes and volumes where the host's users cannot reach them
 * (containers/private_dirs.h). Any thread. Blocks. */
#ifndef MU_AGENT_DRIVER_DISK_PRIVATE_H
#define MU_AGENT_DRIVER_DISK_PRIVATE_H

#include <muster/error.h>

/* Create `path` with its parents, of which `private_dir` becomes private. */
MU_NODISCARD int
private_make_dirs(const char *private_dir, const char *path, struct mu_error *err);

#endif
