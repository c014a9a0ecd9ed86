/* See frameworks.h. */
#include "master/frameworks.h"

#include <string.h>

#include "kit/json_members.h"
#include "master/leader.h"
#include "master/tasks.h"
#include "requests/answers.h"

struct list {
    struct mst_survey survey;
    struct mu_jw *w;
    struct mst_task_list tasks; /* for one framework */
};

static void write_members(struct list *l, const struct mu_framework_row *f)
{
    struct mu_jw *w = l->w;
    mu_jw_kv_string(w, "id", f->id);
    plug_kv_optional(w, "name", f->name);
    mu_jw_kv_string(w, "status", f->completed ? "ended" : f->active ? "active" : "away");
    if (f->is_former) {
        mu_jw_kv_bool(w, "former", true);
    }
    plug_kv_optional(w, "user", f->user);
    plug_kv_optional(w, "role", f->role);
    plug_kv_array(w, "roles");
    for (size_t i = 0; i < f->role_count; i++) {
        mu_jw_string(w, f->roles[i]);
    }
    mu_jw_array_end(w);
    plug_kv_optional(w, "hostname", f->hostname);
    plug_kv_optional(w, "principal", f->principal);
    plug_kv_optional(w, "webui_url", f->webui_url);
    /* The core calls reserved resources "used", as Mesos does. In this API, "used" means
     * measured. */
    mst_write_resources(w, "reserved", f->used);
    mst_write_resources(w, "offered", f->offered);
    mu_jw_kv_int(w, "tasks", (int64_t)mst_cluster_tasks_of(&l->survey.cluster, f));
    mst_write_time(w, "registered", f->registered_ms);
    mst_write_time(w, "reregistered", f->reregistered_ms);
    mst_write_time(w, "ended", f->unregistered_ms);
}

static void on_framework(void *arg, const void *row)
{
    struct list *l = arg;
    mu_jw_object_begin(l->w);
    write_members(l, row);
    mu_jw_object_end(l->w);
}

/* The answer about a single framework has its members, and a page of its tasks. */
static void on_the_framework(void *arg, const void *row)
{
    struct list *l = arg;
    write_members(l, row);
    mst_array_write(&l->tasks.json, l->w, "task_list");
    plug_kv_uint(l->w, "task_count", l->tasks.count);
}

static enum mst_progress answer_all(struct mst_survey *s)
{
    struct list *l = (struct list *)s;
    struct mst_object o;
    mst_object_begin(&o);
    l->w = &o.w;
    plug_kv_array(&o.w, "frameworks");
    (void)plug_view(&s->cluster.viewer, MU_Q_FRAMEWORKS, NULL, on_framework, l);
    mu_jw_array_end(&o.w);
    mst_object_reply(&o, s->m, s->x);
    return MST_ANSWERED;
}

void mst_on_frameworks(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    (void)req;
    if (!mst_lead(arg, x, mst_on_frameworks)) {
        return;
    }
    struct list *l = mst_survey_create(arg, x, mst_on_frameworks, sizeof(*l));
    l->survey.answer = answer_all;
    mst_cluster_plan_counts(&l->survey.cluster, NULL);
    mst_survey_run(&l->survey);
}

static enum mst_progress answer_one(struct mst_survey *s)
{
    struct list *l = (struct list *)s;
    const char *id = l->tasks.filter.framework;
    struct mst_object o;
    mst_object_begin(&o);
    l->w = &o.w;
    if (plug_view(&s->cluster.viewer, MU_Q_FRAMEWORKS, id, on_the_framework, l) > 0) {
        mst_object_reply(&o, s->m, s->x);
    } else {
        mst_object_drop(&o);
        mst_refuse(s->m, s->x, 404, "There is no framework with the id '%.64s'.", id);
    }
    return MST_ANSWERED;
}

static void release(struct mst_survey *s)
{
    mst_array_drop(&((struct list *)s)->tasks.json);
}

void mst_on_framework(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    struct mst_page page;
    if (!mst_lead(arg, x, mst_on_framework) ||
        !mst_get_page(arg, x, MST_TASKS_MAX, &page)) {
        return;
    }
    struct list *l = mst_survey_create(arg, x, mst_on_framework, sizeof(*l));
    l->tasks.filter =
        (struct mst_task_filter){.framework = req->params[0], .with_ended = true};
    l->tasks.page = page;
    l->survey.answer = answer_one;
    l->survey.release = release;
    mst_cluster_plan_nodes(&l->survey.cluster);
    mst_cluster_plan_counts(&l->survey.cluster, req->params[0]);
    mst_task_list_plan(&l->tasks, &l->survey.cluster);
    mst_survey_run(&l->survey);
}

/* Leave out a resource that has no limit, because 0 would mean that the role gets
 * nothing. */
static void write_limit(struct mu_jw *w, const struct mu_resources *limit)
{
    plug_kv_object(w, "limit");
    for (size_t i = 0; i < limit->count; i++) {
        const struct mu_resource *r = &limit->v[i];
        if (strcmp(r->name, "mem") == 0 || strcmp(r->name, "disk") == 0) {
            mst_write_bytes(w, r->name, r->scalar_milli);
        } else {
            mu_jw_kv_milli(w, r->name, r->scalar_milli);
        }
    }
    mu_jw_object_end(w);
}

static void on_role(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_role_row *r = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", r->name);
    mu_jw_kv_milli(w, "weight", (int64_t)r->weight_milli);
    plug_kv_array(w, "frameworks");
    for (size_t i = 0; i < r->framework_count; i++) {
        mu_jw_string(w, r->frameworks[i]);
    }
    mu_jw_array_end(w);
    mst_write_resources(w, "reserved", r->allocated);
    mst_write_resources(w, "offered", r->offered);
    mst_write_resources(w, "kept", r->reserved);
    if (r->guarantee != NULL) {
        mst_write_resources(w, "guarantee", r->guarantee);
        write_limit(w, r->limit);
    }
    mu_jw_object_end(w);
}

void mst_on_roles(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_roles)) {
        return;
    }
    mst_object_begin(&o);
    mst_viewer_init(m, req, &viewer);
    plug_kv_array(&o.w, "roles");
    (void)plug_view(&viewer, MU_Q_ROLES, NULL, on_role, &o.w);
    mu_jw_array_end(&o.w);
    mst_object_reply(&o, m, x);
}
