/* See target.h. */
#include "agent/driver/fetch/target.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/directories.h"
#include "base/alloc.h"

/* Get the absolute path of a file, without links. Returns NULL if there is no such file.
 * realpath() cannot be used here: the user may have no right to see the directories above
 * the sandbox. */
static char *real_path(const char *path)
{
    char link[64], target[4096];
    int fd = open(path, O_PATH | O_CLOEXEC);
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd); /* fits */
    ssize_t n = fd < 0 ? -1 : readlink(link, target, sizeof(target));
    if (fd >= 0) {
        close(fd);
    }
    return n < 0 || (size_t)n == sizeof(target) ? NULL : mu_xstrndup(target, (size_t)n);
}

static bool is_in_sandbox(const char *path)
{
    mu_auto_free char *root = real_path(".");
    mu_auto_free char *target = real_path(path);
    size_t len = root == NULL ? 0 : strlen(root);
    return target != NULL && root != NULL && strncmp(target, root, len) == 0 &&
           (target[len] == '/' || target[len] == '\0');
}

/* An earlier archive may have put symbolic links into the sandbox. Refuse a file name
 * that leads out of the sandbox through one of them. No task runs here yet, so no process
 * can add a link after this check. */
static int check_links(const char *name, struct mu_error *err)
{
    mu_auto_free char *path = mu_xstrdup(name);
    struct stat st;
    for (char *part = path; part != NULL;) {
        char *slash = strchr(part, '/');
        if (slash != NULL) {
            *slash = '\0';
        }
        if (lstat(path, &st) < 0) {
            return 0; /* it does not exist yet, and so there is nothing below it */
        }
        if (S_ISLNK(st.st_mode) && !is_in_sandbox(path)) {
            return mu_fail(err, MU_E_INVALID,
                           "'%s' is a link that leads out of the sandbox", path);
        }
        if (slash != NULL) {
            *slash = '/';
        }
        part = slash == NULL ? NULL : slash + 1;
    }
    return 0;
}

static bool ends_with(const char *s, const char *end)
{
    size_t n = strlen(s), m = strlen(end);
    return n >= m && strcmp(s + n - m, end) == 0;
}

int target_choose(const struct mu_uri *u, char **out, struct mu_error *err)
{
    const char *slash = strrchr(u->uri, '/');
    const char *base = slash == NULL ? u->uri : slash + 1;
    mu_auto_free char *name = u->output_file != NULL
                                  ? mu_xstrdup(u->output_file)
                                  : mu_xstrndup(base, strcspn(base, "?#"));
    /* If a task names no user, its files are fetched as the agent's user, which is often
     * root. A name that leads out of the sandbox could then overwrite any file of the
     * host. */
    if (name[0] == '\0' || name[0] == '/' || strcmp(name, "..") == 0 ||
        strncmp(name, "../", 3) == 0 || strstr(name, "/../") != NULL ||
        ends_with(name, "/..")) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not a file name inside the sandbox",
                       name);
    }
    int rc = check_links(name, err);
    char *last = strrchr(name, '/');
    if (rc == 0 && last != NULL) {
        *last = '\0';
        /* output_file may contain directories, such as "conf/app.json". */
        rc = directories_make(name, 0755, err);
        *last = '/';
    }
    if (rc == 0) {
        *out = mu_steal(&name);
    }
    return rc;
}
