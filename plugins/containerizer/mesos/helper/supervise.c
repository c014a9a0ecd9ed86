/* The life of a supervisor:
 *
 *   1. Receive the launch request (NAT_SPEC) from the plugin.
 *   2. Create the cgroups and start the command.
 *   3. Wait for the command's end, an OOM, or commands of a plugin. Meanwhile, copy the
 *      output into the sandbox (outputs.h).
 *   4. Kill the processes that are left, write the status, report it to the connected
 *      plugins, and end.
 *
 * If possible, the supervisor is the first process of new PID and mount namespaces. In
 * that case, only a SIGKILL from the host can end the supervisor, and the kernel then
 * kills all other processes of the namespace. The supervisor is outside the container's
 * memory cgroup, so an OOM in the container never kills it. It has one thread and blocks
 * all signals, so that signals to the agent's process group or session do not affect
 * it.
 *
 * The command of an image is process 1 of another PID namespace, which is nested in the
 * supervisor's. Programs such as s6-overlay and tini need that, as they have it under
 * Docker. */
#include "supervise.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "channel.h"
#include "containers/output_times.h"
#include "devices.h"
#include "enter.h"
#include "fault.h"
#include "groups.h"
#include "inside.h"
#include "kit/files.h"
#include "mounts.h"
#include "namespaces.h"
#include "network.h"
#include "outputs.h"
#include "procs.h"
#include "resolv_conf.h"
#include "root.h"
#include "siblings.h"
#include "spec.h"
#include "state_dir.h"
#include "stopping.h"
#include "task.h"
#include "volumes.h"

/* rmdir of a cgroup may fail with EBUSY for a moment after its last process was
 * reaped. */
#define REMOVE_TRIES 50

struct supervisor {
    struct nat_spec spec;
    struct nat_channel channel;
    struct nat_out out;
    struct nat_status status;
    struct nat_fault fault;
    struct nat_outputs outputs;
    struct nat_terminal terminal;
    struct nat_resolv_conf resolv_conf;
    struct nat_stopping stopping;
    uint64_t search_ms; /* when `stopping` searches again, in the grace period */
    uint64_t latest_ms; /* when the command is killed for its time limit; 0: never */
    int state_fd, signal_fd;
    struct nat_oom_watch oom;
    int lock_fd;           /* see start() */
    bool has_foreign_proc; /* /proc shows another PID namespace */
    /* A socket on which the child reports whether its exec succeeded. -1 after the
     * report. */
    int start_fd;
    int stdin_fd; /* for the command of a container with NAT_DOCKER */
    pid_t self;   /* our pid on the host */
    pid_t task;
    char boot[NAT_BOOT_ID_SIZE];
    bool is_nested;  /* the command is process 1 of a PID namespace below ours */
    bool is_running; /* the command has started */
    bool has_failed; /* the command could not be executed */
    bool has_ended;  /* the command's own process has been reaped */
    bool is_empty;   /* no process is left */
    /* A stop signal was sent. So wait until the last process has exited, or until
     * NAT_DESTROY arrives. See is_over(). */
    bool is_in_grace_period;
    /* A signal that arrived before the command was executed. 0: none. */
    int pending_signal;
};

static bool in_namespaces(const struct supervisor *s)
{
    return (s->spec.flags & NAT_NAMESPACES) != 0;
}

static bool has_image(const struct supervisor *s)
{
    return (s->spec.flags & NAT_IMAGE) != 0;
}

static bool is_docker(const struct supervisor *s)
{
    return (s->spec.flags & NAT_DOCKER) != 0;
}

static void send_fault(struct supervisor *s, enum nat_frame_type type)
{
    nat_out_fault(&s->out, type, &s->fault);
    if (type == NAT_FAILED) {
        nat_out_u64(&s->out, NAT_KEY_STATUS_LEFTOVER, s->status.leftover);
    }
    nat_channel_send(&s->channel, &s->out);
}

static void put_started(struct supervisor *s)
{
    nat_out_begin(&s->out, NAT_STARTED);
    nat_out_u64(&s->out, NAT_KEY_PID, (uint64_t)s->self);
}

/* Send a signal to every process of the container, once each. For the first process of a
 * PID namespace, kill(-1) does exactly that, without a race. Without a namespace, SIGKILL
 * goes to the processes of the first cgroup. With v2, one write to cgroup.kill reaches
 * all these processes, even those that are forked meanwhile. */
static void signal_all(struct supervisor *s, int signal_number)
{
    if (in_namespaces(s)) {
        (void)kill(-1, signal_number);
    } else if (signal_number != SIGKILL || s->spec.cgroup_count == 0 ||
               nat_groups_signal(s->spec.cgroups, 1, signal_number) == 0) {
        nat_procs_signal_below(getpid(), signal_number);
    }
    if (signal_number == SIGKILL) {
        nat_groups_thaw(s->spec.cgroups, s->spec.cgroup_count);
    }
}

static void kill_all(struct supervisor *s)
{
    s->is_in_grace_period = false;
    signal_all(s, SIGKILL);
}

/* Only these signals mean that the program must stop. Others have other meanings, such as
 * "read your files again". */
static bool is_stop_signal(int signal_number)
{
    return signal_number == SIGTERM || signal_number == SIGINT ||
           signal_number == SIGQUIT;
}

static void pass_on(struct supervisor *s, int signal_number)
{
    bool is_stop = is_stop_signal(signal_number);
    if (signal_number == SIGTERM && s->spec.stop_signal != 0) {
        /* The agent sends SIGTERM to stop a task. As with `docker stop`, the image may
         * name another signal for that. */
        signal_number = s->spec.stop_signal;
    }
    if (is_docker(s) && signal_number != SIGKILL &&
        (!is_stop || (s->spec.flags & NAT_SIGNALS_FIRST) != 0)) {
        /* The kernel ends a nested namespace with its first process. */
        s->is_in_grace_period |= is_stop && s->is_nested;
        s->search_ms = is_stop ? UINT64_MAX : s->search_ms;
        if (!s->has_ended) {
            (void)kill(s->task, signal_number);
        }
        return;
    }
    if (!is_stop || signal_number == SIGKILL) {
        signal_all(s, signal_number);
        return;
    }
    s->is_in_grace_period = true;
    s->search_ms = 0;
    nat_stopping_begin(&s->stopping, signal_number, s->task, s->is_nested);
}

/* Deliver the stop signal to the processes whose turn has come. Returns the milliseconds
 * until the next search, or -1 for never. */
static int go_on_stopping(struct supervisor *s, uint64_t now_ms)
{
    if (!s->is_in_grace_period || s->search_ms == UINT64_MAX) {
        return -1;
    }
    if (now_ms >= s->search_ms) {
        bool is_first = !s->stopping.has_searched;
        int pause_ms = s->has_foreign_proc ? -1 : nat_stopping_search(&s->stopping);
        if (pause_ms < 0 && is_first) {
            /* Without /proc, no process can be chosen. */
            signal_all(s, s->stopping.stop.signal_number);
            s->search_ms = UINT64_MAX;
            return -1;
        }
        s->search_ms = now_ms + (uint64_t)(pause_ms < 0 ? PLUG_STOP_FIRST_MS : pause_ms);
    }
    return (int)(s->search_ms - now_ms);
}

/* Kill all processes that are left. A process that loses its parent becomes our child,
 * because we are the first process of the namespace or a subreaper. So nothing is left
 * when we have no child. */
static void end_all(struct supervisor *s)
{
    pid_t pid = waitpid(-1, NULL, WNOHANG);
    while (pid >= 0 || errno == EINTR) {
        if (pid == 0) {
            signal_all(s, SIGKILL);
            (void)waitpid(-1, NULL, 0);
        }
        pid = waitpid(-1, NULL, WNOHANG);
    }
}

static bool remove_groups(const struct supervisor *s)
{
    const struct nat_spec *spec = &s->spec;
    for (int i = 0; i < REMOVE_TRIES; i++) {
        if (nat_groups_remove(spec->cgroups, spec->cgroup_count)) {
            return true;
        }
        (void)nat_groups_signal(spec->cgroups, spec->cgroup_count, SIGKILL);
        (void)poll(NULL, 0, 1); /* v1 has no event for an empty group */
    }
    return false;
}

static int write_record(struct supervisor *s, uint64_t start_ticks)
{
    int rc =
        nat_state_write_record(s->state_fd, "record", &s->spec, s->self, start_ticks);
    return rc < 0 ? nat_fault_set(&s->fault, -rc, "write '%s/record'", s->spec.state_dir)
                  : 0;
}

static _Noreturn void finish_failed(struct supervisor *s)
{
    end_all(s);
    s->status.leftover = !remove_groups(s);
    s->spec.flags &= ~(uint32_t)NAT_FORKED; /* the command has never run */
    if (s->state_fd >= 0 && !s->status.leftover) {
        (void)unlinkat(s->state_fd, "record", 0);
    } else if (s->state_fd >= 0) {
        (void)nat_state_write_record(s->state_fd, "record", &s->spec, s->self,
                                     0); /* best effort */
    }
    send_fault(s, NAT_FAILED);
    _exit(1);
}

static _Noreturn void finish(struct supervisor *s)
{
    if (s->has_failed) {
        finish_failed(s);
    }
    end_all(s);
    nat_outputs_finish(&s->outputs);
    /* A command that was stopped at its limit has not succeeded. */
    if (s->status.is_overdue && s->status.wait_status == 0) {
        s->status.wait_status = W_EXITCODE(0, SIGTERM);
    }
    /* The command may have ended before poll() reported the OOM. */
    s->status.oom |= nat_oom_is_at_limit(&s->spec, &s->oom);
    /* A container with NAT_DOCKER may have survived that, and then succeeded. */
    s->status.oom &= !is_docker(s) || (s->status.wait_status != 0 && !s->status.asked);
    s->status.is_host_oom = !s->status.oom && !s->status.asked &&
                            s->status.wait_status != 0 && nat_oom_kills(&s->spec) > 0;
    s->status.mem_limit_bytes = nat_memory_limit_bytes(&s->spec);
    s->status.mem_max_bytes = nat_memory_max_bytes(&s->spec);
    s->status.leftover = !remove_groups(s);
    /* Write the status before reporting it. If no agent is connected now, a later one
     * reads the file. */
    int rc = nat_state_write_status(s->state_fd, &s->status);
    if (rc < 0) {
        (void)nat_fault_set(&s->fault, -rc, "write the exit status");
        send_fault(s, NAT_WARNING);
    }
    nat_status_encode(&s->out, NAT_EXITED, &s->status);
    nat_channel_send(&s->channel, &s->out);
    _exit(0);
}

static void on_start(struct supervisor *s)
{
    int rc;
    do { /* the child has closed its end, so this does not wait */
        rc = nat_task_fault(s->start_fd, &s->outputs, &s->fault);
    } while (rc > 0);
    close(s->start_fd);
    s->start_fd = -1;
    if (rc < 0) {
        s->has_failed = true; /* the child ends by itself */
        return;
    }
    s->is_running = true;
    s->latest_ms = s->spec.timeout_ms > 0 ? nat_now_ms() + s->spec.timeout_ms : 0;
    put_started(s);
    nat_channel_send(&s->channel, &s->out);
    if (s->pending_signal != 0) {
        pass_on(s, s->pending_signal);
    }
}

static void on_child(struct supervisor *s)
{
    struct signalfd_siginfo info;
    /* One SIGCHLD can mean the end of many children, so reap all of them. */
    (void)!read(s->signal_fd, &info, sizeof(info));
    int status;
    pid_t pid;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
        if (pid == s->task) {
            s->has_ended = true;
            s->status.has_status = true;
            /* Report the signal that the SIGKILL stood for. */
            bool is_stand_in = s->stopping.has_killed && WIFSIGNALED(status);
            s->status.wait_status =
                is_stand_in ? W_EXITCODE(0, s->stopping.stop.signal_number) : status;
        }
    }
    s->is_empty = pid < 0 && errno == ECHILD;
    if (s->has_ended && s->search_ms != UINT64_MAX) {
        /* The ended process may have left children, which no handler stops any more. */
        s->search_ms = 0;
    }
}

/* A container ends with its command, and the processes that the command leaves behind are
 * killed at once. After a stop signal that would be wrong: the shell of `sh -c program`
 * dies of SIGTERM before the program below it has finished its work. So in that case, the
 * container ends with its last process. The agent measures the grace period, and sends
 * NAT_DESTROY when it is over. */
static bool is_over(const struct supervisor *s)
{
    return s->start_fd < 0 && s->has_ended && (s->is_empty || !s->is_in_grace_period);
}

/* When the container is out of memory, the kernel kills one of its processes. The others
 * can rarely work without it. So kill the whole container. Docker leaves that to the
 * container's first process. */
static void on_oom(struct supervisor *s)
{
    s->status.oom |= nat_oom_is_at_limit(&s->spec, &s->oom);
    if (!is_docker(s) && (s->status.oom || nat_oom_kills(&s->spec) > 0)) {
        kill_all(s);
    }
}

static void on_command(struct supervisor *s, uint8_t type, int signal_number)
{
    if (type == NAT_DESTROY) {
        s->status.asked = true;
        kill_all(s);
    } else if (type == NAT_KILL && signal_number > 0 && signal_number < NSIG) {
        s->status.asked = true;
        if (s->is_running) {
            pass_on(s, signal_number);
        } else {
            s->pending_signal = signal_number;
        }
    }
}

static void on_client(struct supervisor *s, struct nat_client *client)
{
    bool is_there = nat_client_fill(client);
    uint8_t type;
    int number;
    while (is_there && nat_client_command(client, &type, &number)) {
        if (type == NAT_ATTACH) {
            nat_terminal_attach(&s->terminal, client, &s->out);
        } else if (type == NAT_RESIZE) {
            nat_terminal_resize(&s->terminal, (uint32_t)number);
        } else {
            on_command(s, type, number);
        }
    }
    bool is_alone = nat_channel_count(&s->channel) == 0;
    if (is_alone && (s->spec.flags & NAT_EPHEMERAL) != 0) {
        /* The agent is gone and had no work_dir, so no later agent could find this
         * container. */
        on_command(s, NAT_DESTROY, 0);
    }
}

static void on_accept(struct supervisor *s)
{
    struct nat_client *client = nat_channel_accept(&s->channel);
    if (client != NULL && s->is_running) {
        /* A restarted agent waits for this frame. See NAT_IS_ADOPTING. */
        put_started(s);
        nat_client_send(client, &s->out);
    }
}

enum {
    POLL_START,
    POLL_CHILD,
    POLL_OOM,
    POLL_LISTEN,
    POLL_MOUNTS,
    POLL_TERMINAL,
    POLL_OUTPUTS = POLL_TERMINAL + 2,
    POLL_CLIENTS = POLL_OUTPUTS + NAT_OUTPUTS
};

/* Returns the milliseconds until the time limit, or -1 for never. An agent that is
 * stopping the task measures the grace period itself, as long as it is connected. But
 * nothing prolongs a limit that has a grace period of its own, because the scheduler
 * relies on its end, and a connected agent may be frozen. */
static int enforce_time_limit(struct supervisor *s, uint64_t now_ms)
{
    bool has_grace = s->spec.grace_ms > 0;
    if (s->latest_ms == 0 ||
        (!has_grace && s->is_in_grace_period && nat_channel_count(&s->channel) > 0)) {
        return -1;
    }
    if (now_ms >= s->latest_ms && has_grace && !s->status.is_overdue) {
        s->status.is_overdue = true;
        s->latest_ms += s->spec.grace_ms;
        if (!s->is_in_grace_period) {
            pass_on(s, SIGTERM);
        }
    }
    if (now_ms < s->latest_ms) {
        return s->latest_ms - now_ms < INT_MAX ? (int)(s->latest_ms - now_ms) : INT_MAX;
    }
    s->latest_ms = 0;
    s->status.is_overdue = true;
    kill_all(s);
    return -1;
}

static int shorter_wait_ms(int a_ms, int b_ms)
{
    return a_ms < 0 || (b_ms >= 0 && b_ms < a_ms) ? b_ms : a_ms;
}

/* Do the work that is due. Returns the milliseconds until more is due, or -1 for never.
 */
static int on_time(struct supervisor *s)
{
    uint64_t now_ms = nat_now_ms();
    int limit_ms = enforce_time_limit(s, now_ms);
    int stop_ms = go_on_stopping(s, now_ms);
    int check_ms = nat_outputs_check(&s->outputs, now_ms);
    return shorter_wait_ms(limit_ms, shorter_wait_ms(stop_ms, check_ms));
}

static void on_ready(struct supervisor *s, const struct pollfd *p)
{
    struct nat_client *clients = s->channel.clients;
    if (p[POLL_START].revents != 0) {
        /* Handle this event first, because the final report needs the reason of a
         * failed exec. */
        on_start(s);
    }
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        if (p[POLL_OUTPUTS + i].revents != 0) {
            (void)nat_outputs_copy(&s->outputs, i);
        }
    }
    if (p[POLL_CHILD].revents != 0) {
        on_child(s);
    }
    if (p[POLL_OOM].revents != 0) {
        on_oom(s);
    }
    for (size_t i = 0; i < NAT_CLIENTS_MAX; i++) {
        if (p[POLL_CLIENTS + i].revents != 0 && clients[i].fd >= 0) {
            on_client(s, &clients[i]);
        }
    }
    /* The input comes after the clients, so that it finds the size that was sent before
     * it. */
    nat_terminal_on_ready(&s->terminal, &p[POLL_TERMINAL]);
    if (p[POLL_LISTEN].revents != 0) {
        /* Accept last, because accepting may move the clients in the array. */
        on_accept(s);
    }
}

static _Noreturn void wait_for_events(struct supervisor *s)
{
    while (!is_over(s)) {
        int timeout_ms = on_time(s);
        struct pollfd p[POLL_CLIENTS + NAT_CLIENTS_MAX] = {
            /* Wake up when the child closes its end, and not for each of its messages. */
            [POLL_START] = {.fd = s->start_fd, .events = 0},
            [POLL_CHILD] = {.fd = s->signal_fd, .events = POLLIN},
            [POLL_OOM] = {.fd = s->oom.fd, .events = nat_oom_poll_events(&s->spec)},
            [POLL_LISTEN] = {.fd = s->channel.listen_fd, .events = POLLIN},
        };
        struct nat_client *clients = s->channel.clients;
        for (size_t i = 0; i < NAT_CLIENTS_MAX; i++) {
            p[POLL_CLIENTS + i] = (struct pollfd){.fd = clients[i].fd, .events = POLLIN};
        }
        for (int i = 0; i < NAT_OUTPUTS; i++) {
            p[POLL_OUTPUTS + i] = nat_outputs_poll(&s->outputs, i);
        }
        nat_terminal_poll(&s->terminal, &p[POLL_TERMINAL]);
        nat_resolv_conf_poll(&s->resolv_conf, &p[POLL_MOUNTS], &timeout_ms);
        if (poll(p, POLL_CLIENTS + NAT_CLIENTS_MAX, timeout_ms) < 0) {
            continue; /* EINTR, after SIGSTOP and SIGCONT */
        }
        nat_resolv_conf_on_ready(&s->resolv_conf, &s->spec, &p[POLL_MOUNTS]);
        on_ready(s, p);
    }
    finish(s);
}

/* Find our pid on the host. Until the new /proc is mounted, /proc/self still shows it. */
static int learn_own_pid(struct supervisor *s, uint64_t *out_start)
{
    char text[24];
    ssize_t n = readlink("/proc/self", text, sizeof(text) - 1);
    if (n <= 0) {
        return nat_fault_set(&s->fault, errno, "read '/proc/self'");
    }
    text[n] = '\0';
    const char *p = text;
    s->self = (pid_t)plug_scan_u64(&p);
    struct nat_proc own;
    int rc = nat_proc_read(s->self, &own);
    if (rc < 0) {
        return nat_fault_set(&s->fault, -rc, "read '/proc/self/stat'");
    }
    *out_start = own.start;
    return 0;
}

/* Create the root directory of a container with an image, and all that it contains. */
static int make_root(struct supervisor *s)
{
    const char *workdir = s->spec.workdir;
    int root = nat_root_make(&s->spec, &s->fault);
    if (root < 0) {
        return root;
    }
    int rc = nat_volumes_make(&s->spec, root, &s->fault);
    if (rc == 0 && workdir != NULL) {
        /* As in Docker, the image may name a directory that it does not have. */
        int fd = nat_inside_make(root, workdir, true);
        rc = fd < 0
                 ? nat_fault_set(&s->fault, errno, "make working directory '%s'", workdir)
                 : close(fd);
    }
    if (rc == 0) {
        nat_root_add_directories(&s->spec, root);
    }
    if (rc == 0 && (s->spec.flags & NAT_READ_ONLY) != 0) {
        rc = nat_mounts_seal_root(root, &s->fault);
    }
    close(root);
    return rc;
}

/* In the command's process: leave the record by which other programs find it (exec.c),
 * and replace the connection to the plugin on descriptor 0. */
static int become_first(struct supervisor *s)
{
    uint64_t start_ticks = 0;
    int rc = learn_own_pid(s, &start_ticks);
    if (rc < 0) {
        return rc;
    }
    rc = nat_state_write_record(s->state_fd, NAT_FIRST_NAME, &s->spec, s->self,
                                start_ticks);
    if (rc == 0 && dup2(s->stdin_fd, STDIN_FILENO) < 0) {
        rc = -errno;
    }
    return rc < 0 ? nat_fault_set(&s->fault, -rc, "set up the first process") : 0;
}

/* This runs in the command's process. A new /proc shows the PID namespace of the process
 * that mounts it. Programs beside the command need the same /proc (exec.c), so it also
 * replaces the supervisor's. */
static int furnish_image(void *arg, struct nat_fault *fault)
{
    struct supervisor *s = arg;
    if (!has_image(s)) {
        return 0;
    }
    int rc = is_docker(s) ? become_first(s) : 0;
    rc = rc < 0 ? rc : make_root(s);
    plug_close(s->lock_fd);
    *fault = s->fault;
    return rc < 0 || !in_namespaces(s) ? rc : nat_mounts_proc(fault);
}

static int make_mounts(struct supervisor *s)
{
    if ((s->spec.flags & NAT_OWN_MOUNTS) != 0) {
        if (unshare(CLONE_NEWNS) < 0) {
            return nat_fault_set(&s->fault, errno, "make a mount namespace");
        }
    } else if (!in_namespaces(s)) {
        /* Without a mount namespace, new mounts would appear on the host. */
        if (has_image(s) || s->spec.network_dir != NULL) {
            return nat_fault_set(&s->fault, 0,
                                 "images and networks need PID and mount namespaces, "
                                 "which the agent may not make here");
        }
        nat_volumes_admit_user(&s->spec);
        return nat_volumes_make(&s->spec, -1, &s->fault);
    }
    int rc = nat_network_enter(&s->spec, &s->fault);
    if (rc == 0) {
        rc = nat_mounts_make_slave(&s->fault);
    }
    if (rc == 0 && !has_image(s)) {
        rc = nat_mounts_open_sandbox(&s->spec, &s->fault);
    }
    if (rc == 0) {
        /* Mount the network's files in /etc before the volumes, so that a volume can
         * replace these files. */
        rc = nat_network_cover(&s->spec, &s->fault);
    }
    if (rc == 0) {
        rc = nat_ipc_make(&s->spec, &s->fault);
    }
    if (rc == 0 && is_docker(s)) {
        rc = nat_namespaces_finish(&s->spec, &s->fault);
    }
    if (rc == 0) {
        rc = nat_volumes_make(&s->spec, -1, &s->fault);
    }
    if (rc == 0 && !has_image(s) && in_namespaces(s) && nat_mounts_proc(&s->fault) < 0) {
        /* An agent that itself runs in a container may not be allowed to mount /proc. */
        s->has_foreign_proc = true;
        send_fault(s, NAT_WARNING);
    }
    return rc;
}

static int open_signals(struct supervisor *s)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    s->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return s->signal_fd < 0 ? nat_fault_set(&s->fault, errno, "signalfd") : 0;
}

/* For NAT_DOCKER: choose the command's stdin, and connect a client to the output. */
static int connect_streams(struct supervisor *s)
{
    int fds[2];
    if ((s->spec.flags & NAT_CLIENT) != 0 && s->spec.window != 0) {
        /* The three descriptors are the same socket. */
        s->terminal.client_fd = NAT_CLIENT_FD + 1;
        close(NAT_CLIENT_FD + 2);
        (void)fcntl(s->terminal.client_fd, F_SETFL, O_NONBLOCK); /* it is valid */
        s->stdin_fd = NAT_CLIENT_FD;
    } else if ((s->spec.flags & NAT_CLIENT) != 0) {
        s->stdin_fd = NAT_CLIENT_FD;
        for (int i = 0; i < NAT_OUTPUTS; i++) {
            s->outputs.v[i].client_fd = NAT_CLIENT_FD + 1 + i;
        }
    } else if ((s->spec.flags & NAT_OPEN_STDIN) != 0) {
        /* The end for writing stays open until the supervisor exits. */
        s->stdin_fd = pipe2(fds, O_CLOEXEC) == 0 ? fds[0] : -1;
    } else {
        return (s->stdin_fd = open("/dev/null", O_RDONLY | O_CLOEXEC)) < 0 ? -errno : 0;
    }
    /* The command must be able to open /dev/stdin, as in nat_outputs_open(). */
    return s->stdin_fd < 0 || fchmod(s->stdin_fd, 0666) < 0 ? -errno : 0;
}

static int open_docker_streams(struct supervisor *s, int times_folder)
{
    if ((s->spec.window != 0 &&
         nat_terminal_open(&s->terminal, &s->spec, &s->fault) < 0) ||
        nat_outputs_open(&s->outputs, &s->terminal, &s->spec, times_folder, &s->fault) <
            0 ||
        nat_outputs_open_files(&s->outputs, &s->spec, &s->fault) < 0) {
        return -1;
    }
    int rc = connect_streams(s);
    return rc < 0 ? nat_fault_set(&s->fault, -rc, "open the command's stdin") : 0;
}

/* Create everything that the command needs. The record is written before the fork, so
 * that a later clean-up can tell that the command may have run. */
static int set_up(struct supervisor *s)
{
    uint64_t start_ticks = 0;
    /* The mounts may hide this directory. */
    int times_folder = plug_times_open_folder(s->spec.sandbox);
    int rc = learn_own_pid(s, &start_ticks);
    if (rc == 0) {
        rc = open_signals(s);
    }
    if (rc == 0 && s->spec.window != 0 && !is_docker(s)) {
        rc = nat_terminal_open(&s->terminal, &s->spec, &s->fault);
    }
    if (rc == 0) {
        rc = make_mounts(s);
    }
    if (rc == 0 && nat_resolv_conf_cover(&s->resolv_conf, &s->spec, &s->fault) < 0) {
        send_fault(s, NAT_WARNING);
    }
    if (rc == 0 && is_docker(s)) {
        rc = open_docker_streams(s, times_folder);
    } else if (rc == 0) {
        rc = nat_outputs_open(&s->outputs, &s->terminal, &s->spec, times_folder,
                              &s->fault);
    }
    if (rc < 0) {
        return rc;
    }
    s->oom = nat_oom_open(&s->spec);
    s->spec.flags |= NAT_FORKED;
    return write_record(s, start_ticks);
}

static int start(struct supervisor *s)
{
    /* The next container of the task group finds this container by its record
     * (siblings.h). So hold the lock until the record and the root directory exist.
     * The child shares the lock, and holds it until furnish_image() is done. */
    s->lock_fd = nat_siblings_lock(&s->spec);
    s->is_nested = has_image(s) && in_namespaces(s) && nat_enter_finds_nested();
    int rc = set_up(s);
    if (rc == 0 && s->is_nested && unshare(CLONE_NEWPID) < 0) {
        rc = nat_fault_set(&s->fault, errno, "make the PID namespace of the command");
    }
    if (rc == 0) {
        s->task = nat_task_fork(&s->spec, furnish_image, s, &s->start_fd, &s->fault);
        rc = s->task < 0 ? -1 : 0;
    }
    plug_close(s->stdin_fd);
    plug_close(s->lock_fd);
    return rc;
}

static int prepare(struct supervisor *s)
{
    s->state_fd = open(s->spec.state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->state_fd < 0) {
        return nat_fault_set(&s->fault, errno, "open '%s'", s->spec.state_dir);
    }
    (void)setsid(); /* fails only if we lead a session already */
    /* Read the id as the agent sees it, before the container's /proc is mounted. A host
     * that is a container itself covers the kernel's id with one of its own. */
    nat_boot_id(s->boot);
    s->spec.boot = s->boot;
    /* From here on, a clean-up finds the cgroups, even if this process is killed. */
    int rc = write_record(s, 0);
    if (rc == 0) {
        rc = nat_groups_make(&s->spec, &s->fault);
    }
    if (rc < 0) {
        /* Do not remove the groups. We have no groups at this point, so an existing group
         * belongs to another container. */
        s->spec.cgroup_count = 0;
        return rc;
    }
    if (is_docker(s) && nat_devices_restrict(&s->spec, &s->fault) < 0) {
        return -1;
    }
    bool is_in_v2 = (s->spec.flags & NAT_IN_V2) != 0;
    if (nat_groups_leave(&s->spec, false, &s->fault) < 0 ||
        (!is_in_v2 && nat_groups_leave(&s->spec, true, &s->fault) < 0)) {
        send_fault(s, NAT_WARNING);
    }
    return 0;
}

_Noreturn void nat_supervise(int plugin_fd, int listen_fd)
{
    struct supervisor s = {.state_fd = -1,
                           .signal_fd = -1,
                           .oom = {.fd = -1, .parent_fd = -1},
                           .start_fd = -1,
                           .stdin_fd = -1,
                           .terminal = {.fd = -1, .client_fd = -1}};
    sigset_t all;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, NULL);
    nat_channel_init(&s.channel, plugin_fd, listen_fd);
    char *buf = NULL;
    struct nat_frame frame;
    if (nat_frame_receive(plugin_fd, &buf, &frame) < 0 || frame.type != NAT_SPEC) {
        /* The agent died or cancelled the launch before it sent the command. The
         * supervisor has created nothing yet. */
        _exit(1);
    }
    if (nat_spec_decode(&frame, &s.spec, &s.fault) < 0 || prepare(&s) < 0) {
        s.has_failed = true;
        finish(&s);
    }
    if (!in_namespaces(&s) && prctl(PR_SET_CHILD_SUBREAPER, 1) < 0) {
        (void)nat_fault_set(&s.fault, errno, "become the container's subreaper");
        send_fault(&s, NAT_WARNING);
    }
    if (start(&s) < 0) {
        s.has_failed = true;
        finish(&s);
    }
    wait_for_events(&s);
}
