/* The directories of this host where external volumes are mounted:
 * <work_dir>/attached/PROVIDER.NAME.
 *
 * A native container begins with a copy of all mounts of the host. If the copies did not
 * follow the host, a volume would stay mounted in some container after it was detached.
 * So while there are volumes, <work_dir>/attached is a separate mount with shared
 * propagation, which passes each unmount on to the copies. */
#ifndef MU_AGENT_DRIVER_ATTACH_MOUNT_POINTS_H
#define MU_AGENT_DRIVER_ATTACH_MOUNT_POINTS_H

#include <muster/task.h>

/* Return the path of the volume's mount point, which need not exist. The caller frees the
 * result. Any thread. */
char *mount_point_of(const char *work_dir, const struct mu_external_volume *v);
/* Append the external volumes of a task to the volumes of its container. */
void mount_points_add(const char *work_dir,
                      const struct mu_external_volumes *from,
                      struct mu_volumes *out);
/* Create or remove a mount point. Both functions touch only the disk of the work_dir, so
 * they are quick. Call them on the event loop's thread. */
MU_NODISCARD int
mount_point_make(const char *work_dir, const char *path, struct mu_error *err);
void mount_point_remove(const char *work_dir, const char *path);
/* Set *out to true if something is mounted at path. The function does not access the
 * volume itself, because such an access can hang. Any thread. */
MU_NODISCARD int mount_point_is_used(const char *path, bool *out, struct mu_error *err);

#endif
