/* See names.h. */
#include "names.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "system/file.h"

bool name_ends_with(const char *name, const char *end)
{
    size_t n = strlen(name), m = strlen(end);
    return n >= m && strcmp(name + n - m, end) == 0;
}

char *name_of_local_file(const char *uri)
{
    if (strncasecmp(uri, "file://", 7) != 0) {
        return uri[0] == '/' ? mu_xstrdup(uri) : NULL;
    }
    const char *path = uri + (strncasecmp(uri + 7, "localhost/", 10) == 0 ? 16 : 7);
    /* The name of a file may contain '?' and '#'. They begin a query or a fragment only
     * if there is no such file. */
    return mu_xstrndup(path,
                       access(path, F_OK) == 0 ? strlen(path) : strcspn(path, "?#"));
}

static const char *last_part(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? path : slash + 1;
}

static char *without_query(const char *text)
{
    return mu_xstrndup(text, strcspn(text, "?#"));
}

char *name_choose(const struct mu_uri *u)
{
    const char *dir = u->output_file != NULL ? u->output_file : "";
    if (u->output_file != NULL && !name_ends_with(dir, "/")) {
        return mu_xstrdup(u->output_file);
    }
    mu_auto_free char *path = name_of_local_file(u->uri);
    path = path != NULL ? path : without_query(u->uri);
    /* In "http://host/?file=/a.jar", only the query has a name. */
    mu_auto_free char *other = without_query(last_part(u->uri));
    return mu_xasprintf("%s%s", dir, *last_part(path) != '\0' ? last_part(path) : other);
}

char *name_of_released(const struct mu_uri *u, const char *name)
{
    mu_auto_free char *old = without_query(last_part(u->uri));
    bool is_other = u->output_file == NULL && strcmp(old, name) != 0 &&
                    old[strspn(old, ".")] != '\0' && strlen(old) <= NAME_MAX;
    return is_other ? mu_steal(&old) : NULL;
}

/* ---- creating the file ---- */

/* Get the absolute path of a file, without links. Returns NULL if there is no such file.
 */
static char *real_path(const char *path)
{
    char target[PATH_MAX];
    int fd = open(path, O_PATH | O_CLOEXEC);
    int rc = fd < 0 ? -errno : file_path_of(fd, target);
    if (fd >= 0) {
        close(fd);
    }
    return rc < 0 ? NULL : mu_xstrdup(target);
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

int name_create(const char *name, struct mu_error *err)
{
    if (*last_part(name) == '\0') {
        return mu_fail(
            err, MU_E_INVALID,
            "the URI names no file: set destPath (in Mesos' API: output_file)");
    }
    /* If a task names no user, its files are fetched as the agent's user, which is often
     * root. A name that leads out of the sandbox could then overwrite any file of the
     * host. */
    if (name[0] == '/' || strcmp(name, "..") == 0 || strncmp(name, "../", 3) == 0 ||
        strstr(name, "/../") != NULL || name_ends_with(name, "/..")) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not a file name inside the sandbox",
                       name);
    }
    int rc = check_links(name, err);
    if (rc == 0 && last_part(name) != name) {
        /* output_file may contain directories, such as "conf/app.json". */
        mu_auto_free char *dir = mu_xstrndup(name, (size_t)(last_part(name) - name) - 1);
        rc = file_make_dirs(dir, 0755, err);
    }
    if (rc < 0) {
        return rc;
    }
    /* A file from an earlier archive may be read-only, or have a second name. */
    struct stat st;
    if (lstat(name, &st) == 0 && !S_ISLNK(st.st_mode)) {
        (void)unlink(name); /* if this fails, open() tells why */
    }
    int fd = open(name, O_RDWR | O_CREAT | O_TRUNC | O_NONBLOCK | O_CLOEXEC, 0644);
    return fd >= 0 ? fd
                   : mu_fail(err, -errno, "make '%s': %s", name, mu_strerror(-errno));
}
