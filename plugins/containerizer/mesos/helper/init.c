#include "init.h"

#include <errno.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static size_t size_of_texts(char *const *texts)
{
    size_t size = 0;
    for (; *texts != NULL; texts++) {
        size += strlen(*texts) + 1;
    }
    return size;
}

static char *put_texts(char *at, char *const *texts)
{
    for (; *texts != NULL; texts++) {
        size_t size = strlen(*texts) + 1;
        memcpy(at, *texts, size);
        at += size;
    }
    return at;
}

/* Let /proc show the command's arguments and environment for this process, as it does
 * for docker-init. Cron jobs read their settings from /proc/1/environ. This needs no
 * capability, but a kernel with CONFIG_CHECKPOINT_RESTORE, as distributions build it. */
static void show_command(char *const *argv, char *const *envp)
{
    static const char own[] = "/sbin/docker-init\0--";
    size_t size = sizeof(own) + size_of_texts(argv) + size_of_texts(envp);
    char *args =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (args == MAP_FAILED) {
        return;
    }
    memcpy(args, own, sizeof(own));
    char *env = put_texts(args + sizeof(own), argv);
    const uintptr_t start = (uintptr_t)args, end = (uintptr_t)put_texts(env, envp);
    const uintptr_t heap = (uintptr_t)sbrk(0);
    /* The call sets all bounds at once. Those of code, data and stack are only shown. */
    const struct prctl_mm_map map = {.start_code = start,
                                     .end_code = end,
                                     .start_data = end,
                                     .end_data = end,
                                     .start_brk = heap,
                                     .brk = heap,
                                     .start_stack = start,
                                     .arg_start = start,
                                     .arg_end = (uintptr_t)env,
                                     .env_start = (uintptr_t)env,
                                     .env_end = end,
                                     .exe_fd = UINT32_MAX};
    (void)prctl(PR_SET_MM, PR_SET_MM_MAP, &map, sizeof(map), 0UL);
}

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

int nat_init_fork(const struct nat_spec *spec, int fault_fd, struct nat_fault *fault)
{
    sigset_t all, before;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    /* The stop plan knows this name. In the host's PID namespace, this process is not
     * process 1, and must ask for the orphans. */
    (void)prctl(PR_SET_NAME, "docker-init");
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    show_command(spec->argv, spec->envp);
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
