/* Fetching ahead: an old instance stays until the image and the downloads of its
 * successor are on a host. */
#include "world.h"

#include "apps/prepared_view.h"
#include "machine/deployments/ahead.h"

#define HOUR_MS 3600000u

/* One instance that must stop before its successor starts. */
static struct mu_app *app_of(const char *cmd, const char *image, const char *uri)
{
    struct mu_app *a = make_app("/a", 1);
    set_text(&a->cmd, cmd);
    a->upgrade = (struct mu_upgrade_strategy){0, 0};
    a->has_container = image != NULL;
    a->container_type = image != NULL ? MU_CONTAINER_DOCKER : 0;
    a->image = mu_xstrdup(image);
    if (uri != NULL) {
        (void)mu_uris_add(&a->fetch, uri);
    }
    return a;
}

static void put_ok(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put_forced(w, a);
    world_run(w);
    assert_ok(w, c);
}

/* Run the app. After that, agents do not finish any preparation. */
static void open_with(struct world *w, struct mu_app *a)
{
    world_open(w);
    put_ok(w, a);
    world_advance(w, 5000);
    assert_false(view_deployment(w).found);
    w->prepared_state = MU_TASK_STAGING;
    w->prepared_text = "pulling image 'i:2': 3 MB of 9 MB";
}

static void assert_waits_for(struct world *w, const char *text)
{
    if (strstr(view_deployment(w).waiting_for, text) == NULL) {
        fail_msg("'%s' lacks '%s'", view_deployment(w).waiting_for, text);
    }
}

static void assert_finishes(struct world *w, size_t instances)
{
    w->prepared_state = MU_TASK_FINISHED;
    world_advance(w, 70000);
    assert_int_equal(fake_count(w, "/a", true, "two"), instances);
    assert_false(view_deployment(w).found);
}

static void only_a_launch_that_would_fetch_something_is_prepared(void **state)
{
    static const struct {
        const char *old_image, *image, *uri;
        bool force_pull, is_old_agent, is_remote, waits;
    } rows[] = {
        {.old_image = "i:1", .image = "i:2", .waits = true},
        {.image = "i:1", .waits = true},
        {.uri = "http://files/a", .waits = true},
        {.old_image = "i:1", .image = "i:1", .force_pull = true, .waits = true},
        {.old_image = "i:1", .image = "i:1"},
        {.old_image = "i:1"},
        {0},
        {.old_image = "i:1", .image = "i:2", .is_old_agent = true},
        {.old_image = "i:1", .image = "i:2", .is_remote = true},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct world w;
        world_create(&w);
        w.cfg.has_remote_master = rows[i].is_remote;
        w.prepared_state = MU_TASK_STAGING;
        world_crash(&w); /* starts a scheduler with these settings */
        put_ok(&w, app_of("one", rows[i].old_image, rows[i].uri));
        world_advance(&w, 5000);
        w.agents[fake_task(&w, fake_nth(&w, "/a", 0))->agent].is_old =
            rows[i].is_old_agent;
        struct mu_app *a = app_of("two", rows[i].image, rows[i].uri);
        a->force_pull = rows[i].force_pull;
        put_ok(&w, a);
        assert_int_equal(w.kills, rows[i].waits ? 0 : 1);
        assert_finishes(&w, 1);
        world_close(&w);
    }
}

static void the_wait_survives_a_failover_and_a_silent_agent(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, app_of("one", "i:1", NULL));
    put_ok(&w, app_of("two", "i:2", NULL));
    assert_waits_for(&w,
                     "stays until the new version is fetched: the agent on h0 is pulling "
                     "image 'i:2': 3 MB of 9 MB");
    const struct mu_task_id id = w.last_prepare.task_id;
    assert_string_equal(w.last_prepare.tasks[0]->container.image, "i:2");
    w.prepared_state = 0;
    world_crash(&w);
    w.prepares = 0;
    world_advance(&w, 60000);
    assert_in_range(w.prepares, 30, 61);
    assert_string_equal(w.last_prepare.task_id.s, id.s);
    assert_waits_for(&w, "the agent on h0 has not responded yet");
    assert_int_equal(w.kills, 0);
    assert_finishes(&w, 1);
    world_close(&w);
}

static void a_failed_fetch_keeps_the_old_instance_and_is_tried_again(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, app_of("one", "i:1", NULL));
    w.prepared_state = MU_TASK_FAILED;
    w.prepared_text = "no such image";
    put_ok(&w, app_of("two", "i:2", NULL));
    assert_waits_for(&w,
                     "could not be fetched on h0 (next attempt in 1 s): no such image");
    assert_int_equal(w.last_prepare.heartbeat_ms, 0); /* the agent forgets the failure */
    world_advance(&w, HOUR_MS);
    assert_in_range(w.prepares, 60, 70);
    assert_int_equal(w.kills, 0);
    assert_finishes(&w, 1);
    world_close(&w);
}

static void take_reason(void *arg, const void *data)
{
    const struct mu_release_failure *f =
        ((const struct mu_app_row *)data)->release_failure;
    (void)mu_buf_puts(arg, f != NULL ? f->reason : "");
}

static void a_release_goes_back_if_the_fetch_fails_or_stands_still(void **state)
{
    static const struct {
        uint32_t answer;
        bool advances;
        const char *reason; /* NULL: the release goes on */
    } rows[] = {
        {MU_TASK_FAILED, false, "The new version could not be fetched on h0: why."},
        {MU_TASK_LOST, false, "There was no progress for 60 s."},
        {MU_TASK_STAGING, false, "There was no progress for 60 s."},
        {MU_TASK_STAGING, true, NULL},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct world w;
        open_with(&w, app_of("one", "i:1", NULL));
        w.prepared_state = rows[i].answer;
        w.prepared_text = "why";
        w.prepare_advances = rows[i].advances;
        struct mu_app *a = app_of("two", "i:2", NULL);
        a->release = (struct mu_release_policy){.is_set = true, .deadline_ms = 60000};
        put_ok(&w, a);
        world_advance(&w, 300000);
        assert_int_equal(w.kills, 0);
        assert_string_equal(view_app(&w, "/a").cmd,
                            rows[i].reason != NULL ? "one" : "two");
        MU_AUTO_BUF(reason, 4096);
        (void)scheduler_query(w.s, &w.now, MU_Q_APPS, "/a", take_reason, &reason);
        assert_true(rows[i].reason != NULL
                        ? strstr(mu_buf_str(&reason), rows[i].reason) != NULL
                        : reason.len == 0);
        world_close(&w);
    }
}

static void a_cancelled_deployment_cancels_its_preparation(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, app_of("one", "i:1", NULL));
    put_ok(&w, app_of("two", "i:2", NULL));
    assert_int_not_equal(w.last_prepare.heartbeat_ms, 0);
    put_ok(&w, app_of("one", "i:1", NULL));
    world_advance(&w, HOUR_MS);
    assert_int_equal(w.last_prepare.heartbeat_ms, 0);
    assert_int_equal(w.prepares, 1);
    assert_int_equal(w.kills, 0);
    world_close(&w);
}

static void an_instance_that_serves_nobody_does_not_wait(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, app_of("one", "i:1", NULL));
    put_ok(&w, app_of("two", "i:2", NULL));
    fake_unreachable(&w, fake_task(&w, fake_nth(&w, "/a", 0))->agent);
    world_advance(&w, 5000);
    assert_int_equal(fake_count(&w, "/a", true, "two"), 1);
    world_close(&w);
}

static void a_successor_that_starts_beside_the_old_instance_fetches_itself(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, app_of("one", "i:1", NULL));
    w.auto_run = false;
    struct mu_app *a = app_of("two", "i:2", NULL);
    a->upgrade.max_over_ppm = 1000000;
    put_ok(&w, a);
    world_advance(&w, 60000);
    assert_int_equal(w.kills + w.prepares, 0);
    fake_update(&w, fake_nth(&w, "/a", 1), MU_TASK_RUNNING);
    world_run(&w);
    assert_int_equal(w.kills, 1);
    world_close(&w);
}

/* The successor could start beside the old instance, but that one has its port. */
static void a_fixed_port_makes_the_old_instance_wait(void **state)
{
    struct world w;
    (void)state;
    struct mu_app *a = app_of("one", "i:1", NULL);
    a->upgrade.max_over_ppm = 1000000;
    a->require_ports = true;
    mu_app_add_port(a)->port = 31000;
    (void)add_constraint(a, "hostname", MU_OP_CLUSTER, "h0");
    struct mu_app *b = mu_app_clone(a);
    open_with(&w, a);
    set_text(&b->cmd, "two");
    set_text(&b->image, "i:2");
    put_ok(&w, b);
    world_advance(&w, 60000);
    assert_int_equal(w.kills, 0);
    assert_waits_for(&w, "the agent on h0 is pulling");
    assert_finishes(&w, 1);
    world_close(&w);
}

/* Agent 0 is offered first, and the old instance runs on agent 1. */
static void open_on_second_agent(struct world *w)
{
    struct mu_app *a = app_of("one", "i:1", NULL);
    (void)add_constraint(a, "hostname", MU_OP_CLUSTER, "h1");
    open_with(w, a);
    w->prepared_state = MU_TASK_FINISHED;
    w->kill_takes_ms = 5000;
}

static void the_successor_starts_on_the_prepared_agent(void **state)
{
    struct world w;
    (void)state;
    open_on_second_agent(&w);
    put_ok(&w, app_of("two", "i:2", NULL));
    assert_true(w.last_prepare.task_count == 0 && w.last_prepare.heartbeat_ms > 5000);
    assert_finishes(&w, 1);
    assert_int_equal(fake_task(&w, fake_nth(&w, "/a", 0))->agent, 1);
    world_close(&w);
}

static void a_successor_that_does_not_fit_there_soon_takes_another_agent(void **state)
{
    struct world w;
    (void)state;
    open_on_second_agent(&w);
    struct mu_app *a = make_app("/large", 1);
    a->cpus_milli = 7000;
    (void)add_constraint(a, "hostname", MU_OP_CLUSTER, "h1");
    put_ok(&w, a);
    a = app_of("two", "i:2", NULL);
    a->cpus_milli = 2000;
    put_ok(&w, a);
    assert_string_equal(w.last_prepare.agent_id.s, "S1");
    world_advance(&w, 5000 + AHEAD_HOLD_MS + 100);
    assert_int_equal(fake_count(&w, "/a", true, "two"), 1);
    world_close(&w);
}

static void assert_last_prepared(void *arg, const void *data)
{
    const struct world *w = arg;
    const struct plug_prepared_row *row = data;
    assert_string_equal(row->agent_id, w->last_prepare.agent_id.s);
    assert_string_equal(row->app->image, "i:2");
}

/* The leader gives registry credentials to the agent in this view. */
static int count_prepared(struct world *w)
{
    mu_auto_free char *key =
        mu_xasprintf(PLUG_VERSION_PREPARED "%s", w->last_prepare.task_id.s);
    return scheduler_query(w->s, &w->now, MU_Q_APP_VERSIONS, key, assert_last_prepared,
                           w);
}

static void a_successor_that_cannot_run_there_is_prepared_elsewhere(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, app_of("one", "i:1", NULL));
    fake_reachable(&w, 2);
    struct mu_app *a = app_of("two", "i:2", NULL);
    (void)add_constraint(a, "hostname", MU_OP_UNLIKE, "h0");
    put_ok(&w, a);
    assert_waits_for(&w,
                     "on h0 stays until the new version is fetched: the agent on h1 is");
    fake_drain(&w, 1);
    world_advance(&w, 2000);
    assert_waits_for(&w, "the agent on h2 is");
    assert_int_equal(w.kills, 0);
    assert_int_equal(count_prepared(&w), 1);
    assert_finishes(&w, 1);
    assert_int_equal(count_prepared(&w), 0);
    assert_int_equal(fake_task(&w, fake_nth(&w, "/a", 0))->agent, 2);
    world_close(&w);
}

static struct mu_app *pod_of(const char *image)
{
    static const char *const names[] = {"plain", "web", "files"};
    struct mu_app *a = app_of(NULL, NULL, NULL);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        struct mu_pod_container *c = mu_app_add_container(a);
        c->name = mu_xstrdup(names[i]);
        c->command.has_value = c->command.shell = true;
        c->command.value = mu_xstrdup("serve");
        c->cpus_milli = 100;
        c->mem_milli = 32000;
    }
    a->pod->executor_cpus_milli = 100;
    a->pod->executor_mem_milli = 32000;
    a->disk_milli = a->pod->executor_disk_milli = 10000;
    a->cpus_milli = 400;
    a->mem_milli = 128000;
    a->pod->containers[1].image = mu_xstrdup(image);
    a->pod->containers[2].command.user = mu_xstrdup("nobody");
    (void)mu_uris_add(&a->pod->containers[2].command.uris, "http://files/a");
    mu_pairs_add(&a->secrets, "login", "/registry");
    mu_pairs_add(&a->pull_secrets, "web", "login");
    return a;
}

static void each_container_of_a_pod_is_prepared_with_its_credentials(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, pod_of("i:1"));
    put_ok(&w, pod_of("i:2"));
    assert_int_equal(w.kills, 0);
    assert_int_equal(w.last_prepare.task_count, 2);
    const struct mu_task_info *web = w.last_prepare.tasks[0];
    assert_string_equal(web->container.image, "i:2");
    assert_string_equal(web->command.user, "root");
    assert_int_equal(web->files.count, 1);
    assert_int_equal(web->files.v[0].kind, MU_FILE_PULL_CONFIG);
    assert_string_equal(web->files.v[0].source, "registry");
    const struct mu_task_info *files = w.last_prepare.tasks[1];
    assert_string_equal(files->command.user, "nobody");
    assert_string_equal(files->command.uris.v[0].uri, "http://files/a");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_launch_that_would_fetch_something_is_prepared),
        cmocka_unit_test(the_wait_survives_a_failover_and_a_silent_agent),
        cmocka_unit_test(a_failed_fetch_keeps_the_old_instance_and_is_tried_again),
        cmocka_unit_test(a_release_goes_back_if_the_fetch_fails_or_stands_still),
        cmocka_unit_test(a_cancelled_deployment_cancels_its_preparation),
        cmocka_unit_test(an_instance_that_serves_nobody_does_not_wait),
        cmocka_unit_test(a_successor_that_starts_beside_the_old_instance_fetches_itself),
        cmocka_unit_test(a_fixed_port_makes_the_old_instance_wait),
        cmocka_unit_test(the_successor_starts_on_the_prepared_agent),
        cmocka_unit_test(a_successor_that_does_not_fit_there_soon_takes_another_agent),
        cmocka_unit_test(a_successor_that_cannot_run_there_is_prepared_elsewhere),
        cmocka_unit_test(each_container_of_a_pod_is_prepared_with_its_credentials),
    };
    return cmocka_run_group_tests_name("ahead", tests, NULL, NULL);
}
