#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "os/beyond_posix.h"
#include "os/durable_file.h"

ssize_t plug_read_fd(int fd, char *out, size_t size)
{
    size_t len = 0;
    while (len < size) {
        /* One read() may return only a part, for example of a file in /proc. */
        ssize_t n = read(fd, out + len, size - len);
        if (n == 0) {
            break;
        }
        if (n < 0 && errno != EINTR) {
            return -errno;
        }
        len += n > 0 ? (size_t)n : 0;
    }
    return (ssize_t)len;
}

ssize_t plug_read_file(int dir, const char *path, char *out, size_t size)
{
    int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -errno : plug_read_fd(fd, out, size - 1);
    plug_close(fd);
    if (len >= 0) {
        out[len] = '\0';
    }
    return len;
}

int plug_write_all(int fd, const char *data, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, data, len);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return n < 0 ? -errno : -EIO;
        }
        data += n;
        len -= (size_t)n;
    }
    return 0;
}

int plug_replace_file(int dir,
                      const char *fresh,
                      const char *name,
                      mode_t mode,
                      const char *data,
                      size_t len)
{
    int fd = openat(dir, fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
    if (fd < 0) {
        return -errno;
    }
    return os_replace_file(dir, fd, plug_write_all(fd, data, len), fresh, name);
}

int plug_sync_dir(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 || fsync(fd) < 0 ? -errno : 0;
    plug_close(fd);
    return rc;
}

uint64_t plug_scan_u64(const char **at)
{
    const char *p = *at + (**at == '-');
    uint64_t v = 0;
    while (*p >= '0' && *p <= '9') {
        v = v * 10 + (uint64_t)(*p++ - '0');
    }
    while (*p == ' ' || *p == '\n') {
        p++;
    }
    *at = p;
    return v;
}

int plug_writable_mounts_below(const char *dir,
                               int (*visit)(void *arg,
                                            const char *path,
                                            const char *type),
                               void *arg)
{
    /* A line has two paths, in which a character may take four bytes. */
    enum { LINE_SIZE = 8 * PATH_MAX };
    size_t len = strcmp(dir, "/") == 0 ? 0 : strlen(dir);
    FILE *table = os_mounts_open();
    if (table == NULL) {
        return -errno;
    }
    char *line = malloc(LINE_SIZE);
    int rc = line == NULL ? -ENOMEM : 0;
    struct os_mount m;
    while (rc >= 0 && os_mounts_next(table, &m, line, LINE_SIZE)) {
        if (strncmp(m.path, dir, len) == 0 && m.path[len] == '/' &&
            m.path[len + 1] != '\0' && strncmp(m.options, "rw", 2) == 0) {
            rc = visit(arg, m.path, m.type);
        }
    }
    free(line);
    os_mounts_close(table);
    return rc;
}
