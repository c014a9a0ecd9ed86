/* The rules are in the kernel's Documentation/filesystems/overlayfs.rst, "whiteouts and
 * opaque directories". */
#include "merged.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "helper/inside.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum {
    MERGED_LINKS_MAX = 40, /* as in the kernel */
    /* Each lookup starts at the root of each layer, so it costs as many steps as its path
     * has components. Without a limit, links in deep directories would occupy a thread
     * of the agent for hours. */
    MERGED_STEPS_MAX = 2048,
};

static bool is_whiteout(int fd)
{
    struct stat st;
    return fstat(fd, &st) == 0 && S_ISCHR(st.st_mode) && st.st_rdev == 0;
}

static bool is_opaque(int fd)
{
    char self[48];
    char value = '\0';
    /* fgetxattr() does not accept an O_PATH descriptor. */
    (void)snprintf(self, sizeof(self), "/proc/self/fd/%d", fd); /* fits */
    return getxattr(self, "trusted.overlay.opaque", &value, 1) == 1 && value == 'y';
}

/* Open a path in one layer, and follow no link. If the layer lacks the path, the result
 * is -1, and *out_hides tells whether this layer hides the path in the lower ones. */
static int open_in_layer(const char *layer, const char *path, bool *out_hides)
{
    mu_auto_free char *copy = plug_strdup(path);
    char *rest = NULL;
    int at = open(layer, O_PATH | O_DIRECTORY | O_CLOEXEC);
    *out_hides = at < 0;
    for (const char *name = strtok_r(copy, "/", &rest); at >= 0 && name != NULL;
         name = strtok_r(NULL, "/", &rest)) {
        int fd = openat(at, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        /* ENOTDIR: a file, a link or a whiteout has replaced a parent directory. */
        *out_hides |= fd < 0 ? errno != ENOENT : rest[0] != '\0' && is_opaque(fd);
        close(at);
        at = fd;
    }
    if (at >= 0 && is_whiteout(at)) {
        *out_hides = true;
        close(at);
        return -1;
    }
    return at;
}

/* The path has no "..", and only its last component may be a link. */
static int open_topmost(const struct mu_strings *layers, const char *path)
{
    bool is_hidden = false;
    int fd = -1;
    for (size_t i = layers->count; fd < 0 && !is_hidden && i-- > 0;) {
        fd = open_in_layer(layers->v[i], path, &is_hidden);
    }
    return fd;
}

static void drop_last_name(char *path)
{
    char *slash = strrchr(path, '/');
    *(slash != NULL ? slash : path) = '\0';
}

static size_t count_components(const char *path)
{
    size_t count = 0;
    for (; *path != '\0'; path++) {
        count += *path == '/';
    }
    return count;
}

static int open_in_only_layer(const char *layer, const char *path)
{
    int root = open(layer, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int fd = root < 0 ? -1 : nat_inside_open(root, path);
    plug_close(root);
    return fd;
}

int nat_merged_open(const struct mu_strings *layers, const char *path)
{
    if (layers->count == 1) {
        return open_in_only_layer(layers->v[0], path);
    }
    char done[PATH_MAX] = ""; /* the resolved part: "/a/b" */
    mu_auto_free char *target = plug_alloc(PATH_MAX);
    mu_auto_free char *todo = plug_strdup(path);
    char *rest = todo;
    int links = 0;
    size_t steps = 0;
    for (const char *name; (name = strsep(&rest, "/")) != NULL;) {
        if (name[0] == '\0' || strcmp(name, ".") == 0) {
            continue;
        }
        if (strcmp(name, "..") == 0) {
            drop_last_name(done);
            continue;
        }
        size_t len = strlen(done);
        if (len + 1 + strlen(name) >= sizeof(done)) {
            return -1;
        }
        (void)snprintf(done + len, sizeof(done) - len, "/%s", name); /* fits */
        steps += count_components(done);
        if (steps > MERGED_STEPS_MAX) {
            return -1;
        }
        int fd = open_topmost(layers, done);
        if (fd < 0) {
            return -1;
        }
        ssize_t target_len = readlinkat(fd, "", target, PATH_MAX);
        close(fd);
        if (target_len <= 0) {
            continue; /* no link */
        }
        if (++links > MERGED_LINKS_MAX) {
            return -1;
        }
        done[target[0] == '/' ? 0 : len] = '\0';
        rest = plug_format("%.*s/%s", (int)target_len, target, rest != NULL ? rest : "");
        free(todo);
        todo = rest;
    }
    return open_topmost(layers, done);
}
