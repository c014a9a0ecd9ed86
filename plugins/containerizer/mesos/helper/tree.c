/* A container may have created very deeply nested directories. Their paths can then be
 * longer than the kernel accepts, and a recursion would need too many descriptors. So
 * this code descends only one level. When it finds a non-empty directory there, it moves
 * that directory to the top of the tree, and empties it later. */
#include "tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/files.h"

struct tree {
    int top;
    unsigned long moved; /* how many directories were moved to the top */
};

typedef int (*on_entry)(struct tree *t, int dir, const char *name);

/* Call the function for each entry until it fails. Returns the number of entries or a
 * negative errno. */
static long visit(struct tree *t, int parent, const char *name, on_entry each)
{
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    if (d == NULL) {
        int err = errno;
        plug_close(fd);
        return -err;
    }
    long count = 0;
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (count >= 0 && (e = readdir(d)) != NULL) {
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0) {
            int rc = each(t, fd, e->d_name);
            count = rc < 0 ? rc : count + 1;
        }
    }
    closedir(d);
    return count;
}

/* Remove a file or an empty directory. Returns false on failure. *out_err is then 0 for a
 * non-empty directory, and the errno value for any other failure. */
static bool remove_simple(int dir, const char *name, int *out_err)
{
    *out_err = 0;
    if (unlinkat(dir, name, 0) == 0 || errno == ENOENT ||
        (errno == EISDIR && unlinkat(dir, name, AT_REMOVEDIR) == 0)) {
        return true;
    }
    *out_err = errno == ENOTEMPTY || errno == EEXIST ? 0 : errno;
    return false;
}

static int remove_or_move(struct tree *t, int dir, const char *name)
{
    int err;
    if (remove_simple(dir, name, &err) || err != 0) {
        return -err;
    }
    char fresh[40];
    do {
        /* The container may have created a file with this name, so try names until one is
         * free. */
        snprintf(fresh, sizeof(fresh), ".muster-%lu", t->moved++);
        err = renameat(dir, name, t->top, fresh) < 0 ? errno : 0;
    } while (err == ENOTEMPTY || err == EEXIST || err == ENOTDIR);
    return -err;
}

static int remove_top_entry(struct tree *t, int dir, const char *name)
{
    int err;
    if (remove_simple(dir, name, &err) || err != 0) {
        return -err;
    }
    long rc = visit(t, dir, name, remove_or_move);
    if (rc < 0) {
        return (int)rc;
    }
    return unlinkat(dir, name, AT_REMOVEDIR) < 0 ? -errno : 0;
}

int nat_tree_remove(int parent_fd, const char *name)
{
    struct tree t = {
        .top = openat(parent_fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    if (t.top < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    long rc;
    do {
        rc = visit(&t, parent_fd, name, remove_top_entry);
    } while (rc > 0);
    close(t.top);
    if (rc == 0 && unlinkat(parent_fd, name, AT_REMOVEDIR) < 0) {
        rc = -errno;
    }
    return (int)rc;
}
