/* See directories.h. */
#include "agent/driver/directories.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"

/* How often to try mkdir() again. The agent's cleaner (disk/cleaner.h) removes empty
 * directories, so it can remove a parent that was created a moment ago. */
#define MAKE_TRIES 10u

/* Create a directory and its missing parents. The function tries the whole path first,
 * because most parents exist already. It changes `path` while it works, and restores it
 * on success. After an error, `path` names the directory that could not be created, for
 * the error text. */
static int make_directory(char *path, mode_t mode)
{
    for (unsigned i = 0; mkdir(path, mode) < 0 && errno != EEXIST; i++) {
        char *slash = strrchr(path, '/');
        if (errno != ENOENT || slash == NULL || slash == path || i == MAKE_TRIES) {
            return -errno;
        }
        *slash = '\0';
        int rc = make_directory(path, mode); /* one level for each name in the path */
        if (rc < 0) {
            return rc;
        }
        *slash = '/';
    }
    return 0;
}

int directories_make(const char *path, unsigned mode, struct mu_error *err)
{
    mu_auto_free char *copy = mu_xstrdup(path);
    int rc = make_directory(copy, (mode_t)mode);
    return rc < 0 ? mu_fail(err, rc, "make directory '%s': %s", copy, mu_strerror(rc))
                  : 0;
}

int directories_sync_parent(const char *path, struct mu_error *err)
{
    mu_auto_free char *above = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path) + 1);
    int fd = open(above, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* EINVAL: this file system cannot sync directories. */
    int rc = fd < 0 || (fsync(fd) < 0 && errno != EINVAL) ? -errno : 0;
    if (fd >= 0) {
        (void)close(fd); /* nothing was written */
    }
    return rc < 0 ? mu_fail(err, rc, "sync '%s': %s", above, mu_strerror(rc)) : 0;
}

bool directories_is_mount(const char *path)
{
    struct statx st;
    return statx(AT_FDCWD, path, 0, STATX_BASIC_STATS, &st) == 0 &&
           (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}
