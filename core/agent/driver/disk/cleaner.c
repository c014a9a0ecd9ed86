/* See cleaner.h. */
#include "agent/driver/disk/cleaner.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agent/driver/disk/remove_tree.h"
#include "agent/driver/migration/stranded.h"
#include "base/alloc.h"
#include "containers/output_times.h"
#include "containers/private_dirs.h"

struct cleaner {
    const struct mu_host *host;
    char *work_dir;
    char *agents; /* <work_dir>/slaves: only empty directories below it are removed */
    struct stranded *stranded;
    atomic_bool is_cancelled;
    cleaner_cb cb;
    void *arg;
};

struct job {
    struct cleaner *of;
    char *sandbox; /* NULL: only measure */
    int status;
    struct mu_error err;
    struct agent_room room;
};

/* File systems reserve a part of the space for root. Count that part if the agent runs as
 * root, because root can still start tasks on a disk that is full for other users. */
static void measure(const char *dir, struct agent_room *out)
{
    struct statvfs st;
    /* If this fails, *out stays zeroed, which means that the space is unknown. */
    if (statvfs(dir, &st) < 0) {
        return;
    }
    bool is_root = geteuid() == 0;
    uint64_t used = (uint64_t)st.f_blocks - st.f_bfree;
    uint64_t left = is_root ? st.f_bfree : st.f_bavail;
    *out = (struct agent_room){
        .size_bytes = (used + left) * st.f_frsize,
        .free_bytes = left * st.f_frsize,
        .files = st.f_files,
        .free_files = is_root ? st.f_ffree : st.f_favail,
    };
}

/* Remove the empty directories above a sandbox. A launch may create a directory in one of
 * them at the same time. That is safe, because file_make_dirs() creates the removed
 * parents again. */
static void remove_empty_parents(const struct cleaner *c, const char *sandbox)
{
    size_t len = strlen(c->agents);
    if (strncmp(sandbox, c->agents, len) != 0 || sandbox[len] != '/') {
        return; /* the sandbox was created in another work_dir */
    }
    mu_auto_free char *path = mu_xstrdup(sandbox);
    struct plug_private_dir executor;
    if (!plug_private_dir_of_sandbox(sandbox, &executor)) {
        return;
    }
    mu_auto_free char *runs = mu_xasprintf("%s/runs", executor.path);
    mu_auto_free char *nest = mu_xasprintf("%s/nest", executor.path);
    /* rmdir() refuses a directory that is not empty. So the loop ends at the first
     * directory that is in use. An executor has `nest` mounted even while that is empty,
     * so `nest` stays as long as `runs`. */
    do {
        *strrchr(path, '/') = '\0';
        if (strcmp(path, nest) == 0 && access(runs, F_OK) == 0) {
            return;
        }
        if (strcmp(path, executor.path) == 0) {
            (void)rmdir(nest);
        }
    } while (strlen(path) > len && rmdir(path) == 0);
}

static void work_remove(void *arg)
{
    struct job *j = arg;
    j->status = stranded_check(j->of->stranded, j->sandbox, &j->err);
    if (j->status == 0) {
        j->status = remove_tree(j->sandbox, &j->of->is_cancelled, &j->err);
    }
    const char *name = strrchr(j->sandbox, '/');
    for (int i = 0; j->status == 0 && i < 2; i++) {
        mu_auto_free char *times =
            mu_xasprintf("%.*s/" PLUG_TIMES_NAME, (int)(name - j->sandbox), j->sandbox,
                         name + 1, i == 0 ? "stdout" : "stderr");
        (void)unlink(times); /* a silent task has none */
    }
    if (j->status == 0) {
        remove_empty_parents(j->of, j->sandbox);
    }
    /* The agent's state machine uses the free space to decide whether to remove more
     * sandboxes. */
    measure(j->of->work_dir, &j->room);
}

static void work_measure(void *arg)
{
    struct job *j = arg;
    measure(j->of->work_dir, &j->room);
}

static void on_done(void *arg)
{
    struct job *j = arg;
    j->of->cb(j->of->arg, j->sandbox, j->status, j->status < 0 ? j->err.text : "",
              &j->room);
    free(j->sandbox);
    free(j);
}

static void start(struct cleaner *c, const char *sandbox)
{
    struct job *j = MU_NEW(struct job);
    *j = (struct job){.of = c, .sandbox = sandbox == NULL ? NULL : mu_xstrdup(sandbox)};
    int rc =
        c->host->work(c->host, sandbox == NULL ? work_measure : work_remove, on_done, j);
    /* The agent's state machine waits for an answer, so answer even if no worker can
     * run. */
    if (rc < 0) {
        j->status = mu_fail(&j->err, rc, "no worker: %s", mu_strerror(rc));
        (void)c->host->timer_start(c->host, 0, on_done, j);
    }
}

void cleaner_note(struct cleaner *c, const struct agent_record *r)
{
    stranded_note(c->stranded, r);
}

void cleaner_survey(struct cleaner *c)
{
    stranded_survey(c->stranded);
}

void cleaner_remove(struct cleaner *c, const char *sandbox)
{
    start(c, sandbox);
}

void cleaner_measure(struct cleaner *c)
{
    start(c, NULL);
}

/* ---- life ---- */

struct cleaner *
cleaner_create(const struct mu_host *host, const char *work_dir, cleaner_cb cb, void *arg)
{
    struct cleaner *c = MU_NEW(struct cleaner);
    c->host = host;
    c->work_dir = mu_xstrdup(work_dir);
    c->agents = mu_xasprintf("%s/slaves", work_dir);
    c->stranded = stranded_create(host, work_dir);
    c->cb = cb;
    c->arg = arg;
    return c;
}

void cleaner_cancel(struct cleaner *c)
{
    atomic_store(&c->is_cancelled, true);
}

void cleaner_destroy(struct cleaner *c)
{
    if (c == NULL) {
        return;
    }
    free(c->work_dir);
    free(c->agents);
    stranded_destroy(c->stranded);
    free(c);
}
