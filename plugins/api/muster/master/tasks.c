/* See tasks.h. */
#include "master/tasks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "apps/task_key.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/no_work.h"
#include "master/leader.h"
#include "master/task_row.h"

/* Return true if the task is wanted. `app` receives the id of the task's app, or "" if
 * the task belongs to no app. */
static bool is_wanted(const struct mst_task_list *l,
                      const struct mu_task_row *t,
                      struct plug_app_id *app)
{
    const struct mst_task_filter *f = &l->filter;
    if ((t->completed && !f->with_ended) ||
        (f->node != NULL && strcmp(f->node, t->info->agent_id.s) != 0)) {
        return false;
    }
    /* Tasks of other frameworks may have ids that look like those of an app. */
    bool is_of_app =
        mst_scheduler_has(&l->cluster->viewer, &l->scheduler, t->info->framework_id.s) &&
        plug_app_of_task(t->info->id.s, app);
    if (!is_of_app) {
        app->s[0] = '\0';
    }
    return f->app_id == NULL || strcmp(f->app_id, app->s) == 0;
}

/* A task that the master knows, and that the app scheduler may know too. */
struct element {
    struct mu_jw *w;
    struct mst_task_view view;
    int64_t now_ms;
    bool is_written;
};

static void on_app_task(void *arg, const void *row)
{
    struct element *e = arg;
    struct mst_task_view known;
    mst_view_app_task(row, &known);
    known.port = mst_judge_port(row, e->now_ms);
    mst_write_known_task(e->w, &e->view, &known);
    e->is_written = true;
}

/* The master knows the containers of a pod instance as tasks, and does not know the
 * instance itself. */
static void on_instance(void *arg, const void *row)
{
    struct element *e = arg;
    const struct mu_app_task_row *t = row;
    for (size_t i = 0; i < t->container_count; i++) {
        if (strcmp(t->containers[i].task_id, e->view.id) == 0) {
            struct mst_task_view known;
            mst_view_container(t, i, &known);
            mst_write_known_task(e->w, &e->view, &known);
            e->is_written = true;
        }
    }
}

static void on_task(void *arg, const void *row)
{
    struct mst_task_list *l = arg;
    const struct mu_task_row *t = row;
    struct plug_app_id app;
    struct plug_task_key key;
    if (!is_wanted(l, t, &app) || !mst_page_has(&l->page, &l->count)) {
        return;
    }
    struct element e = {.w = &l->json.w, .now_ms = l->cluster->now_ms};
    mst_view_task(t, &e.view);
    e.view.app_id = app.s;
    e.view.host = mst_cluster_host(l->cluster, t->info->agent_id.s);
    e.view.is_unknown = mst_cluster_is_away(l->cluster, e.view.node);
    mu_jw_object_begin(e.w);
    /* These queries fail while the app scheduler loads its state. The answer then lacks
     * the members that only the app scheduler knows. */
    (void)plug_view(&l->cluster->viewer, MU_Q_APP_TASKS, plug_task_key(e.view.id, &key),
                    on_app_task, &e);
    if (!e.is_written) {
        (void)plug_view(&l->cluster->viewer, MU_Q_POD_INSTANCES, key.s, on_instance, &e);
    }
    if (!e.is_written) {
        mst_write_task_members(e.w, &e.view);
    }
    mu_jw_object_end(e.w);
}

static void add_unreported(struct mst_task_list *l, struct mst_task_view *v)
{
    const struct mu_core *core = l->cluster->viewer.core;
    struct plug_task_key key;
    bool has_ended = mu_task_state_is_terminal((enum mu_task_state)v->state);
    if (!has_ended &&
        core->query(core, MU_Q_TASKS, plug_task_key(v->id, &key), plug_ignore_row,
                    NULL) == 0 &&
        mst_page_has(&l->page, &l->count)) {
        v->framework = l->scheduler.s;
        mu_jw_object_begin(&l->json.w);
        mst_write_task_members(&l->json.w, v);
        mu_jw_object_end(&l->json.w);
    }
}

/* A new leader's master does not know the tasks of a host that has not returned. */
static void on_stored_task(void *arg, const void *row)
{
    struct mst_task_list *l = arg;
    const struct mu_app_task_row *t = row;
    struct mst_task_view v;
    if ((!t->is_unknown && t->state != MU_TASK_UNREACHABLE) ||
        (l->filter.node != NULL && strcmp(l->filter.node, t->agent_id) != 0)) {
        return;
    }
    for (size_t i = 0; i < t->container_count; i++) {
        mst_view_container(t, i, &v);
        add_unreported(l, &v);
    }
    if (t->container_count == 0) {
        mst_view_app_task(t, &v);
        add_unreported(l, &v);
    }
}

void mst_task_list_plan(struct mst_task_list *l, struct mst_cluster *c)
{
    l->cluster = c;
    mst_array_begin(&l->json);
    mst_scheduler_id_read(&c->viewer, &l->scheduler);
    mst_cluster_plan(c, MU_Q_TASKS, l->filter.framework, on_task, l);
    if (l->filter.framework == NULL || strcmp(l->filter.framework, l->scheduler.s) == 0) {
        mst_cluster_plan_unreported(c, l->filter.app_id, on_stored_task, l);
    }
}

/* ---- the request ---- */

struct request {
    struct mst_survey survey;
    struct mst_task_list list;
    char node[MST_TEXT_MAX], app[MST_TEXT_MAX], framework[MST_TEXT_MAX];
};

static enum mst_progress answer(struct mst_survey *s)
{
    struct mst_task_list *l = &((struct request *)s)->list;
    struct mst_object o;
    mst_object_begin(&o);
    mst_array_write(&l->json, &o.w, "tasks");
    plug_kv_uint(&o.w, "count", l->count);
    mst_object_reply(&o, s->m, s->x);
    return MST_ANSWERED;
}

static void release(struct mst_survey *s)
{
    mst_array_drop(&((struct request *)s)->list.json);
}

static const char *given(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

void mst_on_tasks(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    struct mst *m = arg;
    (void)req;
    if (!mst_lead(m, x, mst_on_tasks)) {
        return;
    }
    struct request *r = mst_survey_create(m, x, mst_on_tasks, sizeof(*r));
    struct mst_task_filter *filter = &r->list.filter;
    if (!mst_get_text(m, x, "node", r->node) || !mst_get_text(m, x, "app", r->app) ||
        !mst_get_text(m, x, "framework", r->framework) ||
        !mst_get_flag(m, x, "ended", &filter->with_ended) ||
        !mst_get_page(m, x, MST_TASKS_MAX, &r->list.page)) {
        mst_survey_destroy(&r->survey);
        return;
    }
    filter->node = given(r->node);
    filter->app_id = given(r->app);
    filter->framework = given(r->framework);
    r->survey.answer = answer;
    r->survey.release = release;
    mst_cluster_plan_nodes(&r->survey.cluster);
    mst_task_list_plan(&r->list, &r->survey.cluster);
    mst_survey_run(&r->survey);
}
