/* Tests the API for users who may see or change only some of the apps. The access rules
 * are in unit/common/team_rules.h. */
#include "fake.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "unit/common/team_rules.h"

#define TASK(app, n) app ".550e8400-e29b-11d4-a716-44665544000" n

static const char *const affected[] = {"/team-a/web", "/team-b/web"};
static const char *const hidden[] = {"/team-b/web"};
static const struct mu_deployment_action actions[] = {{MU_ACTION_SCALE, "/team-b/web"},
                                                      {MU_ACTION_SCALE, "/team-a/web"}};
static const struct mu_deployment_step both = {actions, 2}, one = {actions, 1};
static const struct mu_deployment_row deployments[] = {
    {.id = "d-shared",
     .affected = affected,
     .affected_count = 2,
     .steps = &both,
     .step_count = 1,
     .current_step = 1,
     .awaited_app = "/team-b/web",
     .waiting_for = "/team-b/web: 0 of 1 running"},
    {.id = "d-hidden",
     .affected = hidden,
     .affected_count = 1,
     .steps = &one,
     .step_count = 1,
     .current_step = 1,
     .awaited_app = "/team-b/web",
     .waiting_for = "/team-b/web: 0 of 1 running"},
};

struct cluster {
    struct fake *f;
    struct mu_queue_row queue[2];
};

static void open_cluster(struct cluster *c)
{
    static const char *const flags[] = {"event_subscriber=http_callback",
                                        "http_endpoints=http://127.0.0.1:9/team-b", NULL};
    struct fake *f = fake_open(flags);
    *c = (struct cluster){.f = f};
    struct fake_app *a = fake_add_app(
        f, "{\"id\":\"/team-a/web\",\"cmd\":\"a\",\"labels\":{\"x\":\"1\"}}");
    struct fake_app *b = fake_add_app(
        f, "{\"id\":\"/team-b/web\",\"cmd\":\"a\",\"labels\":{\"x\":\"1\"}}");
    fake_add_task(f, "/team-a/web", TASK("team-a_web", "1"), MU_TASK_RUNNING, "h1",
                  31000);
    fake_add_task(f, "/team-b/web", TASK("team-b_web", "2"), MU_TASK_RUNNING, "h2",
                  31001);
    fake_add_pod(f, "/team-a/pod");
    fake_add_pod(f, "/team-b/pod");
    mu_strings_add(&f->groups, "/team-a/empty");
    mu_strings_add(&f->groups, "/team-b/empty");
    mu_strings_add(&f->callbacks, "http://127.0.0.1:9/of-team-b");
    c->queue[0] = (struct mu_queue_row){.app = a->app, .count = 1, .waiting_for = ""};
    c->queue[1] = (struct mu_queue_row){.app = b->app, .count = 1, .waiting_for = ""};
    f->queue = c->queue;
    f->queue_count = 2;
    f->deployments = deployments;
    f->deployment_count = 2;
}

/* Sample requests for each GET route of the plugin. The tests replace %s with the name of
 * a team. */
static const struct {
    const char *pattern;
    const char *targets[8];
} reads[] = {
    {"/v2/apps",
     {"/v2/apps", "/v2/apps?embed=apps.tasks&embed=apps.taskStats", "/v2/apps?id=web",
      "/v2/apps?cmd=a", "/v2/apps?label=x"}},
    {"/v2/apps/{id...}",
     {"/v2/apps/", "/v2/apps/%s/web", "/v2/apps/%s/web/tasks", "/v2/apps/%s/web/versions",
      "/v2/apps/%s/web/versions/" FAKE_WALL, "/v2/apps/%s/*", "/v2/apps/*/tasks",
      "/v2/apps/%s/*/tasks"}},
    {"/v2/groups", {"/v2/groups", "/v2/groups?embed=group.groups&embed=group.apps"}},
    {"/v2/groups/{id...}",
     {"/v2/groups/", "/v2/groups/%s", "/v2/groups/%s/apps", "/v2/groups/apps",
      "/v2/groups/%s/versions", "/v2/groups/versions", "/v2/groups/versions/" FAKE_WALL,
      "/v2/groups/%s/empty"}},
    {"/v2/deployments", {"/v2/deployments", "/v2/deployments?embed=waitingFor"}},
    {"/v2/deployments/{id}", {"/v2/deployments/d-hidden"}},
    {"/v2/tasks", {"/v2/tasks", "/v2/tasks?status=running"}},
    {"/v2/tasks/delete", {"/v2/tasks/delete"}},
    {"/v2/queue", {"/v2/queue", "/v2/queue?embed=waitingFor"}},
    {"/v2/queue/{id...}", {"/v2/queue/%s/web/delay"}},
    {"/v2/events", {"/v2/events"}}, /* 405 without Accept: text/event-stream */
    {"/v2/eventSubscriptions", {"/v2/eventSubscriptions"}},
    {"/v2/info", {"/v2/info"}},
    {"/v2/leader", {"/v2/leader"}},
    {"/v2/plugins", {"/v2/plugins"}},
    {"/muster/apply", {"/muster/apply"}},
    {"/ping", {"/ping"}},
    {"/config", {"/config"}},
    {"/metrics", {"/metrics"}},
    {"/metrics/{name}", {"/metrics/prometheus"}},
    {"/v1/apps", {"/v1/apps"}},
    {"/v1/apps/{id...}",
     {"/v1/apps/", "/v1/apps/search?id=web", "/v1/apps/%s/web/tasks"}},
    {"/v1/tasks", {"/v1/tasks"}},
    {"/v1/endpoints", {"/v1/endpoints"}},
    {"/v1/endpoints/{id...}", {"/v1/endpoints/", "/v1/endpoints/%s/web"}},
    {"/v2/pods", {"/v2/pods"}},
    {"/v2/pods/{id...}",
     {"/v2/pods/::status", "/v2/pods/%s/pod", "/v2/pods/%s/pod::status",
      "/v2/pods/%s/pod::versions", "/v2/pods/%s/pod::versions/" FAKE_WALL}},
    {"/{rest...}", {"/v2/nothing"}},
};

/* Ask with GET, as JSON and as text. Returns how many of the answers contain the text. */
static size_t mentions(struct fake *f, const char *target, const char *text)
{
    static const char *const forms[][2] = {{"Accept: application/json", NULL},
                                           {"Accept: text/plain", NULL}};
    size_t count = 0;
    for (size_t i = 0; i < 2; i++) {
        const struct mu_http_exchange *x =
            fake_ask_with(f, "GET", target, forms[i], NULL);
        assert_int_not_equal(x->status, 0);
        assert_true(x->status < 500);
        count += strstr(mu_buf_str(&x->body), text) != NULL;
    }
    return count;
}

/* Send all requests of `reads` for this team, and count the answers that contain the
 * text. The URLs contain the team's name, so error messages may repeat that name. */
static size_t count_mentions(struct fake *f, const char *team, const char *text)
{
    size_t count = 0;
    for (size_t i = 0; i < MU_COUNT_OF(reads); i++) {
        for (size_t k = 0; k < 8 && reads[i].targets[k] != NULL; k++) {
            const char *hole = strstr(reads[i].targets[k], "%s");
            mu_auto_free char *target =
                hole == NULL ? mu_xstrdup(reads[i].targets[k])
                             : mu_xasprintf("%.*s%s%s", (int)(hole - reads[i].targets[k]),
                                            reads[i].targets[k], team, hole + 2);
            count += mentions(f, target, text);
        }
    }
    return count;
}

static void every_get_route_has_sample_requests_in_this_test_file(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    for (size_t i = 0; i < c.f->patterns.count; i++) {
        bool is_known = false;
        for (size_t k = 0; k < MU_COUNT_OF(reads); k++) {
            is_known = is_known || strcmp(reads[k].pattern, c.f->patterns.v[i]) == 0;
        }
        if (!is_known) {
            fail_msg("add %s to the table `reads`", c.f->patterns.v[i]);
        }
    }
    fake_close(c.f);
}

static void no_endpoint_shows_data_of_another_team(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    size_t all = count_mentions(c.f, "team-a", TEAM_SECRET);
    assert_true(all > 20);
    c.f->principal = "ops";
    assert_int_equal(count_mentions(c.f, "team-a", TEAM_SECRET), all);
    size_t own = count_mentions(c.f, "team-a", "team-a");
    c.f->principal = "ann";
    assert_int_equal(count_mentions(c.f, "team-a", TEAM_SECRET), 0);
    assert_int_equal(count_mentions(c.f, "team-a", "team-a"), own);
    c.f->principal = "ben";
    assert_int_equal(count_mentions(c.f, "team-a", TEAM_SECRET), 0);
    fake_close(c.f);
}

static size_t questions;

static bool count_question(const struct mu_host *h,
                           const char *principal,
                           enum mu_action action,
                           const char *object)
{
    questions++;
    return team_may(h, principal, action, object);
}

static void
no_access_check_per_app_is_made_for_a_user_who_may_see_everything(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    c.f->host.may = count_question;
    (void)fake_ask(c.f, "GET", "/v2/apps?embed=apps.tasks", NULL);
    size_t before = questions;
    assert_true(before > 0);
    fake_add_app(c.f, "{\"id\":\"/one-more\",\"cmd\":\"a\"}");
    questions = 0;
    (void)fake_ask(c.f, "GET", "/v2/apps?embed=apps.tasks", NULL);
    assert_int_equal(questions, before);
    fake_close(c.f);
}

/* Send the request for an existing app of the other team, and for an app that does not
 * exist. The answers must be the same. */
static void
expect_the_same(struct fake *f, const char *method, const char *target, const char *body)
{
    static const char *const names[] = {"web", "xyz"};
    const struct mu_http_exchange *x[2];
    char *texts[2];
    for (size_t i = 0; i < 2; i++) {
        mu_auto_free char *url = mu_xstrdup(target);
        memcpy(strstr(url, "web"), names[i], 3);
        x[i] = fake_ask(f, method, url, body);
        texts[i] = mu_xstrdup(mu_buf_str(&x[i]->body));
        for (char *at = texts[i]; (at = strstr(at, names[i])) != NULL;) {
            memcpy(at, "...", 3);
        }
    }
    assert_null(f->commands);
    assert_true(x[0]->status == 403 || x[0]->status == 404);
    assert_int_equal(x[0]->status, x[1]->status);
    assert_string_equal(texts[0], texts[1]);
    free(texts[0]);
    free(texts[1]);
}

static void a_hidden_app_gets_the_same_answers_as_a_missing_app(void **state)
{
    (void)state;
    static const char *const requests[][3] = {
        {"GET", "/v2/apps/team-b/web", NULL},
        {"GET", "/v2/apps/team-b/web/tasks", NULL},
        {"GET", "/v2/apps/team-b/web/versions", NULL},
        {"GET", "/v2/apps/team-b/web/versions/" FAKE_WALL, NULL},
        {"GET", "/v1/apps/team-b/web/tasks", NULL},
        {"GET", "/v1/endpoints/team-b/web", NULL},
        {"GET", "/v2/groups/team-b/web", NULL},
        {"PUT", "/v2/apps/team-b/web", "{\"cmd\":\"x\"}"},
        {"PATCH", "/v2/apps/team-b/web", "{\"cmd\":\"x\"}"},
        {"DELETE", "/v2/apps/team-b/web", NULL},
        {"POST", "/v2/apps/team-b/web/restart", NULL},
        {"POST", "/v2/apps/team-b/web/versions", "[]"},
        {"DELETE", "/v2/apps/team-b/web/tasks", NULL},
        {"DELETE", "/v2/apps/team-b/web/tasks/" TASK("team-b_web", "2"), NULL},
        {"DELETE", "/v2/queue/team-b/web/delay", NULL},
        {"PUT", "/v2/groups/team-b", "{\"apps\":[{\"id\":\"web\",\"cmd\":\"x\"}]}"},
    };
    struct cluster c;
    open_cluster(&c);
    c.f->principal = "ann";
    for (size_t i = 0; i < MU_COUNT_OF(requests) - 1; i++) {
        expect_the_same(c.f, requests[i][0], requests[i][1], requests[i][2]);
    }
    const char *const *last = requests[MU_COUNT_OF(requests) - 1];
    assert_int_equal(fake_ask(c.f, last[0], last[1], last[2])->status, 403);
    fake_close(c.f);
}

#define CONTAINER(name, user)                                                            \
    "{\"name\":\"" name "\",\"exec\":{\"command\":{\"shell\":\"x\"}},\"resources\":{"    \
    "\"cpus\":1,\"mem\":1}" user "}"

/* Each container of a pod can have a user of its own. */
static void a_container_cannot_run_as_a_forbidden_user(void **state)
{
    (void)state;
    static const struct {
        const char *members;
        bool is_allowed;
    } cases[] = {
        {"\"containers\":[" CONTAINER("a", "") "," CONTAINER("b",
                                                             ",\"user\":\"dba\"") "]",
         false},
        {"\"user\":\"dba\",\"containers\":[" CONTAINER("a", "") "]", false},
        {"\"user\":\"dba\",\"containers\":[" CONTAINER("a", ",\"user\":\"web\"") "]",
         true},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cluster c;
        struct mu_buf body;
        open_cluster(&c);
        c.f->principal = "ann";
        mu_buf_init(&body, 4096);
        mu_buf_printf(&body, "{\"id\":\"/team-a/x\",%s}", cases[i].members);
        struct mu_http_exchange *x = fake_ask(c.f, "POST", "/v2/pods", mu_buf_str(&body));
        if (cases[i].is_allowed) {
            fake_succeed(c.f);
            assert_int_equal(x->status, 201);
        } else {
            assert_int_equal(x->status, 403);
            assert_non_null(strstr(mu_buf_str(&x->body), "as the user 'dba'"));
        }
        mu_buf_release(&body);
        fake_close(c.f);
    }
}

static void an_app_cannot_run_as_a_forbidden_user(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    c.f->principal = "ann";
    const struct mu_http_exchange *x = fake_ask(
        c.f, "POST", "/v2/apps", "{\"id\":\"/team-a/x\",\"cmd\":\"x\",\"user\":\"dba\"}");
    assert_int_equal(x->status, 403);
    assert_non_null(strstr(mu_buf_str(&x->body), "as the user 'dba'"));
    assert_null(c.f->commands);
    fake_close(c.f);
}

static void a_release_cannot_name_the_job_of_another_team(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    c.f->principal = "ann";
    const struct mu_http_exchange *x =
        fake_ask(c.f, "PUT", "/v2/apps/team-a/web",
                 "{\"release\":{\"before\":[\"own\",\"team-b.migrate\"]}}");
    assert_int_equal(x->status, 403);
    assert_non_null(strstr(mu_buf_str(&x->body), "the job 'team-b.migrate'"));
    assert_null(c.f->commands);
    fake_close(c.f);
}

/* The rights for a job cannot be checked before the job is loaded. */
static void a_release_that_names_a_new_job_waits_until_the_jobs_are_loaded(void **state)
{
    (void)state;
    static const char body[] = "{\"release\":{\"before\":[\"team-a.migrate\"]}}";
    struct cluster c;
    open_cluster(&c);
    c.f->principal = "ann";
    c.f->job_code = MU_E_UNAVAILABLE;
    const struct mu_http_exchange *x = fake_ask(c.f, "PUT", "/v2/apps/team-a/web", body);
    fake_advance(c.f, 6000);
    assert_int_equal(x->status, 503);
    assert_non_null(strstr(mu_buf_str(&x->body), "still loading"));
    x = fake_ask(c.f, "PUT", "/v2/apps/team-a/web", body);
    fake_advance(c.f, 1000);
    assert_int_equal(x->status, 0);
    assert_null(c.f->commands);
    c.f->job_code = 0;
    fake_advance(c.f, 100);
    assert_non_null(c.f->commands);
    fake_conflict(c.f, "d");
    fake_close(c.f);
}

#define DOCKER_APP(user, parameters)                                                     \
    "{\"id\":\"/d\",\"user\":\"" user "\",\"container\":{\"type\":\"DOCKER\","           \
    "\"docker\":{\"image\":\"i\",\"parameters\":[" parameters "]}}"
#define AS_1500(key) "{\"key\":\"" key "\",\"value\":\"1500\"}"

static void docker_apps_can_change_while_the_jobs_cannot_be_read(void **state)
{
    (void)state;
    static const int codes[] = {MU_E_UNAVAILABLE, MU_E_CORRUPT, MU_E_UNSUPPORTED};
    static const char native[] = "{\"id\":\"/d\",\"cmd\":\"a\",\"user\":\"1500\"}";
    static const struct {
        const char *stored, *given;
        bool needs_jobs;
    } cases[] = {
        {native, DOCKER_APP("www:", "") "}", false},
        {native, DOCKER_APP("www", AS_1500("user")) "}", false},
        {DOCKER_APP("1500", "") "}", DOCKER_APP("1500", "") ",\"cmd\":\"new\"}", false},
        {native, DOCKER_APP("1500", "") "}", true},
        {native, DOCKER_APP("www", AS_1500("u")) "}", true},
        {DOCKER_APP("www:", "") "}", DOCKER_APP("1500", "") "}", true},
    };
    for (size_t n = 0; n < MU_COUNT_OF(codes) * MU_COUNT_OF(cases); n++) {
        size_t i = n / MU_COUNT_OF(codes);
        struct fake *f = fake_open(NULL);
        (void)fake_add_app(f, cases[i].stored);
        f->principal = "tenant";
        f->job_code = codes[n % MU_COUNT_OF(codes)];
        const struct mu_http_exchange *x =
            fake_ask(f, "PUT", "/v2/apps/d", cases[i].given);
        if (cases[i].needs_jobs && f->job_code != MU_E_UNSUPPORTED) {
            fake_advance(f, 6000);
            assert_null(f->commands);
            assert_int_equal(x->status, 503);
            assert_non_null(strstr(mu_buf_str(&x->body), "with a colon"));
        } else {
            assert_non_null(f->commands);
            fake_conflict(f, "d");
        }
        fake_close(f);
    }
}

static void a_read_only_user_cannot_change_anything(void **state)
{
    (void)state;
    static const char *const requests[][3] = {
        {"POST", "/v2/apps", "{\"id\":\"/team-a/new\",\"cmd\":\"x\"}"},
        {"PUT", "/v2/apps", "[{\"id\":\"/team-a/web\",\"cmd\":\"x\"}]"},
        {"PUT", "/v2/apps/team-a/web", "{\"cmd\":\"x\"}"},
        {"PATCH", "/v2/apps/team-a/web", "{\"instances\":2}"},
        {"DELETE", "/v2/apps/team-a/web", NULL},
        {"POST", "/v2/apps/team-a/web/restart", NULL},
        {"POST", "/v2/apps/team-a/web/versions", "[]"},
        {"DELETE", "/v2/apps/team-a/web/tasks", NULL},
        {"DELETE", "/v2/apps/team-a/web/tasks?scale=true", NULL},
        {"DELETE", "/v2/apps/team-a/web/tasks/" TASK("team-a_web", "1"), NULL},
        {"POST", "/v2/tasks/delete", "{\"ids\":[\"" TASK("team-a_web", "1") "\"]}"},
        {"DELETE", "/v2/queue/team-a/web/delay", NULL},
        {"DELETE", "/v2/deployments/d-shared", NULL},
        {"POST", "/v2/groups", "{\"id\":\"/team-a/new\"}"},
        {"PUT", "/v2/groups/team-a", "{\"scaleBy\":2}"},
        {"DELETE", "/v2/groups/team-a", NULL},
        {"POST", "/v2/eventSubscriptions?callbackUrl=http://127.0.0.1:9/", NULL},
        {"DELETE", "/v2/eventSubscriptions?callbackUrl=http://127.0.0.1:9/", NULL},
        {"POST", "/v1/apps/start", "{\"id\":\"team-a/new\",\"cmd\":\"x\"}"},
        {"POST", "/v1/apps/stop", "{\"id\":\"team-a/web\"}"},
        {"POST", "/v1/apps/scale", "{\"id\":\"team-a/web\",\"instances\":2}"},
    };
    struct cluster c;
    open_cluster(&c);
    for (size_t i = 0; i < MU_COUNT_OF(requests); i++) {
        const struct mu_http_exchange *x;
        c.f->principal = "ben";
        x = fake_ask(c.f, requests[i][0], requests[i][1], requests[i][2]);
        assert_null(c.f->commands);
        if (x->status != 403 || strstr(mu_buf_str(&x->body), " may not ") == NULL) {
            fail_msg("%s %s: %d %s", requests[i][0], requests[i][1], x->status,
                     mu_buf_str(&x->body));
        }
        assert_null(strstr(mu_buf_str(&x->body), TEAM_SECRET));
        /* The plugin accepts the same request from a user who has the permission. */
        c.f->principal = "ops";
        (void)fake_ask(c.f, requests[i][0], requests[i][1], requests[i][2]);
        fake_fail(c.f, MU_E_CONFLICT, "for the test", NULL);
    }
    fake_close(c.f);
}

static void a_change_of_a_group_leaves_hidden_apps_alone(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    c.f->principal = "ann";
    /* Ann sees only her own part of the root group, so she deletes no more than that. */
    (void)fake_ask(c.f, "PUT", "/v2/groups",
                   "{\"groups\":[{\"id\":\"team-a\",\"groups\":[],\"apps\":[{\"id\":"
                   "\"new\",\"cmd\":\"x\"}]}]}");
    const struct fake_command *k = fake_command(c.f);
    assert_int_equal(k->ids.count, 1);
    assert_string_equal(k->ids.v[0], "/team-a/web");
    assert_int_equal(k->gone_groups.count, 1);
    assert_string_equal(k->gone_groups.v[0], "/team-a/empty");
    fake_fail(c.f, MU_E_CONFLICT, "for the test", NULL);
    (void)fake_ask(c.f, "DELETE", "/v2/groups/", NULL);
    k = fake_command(c.f);
    assert_int_equal(k->ids.count, 2);
    assert_string_equal(k->ids.v[0], "/team-a/web");
    assert_string_equal(k->ids.v[1], "/team-a/pod");
    assert_int_equal(k->gone_groups.count, 1);
    assert_string_equal(k->gone_groups.v[0], "/team-a/empty");
    fake_fail(c.f, MU_E_CONFLICT, "for the test", NULL);
    /* Stopping either deployment would affect an app of the other team. */
    assert_int_equal(fake_ask(c.f, "DELETE", "/v2/deployments/d-shared", NULL)->status,
                     403);
    assert_int_equal(fake_ask(c.f, "DELETE", "/v2/deployments/d-hidden", NULL)->status,
                     404);
    assert_null(c.f->commands);
    fake_close(c.f);
}

static bool hides_a_subgroup(const struct mu_host *h,
                             const char *principal,
                             enum mu_action action,
                             const char *object)
{
    return (object == NULL || strcmp(object, "/team-a/empty/hidden") != 0) &&
           team_may(h, principal, action, object);
}

/* The core deletes a group together with its subgroups. */
static void a_group_with_a_hidden_subgroup_cannot_be_deleted(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    c.f->host.may = hides_a_subgroup;
    c.f->principal = "ann";
    mu_strings_add(&c.f->groups, "/team-a/empty/hidden");
    fake_expect(c.f, "DELETE", "/v2/groups/team-a/empty", NULL, 403,
                "{\"message\":\"You may not change the group '/team-a/empty'.\"}");
    fake_close(c.f);
}

static void a_stream_has_only_events_about_visible_apps(void **state)
{
    (void)state;
    static const char *const headers[] = {"Accept: text/event-stream", NULL};
    struct cluster c;
    open_cluster(&c);
    c.f->principal = "ann";
    struct mu_http_exchange *ann = fake_ask_with(c.f, "GET", "/v2/events", headers, NULL);
    c.f->principal = "ops";
    struct mu_http_exchange *ops = fake_ask_with(c.f, "GET", "/v2/events", headers, NULL);
    for (size_t i = 0; i < 2; i++) {
        /* The apps are sorted, and each team's pod comes before its app "web". */
        const struct fake_app *a = &c.f->apps[2 * i + 1];
        assert_string_equal(a->app->id, i == 0 ? "/team-a/web" : "/team-b/web");
        struct mu_event post = {.type = MU_EV_API_POST, .app = a->app, .uri = "/v2/apps"};
        const struct mu_app_task_row task = {
            .id = a->tasks[0].id, .app_id = a->app->id, .host = "h", .app = a->app};
        struct mu_event update = {.type = MU_EV_STATUS_UPDATE, .task = &task};
        struct mu_event info = {.type = MU_EV_DEPLOYMENT_INFO,
                                .deployment = &deployments[i]};
        fake_emit(c.f, &post);
        fake_emit(c.f, &update);
        fake_emit(c.f, &info);
    }
    assert_non_null(strstr(mu_buf_str(&ops->body), TEAM_SECRET));
    assert_null(strstr(mu_buf_str(&ann->body), TEAM_SECRET));
    assert_non_null(strstr(mu_buf_str(&ann->body), "event: api_post_event"));
    assert_non_null(strstr(mu_buf_str(&ann->body), "event: status_update_event"));
    assert_non_null(strstr(mu_buf_str(&ann->body), "event: deployment_info"));
    fake_hang_up(ann);
    fake_hang_up(ops);
    fake_close(c.f);
}

/* What Ann sends stays inside her rights, and so does what `prune` deletes. */
static void apply_has_the_rights_of_other_changes(void **state)
{
    (void)state;
    struct cluster c;
    open_cluster(&c);
    c.f->principal = "ann";
    struct mu_http_exchange *x = fake_ask(
        c.f, "POST", "/muster/apply?dryRun=true",
        "{\"definitions\":[{\"id\":\"/team-a/db\",\"cmd\":\"a\",\"user\":\"dba\"},"
        "{\"id\":\"/team-a/ok\",\"cmd\":\"a\"},{\"id\":\"/team-b/web\",\"cmd\":\"a\"}]}");
    assert_int_equal(x->status, 403);
    assert_non_null(strstr(mu_buf_str(&x->body), "/definitions(0)"));
    assert_null(strstr(mu_buf_str(&x->body), "/definitions(1)"));
    assert_non_null(strstr(mu_buf_str(&x->body), "/definitions(2)"));
    assert_null(c.f->commands);

    x = fake_ask(c.f, "POST", "/muster/apply?prune=true&group=/",
                 "{\"definitions\":[{\"id\":\"/team-a/web\",\"cmd\":\"a\"}]}");
    /* No other change comes between the dry run and the change. */
    struct mu_http_exchange *later =
        fake_ask(c.f, "POST", "/v2/apps/team-a/web/restart", NULL);
    assert_true(fake_command(c.f)->dry_run);
    fake_steps(c.f);
    const struct fake_command *change = fake_command(c.f);
    assert_false(change->dry_run || change->force);
    assert_int_equal(change->ids.count, 1);
    assert_string_equal(change->ids.v[0], "/team-a/pod");
    fake_fail(c.f, MU_E_CONFLICT, "Somebody has changed it.", NULL);
    fake_expect_answer(x, 409, "{\"message\":\"Somebody has changed it.\"}");
    fake_succeed(c.f);
    assert_int_equal(later->status, 200);

    x = fake_ask(c.f, "POST", "/muster/apply?prune=true&group=/",
                 "{\"definitions\":[{\"id\":\"/team-a/web\",\"cmd\":\"a\"}]}");
    fake_hang_up(x);
    fake_steps(c.f);
    assert_null(c.f->commands);
    fake_close(c.f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_get_route_has_sample_requests_in_this_test_file),
        cmocka_unit_test(no_endpoint_shows_data_of_another_team),
        cmocka_unit_test(
            no_access_check_per_app_is_made_for_a_user_who_may_see_everything),
        cmocka_unit_test(a_hidden_app_gets_the_same_answers_as_a_missing_app),
        cmocka_unit_test(an_app_cannot_run_as_a_forbidden_user),
        cmocka_unit_test(a_container_cannot_run_as_a_forbidden_user),
        cmocka_unit_test(a_release_cannot_name_the_job_of_another_team),
        cmocka_unit_test(a_release_that_names_a_new_job_waits_until_the_jobs_are_loaded),
        cmocka_unit_test(docker_apps_can_change_while_the_jobs_cannot_be_read),
        cmocka_unit_test(a_read_only_user_cannot_change_anything),
        cmocka_unit_test(a_change_of_a_group_leaves_hidden_apps_alone),
        cmocka_unit_test(a_group_with_a_hidden_subgroup_cannot_be_deleted),
        cmocka_unit_test(a_stream_has_only_events_about_visible_apps),
        cmocka_unit_test(apply_has_the_rights_of_other_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
