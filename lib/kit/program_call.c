/* See program_call.h. */
#include "kit/program_call.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "os/beyond_posix.h"

enum { WATCH_MS = 50, REAP_TRIES = 100, REAP_MS = 10, CALL_LINE_MAX = 64 << 20 };
enum { FROM_STDOUT, FROM_STDERR, FROM_LIMIT, SOURCES };

struct calling {
    struct program_call *call;
    struct pollfd sources[SOURCES];
    struct mu_buf lines[2];
};

char *program_beside(const char *name)
{
    char own[PATH_MAX] = "";
    const char *slash =
        readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 ? strrchr(own, '/') : NULL;
    return plug_format("%.*s%s", slash != NULL ? (int)(slash - own) + 1 : 0, own, name);
}

/* ---- the start ---- */

/* Returns only after a failure. */
static int become(const struct program_call *c, pid_t parent, int out, int errors)
{
    sigset_t none;
    (void)sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL);
    (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    os_die_with_parent();
    if (getppid() != parent) {
        return -ESRCH;
    }
    int in = c->input_fd > 0 ? c->input_fd : open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (dup2(in, 0) < 0 || dup2(c->output_fd > 0 ? c->output_fd : out, 1) < 0 ||
        dup2(c->errors_fd > 0 ? c->errors_fd : errors, 2) < 0 ||
        (c->has_own_group && setpgid(0, 0) < 0) ||
        (c->dir != NULL && chdir(c->dir) < 0)) {
        return errno == ENOENT ? -ENOTDIR : -errno;
    }
    int rc = c->prepare != NULL ? c->prepare(c->arg) : 0;
    if (rc < 0) {
        return rc;
    }
    char *const *argv;
    memcpy(&argv, &c->argv, sizeof(argv)); /* no argument is changed */
    (void)os_execute(argv, c->env != NULL ? c->env : environ);
    return -errno;
}

static int start_call(struct calling *w)
{
    int out[2] = {-1, -1}, errors[2] = {-1, -1}, failure[2] = {-1, -1};
    bool has_pipes = pipe2(out, O_CLOEXEC) == 0 && pipe2(errors, O_CLOEXEC) == 0 &&
                     pipe2(failure, O_CLOEXEC) == 0;
    pid_t parent = getpid(), pid = has_pipes ? fork() : -1;
    int rc = pid < 0 ? -errno : 0;
    if (pid == 0) {
        rc = become(w->call, parent, out[1], errors[1]);
        (void)plug_write_all(failure[1], (const char *)&rc, sizeof(rc));
        _exit(127);
    }
    plug_close(out[1]);
    plug_close(errors[1]);
    plug_close(failure[1]);
    if (pid > 0 && plug_read_fd(failure[0], (char *)&rc, sizeof(rc)) > 0) {
        while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
        }
    }
    plug_close(failure[0]);
    w->sources[FROM_STDOUT].fd = out[0];
    w->sources[FROM_STDERR].fd = errors[0];
    w->call->pid = rc == 0 ? pid : 0;
    return rc;
}

static int start_limit(struct calling *w, uint64_t ms)
{
    int fd = w->sources[FROM_LIMIT].fd = os_timer_open();
    return fd < 0 || os_timer_start(fd, ms) < 0 ? -errno : 0;
}

/* ---- the output ---- */

static void end_line(struct calling *w, int from)
{
    const char *line = mu_buf_str(&w->lines[from]);
    if (line[0] != '\0' && w->call->line != NULL) {
        w->call->line(w->call->arg, line, from == FROM_STDERR);
    }
    mu_buf_clear(&w->lines[from]);
}

static void read_source(struct calling *w, int from)
{
    char piece[4096];
    ssize_t n = read(w->sources[from].fd, piece, sizeof(piece));
    if (n <= 0) {
        plug_close(w->sources[from].fd);
        w->sources[from].fd = -1;
        return;
    }
    w->call->printed_bytes += n;
    if (from == FROM_STDOUT && w->call->output != NULL) {
        (void)mu_buf_append(w->call->output, piece, (size_t)n);
        return;
    }
    if (w->call->data != NULL) {
        w->call->data(w->call->arg, piece, (size_t)n, from == FROM_STDERR);
        return;
    }
    for (ssize_t i = 0; i < n; i++) {
        if (piece[i] == '\n' || piece[i] == '\r') {
            end_line(w, from);
        } else {
            (void)mu_buf_putc(&w->lines[from], piece[i]);
        }
    }
}

/* ---- the end ---- */

/* The process stays a zombie, so that no other one gets the id of its group. */
static bool is_over(pid_t pid)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
           info.si_pid != 0;
}

/* A descendant may keep the pipes open, so their end is not awaited. */
static int follow_call(struct calling *w)
{
    const struct program_call *c = w->call;
    int wait_ms = 1;
    for (;;) {
        bool has_ended = is_over(c->pid);
        int rc = !has_ended && c->watch != NULL ? c->watch(c->arg) : 0;
        if (rc < 0) {
            return rc;
        }
        int ready = poll(w->sources, SOURCES, has_ended ? 0 : wait_ms);
        for (int from = FROM_STDOUT; ready > 0 && from <= FROM_STDERR; from++) {
            if (w->sources[from].revents != 0) {
                read_source(w, from);
            }
        }
        if (ready > 0 && w->sources[FROM_LIMIT].revents != 0) {
            return -ETIMEDOUT;
        }
        if (has_ended && ready == 0) {
            return 0;
        }
        /* A program mostly ends just after its pipes. */
        wait_ms = ready > 0 ? 1 : wait_ms * 2;
        wait_ms = wait_ms < WATCH_MS ? wait_ms : WATCH_MS;
    }
}

/* A process that hangs in a dead file system outlives SIGKILL, so the wait has an end. */
static int end_call(const struct program_call *c, int rc)
{
    int status = 0;
    if (rc < 0 || c->has_own_group) {
        (void)kill(c->has_own_group ? -c->pid : c->pid, SIGKILL);
    }
    for (int i = 0; i < REAP_TRIES && !is_over(c->pid); i++) {
        (void)poll(NULL, 0, REAP_MS);
    }
    if (waitpid(c->pid, &status, WNOHANG) != c->pid) {
        status = -ECHILD;
    }
    return rc < 0 ? rc : status;
}

int program_call(struct program_call *c)
{
    struct calling w = {.call = c,
                        .sources = {{-1, POLLIN, 0}, {-1, POLLIN, 0}, {-1, POLLIN, 0}},
                        .lines = {{.max = CALL_LINE_MAX}, {.max = CALL_LINE_MAX}}};
    c->pid = 0;
    c->printed_bytes = 0;
    int rc = c->limit_ms > 0 ? start_limit(&w, c->limit_ms) : 0;
    rc = rc < 0 ? rc : start_call(&w);
    rc = rc < 0 ? rc : end_call(c, follow_call(&w));
    for (int from = FROM_STDOUT; from <= FROM_STDERR; from++) {
        end_line(&w, from);
        mu_buf_release(&w.lines[from]);
    }
    for (int from = 0; from < SOURCES; from++) {
        plug_close(w.sources[from].fd);
    }
    return rc;
}
