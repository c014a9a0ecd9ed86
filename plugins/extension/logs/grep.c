/* See grep.h. */
#include "grep.h"

#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/program_call.h"

/* The user is not `nobody`, because tasks of that user could then read grep's input. */
enum { GREP_USER = 65533, GREP_BYTES = 256 << 20, GREP_NICE = 10, NOT_STARTED = 127 };

struct grep_run {
    const atomic_bool *stop;
    struct lg_hits *hits;
    char reason[200];
    size_t reason_len;
};

static int confine_grep(void *arg)
{
    (void)arg;
    /* These calls fail only if the process has fewer rights or lower limits already. */
    (void)setpriority(PRIO_PROCESS, 0, GREP_NICE);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)setgroups(0, NULL);
    (void)!setgid(GREP_USER);
    (void)!setuid(GREP_USER);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* setuid() has cleared it */
    (void)setrlimit(RLIMIT_CPU, &(struct rlimit){LG_SEARCH_S + 1, LG_SEARCH_S + 1});
    (void)setrlimit(RLIMIT_AS, &(struct rlimit){GREP_BYTES, GREP_BYTES});
    return 0;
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

static void on_grep_data(void *arg, const char *bytes, size_t len, bool is_stderr)
{
    struct grep_run *run = arg;
    if (!is_stderr) {
        add_hits(run->hits, bytes, len);
        return;
    }
    for (size_t i = 0; i < len && run->reason_len < sizeof(run->reason) - 1; i++) {
        run->reason[run->reason_len++] = bytes[i];
    }
}

static int watch_grep(void *arg)
{
    return atomic_load(((struct grep_run *)arg)->stop) ? -ECANCELED : 0;
}

int lg_grep(int fd,
            const char *pattern,
            int context,
            const atomic_bool *stop,
            struct lg_hits *out,
            struct mu_error *err)
{
    mu_auto_free char *around = context > 0 ? mu_xasprintf("-C%d", context) : NULL;
    const char *const argv[] = {"grep", "-abEe", pattern, around, NULL};
    char locale[] = "LC_ALL=C.UTF-8", *env[] = {locale, NULL};
    struct grep_run run = {.stop = stop, .hits = out};
    struct program_call call = {.argv = argv,
                                .env = env,
                                .input_fd = fd,
                                .data = on_grep_data,
                                .prepare = confine_grep,
                                .watch = watch_grep,
                                .arg = &run};
    out->count = out->ring[0].len = 0;
    out->ring[0].follows_gap = false;
    int status = program_call(&call);
    if (call.pid != 0 && (status < 0 || WIFSIGNALED(status))) {
        return mu_fail(err, -ECANCELED, "grep was stopped before the end of the file");
    }
    if (call.pid == 0 || WEXITSTATUS(status) == NOT_STARTED) {
        return mu_fail(err, -ENOEXEC, "grep cannot be started: install the package grep");
    }
    return WEXITSTATUS(status) <= 1
               ? 0
               : mu_fail(err, MU_E_INVALID, "%.*s", (int)run.reason_len - 1, run.reason);
}
