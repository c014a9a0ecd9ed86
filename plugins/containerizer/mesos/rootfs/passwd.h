/* Finds the user of a container with an image. Worker threads call this, because it reads
 * files. */
#ifndef NAT_ROOTFS_PASSWD_H
#define NAT_ROOTFS_PASSWD_H

#include "user.h"

/* If the task names a user, the name is looked up on the host, as in Mesos. The rules of
 * --acls say by name which users a task may run as. But the uid decides which host files
 * the task can access in the sandbox and in volumes. So an image must not map the name to
 * another uid.
 *
 * If the task names no user, image_user is looked up in the image's own /etc/passwd and
 * /etc/group. image_user is "name", "uid", "uid:gid", "name:group", or NULL for root.
 * rootfs is the directory with the image's files. Symbolic links are resolved inside that
 * directory. */
MU_NODISCARD int nat_passwd_find(const char *rootfs,
                                 const char *task_user,
                                 const char *image_user,
                                 struct nat_user *out,
                                 struct mu_error *err);

#endif
