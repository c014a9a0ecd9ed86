/* How the API shows checks: results of tasks, apps and deployments, counts, and
 * events. */
#include "fake.h"

#include <stdio.h>
#include <string.h>

#define UUID "550e8400-e29b-11d4-a716-446655440001"
#define T0 "2016-01-01T00:00:00.000Z"
#define T1 "2016-01-01T00:00:01.000Z"
#define T2 "2016-01-01T00:00:02.000Z"
#define IDS "\"taskId\":\"a." UUID "\",\"instanceId\":\"a.marathon-" UUID "\""
#define HTTP                                                                             \
    "{\"protocol\":\"HTTP\",\"portIndex\":0,\"gracePeriodSeconds\":300,"                 \
    "\"intervalSeconds\":60,\"timeoutSeconds\":20,\"delaySeconds\":15,"                  \
    "\"maxConsecutiveFailures\":3,\"ipProtocol\":\"IPv4\",\"ignoreHttp1xx\":false}"

/* An app with two health checks and a readiness check, and one task. */
static struct fake_task *checked_task(struct fake *f)
{
    fake_add_app(
        f, "{\"id\":\"a\",\"cmd\":\"x\",\"portDefinitions\":[{\"name\":\"http-api\"}],"
           "\"healthChecks\":[{},{\"protocol\":\"TCP\"}],"
           "\"readinessChecks\":[{\"preserveLastResponse\":true}]}");
    return fake_add_task(f, "/a", "a." UUID, MU_TASK_RUNNING, "h1", 31000);
}

/* Compare the healthCheckResults of the only task with the JSON text `wanted`. If wanted
 * is NULL, the task must not have this member. */
static void assert_results(struct fake *f, const char *wanted)
{
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/tasks", NULL);
    json_t *body = json_loads(mu_buf_str(&x->body), JSON_REJECT_DUPLICATES, NULL);
    json_t *task = json_array_get(json_object_get(body, "tasks"), 0);
    json_t *got = json_object_get(task, "healthCheckResults");
    assert_non_null(task);
    if (wanted == NULL) {
        assert_null(got);
    } else {
        json_t *w = json_loads(wanted, 0, NULL);
        kit_assert_json(got, w, "healthCheckResults");
        json_decref(w);
    }
    json_decref(body);
}

static void health_check_results_are_omitted_until_a_health_check_has_run(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct fake_task *t = checked_task(f);
    assert_results(f, NULL); /* its agent runs no checks */
    const struct mu_check_result unknown[3] = {0};
    t->row.checks = unknown;
    t->row.check_count = 3;
    assert_results(f, NULL);
    /* A readiness check is not a health check. */
    const struct mu_check_result ready[3] = {{0}, {0}, {.is_known = true}};
    t->row.checks = ready;
    assert_results(f, NULL);
    fake_close(f);
}

static void all_health_checks_are_listed_once_one_has_a_result(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct fake_task *t = checked_task(f);
    struct mu_check_result r[3] = {{.is_known = true,
                                    .is_good = true,
                                    .first_success_ms = FAKE_WALL_MS,
                                    .last_success_ms = FAKE_WALL_MS + 2000,
                                    .last_failure_ms = FAKE_WALL_MS + 1000,
                                    .cause = (char[]){"connection refused"}}};
    t->row.checks = r;
    t->row.check_count = 3;
    assert_results(f, "[{\"alive\":true,\"consecutiveFailures\":0,\"firstSuccess\":\"" T0
                      "\",\"lastSuccess\":\"" T2 "\",\"lastFailure\":\"" T1
                      "\",\"lastFailureCause\":\"connection refused\"," IDS
                      "},{\"alive\":false,\"consecutiveFailures\":0," IDS "}]");
    fake_close(f);
}

static void readiness_is_shown_with_the_app(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct fake_task *t = checked_task(f);
    struct mu_check_result r[3] = {{0},
                                   {0},
                                   {.is_known = true,
                                    .status = 503,
                                    .content_type = (char[]){"text/plain"},
                                    .body = (char[]){"not \"yet\""}}};
    t->row.checks = r;
    t->row.check_count = 3;
    fake_add_task(f, "/a", "a.old", MU_TASK_KILLING, "h1", 31001);
    struct mu_http_exchange *x =
        fake_ask(f, "GET", "/v2/apps?embed=apps.readiness", NULL);
    assert_non_null(
        strstr(mu_buf_str(&x->body),
               "\"readinessCheckResults\":[{\"name\":\"readinessCheck\",\"taskId\":"
               "\"a." UUID "\",\"ready\":false,\"lastResponse\":{\"status\":503,"
               "\"contentType\":\"text/plain\",\"body\":\"not \\\"yet\\\"\"}}]"));
    fake_close(f);
}

/* A deployment does not list the tasks that it replaces, because those tasks were ready
 * in an earlier deployment. */
static void a_deployment_shows_the_readiness_of_its_own_tasks(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    const struct mu_check_result r[3] = {{0}, {0}, {.is_known = true, .is_good = true}};
    struct fake_task *t = checked_task(f);
    t->row.checks = r;
    t->row.check_count = 3;
    t = fake_add_task(f, "/a", "a.new", MU_TASK_RUNNING, "h1", 31001);
    t->row.checks = r;
    t->row.check_count = 3;
    t->row.version_ms = FAKE_WALL_MS + 1000;
    const struct mu_deployment_action restart = {MU_ACTION_RESTART, "/a"};
    const struct mu_deployment_step step = {&restart, 1};
    const struct mu_deployment_row d = {.id = "d-7",
                                        .version_ms = FAKE_WALL_MS + 1000,
                                        .steps = &step,
                                        .step_count = 1,
                                        .current_step = 1};
    f->deployments = &d;
    f->deployment_count = 1;
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/deployments", NULL);
    assert_non_null(strstr(mu_buf_str(&x->body),
                           "\"readinessCheckResults\":[{\"name\":\"readinessCheck\","
                           "\"taskId\":\"a.new\",\"ready\":true}]"));
    fake_close(f);
}

static void task_stats_count_healthy_and_unhealthy_tasks(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    checked_task(f);
    struct fake_task *t = fake_add_task(f, "/a", "a.1", MU_TASK_RUNNING, "h1", 31001);
    t->row.has_healthy = t->row.healthy = true;
    t = fake_add_task(f, "/a", "a.2", MU_TASK_RUNNING, "h1", 31002);
    t->row.has_healthy = true;
    struct mu_http_exchange *x =
        fake_ask(f, "GET", "/v2/apps?embed=apps.taskStats", NULL);
    assert_non_null(strstr(mu_buf_str(&x->body),
                           "\"totalSummary\":{\"stats\":{\"counts\":{\"staged\":"
                           "0,\"running\":3,\"healthy\":1,\"unhealthy\":1}"));
    fake_close(f);
}

/* Emit the event. The data of the newest frame must have the members in `fields`, plus
 * the event's name and the time. */
static void assert_event(struct fake *f,
                         struct mu_http_exchange *x,
                         struct mu_event ev,
                         const char *name,
                         const char *fields)
{
    mu_buf_clear(&x->body);
    fake_emit(f, &ev);
    const char *data = strstr(mu_buf_str(&x->body), "data: ");
    assert_non_null(data);
    json_t *got = json_loads(data + 6, JSON_DISABLE_EOF_CHECK, NULL);
    json_t *wanted = json_loads(fields, 0, NULL);
    assert_non_null(wanted);
    json_object_set_new(wanted, "eventType", json_string(name));
    json_object_set_new(wanted, "timestamp", json_string(T0));
    kit_assert_json(got, wanted, name);
    json_decref(got);
    json_decref(wanted);
}

static void health_events_have_the_members_of_all_marathon_versions(void **state)
{
    (void)state;
    static const char *const headers[] = {"Accept: text/event-stream", NULL};
    struct fake *f = fake_open(NULL);
    checked_task(f);
    struct mu_http_exchange *x = fake_ask_with(f, "GET", "/v2/events", headers, NULL);
    const struct mu_app *app = fake_find_app(f, "/a")->app;
    const struct mu_check_result r[3] = {{.is_known = true, .is_good = true}};
    struct mu_app_task_row task = {.id = "a." UUID,
                                   .app_id = "/a",
                                   .agent_id = "S0",
                                   .host = "h1",
                                   .version_ms = FAKE_WALL_MS,
                                   .app = app,
                                   .checks = r,
                                   .check_count = 3};
    assert_event(f, x, (struct mu_event){.type = MU_EV_HEALTH_CHANGED, .task = &task},
                 "health_status_changed_event",
                 "{\"appId\":\"/a\"," IDS ",\"version\":\"" T0 "\",\"alive\":true}");
    assert_event(f, x, (struct mu_event){.type = MU_EV_HEALTH_FAILED, .task = &task},
                 "failed_health_check_event",
                 "{\"appId\":\"/a\"," IDS ",\"version\":\"" T0 "\",\"healthCheck\":" HTTP
                 "}");
    assert_event(
        f, x,
        (struct mu_event){.type = MU_EV_HEALTH_KILL, .task = &task, .text = "timed out"},
        "unhealthy_instance_kill_event",
        "{\"appId\":\"/a\"," IDS ",\"version\":\"" T0
        "\",\"reason\":\"timed out\",\"host\":\"h1\",\"slaveId\":\"S0\"}");
    const struct mu_event changed = {.type = MU_EV_INSTANCE_HEALTH_CHANGED,
                                     .task = &task};
    assert_event(f, x, changed, "instance_health_changed_event",
                 "{\"instanceId\":\"a.marathon-" UUID
                 "\",\"runSpecId\":\"/a\",\"runSpecVersion\":\"" T0
                 "\",\"healthy\":null}");
    task.has_healthy = true;
    assert_event(f, x, changed, "instance_health_changed_event",
                 "{\"instanceId\":\"a.marathon-" UUID
                 "\",\"runSpecId\":\"/a\",\"runSpecVersion\":\"" T0
                 "\",\"healthy\":false}");
    assert_event(f, x, (struct mu_event){.type = MU_EV_HEALTH_CHECK_ADDED, .app = app},
                 "add_health_check_event",
                 "{\"appId\":\"/a\",\"version\":\"" T0 "\",\"healthCheck\":" HTTP "}");
    assert_event(f, x,
                 (struct mu_event){.type = MU_EV_HEALTH_CHECK_REMOVED, .app_id = "/a"},
                 "remove_health_check_event", "{\"appId\":\"/a\"}");
    fake_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(health_check_results_are_omitted_until_a_health_check_has_run),
        cmocka_unit_test(all_health_checks_are_listed_once_one_has_a_result),
        cmocka_unit_test(readiness_is_shown_with_the_app),
        cmocka_unit_test(a_deployment_shows_the_readiness_of_its_own_tasks),
        cmocka_unit_test(task_stats_count_healthy_and_unhealthy_tasks),
        cmocka_unit_test(health_events_have_the_members_of_all_marathon_versions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
