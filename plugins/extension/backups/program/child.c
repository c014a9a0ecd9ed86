/* See child.h. */
#include "program/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "parts.h"
#include "program/processes.h"

enum { GRACE_MS = 3000, TRICKLE_BYTES = 16 << 10, LINE_BYTES_MAX = 64 << 20 };

static uint64_t usual_silence_ms;
static volatile sig_atomic_t is_interrupted;

struct watch {
    struct child *child;
    struct pollfd pipes[2]; /* stdout and stderr */
    struct mu_buf lines[2];
    uint64_t progress_ms, sampled_ms;
    int64_t printed_bytes, moved_bytes, cpu_ticks;
};

static void on_interrupt(int number)
{
    is_interrupted = number;
}

void child_setup(uint64_t silence_ms)
{
    usual_silence_ms = silence_ms;
    (void)sigaction(SIGINT, &(struct sigaction){.sa_handler = on_interrupt}, NULL);
}

bool child_is_cancelled(void)
{
    return is_interrupted != 0;
}

uint64_t child_now_ms(void)
{
    struct timespec t;
    /* NOLINT(banned): this program has no host */
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

int child_errno(struct mu_error *err, const char *verb, const char *path)
{
    int code = errno > 0 ? -errno : -EIO;
    (void)mu_fail(err, code, "%s '%.190s': %s", verb, path, mu_strerror(code));
    return code;
}

void child_say(json_t *line)
{
    mu_auto_free char *text = json_dumps(line, JSON_COMPACT);
    json_decref(line);
    (void)dprintf(STDOUT_FILENO, "%s\n", text); /* main.c notices a lost reader */
}

void child_note(const char *state, const char *fmt, ...)
{
    static uint64_t next_ms;
    static char previous[32];
    const char *name = state != NULL ? state : "";
    if (child_now_ms() < next_ms && strcmp(name, previous) == 0) {
        return;
    }
    next_ms = child_now_ms() + 1000;
    (void)snprintf(previous, sizeof(previous), "%s", name);
    char text[256];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    child_say(json_pack("{s:o,s:s*}", "note", bk_string(text), "state", state));
}

void child_end_all(int session)
{
    /* restic removes its lock after SIGINT. A process that hangs in a dead file system
     * outlives even SIGKILL, so the wait has an end. */
    uint64_t kill_ms = child_now_ms() + GRACE_MS;
    for (int number = SIGINT;
         processes_signal(session, number) > 0 && child_now_ms() < kill_ms + GRACE_MS;
         number = child_now_ms() < kill_ms ? 0 : SIGKILL) {
        (void)poll(NULL, 0, 50);
    }
}

/* Returns only after a failure. */
static int become(const struct child *c, int out, int errors)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    int in = c->input_fd > 0 ? c->input_fd : open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (dup2(in, 0) < 0 || dup2(c->output_fd > 0 ? c->output_fd : out, 1) < 0 ||
        dup2(errors, 2) < 0 || (c->dir != NULL && chdir(c->dir) < 0)) {
        return errno == ENOENT ? -ENOTDIR : -errno;
    }
    for (const char *const *v = c->env; v != NULL && *v != NULL; v++) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): the program has one thread */
        (void)(strchr(*v, '=') != NULL ? putenv(mu_xstrdup(*v)) : unsetenv(*v));
    }
    char *const *argv;
    memcpy(&argv, &c->argv, sizeof(argv)); /* execvp() changes no argument */
    int rc = c->prepare != NULL ? c->prepare(c->arg) : 0;
    return rc == 0 && execvp(argv[0], argv) < 0 ? -errno : rc;
}

static void end_line(struct watch *w, bool is_stderr)
{
    struct child *c = w->child;
    const char *line = mu_buf_str(&w->lines[is_stderr]);
    if (is_stderr && line[0] != '\0') {
        (void)snprintf(c->last_error, sizeof(c->last_error), "%s", line);
        if (c->first_error[0] == '\0') {
            memcpy(c->first_error, c->last_error, sizeof(c->first_error));
        }
    }
    if (line[0] != '\0' && c->on_line != NULL && c->on_line(c->arg, line, is_stderr)) {
        w->progress_ms = child_now_ms();
    }
    mu_buf_clear(&w->lines[is_stderr]);
}

static void read_pipe(struct watch *w, bool is_stderr)
{
    char piece[4096];
    ssize_t n = read(w->pipes[is_stderr].fd, piece, sizeof(piece));
    if (n <= 0) {
        plug_close(w->pipes[is_stderr].fd);
        w->pipes[is_stderr].fd = -1;
        return;
    }
    w->printed_bytes += n;
    if (!is_stderr && w->child->output != NULL) {
        (void)mu_buf_append(w->child->output, piece, (size_t)n);
        return;
    }
    for (ssize_t i = 0; i < n; i++) {
        if (piece[i] == '\n' || piece[i] == '\r') {
            end_line(w, is_stderr);
        } else {
            (void)mu_buf_putc(&w->lines[is_stderr], piece[i]);
        }
    }
}

/* Look for progress in the counters of the child and its descendants. */
static void sample(struct watch *w)
{
    int64_t bytes = -w->printed_bytes, ticks = 0;
    size_t count;
    mu_auto_free struct process *all = processes_list("/proc", &count);
    for (size_t i = 0; i < count; i++) {
        if (all[i].session != getpid() || all[i].pid == getpid()) {
            continue;
        }
        char text[512] = "";
        mu_auto_free char *path = mu_xasprintf("/proc/%d/io", all[i].pid);
        (void)plug_read_file(AT_FDCWD, path, text, sizeof(text));
        static const char *const counters[] = {"rchar: ", "wchar: ", "read_bytes: "};
        for (size_t k = 0; k < MU_COUNT_OF(counters); k++) {
            const char *at = strstr(text, counters[k]);
            at = at != NULL ? at + strlen(counters[k]) : "";
            bytes += (int64_t)plug_scan_u64(&at);
        }
        ticks += (int64_t)all[i].cpu_ticks;
    }
    uint64_t now_ms = child_now_ms();
    /* A tick is 10 ms, so the second test asks for a tenth of a processor. */
    if (bytes - w->moved_bytes > TRICKLE_BYTES ||
        (ticks - w->cpu_ticks) * 100 > (int64_t)(now_ms - w->sampled_ms)) {
        w->progress_ms = now_ms;
    }
    w->moved_bytes = bytes;
    w->cpu_ticks = ticks;
    w->sampled_ms = now_ms;
}

static int follow(struct watch *w, pid_t pid, struct mu_error *err)
{
    const struct child *c = w->child;
    uint64_t silence_ms = c->silence_ms > 0 ? c->silence_ms : usual_silence_ms;
    int status = 0;
    w->progress_ms = w->sampled_ms = child_now_ms();
    /* A descendant may keep the pipes open, so their end is not awaited. */
    for (bool has_ended = false, has_read = true; !has_ended || has_read;) {
        has_ended = has_ended || waitpid(pid, &status, WNOHANG) == pid;
        has_read = poll(w->pipes, 2, has_ended ? 0 : w->pipes[1].fd < 0 ? 2 : 200) > 0;
        for (int i = 0; has_read && i < 2; i++) {
            if (w->pipes[i].revents != 0) {
                read_pipe(w, i == 1);
            }
        }
        if (child_now_ms() - w->sampled_ms > silence_ms / 4) {
            sample(w);
        }
        if (!has_ended && w->sampled_ms > w->progress_ms + silence_ms) {
            child_end_all(getpid());
            return mu_fail(err, -ETIMEDOUT, "%s has made no progress for %u s%s%s",
                           c->argv[0], (unsigned)(silence_ms / 1000),
                           c->last_error[0] != '\0' ? ": " : "", c->last_error);
        }
    }
    return WIFEXITED(status) ? WEXITSTATUS(status)
                             : mu_fail(err, -EINTR, "%s was ended by signal %d",
                                       c->argv[0], WTERMSIG(status));
}

int child_run(struct child *c, struct mu_error *err)
{
    const char *name = c->argv[0];
    int out[2], errors[2], failure[2], rc = 0;
    c->first_error[0] = c->last_error[0] = '\0';
    if (is_interrupted) {
        return mu_fail(err, -EINTR, "the step was cancelled");
    }
    if (pipe2(out, O_CLOEXEC) < 0 || pipe2(errors, O_CLOEXEC) < 0 ||
        pipe2(failure, O_CLOEXEC) < 0) {
        return child_errno(err, "start", name);
    }
    pid_t pid = fork();
    if (pid <= 0) {
        rc = pid < 0 ? -errno : become(c, out[1], errors[1]);
        (void)plug_write_all(failure[1], (const char *)&rc, sizeof(rc));
    }
    if (pid == 0) {
        _exit(127);
    }
    plug_close(out[1]);
    plug_close(errors[1]);
    plug_close(failure[1]);
    (void)plug_read_fd(failure[0], (char *)&rc, sizeof(rc));
    plug_close(failure[0]);
    struct watch w = {.child = c,
                      .pipes = {{out[0], POLLIN, 0}, {errors[0], POLLIN, 0}},
                      .lines = {{.max = LINE_BYTES_MAX}, {.max = LINE_BYTES_MAX}}};
    if (rc == -ENOENT) {
        (void)mu_fail(err, rc, "%s is not installed: apt-get install %s", name,
                      strncmp(name, "ssh", 3) == 0 ? "openssh-client" : name);
    } else {
        rc = rc < 0 ? mu_fail(err, rc, "start '%s': %s", name, mu_strerror(rc))
                    : follow(&w, pid, err);
    }
    for (int i = 0; i < 2; i++) {
        end_line(&w, i == 1);
        plug_close(w.pipes[i].fd);
        mu_buf_release(&w.lines[i]);
    }
    return rc;
}
