#include "inside.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Close fd and return -1 with this errno. */
static int give_up(int fd, int err)
{
    close(fd);
    errno = err;
    return -1;
}

/* ---- resolving a path without openat2() ---- */

#define LINKS_MAX 40 /* as in the kernel */

struct walk {
    char done[PATH_MAX]; /* the resolved part, below the root: "a/b" */
    char todo[PATH_MAX];
    char target[PATH_MAX]; /* of a link */
    int links;
    bool may_be_missing; /* a missing part counts as a directory */
};

/* Replace the first len bytes of todo by the target of a link. */
static int follow(struct walk *w, size_t len)
{
    size_t target_len = strlen(w->target);
    size_t rest_len = strlen(w->todo + len);
    if (++w->links > LINKS_MAX || target_len + rest_len >= sizeof(w->todo)) {
        return w->links > LINKS_MAX ? ELOOP : ENAMETOOLONG;
    }
    if (w->target[0] == '/') {
        w->done[0] = '\0';
    }
    memmove(w->todo + target_len, w->todo + len, rest_len + 1);
    memcpy(w->todo, w->target, target_len);
    return 0;
}

static void go_up(struct walk *w)
{
    char *slash = strrchr(w->done, '/');
    *(slash != NULL ? slash : w->done) = '\0';
}

/* Resolve the first component of `todo`. Returns an errno value. */
static int step(struct walk *w, int root_fd)
{
    size_t len = strcspn(w->todo, "/");
    size_t done_len = strlen(w->done);
    if (len == 0 || (len == 1 && w->todo[0] == '.')) {
        /* nothing changes */
    } else if (len == 2 && memcmp(w->todo, "..", 2) == 0) {
        go_up(w);
    } else if (done_len + 1 + len >= sizeof(w->done)) {
        return ENAMETOOLONG;
    } else {
        char *end = w->done + done_len;
        if (done_len > 0) {
            *end++ = '/';
        }
        memcpy(end, w->todo, len);
        end[len] = '\0';
        ssize_t n = readlinkat(root_fd, w->done, w->target, sizeof(w->target) - 1);
        if (n >= 0) {
            w->target[n] = '\0';
            w->done[done_len] = '\0';
            return follow(w, len);
        }
        /* EINVAL only means "not a link". */
        if (errno != EINVAL && (errno != ENOENT || !w->may_be_missing)) {
            return errno;
        }
    }
    len += w->todo[len] == '/';
    memmove(w->todo, w->todo + len, strlen(w->todo + len) + 1);
    return 0;
}

static int resolve(int root_fd, const char *path, bool may_be_missing, char out[PATH_MAX])
{
    size_t len = strlen(path);
    struct walk *w = len < PATH_MAX ? calloc(1, sizeof(*w)) : NULL;
    if (w == NULL) {
        errno = len < PATH_MAX ? ENOMEM : ENAMETOOLONG;
        return -1;
    }
    memcpy(w->todo, path, len + 1);
    w->may_be_missing = may_be_missing;
    int err = 0;
    while (err == 0 && w->todo[0] != '\0') {
        err = step(w, root_fd);
    }
    memcpy(out, w->done, strlen(w->done) + 1);
    free(w);
    errno = err;
    return err == 0 ? 0 : -1;
}

int nat_inside_resolve(int root_fd, const char *path, char out[PATH_MAX])
{
    return resolve(root_fd, path, true, out);
}

/* Open a path in which step() has found no link. A running container may have replaced a
 * directory by a link since then. So open one component at a time and follow no link.
 * Unless last_type is 0, missing parts are created, and the last part gets this type.
 * This function overwrites the slashes in path. */
static int open_without_links(int root_fd, char *path, mode_t last_type)
{
    int at = openat(root_fd, ".", O_PATH | O_CLOEXEC);
    char *rest = NULL;
    const char *name = strtok_r(path, "/", &rest);
    while (at >= 0 && name != NULL) {
        const char *next = strtok_r(NULL, "/", &rest);
        if (last_type != 0) {
            int rc = next != NULL || last_type == S_IFDIR
                         ? mkdirat(at, name, 0755)
                         : mknodat(at, name, S_IFREG | 0644, 0);
            if (rc < 0 && errno != EEXIST) {
                return give_up(at, errno);
            }
        }
        /* For a link, fd is the link itself, and the next openat() fails with ENOTDIR. */
        int fd = openat(at, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0) {
            return give_up(at, errno);
        }
        close(at);
        at = fd;
        name = next;
    }
    return at;
}

int nat_inside_walk(int root_fd, const char *path)
{
    char plain[PATH_MAX];
    return resolve(root_fd, path, false, plain) < 0
               ? -1
               : open_without_links(root_fd, plain, 0);
}

/* ---- opening and creating ---- */

int nat_inside_open(int root_fd, const char *path)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT};
    long fd = syscall(SYS_openat2, root_fd, path, &how, sizeof(how));
    /* EPERM: the agent runs in a container whose seccomp profile is older than openat2()
     * and forbids it. EAGAIN: the path has "..", and some process of the host has mounted
     * or renamed something meanwhile. */
    if (fd < 0 && (errno == ENOSYS || errno == EPERM || errno == EAGAIN)) {
        return nat_inside_walk(root_fd, path);
    }
    return (int)fd;
}

int nat_inside_make(int root_fd, const char *path, bool is_dir)
{
    int fd = nat_inside_open(root_fd, path);
    if (fd >= 0 || errno != ENOENT) {
        return fd;
    }
    char plain[PATH_MAX];
    if (nat_inside_resolve(root_fd, path, plain) < 0) {
        return -1;
    }
    return open_without_links(root_fd, plain, is_dir ? S_IFDIR : S_IFREG);
}

int nat_inside_create(int root_fd, const char *dir, const char *name)
{
    int parent = nat_inside_make(root_fd, dir, true);
    if (parent < 0) {
        return -1;
    }
    if (unlinkat(parent, name, 0) < 0 && errno != ENOENT) {
        return give_up(parent, errno);
    }
    int fd = openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0) {
        return give_up(parent, errno);
    }
    close(parent);
    return fd;
}
