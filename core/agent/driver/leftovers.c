/* See leftovers.h. */
#include "agent/driver/leftovers.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "system/file.h"

#define READ_MAX ((size_t)256 * 1024)

static bool file_has(long pid, const char *name, const char *mark, size_t mark_len)
{
    char path[64];
    size_t len = 0;
    (void)snprintf(path, sizeof(path), "/proc/%ld/%s", pid, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    mu_auto_free char *data = mu_xcalloc(1, READ_MAX);
    bool has = file_read_all(fd, data, READ_MAX, &len) == 0 &&
               memmem(data, len, mark, mark_len) != NULL;
    (void)close(fd); /* nothing was written */
    return has;
}

long leftovers_find(const struct mu_container_spec *spec)
{
    /* A container has its sandbox mounted, and the task's id in its environment. Neither
     * sign is enough: a mount may be left out, and servers overwrite their environment.
     */
    mu_auto_free char *mount = mu_xasprintf("/%s /", spec->id.s);
    mu_auto_free char *variable = mu_xasprintf("MESOS_TASK_ID=%s", spec->task->id.s);
    DIR *proc = opendir("/proc");
    if (proc == NULL) {
        return 0;
    }
    long found = 0;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): only this thread uses the stream */
    for (const struct dirent *e; found == 0 && (e = readdir(proc)) != NULL;) {
        int64_t number = 0;
        long pid = mu_parse_i64(e->d_name, &number, NULL) == 0 ? (long)number : 0;
        if (pid > 0 && (file_has(pid, "mountinfo", mount, strlen(mount)) ||
                        file_has(pid, "environ", variable, strlen(variable) + 1))) {
            found = pid;
        }
    }
    (void)closedir(proc); /* nothing was written */
    return found;
}
