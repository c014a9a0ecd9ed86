/* See fetcher.h and README.md. */
#include "agent/driver/fetch/fetcher.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <uv.h>

#include <grp.h>

#include "agent/driver/fetch/board.h"
#include "agent/driver/fetch/copy.h"
#include "agent/driver/fetch/download.h"
#include "agent/driver/fetch/target.h"

bool fetcher_is_called(int argc, char *const *argv)
{
    return argc == 1 && strcmp(argv[0], FETCHER_NAME) == 0;
}

/* End this process, and the program that unpacks, when the agent has closed the pipe or
 * is dead. The main thread may hang in a write to a slow disk, so a second thread watches
 * the pipe. */
static void watch_agent(void *arg)
{
    (void)arg;
    char byte;
    while (read(FETCHER_LIFE_FD, &byte, 1) != 0) {
    }
    (void)kill(0, SIGKILL); /* this process leads its own group */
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

static int finish_file(struct fetch_board *b,
                       const struct mu_uri *u,
                       const char *name,
                       struct mu_error *err)
{
    if (u->executable && chmod(name, 0755) < 0) {
        return mu_fail(err, -errno, "make '%s' executable: %s", name,
                       mu_strerror(-errno));
    }
    /* Mesos ignores `extract` for an executable file (docs/fetcher.md in the Mesos
     * sources). */
    return u->extract && !u->executable ? unpack_file(&b->unpack, name, err) : 0;
}

static int fetch(struct fetch_board *b, const struct mu_uri *u, struct mu_error *err)
{
    char *name = NULL;
    int rc = target_choose(u, &name, err);
    if (rc == 0) {
        const char *path = copy_local_path(u->uri);
        rc = path != NULL ? copy_file(b, path, name, err)
                          : download_file(b, u->uri, name, err);
    }
    if (rc == 0) {
        rc = finish_file(b, u, name, err);
    }
    free(name);
    return rc;
}

static int fetch_all(struct fetch_board *b, struct mu_error *err)
{
    size_t count = b->uri_count, text_at = 0;
    int rc = 0;
    for (unsigned i = 0; i < count && rc == 0; i++) {
        struct mu_uri u;
        fetch_board_uri(b, &text_at, &u);
        atomic_store(&b->size, 0);
        atomic_store(&b->bytes, 0);
        atomic_store(&b->at, i);
        rc = fetch(b, &u, err);
    }
    return rc;
}

int fetcher_run(void)
{
    static const char usage[] = FETCHER_NAME " is started by the agent of Muster\n";
    struct fetch_map m = {0};
    uv_thread_t watcher;
    if (fetch_board_attach(&m, FETCHER_BOARD_FD) < 0) {
        (void)!write(STDERR_FILENO, usage, sizeof(usage) - 1);
        return 2;
    }
    closefrom(FETCHER_FDS);
    umask(022);
    /* Start a new process group. The unpacking programs inherit it, so watch_agent() can
     * kill them together with this process. */
    if (setsid() < 0) {
        return 1;
    }
    (void)prctl(PR_SET_NAME, FETCHER_NAME, 0, 0, 0); /* only for people who run ps */
    struct fetch_board *b = m.board;
    b->status = become_user(&b->user, &b->err);
    if (b->status == 0) {
        int rc = uv_thread_create(&watcher, watch_agent, NULL);
        b->status = rc < 0 ? mu_fail(&b->err, rc, "start a thread: %s", mu_strerror(rc))
                           : fetch_all(b, &b->err);
    }
    atomic_store(&b->is_over, true);
    /* exit() would wait for the watcher thread, or run the exit handlers of libraries
     * while that thread still runs. */
    _exit(0);
}
