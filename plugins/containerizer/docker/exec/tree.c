#include "tree.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "containers/docker/values.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "signals/pid_signal.h"

/* A program may start processes while it is killed, so several rounds are needed. If it
 * keeps starting processes (a fork bomb), the next call of dkr_tree_kill() continues the
 * work. */
enum { ROUNDS_MAX = 8, ENVIRON_MAX = 256 * 1024 };

struct process {
    int64_t pid, parent, session;
};

struct processes {
    struct process *v;
    size_t count, cap;
};

struct tree_kill {
    struct dkr_tree tree;
    /* The parent of the container's first process. When a process loses its parent, the
     * kernel makes it a child of `adopter` or of the first process. */
    int64_t adopter;
    dkr_tree_cb cb;
    void *arg;

    unsigned signalled;
    /* The error of the last signal that failed. 0: none did. */
    int failure;
    /* The variables of a process could not be read yet, so it is unclear whether this
     * process belongs to the program. */
    bool is_unsure;
};

/* ---- the worker ---- */

/* Returns false if the process has ended, even if it is still a zombie. */
static bool read_process(int64_t pid, struct process *out)
{
    char text[512];
    (void)dkr_proc_read(pid, "stat", text, sizeof(text)); /* on failure, text is "" */
    /* "PID (NAME) STATE PARENT GROUP SESSION". NAME may contain any character. */
    const char *at = strrchr(text, ')');
    if (at == NULL || strlen(at) < 4 || at[2] == 'Z' || at[2] == 'X') {
        return false;
    }
    at += at[3] == ' ' ? 4 : 3;
    *out = (struct process){.pid = pid, .parent = (int64_t)plug_scan_u64(&at)};
    (void)plug_scan_u64(&at); /* the group */
    out->session = (int64_t)plug_scan_u64(&at);
    return true;
}

static void add(struct processes *list, const struct process *one)
{
    list->v = plug_grow(list->v, list->count, &list->cap, sizeof(list->v[0]));
    list->v[list->count++] = *one;
}

static bool has(const struct processes *list, int64_t pid)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->v[i].pid == pid) {
            return true;
        }
    }
    return false;
}

static void read_all(struct processes *all)
{
    DIR *dir = opendir("/proc");
    if (dir == NULL) {
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    for (struct dirent *e = readdir(dir); e != NULL; e = readdir(dir)) {
        struct process one;
        int64_t pid = 0;
        if (dkr_parse_int(e->d_name, &pid, NULL) == 0 && read_process(pid, &one)) {
            add(all, &one);
        }
    }
    closedir(dir);
}

static int64_t parent_of(const struct processes *list, int64_t pid)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->v[i].pid == pid) {
            return list->v[i].parent;
        }
    }
    return 0;
}

static bool has_mark(struct tree_kill *k, int64_t pid)
{
    char *text = plug_realloc(NULL, ENVIRON_MAX);
    ssize_t len = dkr_proc_read(pid, "environ", text, ENVIRON_MAX);
    if (len <= 0 && dkr_proc_read(pid, "cmdline", text, sizeof("x")) <= 0) {
        /* The process is still in the middle of execve(), or it has ended. */
        k->is_unsure = true;
    } else if (len <= 0) {
        len = dkr_proc_read(pid, "environ", text, ENVIRON_MAX); /* execve() is done now */
    }
    len = len > 0 ? len : 0;
    bool is_there = memmem(text, (size_t)len, k->tree.mark, strlen(k->tree.mark)) != NULL;
    free(text);
    return is_there;
}

/* When a process loses its parent, the kernel makes it a child of the container's first
 * process, or of the engine's process that is the parent of the first process. Only the
 * children of these two processes are searched for the mark, because it would take long
 * to read the variables of all processes on the host. */
static bool is_marked_orphan(struct tree_kill *k, const struct process *p)
{
    return k->tree.mark[0] != '\0' && p->parent > 0 &&
           (p->parent == k->tree.first_pid || p->parent == k->adopter) &&
           has_mark(k, p->pid);
}

static bool
belongs(struct tree_kill *k, const struct processes *found, const struct process *p)
{
    return (k->tree.pid > 0 && p->session == k->tree.pid) || has(found, p->parent) ||
           is_marked_orphan(k, p);
}

static void signal_one(struct tree_kill *k, int64_t pid)
{
    bool is_hang_up = k->tree.is_hang_up;
    int rc = dkr_pid_signal(pid, k->tree.engine_id, is_hang_up ? SIGHUP : SIGKILL);
    if (rc == 0 && is_hang_up) {
        /* A job that was stopped with Ctrl-Z gets no other signal until it continues. */
        rc = dkr_pid_signal(pid, k->tree.engine_id, SIGCONT);
    }
    if (rc == 0) {
        k->signalled++;
    } else if (rc != -ESRCH) {
        /* -ESRCH means that the process has ended meanwhile. */
        k->failure = rc;
    }
}

/* Signal the processes of the program that are not in `found` yet. Parents are signalled
 * first, because a shell starts its next command when its child is killed. */
static void
signal_new(struct tree_kill *k, const struct processes *all, struct processes *found)
{
    size_t before = 0;
    do {
        before = found->count;
        for (size_t i = 0; i < all->count; i++) {
            const struct process *p = &all->v[i];
            if (!has(found, p->pid) && belongs(k, found, p)) {
                add(found, p);
                signal_one(k, p->pid);
            }
        }
    } while (found->count > before);
}

static void on_work(void *arg)
{
    struct tree_kill *k = arg;
    struct processes found = {0};
    size_t before = 0;

    for (int round = 0; round < ROUNDS_MAX; round++) {
        struct processes all = {0};
        before = found.count;
        read_all(&all);
        k->adopter = parent_of(&all, k->tree.first_pid);
        k->is_unsure = false;
        signal_new(k, &all, &found);
        free(all.v);
        if (found.count == before && !k->is_unsure) {
            break;
        }
        if (k->is_unsure) {
            /* Give the kernel time to load the program. Then its variables can be
             * read. */
            (void)poll(NULL, 0, 1 << round); /* up to 255 ms in all */
        }
    }
    free(found.v);
}

/* ---- the loop ---- */

static void on_work_done(void *arg)
{
    struct tree_kill *k = arg;
    char text[128] = "";

    if (k->failure != 0) {
        (void)snprintf(text, sizeof(text), "the agent cannot kill it: %s", /* fits */
                       mu_strerror(k->failure));
    }
    k->cb(k->arg, k->signalled, text);
    free(k);
}

void dkr_tree_kill(struct dkr_instance *in,
                   const struct dkr_tree *tree,
                   dkr_tree_cb cb,
                   void *arg)
{
    struct tree_kill *k = plug_alloc(sizeof(*k));

    *k = (struct tree_kill){.tree = *tree, .cb = cb, .arg = arg};
    plug_jobs_work(&in->jobs, on_work, on_work_done, k);
}
