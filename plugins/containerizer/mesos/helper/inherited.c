#include "inherited.h"

#include <linux/keyctl.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <sys/personality.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "procs.h"

/* From ioprio_set(2). Older kernels have no header for these values. */
enum { IO_OF_PROCESS = 1, IO_FOLLOWS_NICENESS = 0 };

void nat_inherited_reset_basics(void)
{
    /* The kernel's struct sigaction for SIG_DFL is all zeros on every architecture. */
    static const uint64_t by_default[8];
    umask(022);
    /* Ignored signals stay ignored after an exec. This program needs no handlers, because
     * it blocks all signals. libc's sigaction() refuses the two signals that libc uses
     * itself, although posix_spawn() leaves them ignored. */
    for (int i = 1; i < NSIG; i++) {
        /* This fails for SIGKILL and SIGSTOP. */
        (void)syscall(SYS_rt_sigaction, i, by_default, NULL, (size_t)(NSIG - 1) / 8);
    }
}

void nat_inherited_reset_shared(void)
{
    const struct sched_param normal = {0};
    /* The kernel lets a process leave SCHED_IDLE only if its niceness is allowed. */
    (void)setpriority(PRIO_PROCESS, 0, 0);
    (void)sched_setscheduler(0, SCHED_OTHER, &normal);
    (void)syscall(SYS_ioprio_set, IO_OF_PROCESS, 0, IO_FOLLOWS_NICENESS);
    (void)personality(PER_LINUX);
}

void nat_inherited_reset_own(const char *oom_score)
{
    /* Operators shield the agent from the OOM killer, and the supervisor keeps that
     * shield. A task with the shield would hang at its memory limit. */
    (void)nat_write_file("/proc/self/oom_score_adj", oom_score != NULL ? oom_score : "0");
    /* Every holder of the agent's session keyring can use its keys, whatever its user is.
     * An agent without root's rights runs tasks as its own user, whose quota of 200 keys
     * must not be spent on keyrings. */
    if (geteuid() == 0) {
        (void)syscall(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, NULL);
    }
}
