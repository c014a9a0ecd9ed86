#include "sandbox_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <unistd.h>

#include "alloc.h"

static bool is_below(const char *path, const char *directory)
{
    size_t n = strlen(directory);
    /* A slash must follow. Otherwise "/runs/10" would count as being below "/runs/1". */
    return strncmp(path, directory, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

/* A task can replace a part of its sandbox by a symbolic link after realpath() has
 * resolved the path. So after opening the file, check that its path is still `real`. */
static int open_real(const char *real, int flags)
{
    char link[64];
    char opened[PATH_MAX];
    int fd = open(real, flags | O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return -errno;
    }
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    ssize_t len = readlink(link, opened, sizeof(opened));
    if (len < 0 || strlen(real) != (size_t)len ||
        memcmp(opened, real, (size_t)len) != 0) {
        close(fd);
        return -ENOENT;
    }
    return fd;
}

int plug_open_below(const char *directory, const char *path, int flags)
{
    char *wanted = plug_format("%s/%s", directory, path);
    char *root = realpath(directory, NULL);
    char *real = root != NULL ? realpath(wanted, NULL) : NULL;
    int fd = -ENOENT;
    if (real != NULL) {
        fd = is_below(real, root) ? open_real(real, flags) : -EXDEV;
    }
    free(wanted);
    free(root);
    free(real);
    return fd;
}
