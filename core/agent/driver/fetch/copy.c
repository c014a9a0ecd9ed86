/* See copy.h. */
#include "agent/driver/fetch/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const char *copy_local_path(const char *uri)
{
    if (strncmp(uri, "file://", 7) == 0) {
        return uri + 7;
    }
    return uri[0] == '/' ? uri : NULL;
}

static int copy_bytes(
    struct fetch_board *b, int from, int to, const char *name, struct mu_error *err)
{
    static char buf[65536]; /* only the main thread copies */
    for (;;) {
        ssize_t n = read(from, buf, sizeof(buf));
        if (n == 0) {
            return 0;
        }
        for (ssize_t done = 0; done < n;) {
            ssize_t w = write(to, buf + done, (size_t)(n - done));
            if (w < 0 && errno != EINTR) {
                return mu_fail(err, -errno, "write '%s': %s", name, mu_strerror(-errno));
            }
            done += w > 0 ? w : 0;
        }
        /* The agent reads this number to see whether the copy makes progress. */
        atomic_fetch_add(&b->bytes, n > 0 ? (unsigned long long)n : 0);
        if (n < 0 && errno != EINTR) {
            return mu_fail(err, -errno, "read: %s", mu_strerror(-errno));
        }
    }
}

int copy_file(struct fetch_board *b,
              const char *path,
              const char *name,
              struct mu_error *err)
{
    struct stat st;
    /* O_NONBLOCK: a named pipe without a writer would block for ever. */
    int from = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (from < 0) {
        int rc = -errno;
        return b->user.must_switch && rc == -EACCES
                   ? mu_fail(err, rc, "open '%s': the task's user may not read it", path)
                   : mu_fail(err, rc, "open '%s': %s", path, mu_strerror(rc));
    }
    if (fstat(from, &st) == 0 && S_ISFIFO(st.st_mode)) {
        close(from);
        return mu_fail(err, MU_E_INVALID, "'%s' is a named pipe", path);
    }
    int rc;
    int to = open(name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (to < 0) {
        rc = mu_fail(err, -errno, "make '%s': %s", name, mu_strerror(-errno));
    } else {
        rc = copy_bytes(b, from, to, name, err);
        close(to);
    }
    close(from);
    return rc;
}
