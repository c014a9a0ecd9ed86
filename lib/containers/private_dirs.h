/* The directories that keep the host's users away from sandboxes and volumes.
 *
 * A sandbox or a volume belongs to the task's user, whose id may also be that of a user
 * of the host, and the task chooses its modes. So a directory above it is private to the
 * agent's user:
 *
 *   slaves/ID/frameworks/ID/executors/ID   above the sandboxes of one executor
 *   volumes                                above the persistent volumes of one disk
 *
 * A container gets mounts, so it passes neither. Only the user of a task without such
 * mounts is admitted, by an entry in the directory's access control list.
 *
 * The functions block. Any thread may call them. They use only the C library, because
 * muster-container needs them too. The results are 0 or a negative errno. */
#ifndef PLUG_PRIVATE_DIRS_H
#define PLUG_PRIVATE_DIRS_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

struct plug_private_dir {
    char path[PATH_MAX];
};

/* Find the private directory above a path. Return false if the path has none, like the
 * root of a MOUNT disk or a directory of the host. */
bool plug_private_dir_of_sandbox(const char *sandbox, struct plug_private_dir *out);
bool plug_private_dir_of_volume(const char *path, struct plug_private_dir *out);

/* Return true if the directory exists, and nobody has made it private yet. */
bool plug_private_dir_is_open(const char *dir);
/* Make an open directory private. The users that were admitted can still pass. */
int plug_private_dir_close(const char *dir);
/* Let a user pass. On a file system without access control lists, all users can pass. */
int plug_private_dir_admit(const char *dir, uid_t uid);

/* As `setfacl -m u:UID:PERMISSIONS` does. 7 means rwx. */
int plug_acl_allow(int fd, uid_t uid, unsigned permissions);

#endif
