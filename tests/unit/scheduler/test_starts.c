/* The members `whenUnhealthy`, `dependsOn`, `maxRestarts` and `rerun`. Each test runs
 * twice: the second time, the leader dies whenever time passes. */
#include "releases_kit.h"

static struct world world, *const w = &world;
static bool fails_over;

static int open_world(void **state)
{
    (void)state;
    world_open(w);
    w->has_wait_status = true;
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    world_close(w);
    return 0;
}

static void pass(uint64_t seconds)
{
    world_run(w);
    if (fails_over) {
        world_crash(w);
    }
    for (uint64_t i = 0; i < seconds; i++) {
        world_advance(w, 1000);
        while (w->job_answered < w->job_token) {
            world_step(w, &(struct scheduler_event){.type = SCHED_EV_JOB_ANSWERED,
                                                    .token = ++w->job_answered});
        }
    }
}

static struct mu_app *service(const char *id, const char *cmd)
{
    struct mu_app *a = version(id, cmd, 0);
    a->instances = 1;
    a->release.deadline_ms = 120000;
    return a;
}

static struct mu_app *marked(const char *id, const char *cmd, uint32_t rule)
{
    struct mu_app *a = checked(service(id, cmd));
    a->when_unhealthy = rule;
    a->checks.v[0].interval_ms = 60000;
    return a;
}

static struct mu_app *limited(const char *cmd, uint32_t restarts)
{
    struct mu_app *a = service("/a", cmd);
    a->may_finish = a->has_max_restarts = true;
    a->may_end_at_start = restarts > 0;
    a->max_restarts = restarts;
    return a;
}

static struct mu_app *after(struct mu_app *a, const char *id, struct mu_dependency entry)
{
    mu_strings_add(&a->dependencies, id);
    entry.app_id = a->dependencies.v[a->dependencies.count - 1];
    mu_app_add_depends_on(a, &entry);
    return a;
}
#define STARTED ((struct mu_dependency){0})
#define HEALTHY ((struct mu_dependency){.needs_health = true})
#define FOLLOWS ((struct mu_dependency){.restarts = true})

static void put_all(const char *again, const struct mu_app *const *apps)
{
    struct mu_command_request c = {.struct_size = sizeof(c),
                                   .type = MU_CMD_APPS_PUT,
                                   .apps = apps,
                                   .again = &again,
                                   .again_count = again != NULL};
    while (apps[c.app_count] != NULL) {
        c.app_count++;
    }
    uint64_t command = world_command(w, &c);
    world_run(w);
    assert_ok(w, command);
    for (size_t i = 0; i < c.app_count; i++) {
        mu_app_unref(apps[i]);
    }
    pass(3);
}
#define APPLY_AGAIN(id, ...) put_all(id, (const struct mu_app *[]){__VA_ARGS__, NULL})
#define APPLY(...) APPLY_AGAIN(NULL, __VA_ARGS__)

/* Often enough for the check's verdict. */
static void probe(const char *cmd, bool is_good)
{
    for (int i = 0; i < 5 && task_with(w, cmd) != NULL; i++) {
        fake_check(w, task_with(w, cmd), 0, is_good);
        world_run(w);
    }
    pass(3);
}

static void end(const char *cmd, uint32_t task_state)
{
    end_one(w, cmd, task_state);
    pass(15);
}

static void a_first_version_succeeds_without_health_and_stays(void **state)
{
    (void)state;
    APPLY(marked("/a", "a", MU_UNHEALTHY_KEEP), marked("/b", "b", MU_UNHEALTHY_REPLACE),
          marked("/c", "silent", MU_UNHEALTHY_KEEP));
    probe("a", false);
    probe("b", false);
    pass(100);
    assert_story(w, "/c", "silent running");
    probe("silent", false);
    assert_story(w, "/c", "silent succeeded");
    probe("b", false);
    assert_int_equal(w->kills, 0);
    assert_int_equal(view_app(w, "/a").unhealthy, 1);
}

static void only_replace_ends_an_instance_that_has_become_unhealthy(void **state)
{
    (void)state;
    APPLY(marked("/a", "a", MU_UNHEALTHY_KEEP));
    probe("a", true);
    probe("a", false);
    APPLY(marked("/a", "a", MU_UNHEALTHY_REPLACE));
    assert_int_equal(w->kills, 0);
    probe("a", false);
    assert_int_equal(w->kills, 1);
}

static void a_release_that_loses_the_health_is_rolled_back(void **state)
{
    (void)state;
    APPLY(marked("/a", "v1", MU_UNHEALTHY_KEEP));
    probe("v1", true);
    APPLY(marked("/a", "v2", MU_UNHEALTHY_KEEP));
    probe("v2", false);
    pass(40);
    assert_story(w, "/a", "v2 running, v1 succeeded");
    pass(65);
    assert_story(w, "/a", "v1 succeeded, v2 failed, v1 succeeded");
    assert_has(story_of(w, "/a").reason, "was unhealthy");
    assert_int_equal(w->launched, 2);
}

static void a_release_of_an_unhealthy_app_needs_no_health(void **state)
{
    (void)state;
    APPLY(marked("/a", "v1", MU_UNHEALTHY_KEEP));
    probe("v1", false);
    APPLY(marked("/a", "v2", MU_UNHEALTHY_KEEP));
    probe("v2", false);
    pass(15);
    assert_story(w, "/a", "v2 succeeded, v1 succeeded");
}

static void an_app_waits_for_just_what_it_names(void **state)
{
    (void)state;
    APPLY(marked("/db", "db", MU_UNHEALTHY_KEEP),
          after(service("/init", "init"), "/db", STARTED),
          after(service("/next", "next"), "/init", STARTED),
          after(service("/web", "web"), "/db", HEALTHY));
    assert_non_null(task_with(w, "next"));
    pass(200); /* beyond the deadline */
    assert_null(task_with(w, "web"));
    assert_has(view_deployment(w).waiting_for, "/db: 0 of 1 healthy");
    probe("db", true);
    assert_story(w, "/web", "web succeeded");
}

static void a_plain_dependency_still_needs_health(void **state)
{
    (void)state;
    struct mu_app *web = service("/web", "web");
    mu_strings_add(&web->dependencies, "/db");
    APPLY(marked("/db", "db", MU_UNHEALTHY_KEEP), web);
    pass(50);
    assert_null(task_with(w, "web"));
}

static void a_repeated_apply_fails_when_its_failed_dependency_crashes_again(void **state)
{
    (void)state;
    APPLY(marked("/db", "db", MU_UNHEALTHY_KEEP),
          after(service("/web", "web"), "/db", HEALTHY));
    end("db", MU_TASK_FAILED);
    pass(700); /* a new leader may wait until the deadline */
    assert_story(w, "/db", "db failed");
    APPLY(after(service("/web", "web"), "/db", HEALTHY));
    pass(2);
    assert_has(view_deployment(w).waiting_for, "/db is not healthy yet");
    end("db", MU_TASK_FAILED);
    pass(2);
    assert_false(view_deployment(w).found);
    assert_has(story_of(w, "/web").reason, "It depends on /db, which does not run");
}

static void an_app_whose_dependency_is_unhealthy_starts_with_the_next_apply(void **state)
{
    (void)state;
    APPLY(marked("/db", "db", MU_UNHEALTHY_KEEP),
          after(service("/web", "web"), "/db", HEALTHY),
          after(service("/proxy", "proxy"), "/web", STARTED));
    probe("db", false);
    assert_has(story_of(w, "/web").reason, "It depends on /db, which is unhealthy");
    APPLY(after(service("/web", "web"), "/db", HEALTHY));
    assert_story(w, "/web", "web failed");
    probe("db", true);
    assert_int_equal(w->launched, 1);
    APPLY(after(service("/web", "web"), "/db", HEALTHY));
    assert_non_null(task_with(w, "web"));
    /* The replacement of a lost instance does not wait. */
    pass(15);
    probe("db", false);
    end("web", MU_TASK_GONE);
    assert_non_null(task_with(w, "web"));
}

/* The release may fail before the unhealthy instance is excused, or after that. */
static void an_unhealthy_dependency_is_never_called_failed(void **state)
{
    for (uint64_t delay_ms = 0; delay_ms < 1000; delay_ms += 250) {
        w->auto_run = false;
        APPLY(marked("/db", "db", MU_UNHEALTHY_KEEP),
              after(service("/web", "web"), "/db", HEALTHY));
        world_advance(w, delay_ms);
        fake_update(w, task_with(w, "db"), MU_TASK_RUNNING);
        probe("db", false);
        assert_story(w, "/web", "web failed");
        assert_string_not_equal(story_of(w, "/db").results, "db failed");
        (void)close_world(state);
        (void)open_world(state);
    }
}

static void a_crash_of_a_new_app_lets_the_others_start(void **state)
{
    (void)state;
    APPLY(limited("seed", 0), marked("/db", "db", MU_UNHEALTHY_KEEP),
          after(service("/web", "web"), "/db", HEALTHY));
    end("seed", MU_TASK_FAILED);
    probe("db", true);
    assert_story(w, "/a", "seed failed");
    assert_non_null(task_with(w, "web"));
    assert_int_equal(w->launched, 3);
}

static void a_restart_passes_along_the_followers(void **state)
{
    (void)state;
    APPLY(service("/z", "v1"), after(service("/y", "y"), "/z", FOLLOWS),
          after(service("/x", "x"), "/y", FOLLOWS),
          after(service("/other", "other"), "/z", STARTED));
    APPLY(service("/z", "v2"));
    pass(15);
    assert_false(view_deployment(w).found);
    assert_int_equal(w->launched, 4 + 3);
    assert_story(w, "/other", "other succeeded");
}

static void a_restart_leaves_the_followers_running_on_request(void **state)
{
    (void)state;
    const char *id = "/z";
    struct mu_command_request c = {.struct_size = sizeof(c),
                                   .type = MU_CMD_APP_RESTART,
                                   .ids = &id,
                                   .id_count = 1,
                                   .keeps_dependents = true};
    APPLY(service("/z", "z"), after(service("/y", "y"), "/z", FOLLOWS));
    (void)world_command(w, &c);
    pass(15);
    assert_int_equal(w->launched, 2 + 1);
    c.keeps_dependents = false;
    (void)world_command(w, &c);
    pass(15);
    assert_int_equal(w->launched, 2 + 1 + 2);
}

static void only_failures_of_the_program_use_up_the_restarts(void **state)
{
    (void)state;
    APPLY(limited("a", 1));
    end("a", MU_TASK_FAILED);
    end("a", MU_TASK_GONE);
    end("a", MU_TASK_KILLED);
    w->has_wait_status = false;
    end("a", MU_TASK_FAILED);
    w->has_wait_status = true;
    end("a", MU_TASK_FAILED);
    assert_null(task_with(w, "a"));
    APPLY(limited("a", 1));
    assert_null(task_with(w, "a"));
    APPLY_AGAIN("/a", limited("a", 1));
    end("a", MU_TASK_FAILED);
    assert_non_null(task_with(w, "a"));
}

static void a_release_that_is_given_up_is_rolled_back(void **state)
{
    (void)state;
    APPLY(limited("v1", 1));
    w->run_state = 'f';
    deploy(w, limited("v2", 1));
    world_advance(w, 5000);
    assert_story(w, "/a", "v1 succeeded, v2 failed, v1 succeeded");
    assert_int_equal(w->launched, 3);
}

static void no_rollback_runs_a_script_that_had_ended(void **state)
{
    (void)state;
    APPLY(limited("v1", 0));
    end("v1", MU_TASK_FINISHED);
    APPLY(limited("v2", 0));
    end("v2", MU_TASK_FAILED);
    assert_story(w, "/a", "v2 failed, v1 succeeded");
    assert_int_equal(w->launched, 2);
}

static void a_program_that_always_ends_well_passes_its_first_release(void **state)
{
    (void)state;
    struct mu_app *a = service("/a", "a");
    a->may_end_at_start = true;
    deploy(w, a);
    end_one(w, "a", MU_TASK_FINISHED);
    assert_story(w, "/a", "a succeeded");
}

static struct mu_app *migrating(void)
{
    struct mu_app *a = service("/a", "a");
    mu_strings_add(&a->jobs_before, "migrate");
    return a;
}

static void end_run(size_t index, uint32_t run_state)
{
    assert_int_equal(w->jobs.runs.count, index + 1);
    w->jobs.runs.v[index].state = run_state;
    pass(5);
}

static void a_job_runs_again_while_its_app_serves(void **state)
{
    (void)state;
    APPLY(migrating());
    end_run(0, JOB_RUN_SUCCESS);
    APPLY_AGAIN("migrate", migrating());
    end_run(1, JOB_RUN_SUCCESS);
    APPLY_AGAIN("migrate", migrating());
    end_run(2, JOB_RUN_FAILED);
    assert_story(w, "/a", "a failed, a succeeded, a succeeded");
    assert_int_equal(w->launched, 1);
    end("a", MU_TASK_GONE);
    assert_non_null(task_with(w, "a"));
}

static void scaling_repeats_no_job_that_has_failed(void **state)
{
    a_job_runs_again_while_its_app_serves(state);
    static const uint32_t counts[] = {3, 1};
    for (size_t i = 0; i < 2; i++) {
        struct mu_app *a = migrating();
        a->instances = counts[i];
        APPLY(a);
        assert_int_equal(count(w, "a"), counts[i]);
        assert_int_equal(w->jobs.runs.count, 3);
    }
    APPLY(migrating());
    end_run(3, JOB_RUN_FAILED);
    struct mu_app *more = migrating();
    more->instances = 2;
    APPLY_AGAIN("migrate", mu_app_ref(more));
    end_run(4, JOB_RUN_SUCCESS);
    APPLY(more);
    assert_int_equal(w->jobs.runs.count, 5);
    assert_int_equal(count(w, "a"), 2);
}

static void note_first_version(void *arg, const void *row)
{
    const struct mu_app_row *r = row;
    *(bool *)arg |= strcmp(r->app->cmd, "v1") == 0 && r->release == MU_RELEASE_SUCCEEDED;
}

static void many_runs_leave_the_way_back(void **state)
{
    (void)state;
    bool is_kept = false;
    APPLY(service("/a", "v1"));
    for (size_t i = 0; i < 100; i++) {
        APPLY_AGAIN("migrate", migrating());
        end_run(i, JOB_RUN_SUCCESS);
        world_advance(w, WATCH_MS);
    }
    (void)scheduler_query(w->s, &w->now, MU_Q_APP_VERSIONS, "/a", note_first_version,
                          &is_kept);
    assert_true(is_kept);
    assert_int_equal(w->launched, 2);
}

static void a_rollback_to_a_version_without_health_ends(void **state)
{
    (void)state;
    APPLY(marked("/a", "v1", MU_UNHEALTHY_KEEP), service("/b", "b1"));
    probe("v1", false);
    APPLY(marked("/a", "v2", MU_UNHEALTHY_KEEP), service("/b", "b2"));
    probe("v2", true);
    end("b2", MU_TASK_FAILED);
    probe("v1", false);
    pass(15);
    assert_story(w, "/a", "v1 succeeded, v2 cancelled, v1 succeeded");
}

static void a_release_right_after_a_failover_needs_health(void **state)
{
    (void)state;
    APPLY(marked("/a", "v1", MU_UNHEALTHY_KEEP));
    probe("v1", true);
    w->agents_away_ms = 1000;
    world_crash(w);
    world_run(w);
    APPLY(marked("/a", "v2", MU_UNHEALTHY_KEEP));
    pass(10);
    probe("v2", false);
    pass(90);
    assert_story(w, "/a", "v1 succeeded, v2 failed, v1 succeeded");
}

static void a_rollback_leaves_a_new_database_at_its_import(void **state)
{
    (void)state;
    APPLY(service("/web", "v1"));
    APPLY(marked("/db", "db", MU_UNHEALTHY_KEEP),
          after(service("/web", "v2"), "/db", HEALTHY));
    probe("db", false);
    assert_story(w, "/web", "v1 succeeded, v2 failed, v1 succeeded");
    assert_int_equal(w->kills, 0);
}

static void a_drain_moves_an_instance_that_is_never_healthy(void **state)
{
    (void)state;
    APPLY(marked("/a", "a", MU_UNHEALTHY_KEEP));
    probe("a", false);
    size_t agent = fake_task(w, task_with(w, "a"))->agent;
    fake_drain(w, agent);
    pass(15);
    assert_int_equal(count(w, "a"), 1);
    assert_int_not_equal(fake_task(w, task_with(w, "a"))->agent, agent);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_first_version_succeeds_without_health_and_stays),
        TEST(only_replace_ends_an_instance_that_has_become_unhealthy),
        TEST(a_release_that_loses_the_health_is_rolled_back),
        TEST(a_release_of_an_unhealthy_app_needs_no_health),
        TEST(an_app_waits_for_just_what_it_names),
        TEST(a_plain_dependency_still_needs_health),
        TEST(an_app_whose_dependency_is_unhealthy_starts_with_the_next_apply),
        TEST(a_repeated_apply_fails_when_its_failed_dependency_crashes_again),
        TEST(an_unhealthy_dependency_is_never_called_failed),
        TEST(a_crash_of_a_new_app_lets_the_others_start),
        TEST(a_restart_passes_along_the_followers),
        TEST(a_restart_leaves_the_followers_running_on_request),
        TEST(only_failures_of_the_program_use_up_the_restarts),
        TEST(a_release_that_is_given_up_is_rolled_back),
        TEST(no_rollback_runs_a_script_that_had_ended),
        TEST(a_program_that_always_ends_well_passes_its_first_release),
        TEST(a_job_runs_again_while_its_app_serves),
        TEST(scaling_repeats_no_job_that_has_failed),
        TEST(many_runs_leave_the_way_back),
        TEST(a_rollback_to_a_version_without_health_ends),
        TEST(a_release_right_after_a_failover_needs_health),
        TEST(a_rollback_leaves_a_new_database_at_its_import),
        TEST(a_drain_moves_an_instance_that_is_never_healthy),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    fails_over = true;
    return failed + cmocka_run_group_tests(tests, NULL, NULL);
}
