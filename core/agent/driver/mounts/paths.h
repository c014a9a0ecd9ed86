/* Follows the paths of a mount plan (plan.h) on the disk, just before a container starts.
 *
 * Tasks and fetched archives can put symbolic links into sandboxes and volumes. A link
 * may lead to another place in the same sandbox or volume, and nowhere else. The
 * containerizer gets the path without links. Missing directories in a volume are created
 * for the task's user. The function blocks, and may be called on any thread. */
#ifndef MU_AGENT_DRIVER_MOUNTS_PATHS_H
#define MU_AGENT_DRIVER_MOUNTS_PATHS_H

#include <muster/error.h>
#include <muster/task.h>

/* A sandbox's directory with this file held only fetched files when a volume covered it.
 * See migration/stranded.h. */
#define MOUNT_COVERED_MARK ".covered-by-a-volume"

/* Replace the volumes of `task`, which must be the caller's own copy, with the list that
 * the containerizer has to mount. A host path stays relative only if it names a place in
 * a sandbox that no volume covers. */
MU_NODISCARD int
mount_paths_resolve(struct mu_task_info *task, const char *sandbox, struct mu_error *err);
/* Then replace the host path of each subpath with its pin (containers/subpaths.h). */
MU_NODISCARD int mount_paths_pin(struct mu_task_info *task,
                                 const char *work_dir,
                                 const char *container,
                                 struct mu_error *err);
void mount_paths_unpin(const char *work_dir, const char *container);

#endif
