/* See release_world.h. */
#include "release_world.h"

#include <stdio.h>

#include <muster/locked/api.h>
#include <muster/plugin.h>

#include "apps/secret_names.h"
#include "base/prng.h"
#include "cm.h"
#include "codec_records.h"
#include "interfaces/projects.h"
#include "kit/codec_routes.h"
#include "notes.h"
#include "operation.h"
#include "recorder.h"
#include "releases/codec_submission.h"
#include "releases/last_good.h"
#include "releases/record.h"
#include "rollback.h"

extern const struct mu_plugin MU_PLUGIN_SYMBOL(extension_projects);
static const struct mu_plugin *const plugin = &MU_PLUGIN_SYMBOL(extension_projects);

#define SECRET_VALUE "hunter"
#define SCHEDULE "\"schedules\": [{\"id\": \"s\", \"cron\": \"0 * * * *\"}]"

struct mu_timer {
    uint64_t due_ms;
    mu_cb cb;
    void *arg;
};

/* Something that the leader has asked for. */
struct call {
    void (*commit)(struct call *c); /* NULL: that step is done */
    int status;
    void *arg;
    mu_registry_done_cb store_cb;
    mu_command_cb command_cb;
    job_result_cb job_cb;
    void (*sink)(void *arg, const char *data, size_t len);
    struct mu_pairs entries;   /* of the store */
    const struct job *jobs[2]; /* as `jobs` of the world */
    bool deletes_old_job;
    int64_t from, to; /* versions */
    int release;
    struct mu_uuid deployment;
    char *request;
    json_t *response;
};

struct version {
    struct mu_app *app;
    struct mu_uuid made_by, rollback;
    enum mu_release result;
    bool is_undo;
};

static struct {
    struct mu_prng prng;
    const enum world_verdict *verdicts;
    uint64_t now_ms;
    MU_VEC(struct mu_timer *) timers;
    MU_VEC(struct call) calls;
    struct prj *leader;
    struct mu_store_user store_user;
    bool is_loaded;
    /* What survives the leader: */
    struct mu_omap store;
    MU_VEC(struct version) versions; /* oldest first */
    const struct job *jobs[2];       /* shop.old and shop.report */
    MU_VEC(int) values;              /* of the secret; the index is the version */
    int64_t current_value;
    unsigned passed; /* a bit for each release whose deployment has succeeded */
} w;

static int64_t next_version(void)
{
    return (int64_t)++w.now_ms;
}

static int number_of(const char *text)
{
    return (int)strtol(text, NULL, 10);
}

static struct call *add_call(void (*commit)(struct call *c), void *arg)
{
    MU_VEC_PUSH(&w.calls, ((struct call){.commit = commit, .arg = arg}));
    return &w.calls.v[w.calls.count - 1];
}

/* ---- the store ---- */

static int store_open(void *instance,
                      const struct mu_host *host,
                      const struct mu_store_user *user,
                      struct mu_store **out,
                      struct mu_error *err)
{
    (void)instance, (void)host, (void)err;
    w.store_user = *user;
    *out = (struct mu_store *)&w.store;
    return 0;
}

static void store_close(struct mu_store *s)
{
    (void)s;
}

static int
store_get(struct mu_store *s, const char *key, struct mu_slice *out, struct mu_error *err)
{
    (void)s, (void)err;
    const char *value = mu_omap_get(&w.store, key);
    *out = (struct mu_slice){value, value != NULL ? strlen(value) : 0};
    return w.is_loaded ? value != NULL : MU_E_NOT_LEADER;
}

static int store_list(struct mu_store *s,
                      const char *prefix,
                      mu_registry_entry_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    (void)s, (void)err;
    mu_omap_foreach (e, &w.store) {
        if (strncmp(e->key, prefix, strlen(prefix)) == 0) {
            cb(arg, e->key, e->value, strlen(e->value));
        }
    }
    return 0;
}

static void commit_entries(struct call *c)
{
    for (size_t i = 0; i < c->entries.count; i++) {
        const struct mu_pair *e = &c->entries.v[i];
        assert_null(strstr(e->value, SECRET_VALUE));
        free(mu_omap_remove(&w.store, e->key));
        if (e->value[0] != '\0') {
            (void)mu_omap_put(&w.store, e->key, mu_xstrdup(e->value));
        }
    }
}

static int store_commit(struct mu_store *s,
                        const struct mu_registry_op *ops,
                        size_t count,
                        mu_registry_done_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    (void)s, (void)err;
    struct call *c = add_call(commit_entries, arg);
    c->store_cb = cb;
    for (size_t i = 0; i < count; i++) {
        mu_auto_free char *value =
            mu_xstrndup(ops[i].value != NULL ? ops[i].value : "", ops[i].value_len);
        mu_pairs_add(&c->entries, ops[i].key, value);
    }
    return 0;
}

/* ---- the app scheduler ---- */

static struct version *newest(void)
{
    return &w.versions.v[w.versions.count - 1];
}

static int64_t pin_of(const struct mu_app *app)
{
    return number_of(mu_pairs_get(&app->secret_versions, "shop/key"));
}

static struct mu_deployment_row deployment_row(const struct version *v)
{
    static const char *const affected[] = {"/shop/web"};
    return (struct mu_deployment_row){.id = v->made_by.s,
                                      .version_ms = v->app->version_ms,
                                      .affected = affected,
                                      .affected_count = 1};
}

static void tell_of_deployment(enum mu_event_type type)
{
    const struct mu_deployment_row row = deployment_row(newest());
    if (w.leader != NULL) {
        prj_on_event(w.leader, &(struct mu_event){.type = type, .deployment = &row});
    }
}

static void deploy(int release, int64_t pin, struct mu_uuid deployment)
{
    for (size_t i = 0; i < w.versions.count; i++) {
        /* A second deployment of one release would run its migration twice. */
        assert_string_not_equal(w.versions.v[i].made_by.s, deployment.s);
        if (w.versions.v[i].result == MU_RELEASE_RUNNING) {
            w.versions.v[i].result = MU_RELEASE_CANCELLED;
        }
    }
    struct version v = {
        .app = mu_app_create(), .made_by = deployment, .result = MU_RELEASE_RUNNING};
    v.app->id = mu_xstrdup("/shop/web");
    v.app->instances = 1;
    v.app->cmd = mu_xasprintf("%d", release);
    v.app->version_ms = v.app->last_config_ms = next_version();
    prj_expect_version(&v.app->secret_versions, "shop/key", pin);
    MU_VEC_PUSH(&w.versions, v);
    tell_of_deployment(MU_EV_DEPLOYMENT_INFO);
}

static bool has_verdict(void)
{
    enum world_verdict verdict = w.verdicts[number_of(newest()->app->cmd)];
    if (newest()->result == MU_RELEASE_RUNNING) {
        return verdict != WORLD_HANGS;
    }
    return verdict == WORLD_FAILS_LATE &&
           w.now_ms > (uint64_t)newest()->app->version_ms + 3000;
}

static void judge_deployment(void)
{
    struct version *v = newest(), *good = v;
    if (v->result == MU_RELEASE_RUNNING &&
        w.verdicts[number_of(v->app->cmd)] != WORLD_FAILS) {
        v->result = MU_RELEASE_SUCCEEDED;
        w.passed |= 1u << number_of(v->app->cmd);
        tell_of_deployment(MU_EV_DEPLOYMENT_SUCCESS);
        return;
    }
    if (v->result == MU_RELEASE_SUCCEEDED) {
        mu_uuid_make(w.now_ms, 1,
                     &v->made_by); /* the scheduler has reopened the update */
    }
    v->result = MU_RELEASE_FAILED;
    mu_uuid_make(w.now_ms, 2, &v->rollback);
    while (good->result != MU_RELEASE_SUCCEEDED) {
        good--;
    }
    deploy(number_of(good->app->cmd), pin_of(good->app), v->rollback);
    newest()->is_undo = true;
}

static int list_versions(size_t max, mu_row_cb cb, void *arg)
{
    for (size_t i = 0; i < max; i++) {
        const struct version *v = newest() - i;
        const struct mu_release_failure failure = {.reason = "It crashed.",
                                                   .rollback_id = v->rollback.s};
        bool has_failed = v->result == MU_RELEASE_FAILED;
        enum world_verdict verdict = w.verdicts[number_of(v->app->cmd)];
        bool has_ended = v->result == MU_RELEASE_SUCCEEDED;
        bool is_unready = has_ended && verdict == WORLD_ENDS_UNREADY;
        bool crashes = has_ended && verdict == WORLD_CRASHES_AND_STAYS &&
                       w.now_ms > (uint64_t)v->app->version_ms + 3000;
        cb(arg,
           &(struct mu_app_row){.app = v->app,
                                .ended_unready = is_unready,
                                .number = (uint32_t)(w.versions.count - i),
                                .release = v->result,
                                .made_by = v->made_by.s,
                                .is_undo = v->is_undo,
                                .author = v->is_undo ? NULL : "ci",
                                .deployment_count = v->result == MU_RELEASE_RUNNING,
                                .is_known_good = has_ended && !is_unready && !crashes,
                                .release_failure = has_failed ? &failure : NULL,
                                .rollback = has_failed ? MU_ROLLBACK_AUTOMATIC : 0});
    }
    return (int)max;
}

static int core_query(
    const struct mu_core *core, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)core, (void)key;
    if (type == MU_Q_APPS || type == MU_Q_APPS_BELOW || type == MU_Q_APP_VERSIONS) {
        return list_versions(type == MU_Q_APP_VERSIONS ? w.versions.count : 1, cb, arg);
    }
    if (type == MU_Q_DEPLOYMENTS && newest()->result == MU_RELEASE_RUNNING) {
        const struct mu_deployment_row row = deployment_row(newest());
        cb(arg, &row);
    }
    for (size_t i = 0; type == MU_Q_SECRETS && i < w.values.count; i++) {
        mu_auto_free char *version =
            mu_xasprintf("%zu", ((size_t)w.current_value + i) % w.values.count);
        cb(arg, &(struct mu_secret_row){.name = "shop/key", .version = version});
    }
    return 0;
}

static void commit_selection(struct call *c)
{
    assert_int_equal(w.current_value, c->from);
    w.current_value = c->to;
}

static void commit_app(struct call *c)
{
    if (c->from != newest()->app->version_ms) {
        c->status = MU_E_CONFLICT;
    } else {
        deploy(c->release, c->to, c->deployment);
    }
}

static int core_submit(const struct mu_core *core,
                       const struct mu_command_request *cmd,
                       mu_command_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    (void)core, (void)err;
    struct call *c = add_call(NULL, arg);
    c->command_cb = cb;
    if (cmd->type == MU_CMD_SECRET_SELECT) {
        c->commit = commit_selection;
        c->from = number_of(cmd->ids[1]);
        c->to = number_of(cmd->ids[2]);
    } else if (!cmd->dry_run) {
        assert_true(cmd->type == MU_CMD_APPS_PUT && cmd->is_rollback);
        assert_int_not_equal(cmd->apps[0]->restores_ms, 0);
        c->commit = commit_app;
        c->from = number_of(cmd->expected->v[0].value);
        c->to = pin_of(cmd->apps[0]);
        c->release = number_of(cmd->apps[0]->cmd);
        (void)snprintf(c->deployment.s, sizeof(c->deployment.s), "%s",
                       cmd->deployment_id);
    }
    return 0;
}

/* ---- the job scheduler ---- */

static void commit_jobs(struct call *c)
{
    for (size_t i = 0; i < 2; i++) {
        if (c->jobs[i] != NULL) {
            struct job *job = job_clone(c->jobs[i]);
            job->version_ms = next_version();
            job_unref(w.jobs[i]);
            w.jobs[i] = job;
        }
    }
    if (c->deletes_old_job) {
        job_unref(mu_steal(&w.jobs[0]));
    }
}

static int jobs_submit(void *instance,
                       const struct job_command *cmd,
                       job_result_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    (void)instance, (void)err;
    struct call *c = add_call(cmd->dry_run ? NULL : commit_jobs, arg);
    c->job_cb = cb;
    c->deletes_old_job = cmd->id_count > 0;
    assert_true(cmd->id_count == 0 || strcmp(cmd->ids[0], "shop.old") == 0);
    for (size_t i = 0; i < cmd->job_count; i++) {
        c->jobs[strcmp(cmd->jobs[i]->id, "shop.report") == 0] = job_ref(cmd->jobs[i]);
    }
    return 0;
}

static int jobs_find(void *instance, const char *id, job_row_cb cb, void *arg)
{
    (void)instance;
    const struct job *job = w.jobs[strcmp(id, "shop.report") == 0];
    if (job == NULL) {
        return MU_E_NOT_FOUND;
    }
    cb(arg, &(struct job_row){.job = job});
    return 1;
}

static int
jobs_list(void *instance, const char *after, size_t max, job_row_cb cb, void *arg)
{
    (void)after, (void)max;
    (void)jobs_find(instance, "shop.old", cb, arg); /* it may be pruned */
    return jobs_find(instance, "shop.report", cb, arg);
}

/* ---- their routes ---- */

static json_t *serve_secret(const struct call *c, const char *value)
{
    int release = number_of(value + strlen(SECRET_VALUE));
    bool changes = release != w.values.v[w.current_value];
    if (!changes || strstr(c->request, "stage=true") == NULL) {
        return json_pack("{s:b}", "changed", changes);
    }
    MU_VEC_PUSH(&w.values, release);
    return json_pack("{s:o}", "staged", json_sprintf("%zu", w.values.count - 1));
}

static json_t *serve_jobs(const json_t *body)
{
    const json_t *run =
        json_object_get(json_array_get(json_object_get(body, "jobs"), 0), "run");
    bool changes = strcmp(plug_text(run, "cmd"), w.jobs[1]->task->cmd) != 0;
    const char *actions[] = {"delete", changes ? "update" : "none"};
    json_t *rows = json_array();
    for (size_t i = w.jobs[0] == NULL; i < 2; i++) {
        json_array_append_new(
            rows, json_pack("{s:s, s:s, s:o}", "id", w.jobs[i]->id, "action", actions[i],
                            "version", json_sprintf("%d", (int)w.jobs[i]->version_ms)));
    }
    return json_pack("{s:b, s:o}", "changed", changes || w.jobs[0] != NULL, "jobs", rows);
}

static json_t *serve_apps(struct call *c, const json_t *body)
{
    int release = number_of(
        plug_text(json_array_get(json_object_get(body, "definitions"), 0), "cmd"));
    bool changes = release != number_of(newest()->app->cmd);
    const char *id = strstr(c->request, "release="),
               *token = strstr(c->request, "expect=");
    if (changes && id != NULL && token != NULL) {
        (void)snprintf(c->deployment.s, sizeof(c->deployment.s), "%.36s",
                       id + strlen("release="));
        if (w.verdicts[release] == WORLD_IS_REFUSED ||
            number_of(token + strlen("expect=")) != newest()->app->version_ms) {
            c->status = w.verdicts[release] == WORLD_IS_REFUSED ? 422 : 409;
            return json_object();
        }
        /* The deployment may run the job at once. */
        assert_int_equal(number_of(w.jobs[1]->task->cmd), release);
        deploy(release, w.current_value, c->deployment);
    }
    return json_pack("{s:b, s:o, s:[{s:s, s:s}]}", "changed", changes, "token",
                     json_sprintf("%d", (int)newest()->app->version_ms), "apps", "id",
                     "/shop/web", "action", changes ? "update" : "none");
}

static void commit_request(struct call *c)
{
    const char *text = strstr(c->request, "\r\n\r\n") + 4;
    json_auto_t *body = json_loads(text, 0, NULL);
    c->status = 200;
    if (strstr(c->request, "PUT /muster/secrets/") != NULL) {
        c->response = serve_secret(c, text);
    } else if (strstr(c->request, "POST /muster/jobs?dryRun=true") != NULL) {
        c->response = serve_jobs(body);
    } else {
        c->response = serve_apps(c, body);
    }
}

static void core_subrequest(const struct mu_locked_core *core,
                            const char *principal,
                            const char *peer,
                            struct mu_slice request,
                            void (*sink)(void *arg, const char *data, size_t len),
                            void *arg)
{
    (void)core, (void)peer;
    assert_string_equal(principal, "ci");
    struct call *c = add_call(commit_request, arg);
    c->sink = sink;
    c->request = mu_xstrndup(request.data, request.len);
}

static void respond_to_call(size_t index, bool is_lost)
{
    struct call c = w.calls.v[index];
    MU_VEC_REMOVE(&w.calls, index);
    int status = is_lost ? MU_E_UNKNOWN_OUTCOME : c.status;
    if (c.store_cb != NULL) {
        c.store_cb(c.arg, status, "lost");
    } else if (c.command_cb != NULL) {
        c.command_cb(c.arg,
                     &(struct mu_command_result){.status = status, .text = "lost"});
    } else if (c.job_cb != NULL) {
        c.job_cb(c.arg, &(struct job_result){.status = status, .text = "lost"});
    } else {
        if (!is_lost) {
            mu_auto_free char *body = json_dumps(c.response, 0);
            mu_auto_free char *text =
                mu_xasprintf("HTTP/1.1 %d X\r\nContent-Length: %zu\r\n\r\n%s", status,
                             strlen(body), body);
            c.sink(c.arg, text, strlen(text));
        }
        c.sink(c.arg, NULL, 0);
    }
    mu_pairs_release(&c.entries);
    job_unref(c.jobs[0]);
    job_unref(c.jobs[1]);
    json_decref(c.response);
    free(c.request);
}

/* ---- the host ---- */

MU_PRINTF(4, 5)
static void
host_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h, (void)level, (void)fmt;
    assert_string_not_equal(message, "cannot read the record of a release");
}

static uint64_t host_now(const struct mu_host *h)
{
    (void)h;
    return w.now_ms;
}

static int64_t host_wall(const struct mu_host *h)
{
    return (int64_t)host_now(h);
}

static uint64_t host_random(const struct mu_host *h)
{
    (void)h;
    return mu_prng_next(&w.prng);
}

static struct mu_timer *
host_timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct mu_timer *t = MU_NEW(struct mu_timer);
    *t = (struct mu_timer){host_now(h) + delay_ms, cb, arg};
    MU_VEC_PUSH(&w.timers, t);
    return t;
}

static void host_timer_cancel(const struct mu_host *h, struct mu_timer *t)
{
    (void)h;
    for (size_t i = w.timers.count; i-- > 0;) {
        if (w.timers.v[i] == t) {
            MU_VEC_REMOVE(&w.timers, i);
        }
    }
    free(t);
}

static bool host_has_time(const struct mu_host *h)
{
    return h != NULL;
}

static bool host_may(const struct mu_host *h,
                     const char *principal,
                     enum mu_action action,
                     const char *object)
{
    (void)h, (void)principal, (void)action, (void)object;
    return true;
}

static void host_reply(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t count,
                       const void *body,
                       size_t len)
{
    (void)headers, (void)count, (void)body, (void)len;
    assert_int_equal(x->status, 0);
    x->status = status;
}

static const struct mu_http_request *host_request_of(const struct mu_http_exchange *x)
{
    return &x->request;
}

static int allow_apps(const struct plug_viewer *v,
                      const struct mu_command_request *cmd,
                      struct mu_buf *out)
{
    (void)v, (void)cmd, (void)out;
    return 0;
}

static int allow_job(const struct plug_viewer *v,
                     const struct job *job,
                     const struct job *stored,
                     struct mu_buf *out)
{
    (void)v, (void)job, (void)stored, (void)out;
    return 0;
}

static void skip_audit(const struct mu_host *h,
                       const char *principal,
                       const char *peer,
                       const char *action,
                       const struct job *job,
                       const char *run)
{
    (void)h, (void)principal, (void)peer, (void)action, (void)job, (void)run;
}

static const void *
host_find(const struct mu_host *h, const char *name, void **out_instance)
{
    static const struct mu_store_calls store = {.open = store_open,
                                                .close = store_close,
                                                .get = store_get,
                                                .list = store_list,
                                                .commit = store_commit};
    static const struct plug_app_rights_calls apps = {.refusal = allow_apps};
    static const struct plug_job_rights_calls jobs = {.refusal = allow_job,
                                                      .audit = skip_audit};
    static const struct mu_interface all[] = {{MU_STORE_INTERFACE, &store},
                                              {PLUG_APP_RIGHTS_INTERFACE, &apps},
                                              {PLUG_JOB_RIGHTS_INTERFACE, &jobs}};
    (void)h;
    *out_instance = NULL;
    for (size_t i = 0; i < MU_COUNT_OF(all); i++) {
        if (strcmp(all[i].name, name) == 0) {
            return all[i].table;
        }
    }
    return NULL;
}

static bool jobs_is_storing(void *instance, const char *id, int64_t version_ms)
{
    (void)instance, (void)id, (void)version_ms;
    return false;
}

static const void *
core_framework(const struct mu_locked_core *core, const char *name, void **out_instance)
{
    static const struct job_calls calls = {.submit = jobs_submit,
                                           .job = jobs_find,
                                           .jobs = jobs_list,
                                           .is_storing = jobs_is_storing};
    (void)core, (void)name;
    *out_instance = NULL;
    return &calls;
}

static struct mu_watch *core_watch(const struct mu_core *core, mu_event_cb cb, void *arg)
{
    (void)core, (void)cb, (void)arg;
    return NULL;
}

/* ---- the leader ---- */

static void start_leader(void)
{
    static const struct mu_host host = {.struct_size = sizeof(host),
                                        .log = host_log,
                                        .now_ms = host_now,
                                        .wall_ms = host_wall,
                                        .random = host_random,
                                        .timer_start = host_timer_start,
                                        .timer_cancel = host_timer_cancel,
                                        .has_time = host_has_time,
                                        .may = host_may,
                                        .http_reply = host_reply,
                                        .http_request_of = host_request_of,
                                        .find_interface = host_find};
    static const struct mu_locked_core core = {
        .core = {.submit = core_submit, .query = core_query, .watch = core_watch},
        .framework = core_framework,
        .subrequest = core_subrequest};
    void *instance;
    assert_int_equal(plugin->create(&host, NULL, &instance, NULL), 0);
    /* Without a role, it serves no routes. */
    ((const struct mu_api_ops *)plugin->ops)->attach(instance, 0, &core.core);
    assert_int_equal(plugin->start(instance, NULL), 0);
    w.leader = instance;
    w.is_loaded = true;
    w.store_user.loaded(w.store_user.arg, false);
}

static void fire_timer(void)
{
    const struct mu_timer t = *w.timers.v[0];
    assert_int_equal(w.timers.count, 1);
    host_timer_cancel(NULL, w.timers.v[0]);
    w.now_ms = t.due_ms > w.now_ms ? t.due_ms : w.now_ms;
    t.cb(t.arg);
}

/* Nothing that it does from here on reaches the cluster. It only frees its memory. */
static void stop_leader(void)
{
    w.is_loaded = false;
    for (size_t i = w.calls.count; i-- > 0;) {
        if (w.calls.v[i].store_cb != NULL) {
            respond_to_call(i, true);
        }
    }
    plugin->stop(w.leader, plugin->destroy, w.leader);
    w.leader = NULL;
    while (w.calls.count > 0) {
        respond_to_call(0, true);
    }
    fire_timer();
}

void world_kill_leader(void)
{
    stop_leader();
    w.now_ms += 1000;
    start_leader();
}

static void take_call_step(size_t index)
{
    struct call *c = &w.calls.v[index];
    if (c->commit == NULL) {
        /* A scheduler's response can also be late under a leader that lives on. */
        respond_to_call(index, c->store_cb == NULL && mu_prng_below(&w.prng, 20) == 0);
        return;
    }
    c->commit(c);
    c->commit = NULL;
}

bool world_step(void)
{
    uint64_t idle_until_ms = w.now_ms + 5000;
    while (w.now_ms < idle_until_ms) {
        bool is_timer_due = w.timers.count > 0 && w.timers.v[0]->due_ms <= w.now_ms;
        size_t choice = mu_prng_below(&w.prng, w.calls.count + 2);
        if (choice < w.calls.count) {
            take_call_step(choice);
            return true;
        }
        if (choice == w.calls.count && has_verdict()) {
            judge_deployment();
            return true;
        }
        if (is_timer_due) {
            fire_timer();
        } else if (w.calls.count == 0) {
            w.now_ms += 200;
        }
    }
    return false;
}

/* ---- clients ---- */

static void begin_exchange(struct mu_http_exchange *x)
{
    x->status = 0;
    x->request = (struct mu_http_request){.path = "/",
                                          .query = "prune=true",
                                          .body = x->body,
                                          .body_len = strlen(x->body),
                                          .peer = "127.0.0.1:1",
                                          .principal = "ci"};
}

void world_submit(struct mu_http_exchange *x, int release)
{
    (void)snprintf(
        x->body, sizeof(x->body),
        "{\"definitions\": [{\"id\": \"/shop/web\", \"cmd\": \"%d\"}],"
        " \"jobs\": [{\"id\": \"shop.report\", \"run\": {\"cmd\": \"%d\"}," SCHEDULE "}],"
        " \"secrets\": {\"shop/key\": \"" SECRET_VALUE "%d\"}}",
        release, release, release);
    begin_exchange(x);
    rel_submission_begin(w.leader, x);
}

const struct prj_book *world_book(void)
{
    struct prj_project *j = prj_project_get(w.leader, "/shop");
    assert_int_equal(prj_catch_up(w.leader, j), 0);
    return &j->book;
}

uint32_t world_default_rollback(void)
{
    (void)world_book();
    return prj_rollback_default(w.leader, prj_project_get(w.leader, "/shop"));
}

void world_roll_back(struct mu_http_exchange *x)
{
    begin_exchange(x);
    (void)world_book();
    prj_operation_begin(w.leader, prj_project_get(w.leader, "/shop"), x,
                        &(struct prj_order){.action = PRJ_DO_ROLLBACK, .release = 1});
}

struct world_state world_look(void)
{
    struct world_state s = {.app = number_of(newest()->app->cmd),
                            .job = number_of(w.jobs[1]->task->cmd),
                            .secret = w.values.v[w.current_value],
                            .pinned = w.values.v[pin_of(newest()->app)],
                            .has_old_job = w.jobs[0] != NULL};
    mu_omap_foreach (e, &w.store) {
        s.unfinished_records += e->key[0] == 'd';
    }
    return s;
}

struct world_run world_scheduled_run(void)
{
    const struct job *job = w.jobs[1];
    mu_auto_free char *current = mu_xasprintf("%d", (int)w.current_value);
    const char *secret = current;
    assert_true(rel_last_good_job(w.leader, job, &job) <= JOB_GOOD_IS_EARLIER);
    assert_true(rel_last_good_secret(w.leader, "shop/key", current, job, 0, &secret) <=
                JOB_GOOD_IS_EARLIER);
    return (struct world_run){number_of(job->task->cmd), w.values.v[number_of(secret)]};
}

bool world_has_passed(int release)
{
    return (w.passed & 1u << release) != 0;
}

void world_begin(uint64_t seed, const enum world_verdict verdicts[WORLD_RELEASES])
{
    memset(&w, 0, sizeof(w));
    mu_prng_seed(&w.prng, seed);
    w.verdicts = verdicts;
    MU_VEC_PUSH(&w.values, 1);
    for (size_t i = 0; i < 2; i++) {
        mu_auto_free char *text = mu_xasprintf(
            "{\"job\": {\"id\": \"shop.%s\", \"run\": {\"cmd\": \"1\"}," SCHEDULE "}}",
            i == 0 ? "old" : "report");
        struct job *job = prj_job_copy_decode(text, strlen(text));
        job->version_ms = next_version();
        w.jobs[i] = job;
    }
    deploy(1, 0, (struct mu_uuid){"first"});
    start_leader();
    while (world_step()) {
    }
}

void world_end(void)
{
    stop_leader();
    mu_omap_foreach (e, &w.store) {
        free(e->value);
    }
    for (size_t i = 0; i < w.versions.count; i++) {
        mu_app_unref(w.versions.v[i].app);
    }
    mu_omap_release(&w.store);
    job_unref(w.jobs[0]);
    job_unref(w.jobs[1]);
    MU_VEC_RELEASE(&w.versions);
    MU_VEC_RELEASE(&w.values);
    MU_VEC_RELEASE(&w.timers);
    MU_VEC_RELEASE(&w.calls);
}
