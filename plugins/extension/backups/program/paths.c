/* See paths.h. */
#include "program/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "kit/alloc.h"
#include "kit/files.h"

bool paths_is_plain(const char *path)
{
    mu_auto_free char *framed = mu_xasprintf("/%s/", path);
    return strstr(framed, "//") == NULL && strstr(framed, "/./") == NULL &&
           strstr(framed, "/../") == NULL;
}

/* Open the directory above the path, or return a negative errno. */
static int open_above(const char *top, const char *path, bool makes)
{
    enum { FLAGS = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };
    mu_auto_free char *names = mu_xstrdup(path);
    int dir = open(top, FLAGS);
    dir = dir < 0 ? -errno : dir;
    for (char *rest = names; dir >= 0 && strchr(rest, '/') != NULL;) {
        const char *name = strsep(&rest, "/");
        if (makes) {
            mode_t before = umask(022);
            (void)mkdirat(dir, name,
                          0755); /* it may exist, and openat() reports the rest */
            (void)umask(before);
        }
        int inner = openat(dir, name, FLAGS);
        inner = inner < 0 ? -errno : inner;
        plug_close(dir);
        dir = inner;
    }
    return dir;
}

static const char *last_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

int paths_move(const char *from_top, const char *from, const char *to_top, const char *to)
{
    if (!paths_is_plain(from) || !paths_is_plain(to)) {
        return -EINVAL;
    }
    struct stat st;
    int source = open_above(from_top, from, false);
    if (source < 0 || fstatat(source, last_name(from), &st, AT_SYMLINK_NOFOLLOW) < 0) {
        int rc = source < 0 ? source : -errno;
        plug_close(source);
        return rc;
    }
    bool fits = S_ISDIR(st.st_mode) || strchr(to, '/') != NULL;
    int target = fits ? open_above(to_top, to, true) : -ENOTDIR;
    int rc = target < 0 ? target : 0;
    if (rc == 0 && renameat(source, last_name(from), target, last_name(to)) < 0) {
        rc = -errno;
    }
    plug_close(source);
    plug_close(target);
    return rc;
}
