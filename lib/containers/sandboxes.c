/* See sandboxes.h. The layout is that of Mesos:
 * slaves/ID/frameworks/ID/executors/ID/runs/ID, and below that tasks/ID in a pod. */
#include "sandboxes.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "apps/app_of_task.h"
#include "containers/sandbox_file.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum level { AGENTS, FRAMEWORKS, EXECUTORS, RUNS, TASKS };

struct sandbox_walk {
    const char *framework, *app, *executor;
    plug_sandbox_cb cb;
    void *arg;
};

struct mu_strings plug_names_in(const char *dir, const char *sub)
{
    struct mu_strings names = {0};
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, sub);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    (void)plug_read_names(fd, 1000000, &names); /* it refuses -1 */
    plug_close(fd);
    return names;
}

static bool is_of_app(const struct sandbox_walk *w, const char *id)
{
    struct plug_app_id app;
    return plug_app_of_task(id, &app) && (w->app == NULL || strcmp(app.s, w->app) == 0);
}

/* NOLINTNEXTLINE(misc-no-recursion): there are five levels */
static void walk_level(struct sandbox_walk *w, const char *dir, enum level level)
{
    static const char *const subs[] = {"slaves", "frameworks", "executors", "runs",
                                       "tasks"};
    struct mu_strings names = plug_names_in(dir, subs[level]);
    for (size_t i = 0; i < names.count; i++) {
        const char *name = names.v[i];
        if (strcmp(name, "latest") == 0 ||
            (level == FRAMEWORKS && w->framework != NULL &&
             strcmp(name, w->framework) != 0) ||
            ((level == EXECUTORS || level == TASKS) && !is_of_app(w, name))) {
            continue;
        }
        mu_auto_free char *path = mu_xasprintf("%s/%s/%s", dir, subs[level], name);
        /* The containerizer `docker` keeps a file beside each sandbox. */
        struct stat st;
        if (level == RUNS && (lstat(path, &st) < 0 || !S_ISDIR(st.st_mode))) {
            continue;
        }
        w->executor = level == EXECUTORS ? name : w->executor;
        if (level == TASKS) {
            w->cb(w->arg, name, dir, path);
        } else if (level == RUNS &&
                   strstr(strrchr(w->executor, '.'), ".instance-") == NULL) {
            w->cb(w->arg, w->executor, path, path);
        } else {
            walk_level(w, path, level + 1);
        }
    }
    mu_strings_release(&names);
}

void plug_sandboxes_each(const char *work_dir,
                         const char *framework,
                         const char *app,
                         plug_sandbox_cb cb,
                         void *arg)
{
    walk_level(&(struct sandbox_walk){framework, app, ".", cb, arg}, work_dir, AGENTS);
}
