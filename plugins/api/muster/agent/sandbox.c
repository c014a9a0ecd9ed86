/* See sandbox.h. */
#include "agent/sandbox.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/alloc.h"
#include "common/no_work.h"
#include "requests/answers.h"
#include "requests/task_names.h"

struct search {
    const struct plug_viewer *viewer;
    enum mu_action action;
    struct mst_sandbox found;
    bool is_allowed; /* the user may do `action` with the found task */
};

static void on_task(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_local_task_row *t = row;
    /* Several tasks may have used the same id. Prefer a running task, and otherwise take
     * the newest task. Running tasks are listed first, then completed tasks, oldest
     * first. */
    if (s->found.directory == NULL || s->found.has_ended) {
        free(s->found.directory);
        s->found.directory = plug_strdup(t->sandbox);
        s->found.has_ended =
            t->completed || mu_task_state_is_terminal((enum mu_task_state)t->state);
        s->is_allowed = plug_may_with_local_task(s->viewer, s->action, t);
    }
}

bool mst_task_has_ended(struct mst *m, const char *task_id)
{
    /* If the agent no longer knows the task, treat the task as ended. */
    struct plug_viewer all;
    struct search s = {.viewer = &all, .found = {.has_ended = true}};
    plug_viewer_init_all(&all, m->host, m->core);
    (void)plug_view(&all, MU_Q_LOCAL_TASKS, task_id, on_task, &s);
    free(s.found.directory);
    return s.found.has_ended;
}

bool mst_sandbox_wanted(struct mst *m,
                        struct mu_http_exchange *x,
                        enum mu_action action,
                        struct mst_sandbox *out)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    struct mu_task_id whole;
    const char *task_id = mst_get_task(m, x, MU_Q_LOCAL_TASKS, &whole);
    if (task_id == NULL) {
        return false;
    }
    struct plug_viewer viewer;
    struct search s = {.viewer = &viewer, .action = action, .found = {.has_ended = true}};
    mst_viewer_init(m, req, &viewer);
    int visible = plug_view(&viewer, MU_Q_LOCAL_TASKS, task_id, on_task, &s);
    /* Refuse an id that also belongs to a task that is hidden from the user. Otherwise
     * the user could reach the hidden task by starting a task with the same id. */
    bool is_shared =
        !viewer.sees_all && m->core->query(m->core, MU_Q_LOCAL_TASKS, task_id,
                                           plug_ignore_row, NULL) != visible;
    if (s.found.directory == NULL || is_shared) {
        free(s.found.directory);
        mst_refuse(m, x, 404,
                   "This agent knows no task with the id '%.256s'. Tasks that ended long "
                   "ago are forgotten.",
                   task_id);
        return false;
    }
    if (!s.is_allowed) {
        free(s.found.directory);
        mst_refuse(m, x, 403, MST_TASK_FORBIDDEN);
        return false;
    }
    *out = s.found;
    (void)snprintf(out->task_id.s, sizeof(out->task_id.s), "%s", task_id);
    return true;
}

/* ---- the tasks of old runs ---- */

static bool is_file_name(const char *id)
{
    return id[0] != '\0' && id[0] != '.' && strchr(id, '/') == NULL;
}

static void on_own_agent(void *arg, const void *row)
{
    const struct mu_agent_row *agent = row;
    if (agent->work_dir != NULL && agent->id != NULL) {
        *(char **)arg = plug_format("%s/slaves/%s", agent->work_dir, agent->id);
    }
}

char *mst_old_run_wanted(struct mst *m, struct mu_http_exchange *x)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    const char *task_id = req->params[0];
    char framework[MU_ID_MAX], *own = NULL;
    struct plug_viewer viewer;
    mst_viewer_init(m, req, &viewer);
    if (mu_http_query_get(req->query, "framework", 0, framework, sizeof(framework)) < 0 ||
        !is_file_name(framework) || !is_file_name(task_id) ||
        m->core->query(m->core, MU_Q_LOCAL_TASKS, task_id, plug_ignore_row, NULL) != 0 ||
        !mst_may_read_old_run(&viewer, task_id)) {
        return NULL;
    }
    (void)m->core->query(m->core, MU_Q_LOCAL_AGENT, NULL, on_own_agent,
                         &own); /* see `own` */
    /* This is Mesos' layout, in which the executor of a command has the id of its task.
     */
    char *folder = own == NULL ? NULL
                               : plug_format("%s/frameworks/%s/executors/%s/runs", own,
                                             framework, task_id);
    free(own);
    return folder;
}

char *mst_old_run_sandbox(const char *folder)
{
    /* The folder belongs to the agent, and each attempt has an id of its own. So there is
     * one sandbox. */
    DIR *dir = opendir(folder);
    char *found = NULL;
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
    while (dir != NULL && found == NULL && (e = readdir(dir)) != NULL) {
        struct stat st;
        if (e->d_name[0] != '.' &&
            fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISDIR(st.st_mode)) {
            found = plug_format("%s/%s", folder, e->d_name);
        }
    }
    if (dir != NULL) {
        (void)closedir(dir); /* nothing was written */
    }
    return found;
}
