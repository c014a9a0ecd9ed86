/* See log_paths.h. rlog_paths_prepare() and rlog_paths_names() block, so they run only
 * when the master starts and in `muster log`. The journal does all other I/O. */
#include "log_paths.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "map/map.h"

#define NAME_MAX_BYTES 64u

static char *join(const char *work_dir, const char *name, const char *suffix)
{
    size_t size =
        strlen(work_dir) + strlen("/replicated_log/") + strlen(name) + strlen(suffix) + 1;
    char *path = plug_alloc(size);
    (void)snprintf(path, size, "%s/replicated_log%s%s%s", work_dir,
                   name[0] != '\0' ? "/" : "", name, suffix); /* sized to fit */
    return path;
}

int rlog_paths_prepare(const struct mu_host *host, struct mu_error *err)
{
    const char *work_dir = host->work_dir(host);
    char *dir = join(work_dir, "", "");
    int rc = 0;
    /* Other users must not read the logs, because the definition of an app may contain
     * passwords. */
    if (mkdir(dir, 0700) == 0) {
        /* Without this, a crash could remove the new directory, and the log in it. */
        rc = plug_sync_dir(work_dir);
    } else if (errno != EEXIST) {
        rc = -errno;
    }
    if (rc < 0) {
        (void)mu_fail(err, rc, "registry replicated_log: make directory '%s': %s", dir,
                      mu_strerror(rc));
    }
    free(dir);
    return rc;
}

int rlog_paths_check_name(const char *name, struct mu_error *err)
{
    size_t len = strlen(name);
    /* The name becomes a part of a file's name and of the URL that the other masters
     * request. So it must not contain a slash or a dot. */
    size_t good = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-");
    if (len == 0 || len > NAME_MAX_BYTES || good != len) {
        return mu_fail(
            err, MU_E_INVALID,
            "registry replicated_log: a store's name must have 1 to %u characters of "
            "a-z 0-9 _ -",
            NAME_MAX_BYTES);
    }
    return 0;
}

int rlog_paths_names(const char *work_dir,
                     void (*cb)(void *arg, const char *name),
                     void *arg,
                     struct mu_error *err)
{
    char *path = join(work_dir, "", "");
    DIR *dir = opendir(path);
    int rc = dir == NULL ? -errno : 0;
    if (rc < 0) {
        (void)mu_fail(err, rc, "registry replicated_log: read directory '%s': %s", path,
                      mu_strerror(rc));
    }
    free(path);
    /* NOLINTBEGIN(concurrency-mt-unsafe): this thread alone reads dir */
    for (struct dirent *e = dir == NULL ? NULL : readdir(dir); e != NULL;
         e = readdir(dir)) {
        /* NOLINTEND(concurrency-mt-unsafe) */
        static const char suffix[] = ".log";
        size_t len = strlen(e->d_name);
        size_t tail = sizeof(suffix) - 1;
        char name[NAME_MAX_BYTES + 1];
        if (len > tail && len - tail <= NAME_MAX_BYTES &&
            strcmp(e->d_name + len - tail, suffix) == 0) {
            memcpy(name, e->d_name, len - tail);
            name[len - tail] = '\0';
            cb(arg, name);
        }
    }
    if (dir != NULL) {
        (void)closedir(dir); /* read-only: nothing can be lost */
    }
    return rc;
}

char *rlog_paths_path(const char *work_dir, const char *name)
{
    return join(work_dir, name, name[0] == '\0' ? "" : ".log");
}
