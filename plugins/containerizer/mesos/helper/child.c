#include "child.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <linux/securebits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "containers/rlimits.h"
#include "enter.h"
#include "fault.h"
#include "groups.h"
#include "inherited.h"
#include "init.h"
#include "kit/files.h"
#include "root.h"
#include "terminal.h"

/* On 32-bit machines, the older calls take ids of 16 bits. */
#ifdef SYS_setresuid32
enum {
    SET_GROUPS = SYS_setgroups32,
    SET_GIDS = SYS_setresgid32,
    SET_UIDS = SYS_setresuid32,
};
#else
enum {
    SET_GROUPS = SYS_setgroups,
    SET_GIDS = SYS_setresgid,
    SET_UIDS = SYS_setresuid,
};
#endif

/* Limit the number of open files. The limits stay within our own, because only root may
 * raise them. */
static int limit_files(const struct nat_spec *spec, struct nat_fault *fault)
{
    struct rlimit limit;
    if (spec->files_hard == 0 || getrlimit(RLIMIT_NOFILE, &limit) < 0) {
        return 0;
    }
    if (spec->files_hard < limit.rlim_max) {
        limit.rlim_max = spec->files_hard;
    }
    limit.rlim_cur =
        spec->files_soft < limit.rlim_max ? spec->files_soft : limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) < 0) {
        return nat_fault_set(fault, errno, "limit the number of open files");
    }
    return 0;
}

/* Raise the hard limits that are below those of the task. This needs root's rights. */
static int raise_rlimits(const struct nat_spec *spec, struct nat_fault *fault)
{
    for (size_t i = 0; i < spec->rlimit_count; i++) {
        const struct nat_rlimit *r = &spec->rlimits[i];
        struct rlimit own;
        if (getrlimit((unsigned)r->resource, &own) < 0 || own.rlim_max >= r->hard) {
            continue;
        }
        const struct rlimit raised = {own.rlim_cur, (rlim_t)r->hard};
        if (setrlimit((unsigned)r->resource, &raised) < 0) {
            return nat_fault_set(fault, errno, "raise the hard rlimit '%s' above %llu",
                                 plug_rlimit_name(r->resource),
                                 (unsigned long long)own.rlim_max);
        }
    }
    return 0;
}

/* Call this function last. A low limit could keep the child from opening its files. */
static int set_rlimits(const struct nat_spec *spec, struct nat_fault *fault)
{
    for (size_t i = 0; i < spec->rlimit_count; i++) {
        const struct nat_rlimit *r = &spec->rlimits[i];
        const struct rlimit limit = {(rlim_t)r->soft, (rlim_t)r->hard};
        if (setrlimit((unsigned)r->resource, &limit) < 0) {
            return nat_fault_set(fault, errno, "set the rlimit '%s'",
                                 plug_rlimit_name(r->resource));
        }
    }
    return 0;
}

/* Use raw system calls, because glibc's setresuid() also changes all other threads of the
 * process. nat_fork_into() bypasses glibc's fork(), so glibc still believes that the
 * parent's threads exist, such as the thread of a sanitizer. glibc could wait for those
 * threads for ever. */
static int become_user(const struct nat_spec *spec, struct nat_fault *fault)
{
    if (!spec->has_user) {
        return 0;
    }
    /* To the kernel, -1 means "keep the id", which is that of root. */
    if (spec->uid == (uid_t)-1 || spec->gid == (gid_t)-1) {
        return nat_fault_set(fault, EINVAL, "switch to the id -1");
    }
    if (syscall(SET_GROUPS, spec->group_count, spec->groups) < 0 ||
        syscall(SET_GIDS, spec->gid, spec->gid, spec->gid) < 0 ||
        syscall(SET_UIDS, spec->uid, spec->uid, spec->uid) < 0) {
        return nat_fault_set(fault, errno, "switch to user id %u", (unsigned)spec->uid);
    }
    return 0;
}

/* Restricts a child process just before it executes its program. This module drops
 * capabilities, sets no_new_privs, and installs a filter of system calls. The plugin
 * decides which restrictions apply (../confine).
 *
 * This file uses raw system calls. nat_fork_into() bypasses libc's fork(), so libc may
 * believe that the parent's other threads still exist. */

enum { CAPABILITIES = 64 };

static long control(int option, unsigned long a, unsigned long b)
{
    return syscall(SYS_prctl, option, a, b, 0UL, 0UL);
}

static bool has(uint64_t set, unsigned capability)
{
    return (set >> capability & 1) != 0;
}

static bool is_confined(const struct nat_spec *s)
{
    return s->has_effective || s->has_bounding || s->filter_len > 0 || s->no_new_privs;
}

/* Keep the capabilities across the switch to the task's user, because
 * confine_finish() needs them. Call this function before the switch. The kept
 * capabilities are not effective until confine_finish() runs. */
static int confine_begin(const struct nat_spec *spec, struct nat_fault *fault)
{
    if (spec->has_user && is_confined(spec) && control(PR_SET_KEEPCAPS, 1, 0) < 0) {
        return nat_fault_set(fault, errno, "keep the capabilities");
    }
    return 0;
}

/* ---- capabilities ---- */

static int get_permitted(uint64_t *out)
{
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &head, data) < 0) {
        return -1;
    }
    *out = data[0].permitted | (uint64_t)data[1].permitted << 32;
    return 0;
}

static int set_all(uint64_t permitted, uint64_t inheritable)
{
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {
        {(uint32_t)permitted, (uint32_t)permitted, (uint32_t)inheritable},
        {(uint32_t)(permitted >> 32), (uint32_t)(permitted >> 32),
         (uint32_t)(inheritable >> 32)},
    };
    return (int)syscall(SYS_capset, &head, data);
}

static int bound(uint64_t set, struct nat_fault *fault)
{
    /* PR_CAPBSET_READ fails for numbers that the kernel does not know. */
    for (unsigned i = 0; i < CAPABILITIES && control(PR_CAPBSET_READ, i, 0) >= 0; i++) {
        if (!has(set, i) && control(PR_CAPBSET_DROP, i, 0) < 0) {
            return nat_fault_set(fault, errno, "limit the capabilities");
        }
    }
    return 0;
}

/* After execve(), a process of a user other than root keeps only its ambient
 * capabilities. With SECBIT_NOROOT, the same holds for root, which would otherwise get
 * the whole bounding set. */
static int
become_effective(const struct nat_spec *s, uint64_t permitted, struct nat_fault *fault)
{
    if (!s->has_effective) {
        /* Drop the capabilities that confine_begin() has kept. Root loses those outside
         * its bounding set at execve(), but with NAT_DOCKER a fork may come first. */
        bool is_root = !s->has_user || s->uid == 0;
        return (!is_root || (s->flags & NAT_DOCKER) != 0) &&
                       set_all(is_root ? permitted & s->bounding : 0, 0) < 0
                   ? nat_fault_set(fault, errno, "give up the capabilities")
                   : 0;
    }
    uint64_t set = s->effective & permitted;
    if (control(PR_SET_SECUREBITS, SECBIT_NOROOT | SECBIT_NOROOT_LOCKED, 0) < 0 ||
        control(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0) < 0 ||
        set_all(set, set) < 0) {
        return nat_fault_set(fault, errno, "set the capabilities");
    }
    for (unsigned i = 0; i < CAPABILITIES; i++) {
        if (has(set, i) && control(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, i) < 0) {
            return nat_fault_set(fault, errno, "set the capabilities");
        }
    }
    return 0;
}

/* ---- system calls ---- */

static long add_filter(void *code, size_t len)
{
    struct sock_fprog program = {
        .len = (unsigned short)(len / sizeof(struct sock_filter)),
        .filter = code,
    };
    return len == 0 ? 0 : syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program);
}

static int install_filter(const struct nat_spec *s, struct nat_fault *fault)
{
    return add_filter(s->filter, s->filter_len) < 0 ||
                   add_filter(s->second_filter, s->second_filter_len) < 0
               ? nat_fault_set(fault, errno, "install the seccomp profile")
               : 0;
}

/* ---- all restrictions together ---- */

/* Confine the child. After this, it can only execute its program, or report a fault. */
static int confine_finish(const struct nat_spec *spec, struct nat_fault *fault)
{
    uint64_t permitted = 0;
    if (!is_confined(spec)) {
        return 0;
    }
    /* confine_begin() has kept the capabilities. Make them effective again. */
    if (get_permitted(&permitted) < 0 || set_all(permitted, 0) < 0) {
        return nat_fault_set(fault, errno, "use the capabilities");
    }
    int rc = spec->has_bounding ? bound(spec->bounding, fault) : 0;
    /* The kernel accepts a filter only from a process that has CAP_SYS_ADMIN or has set
     * no_new_privs. Without no_new_privs, the filter must therefore be installed before
     * the capabilities are dropped. The profile must then allow the system calls of
     * become_effective(). */
    if (rc == 0 && !spec->no_new_privs) {
        rc = install_filter(spec, fault);
    }
    if (rc == 0) {
        rc = become_effective(spec, permitted, fault);
    }
    if (rc == 0 && spec->no_new_privs) {
        rc = control(PR_SET_NO_NEW_PRIVS, 1, 0) < 0
                 ? nat_fault_set(fault, errno, "forbid new privileges")
                 : install_filter(spec, fault);
    }
    return rc;
}

int nat_child_prepare(const struct nat_spec *spec, bool is_in_v2, struct nat_fault *fault)
{
    sigset_t none;
    sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL); /* main() has reset the handlers */
    if ((spec->flags & NAT_ON_HOST) == 0) {
        nat_inherited_reset_own(spec->oom_score);
    }
    /* Entering the cgroups needs root's rights, so do it before switching the user. */
    int rc = nat_groups_enter(spec, is_in_v2, 0, fault);
    if (rc == 0) {
        /* From here on, all paths are those of the container. */
        rc = nat_root_enter(spec, fault);
    }
    if (rc == 0) {
        rc = limit_files(spec, fault);
    }
    if (rc == 0) {
        rc = raise_rlimits(spec, fault);
    }
    if (rc == 0) {
        rc = confine_begin(spec, fault);
    }
    return rc < 0 ? rc : become_user(spec, fault);
}

/* ---- the type DOCKER ---- */

/* Open the file now, because the container controls what its own /proc shows. */
static int open_apparmor(const struct nat_spec *spec)
{
    if (spec->apparmor == NULL) {
        return -1;
    }
    int fd = open("/proc/self/attr/apparmor/current", O_WRONLY | O_CLOEXEC);
    return fd >= 0 ? fd : open("/proc/self/attr/current", O_WRONLY | O_CLOEXEC);
}

static int enter_apparmor(const struct nat_spec *spec, int fd, struct nat_fault *fault)
{
    char text[128];
    if (spec->apparmor == NULL) {
        return 0;
    }
    int len = snprintf(text, sizeof(text), "changeprofile %.100s", spec->apparmor);
    return write(fd, text, (size_t)len) != len
               ? nat_fault_set(fault, errno, "enter the AppArmor profile '%s'",
                               spec->apparmor)
               : 0;
}

/* The image chooses the working directory and the program. Through /proc/self/fd, both
 * could lead to any directory of the host that this process has open. */
static int close_others(int kept, struct nat_fault *fault)
{
    return (kept > 3 && syscall(SYS_close_range, 3, kept - 1, 0) < 0) ||
                   syscall(SYS_close_range, kept + 1, ~0u, 0) < 0
               ? nat_fault_set(fault, errno, "close the host's files")
               : 0;
}

static bool is_null_device(int fd)
{
    struct stat st;
    return fstat(fd, &st) == 0 && S_ISCHR(st.st_mode) && st.st_rdev == makedev(1, 3);
}

/* If the container has removed its /dev/null, an empty pipe takes its place. */
static int open_own_null(void)
{
    int fd = open("/dev/null", O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd >= 0 && is_null_device(fd) && fcntl(fd, F_SETFL, 0) == 0) {
        return fd;
    }
    plug_close(fd);
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0) {
        return -1;
    }
    close(ends[1]);
    return ends[0];
}

/* Through a descriptor of the host's /dev/null, root could change that file's mode. */
static int replace_host_null(struct nat_fault *fault)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (!is_null_device(fd)) {
            continue;
        }
        int own = open_own_null();
        if (own < 0 || dup2(own, fd) < 0) {
            return nat_fault_set(fault, errno, "open the container's /dev/null");
        }
        close(own);
    }
    return 0;
}

/* Return the place of a variable in the environment, or else the next free place. */
static char **place_of_variable(const struct nat_spec *spec, const char *prefix)
{
    char **at = spec->envp;
    while (*at != NULL && strncmp(*at, prefix, strlen(prefix)) != 0) {
        at++;
    }
    return at;
}

/* The container chooses what /etc/passwd is. So open no device or FIFO, and read no more
 * than the file's size, which is 0 for the kernel's files. Returns the text in a mapping
 * of PASSWD_BYTES_MAX, or NULL. */
enum { PASSWD_BYTES_MAX = 4 << 20 };
static char *map_passwd(void)
{
    struct stat st;
    int fd = stat("/etc/passwd", &st) == 0 && S_ISREG(st.st_mode)
                 ? open("/etc/passwd", O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
                 : -1;
    char *text = MAP_FAILED;
    /* A running container may have replaced the file meanwhile. */
    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
        st.st_size < PASSWD_BYTES_MAX) {
        text = mmap(NULL, PASSWD_BYTES_MAX, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    }
    if (text != MAP_FAILED) {
        (void)plug_read_fd(fd, text, (size_t)st.st_size); /* or no user is found */
    }
    plug_close(fd);
    return text != MAP_FAILED ? text : NULL;
}

/* passwd(5): name, password, uid, gid, comment, home and shell. */
static const char *find_home(char *text, uid_t uid)
{
    char wanted[16];
    (void)snprintf(wanted, sizeof(wanted), "%u", (unsigned)uid); /* fits */
    for (char *line; (line = strsep(&text, "\n")) != NULL;) {
        const char *fields[6];
        for (size_t i = 0; i < 6; i++) {
            fields[i] = strsep(&line, ":");
        }
        if (fields[5] != NULL && fields[0][0] != '#' && strcmp(fields[2], wanted) == 0) {
            return fields[5];
        }
    }
    return NULL;
}

#define HOME_IS "HOME="

/* As under Docker, a missing or empty HOME comes from the file that the program sees,
 * which may be mounted. */
static void add_home(const struct nat_spec *spec)
{
    static char variable[sizeof(HOME_IS) + PATH_MAX] = HOME_IS "/";
    char **place = place_of_variable(spec, HOME_IS);
    if (*place != NULL && strcmp(*place, HOME_IS) != 0) {
        return;
    }
    *place = variable;
    /* The file may be a link to one that only root can read. An init never runs exec, and
     * the container can read its memory. So the text is not copied, and is unmapped. */
    char *text = map_passwd();
    if (text == NULL) {
        return;
    }
    const char *home = find_home(text, spec->uid);
    if (home != NULL) {
        (void)snprintf(variable, sizeof(variable), HOME_IS "%s",
                       home); /* no path is longer */
    }
    (void)munmap(text, PASSWD_BYTES_MAX);
}

int nat_child_prepare_docker(const struct nat_spec *spec,
                             const struct nat_spec *first,
                             bool is_in_v2,
                             int fault_fd,
                             struct nat_fault *fault)
{
    sigset_t none;
    bool must_fork;
    sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL);
    nat_inherited_reset_own(spec->oom_score);
    int apparmor_fd = open_apparmor(spec);
    pid_t first_pid = first != NULL ? (pid_t)first->pid : 0;
    if (nat_groups_enter(spec, is_in_v2, first_pid, fault) < 0 ||
        (first != NULL ? nat_enter_join(first, &must_fork, fault)
                       : nat_root_enter(spec, fault)) < 0) {
        return -1;
    }
    if (first == NULL && spec->window != 0) {
        nat_terminal_be_console();
    }
    if (enter_apparmor(spec, apparmor_fd, fault) < 0 ||
        close_others(fault_fd, fault) < 0 || replace_host_null(fault) < 0) {
        return -1;
    }
    nat_terminal_reopen();
    add_home(spec);
    /* As under Docker, the user need not have access to its working directory. */
    if (nat_child_go(spec, fault) < 0 || limit_files(spec, fault) < 0 ||
        raise_rlimits(spec, fault) < 0 || confine_begin(spec, fault) < 0 ||
        become_user(spec, fault) < 0 || set_rlimits(spec, fault) < 0 ||
        confine_finish(spec, fault) < 0) {
        return -1;
    }
    /* Until the exec, other processes of the container must not inspect this one. */
    (void)control(PR_SET_DUMPABLE, 0, 0);
    return 0;
}

const char *nat_child_sandbox(const struct nat_spec *spec)
{
    return (spec->flags & NAT_IMAGE) != 0 ? spec->inside : spec->sandbox;
}

int nat_child_go(const struct nat_spec *spec, struct nat_fault *fault)
{
    const char *dir = spec->workdir != NULL ? spec->workdir : nat_child_sandbox(spec);
    return chdir(dir) < 0 ? nat_fault_set(fault, errno, "enter directory '%s'", dir)
                          : nat_root_check(spec, fault);
}

int nat_child_die_with(pid_t parent, struct nat_fault *fault)
{
    /* If the parent died before prctl(), no signal would come. So check the parent,
     * too. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent) {
        return nat_fault_set(fault, ESRCH, "supervisor");
    }
    return 0;
}

/* Return true if an interpreter would read this file as its script. */
static bool is_script(const char *path)
{
    char head[5];
    struct stat st;
    if (stat(path, &st) < 0) {
        return false;
    }
    /* Python runs directories, too. A read would take bytes out of a FIFO. */
    return !S_ISREG(st.st_mode) ||
           plug_read_file(AT_FDCWD, path, head, sizeof(head)) < 0 ||
           strcmp(head, "\177ELF") != 0;
}

#define HOSTNAME_IS "HOSTNAME="

/* Programs in images expect the variable HOSTNAME, which Docker sets. Only this process
 * is in the container's namespace and sees the name. */
static void add_hostname(const struct nat_spec *spec, char *entry, size_t size)
{
    const size_t len = sizeof(HOSTNAME_IS) - 1;
    char **place = place_of_variable(spec, HOSTNAME_IS);
    if (*place == NULL && gethostname(entry + len, size - len) == 0) {
        *place = entry;
    }
}

_Noreturn void nat_child_exec(const struct nat_spec *spec, int fault_fd)
{
    char hostname[sizeof(HOSTNAME_IS) + HOST_NAME_MAX] = HOSTNAME_IS;
    if ((spec->flags & NAT_IMAGE) != 0) {
        add_hostname(spec, hostname, sizeof(hostname));
    }
    struct nat_fault fault = {0};
    bool skips_program = (spec->flags & NAT_MAY_SKIP_PROGRAM) != 0 && spec->argc > 1 &&
                         !is_script(spec->argv[1]);
    bool is_confined_already = (spec->flags & NAT_DOCKER) != 0;
    if ((!is_confined_already &&
         (set_rlimits(spec, &fault) < 0 || confine_finish(spec, &fault) < 0)) ||
        ((spec->flags & NAT_INIT) != 0 && nat_init_fork(spec, fault_fd, &fault) < 0)) {
        nat_child_fail(fault_fd, &fault);
    }
    environ = spec->envp; /* execvp searches the PATH in this environment */
    if (skips_program) {
        execvp(spec->argv[1], spec->argv + 1); /* if this fails, PROGRAM tries */
    }
    execvp(spec->program, spec->argv);
    (void)nat_fault_set(&fault, errno, "exec '%s'", spec->program);
    nat_child_fail(fault_fd, &fault);
}

_Noreturn void nat_child_fail(int fault_fd, const struct nat_fault *fault)
{
    (void)!write(fault_fd, fault, sizeof(*fault));
    _exit(127);
}
