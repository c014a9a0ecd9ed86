#include "spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/sched.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "instance.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define NAMESPACES ((unsigned long)(CLONE_NEWPID | CLONE_NEWNS))
#define FDS (3 + NAT_SPAWN_FDS)
/* The child uses the memory of its parent, whose thread is suspended meanwhile.
 * Sanitizers would mistake the child's accesses for the parent's, so they must not watch
 * this code. */
#define NAT_IN_CHILD                                                                     \
    __attribute__((no_sanitize("address"), no_sanitize("thread"),                        \
                   no_sanitize("undefined"), noinline))

#if defined(__SANITIZE_THREAD__)
#define NAT_HAS_TSAN
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define NAT_HAS_TSAN
#endif
#endif

/* Data for the child. It is mapped with MAP_SHARED, so the parent sees the child's error
 * even if the child has a copy of the memory. */
struct child {
    /* The errno value if a step failed before the helper was executed. 0: no failure. */
    int err;
    int fds[FDS];
    const char *helper;
    char *argv[4];
    char *envp[1];
    const char *members; /* see nat_spawn_trial(); NULL: execute the helper */
    /* The child's stack. It grows downwards, and is much larger than the child needs. */
    char stack[48 << 10];
};

NAT_IN_CHILD static void try_group(struct child *c)
{
    long fd = syscall(SYS_openat, AT_FDCWD, c->members, O_WRONLY);
    if (fd < 0 || syscall(SYS_write, fd, "0", (size_t)1) < 0) {
        c->err = errno;
    }
    syscall(SYS_exit_group, 0);
}

/* Move the descriptors to their final numbers and execute the helper. This function makes
 * only direct system calls, because sanitizers and other libraries may replace the
 * wrappers of libc. */
NAT_IN_CHILD static int child_main(void *arg)
{
    struct child *c = arg;
    if (c->members != NULL) {
        try_group(c);
    }
    long rc = 0;
    for (int i = 0; i < FDS && rc >= 0; i++) { /* first free the target numbers */
        if (c->fds[i] >= 0 && c->fds[i] < FDS) {
            rc = syscall(SYS_fcntl, c->fds[i], F_DUPFD_CLOEXEC, FDS);
            c->fds[i] = (int)rc;
        }
    }
    for (int i = 0; i < FDS && rc >= 0; i++) {
        if (c->fds[i] >= 0) {
            rc = syscall(SYS_dup3, c->fds[i], i, 0);
        }
    }
    if (rc >= 0) {
        (void)syscall(SYS_execve, c->helper, c->argv, c->envp);
    }
    c->err = errno;
    syscall(SYS_exit_group, 127);
    return 127;
}

/* Start the child with a copy of this process, as fork does. That is the only way to
 * create the child inside a v2 cgroup. Moving the child into the cgroup later may cost
 * tens of milliseconds. Returns -1 if the kernel cannot do this. */
static pid_t clone_into(struct child *c, unsigned long flags, int group_fd)
{
    struct clone_args args = {
        .flags = flags | CLONE_INTO_CGROUP | CLONE_VFORK,
        .exit_signal = SIGCHLD,
        .cgroup = (uint64_t)group_fd,
    };
    long pid = syscall(SYS_clone3, &args, sizeof(args));
    if (pid == 0) {
        (void)child_main(c);
    }
    return (pid_t)pid;
}

static pid_t clone_shared(struct child *c, unsigned long flags)
{
#ifdef NAT_HAS_TSAN /* TSan would mistake the child's accesses for this thread's */
    long pid = syscall(SYS_clone, flags | SIGCHLD | CLONE_VFORK, NULL, NULL, NULL, NULL);
    if (pid == 0) {
        (void)child_main(c);
    }
    return (pid_t)pid;
#else
    return clone(child_main, c->stack + sizeof(c->stack),
                 (int)(flags | CLONE_VM | CLONE_VFORK | SIGCHLD), c);
#endif
}

static int open_group(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT && mkdir(path, 0755) == 0) {
        fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    return fd;
}

/* Start the child in the cgroup and in new namespaces. If that fails, try without the
 * cgroup, and then without the namespaces. */
static pid_t start_child(struct nat_spawn *s, struct child *c, int group_fd)
{
    unsigned long flags = s->wants_namespaces ? NAMESPACES : 0;
    for (;;) {
        pid_t pid = group_fd >= 0 ? clone_into(c, flags, group_fd) : -1;
        s->is_in_v2 = pid > 0;
        if (pid < 0) {
            pid = clone_shared(c, flags);
        }
        s->is_in_namespaces = pid > 0 && flags != 0;
        if (pid > 0 || flags == 0) {
            return pid;
        }
        s->namespaces_errno = errno;
        flags = 0;
    }
}

/* Start the child with all signals blocked, because none of the agent's handlers may run
 * in the child. The helper also runs with blocked signals. */
static pid_t start_masked(struct nat_spawn *s, struct child *c, int group_fd)
{
    sigset_t all, before;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t pid = start_child(s, c, group_fd);
    int err = errno;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (pid > 0 && c->err != 0) {
        (void)waitpid(pid, NULL, 0);
        err = c->err;
        pid = -1;
    }
    errno = err;
    return pid;
}

static int fill_argv(const struct nat_spawn *s, struct child *c)
{
    const char *const words[] = {s->helper, s->mode, s->id};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        c->argv[i] = (char *)(uintptr_t)words[i]; /* execve only reads them */
    }
    /* The helper gets no environment. It receives the task's environment in a frame
     * (helper/wire.h). */
    c->helper = s->helper;
    return open("/dev/null", O_RDWR | O_CLOEXEC);
}

static int make_memory_file(void)
{
    enum { EXECUTABLE = 0x10 }; /* MFD_EXEC, since Linux 6.3 */
    const unsigned flags = MFD_CLOEXEC | MFD_ALLOW_SEALING;
    int fd = memfd_create("muster-container", flags | EXECUTABLE);
    return fd >= 0 || errno != EINVAL ? fd : memfd_create("muster-container", flags);
}

bool nat_spawn_can_seal(void)
{
    int fd = make_memory_file();
    plug_close(fd);
    return fd >= 0;
}

/* Returns a descriptor above those that the child moves, or -1 with errno. */
static int make_sealed_copy(const char *path)
{
    const int seals = F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK | F_SEAL_SEAL;
    int from = open(path, O_RDONLY | O_CLOEXEC);
    int copy = from < 0 ? -1 : make_memory_file();
    ssize_t n = -1;
    while (copy >= 0 && (n = sendfile(copy, from, NULL, 1 << 30)) > 0) {
    }
    int sealed = n == 0 && fcntl(copy, F_ADD_SEALS, seals) == 0
                     ? fcntl(copy, F_DUPFD_CLOEXEC, FDS)
                     : -1;
    int err = errno;
    plug_close(copy);
    plug_close(from);
    errno = err;
    return sealed;
}

static struct child *map_child(void)
{
    return mmap(NULL, sizeof(struct child), PROT_READ | PROT_WRITE,
                MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

static pid_t spawn(struct nat_spawn *s, int socket_fd)
{
    struct child *c = map_child();
    if (c == MAP_FAILED) {
        return -1;
    }
    int null = fill_argv(s, c);
    int group_fd = s->leave_v2 != NULL ? open_group(s->leave_v2) : -1;
    c->fds[0] = socket_fd;
    c->fds[1] = c->fds[2] = null;
    for (size_t i = 0; i < NAT_SPAWN_FDS; i++) {
        c->fds[3 + i] = i < s->fd_count ? s->fds[i] : -1;
    }
    char sealed_path[32];
    int sealed = s->is_sealed && null >= 0 ? make_sealed_copy(s->helper) : -1;
    if (sealed >= 0) {
        (void)snprintf(sealed_path, sizeof(sealed_path), "/proc/self/fd/%d", sealed);
        c->helper = sealed_path;
    }
    bool is_ready = null >= 0 && (sealed >= 0 || !s->is_sealed);
    pid_t pid = is_ready ? start_masked(s, c, group_fd) : -1;
    int err = errno;
    plug_close(sealed);
    plug_close(null);
    plug_close(group_fd);
    (void)munmap(c, sizeof(*c));
    errno = err;
    return pid;
}

int nat_spawn(struct nat_spawn *s, struct mu_error *err)
{
    int fds[2];
    s->is_in_namespaces = s->is_in_v2 = false;
    s->namespaces_errno = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0) {
        int rc = -errno;
        return mu_fail(err, rc, "start '%s': %s", s->helper, mu_strerror(rc));
    }
    s->pid = spawn(s, fds[1]);
    int rc = -errno;
    /* Only the helper may hold this end. Otherwise the agent would not notice when the
     * helper dies. */
    close(fds[1]);
    if (s->pid < 0) {
        close(fds[0]);
        return mu_fail(err, rc, "start '%s': %s", s->helper, mu_strerror(rc));
    }
    s->fd = fds[0];
    return 0;
}

int nat_spawn_trial(const char *members)
{
    struct child *c = map_child();
    if (c == MAP_FAILED) {
        return -errno;
    }
    c->members = members;
    struct nat_spawn plain = {0};
    pid_t pid = start_masked(&plain, c, -1);
    int status = 0;
    int rc = pid < 0 || waitpid(pid, &status, 0) < 0 ? -errno : 0;
    (void)munmap(c, sizeof(*c));
    return status != 0 ? -EIO : rc;
}

/* Returns true if the process is reaped or is not our child. */
static bool try_reap(pid_t pid)
{
    return waitpid(pid, NULL, WNOHANG) != 0;
}

void nat_reap(struct nat_instance *n, pid_t pid)
{
    if (pid <= 1 || try_reap(pid)) {
        /* A pid of 0 means "unknown". waitpid() would interpret 0 as "any child of this
         * process group". */
        return;
    }
    n->unreaped =
        plug_grow(n->unreaped, n->unreaped_count, &n->unreaped_cap, sizeof(*n->unreaped));
    n->unreaped[n->unreaped_count++] = pid;
}

void nat_reap_all(struct nat_instance *n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n->unreaped_count; i++) {
        if (!try_reap(n->unreaped[i])) {
            n->unreaped[kept++] = n->unreaped[i];
        }
    }
    n->unreaped_count = kept;
}
