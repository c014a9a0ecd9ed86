/* See child.h. */
#include "program/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/program_call.h"
#include "parts.h"
#include "program/processes.h"

enum { GRACE_MS = 3000, TRICKLE_BYTES = 16 << 10 };

static uint64_t usual_silence_ms;
static volatile sig_atomic_t is_interrupted;

struct watch {
    struct child *child;
    struct program_call call;
    struct mu_error *err;
    uint64_t progress_ms, sampled_ms;
    int64_t moved_bytes, cpu_ticks;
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
    child_say(json_pack("{s:o,s:s*}", RESULT.note.key, bk_string(text), RESULT.state.key,
                        state));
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

static int prepare_child(void *arg)
{
    const struct child *c = ((struct watch *)arg)->child;
    for (const char *const *v = c->env; v != NULL && *v != NULL; v++) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): the program has one thread */
        (void)(strchr(*v, '=') != NULL ? putenv(mu_xstrdup(*v)) : unsetenv(*v));
    }
    return c->prepare != NULL ? c->prepare(c->arg) : 0;
}

static void on_child_line(void *arg, const char *line, bool is_stderr)
{
    struct watch *w = arg;
    struct child *c = w->child;
    if (is_stderr) {
        (void)snprintf(c->last_error, sizeof(c->last_error), "%s", line);
        if (c->first_error[0] == '\0') {
            memcpy(c->first_error, c->last_error, sizeof(c->first_error));
        }
    }
    if (c->on_line != NULL && c->on_line(c->arg, line, is_stderr)) {
        w->progress_ms = child_now_ms();
    }
}

/* Look for progress in the counters of the child and its descendants. */
static void sample(struct watch *w)
{
    int64_t bytes = -w->call.printed_bytes, ticks = 0;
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

static int watch_progress(void *arg)
{
    struct watch *w = arg;
    const struct child *c = w->child;
    uint64_t silence_ms = c->silence_ms > 0 ? c->silence_ms : usual_silence_ms;
    int rc = c->guard != NULL ? c->guard(c->arg, w->err) : 0;
    if (rc < 0) {
        child_end_all(getpid());
        return rc;
    }
    if (w->sampled_ms == 0) {
        w->progress_ms = w->sampled_ms = child_now_ms();
    } else if (child_now_ms() - w->sampled_ms > silence_ms / 4) {
        sample(w);
    }
    if (w->sampled_ms <= w->progress_ms + silence_ms) {
        return 0;
    }
    child_end_all(getpid());
    return mu_fail(w->err, -ETIMEDOUT, "%s has made no progress for %u s%s%s", c->argv[0],
                   (unsigned)(silence_ms / 1000), c->last_error[0] != '\0' ? ": " : "",
                   c->last_error);
}

int child_run(struct child *c, struct mu_error *err)
{
    const char *name = c->argv[0];
    c->first_error[0] = c->last_error[0] = '\0';
    if (is_interrupted) {
        return mu_fail(err, -EINTR, "the step was cancelled");
    }
    struct watch w = {.child = c, .err = err};
    w.call = (struct program_call){.argv = c->argv,
                                   .dir = c->dir,
                                   .input_fd = c->input_fd,
                                   .output_fd = c->output_fd,
                                   .output = c->output,
                                   .line = on_child_line,
                                   .prepare = prepare_child,
                                   .watch = watch_progress,
                                   .arg = &w};
    int rc = program_call(&w.call);
    if (rc == -ENOENT) {
        return mu_fail(err, rc, "%s is not installed: apt-get install %s", name,
                       strncmp(name, "ssh", 3) == 0 ? "openssh-client" : name);
    }
    if (rc < 0) {
        return w.call.pid != 0
                   ? rc
                   : mu_fail(err, rc, "start '%s': %s", name, mu_strerror(rc));
    }
    return WIFEXITED(rc)
               ? WEXITSTATUS(rc)
               : mu_fail(err, -EINTR, "%s was ended by signal %d", name, WTERMSIG(rc));
}
