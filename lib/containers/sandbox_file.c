#include "sandbox_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/list.h"
#include "nest.h"

static bool is_below(const char *path, const char *directory)
{
    size_t n = strlen(directory);
    /* A slash must follow. Otherwise "/runs/10" would count as being below "/runs/1". */
    return strncmp(path, directory, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

int plug_open_no_device(int dir, const char *path, int flags)
{
    char link[64];
    struct stat st;
    int place = openat(dir, path, O_PATH | O_CLOEXEC | (flags & O_NOFOLLOW));
    if (place < 0) {
        return -1;
    }
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", place);
    bool is_device = fstat(place, &st) < 0 || S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode);
    int fd = is_device ? -1 : open(link, (flags & ~O_NOFOLLOW) | O_CLOEXEC);
    int err = is_device ? EACCES : errno;
    close(place);
    errno = err;
    return fd;
}

/* A task can replace a part of its sandbox by a symbolic link after realpath() has
 * resolved the path. So after opening the file, check that its path is still `real`. */
static int open_real(const char *real, int flags)
{
    char link[64];
    char opened[PATH_MAX];
    int fd = plug_open_no_device(AT_FDCWD, real, flags | O_RDONLY);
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
        /* The sandbox of an executor has links to those of its nested containers. */
        bool is_inside =
            is_below(real, root) ||
            (plug_nest_swap(root, strlen(root), true) && is_below(real, root));
        fd = is_inside ? open_real(real, flags) : -EXDEV;
    }
    free(wanted);
    free(root);
    free(real);
    return fd;
}

int64_t plug_read_names(int fd, size_t most, struct mu_strings *names)
{
    const struct dirent *e;
    int64_t count = 0;
    /* The caller still needs fd for the entries, so the directory stream gets a copy. */
    int own = fcntl(fd, F_DUPFD_CLOEXEC, 0); /* closedir() closes it */
    DIR *dir = own >= 0 ? fdopendir(own) : NULL;
    if (dir == NULL) {
        int err = errno;
        plug_close(own);
        return -err;
    }
    rewinddir(dir); /* fd and its copy share their position */
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads dir */
    while ((e = readdir(dir)) != NULL) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0) {
            continue;
        }
        count++;
        if (names->count < most) {
            mu_strings_add(names, e->d_name);
        }
    }
    (void)closedir(dir); /* it was only read */
    if (names->count > 1) {
        /* readdir() has no defined order. Sort the names, so that a listing looks the
         * same each time it is requested. */
        qsort(names->v, names->count, sizeof(*names->v), plug_compare_texts);
    }
    return count;
}
