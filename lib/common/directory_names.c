#include "directory_names.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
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
        if (own >= 0) {
            close(own);
        }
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
        qsort(names->v, names->count, sizeof(*names->v), compare);
    }
    return count;
}
