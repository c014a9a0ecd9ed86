#include "procs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "kit/files.h"

/* Read at most this much of a process's environment. */
#define ENVIRON_MAX (256u << 10)
/* Give up after this many passes over a container that forks all the time. */
#define PASSES_MAX 20

uint64_t nat_now_ms(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t); /* NOLINT(banned): libc is all we have */
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

int nat_join(char *out, size_t size, const char *dir, const char *name)
{
    int n = snprintf(out, size, "%s/%s", dir, name);
    if (n < 0 || (size_t)n >= size) {
        out[0] = '\0';
        return -ENAMETOOLONG;
    }
    return 0;
}

int nat_write_file(const char *path, const char *value)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0) {
        return -errno;
    }
    size_t len = strlen(value);
    ssize_t n;
    do {
        n = write(fd, value, len);
    } while (n < 0 && errno == EINTR);
    int err = n < 0 ? errno : 0;
    close(fd);
    return -err;
}

int nat_write_setting(const char *path, const char *value)
{
    const char *name = strrchr(path, '/');
    bool is_wish = name != NULL && (strcmp(name, "/memory.soft_limit_in_bytes") == 0 ||
                                    strcmp(name, "/memory.low") == 0);
    int rc = nat_write_file(path, value);
    return is_wish ? 0 : rc;
}

/* Read /proc/PID/stat. The command name in it may contain any character, so the fields
 * are counted from the last ')'. */
int nat_proc_read(pid_t pid, struct nat_proc *out)
{
    char path[48];
    char text[1024];
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    if (plug_read_file(AT_FDCWD, path, text, sizeof(text)) <= 0) {
        return -ESRCH;
    }
    const char *p = strrchr(text, ')');
    if (p == NULL || p[1] != ' ' || p[2] == '\0') {
        return -ESRCH;
    }
    *out = (struct nat_proc){.pid = pid, .state = p[2]};
    p += 4;
    uint64_t field[22] = {0}; /* field[i] is number i + 4 of proc(5) */
    for (size_t i = 0; i < sizeof(field) / sizeof(field[0]) && *p != '\0'; i++) {
        field[i] = plug_scan_u64(&p);
    }
    out->parent = (pid_t)field[0];
    out->session = (pid_t)field[2];
    out->user_ticks = field[10];
    out->system_ticks = field[11];
    out->ended_user_ticks = field[12];
    out->ended_system_ticks = field[13];
    /* Only pid and start time together identify a process, because the kernel reuses
     * pids. */
    out->start = field[18];
    out->rss_pages = field[20];
    return 0;
}

static bool add_proc(struct nat_procs *p, const struct nat_proc *one)
{
    if (p->count == p->cap) {
        size_t cap = p->cap != 0 ? p->cap * 2 : 64;
        struct nat_proc *more = realloc(p->v, cap * sizeof(*more));
        if (more == NULL) {
            return false;
        }
        p->v = more;
        p->cap = cap;
    }
    p->v[p->count++] = *one;
    return true;
}

int nat_procs_scan(struct nat_procs *out)
{
    *out = (struct nat_procs){0};
    DIR *d = opendir("/proc");
    if (d == NULL) {
        return -errno;
    }
    const struct dirent *e;
    int rc = 0;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (rc == 0 && (e = readdir(d)) != NULL) {
        const char *p = e->d_name;
        if (*p < '1' || *p > '9') {
            /* Only the directories of processes have a number as their name. */
            continue;
        }
        struct nat_proc one;
        /* A process may have ended since readdir(). Leave it out. */
        if (nat_proc_read((pid_t)plug_scan_u64(&p), &one) == 0 && !add_proc(out, &one)) {
            rc = -ENOMEM;
        }
    }
    closedir(d);
    if (rc < 0) {
        nat_procs_release(out);
    }
    return rc;
}

void nat_procs_release(struct nat_procs *p)
{
    free(p->v);
    *p = (struct nat_procs){0};
}

/* Add the children that one thread has forked. -ENOENT: this kernel has no such lists.
 * -E2BIG: the thread has too many children for the buffer. */
static int
add_children_of_thread(const char *task_dir, const char *tid, struct nat_procs *out)
{
    char path[320];
    char text[4096]; /* about 600 pids */
    snprintf(path, sizeof(path), "%s/%s/children", task_dir, tid);
    long len = plug_read_file(AT_FDCWD, path, text, sizeof(text));
    if (len < 0) {
        return (int)len;
    }
    if ((size_t)len >= sizeof(text) - 1) {
        return -E2BIG;
    }
    const char *at = text;
    while (*at >= '0' && *at <= '9') {
        struct nat_proc one;
        pid_t pid = (pid_t)plug_scan_u64(&at);
        if (nat_proc_read(pid, &one) == 0 && !add_proc(out, &one)) {
            return -ENOMEM;
        }
    }
    return 0;
}

/* Add the children of a process. Each of its threads has a list of its own. */
static int add_children(pid_t parent, struct nat_procs *out)
{
    char dir[48];
    snprintf(dir, sizeof(dir), "/proc/%d/task", (int)parent);
    DIR *d = opendir(dir);
    if (d == NULL) {
        return 0; /* it has ended */
    }
    const struct dirent *e;
    int rc = 0;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (rc != -ENOMEM && rc != -E2BIG && (e = readdir(d)) != NULL) {
        if (e->d_name[0] != '.') {
            rc = add_children_of_thread(dir, e->d_name, out);
        }
    }
    closedir(d);
    return rc;
}

static bool is_in(const struct nat_procs *p, pid_t pid)
{
    for (size_t i = 0; i < p->count; i++) {
        if (p->v[i].pid == pid) {
            return true;
        }
    }
    return false;
}

/* Find the descendants of root in a scan of all processes. /proc is not sorted by
 * descent, so repeat the search until it finds nothing new. */
static int filter_below(pid_t root, struct nat_procs *out)
{
    struct nat_procs all;
    int rc = nat_procs_scan(&all);
    size_t before;
    do {
        before = out->count;
        for (size_t i = 0; rc == 0 && i < all.count; i++) {
            const struct nat_proc *one = &all.v[i];
            bool is_child = one->parent == root || is_in(out, one->parent);
            if (is_child && !is_in(out, one->pid) && !add_proc(out, one)) {
                rc = -ENOMEM;
            }
        }
    } while (rc == 0 && out->count > before);
    nat_procs_release(&all);
    return rc;
}

/* Follow the kernel's lists of children, because that costs less than reading all
 * processes of the host. Read all processes only if a list is too long, or if the kernel
 * has no such lists (CONFIG_PROC_CHILDREN). */
int nat_procs_below(pid_t root, struct nat_procs *out)
{
    *out = (struct nat_procs){0};
    int rc = add_children(root, out);
    bool has_no_lists = rc < 0 && rc != -ENOMEM && out->count == 0;
    /* The list grows while this loop runs, so the loop also reaches the children of
     * children. */
    for (size_t i = 0; rc != -ENOMEM && rc != -E2BIG && i < out->count; i++) {
        rc = add_children(out->v[i].pid, out); /* other errors: the process ended */
    }
    if (has_no_lists || rc == -E2BIG) {
        rc = filter_below(root, out);
    }
    if (rc == -ENOMEM) {
        nat_procs_release(out);
    }
    return rc == -ENOMEM ? rc : 0;
}

/* Signal the descendants that are not in *signalled yet. Returns how many there were. */
static size_t signal_new(pid_t root, int signal_number, struct nat_procs *signalled)
{
    struct nat_procs below;
    if (nat_procs_below(root, &below) < 0) {
        return 0;
    }
    size_t before = signalled->count;
    for (size_t i = 0; i < below.count; i++) {
        const struct nat_proc *one = &below.v[i];
        /* A zombie has ended already. Every other process gets the signal once. */
        bool is_new = one->state != 'Z' && !is_in(signalled, one->pid);
        if (is_new && add_proc(signalled, one)) {
            (void)kill(one->pid, signal_number); /* it may have ended */
        }
    }
    nat_procs_release(&below);
    return signalled->count - before;
}

/* A process may fork after /proc was read and before it gets the signal. So for SIGKILL,
 * repeat the search until it finds no new process. For other signals, search only once.
 * After a SIGTERM, a program may start a child to clean up, and that child must not get
 * the signal. */
void nat_procs_signal_below(pid_t root, int signal_number)
{
    struct nat_procs signalled = {0};
    int passes = signal_number == SIGKILL ? PASSES_MAX : 1;
    while (passes > 0 && signal_new(root, signal_number, &signalled) > 0) {
        passes--;
    }
    nat_procs_release(&signalled);
}

static int find_in_environ(pid_t pid, const char *entry)
{
    char path[48];
    snprintf(path, sizeof(path), "/proc/%d/environ", (int)pid);
    char *text = malloc(ENVIRON_MAX);
    if (text == NULL) {
        return -ENOMEM;
    }
    long len = plug_read_file(AT_FDCWD, path, text, ENVIRON_MAX);
    /* The variables follow each other, and each ends with a 0 byte. */
    bool found = false;
    for (long at = 0; at < len && !found; at += (long)strlen(text + at) + 1) {
        found = strcmp(text + at, entry) == 0;
    }
    free(text);
    /* A process that is in the middle of execve() has an empty environment. */
    return len > 0 ? found : len < 0 ? (int)len : -EAGAIN;
}

/* Return true if the process has loaded a program. Threads of the kernel never do. */
static bool has_arguments(pid_t pid)
{
    char path[48];
    char text[2];
    snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
    return plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0;
}

int nat_proc_has_env(pid_t pid, const char *entry)
{
    int rc = find_in_environ(pid, entry);
    if (rc == -EAGAIN && has_arguments(pid)) {
        /* The process has loaded its new program meanwhile, so read the environment
         * again. */
        return find_in_environ(pid, entry) > 0;
    }
    return rc;
}
