/* See earlier_runs.h. */
#include "earlier_runs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/parse.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define STAT_MAX 1024u
/* The position of the start time in /proc/PID/stat, counted from the program's name. */
#define START_TIME_FIELD 20

struct run {
    int pid;
    uint64_t start; /* in ticks since the host has booted */
    int64_t wall_ms;
};

struct earlier_runs {
    const struct mu_host *host;
    char *dir;
    uint64_t limit_ms;
    struct run *left;
    size_t count, cap;
};

/* Return the number at the start of text, or 0 if there is none. */
static uint64_t read_number(const char *text)
{
    mu_auto_free char *digits = mu_xstrndup(text, strspn(text, "0123456789"));
    uint64_t number = 0;
    return mu_parse_u64(digits, &number, NULL) == 0 ? number : 0;
}

/* Return the start time of the process, or 0 if the process has ended. Together with the
 * pid, this time distinguishes a process from a later process with the same pid. */
static uint64_t start_of(int pid)
{
    char path[64], text[STAT_MAX];
    (void)snprintf(path, sizeof(path), "/proc/%d/stat", pid);
    const char *at = plug_read_file(AT_FDCWD, path, text, sizeof(text)) >= 0
                         ? strrchr(text, ')')
                         : NULL;
    /* A zombie has ended, too. The state is the first field after the program's name. */
    if (at == NULL || strncmp(at, ") Z", 3) == 0) {
        return 0;
    }
    for (int i = 0; i < START_TIME_FIELD && at != NULL; i++) {
        at = strchr(at + 1, ' ');
    }
    return at != NULL ? read_number(at + 1) : 0;
}

static char *file_of(const struct earlier_runs *e, int pid)
{
    return mu_xasprintf("%s/%d", e->dir, pid);
}

void earlier_runs_begin(const struct earlier_runs *e, int pid)
{
    mu_auto_free char *path = file_of(e, pid);
    char text[32];
    int len = snprintf(text, sizeof(text), "%" PRIu64, start_of(pid));
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, text, (size_t)len) != len) {
        e->host->log(e->host, MU_WARN, "a run of a program could not be recorded",
                     "file=%s error=%s", path, mu_strerror(-errno));
    }
    plug_close(fd);
}

void earlier_runs_end(const struct earlier_runs *e, int pid)
{
    mu_auto_free char *path = file_of(e, pid);
    (void)unlink(path); /* a leftover file is harmless: its process has ended */
}

int earlier_runs_find(struct earlier_runs *e)
{
    while (e->count > 0) {
        const struct run *r = &e->left[0];
        if (start_of(r->pid) == r->start) {
            int64_t age_ms = e->host->wall_ms(e->host) - r->wall_ms;
            if (e->limit_ms == 0 || age_ms > (int64_t)e->limit_ms) {
                (void)kill(-r->pid, SIGKILL);
            }
            return r->pid;
        }
        earlier_runs_end(e, r->pid);
        e->left[0] = e->left[--e->count];
    }
    return 0;
}

static void take(struct earlier_runs *e, const char *name)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", e->dir, name);
    char text[32];
    struct stat st;
    uint64_t pid = read_number(name);
    if (pid > 1 && pid <= INT_MAX && stat(path, &st) == 0) {
        /* An empty or unreadable file matches no process. */
        uint64_t start = plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0
                             ? read_number(text)
                             : 0;
        e->left = plug_grow(e->left, e->count, &e->cap, sizeof(*e->left));
        e->left[e->count++] = (struct run){(int)pid, start != 0 ? start : UINT64_MAX,
                                           (int64_t)st.st_mtim.tv_sec * 1000};
    }
}

struct earlier_runs *
earlier_runs_open(const struct mu_host *host, const char *dir, uint64_t limit_ms)
{
    struct earlier_runs *e = MU_NEW(struct earlier_runs);
    e->host = host;
    e->limit_ms = limit_ms;
    e->dir = mu_xasprintf("%s/%s", host->work_dir(host), dir);
    if (mkdir(e->dir, 0700) < 0 && errno != EEXIST) {
        host->log(host, MU_WARN, "runs of a program cannot be recorded",
                  "dir=%s error=%s", e->dir, mu_strerror(-errno));
    }
    DIR *list = opendir(e->dir);
    const struct dirent *entry;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads list */
    while (list != NULL && (entry = readdir(list)) != NULL) {
        take(e, entry->d_name);
    }
    if (list != NULL) {
        (void)closedir(list); /* nothing was written */
    }
    return e;
}

void earlier_runs_close(struct earlier_runs *e)
{
    if (e != NULL) {
        free(e->left);
        free(e->dir);
        free(e);
    }
}
