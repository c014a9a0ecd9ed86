/* See reserve.h. */
#include "program/reserve.h"

#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "parts.h"

enum { RESERVE_BYTES_MAX = 16 << 20, RESERVE_DIVISOR = 64 };

static char *reserve_path(const struct repository *r)
{
    return r->address.kind == BK_DIRECTORY
               ? mu_xasprintf("%s/.muster-reserve",
                              plug_get_text(r->spec, REPOSITORY.url))
               : NULL;
}

void reserve_make(const struct repository *r)
{
    mu_auto_free char *path = reserve_path(r);
    struct statvfs fs;
    struct stat st;
    if (path == NULL || statvfs(plug_get_text(r->spec, REPOSITORY.url), &fs) < 0) {
        return;
    }
    uint64_t bytes = MIN((uint64_t)fs.f_blocks * fs.f_frsize / RESERVE_DIVISOR,
                         (uint64_t)RESERVE_BYTES_MAX);
    if ((lstat(path, &st) == 0 && (uint64_t)st.st_size >= bytes) ||
        (uint64_t)fs.f_bavail * fs.f_frsize < 2 * bytes) {
        return;
    }
    (void)unlink(path); /* a step that was killed may have left a short file */
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)posix_fallocate(fd, 0, (off_t)bytes); /* or the next backup tries again */
        plug_close(fd);
    }
}

void reserve_release(const struct repository *r)
{
    mu_auto_free char *path = reserve_path(r);
    if (path != NULL) {
        (void)unlink(path); /* it may be missing */
    }
}
