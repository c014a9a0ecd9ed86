/* Replaces a file so that a power cut leaves the old content or the whole new one, and
 * the new one once the call has returned.
 *
 * The functions block, allocate nothing, and return 0 or a negative errno value. `dir` is
 * the descriptor of a directory, or AT_FDCWD. Any thread may call them. */
#ifndef MU_OS_DURABLE_FILE_H
#define MU_OS_DURABLE_FILE_H

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Make the name of this file durable, by syncing the directory above it. */
static inline int os_sync_parent(int dir, const char *path)
{
    char parent[PATH_MAX] = ".";
    const char *slash = strrchr(path, '/');
    if (slash != NULL) {
        size_t len = (size_t)(slash - path) + 1;
        if (len >= sizeof(parent)) {
            return -ENAMETOOLONG;
        }
        memcpy(parent, path, len);
        parent[len] = '\0';
    }
    int fd = openat(dir, parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        /* A user may write to a directory without the permission to open it. */
        return errno == EACCES ? 0 : -errno;
    }
    /* Some file systems cannot sync a directory. */
    int rc = fsync(fd) < 0 && errno != EINVAL && errno != ENOTSUP ? -errno : 0;
    (void)close(fd); /* nothing was written */
    return rc;
}

/* Close `fd`, the open file `fresh`, and let it take the place of `name`. `status` is the
 * result of writing it. After any failure, `fresh` is removed. */
static inline int
os_replace_file(int dir, int fd, int status, const char *fresh, const char *name)
{
    /* Otherwise the rename may reach the disk before the content does. */
    if (status == 0 && fsync(fd) < 0) {
        status = -errno;
    }
    if (close(fd) < 0 && status == 0) {
        status = -errno;
    }
    if (status == 0 && renameat(dir, fresh, dir, name) < 0) {
        status = -errno;
    }
    if (status < 0) {
        (void)unlinkat(dir, fresh, 0); /* report the earlier error */
        return status;
    }
    return os_sync_parent(dir, name);
}

#endif
