/* See frameworks.h. */
#include "master/frameworks.h"

#include <string.h>

#include "common/json_members.h"
#include "master/leader.h"
#include "master/tasks.h"
#include "requests/answers.h"

struct list {
    struct plug_viewer viewer;
    struct mu_jw *w;
    const struct mst_page *page;
};

static void count_task(void *arg, const void *row)
{
    size_t *count = arg;
    const struct mu_task_row *t = row;
    *count += !t->completed;
}

size_t mst_framework_tasks(const struct plug_viewer *v, const struct mu_framework_row *f)
{
    /* The core's number includes hidden tasks, so use it only if the viewer sees all
     * tasks. */
    if (v->sees_all) {
        return f->task_count;
    }
    size_t count = 0;
    (void)plug_view(v, MU_Q_TASKS, f->id, count_task, &count);
    return count;
}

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
    mu_jw_kv_int(w, "tasks", (int64_t)mst_framework_tasks(&l->viewer, f));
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
    const struct mu_framework_row *f = row;
    const struct mst_task_filter filter = {.framework = f->id, .with_ended = true};
    write_members(l, f);
    mu_jw_key(l->w, "task_list");
    uint64_t count = mst_write_tasks(l->w, &l->viewer, &filter, l->page);
    plug_kv_uint(l->w, "task_count", count);
}

void mst_on_frameworks(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    if (!mst_lead(m, x, mst_on_frameworks)) {
        return;
    }
    mst_object_begin(&o);
    struct list l = {.w = &o.w};
    mst_viewer_init(m, req, &l.viewer);
    plug_kv_array(&o.w, "frameworks");
    (void)plug_view(&l.viewer, MU_Q_FRAMEWORKS, NULL, on_framework, &l);
    mu_jw_array_end(&o.w);
    mst_object_reply(&o, m, x);
}

void mst_on_framework(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    struct mst_page page;
    if (!mst_lead(m, x, mst_on_framework) || !mst_get_page(m, x, MST_TASKS_MAX, &page)) {
        return;
    }
    mst_object_begin(&o);
    struct list l = {.w = &o.w, .page = &page};
    mst_viewer_init(m, req, &l.viewer);
    if (plug_view(&l.viewer, MU_Q_FRAMEWORKS, req->params[0], on_the_framework, &l) > 0) {
        mst_object_reply(&o, m, x);
    } else {
        mst_object_drop(&o);
        mst_refuse(m, x, 404, "There is no framework with the id '%.64s'.",
                   req->params[0]);
    }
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
