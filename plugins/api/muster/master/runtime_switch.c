/* See runtime_switch.h. */
#include "master/runtime_switch.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/app_engine.h"
#include "apps/app_of_task.h"
#include "apps/applying/owners.h"
#include "apps/job_view.h"
#include "apps/mounts/mounts.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/texts.h"
#include "master/leader.h"
#include "peers/refusal.h"
#include "requests/answers.h"

struct switch_check {
    const char *agent_id;
    char *hostname;
    struct mu_jw *w;
    struct mu_strings apps; /* those with a task or a volume on the host */
    struct mu_pairs tasks; /* an app's or task's id -> its setting that needs an engine */
    struct mu_pairs images; /* an app's or job's id -> the image that its tasks get */
    struct mu_pairs paths;  /* the same ids -> the path to which permissions apply */
};

static void
write_obstacle(struct mu_jw *w, const char *name, const char *kind, const char *what)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", name);
    mu_jw_kv_string(w, "kind", kind);
    mu_jw_kv_string(w, "what", what);
    mu_jw_object_end(w);
}

static void note_app(struct switch_check *c, const char *id)
{
    if (!plug_is_listed(&c->apps, id)) {
        mu_strings_add(&c->apps, id);
    }
}

static void note_image(struct switch_check *c, const char *id, const struct mu_app *app)
{
    const struct plug_image image = plug_image_at(app, 0);
    mu_auto_free char *name = plug_image_task_name(&image);
    if (name != NULL && !plug_only_owns_volumes(app)) {
        mu_pairs_set(&c->images, id, name);
        mu_pairs_set(&c->paths, id, app->id);
    }
}

/* The task may be of another framework, of a job, or of an older version of its app. */
static void check_task(void *arg, const void *row)
{
    struct switch_check *c = arg;
    const struct mu_task_info *t = ((const struct mu_task_row *)row)->info;
    struct plug_app_id app;
    bool has_app = plug_app_of_task(t->id.s, &app);
    MU_AUTO_BUF(setting, 4096);
    if (has_app) {
        note_app(c, app.s);
    }
    if (t->container.type == MU_CONTAINER_DOCKER &&
        plug_needs_engine(&t->container, &setting)) {
        mu_pairs_set(&c->tasks, has_app ? app.s : t->id.s, mu_buf_str(&setting));
    }
}

static void check_home(void *arg, const void *row)
{
    struct switch_check *c = arg;
    const struct mu_home_row *h = row;
    if (strcmp(h->agent_id, c->agent_id) == 0) {
        note_app(c, h->app_id);
    }
}

static void check_app(void *arg, const void *row)
{
    struct switch_check *c = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    MU_AUTO_BUF(setting, 4096);
    if (!plug_app_is_docker(app)) {
        return;
    }
    if (plug_app_needs_engine(app, &setting)) {
        mu_pairs_set(&c->tasks, app->id, mu_buf_str(&setting));
    }
    note_image(c, app->id, app);
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        if (mounts.v[i].kind == PLUG_MOUNT_ANONYMOUS && mounts.v[i].is_writable) {
            write_obstacle(c->w, app->id, "anonymous_volume", mounts.v[i].target);
        }
    }
}

static bool borrows_from_host(const struct switch_check *c, const struct mu_app *app)
{
    for (size_t i = 0; i < app->borrows.count; i++) {
        if (plug_is_listed(&c->apps, plug_borrow_at(app, i).lender)) {
            return true;
        }
    }
    return false;
}

/* A stopped service has no task here, but needs the volumes that it shares. */
static void note_borrower(void *arg, const void *row)
{
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (borrows_from_host(arg, app)) {
        note_app(arg, app->id);
    }
}

static void check_job(struct switch_check *c, const struct plug_job_row *job)
{
    MU_AUTO_BUF(setting, 4096);
    if (!plug_app_is_docker(job->task)) {
        return;
    }
    if (plug_app_needs_engine(job->task, &setting)) {
        mu_pairs_set(&c->tasks, job->id, mu_buf_str(&setting));
    }
    note_image(c, job->id, job->task);
}

/* Between its runs, a job is on no host. It cannot follow if it shares a volume of this
 * host, or if its constraints allow no other engine. */
static void check_borrowing_job(void *arg, const void *row)
{
    const struct plug_job_row *job = row;
    if (borrows_from_host(arg, job->task)) {
        check_job(arg, job);
    }
}

static void check_job_of_engine(void *arg, const void *row)
{
    const struct plug_job_row *job = row;
    if (!borrows_from_host(arg, job->task)) {
        check_job(arg, job);
    }
}

static void note_agent(void *arg, const void *row)
{
    struct switch_check *c = arg;
    free(c->hostname);
    c->hostname = plug_strdup(((const struct mu_agent_row *)row)->hostname);
}

void mst_on_runtime_switch(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req)
{
    struct mst *m = arg;
    const struct mu_core *core = m->core;
    if (!mst_lead(m, x, mst_on_runtime_switch)) {
        return;
    }
    struct mst_object o;
    struct switch_check c = {.agent_id = req->params[0], .w = &o.w};
    if (core->query(core, MU_Q_AGENTS, c.agent_id, note_agent, &c) <= 0) {
        mst_refuse_as(m, x, 404, PLUG_NO_AGENT,
                      "No agent with the id '%.64s' is registered.", c.agent_id);
        return;
    }
    mst_object_begin(&o);
    plug_kv_array(&o.w, "obstacles");
    int rc = core->query(core, MU_Q_AGENT_TASKS, c.agent_id, check_task, &c);
    rc = rc < 0 ? rc : core->query(core, MU_Q_HOMES, NULL, check_home, &c);
    rc = rc < 0 ? rc : core->query(core, MU_Q_APPS, NULL, note_borrower, &c);
    for (size_t i = 0; rc >= 0 && i < c.apps.count; i++) {
        rc = core->query(core, MU_Q_APPS, c.apps.v[i], check_app, &c);
    }
    char *key = plug_format(PLUG_JOBS_OF_ENGINE "%s", c.hostname);
    rc = rc < 0 ? rc : core->query(core, PLUG_Q_JOB, NULL, check_borrowing_job, &c);
    rc = rc < 0 ? rc : core->query(core, PLUG_Q_JOB, key, check_job_of_engine, &c);
    free(key);
    for (size_t i = 0; i < c.tasks.count; i++) {
        write_obstacle(&o.w, c.tasks.v[i].key, "setting", c.tasks.v[i].value);
    }
    mu_jw_array_end(&o.w);
    plug_kv_array(&o.w, "images");
    for (size_t i = 0; i < c.images.count; i++) {
        mu_jw_object_begin(&o.w);
        mu_jw_kv_string(&o.w, "name", c.images.v[i].key);
        mu_jw_kv_string(&o.w, "app", c.paths.v[i].value);
        mu_jw_kv_string(&o.w, "image", c.images.v[i].value);
        mu_jw_object_end(&o.w);
    }
    mu_jw_array_end(&o.w);
    mu_pairs_release(&c.images);
    mu_pairs_release(&c.paths);
    free(c.hostname);
    mu_strings_release(&c.apps);
    mu_pairs_release(&c.tasks);
    /* MU_E_UNSUPPORTED: this master has no app scheduler. */
    if (rc < 0 && rc != MU_E_UNSUPPORTED) {
        mst_object_drop(&o);
        mst_refuse_code(m, x, rc);
        return;
    }
    mst_object_reply(&o, m, x);
}
