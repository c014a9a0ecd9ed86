/* muster-fetcher: a process that runs as the task's user and fills a sandbox. See
 * README.md. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cache_link.h"
#include "fetch.h"

/* End this process, and the program that unpacks, when the agent has closed the pipe or
 * is dead. The main thread may hang in a write to a slow disk, so a second thread watches
 * the pipe. */
static void *watch_agent(void *arg)
{
    (void)arg;
    char byte;
    while (read(FETCHER_LIFE_FD, &byte, 1) != 0) {
    }
    (void)kill(0, SIGKILL); /* this process leads its own group */
    return NULL;
}

static int become_user(const struct fetch_user *u, struct mu_error *err)
{
    /* No program that runs here may get more rights, even if it has a setuid bit. */
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) {
        return mu_fail(err, -errno, "give up privileges: %s", mu_strerror(-errno));
    }
    if (u->must_switch && (setgroups(u->group_count, u->groups) < 0 ||
                           setresgid(u->gid, u->gid, u->gid) < 0 ||
                           setresuid(u->uid, u->uid, u->uid) < 0)) {
        return mu_fail(err, -errno, "switch to user id %u: %s", (unsigned)u->uid,
                       mu_strerror(-errno));
    }
    return 0;
}

static char *next_text(char **at)
{
    char *text = mu_xstrdup(*at);
    *at += strlen(text) + 1;
    return text;
}

/* The copies stay until the process ends. */
static void read_order(struct fetch_board *b, struct order *out)
{
    char *at = b->texts;
    *out = (struct order){.board = b,
                          .cache_bytes = b->cache_bytes,
                          .stall_ms = b->stall_ms,
                          .uid = b->user.must_switch ? b->user.uid : geteuid()};
    out->cache_dir = next_text(&at);
    out->user = next_text(&at);
    for (size_t i = 0; i < b->uri_count; i++) {
        unsigned flags = (unsigned char)*at++;
        at += strspn(at, " \t"); /* Mesos ignores blanks before a URI */
        mu_auto_free char *uri = next_text(&at);
        mu_auto_free char *output_file = next_text(&at);
        struct mu_uri *u = mu_uris_add(&out->uris, uri);
        u->output_file =
            (flags & FETCH_HAS_OUTPUT_FILE) != 0 ? mu_steal(&output_file) : NULL;
        u->extract = (flags & FETCH_EXTRACT) != 0;
        u->executable = (flags & FETCH_EXECUTABLE) != 0;
        u->cache = (flags & FETCH_CACHE) != 0 && b->cache_bytes > 0;
    }
}

int main(void)
{
    static const char usage[] = FETCHER_NAME " is started by the agent of Muster\n";
    struct stat st;
    pthread_t watcher;
    struct fetch_board *b = fstat(FETCHER_BOARD_FD, &st) < 0
                                ? MAP_FAILED
                                : mmap(NULL, (size_t)st.st_size, PROT_READ | PROT_WRITE,
                                       MAP_SHARED, FETCHER_BOARD_FD, 0);
    if (b == MAP_FAILED) {
        (void)!write(STDERR_FILENO, usage, sizeof(usage) - 1);
        return 2;
    }
    if (b->version != FETCH_BOARD_VERSION || st.st_size < (off_t)sizeof(*b)) {
        return FETCHER_OTHER_VERSION;
    }
    /* The programs that unpack get none of these descriptors. */
    closefrom(FETCHER_PROGRAM_FD);
    close(FETCHER_BOARD_FD);
    (void)fcntl(FETCHER_LIFE_FD, F_SETFD, FD_CLOEXEC); /* it is open */
    /* With these signals ignored, a write returns an error that the user gets to see. */
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    umask(022);
    /* Start a new process group. The unpacking programs inherit it, so watch_agent() can
     * kill them together with this process. */
    if (setsid() < 0) {
        return 1;
    }
    (void)prctl(PR_SET_NAME, FETCHER_NAME, 0, 0, 0); /* only for people who run ps */
    static struct order order;
    read_order(b, &order);
    struct cache_link cache;
    cache_link_open(&cache, &order);
    b->status = become_user(&b->user, &b->err);
    if (b->status == 0) {
        int rc = -pthread_create(&watcher, NULL, watch_agent, NULL);
        b->status = rc < 0 ? mu_fail(&b->err, rc, "start a thread: %s", mu_strerror(rc))
                           : fetch_all(&order, &cache, &b->err);
    }
    cache_link_close(&cache);
    atomic_store(&b->is_over, true);
    /* exit() would wait for the watcher thread, or run the exit handlers of libraries
     * while that thread still runs. */
    _exit(0);
}
