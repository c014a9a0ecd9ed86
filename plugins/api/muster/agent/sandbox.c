/* See sandbox.h. */
#include "agent/sandbox.h"

#include <stdio.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "containers/sandboxes.h"
#include "interfaces/entrance.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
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
        s->found.container =
            t->container != NULL ? *t->container : (struct mu_container_id){0};
        s->found.task = t->info;
        s->found.containerizer = t->containerizer;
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
    if (!s.is_allowed ||
        (plug_entry_needs_root(req->query) && !plug_may(&viewer, action, "root"))) {
        free(s.found.directory);
        mst_refuse(m, x, 403, MST_TASK_FORBIDDEN);
        return false;
    }
    *out = s.found;
    (void)snprintf(out->task_id.s, sizeof(out->task_id.s), "%s", task_id);
    return true;
}

/* ---- forgotten tasks ---- */

static void on_own_agent(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_agent_row *)row)->work_dir);
}

bool mst_old_task_wanted(struct mst *m,
                         struct mu_http_exchange *x,
                         struct mst_old_task *out)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    struct plug_viewer viewer;
    mst_viewer_init(m, req, &viewer);
    (void)snprintf(out->id, sizeof(out->id), "%s", req->params[0]);
    if (strcmp(out->id, req->params[0]) == 0 &&
        mu_http_query_get(req->query, "framework", 0, out->framework,
                          sizeof(out->framework)) > 0 &&
        m->core->query(m->core, MU_Q_LOCAL_TASKS, out->id, plug_ignore_row, NULL) == 0 &&
        mst_may_read_old_run(&viewer, out->id)) {
        (void)m->core->query(m->core, MU_Q_LOCAL_AGENT, NULL, on_own_agent,
                             &out->work_dir);
    }
    return out->work_dir != NULL;
}

static void
on_old_sandbox(void *arg, const char *id, const char *run, const char *sandbox)
{
    struct mst_old_task *t = arg;
    if (strcmp(id, t->id) == 0) {
        mu_text_set(&t->run, run);
        (void)snprintf(t->below, sizeof(t->below), "%s", sandbox + strlen(run));
    }
}

void mst_old_task_find(struct mst_old_task *t)
{
    struct plug_app_id app;
    if (plug_app_of_task(t->id, &app)) {
        plug_sandboxes_each(t->work_dir, t->framework, app.s, on_old_sandbox, t);
    }
}
