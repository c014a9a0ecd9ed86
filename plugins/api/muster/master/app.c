/* See app.h. */
#include "master/app.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/time.h>

#include "apps/app_engine.h"
#include "apps/app_of_task.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/codec_warnings.h"
#include "definitions/compose_summary.h"
#include "fields/codec_fields.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "master/app_row.h"
#include "master/apps.h"
#include "master/leader.h"
#include "master/scheduler_id.h"
#include "master/task_row.h"
#include "master/tasks.h"
#include "outages/outages.h"
#include "releases/digests.h"
#include "releases/outcome.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "rights/walls.h"
#include "volumes/list.h"

/* The list "waiting" has entries for at most this many tasks. */
#define WAITING_MAX 10

#define FAILURES_MAX 10

/* All strings are borrowed. */
struct failure {
    int64_t at_ms;
    int64_t version_ms; /* of the task's definition; INT64_MAX: not known */
    const char *task, *host, *agent, *message;
    uint32_t state;
};

struct writer {
    struct mst_survey survey;
    char id[MU_APP_ID_MAX + 2];
    bool is_pod;
    struct mst_page page;
    struct mst_array tasks;
    uint64_t task_count;
    struct mu_strings waiting;             /* sentences about tasks */
    struct failure failures[FAILURES_MAX]; /* the newest first */
    size_t failure_count;
    struct mu_strings texts; /* of the failures */
    struct mst_object o;
    const char *deployment;
};

/* An app can have thousands of tasks, so clients read them in pages. */
static void write_task(struct writer *wr, struct mst_task_view *v)
{
    v->is_unknown = v->is_unknown || mst_cluster_is_away(&wr->survey.cluster, v->node);
    if (mst_page_has(&wr->page, &wr->task_count)) {
        mu_jw_object_begin(&wr->tasks.w);
        mst_write_task_members(&wr->tasks.w, v);
        mu_jw_object_end(&wr->tasks.w);
    }
}

static void note_waiting(struct writer *wr, const struct mst_task_view *v)
{
    struct mu_buf text;
    struct plug_task_name name;
    if (v->why == NULL || wr->waiting.count >= WAITING_MAX) {
        return;
    }
    mu_buf_init(&text, 16384);
    (void)mu_buf_printf(&text, "%s on %s: %s%s", plug_task_name(v->id, &name), v->host,
                        mst_why_words[v->why_kind].intro, v->why);
    mu_strings_add(&wr->waiting, mu_buf_str(&text));
    mu_buf_release(&text);
}

static void on_task(void *arg, const void *row)
{
    struct writer *wr = arg;
    struct mst_task_view v;
    mst_view_app_task(row, &v);
    v.port = mst_judge_port(row, wr->survey.cluster.now_ms);
    write_task(wr, &v);
    note_waiting(wr, &v);
}

/* Each container of a pod instance is a task, with its own output and files. */
static void on_instance(void *arg, const void *row)
{
    const struct mu_app_task_row *t = row;
    struct mst_task_view v;
    for (size_t i = 0; i < t->container_count; i++) {
        mst_view_container(t, i, &v);
        write_task(arg, &v);
    }
    mst_view_app_task(t, &v);
    note_waiting(arg, &v);
}

/* ---- waiting ---- */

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
    for (size_t i = 0; i < wr->waiting.count; i++) {
        mu_jw_string(&wr->o.w, wr->waiting.v[i]);
    }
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

/* ---- the last failures ---- */

static const char *keep(struct writer *wr, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    mu_strings_add(&wr->texts, text);
    return wr->texts.v[wr->texts.count - 1];
}

static void
write_failure(struct mu_jw *w, const struct failure *f, const struct mu_app_row *app)
{
    const struct mu_task_failure *last = app->last_failure;
    bool is_last = last != NULL && strcmp(last->task_id, f->task) == 0;
    char state[32];
    mst_state_name(f->state, state);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "task", f->task);
    plug_kv_optional(w, "host", f->host);
    plug_kv_optional(w, "agent", f->agent);
    mu_jw_kv_string(w, "state", state);
    plug_kv_optional(w, "message", f->message);
    mst_write_time(w, "at", f->at_ms);
    /* The task had an earlier configuration of the app. */
    if ((is_last ? last->version_ms : f->version_ms) < app->app->last_config_ms) {
        mu_jw_kv_bool(w, "outdated", true);
    }
    mu_jw_object_end(w);
}

/* Insert a copy of the failure in the order of time. Skip the failure if the list already
 * has an entry for the same task, or if the list is full of newer failures. */
static void add(struct writer *wr, const struct failure *f)
{
    struct failure *v = wr->failures;
    size_t at = 0;
    for (size_t i = 0; i < wr->failure_count; i++) {
        /* The master and the app scheduler may both remember the same failure. */
        if (strcmp(v[i].task, f->task) == 0) {
            return;
        }
        at += v[i].at_ms >= f->at_ms;
    }
    if (at == FAILURES_MAX) {
        return;
    }
    if (wr->failure_count == FAILURES_MAX) {
        wr->failure_count--;
    }
    memmove(&v[at + 1], &v[at], (wr->failure_count - at) * sizeof(*v));
    v[at] = *f;
    v[at].task = keep(wr, f->task);
    v[at].host = keep(wr, f->host);
    v[at].agent = keep(wr, f->agent);
    v[at].message = keep(wr, f->message);
    wr->failure_count++;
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
static int64_t version_of(const struct mu_task_info *t)
{
    const char *version = mu_pairs_get(&t->command.env, "MARATHON_APP_VERSION");
    int64_t version_ms;
    return version != NULL && mu_time_parse(version, &version_ms, NULL) == 0 ? version_ms
                                                                             : INT64_MAX;
}

static void on_failed_task(void *arg, const void *row)
{
    struct writer *wr = arg;
    const struct mu_task_row *t = row;
    struct plug_app_id app;
    struct mst_task_view v;
    if (!is_failure(t->state) || !is_explained(t) || plug_is_task_of_run(t->info->id.s) ||
        !plug_app_of_task(t->info->id.s, &app) || strcmp(app.s, wr->id) != 0) {
        return;
    }
    mst_view_task(t, &v);
    const struct failure f = {
        .at_ms = v.ended_ms,
        .version_ms = version_of(t->info),
        .task = v.id,
        .host = mst_cluster_host(&wr->survey.cluster, v.node),
        .agent = v.node,
        .message = v.why,
        .state = v.state,
    };
    add(wr, &f);
}

static void on_framework(void *arg, const void *row)
{
    struct writer *wr = arg;
    const struct mu_framework_row *f = row;
    if (f->is_former) {
        mst_cluster_plan(&wr->survey.cluster, MU_Q_TASKS, f->id, on_failed_task, wr);
    }
}

/* The failures have two sources. The master remembers the tasks that have ended since it
 * became the leader. The app scheduler remembers only the app's last failure, but keeps
 * that failure across failovers. */
static void plan_failures(struct writer *wr)
{
    struct mst_cluster *c = &wr->survey.cluster;
    struct mst_scheduler_id scheduler;
    /* Tasks of other frameworks may have ids that look like those of an app. */
    mst_scheduler_id_read(&c->viewer, &scheduler);
    mst_cluster_plan(c, MU_Q_TASKS, scheduler.s, on_failed_task, wr);
    if (scheduler.has_formers) {
        (void)plug_view(&c->viewer, MU_Q_FRAMEWORKS, NULL, on_framework, wr);
    }
}

static void note_oldest_version(void *arg, const void *row)
{
    int64_t *oldest_ms = arg;
    const struct mu_app *version = ((const struct mu_app_row *)row)->app;
    if (version->version_ms < *oldest_ms) {
        *oldest_ms = version->version_ms;
    }
}

/* The master also remembers the tasks of a deleted app that had the same id. */
static void drop_failures_of_deleted_app(struct writer *wr, const struct mu_app *app)
{
    int64_t oldest_ms = app->version_ms;
    size_t count = 0;
    mst_each_version(&wr->survey.cluster.viewer, app, note_oldest_version, &oldest_ms);
    for (size_t i = 0; i < wr->failure_count; i++) {
        const struct failure *f = &wr->failures[i];
        /* A task can outlive the record of its version, and its host's clock can be slow.
         */
        if (f->at_ms >= oldest_ms || f->version_ms >= oldest_ms) {
            wr->failures[count++] = *f;
        }
    }
    wr->failure_count = count;
}

static void write_failures(struct writer *wr, const struct mu_app_row *app)
{
    const struct mu_task_failure *last = app->last_failure;
    if (wr->failure_count > 0) {
        drop_failures_of_deleted_app(wr, app->app);
    }
    /* For a pod, the app scheduler's last failure names the whole instance. Prefer the
     * failed containers that the master knows, because users can read the output of a
     * container. */
    bool is_known = wr->is_pod && wr->failure_count > 0;
    if (last != NULL && last->state != MU_TASK_FINISHED && !is_known) {
        const struct failure f = {.at_ms = last->wall_ms,
                                  .version_ms = last->version_ms,
                                  .task = last->task_id,
                                  .host = last->host,
                                  .agent = last->agent_id,
                                  .message = last->message,
                                  .state = last->state};
        add(wr, &f);
    }
    plug_kv_array(&wr->o.w, "failures");
    for (size_t i = 0; i < wr->failure_count; i++) {
        write_failure(&wr->o.w, &wr->failures[i], app);
    }
    mu_jw_array_end(&wr->o.w);
}

/* ---- the answer ---- */

static void on_warning(void *arg, const struct mrt_warning *warning)
{
    char *text = plug_format("'%s' %s", warning->member, warning->why);
    mu_jw_string(arg, text);
    free(text);
}

static void write_outage(struct writer *wr, const struct mst_app_facts *f)
{
    struct mst_outages outages = {0};
    if (mst_is_cut_off(f)) {
        plug_kv_optional(&wr->o.w, "outage_why",
                         mst_outages_judge(&outages, &wr->survey.cluster, f, NULL));
    }
    mst_outages_release(&outages);
}

static void note_native_host(void *arg, const void *row)
{
    bool *has_native = arg;
    *has_native |=
        (((const struct mu_agent_row *)row)->runtimes & MU_RUNTIME_NATIVE) != 0;
}

/* An app that runs has no other reason that tells why native hosts stay empty. */
static void write_engine_setting(struct mu_jw *w,
                                 const struct mu_core *core,
                                 const struct mu_app *app)
{
    MU_AUTO_BUF(setting, 4096);
    bool has_native = false;
    if (plug_app_is_docker(app) && plug_app_needs_engine(app, &setting) &&
        core->query(core, MU_Q_AGENTS, NULL, note_native_host, &has_native) > 0 &&
        has_native) {
        mu_jw_kv_string(w, "needs_docker", mu_buf_str(&setting));
    }
}

static void on_app(void *arg, const void *row)
{
    struct writer *wr = arg;
    struct mu_jw *w = &wr->o.w;
    const struct mu_app_row *r = row;
    struct mst_app_facts facts;
    mst_cluster_facts(&wr->survey.cluster, r, &facts);
    (void)mst_write_app_members(w, &facts);
    write_outage(wr, &facts);
    mu_jw_kv_int(w, "version_number", r->number);
    mst_write_may_change(w, &wr->survey.cluster.viewer, r->app->id);
    plug_kv_object(w, "definition");
    PLUG_AUTO_APP *shown = plug_app_shown(&wr->survey.cluster.viewer, r->app);
    mrt_whole_write(w, shown);
    mu_jw_object_end(w);
    mrt_compose_summary_write(w, shown);
    write_engine_setting(w, wr->survey.m->core, shown);
    mst_write_images(w, r->app);
    mst_write_fields(w, wr->survey.m->host, r->app);
    plug_kv_array(w, "warnings");
    mrt_warnings(r->app, on_warning, w);
    mst_write_image_warnings(w, r->app);
    mst_write_field_warnings(w, wr->survey.m->host, r->app);
    mst_write_misplaced(w, &wr->survey.cluster.viewer, r->app);
    mu_jw_array_end(w);
    mst_array_write(&wr->tasks, w, "tasks");
    plug_kv_uint(w, "task_count", wr->task_count);
    write_waiting(wr, &facts);
    mst_write_volumes(w, &wr->survey.cluster.viewer, r->app);
    write_failures(wr, r);
    if (r->release_failure != NULL) {
        mst_write_release_failure(w, "release_failure", &wr->survey.cluster.viewer,
                                  r->app, r->release_failure->version_ms);
    }
    if (r->deployment_count > 0) {
        /* At most one deployment at a time changes an app. */
        wr->deployment = r->deployments[0];
        (void)plug_view(&wr->survey.cluster.viewer, MU_Q_DEPLOYMENTS, NULL, on_deployment,
                        wr);
    }
}

/* rows is the result of the query for the app. */
static void refuse(struct mst_survey *s, int rows)
{
    if (rows == 0 || rows == MU_E_NOT_FOUND) {
        mst_refuse(s->m, s->x, 404, "App '/%s' does not exist.",
                   s->m->host->http_request_of(s->x)->params[0]);
    } else {
        mst_refuse_code(s->m, s->x, rows);
    }
}

static enum mst_progress answer(struct mst_survey *s)
{
    struct writer *wr = (struct writer *)s;
    mst_object_begin(&wr->o);
    int rc = mst_cluster_complete(&s->cluster);
    rc = rc < 0 ? rc
                : plug_view(&s->cluster.viewer, wr->is_pod ? MU_Q_PODS : MU_Q_APPS,
                            wr->id, on_app, wr);
    if (rc > 0) {
        mst_object_reply(&wr->o, s->m, s->x);
    } else {
        mst_object_drop(&wr->o);
        refuse(s, rc);
    }
    return MST_ANSWERED;
}

static void release(struct mst_survey *s)
{
    struct writer *wr = (struct writer *)s;
    mst_array_drop(&wr->tasks);
    mu_strings_release(&wr->waiting);
    mu_strings_release(&wr->texts);
}

static void take_kind(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_app_row *)row)->app->pod != NULL;
}

/* Returns the number of apps and pods that have this id, or a negative code. */
static int find_app(struct writer *wr, const char *id)
{
    const struct plug_viewer *v = &wr->survey.cluster.viewer;
    int len = snprintf(wr->id, sizeof(wr->id), "/%s", id);
    /* If the id does not fit into the buffer, no app can have this id. */
    if (len < 0 || (size_t)len >= sizeof(wr->id)) {
        return 0;
    }
    int rows = plug_view(v, MU_Q_APPS, wr->id, take_kind, &wr->is_pod);
    return rows == 0 ? plug_view(v, MU_Q_PODS, wr->id, take_kind, &wr->is_pod) : rows;
}

void mst_on_app(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_page page;
    /* A URL that ends with "/apps/" means the list. */
    if (req->params[0][0] == '\0') {
        mst_on_apps(arg, x, req);
        return;
    }
    if (!mst_lead(m, x, mst_on_app) || !mst_get_page(m, x, MST_TASKS_MAX, &page)) {
        return;
    }
    struct writer *wr = mst_survey_create(m, x, mst_on_app, sizeof(*wr));
    struct mst_cluster *c = &wr->survey.cluster;
    int rows = find_app(wr, req->params[0]);
    if (rows <= 0) {
        refuse(&wr->survey, rows);
        mst_survey_destroy(&wr->survey);
        return;
    }
    wr->page = page;
    wr->survey.answer = answer;
    wr->survey.release = release;
    mst_array_begin(&wr->tasks);
    mst_cluster_plan_nodes(c);
    /* The longest walk comes first, so that the tasks in the answer are fresh. */
    plan_failures(wr);
    mst_cluster_plan_crowds(c, wr->id);
    mst_cluster_plan_usage(c);
    mst_cluster_plan(c, wr->is_pod ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS, wr->id,
                     wr->is_pod ? on_instance : on_task, wr);
    mst_survey_run(&wr->survey);
}
