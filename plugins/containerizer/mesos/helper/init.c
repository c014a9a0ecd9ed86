#include "init.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static _Noreturn void watch_command(pid_t command, const sigset_t *all)
{
    for (;;) {
        int signal_number = sigwaitinfo(all, NULL);
        if (signal_number > 0 && signal_number != SIGCHLD) {
            (void)kill(command, signal_number); /* it may have exited */
        }
        int status;
        for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (pid == command) {
                _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
            }
        }
    }
}

int nat_init_fork(int fault_fd, struct nat_fault *fault)
{
    sigset_t all, before;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    /* The stop plan knows this name. In the host's PID namespace, this process is not
     * process 1, and must ask for the orphans. */
    (void)prctl(PR_SET_NAME, "docker-init");
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    /* Programs write to /proc/1/fd/1. */
    (void)prctl(PR_SET_DUMPABLE, 1);
    pid_t command = (pid_t)syscall(SYS_clone, SIGCHLD, NULL, NULL, NULL, NULL);
    if (command < 0) {
        return nat_fault_set(fault, errno, "fork");
    }
    if (command > 0) {
        close(fault_fd);
        watch_command(command, &all);
    }
    /* Ctrl-C on a terminal must reach the command once, and not also through its parent.
     */
    (void)setpgid(0, 0);
    (void)tcsetpgrp(STDIN_FILENO, getpgrp()); /* fails without a terminal */
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return 0;
}
