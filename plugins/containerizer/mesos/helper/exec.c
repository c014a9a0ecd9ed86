/* `muster-container exec` runs as up to three processes:
 *
 *   outer    waits for inner. It stays outside of the container's PID namespace, so it is
 *            a child of the agent, which can reap it.
 *   inner    ends the processes that the program leaves behind. It is their
 *            subreaper. A subreaper can adopt only orphans of its own PID namespace, so
 *            inner is in the container's namespaces. It is in none of the container's
 *            cgroups.
 *   program  is in the container's namespaces and cgroups.
 *
 * If the container has no PID namespace, outer and inner are the same process. They are
 * also one process for a program on the host, such as muster-image, which pulls images.
 * The agent's connection ends when both outer and inner have exited. Outer and inner
 * block all signals, as a supervisor does, because a signal to the whole container is not
 * meant for them.
 *
 * If the program's streams are a terminal, the program is the leader of the terminal's
 * session. The agent hangs the terminal up when the user disconnects, and the kernel does
 * so when the agent dies. The program and its descendants then get GRACE_S seconds to end
 * by themselves.
 *
 * A container with NAT_DOCKER must never see a process with more permissions than its
 * own. So there is no inner. A short-lived child of outer joins the container, confines
 * itself, and only then starts the program, as another child of outer. As under Docker,
 * the processes that the program leaves behind go on. */
#include "exec.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "channel.h"
#include "child.h"
#include "enter.h"
#include "fault.h"
#include "groups.h"
#include "inherited.h"
#include "kit/files.h"
#include "procs.h"
#include "spec.h"
#include "state_dir.h"

/* After a hang-up, an editor needs time to save its files, and a shell to save its
 * history. */
#define GRACE_S 1

struct exec {
    /* The program to run, decoded from the NAT_EXEC frame. Its cgroups are copied from
     * `record` below. */
    struct nat_spec spec;
    struct nat_spec record; /* the container's */
    struct nat_fault fault;
    int plugin_fd, signal_fd;
    /* A socket on which the child reports whether its exec succeeded. -1 after the
     * report. */
    int start_fd;
    const int *stdio;
    bool has_terminal;
    /* A timer that becomes readable when the grace period after a hang-up is over. -1: no
     * grace period is running. */
    int grace_fd;
    pid_t program;
    bool has_failed; /* the program could not be executed */
    bool has_ended;  /* the program's own process has been reaped */
    /* The agent has closed its half of the connection. */
    bool is_unwanted;
    struct nat_status status;
};

static bool has_docker_type(const struct exec *x)
{
    return (x->spec.flags & NAT_DOCKER) != 0;
}

/* ---- the child ---- */

/* Make the task's user the owner of the program's pipes or terminal. The agent's user has
 * created them, and the program must be able to open them again as /dev/stdout. */
static int take_stdio(const struct exec *x, struct nat_fault *fault)
{
    for (int i = 0; i < 3; i++) {
        struct stat st;
        bool is_pipe = fstat(x->stdio[i], &st) == 0 && S_ISFIFO(st.st_mode);
        /* Terminals keep their group, which is "tty" on most systems. */
        gid_t group = is_pipe ? x->spec.gid : (gid_t)-1;
        if ((is_pipe || x->has_terminal) && x->spec.has_user &&
            fchown(x->stdio[i], x->spec.uid, group) < 0) {
            return nat_fault_set(fault, errno, "hand over the streams");
        }
    }
    return 0;
}

static int place_stdio(const struct exec *x, struct nat_fault *fault)
{
    for (int i = 0; i < 3; i++) {
        if (dup2(x->stdio[i], i) < 0) {
            return nat_fault_set(fault, errno, "open the streams");
        }
    }
    return 0;
}

static _Noreturn void
child_main(const struct exec *x, pid_t parent, bool is_in_v2, int fault_fd)
{
    struct nat_fault fault = {0};
    if (take_stdio(x, &fault) < 0 || nat_child_prepare(&x->spec, is_in_v2, &fault) < 0 ||
        nat_child_die_with(parent, &fault) < 0 || place_stdio(x, &fault) < 0) {
        nat_child_fail(fault_fd, &fault);
    }
    /* This cannot fail, because a new process leads no process group. */
    (void)setsid();
    if (x->has_terminal && ioctl(STDIN_FILENO, TIOCSCTTY, 0) < 0) {
        (void)nat_fault_set(&fault, errno, "take the terminal");
        nat_child_fail(fault_fd, &fault);
    }
    if (nat_child_go(&x->spec, &fault) < 0) {
        nat_child_fail(fault_fd, &fault);
    }
    nat_child_exec(&x->spec, fault_fd);
}

static _Noreturn void docker_program_main(const struct exec *x, int fault_fd)
{
    struct nat_fault fault = {0};
    (void)setsid(); /* a new process leads no process group */
    if ((x->spec.flags & NAT_DETACH) == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    }
    if (x->has_terminal && ioctl(STDIN_FILENO, TIOCSCTTY, 0) < 0) {
        (void)nat_fault_set(&fault, errno, "take the terminal");
        nat_child_fail(fault_fd, &fault);
    }
    nat_child_exec(&x->spec, fault_fd);
}

static int discard_stdio(struct nat_fault *fault)
{
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    return null < 0 || dup2(null, 0) < 0 || dup2(null, 1) < 0 || dup2(null, 2) < 0
               ? nat_fault_set(fault, errno, "open '/dev/null'")
               : 0;
}

/* This process sends either a fault or the program's pid. */
static _Noreturn void enter_docker_main(const struct exec *x, bool is_in_v2, int fault_fd)
{
    struct nat_fault fault = {0};
    if (take_stdio(x, &fault) < 0 || place_stdio(x, &fault) < 0 ||
        ((x->spec.flags & NAT_DETACH) != 0 && discard_stdio(&fault) < 0) ||
        nat_child_prepare_docker(&x->spec, &x->record, is_in_v2, fault_fd, &fault) < 0) {
        nat_child_fail(fault_fd, &fault);
    }
    pid_t pid = (pid_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, NULL, NULL, NULL, NULL);
    if (pid == 0) {
        docker_program_main(x, fault_fd);
    }
    if (pid < 0) {
        (void)nat_fault_set(&fault, errno == ENOMEM ? ESRCH : errno,
                            "fork in the container");
        nat_child_fail(fault_fd, &fault);
    }
    (void)!write(fault_fd, &pid, sizeof(pid));
    _exit(0);
}

/* Wait for the end of enter_docker_main(), and for the program's exec. */
static int await_docker_start(struct exec *x)
{
    pid_t entering = x->program;
    x->program = 0;
    ssize_t n;
    do {
        union {
            pid_t pid;
            struct nat_fault fault;
        } word;
        n = recv(x->start_fd, &word, sizeof(word), 0);
        if (n == (ssize_t)sizeof(word.pid)) {
            x->program = word.pid;
        } else if (n == (ssize_t)sizeof(word.fault)) {
            x->fault = word.fault;
            x->has_failed = true;
        }
    } while (n > 0 || (n < 0 && errno == EINTR));
    close(x->start_fd);
    x->start_fd = -1;
    (void)waitpid(entering, NULL, 0);
    if (x->has_failed && x->program > 0) {
        (void)waitpid(x->program, NULL, 0);
    }
    if (x->program <= 0 && !x->has_failed) {
        return nat_fault_set(&x->fault, ESRCH, "the container is not running");
    }
    if ((x->spec.flags & NAT_DETACH) != 0) {
        x->has_ended = true;
        x->status = (struct nat_status){.has_status = true};
    }
    return x->has_failed ? -1 : 0;
}

/* ---- inner ---- */

static int start_program(struct exec *x)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0) {
        return nat_fault_set(&x->fault, errno, "socketpair");
    }
    pid_t parent = getpid();
    bool is_in_v2;
    int group_fd = nat_groups_open_v2(x->spec.cgroups, x->spec.cgroup_count);
    x->program = nat_fork_into(group_fd, &is_in_v2);
    if (x->program == 0 && has_docker_type(x)) {
        enter_docker_main(x, is_in_v2, fds[1]);
    } else if (x->program == 0) {
        child_main(x, parent, is_in_v2, fds[1]);
    }
    int err = errno;
    plug_close(group_fd);
    close(fds[1]);
    x->start_fd = fds[0];
    if (x->program < 0) {
        return nat_fault_set(&x->fault, err, "fork");
    }
    return has_docker_type(x) ? await_docker_start(x) : 0;
}

static void close_stdio(const struct exec *x)
{
    for (int i = 0; i < 3; i++) {
        close(x->stdio[i]);
    }
}

/* The agent needs the pid of a program on the host in order to measure the program's
 * progress. */
static void report_started(const struct exec *x)
{
    struct nat_out o = {0};
    nat_out_begin(&o, NAT_STARTED);
    nat_out_u64(&o, NAT_KEY_PID, (uint64_t)x->program);
    (void)nat_frame_send(x->plugin_fd, &o); /* fails if the agent is dead */
    nat_out_release(&o);
}

/* The program's process reports why it failed. An end of file means that the exec has
 * succeeded. */
static void on_start(struct exec *x)
{
    ssize_t n = recv(x->start_fd, &x->fault, sizeof(x->fault), 0);
    if (n < 0 && errno == EINTR) {
        return;
    }
    x->has_failed = n != 0;
    close(x->start_fd);
    x->start_fd = -1;
    if (!x->has_failed && (x->spec.flags & NAT_ON_HOST) != 0) {
        report_started(x);
    }
}

static void on_child(struct exec *x)
{
    struct signalfd_siginfo info;
    (void)!read(x->signal_fd, &info, sizeof(info)); /* may stand for many children */
    int status;
    pid_t pid;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
        if (pid == x->program) {
            x->has_ended = true;
            x->status = (struct nat_status){.has_status = true, .wait_status = status};
        }
    }
}

/* Kill all processes that the program has left. Orphans become our children, so nothing
 * is left when we have no child. */
static void end_all(void)
{
    pid_t pid = waitpid(-1, NULL, WNOHANG);
    while (pid >= 0 || errno == EINTR) {
        if (pid == 0) {
            nat_procs_signal_below(getpid(), SIGKILL);
            (void)waitpid(-1, NULL, 0);
        }
        pid = waitpid(-1, NULL, WNOHANG);
    }
}

/* Start the grace period, in which the program can exit by itself. Returns false if the
 * timer cannot be created. */
static bool begin_grace(struct exec *x)
{
    const struct itimerspec delay = {.it_value = {.tv_sec = GRACE_S}};
    x->grace_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    return x->grace_fd >= 0 && timerfd_settime(x->grace_fd, 0, &delay, NULL) == 0;
}

static void end_grace(struct exec *x)
{
    if (x->grace_fd >= 0) {
        close(x->grace_fd);
        x->grace_fd = -1;
    }
    nat_procs_signal_below(getpid(), SIGKILL);
    if (has_docker_type(x) && !x->has_ended) {
        /* The container's first process has adopted the program's orphans. */
        (void)kill(-x->program, SIGKILL);
    }
}

/* The agent has hung up: it does not want the program any more, or it is dead. */
static void on_plugin(struct exec *x)
{
    x->is_unwanted = true;
    if (!x->has_terminal || !begin_grace(x)) {
        end_grace(x);
    }
}

static void wait_for_end(struct exec *x)
{
    while (!x->has_ended || x->start_fd >= 0) {
        struct pollfd p[] = {
            {.fd = x->start_fd, .events = POLLIN},
            {.fd = x->signal_fd, .events = POLLIN},
            {.fd = x->is_unwanted ? -1 : x->plugin_fd, .events = POLLIN},
            {.fd = x->grace_fd, .events = POLLIN},
        };
        if (poll(p, sizeof(p) / sizeof(p[0]), -1) < 0) {
            continue; /* EINTR, after SIGSTOP and SIGCONT */
        }
        if (p[0].revents != 0) {
            /* Handle this event first, because the final report needs the reason of a
             * failed exec. */
            on_start(x);
        }
        if (p[1].revents != 0) {
            on_child(x);
        }
        if (p[2].revents != 0) {
            on_plugin(x);
        }
        if (p[3].revents != 0) {
            end_grace(x);
        }
    }
}

/* After a hang-up, the shell ends before the editor that it has started. Wait for the
 * remaining processes, too, but not longer than the grace period. */
static void wait_for_others(struct exec *x)
{
    while (x->grace_fd >= 0 && waitpid(-1, NULL, WNOHANG) >= 0) {
        struct pollfd p[] = {
            {.fd = x->signal_fd, .events = POLLIN},
            {.fd = x->grace_fd, .events = POLLIN},
        };
        if (poll(p, sizeof(p) / sizeof(p[0]), -1) > 0 && p[1].revents != 0) {
            end_grace(x);
        } else {
            on_child(x);
        }
    }
}

static void report(struct exec *x)
{
    struct nat_out o = {0};
    if (x->has_failed) {
        nat_out_fault(&o, NAT_FAILED, &x->fault);
    } else {
        nat_status_encode(&o, NAT_EXITED, &x->status);
    }
    (void)nat_frame_send(x->plugin_fd, &o); /* fails if the agent is dead */
    nat_out_release(&o);
}

static int run(struct exec *x)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    x->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    int rc = x->signal_fd < 0 || prctl(PR_SET_CHILD_SUBREAPER, !has_docker_type(x)) < 0
                 ? nat_fault_set(&x->fault, errno, "watch the program")
                 : start_program(x);
    if (!x->has_terminal) {
        /* Close our copies of the program's pipes, or the agent would not see the end of
         * the program's output. A terminal must stay open here, because a program may
         * close it and open it again as /dev/tty. */
        close_stdio(x);
    }
    if (rc < 0) {
        return rc;
    }
    wait_for_end(x);
    /* Report before end_all(), because a process that was left behind may hang in the
     * kernel. */
    report(x);
    if (!has_docker_type(x)) {
        wait_for_others(x);
        end_all();
    }
    return 0;
}

/* ---- outer ---- */

/* Join the container's namespaces and run the program there. */
static int enter_and_run(struct exec *x)
{
    bool must_fork = false;
    int rc = nat_enter_join(&x->record, &must_fork, &x->fault);
    if (rc < 0 || !must_fork) {
        return rc < 0 ? rc : run(x);
    }
    pid_t inner = fork();
    if (inner < 0) {
        /* The kernel answers ENOMEM if process 1 of the namespace has ended. */
        return errno == ENOMEM
                   ? nat_fault_set(&x->fault, ESRCH, "the container is not running")
                   : nat_fault_set(&x->fault, errno, "fork");
    }
    if (inner > 0) {
        close_stdio(x);
        while (waitpid(inner, NULL, 0) < 0 && errno == EINTR) {
        }
        /* Do not call exit(). In a build with sanitizers, the leak checker would start a
         * thread in the container's PID namespace, and this process would wait for it for
         * ever. */
        _exit(0);
    }
    return run(x);
}

static int serve(struct exec *x, const struct nat_frame *ask, char **record_buf)
{
    int rc = nat_spec_decode(ask, &x->spec, &x->fault);
    if (rc < 0) {
        return rc;
    }
    bool is_on_host = (x->spec.flags & NAT_ON_HOST) != 0;
    if ((x->spec.state_dir == NULL && !is_on_host) || x->spec.sandbox == NULL ||
        x->spec.program == NULL) {
        return nat_fault_set(&x->fault, EPROTO, "description of a program");
    }
    if (is_on_host) {
        return run(x);
    }
    nat_inherited_reset_shared();
    rc = nat_enter_find(x->spec.state_dir, has_docker_type(x) ? NAT_FIRST_NAME : "record",
                        record_buf, &x->record, &x->fault);
    if (rc < 0) {
        return rc;
    }
    memcpy(x->spec.cgroups, x->record.cgroups, sizeof(x->spec.cgroups));
    x->spec.cgroup_count = x->record.cgroup_count;
    x->spec.flags =
        (x->record.flags & (NAT_IMAGE | NAT_DOCKER)) | (x->spec.flags & NAT_DETACH);
    return has_docker_type(x) ? run(x) : enter_and_run(x);
}

int nat_exec(int plugin_fd, const int stdio[3])
{
    struct exec x = {.plugin_fd = plugin_fd,
                     .stdio = stdio,
                     .start_fd = -1,
                     .grace_fd = -1,
                     .has_terminal = isatty(stdio[0]) == 1};
    sigset_t all;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, NULL);
    char *ask_buf = NULL;
    char *record_buf = NULL;
    struct nat_frame ask;
    if (nat_frame_receive(plugin_fd, &ask_buf, &ask) < 0 || ask.type != NAT_EXEC) {
        /* The agent hung up before it sent the command. */
        return 1;
    }
    int rc = serve(&x, &ask, &record_buf);
    if (rc < 0) {
        x.has_failed = true;
        report(&x);
    }
    nat_spec_release(&x.record);
    nat_spec_release(&x.spec);
    free(record_buf);
    free(ask_buf);
    return rc < 0 ? 1 : 0;
}
