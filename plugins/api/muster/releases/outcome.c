/* See outcome.h. */
#include "releases/outcome.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "apps/job_view.h"
#include "kit/json_members.h"
#include "master/app_row.h"
#include "master/history.h"
#include "master/leader.h"
#include "releases/digests.h"
#include "requests/answers.h"
#include "requests/task_names.h"
#include "services/traffic/evidence.h"
#include "volumes/inventory.h"
#include "volumes/list.h"

void mst_each_version(const struct plug_viewer *v,
                      const struct mu_app *app,
                      mu_row_cb cb,
                      void *arg)
{
    (void)plug_view(v, app->pod != NULL ? MU_Q_POD_VERSIONS : MU_Q_APP_VERSIONS, app->id,
                    cb, arg);
}

void mst_write_phase(struct mu_jw *w, const struct mu_deployment_row *d)
{
    static const char *const names[] = {
        [MU_PHASE_ROLLING] = "rolling",
        [MU_PHASE_CANARIES] = "canaries",
        [MU_PHASE_WATCHING] = "watching",
        [MU_PHASE_AWAITS_PROMOTION] = "awaiting_promotion",
        [MU_PHASE_PAUSED] = "paused",
    };
    mu_jw_kv_string(w, "phase", names[d->phase]);
    plug_kv_optional(w, "undoes", d->undoes);
    plug_kv_optional(w, "author", d->author);
    mu_jw_kv_bool(w, "canaries", d->has_canaries);
    mst_write_wait(w, d->wait, d->awaited_app);
}

static void
write_side(struct mu_jw *w, const char *key, uint64_t all, uint64_t bad, uint64_t slow)
{
    plug_kv_object(w, key);
    plug_kv_uint(w, "requests", all);
    plug_kv_uint(w, "bad", bad);
    plug_kv_uint(w, "slow", slow);
    mu_jw_object_end(w);
}

void mst_write_evidence(struct mu_jw *w,
                        const struct mu_app *app,
                        const struct mu_evidence *e)
{
    static const char *const verdicts[] = {"too_little", "no_worse", "worse"};
    char *text = plug_evidence_text(app, e);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "app", app->id);
    mu_jw_kv_string(w, "verdict", verdicts[e->verdict]);
    mu_jw_kv_string(w, "text", text);
    write_side(w, "new", e->new_requests, e->new_bad, e->new_slow);
    write_side(w, "old", e->old_requests, e->old_bad, e->old_slow);
    mu_jw_object_end(w);
    free(text);
}

/* ---- the failure ---- */

struct failure_writer {
    struct mu_jw *w;
    const char *key;
    const struct plug_viewer *viewer;
    int64_t version_ms;
    const struct mu_app_row *row;
    bool may_read;
};

struct run_question {
    struct failure_writer *f;
    const struct mu_local_task_row *app_task;
};

static void on_like_user(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_app_row *)row)->app->user);
}

/* The run of a job has the user of the job, or else of the app that it is like. */
static void ask_about_run(void *arg, const void *row)
{
    const struct run_question *q = arg;
    const struct plug_job_row *job = row;
    const struct plug_viewer *v = q->f->viewer;
    const struct mu_app *app = q->f->row->app;
    struct mu_task_info info = {.framework_id = q->app_task->info->framework_id};
    (void)snprintf(info.id.s, sizeof(info.id.s), "%s",
                   q->f->row->release_failure->task_id);
    if (job->like != NULL ? strcmp(job->like, app->id) == 0 : job->task->image == NULL) {
        mu_text_set(&info.command.user, app->user);
    } else if (job->like != NULL) {
        mu_pairs_add(&info.labels, PLUG_LABEL_LIKE, job->like);
        (void)v->core->query(v->core, MU_Q_APPS, job->like, on_like_user,
                             &info.command.user);
    }
    if (job->task->user != NULL) {
        mu_text_set(&info.command.user, job->task->user);
    }
    const struct mu_local_task_row task = {.info = &info,
                                           .framework_user = q->app_task->framework_user};
    q->f->may_read = plug_may_with_local_task(v, MU_ACTION_ACCESS_SANDBOXES, &task);
    free(info.command.user);
    mu_pairs_release(&info.labels);
}

/* The master has forgotten the task after a failover. So ask about a task that has the
 * same id and user. */
static void ask_about_sandbox(void *arg, const void *row)
{
    struct failure_writer *f = arg;
    struct mu_task_info info = {.command.user = f->row->app->user};
    (void)snprintf(info.id.s, sizeof(info.id.s), "%s", f->row->release_failure->task_id);
    const struct mu_scheduler_row *scheduler = row;
    /* A user who is limited to some groups sees only tasks of Muster's own schedulers. */
    if (scheduler->framework_id != NULL) {
        (void)snprintf(info.framework_id.s, sizeof(info.framework_id.s), "%s",
                       scheduler->framework_id);
    }
    const struct mu_local_task_row task = {.info = &info,
                                           .framework_user = scheduler->user};
    struct plug_app_id job;
    if (plug_job_of_task(info.id.s, &job)) {
        const struct mu_core *core = f->viewer->core;
        f->may_read =
            mst_may_read_old_run(f->viewer, info.id.s); /* the job may be gone */
        (void)core->query(core, PLUG_Q_JOB, job.s, ask_about_run,
                          &(struct run_question){f, &task});
        return;
    }
    const struct mu_pod *pod = f->row->app->pod;
    const char *name = strrchr(info.id.s, '.');
    for (size_t i = 0; pod != NULL && name != NULL && i < pod->container_count; i++) {
        const struct mu_pod_container *c = &pod->containers[i];
        if (strcmp(c->name, name + 1) == 0 && c->command.user != NULL) {
            info.command.user = c->command.user;
        }
    }
    f->may_read = plug_may_with_local_task(f->viewer, MU_ACTION_ACCESS_SANDBOXES, &task);
}

static void write_failed_version(void *arg, const void *row)
{
    struct failure_writer *f = arg;
    struct mu_jw *w = f->w;
    f->row = row;
    const struct mu_release_failure *r = f->row->release_failure;
    if (r == NULL || r->version_ms != f->version_ms) {
        return;
    }
    plug_kv_object(w, f->key);
    mu_jw_kv_string(w, "app", f->row->app->id);
    mst_write_time(w, "version", r->version_ms);
    mu_jw_kv_int(w, "number", f->row->number);
    mu_jw_kv_string(w, "reason", r->reason);
    mst_write_time(w, "at", r->wall_ms);
    plug_kv_optional(w, "task", r->task_id);
    plug_kv_optional(w, "host", r->host);
    if (r->task_id != NULL) {
        (void)f->viewer->core->query(f->viewer->core, MU_Q_SCHEDULER, NULL,
                                     ask_about_sandbox, f);
    }
    if (f->may_read && r->output != NULL) {
        mu_jw_kv_string(w, "output", r->output);
    } else if (f->may_read) {
        mu_jw_kv_bool(w, "awaits_output", true);
    }
    mu_jw_kv_bool(w, "rolled_back", r->rollback_id != NULL);
    plug_kv_optional(w, "rollback", r->rollback_id);
    if (f->row->rollback == MU_ROLLBACK_AUTOMATIC) {
        mu_jw_kv_bool(w, "automatic", true);
    }
    mu_jw_object_end(w);
}

void mst_write_release_failure(struct mu_jw *w,
                               const char *key,
                               const struct plug_viewer *v,
                               const struct mu_app *app,
                               int64_t version_ms)
{
    struct failure_writer f = {.w = w, .key = key, .viewer = v, .version_ms = version_ms};
    mst_each_version(v, app, write_failed_version, &f);
}

/* ---- the outcome ---- */

struct outcome {
    const char *id;
    struct plug_viewer viewer;
    struct mst_object answer;
    struct mu_strings apps; /* the apps and pods whose version it may have made */
    bool is_running, is_known, is_cancelled, has_failed;
};

static void find_in_version(void *arg, const void *row)
{
    struct outcome *o = arg;
    const struct mu_app_row *r = row;
    if (r->made_by == NULL || strcmp(r->made_by, o->id) != 0) {
        return;
    }
    o->is_known = true;
    o->is_cancelled = o->is_cancelled || r->release == MU_RELEASE_CANCELLED ||
                      r->release == MU_RELEASE_FAILED;
    if (r->release_failure != NULL && !o->has_failed) {
        o->has_failed = true;
        mst_write_release_failure(&o->answer.w, "failure", &o->viewer, r->app,
                                  r->app->version_ms);
    }
}

static void find_in_app(void *arg, const void *row)
{
    struct outcome *o = arg;
    mst_each_version(&o->viewer, ((const struct mu_app_row *)row)->app, find_in_version,
                     o);
}

/* A change that restarts nothing only inherits its warnings. */
static void warn_of_app(void *arg, const void *row)
{
    struct outcome *o = arg;
    const struct mu_app_row *r = row;
    if (r->made_by != NULL && strcmp(r->made_by, o->id) == 0 &&
        r->app->last_config_ms == r->app->version_ms) {
        mst_write_image_warnings(&o->answer.w, r->app);
        mst_write_misplaced(&o->answer.w, &o->viewer, r->app);
    }
}

/* The reason of a failure has its evidence, and a rollback has none of its own. */
static void write_traffic_of_app(void *arg, const void *row)
{
    struct outcome *o = arg;
    const struct mu_app_row *r = row;
    if (r->evidence != NULL && r->release_failure == NULL && r->made_by != NULL &&
        strcmp(r->made_by, o->id) == 0) {
        mst_write_evidence(&o->answer.w, r->app, r->evidence);
    }
}

static void write_readiness_of_app(void *arg, const void *row)
{
    struct outcome *o = arg;
    struct mu_jw *w = &o->answer.w;
    const struct mu_app_row *r = row;
    if (r->made_by == NULL || strcmp(r->made_by, o->id) != 0 ||
        (!r->ended_unready && r->dropped_port == 0)) {
        return;
    }
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "app", r->app->id);
    mu_jw_kv_bool(w, "ready", !r->ended_unready);
    if (r->dropped_port != 0) {
        mu_jw_kv_int(w, "closed_port", r->dropped_port);
    }
    mu_jw_object_end(w);
}

static void write_version_of_app(void *arg, const void *row)
{
    struct outcome *o = arg;
    const struct mu_app_row *r = row;
    if (r->made_by != NULL && strcmp(r->made_by, o->id) == 0) {
        mu_jw_kv_int(&o->answer.w, r->app->id, r->number);
    }
}

static void note_made_app(void *arg, const void *row)
{
    struct outcome *o = arg;
    const struct mu_app_row *r = row;
    if (r->made_by != NULL && strcmp(r->made_by, o->id) == 0) {
        mu_strings_add(&o->apps, r->app->id);
    }
}

static void each_app_of_outcome(struct outcome *o, mu_row_cb cb)
{
    for (size_t i = 0; i < o->apps.count; i++) {
        if (plug_view(&o->viewer, MU_Q_APPS, o->apps.v[i], cb, o) <= 0) {
            (void)plug_view(&o->viewer, MU_Q_PODS, o->apps.v[i], cb, o);
        }
    }
}

static void write_stall(struct outcome *o, const struct mu_deployment_row *d)
{
    static const char *const names[] = {[MU_STALL_UNREADY] = "unready",
                                        [MU_STALL_MIGRATION] = "migration",
                                        [MU_STALL_JOB] = "job"};
    if (d->stall != MU_STALL_NONE && d->stall <= MU_STALL_JOB &&
        plug_may(&o->viewer, MU_ACTION_VIEW_APPS, d->stalled_app)) {
        mu_jw_kv_string(&o->answer.w, "stall", names[d->stall]);
        mu_jw_kv_string(&o->answer.w, "stalled_app", d->stalled_app);
    }
}

static void find_running(void *arg, const void *row)
{
    struct outcome *o = arg;
    const struct mu_deployment_row *d = row;
    if (strcmp(d->id, o->id) == 0) {
        o->is_known = true;
        o->is_running = d->phase != MU_PHASE_PAUSED;
        o->is_cancelled = !o->is_running; /* the failed app may be hidden */
        mst_write_phase(&o->answer.w, d);
        mu_jw_kv_bool(&o->answer.w, "serves", d->serves);
        mu_jw_kv_bool(&o->answer.w, "crashing", d->is_crashing);
        write_stall(o, d);
        plug_kv_optional(&o->answer.w, "why", d->waiting_for);
        /* Clients poll a running deployment, so its response must not visit all apps. */
        for (size_t i = 0; o->is_running && i < d->affected_count; i++) {
            mu_strings_add(&o->apps, d->affected[i]);
        }
    }
}

void mst_on_outcome(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct outcome o = {.id = req->params[0]};
    if (!mst_lead(m, x, mst_on_outcome)) {
        return;
    }
    mst_viewer_init(m, req, &o.viewer);
    mst_object_begin(&o.answer);
    int rc = plug_view(&o.viewer, MU_Q_DEPLOYMENTS, NULL, find_running, &o);
    /* Most deployments have just succeeded, and need no search through all versions. The
     * history also knows those that have made no version, such as a deletion. */
    bool is_remembered = rc >= 0 && mst_history_find(m, &o.viewer, o.id, &o.is_cancelled);
    o.is_known = o.is_known || is_remembered;
    if (rc >= 0 && !o.is_running && (!is_remembered || o.is_cancelled)) {
        (void)plug_view(&o.viewer, MU_Q_APPS, NULL, find_in_app, &o);
        (void)plug_view(&o.viewer, MU_Q_PODS, NULL, find_in_app, &o);
    }
    if (!o.is_known) {
        mst_object_drop(&o.answer);
        if (rc < 0) {
            mst_refuse_code(m, x, rc);
        } else {
            mst_refuse(m, x, 404, "No deployment '%.64s' runs, and none is remembered.",
                       o.id);
        }
        return;
    }
    plug_kv_array(&o.answer.w, "warnings");
    if (!o.is_running) {
        (void)plug_view(&o.viewer, MU_Q_APPS, NULL, note_made_app, &o);
        (void)plug_view(&o.viewer, MU_Q_PODS, NULL, note_made_app, &o);
        each_app_of_outcome(&o, warn_of_app);
    }
    mu_jw_array_end(&o.answer.w);
    plug_kv_array(&o.answer.w, "readiness");
    each_app_of_outcome(&o, write_readiness_of_app);
    mu_jw_array_end(&o.answer.w);
    plug_kv_array(&o.answer.w, "traffic");
    each_app_of_outcome(&o, write_traffic_of_app);
    mu_jw_array_end(&o.answer.w);
    if (!o.is_running) {
        plug_kv_object(&o.answer.w, "versions");
        each_app_of_outcome(&o, write_version_of_app);
        mu_jw_object_end(&o.answer.w);
    }
    mu_jw_kv_string(&o.answer.w, "id", o.id);
    mu_jw_kv_string(&o.answer.w, "result",
                    o.is_running     ? "running"
                    : o.has_failed   ? "failed"
                    : o.is_cancelled ? "cancelled"
                                     : "succeeded");
    mst_object_reply(&o.answer, m, x);
    mu_strings_release(&o.apps);
}

/* ---- commands that let a deployment go on ---- */

struct promotion {
    const char *id;
    struct plug_viewer viewer;
    int64_t version_ms;
    bool is_visible, is_forbidden;
};

static void ask_about_apps(void *arg, const void *row)
{
    struct promotion *p = arg;
    const struct mu_deployment_row *d = row;
    for (size_t i = 0; strcmp(d->id, p->id) == 0 && i < d->affected_count; i++) {
        bool sees = plug_may(&p->viewer, MU_ACTION_VIEW_APPS, d->affected[i]);
        p->version_ms = d->version_ms;
        p->is_visible = p->is_visible || sees;
        p->is_forbidden = p->is_forbidden || !sees ||
                          !plug_may(&p->viewer, MU_ACTION_CHANGE_APPS, d->affected[i]);
    }
}

static void command_deployment(struct mst *m,
                               struct mu_http_exchange *x,
                               const struct mu_http_request *req,
                               enum mu_command_type type)
{
    struct promotion p = {.id = req->params[0]};
    mst_viewer_init(m, req, &p.viewer);
    /* The promotion concerns the hidden apps too, so read the rows unfiltered. */
    int rc = m->core->query(m->core, MU_Q_DEPLOYMENTS, NULL, ask_about_apps, &p);
    if (rc < 0) {
        mst_refuse_code(m, x, rc);
    } else if (!p.is_visible) {
        mst_refuse(m, x, 404, "No deployment '%.64s' runs.", p.id);
    } else if (p.is_forbidden) {
        mst_refuse(m, x, 403,
                   "You may not change all apps of this deployment: your role or --acls "
                   "does not allow it.");
    } else {
        struct mu_command_request command = {.type = type, .ids = &p.id, .id_count = 1};
        struct mst_object answer;
        mst_object_begin(&answer);
        mu_jw_kv_string(&answer.w, "deploymentId", p.id);
        mst_write_time(&answer.w, "version", p.version_ms);
        mst_submit(m, x, &command, &answer);
    }
}

void mst_on_promote(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    if (mst_lead(arg, x, mst_on_promote)) {
        command_deployment(arg, x, req, MU_CMD_DEPLOYMENT_PROMOTE);
    }
}

void mst_on_fewer_ports(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    if (mst_lead(arg, x, mst_on_fewer_ports)) {
        command_deployment(arg, x, req, MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS);
    }
}
