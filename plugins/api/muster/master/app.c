/* See app.h. */
#include "master/app.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/time.h>

#include "common/alloc.h"
#include "common/app_of_task.h"
#include "common/json_members.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/codec_warnings.h"
#include "master/app_row.h"
#include "master/apps.h"
#include "master/cluster.h"
#include "master/leader.h"
#include "master/scheduler_id.h"
#include "master/task_row.h"
#include "master/tasks.h"
#include "releases/outcome.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "volumes/list.h"

/* The list "waiting" has entries for at most this many tasks. */
#define WAITING_MAX 10

struct writer {
    struct mst_object o;
    struct mst_cluster cluster;
    struct mst_page page;
    uint64_t at; /* the number of tasks so far */
    const char *deployment;
};

/* An app can have thousands of tasks, so clients read them in pages. */
static void write_task(struct writer *wr, const struct mst_task_view *v)
{
    if (mst_page_has(&wr->page, &wr->at)) {
        mu_jw_object_begin(&wr->o.w);
        mst_write_task_members(&wr->o.w, v);
        mu_jw_object_end(&wr->o.w);
    }
}

static void on_task(void *arg, const void *row)
{
    struct mst_task_view v;
    mst_view_app_task(row, &v);
    write_task(arg, &v);
}

/* Each container of a pod instance is a task, with its own output and files. */
static void on_instance(void *arg, const void *row)
{
    const struct mu_app_task_row *t = row;
    for (size_t i = 0; i < t->container_count; i++) {
        struct mst_task_view v;
        mst_view_container(t, i, &v);
        write_task(arg, &v);
    }
}

/* ---- waiting ---- */

static void on_waiting_task(void *arg, const void *row)
{
    struct writer *wr = arg;
    struct mst_task_view v;
    struct mu_buf text;
    struct plug_task_name name;
    mst_view_app_task(row, &v);
    if (v.why == NULL || wr->at++ >= WAITING_MAX) {
        return;
    }
    mu_buf_init(&text, 16384);
    (void)mu_buf_printf(&text, "%s on %s: %s%s", plug_task_name(v.id, &name), v.host,
                        v.why_intro != NULL ? v.why_intro : "", v.why);
    mu_jw_string(&wr->o.w, mu_buf_str(&text));
    mu_buf_release(&text);
}

/* An app can wait for several things at once. The verdict (verdict/app_verdict.h) names
 * only the most important reason. This list has all reasons. */
static void write_waiting(struct writer *wr, const struct mst_app_facts *f)
{
    struct mu_buf text;
    mu_buf_init(&text, 32768);
    plug_kv_array(&wr->o.w, "waiting");
    if (f->deployment != NULL) {
        (void)mu_buf_puts(&text, "the deployment: ");
        mst_put_deployment(f->deployment, f->row->app->id, &text);
        mu_jw_string(&wr->o.w, mu_buf_str(&text));
        mu_buf_clear(&text);
    }
    if (f->queued != NULL && f->queued->count > 0) {
        (void)mu_buf_printf(&text, "%" PRIu32 " %s: %s", f->queued->count,
                            f->queued->count == 1 ? "instance to launch"
                                                  : "instances to launch",
                            f->queued->waiting_for);
        mu_jw_string(&wr->o.w, mu_buf_str(&text));
    }
    mu_buf_release(&text);
    /* From here on, `at` counts the tasks that wait for something. */
    wr->at = 0;
    (void)plug_view(&wr->cluster.viewer,
                    f->row->app->pod != NULL ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS,
                    f->row->app->id, on_waiting_task, wr);
    mu_jw_array_end(&wr->o.w);
}

/* ---- the deployment ---- */

static void on_deployment(void *arg, const void *row)
{
    struct writer *wr = arg;
    struct mu_jw *w = &wr->o.w;
    const struct mu_deployment_row *d = row;
    /* The core cannot look up a deployment by id, so this callback gets all
     * deployments. */
    if (strcmp(d->id, wr->deployment) != 0) {
        return;
    }
    plug_kv_object(w, "deployment");
    mu_jw_kv_string(w, "id", d->id);
    mst_write_time(w, "version", d->version_ms);
    mu_jw_kv_int(w, "step", (int64_t)d->current_step);
    plug_kv_array(w, "steps");
    for (size_t i = 0; i < d->step_count; i++) {
        mu_jw_object_begin(w);
        plug_kv_array(w, "actions");
        for (size_t k = 0; k < d->steps[i].count; k++) {
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "action", mst_action_name(d->steps[i].actions[k].kind));
            mu_jw_kv_string(w, "app", d->steps[i].actions[k].app_id);
            mu_jw_object_end(w);
        }
        mu_jw_array_end(w);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    plug_kv_optional(w, "why", d->waiting_for);
    mst_write_phase(w, d);
    mu_jw_object_end(w);
}

/* The last failures of an app, the newest first. */

#define FAILURES_MAX 10

/* All strings are borrowed. */
struct failure {
    int64_t at_ms;
    const char *task, *host, *agent, *message;
    uint32_t state;
    bool is_outdated; /* the task had an earlier configuration of the app */
};

struct list {
    const struct mst_cluster *cluster;
    const struct mu_app_row *row;
    /* The newest first. Rows are valid only during their callback, so a failure is kept
     * as the JSON object that the answer needs. */
    struct entry {
        int64_t at_ms;
        char *task, *json;
    } v[FAILURES_MAX];
    size_t count;
};

static void release(struct entry *e)
{
    free(e->task);
    free(e->json);
}

static char *format(const struct failure *f)
{
    struct mu_buf out;
    struct mu_jw w;
    char state[32];
    mst_state_name(f->state, state);
    mu_buf_init(&out, 65536);
    mu_jw_init(&w, &out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "task", f->task);
    plug_kv_optional(&w, "host", f->host);
    plug_kv_optional(&w, "agent", f->agent);
    mu_jw_kv_string(&w, "state", state);
    plug_kv_optional(&w, "message", f->message);
    mst_write_time(&w, "at", f->at_ms);
    if (f->is_outdated) {
        mu_jw_kv_bool(&w, "outdated", true);
    }
    mu_jw_object_end(&w);
    return mu_buf_take(&out);
}

/* Insert the failure in the order of time. Skip the failure if the list already has an
 * entry for the same task, or if the list is full of newer failures. */
static void add(struct list *l, const struct failure *f)
{
    size_t at = 0;
    for (size_t i = 0; i < l->count; i++) {
        /* The master and the app scheduler may both remember the same failure. */
        if (strcmp(l->v[i].task, f->task) == 0) {
            return;
        }
        at += l->v[i].at_ms >= f->at_ms;
    }
    if (at == FAILURES_MAX) {
        return;
    }
    if (l->count == FAILURES_MAX) {
        release(&l->v[--l->count]);
    }
    memmove(&l->v[at + 1], &l->v[at], (l->count - at) * sizeof(l->v[0]));
    l->v[at] = (struct entry){f->at_ms, plug_strdup(f->task), format(f)};
    l->count++;
}

static bool is_failure(uint32_t state)
{
    /* As in Marathon's lastTaskFailure, a task that finished or was killed has not
     * failed. */
    return mu_task_state_is_terminal((enum mu_task_state)state) &&
           state != MU_TASK_FINISHED && state != MU_TASK_KILLED;
}

/* The master can know that a task has failed before it receives the status update with
 * the reason. Until then, the failure is not worth showing. */
static bool is_explained(const struct mu_task_row *t)
{
    return t->status_count > 0 && is_failure(t->statuses[t->status_count - 1].state);
}

/* The app scheduler forgets a task that has ended, except for the last failure. But the
 * task's variables still name its version. */
static bool is_outdated_task(const struct mu_app_row *row, const struct mu_task_info *t)
{
    const struct mu_task_failure *last = row->last_failure;
    const char *version = mu_pairs_get(&t->command.env, "MARATHON_APP_VERSION");
    int64_t version_ms;
    if (last != NULL && strcmp(last->task_id, t->id.s) == 0) {
        return last->version_ms < row->app->last_config_ms;
    }
    return version != NULL && mu_time_parse(version, &version_ms, NULL) == 0 &&
           version_ms < row->app->last_config_ms;
}

static void on_failed_task(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_task_row *t = row;
    struct plug_app_id app;
    struct mst_task_view v;
    if (!is_failure(t->state) || !is_explained(t) || plug_is_task_of_run(t->info->id.s) ||
        !plug_app_of_task(t->info->id.s, &app) || strcmp(app.s, l->row->app->id) != 0) {
        return;
    }
    mst_view_task(t, &v);
    const struct failure f = {
        .at_ms = v.ended_ms,
        .task = v.id,
        .host = mst_cluster_host(l->cluster, v.node),
        .agent = v.node,
        .message = v.why,
        .state = v.state,
        .is_outdated = is_outdated_task(l->row, t->info),
    };
    add(l, &f);
}

static void on_framework(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_framework_row *f = row;
    if (f->is_former) {
        (void)plug_view(&l->cluster->viewer, MU_Q_TASKS, f->id, on_failed_task, l);
    }
}

/* Write the failures as a JSON array. They have two sources. The master remembers the
 * tasks that have ended since it became the leader. The app scheduler remembers only the
 * app's last failure, but keeps that failure across failovers. */
static void
write_failures(struct mu_jw *w, const struct mst_cluster *c, const struct mu_app_row *app)
{
    const struct mu_task_failure *last = app->last_failure;
    struct mst_scheduler_id scheduler;
    struct list l = {.cluster = c, .row = app};
    /* Tasks of other frameworks may have ids that look like those of an app. */
    mst_scheduler_id_read(&c->viewer, &scheduler);
    (void)plug_view(&c->viewer, MU_Q_TASKS, scheduler.s, on_failed_task, &l);
    if (scheduler.has_formers) {
        (void)plug_view(&c->viewer, MU_Q_FRAMEWORKS, NULL, on_framework, &l);
    }
    /* For a pod, the app scheduler's last failure names the whole instance. Prefer the
     * failed containers that the master knows, because users can read the output of a
     * container. */
    bool is_known = app->app->pod != NULL && l.count > 0;
    if (last != NULL && !is_known) {
        const struct failure f = {.at_ms = last->wall_ms,
                                  .task = last->task_id,
                                  .host = last->host,
                                  .agent = last->agent_id,
                                  .message = last->message,
                                  .state = last->state,
                                  .is_outdated =
                                      last->version_ms < app->app->last_config_ms};
        add(&l, &f);
    }
    mu_jw_array_begin(w);
    for (size_t i = 0; i < l.count; i++) {
        mu_jw_raw(w, l.v[i].json, strlen(l.v[i].json));
        release(&l.v[i]);
    }
    mu_jw_array_end(w);
}

static void on_warning(void *arg, const struct mrt_warning *warning)
{
    char *text = plug_format("'%s' %s", warning->member, warning->why);
    mu_jw_string(arg, text);
    free(text);
}

static void on_app(void *arg, const void *row)
{
    struct writer *wr = arg;
    struct mu_jw *w = &wr->o.w;
    const struct mu_app_row *r = row;
    struct mst_app_facts facts;
    mst_cluster_facts(&wr->cluster, r, &facts);
    (void)mst_write_app_members(w, &facts);
    mu_jw_kv_int(w, "version_number", r->number);
    mst_write_may_change(w, &wr->cluster.viewer, r->app->id);
    plug_kv_object(w, "definition");
    mrt_whole_write(w, r->app);
    mu_jw_object_end(w);
    plug_kv_array(w, "warnings");
    mrt_warnings(r->app, on_warning, w);
    mu_jw_array_end(w);
    plug_kv_array(w, "tasks");
    if (r->app->pod != NULL) {
        (void)plug_view(&wr->cluster.viewer, MU_Q_POD_INSTANCES, r->app->id, on_instance,
                        wr);
    } else {
        (void)plug_view(&wr->cluster.viewer, MU_Q_APP_TASKS, r->app->id, on_task, wr);
    }
    mu_jw_array_end(w);
    plug_kv_uint(w, "task_count", wr->at);
    write_waiting(wr, &facts);
    mst_write_volumes(w, &wr->cluster.viewer, r->app);
    mu_jw_key(w, "failures");
    write_failures(w, &wr->cluster, r);
    if (r->release_failure != NULL) {
        mst_write_release_failure(w, "release_failure", &wr->cluster.viewer, r->app,
                                  r->release_failure->version_ms);
    }
    if (r->deployment_count > 0) {
        /* At most one deployment at a time changes an app. */
        wr->deployment = r->deployments[0];
        (void)plug_view(&wr->cluster.viewer, MU_Q_DEPLOYMENTS, NULL, on_deployment, wr);
    }
}

void mst_on_app(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct plug_viewer viewer;
    struct writer wr = {0};
    char id[MU_APP_ID_MAX + 2];
    /* A URL that ends with "/apps/" means the list. */
    if (req->params[0][0] == '\0') {
        mst_on_apps(arg, x, req);
        return;
    }
    if (!mst_lead(m, x, mst_on_app) || !mst_get_page(m, x, MST_TASKS_MAX, &wr.page)) {
        return;
    }
    int len = snprintf(id, sizeof(id), "/%s", req->params[0]);
    /* If the id does not fit into the buffer, no app can have this id. So the answer is
     * 404. */
    bool is_possible = len > 0 && (size_t)len < sizeof(id);
    mst_viewer_init(m, req, &viewer);
    mst_object_begin(&wr.o);
    int rc = is_possible ? mst_cluster_read(&wr.cluster, &viewer, id) : 0;
    if (is_possible && rc == 0) {
        rc = plug_view(&viewer, MU_Q_APPS, id, on_app, &wr);
        rc = rc == 0 ? plug_view(&viewer, MU_Q_PODS, id, on_app, &wr) : rc;
    }
    if (rc > 0) {
        mst_object_reply(&wr.o, m, x);
    } else {
        mst_object_drop(&wr.o);
        if (rc == 0 || rc == MU_E_NOT_FOUND) {
            mst_refuse(m, x, 404, "App '/%s' does not exist.", req->params[0]);
        } else {
            mst_refuse_code(m, x, rc);
        }
    }
    mst_cluster_release(&wr.cluster);
}
