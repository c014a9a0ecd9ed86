/* See child.h. */
#include "program/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <muster/error.h>

#include "base/check.h"
#include "kit/files.h"

enum { READS_PER_POLL = 64, CANNOT_RUN = 127 };

static _Noreturn void become_child(const char *const *argv, int output_fd)
{
    char *const *words;
    sigset_t none;
    memcpy(&words, &argv, sizeof(words)); /* execv() changes no argument */
    (void)sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL);
    if (setpgid(0, 0) == 0 && dup2(output_fd, STDOUT_FILENO) >= 0 &&
        dup2(output_fd, STDERR_FILENO) >= 0) {
        (void)execv(words[0], words);
    }
    (void)dprintf(output_fd, "%s: %s\n", argv[0], mu_strerror(-errno));
    _exit(CANNOT_RUN);
}

bool flo_child_start(struct flo_child *c, const char *const *argv, int farewell)
{
    MU_PRE(c->pid == 0);
    int ends[2] = {-1, -1};
    pid_t parent = getpid(), pid = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (pid == 0) {
        if (prctl(PR_SET_PDEATHSIG, farewell) < 0 || getppid() != parent) {
            _exit(CANNOT_RUN);
        }
        become_child(argv, ends[1]);
    }
    *c = (struct flo_child){.pid = pid > 0 ? pid : 0, .output_fd = ends[0]};
    if (pid < 0) {
        FLO_PRINT(c->line, "%s", mu_strerror(-errno));
        plug_close(ends[0]);
    } else {
        (void)setpgid(pid, pid); /* the child may have been first */
        (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    }
    plug_close(ends[1]);
    return pid > 0;
}

static void take_byte(struct flo_child *c, char byte)
{
    if (byte == '\n' || byte == '\r') {
        c->has_line_ended = true;
        return;
    }
    size_t len = c->has_line_ended ? 0 : strlen(c->line);
    c->has_line_ended = false;
    if (len + 1 < sizeof(c->line)) {
        c->line[len] = byte;
        c->line[len + 1] = '\0';
    }
}

bool flo_child_poll(struct flo_child *c)
{
    if (c->pid == 0) {
        return false;
    }
    /* The process stays a zombie, so that no other one gets the id of its group. */
    siginfo_t info = {0};
    (void)waitid(P_PID, (id_t)c->pid, &info, WEXITED | WNOHANG | WNOWAIT);
    char piece[1024];
    ssize_t len = 1;
    for (int round = 0; round < READS_PER_POLL && len > 0; round++) {
        len = read(c->output_fd, piece, sizeof(piece));
        for (ssize_t i = 0; i < len; i++) {
            take_byte(c, piece[i]);
        }
    }
    if (info.si_pid != 0) {
        flo_child_kill(c);
    }
    return c->pid == 0;
}

void flo_child_signal(const struct flo_child *c, int number)
{
    if (c->pid != 0) {
        (void)kill(c->pid, number); /* it may just have ended */
    }
}

void flo_child_kill(struct flo_child *c)
{
    if (c->pid != 0) {
        (void)kill(-c->pid, SIGKILL); /* all may have ended */
        flo_child_signal(c, SIGKILL);
        (void)TEMP_FAILURE_RETRY(waitpid(c->pid, &c->status, 0));
        plug_close(c->output_fd);
        c->pid = 0;
    }
}
