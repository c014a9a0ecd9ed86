/* See dump.h. Tasks have written these trees, so no call follows a link. */
#include "program/dump.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/tree.h"
#include "parts.h"

size_t dump_depth(const char *path)
{
    size_t depth = path[0] != '\0';
    for (const char *c = path; *c != '\0'; c++) {
        depth += *c == '/';
    }
    return depth;
}

static int is_no_dot(const struct dirent *e)
{
    return strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0;
}

/* Append the name of the directory's only entry to its path, or return false. */
static bool enter_only_entry(struct mu_buf *path)
{
    struct stat st;
    if (lstat(path->data, &st) < 0 || !S_ISDIR(st.st_mode)) {
        return false;
    }
    struct dirent **names = NULL;
    int count = scandir(path->data, &names, is_no_dot, NULL);
    bool is_only = count == 1 && mu_buf_printf(path, "/%s", names[0]->d_name) == 0;
    for (int i = 0; i < count; i++) {
        free(names[i]);
    }
    free(names);
    return is_only;
}

char *dump_find(json_t *directories, size_t depth)
{
    if (depth == 0 || json_object_size(directories) != 1) {
        return NULL;
    }
    const char *volume = json_object_iter_key(json_object_iter(directories));
    const char *root = plug_text(directories, volume);
    MU_AUTO_BUF(path, PATH_MAX);
    bool is_found = mu_buf_puts(&path, root) == 0;
    for (size_t i = 1; is_found && i < depth; i++) {
        is_found = enter_only_entry(&path);
    }
    return is_found ? mu_xasprintf("%s%s", volume, path.data + strlen(root)) : NULL;
}

static int open_folder(int dir, const char *name)
{
    return openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static bool is_folder_at(int dir, const char *name)
{
    struct stat st;
    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode);
}

/* After a failure, *dir is -1, and each later call with it fails. */
static void descend(int *dir, const char *name)
{
    int inner = open_folder(*dir, name);
    plug_close(*dir);
    *dir = inner;
}

int dump_graft(const json_t *graft, struct mu_error *err)
{
    const char *path = plug_get_text(graft, GRAFT.path);
    mu_auto_free char *names = mu_xasprintf("%s/", path);
    if (dump_depth(path) < 2 || strstr(names, "/../") != NULL) {
        return mu_fail(err, MU_E_INVALID, "the dump '%s' is not in a volume", path);
    }
    char *rest = strchr(names, '/') + 1;
    const char *name = strsep(&rest, "/");
    int from = open_folder(AT_FDCWD, plug_get_text(graft, GRAFT.from));
    int to = open_folder(AT_FDCWD, plug_get_text(graft, GRAFT.to));
    /* If a folder above the dump is gone, the backup's folder takes its place. */
    while (rest[0] != '\0' && is_folder_at(to, name)) {
        descend(&from, name);
        descend(&to, name);
        name = strsep(&rest, "/");
    }
    int rc = plug_tree_remove(to, name, NULL, NULL);
    if (rc == 0 && renameat(from, name, to, name) < 0) {
        rc = -errno;
    }
    plug_close(from);
    plug_close(to);
    return rc == 0 ? 0
                   : mu_fail(err, rc, "the dump '%s' cannot take its place: %s", path,
                             mu_strerror(rc));
}
