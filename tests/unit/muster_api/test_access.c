/* What Muster's API shows and allows to a user with limited permissions.
 * unit/common/team_rules.h defines the permissions. */
#include "cm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/kind/api.h>

#include "apps/home_keys.h"
#include "apps/task_key.h"
#include "base/alloc.h"
#include "http/http_router.h"
#include "lib/part_reader.h"
#include "master/agents.h"
#include "master/apps.h"
#include "master/changes.h"
#include "master/leader.h"
#include "master/status.h"
#include "master/survey.h"
#include "routes.h"
#include "unit/common/team_rules.h"
#include "volumes/contents.h"

#define UUID ".550e8400-e29b-11d4-a716-446655440000"
#define TASKS 4

static const struct {
    const char *id, *framework, *user;
} tasks[TASKS] = {
    {"team-a_web" UUID, "apps", "ann"},
    {"team-b_web" UUID, "apps", "team-b"},
    /* Two frameworks have a task with this id. */
    {"same", "apps", "ann"},
    {"same", "team-b-spark", "team-b"},
};

struct mu_http_exchange {
    struct mu_http_request req;
    int status;
    struct mu_buf body;
    mu_http_closed_cb closed;
    void *closed_arg;
};

enum home_state { IS_FREE, IS_HELD, IS_REPLACED, IS_GIVEN_UP, IS_UNKNOWN };

struct world {
    struct mu_host host;
    struct mu_core core;
    struct mst m;
    struct http_router *router;
    struct mu_strings patterns; /* the patterns of all GET routes */
    struct mu_app *apps[2];
    struct mu_task_info *infos[TASKS];
    struct mu_container_id container;
    const char *principal;
    bool is_passed_on; /* by a master */
    size_t connects;   /* requests that reached an agent */
    size_t execs;
    mu_cb due; /* the timer without a delay; NULL: none */
    void *due_arg;
    bool is_for_metrics;
    int64_t elected_ms;
    uint32_t lost_view; /* the view that has the agent h1, which is away */
    const char *lost_unwell;
    int64_t lost_registered_ms;
    size_t walks; /* over the tasks of all apps */
    enum home_state home;
};

/* ---- host ---- */

static int host_serve(const struct mu_host *h,
                      const struct mu_http_route *route,
                      struct mu_error *err)
{
    struct world *w = h->impl;
    if (strcmp(route->listener, "marathon") == 0) {
        return 0; /* the master's listener has the same routes */
    }
    if (strcmp(route->method, "GET") == 0) {
        mu_strings_add(&w->patterns, route->pattern);
    }
    return http_router_add(w->router, route, err);
}

static void host_reply(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t count,
                       const void *body,
                       size_t len)
{
    (void)headers;
    (void)count;
    assert_int_equal(x->status, 0);
    x->status = status;
    (void)mu_buf_append(&x->body, body, len);
}

static const struct mu_http_request *request_of(const struct mu_http_exchange *x)
{
    return &x->req;
}

static void on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg)
{
    x->closed = cb;
    x->closed_arg = arg;
}

static struct mu_timer *
timer_start(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct world *w = h->impl;
    if (delay_ms == 0) {
        assert_true(w->due == NULL);
        w->due = cb;
        w->due_arg = arg;
    }
    return (struct mu_timer *)h->impl;
}

/* Returns false if nothing was due. */
static bool turn(struct world *w)
{
    mu_cb due = w->due;
    w->due = NULL;
    if (due != NULL) {
        due(w->due_arg);
    }
    return due != NULL;
}

static void begin_work(const struct mu_host *h, const char *what)
{
    (void)h;
    (void)what;
}

static void timer_cancel(const struct mu_host *h, struct mu_timer *t)
{
    (void)h;
    (void)t;
}

/* A survey pauses after each step. This host cannot send an answer in pieces, so the
 * slices of the metrics never end. */
static bool has_time(const struct mu_host *h)
{
    return ((const struct world *)h->impl)->is_for_metrics;
}

static const void *find_interface(const struct mu_host *h, const char *name, void **out)
{
    (void)h, (void)name;
    *out = NULL;
    return NULL;
}

static uint64_t now_ms(const struct mu_host *h)
{
    (void)h;
    return 1000;
}

static int64_t wall_ms(const struct mu_host *h)
{
    (void)h;
    return 1000;
}

static uint64_t random_number(const struct mu_host *h)
{
    (void)h;
    return 7;
}

static const char *master_address(const struct mu_host *h)
{
    (void)h;
    return "us:5050";
}

static void each_metric(const struct mu_host *h,
                        void (*cb)(void *arg, const char *name, double value),
                        void *arg)
{
    (void)h;
    cb(arg, "master/elected", 1);
}

/* ---- core ---- */

static int
show_app(const struct world *w, size_t i, uint32_t type, mu_row_cb cb, void *arg)
{
    static const char *const deployments[] = {"d-1"};
    const struct mu_app *app = w->apps[i];
    const struct mu_app_row row = {
        .app = app, .running = 1, .deployments = deployments, .deployment_count = 1};
    const struct mu_app_task_row task = {.id = tasks[i].id,
                                         .app_id = app->id,
                                         .agent_id = "S0",
                                         .host = "h1",
                                         .state = MU_TASK_RUNNING,
                                         .app = app};
    const struct mu_queue_row queued = {.app = app, .count = 1, .waiting_for = "cpus"};
    cb(arg, type == MU_Q_APP_TASKS ? (const void *)&task
            : type == MU_Q_QUEUE   ? (const void *)&queued
                                   : (const void *)&row);
    return 1;
}

static int show_tasks(const struct world *w, const char *key, mu_row_cb cb, void *arg)
{
    assert_non_null(key); /* the core would walk over all tasks in one step */
    for (size_t i = 0; i < TASKS; i++) {
        const struct mu_task_row row = {.info = w->infos[i], .state = MU_TASK_RUNNING};
        const char *id = plug_task_of_key(key);
        if (id != NULL ? strcmp(id, tasks[i].id) == 0
                       : strcmp(key, tasks[i].framework) == 0) {
            cb(arg, &row);
        }
    }
    return TASKS;
}

static int
show_local_tasks(const struct world *w, const char *id, mu_row_cb cb, void *arg)
{
    int rows = 0;
    for (size_t i = 0; i < TASKS; i++) {
        const struct mu_local_task_row row = {
            .info = w->infos[i],
            .container = &w->container,
            .sandbox = "/nonexistent",
            .state = MU_TASK_RUNNING,
            .framework_user =
                strcmp(tasks[i].framework, "apps") == 0 ? "scheduler" : "team-b"};
        if (id == NULL || strcmp(id, tasks[i].id) == 0) {
            cb(arg, &row);
            rows++;
        }
    }
    return rows;
}

static int show_usage(mu_row_cb cb, void *arg)
{
    static const struct mu_usage_sample sample = {.wall_ms = 1, .mem_bytes = 5};
    const struct mu_usage_row host = {
        .agent_id = "S0", .samples = &sample, .sample_count = 1};
    cb(arg, &host);
    for (size_t i = 0; i < TASKS; i++) {
        const struct mu_usage_row row = {
            tasks[i].id, tasks[i].framework, "S0", &sample, 1, NULL, 0};
        cb(arg, &row);
    }
    return TASKS + 1;
}

static int show_frameworks(const char *id, mu_row_cb cb, void *arg)
{
    static const struct mu_resources none;
    const struct mu_framework_row rows[] = {
        {.id = "apps", .user = "scheduler", .used = &none, .offered = &none},
        {.id = "team-b-spark", .user = "team-b", .used = &none, .offered = &none}};
    for (size_t i = 0; i < 2; i++) {
        if (id == NULL || strcmp(id, rows[i].id) == 0) {
            cb(arg, &rows[i]);
        }
    }
    return 2;
}

static int show_one(const struct world *w, uint32_t type, mu_row_cb cb, void *arg)
{
    static const struct mu_resources none;
    static const struct mu_pairs no_pairs;
    static const char *const affected[] = {"/team-a/web", "/team-b/web"};
    static const struct mu_deployment_action actions[] = {
        {MU_ACTION_SCALE, "/team-a/web"}, {MU_ACTION_SCALE, "/team-b/web"}};
    static const struct mu_deployment_step step = {actions, 2};
    const struct mu_member leader = {.struct_size = sizeof(leader), .id = "m"};
    const struct mu_master_row master = {.id = "m",
                                         .leading = true,
                                         .recovered = true,
                                         .leader = &leader,
                                         .elected_ms = w->elected_ms};
    const struct mu_scheduler_row scheduler = {.framework_id = "apps", .recovered = true};
    const struct mu_deployment_row deployment = {.id = "d-1",
                                                 .affected = affected,
                                                 .affected_count = 2,
                                                 .steps = &step,
                                                 .step_count = 1,
                                                 .current_step = 1,
                                                 .awaited_app = "/team-b/web",
                                                 .waiting_for =
                                                     "/team-b/web: 0 of 1 running"};
    const struct mu_group_row group = {.id = "/team-b/empty", .quota_milli = {1000}};
    const struct mu_process_row process = {.version = "1"};
    const struct mu_agent_row agent = {.id = "S0",
                                       .hostname = "h1",
                                       .active = true,
                                       .total = &none,
                                       .used = &none,
                                       .offered = &none,
                                       .attributes = &no_pairs};
    const struct mu_role_row role = {
        .name = "team-b", .allocated = &none, .offered = &none, .reserved = &none};
    const void *row = type == MU_Q_MASTER        ? (const void *)&master
                      : type == MU_Q_ROLES       ? (const void *)&role
                      : type == MU_Q_SCHEDULER   ? (const void *)&scheduler
                      : type == MU_Q_DEPLOYMENTS ? (const void *)&deployment
                      : type == MU_Q_GROUPS      ? (const void *)&group
                      : type == MU_Q_PROCESS     ? (const void *)&process
                      : type == MU_Q_AGENTS || type == MU_Q_LOCAL_AGENT
                          ? (const void *)&agent
                          : NULL;
    if (row != NULL) {
        cb(arg, row);
    }
    return row != NULL;
}

static int core_query(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    struct world *w = c->impl;
    const char *task = plug_task_of_key(key);
    int rows = 0;
    w->walks += type == MU_Q_APP_TASKS && key == NULL;
    switch (type) {
    case MU_Q_APPS:
    case MU_Q_APP_TASKS:
    case MU_Q_QUEUE:
        for (size_t i = 0; i < 2; i++) {
            if (key == NULL || strcmp(key, w->apps[i]->id) == 0 ||
                (task != NULL && strcmp(task, tasks[i].id) == 0)) {
                rows += show_app(w, i, type, cb, arg);
            }
        }
        return rows;
    case MU_Q_APPS_BELOW:
        return show_app(w, 0, type, cb, arg) + show_app(w, 1, type, cb, arg);
    case MU_Q_TASKS:
        return show_tasks(w, key, cb, arg);
    case MU_Q_LOCAL_TASKS:
        return show_local_tasks(w, key, cb, arg);
    case MU_Q_USAGE:
    case MU_Q_LOCAL_USAGE:
        return show_usage(cb, arg);
    case MU_Q_FRAMEWORKS:
        return show_frameworks(key, cb, arg);
    case MU_Q_ORPHANS:
        for (; rows < 2; rows++) {
            const char *app = w->apps[rows]->id;
            cb(arg, &(struct mu_orphan_row){.id = app,
                                            .app_id = app,
                                            .agent_id = "S0",
                                            .host = "h",
                                            .is_task = true,
                                            .why = ""});
        }
        return rows;
    default:
        return show_one(w, type, cb, arg);
    }
}

static int agent_connect(const struct mu_core *c,
                         const char *agent_id,
                         const struct mu_stream_events *events,
                         void *arg,
                         struct mu_stream **out,
                         struct mu_error *err)
{
    (void)events;
    (void)arg;
    (void)out;
    struct world *w = c->impl;
    assert_string_equal(agent_id, "S0");
    w->connects++;
    return mu_fail(err, MU_E_UNAVAILABLE, "no answer in this test");
}

static int core_exec(const struct mu_core *c,
                     const char *task_id,
                     const struct mu_exec_spec *spec,
                     const struct mu_exec_events *events,
                     void *arg,
                     struct mu_exec_call **out,
                     struct mu_error *err)
{
    (void)task_id;
    (void)spec;
    (void)events;
    (void)arg;
    (void)out;
    struct world *w = c->impl;
    w->execs++;
    return mu_fail(err, MU_E_UNAVAILABLE, "no program in this test");
}

static struct mu_watch *core_watch(const struct mu_core *c, mu_event_cb cb, void *arg)
{
    (void)cb;
    (void)arg;
    return (struct mu_watch *)c->impl;
}

static void core_unwatch(struct mu_watch *watch)
{
    (void)watch;
}

/* ---- the plugin ---- */

static struct world *open_world(uint32_t role)
{
    struct mu_error err;
    struct world *w = MU_NEW(struct world);
    w->host = (struct mu_host){.struct_size = sizeof(w->host),
                               .find_interface = find_interface,
                               .impl = w,
                               .http_serve = host_serve,
                               .http_reply = host_reply,

                               .http_request_of = request_of,
                               .http_on_close = on_close,
                               .timer_start = timer_start,
                               .timer_cancel = timer_cancel,
                               .begin_work = begin_work,
                               .has_time = has_time,
                               .now_ms = now_ms,
                               .wall_ms = wall_ms,
                               .random = random_number,
                               .master_address = master_address,
                               .metrics_each = each_metric,
                               .may = team_may};
    w->core = (struct mu_core){.struct_size = sizeof(w->core),
                               .impl = w,
                               .query = core_query,
                               .read_begin = part_reader_begin,
                               .read_next = part_reader_next,
                               .read_end = part_reader_end,
                               .watch = core_watch,
                               .unwatch = core_unwatch,
                               .agent_connect = agent_connect,
                               .exec = core_exec};
    w->router = http_router_create();
    for (size_t i = 0; i < 2; i++) {
        w->apps[i] = mu_app_create();
        mu_text_set(&w->apps[i]->id, i == 0 ? "/team-a/web" : "/team-b/web");
    }
    for (size_t i = 0; i < TASKS; i++) {
        struct mu_task_info *t = w->infos[i] = mu_task_info_create();
        (void)snprintf(t->id.s, sizeof(t->id.s), "%s", tasks[i].id);
        (void)snprintf(t->framework_id.s, sizeof(t->framework_id.s), "%s",
                       tasks[i].framework);
        (void)snprintf(t->agent_id.s, sizeof(t->agent_id.s), "S0");
        mu_text_set(&t->command.user, tasks[i].user);
    }
    w->m = (struct mst){.host = &w->host, .core = &w->core, .roles = role};
    w->m.jobs.host = &w->host;
    mst_leader_init(&w->m);
    mst_agents_init(&w->m);
    assert_int_equal(mst_routes_add(&w->m, &err), 0);
    return w;
}

static void close_world(struct world *w)
{
    mst_changes_stop(&w->m);
    for (size_t i = 0; i < 2; i++) {
        mu_app_unref(w->apps[i]);
    }
    for (size_t i = 0; i < TASKS; i++) {
        mu_task_info_unref(w->infos[i]);
    }
    mu_strings_release(&w->patterns);
    http_router_destroy(w->router);
    free(w);
}

/* Send a GET request. Returns the status. If text is not NULL, *out_has says whether the
 * answer contains it. */
static int ask(struct world *w, const char *target, const char *text, bool *out_has)
{
    static const struct mu_http_header headers[] = {{"Upgrade", "muster-exec"},
                                                    {"X-Muster-Passed-By", "master"}};
    struct http_route_match match;
    char params[4][256];
    const char *pointers[4];
    mu_auto_free char *path = mu_xstrdup(target);
    char *query = strchr(path, '?');
    if (query != NULL) {
        *query++ = '\0';
    }
    struct mu_http_exchange x = {.req = {.struct_size = sizeof(x.req),
                                         .method = "GET",
                                         .path = path,
                                         .query = query != NULL ? query : "",
                                         .body = "",
                                         .peer = "10.0.0.9:1",
                                         .listener = "master",
                                         .headers = headers,
                                         .header_count = w->is_passed_on ? 2 : 1,
                                         .params = pointers,
                                         .principal = w->principal}};
    mu_buf_init(&x.body, 1 << 20);
    assert_int_equal(http_router_match(w->router, "GET", path, strlen(path), &match),
                     HTTP_ROUTE_FOUND);
    for (size_t i = 0; i < match.hole_count; i++) {
        assert_int_equal(mu_http_decode(match.holes[i].at, match.holes[i].len, false,
                                        params[i], sizeof(params[i])),
                         0);
        pointers[i] = params[i];
    }
    x.req.param_count = match.hole_count;
    w->is_for_metrics = strcmp(path, "/metrics/prometheus") == 0;
    match.target.handler(match.target.arg, &x, &x.req);
    while (turn(w)) {
    }
    assert_int_not_equal(x.status, 0);
    if (text != NULL) {
        *out_has = strstr(mu_buf_str(&x.body), text) != NULL;
    }
    mu_buf_release(&x.body);
    return x.status;
}

/* ---- tests ---- */

/* Example requests for the pattern of each GET route. */
static const struct {
    const char *pattern;
    const char *targets[4];
} reads[] = {
    {"/metrics/prometheus", {"/metrics/prometheus"}},
    {"/muster/status", {"/muster/status"}},
    {"/muster/schema", {"/muster/schema"}},
    {"/muster/openapi.json", {"/muster/openapi.json"}},
    {"/muster/directions", {NULL}}, /* for agents: tests/integration/ha_reach.py */
    {"/muster/apps", {"/muster/apps", "/muster/apps?since=", "/muster/apps?search=web"}},
    {"/muster/apps/{id...}", {"/muster/apps/team-a/web", "/muster/apps/"}},
    {"/muster/versions/{id...}", {NULL}}, /* tests/integration/visibility.py */
    {"/muster/deployments/{id}", {NULL}}, /* the same */
    {"/muster/history", {NULL}},          /* the same */
    {"/muster/nodes", {"/muster/nodes"}},
    {"/muster/nodes/{id}", {"/muster/nodes/S0"}},
    {"/muster/nodes/{id}/reboot", {"/muster/nodes/S0/reboot"}},
    {"/muster/nodes/{id}/switch", {NULL}}, /* for administrators, like /muster/backup */
    {"/muster/plugins", {"/muster/plugins"}},
    {"/muster/own-plugins", {"/muster/own-plugins"}},
    {"/muster/nodes/{id}/agent/muster/own-plugins",
     {"/muster/nodes/S0/agent/muster/own-plugins"}},
    {"/muster/tasks", {"/muster/tasks", "/muster/tasks?ended=true&node=S0"}},
    {"/muster/tasks/{task}", {"/muster/tasks/team-a_web" UUID}},
    {"/muster/frameworks", {"/muster/frameworks"}},
    {"/muster/frameworks/{id}", {"/muster/frameworks/apps"}},
    {"/muster/roles", {"/muster/roles"}},
    {"/muster/orphans", {"/muster/orphans"}},
    {"/muster/rebalance", {NULL}}, /* tests/integration/placement.py */
    {"/muster/quotas", {"/muster/quotas"}},
    {"/muster/volumes", {"/muster/volumes"}},
    {"/muster/backup/ready", {"/muster/backup/ready"}},
    {"/muster/backup", {NULL}}, /* for administrators: tests/integration/backup.py */
    {"/muster/tasks/{task}/{rest...}", {"/muster/tasks/team-a_web" UUID "/exec"}},
    {"/muster/nodes/{id}/agent/state", {"/muster/nodes/S0/agent/state"}},
    {"/muster/nodes/{id}/agent/muster/usage", {"/muster/nodes/S0/agent/muster/usage"}},
    {"/muster/nodes/{id}/agent/metrics/prometheus",
     {"/muster/nodes/S0/agent/metrics/prometheus"}},
    {"/muster/nodes/{id}/agent/files/{verb}", {"/muster/nodes/S0/agent/files/read"}},
    /* tests/integration/jobs.py */
    {"/muster/nodes/{id}/agent/muster/tasks/{task}/output", {NULL}},
    {"/muster/nodes/{id}/agent/{rest...}", {"/muster/nodes/S0/agent/x"}},
    /* The next six routes read files or run a program, and are tested below. */
    {"/muster/tasks/{task}/output", {NULL}},
    {"/muster/tasks/{task}/files", {NULL}},
    {"/muster/tasks/{task}/file", {NULL}},
    {"/muster/tasks/{task}/exec", {NULL}},
    {"/muster/tasks/{task}/enter", {NULL}},
    {"/muster/tasks/{task}/attach", {NULL}},
    {"/muster/tasks/{task}/usage", {"/muster/tasks/team-a_web" UUID "/usage"}},
    {"/muster/usage", {"/muster/usage"}},
    {"/muster/reboot", {"/muster/reboot"}},
};

static size_t mentions(struct world *w, const char *principal, const char *text)
{
    size_t count = 0;
    w->principal = principal;
    for (size_t i = 0; i < w->patterns.count; i++) {
        size_t at = 0;
        while (at < MU_COUNT_OF(reads) &&
               strcmp(reads[at].pattern, w->patterns.v[i]) != 0) {
            at++;
        }
        if (at == MU_COUNT_OF(reads)) {
            fail_msg("add %s to the table `reads`", w->patterns.v[i]);
        }
        for (size_t k = 0; k < 4 && reads[at].targets[k] != NULL; k++) {
            bool has;
            (void)ask(w, reads[at].targets[k], text, &has);
            count += has;
        }
    }
    return count;
}

static void no_endpoint_shows_data_of_another_team(void **state)
{
    (void)state;
    static const uint32_t roles[] = {MU_ROLE_MASTER, MU_ROLE_AGENT};
    for (size_t i = 0; i < MU_COUNT_OF(roles); i++) {
        struct world *w = open_world(roles[i]);
        size_t all = mentions(w, "ops", TEAM_SECRET);
        assert_true(all > 0);
        assert_int_equal(mentions(w, NULL, TEAM_SECRET), all);
        assert_int_equal(mentions(w, "ann", TEAM_SECRET), 0);
        assert_int_equal(mentions(w, "ben", TEAM_SECRET), 0);
        assert_true(mentions(w, "ann", "team-a") > 0);
        close_world(w);
    }
}

static void a_hidden_app_or_task_gets_404(void **state)
{
    (void)state;
    struct world *w = open_world(MU_ROLE_MASTER);
    w->principal = "ann";
    assert_int_equal(ask(w, "/muster/apps/team-b/web", NULL, NULL), 404);
    assert_int_equal(ask(w, "/muster/tasks/team-b_web" UUID, NULL, NULL), 404);
    w->principal = "ops";
    assert_int_equal(ask(w, "/muster/apps/team-b/web", NULL, NULL), 200);
    assert_int_equal(ask(w, "/muster/tasks/team-b_web" UUID, NULL, NULL), 200);
    close_world(w);
}

/* The tasks of both teams have the short name web.440000. */
static void a_short_name_names_one_of_the_visible_tasks(void **state)
{
    (void)state;
    static const struct {
        uint32_t role;
        const char *principal, *target;
        bool is_passed_on;
        int status;
        const char *text;
    } cases[] = {
        {MU_ROLE_MASTER, "ann", "/muster/tasks/web.440000", false, 200,
         "team-a_web" UUID},
        {MU_ROLE_MASTER, "ann", "/muster/tasks/web.440001", false, 404, "web.440001"},
        {MU_ROLE_MASTER, "ben", "/muster/tasks/web.440000/output", false, 403, "--acls"},
        {MU_ROLE_MASTER, "ops", "/muster/tasks/web.440000/output", false, 409,
         "[\"team-a_web" UUID "\",\"team-b_web" UUID "\"]"},
        {MU_ROLE_AGENT, "ann", "/muster/tasks/web.440000/usage", false, 200, "samples"},
        {MU_ROLE_AGENT, "ann", "/muster/tasks/web.440000/usage", true, 404, "no task"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world *w = open_world(cases[i].role);
        bool has;
        w->principal = cases[i].principal;
        w->is_passed_on = cases[i].is_passed_on;
        assert_int_equal(ask(w, cases[i].target, cases[i].text, &has), cases[i].status);
        assert_true(has);
        close_world(w);
    }
}

static void apps_and_tasks_show_the_may_change_member_to_a_signed_in_user(void **state)
{
    static const struct {
        const char *principal, *text;
        bool is_there;
    } cases[] = {
        {"ann", "\"may_change\":true", true},
        {"ben", "\"may_change\":false", true},
        {"guard", "\"may_change\":false", true},
        {NULL, "may_change", false}, /* nobody has signed in yet */
    };
    (void)state;
    struct world *w = open_world(MU_ROLE_MASTER);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        bool has;
        w->principal = cases[i].principal;
        assert_int_equal(ask(w, "/muster/apps/team-a/web", cases[i].text, &has), 200);
        assert_int_equal(has, cases[i].is_there);
        assert_int_equal(ask(w, "/muster/tasks/team-a_web" UUID, cases[i].text, &has),
                         200);
        assert_int_equal(has, cases[i].is_there);
    }
    close_world(w);
}

static void a_master_checks_permissions_before_it_forwards_to_an_agent(void **state)
{
    (void)state;
    /* 503: the request went to the agent, which does not answer in this test. */
    static const struct {
        const char *principal, *target;
        int status;
    } cases[] = {
        {"ann", "/muster/tasks/team-a_web" UUID "/output", 503},
        {"ann", "/muster/tasks/team-a_web" UUID "/exec", 503},
        {"ann", "/muster/tasks/team-b_web" UUID "/output", 404},
        {"ann", "/muster/tasks/team-b_web" UUID "/exec", 404},
        {"ann", "/muster/tasks/same/exec", 404},
        {"ann", "/muster/tasks/team-a_web" UUID "/enter?workdir=/", 503},
        {"ann", "/muster/tasks/team-a_web" UUID "/enter?%75ser=0", 403},
        {"ann", "/muster/tasks/team-a_web" UUID "/copy?folder=/", 403},
        {"guard", "/muster/tasks/team-a_web" UUID "/enter", 403},
        {"ben", "/muster/tasks/team-a_web" UUID "/attach", 403},
        {"ben", "/muster/tasks/team-a_web" UUID "/usage", 503},
        {"ben", "/muster/tasks/team-a_web" UUID "/output", 403},
        {"ben", "/muster/tasks/team-a_web" UUID "/file", 403},
        {"ben", "/muster/tasks/team-a_web" UUID "/exec", 403},
        {"ben", "/muster/tasks/team-a_web" UUID "/%65xec", 403},
        {"ann", "/muster/nodes/S0/agent/muster/tasks/team-a_web" UUID "/output", 503},
        {"ann", "/muster/nodes/S0/agent/muster/tasks/team-b_web" UUID "/output", 404},
        {"ben", "/muster/nodes/S0/agent/muster/tasks/team-a_web" UUID "/exec", 403},
        {"ann", "/muster/nodes/S0/agent/state", 403},
        {"ann", "/muster/nodes/S0/agent/muster/usage", 403},
        {"ann", "/muster/nodes/S0/agent/metrics/prometheus", 403},
        {"ann", "/muster/nodes/S0/agent/files/read?path=/x", 403},
        {"ann", "/muster/nodes/S0/agent/slave(1)/state", 403},
        {"ann", "/muster/nodes/S0/agent/health", 503},
        {"guard", "/muster/tasks/team-a_web" UUID "/output", 503},
        {"guard", "/muster/tasks/team-a_web" UUID "/exec", 403},
        {"guard", "/muster/nodes/S0/agent/muster/tasks/team-a_web" UUID "/exec", 403},
        {"guard", "/muster/nodes/S0/agent/state", 503},
        {"chief", "/muster/nodes/S0/agent/state", 503},
        {"chief", "/muster/nodes/S0/agent/muster/tasks/gone/output", 503},
        /* The log of the agent is a file, too. */
        {"chief", "/muster/nodes/S0/agent/files/read?path=/x", 503},
        {"clerk", "/muster/nodes/S0/agent/files/read?path=/slave/log", 403},
        /* The master must refuse these calls, because the agent trusts its master and
         * would carry them out. */
        {"chief", "/muster/nodes/S0/agent/api/v1", 403},
        {"chief", "/muster/nodes/S0/agent/slave(1)/api/v1", 403},
        {"ops", "/muster/nodes/S0/agent/api/v1", 503},
        {"ops", "/muster/nodes/S0/agent/state", 503},
        {"ops", "/muster/tasks/same/exec", 503},
        {NULL, "/muster/nodes/S0/agent/muster/tasks/gone/exec", 503},
    };
    struct world *w = open_world(MU_ROLE_MASTER);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        size_t before = w->connects;
        w->principal = cases[i].principal;
        int status = ask(w, cases[i].target, NULL, NULL);
        if (status != cases[i].status) {
            fail_msg("%s: %d, wanted %d", cases[i].target, status, cases[i].status);
        }
        assert_int_equal(w->connects - before, status == 503);
    }
    close_world(w);
}

/* Reading may be open to everybody while changes are not. In that case, opening a
 * terminal counts as a change, although the request is a GET. */
static void every_exec_route_has_the_action_run_in_containers(void **state)
{
    (void)state;
    static const char *const targets[] = {
        "/muster/tasks/x/exec", "/muster/tasks/x/%65xec", "/muster/tasks/x//exec",
        "/muster/nodes/S0/agent/muster/tasks/x/exec",
        "/muster/nodes/S0/agent/%6duster/tasks/x/exec"};
    struct world *w = open_world(MU_ROLE_MASTER);
    for (size_t i = 0; i < MU_COUNT_OF(targets); i++) {
        struct http_route_match match;
        assert_int_equal(
            http_router_match(w->router, "GET", targets[i], strlen(targets[i]), &match),
            HTTP_ROUTE_FOUND);
        assert_int_equal(match.target.action, MU_ACTION_RUN_IN_CONTAINERS);
    }
    close_world(w);
}

static void an_agent_checks_permissions_for_each_task(void **state)
{
    (void)state;
    static const char *const parts[] = {"output",      "files",        "file?path=x",
                                        "exec?arg=sh", "enter?arg=sh", "attach"};
    static const struct {
        const char *principal, *task;
        int status;
    } cases[] = {{"ben", "team-a_web" UUID, 403},
                 {"ben", "team-b_web" UUID, 404},
                 {"ann", "team-b_web" UUID, 404},
                 {"ann", "same", 404}};
    struct world *w = open_world(MU_ROLE_AGENT);
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        for (size_t k = 0; k < MU_COUNT_OF(parts); k++) {
            mu_auto_free char *target =
                mu_xasprintf("/muster/tasks/%s/%s", cases[i].task, parts[k]);
            w->principal = cases[i].principal;
            assert_int_equal(ask(w, target, NULL, NULL), cases[i].status);
        }
    }
    assert_int_equal(w->execs, 0);
    w->principal = "ann";
    assert_int_equal(ask(w, "/muster/tasks/team-a_web" UUID "/exec?arg=sh", NULL, NULL),
                     503);
    assert_int_equal(w->execs, 1);
    close_world(w);
}

/* The registry refuses such an app, but the plugin must not rely on that. */
static void an_app_that_is_too_large_gives_500_instead_of_truncated_json(void **state)
{
    (void)state;
    const size_t len = (size_t)17 * 1024 * 1024;
    bool has_reason = false;
    struct world *w = open_world(MU_ROLE_MASTER);
    mu_auto_free char *cmd = mu_xasprintf("%*s", (int)len, "");
    mu_text_set(&w->apps[0]->cmd, cmd);
    assert_int_equal(ask(w, "/muster/apps?since=", "too long", &has_reason), 500);
    assert_true(has_reason);
    mu_text_set(&w->apps[0]->cmd, "true");
    assert_int_equal(ask(w, "/muster/apps?since=", NULL, NULL), 200);
    close_world(w);
}

/* Like core_query(), but with many registries that each report a problem. The texts of
 * these problems total 18 MB. */
static int query_with_many_problems(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    enum { ROWS = 600 };
    if (type != MU_Q_REGISTRY) {
        return core_query(c, type, key, cb, arg);
    }
    mu_auto_free char *text = mu_xasprintf("%*s", 30000, "a quorum");
    const struct mu_registry_row row = {
        .store = "apps", .plugin = "zk", .waiting_for = text};
    for (int i = 0; i < ROWS; i++) {
        cb(arg, &row);
    }
    return ROWS;
}

static void too_many_problems_give_500_instead_of_truncated_json(void **state)
{
    (void)state;
    bool has_reason = false;
    struct world *w = open_world(MU_ROLE_MASTER);
    w->core.query = query_with_many_problems;
    assert_int_equal(ask(w, "/muster/status", "too long", &has_reason), 500);
    assert_true(has_reason);
    close_world(w);
}

/* Like core_query(), but with one agent, which is deactivated and has a full disk. */
static int query_with_unwell_agent(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    if (type != MU_Q_AGENTS) {
        return core_query(c, type, key, cb, arg);
    }
    static const struct mu_resources none = {0};
    const struct mu_agent_row row = {.id = "S1",
                                     .hostname = "h",
                                     .connected = true,
                                     .deactivated = true,
                                     .total = &none,
                                     .used = &none,
                                     .offered = &none,
                                     .waiting_for = "the disk is full"};
    cb(arg, &row);
    return 1;
}

static void status_shows_the_host_and_the_problem_of_a_deactivated_agent(void **state)
{
    (void)state;
    bool has_sentence = false;
    struct world *w = open_world(MU_ROLE_MASTER);
    w->core.query = query_with_unwell_agent;
    assert_int_equal(ask(w, "/muster/status", "agent h: the disk is full", &has_sentence),
                     200);
    assert_true(has_sentence);
    close_world(w);
}

/* ---- surveys ---- */

/* Begin a request for the changed apps, which takes several turns. */
static void begin_look(struct world *w, struct mu_http_exchange *x)
{
    *x = (struct mu_http_exchange){
        .req = {.struct_size = sizeof(x->req), .query = "since=", .listener = "master"}};
    mu_buf_init(&x->body, 1 << 20);
    mst_on_apps(&w->m, x, &x->req);
    assert_int_equal(x->status, 0);
}

static void a_survey_copes_with_what_happens_between_its_turns(void **state)
{
    (void)state;
    enum event { NOTHING, FIRST_LEAVES, ELECTION, STOP };
    static const struct {
        int first, second; /* statuses */
        size_t walks;
    } cases[] = {[NOTHING] = {200, 200, 1},
                 [FIRST_LEAVES] = {0, 200, 2},
                 [ELECTION] = {200, 200, 2},
                 [STOP] = {503, 503, 1}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world *w = open_world(MU_ROLE_MASTER);
        struct mu_http_exchange first, second;
        begin_look(w, &first);
        begin_look(w, &second);
        while (w->walks == 0) {
            assert_true(turn(w));
        }
        if (i == FIRST_LEAVES) {
            first.closed(first.closed_arg);
        } else if (i == ELECTION) {
            w->elected_ms++;
        } else if (i == STOP) {
            mst_surveys_stop(&w->m);
        }
        while (turn(w)) {
        }
        assert_int_equal(first.status, cases[i].first);
        assert_int_equal(second.status, cases[i].second);
        assert_int_equal(w->walks, cases[i].walks);
        assert_true(i == STOP || strstr(mu_buf_str(&second.body), "/team-b/web") != NULL);
        mu_buf_release(&first.body);
        mu_buf_release(&second.body);
        close_world(w);
    }
}

/* Return the number of turns until the first of `count` such requests is answered. */
static size_t turns_of_a_look(size_t count)
{
    struct world *w = open_world(MU_ROLE_MASTER);
    struct mu_http_exchange x[20];
    size_t turns = 0;
    for (size_t i = 0; i < count; i++) {
        begin_look(w, &x[i]);
    }
    for (; x[0].status == 0; turns++) {
        assert_true(turn(w));
    }
    while (turn(w)) {
    }
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(x[i].status, 200);
        mu_buf_release(&x[i].body);
    }
    close_world(w);
    return turns;
}

static void requests_that_wait_for_a_snapshot_do_not_delay_it(void **state)
{
    (void)state;
    assert_int_equal(turns_of_a_look(20), turns_of_a_look(1));
}

/* ---- findings ---- */

/* The host h1 has died, with a master. /team-a/web had its task there. The other apps
 * have no task, and find no room. */
static int query_with_lost_host(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    static const struct mu_resources none;
    const struct world *w = c->impl;
    if (type == w->lost_view) {
        cb(arg, &(struct mu_agent_row){.id = "S0",
                                       .hostname = "h1",
                                       .ip = "10.0.0.1",
                                       .total = &none,
                                       .unwell = w->lost_unwell,
                                       .registered_ms = w->lost_registered_ms,
                                       .waiting_for = "the agent to reconnect"});
    } else if (type == MU_Q_MASTERS) {
        const struct mu_member member = {.hostname = "m1", .ip = "10.0.0.1"};
        cb(arg, &(struct mu_member_row){&member, MU_MEMBER_AWAY, 1});
    } else if (type == MU_Q_REGISTRY) {
        cb(arg, &(struct mu_registry_row){.store = "apps", .waiting_for = "a replica"});
    } else if (type == MU_Q_APP_TASKS) {
        return show_app(w, 0, type, cb, arg);
    } else if (type == MU_Q_QUEUE) {
        for (size_t i = 0; i < 2; i++) {
            cb(arg,
               &(struct mu_queue_row){.app = w->apps[i], .count = 1, .offers_unused = 1});
        }
    } else if (type != MU_Q_AGENTS) {
        return core_query(c, type, key, cb, arg);
    }
    return 1;
}

static void on_finding(void *arg, const struct mu_finding *f)
{
    assert_non_null(f->command);
    (void)mu_buf_printf(arg, "%s<%s ", f->key, f->cause != NULL ? f->cause : "");
}

static void on_surveyed(void *arg, int status)
{
    (void)mu_buf_puts(arg, status == 0 ? "done" : "cut");
}

static void findings_name_the_lost_host_as_the_cause_of_its_echoes(void **state)
{
    (void)state;
    enum event {
        DISCONNECTED,
        UNREACHABLE,
        CHANGED_LATER,
        ONLY_MASTER,
        ELECTION,
        STOP,
        REBOOT,
        RESTART
    };
    const char *const all = "host/h1< registry<host/h1 orphans< app/team-a/web<host/h1 "
                            "app/team-b/web<host/h1 outage/team-a/web<host/h1 done";
    const char *const cases[] = {
        [DISCONNECTED] = all,
        [UNREACHABLE] = all,
        [CHANGED_LATER] = "host/h1< registry<host/h1 orphans< app/team-a/web<host/h1 "
                          "app/team-b/web< outage/team-a/web<host/h1 done",
        [ONLY_MASTER] =
            "host/m1< registry<host/m1 orphans< app/team-a/web< app/team-b/web< done",
        [REBOOT] = "host/h1< registry<host/h1 orphans< app/team-a/web<host/h1 "
                   "app/team-b/web<host/h1 outage/team-a/web<expected done",
        [RESTART] = "host/h1< registry<host/h1 orphans< app/team-a/web<host/h1 "
                    "app/team-b/web<host/h1 done",
        [ELECTION] = "cut",
        [STOP] = "cut"};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world *w = open_world(MU_ROLE_MASTER);
        struct mu_buf seen;
        mu_buf_init(&seen, 4096);
        w->core.query = query_with_lost_host;
        w->lost_unwell = i == REBOOT ? "the host is shutting down" : NULL;
        w->lost_registered_ms = i == RESTART;
        w->lost_view = i == DISCONNECTED || i == REBOOT || i == RESTART ? MU_Q_AGENTS
                       : i == ONLY_MASTER                               ? 0
                                          : MU_Q_UNREACHABLE_AGENTS;
        for (size_t k = 0; k < 2; k++) {
            w->apps[k]->instances = 1;
            w->apps[k]->last_config_ms = i == CHANGED_LATER ? 2000 : 1;
        }
        assert_int_equal(mst_survey_findings(&w->m, on_finding, on_surveyed, &seen), 0);
        assert_int_equal(seen.len, 0);
        w->elected_ms += i == ELECTION;
        if (i == STOP) {
            mst_surveys_stop(&w->m);
        }
        while (turn(w)) {
        }
        assert_string_equal(mu_buf_str(&seen), cases[i]);
        mu_buf_release(&seen);
        close_world(w);
    }
}

static int query_home(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    const struct world *w = c->impl;
    if (type != MU_Q_HOMES) {
        return core_query(c, type, key, cb, arg);
    }
    if (w->home == IS_UNKNOWN) {
        return MU_E_NOT_LEADER;
    }
    if (key != NULL && strcmp(key, PLUG_HOMES_HELD) == 0 && w->home != IS_HELD) {
        return 0;
    }
    const struct mu_local_volume v = {.container_path = "data",
                                      .persistence_id =
                                          w->home == IS_REPLACED ? "new" : "old"};
    cb(arg, &(struct mu_home_row){.id = "home",
                                  .app_id = "/team-a/web",
                                  .agent_id = "S0",
                                  .host = "h1",
                                  .is_given_up = w->home == IS_GIVEN_UP,
                                  .volumes = &v,
                                  .volume_count = 1,
                                  .restore = &(struct mu_pairs){0}});
    return 1;
}

static int connect_silently(const struct mu_core *c,
                            const char *agent_id,
                            const struct mu_stream_events *events,
                            void *arg,
                            struct mu_stream **out,
                            struct mu_error *err)
{
    (void)c, (void)agent_id, (void)events, (void)arg, (void)err;
    *out = NULL;
    return 0;
}

static int drop_bytes(struct mu_stream *s, const void *data, size_t len)
{
    (void)s, (void)data, (void)len;
    return 0;
}

static void a_write_that_a_move_has_overtaken_is_not_acknowledged(void **state)
{
    (void)state;
    static const char answer[] = "HTTP/1.1 200 OK\r\n\r\n";
    struct world *w = open_world(MU_ROLE_MASTER);
    w->core.query = query_home;
    w->core.agent_connect = connect_silently;
    w->host.stream_write = drop_bytes;
    for (enum home_state later = IS_HELD; later <= IS_UNKNOWN; later++) {
        struct mu_http_exchange x = {.req = {.struct_size = sizeof(x.req),
                                             .method = "POST",
                                             .path = "/",
                                             .query = "",
                                             .body = "",
                                             .listener = "master",
                                             .peer = "client:1",
                                             .principal = "ann",
                                             .params = (const char *[]){"old"}},
                                     .body.max = 1024};
        w->home = IS_FREE;
        mst_on_volume_files(&w->m, &x, &x.req);
        assert_int_equal(x.status, 0);
        w->home = later;
        plug_relay_target.data(w->m.relays.first, answer, strlen(answer));
        assert_int_equal(x.status, 409);
        assert_non_null(strstr(mu_buf_str(&x.body), "overtaken"));
        mu_buf_release(&x.body);
    }
    close_world(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_endpoint_shows_data_of_another_team),
        cmocka_unit_test(a_short_name_names_one_of_the_visible_tasks),
        cmocka_unit_test(a_survey_copes_with_what_happens_between_its_turns),
        cmocka_unit_test(requests_that_wait_for_a_snapshot_do_not_delay_it),
        cmocka_unit_test(findings_name_the_lost_host_as_the_cause_of_its_echoes),
        cmocka_unit_test(a_hidden_app_or_task_gets_404),
        cmocka_unit_test(apps_and_tasks_show_the_may_change_member_to_a_signed_in_user),
        cmocka_unit_test(a_master_checks_permissions_before_it_forwards_to_an_agent),
        cmocka_unit_test(every_exec_route_has_the_action_run_in_containers),
        cmocka_unit_test(an_agent_checks_permissions_for_each_task),
        cmocka_unit_test(an_app_that_is_too_large_gives_500_instead_of_truncated_json),
        cmocka_unit_test(too_many_problems_give_500_instead_of_truncated_json),
        cmocka_unit_test(status_shows_the_host_and_the_problem_of_a_deactivated_agent),
        cmocka_unit_test(a_write_that_a_move_has_overtaken_is_not_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
