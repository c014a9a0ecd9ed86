#include "child.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "confine.h"
#include "fault.h"
#include "groups.h"
#include "root.h"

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

/* Use raw system calls, because glibc's setresuid() also changes all other threads of the
 * process. nat_fork_into() bypasses glibc's fork(), so glibc still believes that the
 * parent's threads exist, such as the thread of a sanitizer. glibc could wait for those
 * threads for ever. */
static int become_user(const struct nat_spec *spec, struct nat_fault *fault)
{
    if (!spec->has_user) {
        return 0;
    }
    if (syscall(SET_GROUPS, spec->group_count, spec->groups) < 0 ||
        syscall(SET_GIDS, spec->gid, spec->gid, spec->gid) < 0 ||
        syscall(SET_UIDS, spec->uid, spec->uid, spec->uid) < 0) {
        return nat_fault_set(fault, errno, "switch to user id %u", (unsigned)spec->uid);
    }
    return 0;
}

int nat_child_prepare(const struct nat_spec *spec, bool is_in_v2, struct nat_fault *fault)
{
    sigset_t none;
    sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL); /* main() has reset the handlers */
    /* Entering the cgroups needs root's rights, so do it before switching the user. */
    int rc = nat_groups_enter(spec, is_in_v2, fault);
    if (rc == 0) {
        /* From here on, all paths are those of the container. */
        rc = nat_root_enter(spec, fault);
    }
    if (rc == 0) {
        rc = limit_files(spec, fault);
    }
    if (rc == 0) {
        rc = nat_confine_begin(spec, fault);
    }
    return rc < 0 ? rc : become_user(spec, fault);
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

_Noreturn void nat_child_exec(const struct nat_spec *spec, int fault_fd)
{
    struct nat_fault fault = {0};
    if (nat_confine_finish(spec, &fault) < 0) {
        nat_child_fail(fault_fd, &fault);
    }
    environ = spec->envp; /* execvp searches the PATH in this environment */
    execvp(spec->program, spec->argv);
    (void)nat_fault_set(&fault, errno, "exec '%s'", spec->program);
    nat_child_fail(fault_fd, &fault);
}

_Noreturn void nat_child_fail(int fault_fd, const struct nat_fault *fault)
{
    (void)!write(fault_fd, fault, sizeof(*fault));
    _exit(127);
}
