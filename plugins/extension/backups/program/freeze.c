/* See freeze.h. */
#include "program/freeze.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "parts.h"
#include "program/processes.h"

enum { GROUPS_BYTES = 4096 };

static const struct freezer {
    const char *tag; /* in /proc/PID/cgroup */
    const char *mount, *control, *on, *off, *status, *done;
} freezers[] = {
    {":freezer:", "/sys/fs/cgroup/freezer", "freezer.state", "FROZEN", "THAWED",
     "freezer.state", "FROZEN"},
    {"0::", "/sys/fs/cgroup", "cgroup.freeze", "1", "0", "cgroup.events", "frozen 1"},
    {"0::", "/sys/fs/cgroup/unified", "cgroup.freeze", "1", "0", "cgroup.events",
     "frozen 1"},
};

/* ---- the record ---- */

static bool put_text(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool is_written = fd >= 0 && plug_write_all(fd, text, strlen(text)) == 0;
    plug_close(fd);
    return is_written;
}

static int remember(int record, json_t *entry)
{
    mu_auto_free char *text = json_dumps(entry, JSON_COMPACT);
    json_decref(entry);
    return text != NULL ? plug_write_all(record, text, strlen(text)) : -EINVAL;
}

static void thaw(const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return;
    }
    json_auto_t *all = json_array();
    for (json_t *e; (e = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL;) {
        (void)json_array_append_new(all, e);
    }
    (void)fclose(file);
    /* Children first: su and sudo stop themselves when they see a stopped child. */
    for (size_t i = json_array_size(all); i-- > 0;) {
        const json_t *e = json_array_get(all, i);
        struct process p;
        if (plug_get(e, THAW.file) != NULL) {
            (void)put_text(plug_get_text(e, THAW.file),
                           plug_get_text(e, THAW.text)); /* it may be gone */
        } else if (processes_read((int)plug_get_number(e, THAW.pid), &p) &&
                   p.start_ticks == (uint64_t)plug_get_number(e, THAW.start)) {
            (void)kill(p.pid, SIGCONT);
        }
    }
}

void freeze_undo(const char *scratch)
{
    mu_auto_free char *path = mu_xasprintf("%s/frozen", scratch);
    thaw(path);
    (void)unlink(path);
}

/* The guard thaws at the deadline, after a signal, and when the step's process is gone.
 */
static void guard(const char *path, int lifeline, uint64_t until_ms)
{
    sigset_t all;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_BLOCK, &all, NULL);
    struct pollfd events[] = {{lifeline, POLLIN, 0}, {signalfd(-1, &all, 0), POLLIN, 0}};
    uint64_t now_ms = child_now_ms();
    (void)poll(events, 2, until_ms > now_ms ? (int)MIN(until_ms - now_ms, INT_MAX) : 0);
    if (events[0].revents == 0) {
        /* The signal comes first, so that the step cannot take its copy for exact. */
        (void)kill(-getsid(0), SIGINT);
        thaw(path);
        (void)poll(events, 1, -1); /* the step may still freeze more */
    }
    thaw(path);
    (void)unlink(path);
}

/* ---- freezing. The functions return 1 if all is at rest, and 0 for "call again". ----
 */

static void read_groups(int pid, char out[GROUPS_BYTES])
{
    mu_auto_free char *path = mu_xasprintf("/proc/%d/cgroup", pid);
    if (plug_read_file(AT_FDCWD, path, out, GROUPS_BYTES) < 0) {
        out[0] = '\0';
    }
}

/* -ENOENT: the container has no freezer of its own that this user may write. */
static int freeze_group(const char *groups, const char *mark, int record)
{
    for (const struct freezer *f = freezers; f < freezers + MU_COUNT_OF(freezers); f++) {
        const char *line = strstr(groups, f->tag);
        const char *end =
            line != NULL ? memmem(line, strcspn(line, "\n"), mark, strlen(mark)) : NULL;
        if (end == NULL) {
            continue;
        }
        line += strlen(f->tag);
        int len = (int)(end + strcspn(end, "/\n") - line);
        mu_auto_free char *control =
            mu_xasprintf("%s%.*s/%s", f->mount, len, line, f->control);
        mu_auto_free char *status =
            mu_xasprintf("%s%.*s/%s", f->mount, len, line, f->status);
        char text[256];
        if (access(control, W_OK) < 0 ||
            plug_read_file(AT_FDCWD, control, text, sizeof(text)) <= 0) {
            continue;
        }
        /* A group that somebody else has frozen stays frozen. */
        int rc = text[0] == f->off[0]
                     ? remember(record, json_pack("{s:s,s:s}", THAW.file.key, control,
                                                  THAW.text.key, f->off))
                     : 0;
        return rc < 0 ? rc
                      : put_text(control, f->on) &&
                            plug_read_file(AT_FDCWD, status, text, sizeof(text)) > 0 &&
                            strstr(text, f->done) != NULL;
    }
    return -ENOENT;
}

static bool is_at_rest(int pid)
{
    size_t count;
    mu_auto_free char *dir = mu_xasprintf("/proc/%d/task", pid);
    mu_auto_free struct process *threads = processes_list(dir, &count);
    while (count > 0 && strchr("TtZX", threads[count - 1].state) != NULL) {
        count--;
    }
    return count == 0;
}

static bool has_pid(const struct process *v, size_t count, int pid)
{
    while (count > 0 && v[count - 1].pid != pid) {
        count--;
    }
    return count > 0;
}

/* A process is stopped after its parent. Otherwise a parent in vfork() would never stop.
 */
static int stop_processes(struct process *v, size_t count, int spared, int record)
{
    size_t busy = 0;
    for (size_t i = 0; i < count; i++) {
        if (v[i].pid != spared && !is_at_rest(v[i].pid)) {
            v[busy++] = v[i];
        }
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < busy; i++) {
        if (!has_pid(v, busy, v[i].parent)) {
            rc =
                remember(record, json_pack("{s:i,s:I}", THAW.pid.key, v[i].pid,
                                           THAW.start.key, (json_int_t)v[i].start_ticks));
            rc = rc == 0 && kill(v[i].pid, SIGSTOP) < 0 && errno != ESRCH ? -errno : rc;
        }
    }
    return rc < 0 ? rc : busy == 0;
}

static bool descends_from(int pid, int root)
{
    for (struct process p; pid != root && processes_read(pid, &p);) {
        pid = p.parent;
    }
    return pid == root;
}

static int freeze_user(const json_t *user, int record)
{
    int root = (int)plug_get_number(user, VOLUME_USER.pid);
    const char *mark = plug_get_text(user, VOLUME_USER.cgroup);
    size_t count, members = 0;
    mu_auto_free struct process *all = processes_list("/proc", &count);
    if (mark[0] == '\0' || root <= 1 || !has_pid(all, count, root)) {
        return -ESRCH;
    }
    /* Move the container's processes to the front: those in its cgroups, the first
     * process, and all their descendants. */
    for (size_t before = SIZE_MAX, round = 0; before != members; round++) {
        before = members;
        for (size_t i = members; i < count; i++) {
            const struct process p = all[i];
            char groups[GROUPS_BYTES] = "";
            if (round == 0) {
                read_groups(p.pid, groups);
            }
            /* The group of Podman's monitor has the container's id in its name too. */
            bool has_mark = strstr(groups, mark) != NULL;
            int rc = has_mark && descends_from(p.pid, root)
                         ? freeze_group(groups, mark, record)
                         : -ENOENT;
            if (rc != -ENOENT) {
                return rc;
            }
            if (p.pid == root || has_mark || has_pid(all, members, p.parent)) {
                all[i] = all[members];
                all[members++] = p;
            }
        }
    }
    /* A supervisor must go on to answer the agent. */
    bool has_supervisor = plug_get_flag(user, VOLUME_USER.hasSupervisor);
    return stop_processes(all, members, has_supervisor ? root : 0, record);
}

static int
freeze_all(const json_t *users, int record, uint64_t until_ms, struct mu_error *err)
{
    /* The second calm round finds a process that was born during the first. */
    for (int calm = 0; calm < 2; calm++) {
        for (size_t i = 0; i < json_array_size(users); i++) {
            const json_t *user = json_array_get(users, i);
            int rc = child_is_cancelled() || child_now_ms() >= until_ms
                         ? -EINTR
                         : freeze_user(user, record);
            if (rc < 0) {
                return mu_fail(err, rc,
                               "the task '%s' cannot be frozen: %s. Try again, or use "
                               "the method 'stop'",
                               plug_get_text(user, VOLUME_USER.task), mu_strerror(rc));
            }
            calm = rc == 0 ? -1 : calm;
        }
        (void)poll(NULL, 0, calm < 0 ? 2 : 0);
    }
    return 0;
}

int freeze_during(const json_t *order,
                  int (*work)(const json_t *order, struct mu_error *err),
                  struct mu_error *err)
{
    uint64_t limit_ms = (uint64_t)plug_get_number(order, ORDER.freezeMs);
    uint64_t until_ms = child_now_ms() + limit_ms;
    mu_auto_free char *path =
        mu_xasprintf("%s/frozen", plug_get_text(order, ORDER.scratch));
    int lifeline[2];
    int record = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    pid_t pid = record < 0 || pipe2(lifeline, O_CLOEXEC) < 0 ? -1 : fork();
    if (pid < 0) {
        return child_errno(err, "guard the freeze with", path);
    }
    (void)setpgid(pid, pid); /* main.c may kill the step's group */
    if (pid == 0) {
        plug_close(lifeline[1]);
        guard(path, lifeline[0], until_ms);
        _exit(0);
    }
    int rc = freeze_all(plug_get(order, ORDER.users), record, until_ms, err);
    if (rc == 0) {
        child_note("paused", "copies the last changes while the instance is frozen");
        rc = work(order, err);
    }
    if (child_now_ms() >= until_ms) {
        rc = mu_fail(err, -ETIMEDOUT,
                     "the copy needs a pause of more than %g s, so the instance goes on. "
                     "Raise maxPauseSeconds",
                     (double)limit_ms / 1000);
    } else if (child_is_cancelled()) {
        rc = mu_fail(err, -EINTR, "the step was cancelled");
    }
    freeze_undo(plug_get_text(order, ORDER.scratch));
    plug_close(record);
    plug_close(lifeline[0]);
    plug_close(lifeline[1]);
    (void)waitpid(pid, NULL, 0);
    return rc;
}
