/* See grep.h. */
#include "grep.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

/* The user is not `nobody`, because tasks of that user could then read grep's input. */
enum { GREP_USER = 65533, GREP_BYTES = 256 << 20, GREP_NICE = 10, NOT_STARTED = 127 };

static _Noreturn void
become_grep(int in, int out, int errors, char *pattern, char *context)
{
    char name[] = "grep", options[] = "-abEe", locale[] = "LC_ALL=C.UTF-8";
    char *argv[] = {name, options, pattern, context, NULL}, *env[] = {locale, NULL};
    /* These calls fail only if the process has fewer rights or lower limits already. */
    (void)setpriority(PRIO_PROCESS, 0, GREP_NICE);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)setgroups(0, NULL);
    (void)!setgid(GREP_USER);
    (void)!setuid(GREP_USER);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)setrlimit(RLIMIT_CPU, &(struct rlimit){LG_SEARCH_S + 1, LG_SEARCH_S + 1});
    if (dup2(in, 0) == 0 && dup2(out, 1) == 1 && dup2(errors, 2) == 2) {
        (void)setrlimit(RLIMIT_AS, &(struct rlimit){GREP_BYTES, GREP_BYTES});
        execvpe(name, argv, env);
    }
    _exit(NOT_STARTED);
}

static void add_hits(struct lg_hits *hits, const char *data, size_t len)
{
    for (const char *end = data + len; data < end;) {
        struct lg_hit *h = &hits->ring[hits->count % LG_RING];
        const char *newline = memchr(data, '\n', (size_t)(end - data));
        size_t n = (size_t)((newline != NULL ? newline : end) - data);
        n = n < sizeof(h->text) - 1 - h->len ? n : sizeof(h->text) - 1 - h->len;
        memcpy(h->text + h->len, data, n);
        h->len += n;
        h->text[h->len] = '\0';
        if (newline == NULL) {
            return;
        }
        bool is_gap = h->text[0] == '-';
        hits->count += !is_gap;
        hits->ring[hits->count % LG_RING].len = 0;
        hits->ring[hits->count % LG_RING].follows_gap = is_gap;
        data = newline + 1;
    }
}

/* Returns the status of waitpid(). */
static int collect_hits(pid_t pid, int fd, const atomic_bool *stop, struct lg_hits *hits)
{
    char piece[4096];
    int status = 0;
    for (ssize_t n = -1; n != 0;) {
        if (atomic_load(stop)) {
            (void)kill(pid, SIGKILL);
            break;
        }
        if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 100) > 0 &&
            (n = read(fd, piece, sizeof(piece))) > 0) {
            add_hits(hits, piece, (size_t)n);
        }
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

int lg_grep(int fd,
            const char *pattern,
            int context,
            const atomic_bool *stop,
            struct lg_hits *out,
            struct mu_error *err)
{
    mu_auto_free char *copy = mu_xstrdup(pattern);
    mu_auto_free char *around = context > 0 ? mu_xasprintf("-C%d", context) : NULL;
    int lines[2] = {-1, -1}, errors[2] = {-1, -1};
    char reason[200] = "";
    out->count = out->ring[0].len = 0;
    out->ring[0].follows_gap = false;
    pid_t pid = pipe2(lines, O_CLOEXEC) == 0 && pipe2(errors, O_CLOEXEC | O_NONBLOCK) == 0
                    ? fork()
                    : -1;
    if (pid == 0) {
        become_grep(fd, lines[1], errors[1], copy, around);
    }
    plug_close(lines[1]);
    plug_close(errors[1]);
    int status = pid > 0 ? collect_hits(pid, lines[0], stop, out) : 0;
    ssize_t len = read(errors[0], reason, sizeof(reason) - 1);
    plug_close(lines[0]);
    plug_close(errors[0]);
    if (WIFSIGNALED(status)) {
        return mu_fail(err, -ECANCELED, "grep was stopped before the end of the file");
    }
    if (pid < 0 || WEXITSTATUS(status) == NOT_STARTED) {
        return mu_fail(err, -ENOEXEC, "grep cannot be started: install the package grep");
    }
    return WEXITSTATUS(status) <= 1
               ? 0
               : mu_fail(err, MU_E_INVALID, "%.*s", (int)len - 1, reason);
}
