/* See files.h. */
#include "files.h"

#include <stdio.h>
#include <string.h>

#include <muster/kind/api.h>

#include "base/alloc.h"
#include "reader.h"
#include "rights/viewer.h"

/* ---- places ---- */

/* Finds the directory or the log that the path in a request begins with.
 *
 * Each sandbox has several names: its own path, the same path with its last component
 * replaced by "latest", and Mesos' virtual path "/frameworks/F/executors/E/runs/latest".
 * Loop thread. */

/* Longer paths are answered with 404, because no sandbox has such a long path. */
#define FILES_PATH_MAX 1536

struct file_place {
    size_t name_len; /* length of the prefix that names the place */
    char directory[FILES_PATH_MAX];
    bool is_log;  /* the place is the log, and not a directory */
    bool is_live; /* it belongs to a running task */
    bool may_read;
};

typedef void (*name_cb)(void *arg, const char *name, const struct mu_local_task_row *t);

/* Call cb for each name of the task's sandbox. */
static void each_name(const struct mu_local_task_row *t, name_cb cb, void *arg)
{
    char name[FILES_PATH_MAX];
    const struct mu_executor_info *e = t->info->executor;
    const char *const executors[] = {t->info->id.s, e != NULL ? e->id.s : NULL};
    const char *slash = strrchr(t->sandbox, '/');
    cb(arg, t->sandbox, t);
    (void)snprintf(name, sizeof(name), "%.*s/latest",
                   slash == NULL ? 0 : (int)(slash - t->sandbox), t->sandbox);
    cb(arg, name, t);
    /* Mesos has this virtual path, so that clients can read a sandbox without knowing the
     * agent's work directory. The task's id is also accepted as the executor's id,
     * because in Mesos the executor of a command has the id of its task. */
    for (size_t i = 0; i < 2 && executors[i] != NULL; i++) {
        (void)snprintf(name, sizeof(name), "/frameworks/%s/executors/%s/runs/latest",
                       t->info->framework_id.s, executors[i]);
        cb(arg, name, t);
    }
}

static const char *log_name(uint32_t role)
{
    return role == MU_ROLE_MASTER ? "/master/log" : "/slave/log";
}

struct lookup {
    const struct plug_viewer *viewer;
    const char *path;
    struct file_place found;
};

/* Return true if path is the directory or is inside it. This only compares the
 * strings. */
static bool is_below(const char *path, const char *directory)
{
    size_t n = strlen(directory);
    /* A slash must follow. Otherwise "/runs/10" would seem to be inside "/runs/1". */
    return n > 0 && strncmp(path, directory, n) == 0 &&
           (path[n] == '\0' || path[n] == '/');
}

/* Choose this name if it matches a longer part of the path than the best name so far.
 * Several tasks may have used the same id, so they can have the same name. Among these
 * tasks, a running task wins. If none runs, the newest task wins. This works because the
 * query lists running tasks first, and then the completed tasks from the oldest to the
 * newest. */
static void try_name(void *arg, const char *name, const struct mu_local_task_row *t)
{
    struct lookup *l = arg;
    struct file_place *p = &l->found;
    size_t len = strlen(name);
    if (is_below(l->path, name) &&
        (len > p->name_len || (len == p->name_len && !p->is_live))) {
        p->name_len = len;
        p->is_live = !t->completed;
        p->may_read = plug_may_with_local_task(l->viewer, MU_ACTION_ACCESS_SANDBOXES, t);
        (void)snprintf(p->directory, sizeof(p->directory), "%s", t->sandbox);
    }
}

static void match(void *arg, const void *row)
{
    each_name(row, try_name, arg);
}

/* Return false if the path names neither the log nor a sandbox, or if the user `v` may
 * not see the sandbox's task. log_file may be NULL. */
static bool file_place_find(const struct plug_viewer *v,
                            uint32_t role,
                            const char *log_file,
                            const char *path,
                            struct file_place *out)
{
    struct lookup l = {.viewer = v, .path = path};
    const char *log = log_name(role);
    if (log_file != NULL && is_below(path, log)) {
        *out = (struct file_place){.name_len = strlen(log),
                                   .is_log = true,
                                   .may_read = plug_may(v, MU_ACTION_ACCESS_LOGS, NULL)};
        return true;
    }
    if (role == MU_ROLE_AGENT && strlen(path) < FILES_PATH_MAX) {
        (void)plug_view(v, MU_Q_LOCAL_TASKS, NULL, match, &l);
    }
    *out = l.found;
    return l.found.name_len > 0;
}

struct roots {
    const struct plug_viewer *viewer;
    mu_file_root_cb cb;
    void *arg;
};

static void show_name(void *arg, const char *name, const struct mu_local_task_row *t)
{
    const struct roots *r = arg;
    r->cb(r->arg, name, t->sandbox);
}

static void show(void *arg, const void *row)
{
    const struct roots *r = arg;
    if (plug_may_with_local_task(r->viewer, MU_ACTION_ACCESS_SANDBOXES, row)) {
        each_name(row, show_name, arg);
    }
}

/* ---- requests ---- */

struct mu_file {
    const struct mu_host *host;
    mu_file_cb cb;
    void *arg;
    struct file_reader reader;
    bool is_working; /* a worker is reading, or done() has not run yet */
    bool is_closed;
};

static void destroy(struct mu_file *f)
{
    file_reader_release(&f->reader);
    free(f);
}

static void work(void *arg)
{
    struct mu_file *f = arg;
    file_reader_run(&f->reader);
}

static void done(void *arg)
{
    struct mu_file *f = arg;
    const struct file_reader *r = &f->reader;
    f->is_working = false;
    if (f->is_closed) {
        destroy(f);
        return;
    }
    const struct mu_file_part part = {
        .struct_size = sizeof(part),
        .status = r->status,
        .text = r->text,
        .rows = r->rows,
        .row_count = r->row_count,
        .data = r->body.data,
        .len = r->body.len,
        .offset = r->offset,
        .size = r->size,
        .has_more = r->fd >= 0,
        .is_broken = r->is_broken,
    };
    f->cb(f->arg, &part); /* this may close f */
}

int files_next(struct mu_file *f)
{
    int rc = f->host->work(f->host, work, done, f);
    f->is_working = rc >= 0;
    return rc;
}

void files_close(struct mu_file *f)
{
    if (f->is_working) {
        f->is_closed = true;
    } else {
        destroy(f);
    }
}

/* Find the sandbox or log that the request names, or store the HTTP status of the refusal
 * in `r`. This runs before the worker starts, because a worker must not call the core. */
static void
aim(const struct files *files, const struct mu_file_ask *ask, struct file_reader *r)
{
    struct plug_viewer viewer;
    struct file_place place;
    plug_viewer_init_person(&viewer, files->host, files->core, ask->principal);
    if (!file_place_find(&viewer, ask->role, files->log_file, ask->path, &place)) {
        r->status = 404;
        return;
    }
    if (!place.may_read) {
        r->status = 403;
        (void)snprintf(r->text, sizeof(r->text), "You may not read %s.\n",
                       place.is_log ? "the log" : "the files of this task");
        return;
    }
    /* Copy the strings, because the worker may still use them after the request has
     * ended. */
    r->path = mu_xstrdup(ask->path);
    r->rest = mu_xstrdup(ask->path + place.name_len);
    r->directory = place.is_log ? NULL : mu_xstrdup(place.directory);
    r->log = place.is_log ? mu_xstrdup(files->log_file) : NULL;
    r->offset = ask->offset;
    r->length = ask->length;
}

struct mu_file *
files_open(void *instance, const struct mu_file_ask *ask, mu_file_cb cb, void *arg)
{
    const struct files *files = instance;
    struct mu_file *f = MU_NEW(struct mu_file);
    *f = (struct mu_file){.host = files->host, .cb = cb, .arg = arg};
    file_reader_init(&f->reader, ask->verb);
    aim(files, ask, &f->reader);
    /* A refused request also goes to the worker, so that cb always runs later. */
    if (files_next(f) < 0) {
        destroy(f);
        return NULL;
    }
    return f;
}

void files_roots(
    void *instance, uint32_t role, const char *principal, mu_file_root_cb cb, void *arg)
{
    const struct files *files = instance;
    struct plug_viewer viewer;
    plug_viewer_init_person(&viewer, files->host, files->core, principal);
    struct roots r = {&viewer, cb, arg};
    if (files->log_file != NULL && plug_may(&viewer, MU_ACTION_ACCESS_LOGS, NULL)) {
        cb(arg, log_name(role), files->log_file);
    }
    if (role == MU_ROLE_AGENT) {
        (void)plug_view(&viewer, MU_Q_LOCAL_TASKS, NULL, show, &r);
    }
}
