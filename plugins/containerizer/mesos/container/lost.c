/* A supervisor holds its state directory open. /proc/PID/fd shows the path of that
 * directory, and whether it was deleted. This method also finds supervisors that an older
 * version of Muster started. Supervisors of other agents are not affected, because their
 * directories have other paths. */
#include "lost.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "helper/procs.h"

/* The process name of a supervisor, whose program is muster-container. The kernel cuts
 * such names at 15 bytes. */
#define SUPERVISOR_NAME "muster-containe\n"
#define DELETED " (deleted)"

static bool is_supervisor(pid_t pid)
{
    char path[48];
    char name[32];
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
    return nat_read_file(AT_FDCWD, path, name, sizeof(name)) > 0 &&
           strcmp(name, SUPERVISOR_NAME) == 0;
}

/* Return true if path is "ROOT/<container id> (deleted)". */
static bool is_deleted_below(const char *path, const char *root)
{
    size_t root_len = strlen(root);
    size_t len = strlen(path);
    size_t mark_len = strlen(DELETED);
    return strncmp(path, root, root_len) == 0 && path[root_len] == '/' &&
           len > root_len + 1 + mark_len && strcmp(path + len - mark_len, DELETED) == 0 &&
           strchr(path + root_len + 1, '/') == NULL;
}

static bool has_lost_directory(pid_t pid, const char *root)
{
    char path[48];
    snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    DIR *d = opendir(path);
    const struct dirent *e;
    bool found = false;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (d != NULL && !found && (e = readdir(d)) != NULL) {
        char target[PATH_MAX];
        ssize_t n = readlinkat(dirfd(d), e->d_name, target, sizeof(target) - 1);
        target[n > 0 ? n : 0] = '\0';
        found = is_deleted_below(target, root);
    }
    if (d != NULL) {
        closedir(d);
    }
    return found;
}

size_t nat_lost_end(const char *root)
{
    struct nat_procs all;
    /* The kernel shows paths without symbolic links. */
    char *real_root = realpath(root, NULL);
    size_t count = 0;
    if (real_root == NULL || nat_procs_scan(&all) < 0) {
        free(real_root);
        return 0;
    }
    for (size_t i = 0; i < all.count; i++) {
        pid_t pid = all.v[i].pid;
        if (is_supervisor(pid) && has_lost_directory(pid, real_root)) {
            /* Do not kill the supervisor itself. When its container is empty, it removes
             * the cgroups and ends. */
            nat_procs_signal_below(pid, SIGKILL);
            count++;
        }
    }
    nat_procs_release(&all);
    free(real_root);
    return count;
}
