/* The extension `logs`, and its work on an agent's loop. See README.md. */
#include <muster/kind/extension.h>

#include "apps/app_of_task.h"
#include "kit/alloc.h"
#include "kit/hops.h"
#include "kit/jobs.h"
#include "kit/openapi.h"
#include "leader.h"
#include "marks.h"
#include "search.h"

#include "extension_logs_openapi.h" /* NOLINT(include): the build makes it */

enum { NOTE_MS = 15000, NOTES_PER_SWEEP = 240 };

struct agent_search {
    struct logs *of;            /* NULL: the slot is free */
    struct mu_http_exchange *x; /* NULL: the leader has left */
    struct mu_timer *timer;
    json_t *order;
    int64_t now_ms;
    atomic_bool stop;
    struct mu_buf answer;
};

struct logs {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    bool is_stopping;
    struct plug_jobs jobs;
    struct plug_routes routes;
    struct lg_leader leader;
    char *work_dir;
    struct agent_search searches[LG_SEARCHES_MAX];
    /* The rounds that note the lengths of files. */
    struct mu_timer *timer;
    MU_VEC(struct lg_file) files;
    int64_t round_ms, previous_ms;
    unsigned rounds;
};

static void run_search(void *arg)
{
    struct agent_search *s = arg;
    lg_search(s->of->work_dir, s->order, s->now_ms, &s->stop, &s->answer);
}

static void on_searched(void *arg)
{
    static const struct mu_http_header type = {"Content-Type", "application/x-ndjson"};
    struct agent_search *s = arg;
    s->of->host->timer_cancel(s->of->host, s->timer);
    if (s->x != NULL) {
        s->of->host->http_reply(s->x, 200, &type, 1, s->answer.data, s->answer.len);
    }
    mu_buf_release(&s->answer);
    json_decref(s->order);
    s->of = NULL;
}

static void on_search_late(void *arg)
{
    struct agent_search *s = arg;
    s->timer = NULL;
    atomic_store(&s->stop, true);
}

static void on_leader_left(void *arg)
{
    struct agent_search *s = arg;
    s->x = NULL;
    atomic_store(&s->stop, true);
}

/* The name of a custom executor's directory does not tell its app for sure. */
static void on_guest_task(void *order, const void *row)
{
    const struct mu_local_task_row *t = row;
    struct plug_app_id app;
    if (t->info->executor != NULL && plug_app_of_task(t->info->id.s, &app) &&
        strcmp(app.s, plug_text(order, "app")) == 0 &&
        strcmp(t->info->framework_id.s, plug_text(order, "framework")) == 0) {
        (void)json_object_set_new(json_object_get(order, "sandboxes"), t->info->id.s,
                                  json_string(t->sandbox));
    }
}

static void
on_order(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct logs *l = arg;
    /* A person's request has the same peer, if the master has passed it on. */
    if (strncmp(req->peer, "master ", strlen("master ")) != 0 ||
        plug_hops_was_passed(req)) {
        plug_refuse(l->host, x, 403, "Only the leader may ask. Use 'muster app logs'.");
        return;
    }
    for (size_t i = 0; i < LG_SEARCHES_MAX && !l->is_stopping; i++) {
        struct agent_search *s = &l->searches[i];
        if (s->of == NULL) {
            *s = (struct agent_search){
                .of = l, .x = x, .now_ms = l->host->wall_ms(l->host)};
            s->order = json_loadb(req->body, req->body_len, 0, NULL);
            (void)json_object_set_new(s->order, "sandboxes", json_object());
            (void)l->core->query(l->core, MU_Q_LOCAL_TASKS, NULL, on_guest_task,
                                 s->order);
            s->timer = l->host->timer_start(l->host, LG_SEARCH_S * UINT64_C(1000),
                                            on_search_late, s);
            mu_buf_init(&s->answer, LG_ANSWER_BYTES);
            l->host->http_on_close(x, on_leader_left, s);
            plug_jobs_work(&l->jobs, run_search, on_searched, s);
            return;
        }
    }
    plug_refuse(l->host, x, 503, "The agent is busy. Try again.");
}

static void on_live_task(void *arg, const void *row)
{
    struct logs *l = arg;
    const struct mu_local_task_row *t = row;
    struct plug_app_id app;
    const char *id = t->info->id.s;
    bool is_wanted =
        !t->completed && plug_app_of_task(id, &app) && strchr(id, '/') == NULL;
    for (int i = 0; is_wanted && i < 2; i++) {
        struct lg_file f = {mu_xstrdup(id), mu_xstrdup(t->sandbox), LG_STREAM(i), 0};
        MU_VEC_PUSH(&l->files, f);
    }
}

static void run_round(void *arg)
{
    struct logs *l = arg;
    if (l->rounds++ % NOTES_PER_SWEEP == 0) {
        lg_marks_sweep(l->work_dir);
    }
    for (size_t i = 0; i < l->files.count; i++) {
        /* A quiet file costs one system call. */
        if (lg_changed_ms(&l->files.v[i]) > l->previous_ms) {
            lg_marks_note(l->work_dir, &l->files.v[i]);
        }
        free(l->files.v[i].task);
        free(l->files.v[i].sandbox);
    }
    MU_VEC_RELEASE(&l->files);
}

static void on_round_due(void *arg);

static void plan_round(void *arg)
{
    struct logs *l = arg;
    l->timer =
        l->is_stopping ? NULL : l->host->timer_start(l->host, NOTE_MS, on_round_due, l);
}

static void on_round_due(void *arg)
{
    struct logs *l = arg;
    l->timer = NULL;
    l->previous_ms = l->round_ms;
    l->round_ms = l->host->wall_ms(l->host) - 1000; /* some file systems count seconds */
    (void)l->core->query(l->core, MU_Q_LOCAL_TASKS, NULL, on_live_task, l);
    if (l->files.count > 0) {
        plug_jobs_work(&l->jobs, run_round, plan_round, l);
    } else {
        plan_round(l);
    }
}

static int logs_create(const struct mu_host *host,
                       const struct mu_flags *values,
                       void **out_instance,
                       struct mu_error *err)
{
    struct logs *l = *out_instance = MU_NEW(struct logs);
    (void)values;
    (void)err;
    l->host = l->jobs.host = host;
    return 0;
}

static void logs_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct logs *l = instance;
    l->roles = roles;
    l->core = core;
    l->leader = (struct lg_leader){.host = l->host, .core = core};
    plug_routes_init(&l->routes, l->host, core, roles);
    plug_openapi_add(l->host, "logs", openapi_part);
}

static void take_work_dir(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_agent_row *)row)->work_dir);
}

static int logs_start(void *instance, struct mu_error *err)
{
    struct logs *l = instance;
    static const struct plug_route queries[] = {
        {"GET", "/muster/logs", MU_ACTION_ACCESS_SANDBOXES, PLUG_AT_LEADER, lg_on_query},
    };
    static const struct plug_route orders[] = {
        {"POST", LG_AGENT_PATH, MU_ACTION_CHANGE, PLUG_AT_AGENT, on_order},
    };
    const struct plug_route_table tables[] = {
        {PLUG_ROWS(queries), .arg = &l->leader},
        {PLUG_ROWS(orders), .arg = l},
    };
    int rc = plug_routes_add_all(&l->routes, tables, MU_COUNT_OF(tables), err);
    if (rc == 0 && (l->roles & MU_ROLE_AGENT) != 0) {
        (void)l->core->query(l->core, MU_Q_LOCAL_AGENT, NULL, take_work_dir,
                             &l->work_dir);
        /* The first round ends the time without marks while the agent was away. */
        l->timer = l->host->timer_start(l->host, 0, on_round_due, l);
    }
    return rc;
}

static void logs_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct logs *l = instance;
    l->is_stopping = true;
    plug_routes_stop(&l->routes);
    lg_leader_stop(&l->leader);
    l->host->timer_cancel(l->host, l->timer);
    for (struct agent_search *s = l->searches; s < l->searches + LG_SEARCHES_MAX; s++) {
        if (s->of != NULL && s->x != NULL) {
            plug_refuse(l->host, s->x, 503, "The agent stops.");
            on_leader_left(s);
        }
    }
    plug_jobs_wait(&l->jobs, stopped_cb, arg);
}

static void logs_destroy(void *instance)
{
    struct logs *l = instance;
    plug_routes_release(&l->routes);
    free(l->work_dir);
    free(l);
}

static const struct mu_api_ops logs_ops = {sizeof(logs_ops), logs_attach};

MU_PLUGIN_DEFINE(extension_logs) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "logs",
    .version = MU_PLUGIN_VERSION,
    .summary = "searches the logs of running and stopped tasks, with grep",
    .ops = &logs_ops,
    .create = logs_create,
    .start = logs_start,
    .stop = logs_stop,
    .destroy = logs_destroy,
    .roles = MU_ROLE_MASTER | MU_ROLE_AGENT,
};
