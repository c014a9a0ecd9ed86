/* See places.h. */
#include "files/places.h"

#include <stdio.h>
#include <string.h>

/* ---- names ---- */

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

/* ---- find ---- */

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

bool file_place_find(const struct plug_viewer *v,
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

/* ---- list ---- */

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

void file_places_each(const struct plug_viewer *v,
                      uint32_t role,
                      const char *log_file,
                      mu_file_root_cb cb,
                      void *arg)
{
    struct roots r = {v, cb, arg};
    if (log_file != NULL && plug_may(v, MU_ACTION_ACCESS_LOGS, NULL)) {
        cb(arg, log_name(role), log_file);
    }
    if (role == MU_ROLE_AGENT) {
        (void)plug_view(v, MU_Q_LOCAL_TASKS, NULL, show, &r);
    }
}
