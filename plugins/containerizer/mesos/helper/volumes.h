/* The file system as the task sees it: the mounts of its own namespace, and its
 * volumes.
 *
 * If a volume's container path is relative, the mount point is a directory or file in the
 * sandbox, and the host path is bind-mounted on it. Without a mount namespace, the volume
 * is a symbolic link instead. In a container without an image, an absolute container path
 * must exist on the host, and the bind mount covers that path. With an image, an absolute
 * path refers to the container's root directory, and is created if it is missing. The
 * task's user can change the sandbox, so the code refuses symbolic links at every step
 * below the sandbox. */
#ifndef NAT_HELPER_VOLUMES_H
#define NAT_HELPER_VOLUMES_H

#include "spec.h"

/* Call both functions in a new mount namespace. nat_mounts_make_slave() keeps the host's
 * mounts visible, but hides the container's new mounts from the host. nat_mounts_proc()
 * mounts the /proc of the PID namespace. */
int nat_mounts_make_slave(struct nat_fault *fault);
int nat_mounts_proc(struct nat_fault *fault);
/* A task without an image uses the host's path of its sandbox, which leads through a
 * private directory (containers/private_dirs.h). In a new mount namespace, the first
 * function covers that directory with an open one. So all users of this task can pass,
 * and no other task of the same user. Without a mount namespace, call the second one. */
int nat_mounts_open_sandbox(const struct nat_spec *spec, struct nat_fault *fault);
void nat_volumes_admit_user(const struct nat_spec *spec);
/* Create the volumes of a container. If the container has an image, call this function
 * twice. The call before nat_root_make(), with root_fd -1, creates the volumes in the
 * sandbox. The call after nat_root_make(), with the container's root directory, creates
 * all other volumes. */
int nat_volumes_make(const struct nat_spec *spec, int root_fd, struct nat_fault *fault);
/* Open the host path of a volume with O_PATH, and create it if the container's type asks
 * for that. Returns -1 with errno on failure. */
int nat_volumes_open_source(const struct nat_spec *spec, const struct nat_volume *v);
/* Likewise open a part (subpath_mark.h) that is a directory, or create it. */
int nat_volumes_make_part(const struct nat_spec *spec, const char *path);

#endif
