#include "pid_signal.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/jobs.h"

struct pid_kill {
    struct dkr_instance *in;
    int64_t pid;
    char id[DKR_ENGINE_ID_SIZE];
    bool was_killed;
};

/* The pid may belong to another process by now. So check the path of the process's
 * control group, which contains the id of its container. */
bool dkr_pid_belongs(int64_t pid, const char *id)
{
    char text[4096];
    return dkr_proc_read(pid, "cgroup", text, sizeof(text)) > 0 &&
           strstr(text, id) != NULL;
}

int dkr_pid_signal(int64_t pid, const char *engine_id, int signal_number)
{
    int rc = -ESRCH;
    int fd = (int)syscall(SYS_pidfd_open, (pid_t)pid, 0);
    if (fd < 0) {
        return -errno;
    }
    /* The descriptor is open already, so it still refers to the same process after this
     * check, even if the pid is reused. */
    if (dkr_pid_belongs(pid, engine_id)) {
        rc = syscall(SYS_pidfd_send_signal, fd, signal_number, NULL, 0) == 0 ? 0 : -errno;
    }
    close(fd);
    return rc;
}

static void on_work(void *arg)
{
    struct pid_kill *k = arg;
    k->was_killed = dkr_pid_signal(k->pid, k->id, SIGKILL) == 0;
}

static void on_work_done(void *arg)
{
    struct pid_kill *k = arg;
    struct dkr_instance *in = k->in;
    in->host->log(
        in->host, MU_WARN,
        "docker engine does not stop a container, the agent signals its process",
        "engine_id=%.12s pid=%lld killed=%s", k->id, (long long)k->pid,
        k->was_killed ? "true" : "false");
    free(k);
}

void dkr_pid_kill(struct dkr_instance *in, int64_t pid, const char *engine_id)
{
    if (engine_id[0] == '\0') {
        /* Every path contains the empty string, so dkr_pid_belongs() would accept any
         * process. */
        return;
    }
    struct pid_kill *k = plug_alloc(sizeof(*k));
    k->in = in;
    k->pid = pid;
    (void)snprintf(k->id, sizeof(k->id), "%s", engine_id); /* fits */
    plug_jobs_work(&in->jobs, on_work, on_work_done, k);
}

ssize_t dkr_proc_read(int64_t pid, const char *file, char *text, size_t size)
{
    char path[320];
    size_t len = 0;
    ssize_t n = 1;
    text[0] = '\0';
    (void)snprintf(path, sizeof(path), "/proc/%lld/%s", (long long)pid, file); /* fits */
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return -errno;
    }
    while (n > 0 && len < size - 1) {
        /* One read may return only a part of a file in /proc. */
        n = read(fd, text + len, size - 1 - len);
        len += n > 0 ? (size_t)n : 0;
    }
    /* A process may end while its file is read. What was read until then is still of
     * use. */
    int rc = n < 0 && len == 0 ? -errno : 0;
    close(fd);
    text[len] = '\0';
    return rc < 0 ? rc : (ssize_t)len;
}
