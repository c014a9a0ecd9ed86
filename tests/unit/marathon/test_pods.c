/* The endpoints of pods: status codes, headers and bodies, and the commands that they
 * send to the core. */
#include "fake.h"

#include <stdlib.h>
#include <string.h>

#define UUID "550e8400-e29b-11d4-a716-446655440001"
#define POD                                                                              \
    "{\"id\":\"/shop/pod\",\"containers\":[{\"name\":\"c\",\"exec\":{\"command\":{"      \
    "\"shell\":\"x\"}},\"resources\":{\"cpus\":1,\"mem\":1}}]}"

static json_t *body_of(const struct mu_http_exchange *x)
{
    json_t *body = json_loads(mu_buf_str(&x->body), 0, NULL);
    assert_non_null(body);
    return body;
}

/* Clients find out with HEAD whether a server supports pods. The server answers HEAD with
 * the handler of GET. */
static void pod_lists_return_200_when_there_are_no_pods(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_expect(f, "GET", "/v2/pods", NULL, 200, "[]");
    fake_expect(f, "GET", "/v2/pods/::status", NULL, 200, "[]");
    fake_close(f);
}

static void creating_a_pod_returns_201_only_after_the_pod_is_stored(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct mu_http_exchange *x = fake_ask(f, "POST", "/v2/pods", POD);
    assert_int_equal(x->status, 0);
    assert_int_equal(fake_command(f)->type, MU_CMD_APPS_PUT);
    assert_true(fake_command(f)->create_only);
    fake_succeed(f);
    assert_int_equal(x->status, 201);
    assert_string_equal(fake_header(x, "Location"), "http://us:8080/v2/pods/shop/pod");
    assert_string_equal(fake_header(x, "Marathon-Deployment-Id"), "d-1");
    json_t *body = body_of(x);
    assert_string_equal(json_string_value(json_object_get(body, "id")), "/shop/pod");
    assert_string_equal(json_string_value(json_object_get(body, "version")), FAKE_WALL);
    json_decref(body);
    /* /v2/apps does not show the pod. */
    fake_expect(f, "GET", "/v2/apps", NULL, 200, "{\"apps\":[]}");
    fake_expect(f, "GET", "/v2/apps/shop/pod", NULL, 404,
                "{\"message\":\"App '/shop/pod' does not exist\"}");
    fake_close(f);
}

static void refused_pods_never_reach_the_core(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_expect(f, "POST", "/v2/pods", "{\"id\":\"a\",\"containers\":[]}", 422,
                "{\"message\":\"Object is not valid\",\"details\":[{\"path\":"
                "\"/containers\",\"errors\":[\"a pod must have 1 to 64 "
                "containers\"]}]}");
    fake_expect(f, "PUT", "/v2/pods/b", POD, 400,
                "{\"message\":\"'/b' does not match definition's id ('/shop/pod')\"}");
    assert_int_equal(fake_ask(f, "POST", "/v2/pods", "{")->status, 400);
    assert_null(f->commands);
    fake_close(f);
}

static void a_replaced_pod_keeps_the_dependencies_of_its_groups(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct fake_app *a = fake_add_pod(f, "/shop/pod");
    mu_strings_add(&((struct mu_app *)(uintptr_t)a->app)->dependencies, "/db");
    struct mu_http_exchange *x = fake_ask(f, "PUT", "/v2/pods//shop/pod?force=true", POD);
    assert_false(fake_command(f)->create_only);
    assert_true(fake_command(f)->force);
    assert_string_equal(fake_command(f)->apps[0]->dependencies.v[0], "/db");
    fake_succeed(f);
    assert_int_equal(x->status, 200);
    assert_null(fake_header(x, "Location"));
    json_t *body = body_of(x);
    assert_int_equal(json_array_size(json_object_get(body, "containers")), 1);
    json_decref(body);
    fake_expect(f, "GET", "/v2/pods/shop/pod::versions", NULL, 200,
                "[\"2016-01-01T00:00:00.001Z\",\"2016-01-01T00:00:00.000Z\"]");
    x = fake_ask(f, "GET", "/v2/pods/shop/pod::versions/" FAKE_WALL, NULL);
    assert_int_equal(x->status, 200);
    body = body_of(x);
    assert_int_equal(json_array_size(json_object_get(body, "containers")), 2);
    json_decref(body);
    fake_close(f);
}

static void deleting_a_pod_returns_202_without_a_body(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_add_pod(f, "/p");
    struct mu_http_exchange *x = fake_ask(f, "DELETE", "/v2/pods/p", NULL);
    assert_int_equal(fake_command(f)->type, MU_CMD_APP_DELETE);
    assert_false(fake_command(f)->force);
    fake_succeed(f);
    fake_expect_answer(x, 202, "");
    assert_string_equal(fake_header(x, "Location"), "http://us:8080/v2/deployments/d-1");
    assert_string_equal(fake_header(x, "Marathon-Deployment-Id"), "d-1");
    fake_close(f);
}

static void a_404_says_whether_the_pod_or_the_version_or_the_path_is_missing(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    static const char missing[] = "{\"message\":\"Pod '/p' does not exist\"}";
    fake_add_app(f, "{\"id\":\"/p\",\"cmd\":\"an app\"}");
    fake_expect(f, "GET", "/v2/pods/p", NULL, 404, missing);
    fake_expect(f, "GET", "/v2/pods/p::status", NULL, 404, missing);
    fake_expect(f, "GET", "/v2/pods/p::versions", NULL, 404, missing);
    fake_expect(f, "GET", "/v2/pods/p::versions/" FAKE_WALL, NULL, 404, missing);
    fake_expect(f, "DELETE", "/v2/pods/p", NULL, 404, missing);
    fake_expect(f, "DELETE", "/v2/pods/p::instances/p.instance-" UUID, NULL, 404,
                missing);
    fake_expect(f, "GET", "/v2/pods/p::nothing", NULL, 404,
                "{\"message\":\"URI not found: /v2/pods/p::nothing\"}");
    fake_add_pod(f, "/q");
    fake_expect(f, "GET", "/v2/pods/q::versions/2000-01-01T00:00:00.000Z", NULL, 404,
                "{\"message\":\"Pod '/q' does not exist in version "
                "2000-01-01T00:00:00.000Z\"}");
    assert_int_equal(fake_ask(f, "GET", "/v2/pods/q::versions/x", NULL)->status, 422);
    fake_close(f);
}

/* An instance of the pod /shop/pod: the container "web" runs, and "log" has ended with
 * the status 3. */
static void add_instance(struct fake *f, struct mu_container_row *rows)
{
    const struct fake_app *a = fake_add_pod(f, "/shop/pod");
    struct fake_task *t = fake_add_task(f, "/shop/pod", "shop_pod.instance-" UUID,
                                        MU_TASK_RUNNING, "h1", 31000);
    rows[0] = (struct mu_container_row){.definition = &a->app->pod->containers[0],
                                        .task_id = "shop_pod.instance-" UUID ".web",
                                        .state = MU_TASK_RUNNING,
                                        .since_ms = FAKE_WALL_MS + 5,
                                        .has_healthy = true,
                                        .healthy = true};
    rows[1] = (struct mu_container_row){.definition = &a->app->pod->containers[1],
                                        .task_id = "shop_pod.instance-" UUID ".log",
                                        .state = MU_TASK_FAILED,
                                        .since_ms = FAKE_WALL_MS + 9,
                                        .message = "exited with status 3",
                                        .has_exited = true,
                                        .exit_status = 3 << 8};
    t->row.containers = rows;
    t->row.container_count = 2;
}

static void the_status_shows_each_container(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct mu_container_row rows[2];
    add_instance(f, rows);
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/pods/shop/pod::status", NULL);
    assert_int_equal(x->status, 200);
    json_t *body = body_of(x);
    json_t *instance = json_array_get(json_object_get(body, "instances"), 0);
    json_t *containers = json_object_get(instance, "containers");
    json_t *wanted = json_loads(
        "{\"name\":\"log\",\"status\":\"TASK_FAILED\",\"statusSince\":"
        "\"2016-01-01T00:00:00.009Z\",\"conditions\":[],\"containerId\":\"shop_pod."
        "instance-" UUID
        ".log\",\"endpoints\":[],\"resources\":{\"cpus\":0,\"mem\":0,\"disk\":0,"
        "\"gpus\":0},\"termination\":{\"exitCode\":3,\"message\":\"exited with status "
        "3\"},\"message\":\"exited with status 3\",\"lastUpdated\":"
        "\"2016-01-01T00:00:00.009Z\",\"lastChanged\":\"2016-01-01T00:00:00.009Z\"}",
        0, NULL);
    kit_assert_json(json_array_get(containers, 1), wanted, "log");
    json_decref(wanted);
    wanted = json_loads("[{\"name\":\"http\",\"allocatedHostPort\":31000,"
                        "\"healthy\":true}]",
                        0, NULL);
    kit_assert_json(json_object_get(json_array_get(containers, 0), "endpoints"), wanted,
                    "endpoints");
    json_decref(wanted);
    assert_string_equal(json_string_value(json_object_get(instance, "id")),
                        "shop_pod.instance-" UUID);
    assert_string_equal(json_string_value(json_object_get(instance, "specReference")),
                        "/v2/pods/shop/pod::versions/" FAKE_WALL);
    assert_string_equal(json_string_value(json_object_get(body, "status")), "STABLE");
    json_decref(body);
    fake_close(f);
}

static void
pod_status_lists_no_containers_for_a_task_of_an_app_with_the_same_id(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_add_pod(f, "/p");
    struct mu_app *earlier = kit_app("{\"id\":\"/p\",\"cmd\":\"x\"}", NULL);
    fake_add_task(f, "/p", "p." UUID, MU_TASK_RUNNING, "h1", 0)->row.app = earlier;
    struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/pods/p::status", NULL);
    assert_int_equal(x->status, 200);
    json_t *body = body_of(x);
    json_t *instance = json_array_get(json_object_get(body, "instances"), 0);
    const json_t *containers = json_object_get(instance, "containers");
    assert_true(json_is_array(containers));
    assert_int_equal(json_array_size(containers), 0);
    json_decref(body);
    fake_close(f);
    mu_app_unref(earlier);
}

static void a_pod_without_all_of_its_instances_is_degraded(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_add_pod(f, "/p");
    json_t *body = body_of(fake_ask(f, "GET", "/v2/pods/p::status", NULL));
    assert_string_equal(json_string_value(json_object_get(body, "status")), "DEGRADED");
    json_decref(body);
    fake_add_task(f, "/p", "p.instance-" UUID, MU_TASK_STAGING, "h1", 0);
    body = body_of(fake_ask(f, "GET", "/v2/pods/p::status", NULL));
    json_t *instance = json_array_get(json_object_get(body, "instances"), 0);
    assert_string_equal(json_string_value(json_object_get(instance, "status")),
                        "STAGING");
    assert_string_equal(json_string_value(json_object_get(body, "status")), "DEGRADED");
    json_decref(body);
    fake_close(f);
}

static void instances_are_killed_by_the_id_that_the_status_shows(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct mu_container_row rows[2];
    add_instance(f, rows);
    struct mu_http_exchange *x = fake_ask(
        f, "DELETE", "/v2/pods/shop/pod::instances/shop_pod.instance-" UUID, NULL);
    assert_int_equal(fake_command(f)->type, MU_CMD_TASKS_KILL);
    assert_string_equal(fake_command(f)->ids.v[0], "shop_pod.instance-" UUID);
    fake_succeed(f);
    assert_int_equal(x->status, 200);
    json_t *body = body_of(x);
    assert_string_equal(json_string_value(json_object_get(body, "id")),
                        "shop_pod.instance-" UUID);
    json_decref(body);
    x = fake_ask(f, "DELETE", "/v2/pods/shop/pod::instances",
                 "[\"shop_pod.instance-" UUID "\",\"shop_pod.instance-"
                 "550e8400-e29b-11d4-a716-446655440002\"]");
    assert_int_equal(fake_command(f)->ids.count, 1);
    fake_succeed(f);
    body = body_of(x);
    assert_int_equal(json_array_size(body), 1);
    json_decref(body);
    fake_expect(f, "DELETE", "/v2/pods/shop/pod::instances", "[]", 200, "[]");
    assert_int_equal(fake_ask(f, "DELETE", "/v2/pods/shop/pod::instances", "{}")->status,
                     422);
    assert_int_equal(
        fake_ask(f, "DELETE", "/v2/pods/shop/pod::instances", "[\"x\"]")->status, 400);
    fake_close(f);
}

static void deployments_list_pods_separately_from_apps(void **state)
{
    (void)state;
    static const struct mu_deployment_action actions[] = {{MU_ACTION_SCALE, "/app"},
                                                          {MU_ACTION_RESTART, "/pod"}};
    static const struct mu_deployment_step step = {actions, 2};
    static const char *const affected[] = {"/app", "/pod"};
    const struct mu_deployment_row row = {.id = "d",
                                          .affected = affected,
                                          .affected_count = 2,
                                          .steps = &step,
                                          .step_count = 1,
                                          .pods = &affected[1],
                                          .pod_count = 1};
    struct fake *f = fake_open(NULL);
    f->deployments = &row;
    f->deployment_count = 1;
    fake_expect(f, "GET", "/v2/deployments", NULL, 200,
                "[{\"id\":\"d\",\"version\":\"1970-01-01T00:00:00.000Z\","
                "\"affectedApps\":[\"/app\"],\"affectedPods\":[\"/pod\"],\"steps\":[{"
                "\"actions\":[{\"action\":\"ScaleApplication\",\"app\":\"/app\"},{"
                "\"action\":\"RestartPod\",\"pod\":\"/pod\"}]}],\"currentActions\":[],"
                "\"currentStep\":0,\"totalSteps\":1}]");
    fake_close(f);
}

static void a_pod_is_scaled_and_restarted_without_sending_its_definition(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_add_pod(f, "/p");
    struct mu_http_exchange *x =
        fake_ask(f, "PATCH", "/v2/pods/p", "{\"scaling\":{\"instances\":3}}");
    assert_int_equal(fake_command(f)->type, MU_CMD_APPS_PUT);
    assert_int_equal(fake_command(f)->apps[0]->instances, 3);
    assert_int_equal(fake_command(f)->apps[0]->pod->container_count, 2);
    fake_succeed(f);
    assert_int_equal(x->status, 200);
    fake_expect(f, "PATCH", "/v2/pods/p", "{\"user\":\"x\",\"scaling\":{}}", 422,
                "{\"message\":\"Object is not valid\",\"details\":[{\"path\":\"/user\","
                "\"errors\":[\"PATCH changes only 'scaling'; use PUT for the rest\"]}]}");
    assert_int_equal(fake_ask(f, "PATCH", "/v2/pods/p", "{}")->status, 422);
    assert_int_equal(fake_ask(f, "PATCH", "/v2/pods/q", "{}")->status, 404);
    x = fake_ask(f, "POST", "/v2/pods/p::restart", NULL);
    assert_int_equal(fake_command(f)->type, MU_CMD_APP_RESTART);
    assert_string_equal(fake_command(f)->ids.v[0], "/p");
    fake_succeed(f);
    assert_int_equal(x->status, 200);
    fake_close(f);
}

/* Clients that know only apps send back the group without its pods. */
static void a_group_keeps_pods_that_a_change_does_not_name(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    fake_add_pod(f, "/g/pod");
    fake_add_app(f, "{\"id\":\"/g/app\",\"cmd\":\"x\"}");
    json_t *group = body_of(fake_ask(f, "GET", "/v2/groups/g", NULL));
    json_t *pods = json_object_get(group, "pods");
    assert_int_equal(json_array_size(pods), 1);
    assert_string_equal(json_string_value(json_object_get(json_array_get(pods, 0), "id")),
                        "/g/pod");
    assert_int_equal(json_array_size(json_object_get(group, "apps")), 1);
    json_decref(group);
    (void)fake_ask(f, "PUT", "/v2/groups/g", "{\"apps\":[]}");
    assert_int_equal(fake_command(f)->ids.count, 1);
    assert_string_equal(fake_command(f)->ids.v[0], "/g/app");
    fake_succeed(f);
    (void)fake_ask(f, "DELETE", "/v2/groups/g", NULL);
    assert_string_equal(fake_command(f)->ids.v[0], "/g/pod");
    fake_succeed(f);
    fake_close(f);
}

static void a_group_can_contain_new_pods(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    (void)fake_ask(f, "PUT", "/v2/groups/shop",
                   "{\"apps\":[{\"id\":\"db\",\"cmd\":\"x\"}],"
                   "\"pods\":[" POD "]}");
    assert_int_equal(fake_command(f)->app_count, 2);
    assert_string_equal(fake_command(f)->apps[1]->id, "/shop/pod");
    assert_non_null(fake_command(f)->apps[1]->pod);
    fake_succeed(f);
    fake_close(f);
}

static void the_launch_queue_shows_pods_on_request(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    const struct mu_queue_row row = {
        .app = fake_add_pod(f, "/p")->app, .count = 1, .waiting_for = ""};
    f->queue = &row;
    f->queue_count = 1;
    fake_expect(f, "GET", "/v2/queue", NULL, 200, "{\"queue\":[]}");
    json_t *body = body_of(fake_ask(f, "GET", "/v2/queue?embed=pods", NULL));
    json_t *entry = json_array_get(json_object_get(body, "queue"), 0);
    assert_non_null(json_object_get(entry, "pod"));
    assert_null(json_object_get(entry, "app"));
    json_decref(body);
    fake_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pod_lists_return_200_when_there_are_no_pods),
        cmocka_unit_test(creating_a_pod_returns_201_only_after_the_pod_is_stored),
        cmocka_unit_test(refused_pods_never_reach_the_core),
        cmocka_unit_test(a_replaced_pod_keeps_the_dependencies_of_its_groups),
        cmocka_unit_test(deleting_a_pod_returns_202_without_a_body),
        cmocka_unit_test(
            a_404_says_whether_the_pod_or_the_version_or_the_path_is_missing),
        cmocka_unit_test(the_status_shows_each_container),
        cmocka_unit_test(
            pod_status_lists_no_containers_for_a_task_of_an_app_with_the_same_id),
        cmocka_unit_test(a_pod_without_all_of_its_instances_is_degraded),
        cmocka_unit_test(instances_are_killed_by_the_id_that_the_status_shows),
        cmocka_unit_test(deployments_list_pods_separately_from_apps),
        cmocka_unit_test(a_pod_is_scaled_and_restarted_without_sending_its_definition),
        cmocka_unit_test(a_group_keeps_pods_that_a_change_does_not_name),
        cmocka_unit_test(a_group_can_contain_new_pods),
        cmocka_unit_test(the_launch_queue_shows_pods_on_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
