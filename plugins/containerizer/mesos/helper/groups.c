#include "groups.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/sched.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fault.h"
#include "kit/files.h"
#include "procs.h"

/* A task may create groups below its own. Deeper levels than this are not removed. */
#define DEPTH_MAX 16
/* v1 shows "no limit" as the largest number of whole pages, in bytes. That number is
 * above NO_LIMIT, so all values from NO_LIMIT up mean "no limit". */
#define NO_LIMIT (UINT64_C(1) << 60)

/* Create a group. Its parent (--cgroups_root) may have been removed since the plugin
 * created it. In that case, create the parent, too. */
static int make_group(char *path)
{
    if (mkdir(path, 0755) == 0) {
        return 0;
    }
    char *slash = strrchr(path, '/');
    if (errno != ENOENT || slash == NULL || slash == path) {
        return -errno;
    }
    /* Shorten the path to the parent for a moment. */
    *slash = '\0';
    int rc = make_group(path);
    rc = rc == -EEXIST ? 0 : rc;
    *slash = '/';
    if (rc == 0 && mkdir(path, 0755) < 0) {
        rc = -errno;
    }
    return rc;
}

/* A new group of the v1 hierarchy cpuset takes no process until it has CPUs and memory
 * nodes. Give it those of its parent, which may be new too. The top group always has
 * some. */
static int inherit(char *dir, const char *name, char *value, size_t size)
{
    char path[PATH_MAX];
    int rc = nat_join(path, sizeof(path), dir, name);
    long len = rc < 0 ? rc : plug_read_file(AT_FDCWD, path, value, size);
    char *slash = strrchr(dir, '/');
    if (len < 0 || len > 1 || slash == NULL) {
        return len < 0 ? (int)len : 0;
    }
    *slash = '\0';
    rc = inherit(dir, name, value, size);
    *slash = '/';
    return rc < 0 ? rc : nat_write_file(path, value);
}

static int fill_cpuset(char *dir, struct nat_fault *fault)
{
    char value[4096];
    int rc = inherit(dir, "cpuset.cpus", value, sizeof(value));
    if (rc == 0) {
        rc = inherit(dir, "cpuset.mems", value, sizeof(value));
    }
    return rc < 0 ? nat_fault_set(fault, -rc, "give CPUs to cgroup '%s'", dir) : 0;
}

int nat_groups_make(const struct nat_spec *spec, struct nat_fault *fault)
{
    size_t made = 0;
    int rc = 0;
    for (; made < spec->cgroup_count; made++) {
        rc = make_group(spec->cgroups[made].path);
        if (rc < 0) {
            rc = nat_fault_set(fault, -rc, "make cgroup '%s'", spec->cgroups[made].path);
            break;
        }
    }
    for (size_t i = 0; rc == 0 && i < spec->cgroup_count; i++) {
        if ((spec->cgroups[i].flags & NAT_CGROUP_CPUSET) != 0) {
            rc = fill_cpuset(spec->cgroups[i].path, fault);
        }
    }
    /* Write the limits before the first process enters the groups. */
    for (size_t i = 0; rc == 0 && i < spec->setting_count; i++) {
        const struct nat_setting *s = &spec->settings[i];
        rc = nat_write_setting(s->path, s->value);
        if (rc < 0) {
            rc = nat_fault_set(fault, -rc, "write '%s' to '%s'", s->value, s->path);
        }
    }
    if (rc < 0) {
        (void)nat_groups_remove(spec->cgroups, made); /* works, because they are empty */
    }
    return rc;
}

/* Move this process into a group. With v1, write to `tasks`, which moves only the calling
 * thread. Writing to `cgroup.procs` would take a kernel lock that stops all forks on the
 * host, and taking that lock may cost tens of milliseconds. */
static int enter(const char *path, bool is_v2)
{
    char file[PATH_MAX];
    int rc = nat_join(file, sizeof(file), path, is_v2 ? "cgroup.procs" : "tasks");
    return rc < 0 ? rc : nat_write_file(file, "0");
}

/* A v2 group that has enabled controllers for its children refuses processes. systemd
 * and Docker in Docker do that. So enter the group to which the first process has moved.
 * Only the part after the container's own name is taken, so the result lies below `top`.
 */
static int enter_beside(const char *top, pid_t first)
{
    static char path[PATH_MAX], own[NAME_MAX + 3], text[2 * PATH_MAX];
    (void)snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)first); /* fits */
    (void)snprintf(own, sizeof(own), "%s/", strrchr(top, '/'));        /* fits */
    text[0] = '\n';
    char *line = plug_read_file(AT_FDCWD, path, text + 1, sizeof(text) - 1) > 0
                     ? strstr(text, "\n0::")
                     : NULL;
    char *below = line != NULL ? strstr(line, own) : NULL; /* v2 has the last line */
    if (below == NULL) {
        return -EBUSY;
    }
    below[strcspn(below, "\n")] = '\0';
    int rc = nat_join(path, sizeof(path), top, below + strlen(own));
    return rc < 0 ? rc : enter(path, true);
}

int nat_groups_enter(const struct nat_spec *spec,
                     bool is_in_v2,
                     pid_t first,
                     struct nat_fault *fault)
{
    for (size_t i = 0; i < spec->cgroup_count; i++) {
        const struct nat_cgroup *c = &spec->cgroups[i];
        bool is_v2 = (c->flags & NAT_CGROUP_V2) != 0;
        if (is_v2 && is_in_v2) {
            /* The kernel has created this process inside the group. See
             * nat_fork_into(). */
            continue;
        }
        int rc = enter(c->path, is_v2);
        if (rc == -EBUSY && is_v2 && first > 0) {
            rc = enter_beside(c->path, first);
        }
        if (rc < 0) {
            return nat_fault_set(fault, -rc, "enter cgroup '%s'", c->path);
        }
    }
    return 0;
}

int nat_groups_leave(const struct nat_spec *spec, bool is_v2, struct nat_fault *fault)
{
    for (size_t i = 0; i < spec->leave_count; i++) {
        const struct nat_cgroup *c = &spec->leaves[i];
        if (((c->flags & NAT_CGROUP_V2) != 0) != is_v2) {
            continue;
        }
        /* All supervisors share this group, so it usually exists. */
        int rc = make_group(c->path);
        if (rc == 0 || rc == -EEXIST) {
            rc = enter(c->path, is_v2);
        }
        if (rc < 0) {
            return nat_fault_set(fault, -rc, "move the supervisor to cgroup '%s'",
                                 c->path);
        }
    }
    return 0;
}

int nat_groups_open_v2(const struct nat_cgroup *v, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if ((v[i].flags & NAT_CGROUP_V2) != 0) {
            return open(v[i].path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        }
    }
    return -1;
}

pid_t nat_fork_into(int group_fd, bool *out_is_inside)
{
    struct clone_args args = {
        .flags = CLONE_INTO_CGROUP,
        .exit_signal = SIGCHLD,
        .cgroup = (uint64_t)group_fd,
    };
    /* Set *out_is_inside before the fork, so that the child's copy of the variable is
     * set, too. Kernels before 5.7 cannot create a process in a group. On such kernels,
     * the child enters the group by itself. */
    *out_is_inside = true;
    long pid = group_fd >= 0 ? syscall(SYS_clone3, &args, sizeof(args)) : -1;
    if (pid < 0) {
        *out_is_inside = false;
        pid = syscall(SYS_clone, SIGCHLD, NULL, NULL, NULL, NULL);
    }
    return (pid_t)pid;
}

static const struct nat_cgroup *memory_group(const struct nat_spec *spec)
{
    for (size_t i = 0; i < spec->cgroup_count; i++) {
        if ((spec->cgroups[i].flags & NAT_CGROUP_MEMORY) != 0) {
            return &spec->cgroups[i];
        }
    }
    return NULL;
}

static int open_in(const char *dir, const char *name, int flags)
{
    char path[PATH_MAX];
    int rc = nat_join(path, sizeof(path), dir, name);
    return rc < 0 ? -1 : open(path, flags | O_CLOEXEC);
}

/* With v1, the kernel reports an OOM by writing to an eventfd. */
static int oom_open_v1(const char *dir)
{
    int watched = open_in(dir, "memory.oom_control", O_RDONLY);
    int control = open_in(dir, "cgroup.event_control", O_WRONLY);
    int event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    bool is_armed = false;
    if (watched >= 0 && control >= 0 && event >= 0) {
        char text[32];
        /* The kernel expects the two descriptors as "EVENT WATCHED". */
        int n = snprintf(text, sizeof(text), "%d %d", event, watched);
        is_armed = write(control, text, (size_t)n) == n;
    }
    plug_close(watched);
    plug_close(control);
    if (event >= 0 && !is_armed) {
        close(event);
        event = -1;
    }
    return event;
}

/* Consume the event, so that poll reports the next one. With v2, memory.events must be
 * read once before it reports any change. */
static void drain(int fd)
{
    char text[512];
    if (fd >= 0) {
        (void)lseek(fd, 0, SEEK_SET);
        (void)!read(fd, text, sizeof(text));
    }
}

struct nat_oom_watch nat_oom_open(const struct nat_spec *spec)
{
    struct nat_oom_watch w = {.fd = -1, .parent_fd = -1};
    const struct nat_cgroup *m = memory_group(spec);
    if (m == NULL) {
        return w;
    }
    if ((m->flags & NAT_CGROUP_V2) != 0) {
        w.fd = open_in(m->path, "memory.events", O_RDONLY);
        drain(w.fd);
        return w;
    }
    char parent[PATH_MAX];
    if (nat_join(parent, sizeof(parent), m->path, "..") == 0) {
        w.parent_fd = oom_open_v1(parent);
    }
    w.fd = oom_open_v1(m->path);
    return w;
}

/* v2's memory.events is always readable, and poll reports its changes as POLLPRI. */
short nat_oom_poll_events(const struct nat_spec *spec)
{
    const struct nat_cgroup *m = memory_group(spec);
    return m != NULL && (m->flags & NAT_CGROUP_V2) != 0 ? POLLPRI : POLLIN;
}

/* Read the number after `name ` at the start of a line. If name is "", read it from the
 * first line. Returns 0 if the file or the line is missing. */
static uint64_t read_line_value(const char *dir, const char *file, const char *name)
{
    char path[PATH_MAX];
    char text[1024];
    if (nat_join(path, sizeof(path), dir, file) < 0 ||
        plug_read_file(AT_FDCWD, path, text, sizeof(text)) <= 0) {
        return 0;
    }
    size_t len = strlen(name);
    const char *line = text;
    while (line != NULL) {
        if (len == 0) {
            return plug_scan_u64(&line);
        }
        if (strncmp(line, name, len) == 0 && line[len] == ' ') {
            line += len + 1;
            return plug_scan_u64(&line);
        }
        line = strchr(line, '\n');
        line = line != NULL ? line + 1 : NULL;
    }
    return 0;
}

uint64_t nat_oom_kills(const struct nat_spec *spec)
{
    const struct nat_cgroup *m = memory_group(spec);
    if (m == NULL) {
        return 0;
    }
    bool is_v2 = (m->flags & NAT_CGROUP_V2) != 0;
    return read_line_value(m->path, is_v2 ? "memory.events" : "memory.oom_control",
                           "oom_kill");
}

static uint64_t take_events(int event_fd)
{
    eventfd_t count;
    return event_fd >= 0 && eventfd_read(event_fd, &count) == 0 ? count : 0;
}

bool nat_oom_is_at_limit(const struct nat_spec *spec, struct nat_oom_watch *w)
{
    const struct nat_cgroup *m = memory_group(spec);
    if (m != NULL && (m->flags & NAT_CGROUP_V2) != 0) {
        drain(w->fd);
        /* "oom" counts in the group whose limit was reached, "oom_kill" in the victim's.
         */
        return read_line_value(m->path, "memory.events", "oom") > 0 &&
               nat_oom_kills(spec) > 0;
    }
    /* The kernel notifies a parent before its children, so read the parent last. */
    w->events += take_events(w->fd);
    w->parent_events += take_events(w->parent_fd);
    return w->events > w->parent_events;
}

uint64_t nat_memory_max_bytes(const struct nat_spec *spec)
{
    const struct nat_cgroup *m = memory_group(spec);
    if (m == NULL) {
        return 0;
    }
    bool is_v2 = (m->flags & NAT_CGROUP_V2) != 0;
    return read_line_value(m->path, is_v2 ? "memory.peak" : "memory.max_usage_in_bytes",
                           "");
}

/* Read the limit from the group, because it may have changed since the start. */
uint64_t nat_memory_limit_bytes(const struct nat_spec *spec)
{
    const struct nat_cgroup *m = memory_group(spec);
    if (m == NULL) {
        return 0;
    }
    bool is_v2 = (m->flags & NAT_CGROUP_V2) != 0;
    uint64_t v =
        read_line_value(m->path, is_v2 ? "memory.max" : "memory.limit_in_bytes", "");
    return v < NO_LIMIT ? v : 0; /* v2's "max" is read as 0 */
}

/* Signal the processes of one group, without the groups below it. Returns how many there
 * were. */
static size_t signal_members(const char *dir, int signal_number)
{
    char path[PATH_MAX];
    if (nat_join(path, sizeof(path), dir, "cgroup.procs") < 0) {
        return 0;
    }
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return 0;
    }
    size_t seen = 0;
    char line[32];
    while (fgets(line, sizeof(line), f) != NULL) {
        const char *p = line;
        pid_t pid = (pid_t)plug_scan_u64(&p);
        /* The pid is 0 if the process is in a PID namespace that we cannot see. */
        if (pid > 1) {
            (void)kill(pid, signal_number); /* it may have ended */
            seen++;
        }
    }
    (void)fclose(f); /* it was only read */
    return seen;
}

typedef size_t (*visit_cb)(const char *dir, int arg);

/* Visit the groups below dir, up to depth levels, then dir itself. Returns the sum of the
 * results. */
static size_t walk(const char *dir, int depth, visit_cb visit, int arg)
{
    size_t sum = 0;
    DIR *d = depth > 0 ? opendir(dir) : NULL;
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (d != NULL && (e = readdir(d)) != NULL) {
        if (e->d_type != DT_DIR || strcmp(e->d_name, ".") == 0 ||
            strcmp(e->d_name, "..") == 0) {
            /* The directories are the groups below this one. All other entries are
             * control files. */
            continue;
        }
        char *below = malloc(PATH_MAX);
        if (below != NULL && nat_join(below, PATH_MAX, dir, e->d_name) == 0) {
            sum += walk(below, depth - 1, visit, arg); /* depth is bounded by DEPTH_MAX */
        }
        free(below);
    }
    if (d != NULL) {
        closedir(d);
    }
    return sum + visit(dir, arg);
}

/* Returns 1 if the group is one of the v1 hierarchy freezer. */
static size_t thaw_one(const char *dir, int arg)
{
    char path[PATH_MAX];
    (void)arg;
    return nat_join(path, sizeof(path), dir, "freezer.state") == 0 &&
           nat_write_file(path, "THAWED") == 0;
}

void nat_groups_thaw(const struct nat_cgroup *v, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (thaw_one(v[i].path, 0) > 0) {
            (void)walk(v[i].path, DEPTH_MAX, thaw_one, 0);
        }
    }
}

size_t nat_groups_signal(const struct nat_cgroup *v, size_t count, int signal_number)
{
    size_t seen = 0;
    for (size_t i = 0; i < count; i++) {
        char path[PATH_MAX];
        bool can_kill_at_once =
            (v[i].flags & NAT_CGROUP_V2) != 0 && signal_number == SIGKILL;
        if (can_kill_at_once &&
            nat_join(path, sizeof(path), v[i].path, "cgroup.kill") == 0) {
            (void)nat_write_file(path, "1"); /* this file exists since Linux 5.14 */
        }
        seen += walk(v[i].path, DEPTH_MAX, signal_members, signal_number);
    }
    return seen;
}

/* Returns 1 if the group is still there. */
static size_t remove_one(const char *dir, int arg)
{
    (void)arg;
    return rmdir(dir) < 0 && errno != ENOENT ? 1 : 0;
}

/* Usually there are no groups below, and one rmdir for each group is enough. */
bool nat_groups_remove(const struct nat_cgroup *v, size_t count)
{
    size_t left = 0;
    for (size_t i = 0; i < count; i++) {
        if (rmdir(v[i].path) < 0 && errno != ENOENT) {
            left += walk(v[i].path, DEPTH_MAX, remove_one, 0);
        }
    }
    return left == 0;
}
