/* Results of checks: what they mean, which results are reported and stored, and how a new
 * leader and agents of older versions handle them. */
#include "world.h"

#include "domain/app/verdict.h"

#define WORLD(w)                                                                         \
    struct world w;                                                                      \
    (void)state;                                                                         \
    world_open(&(w))

static struct mu_check *add_check(struct mu_app *a, uint32_t purpose)
{
    struct mu_check *c = mu_checks_add(&a->checks);
    c->purpose = purpose;
    c->protocol = MU_CHECK_TCP;
    c->max_failures = 3;
    return c;
}

static struct mu_app *checked_app(const char *id, uint32_t instances)
{
    struct mu_app *a = make_app(id, instances);
    (void)mu_app_add_port(a);
    (void)add_check(a, MU_CHECK_HEALTH);
    return a;
}

/* Start the app. All its instances become healthy, and the deployment ends. */
static void run_healthy(struct world *w, struct mu_app *a)
{
    mu_auto_free char *id = mu_xstrdup(a->id);
    uint64_t c = world_put(w, a);
    world_run(w);
    assert_ok(w, c);
    assert_true(fake_check_all(w, id, true) > 0);
    world_run(w);
    assert_int_equal(view_count(w, MU_Q_DEPLOYMENTS, NULL), 0);
    clear_log(w);
}

/* ---- the meaning of results ---- */

/* Return the verdict for the results in `text`, which has one letter for each check.
 * Capital letters are health checks, and small letters are readiness checks. G means
 * good, B bad after an earlier success, N bad without any success, F too many failures,
 * and U unknown. */
static struct verdict judge(const char *text)
{
    struct mu_checks checks = {0};
    struct mu_check_results results = {0};
    for (const char *c = text; *c != '\0'; c++) {
        bool is_health = *c >= 'A' && *c <= 'Z';
        char kind = is_health ? *c : (char)(*c - 'a' + 'A');
        struct mu_check *check = mu_checks_add(&checks);
        check->purpose = is_health ? MU_CHECK_HEALTH : MU_CHECK_READINESS;
        check->max_failures = 3;
        struct mu_check_result *r = mu_check_results_add(&results);
        r->is_known = kind != 'U';
        r->is_good = kind == 'G';
        r->first_success_ms = kind == 'G' || kind == 'B' || kind == 'F';
        r->failures = kind == 'B' || kind == 'N' ? 3 : kind == 'F' ? 4 : 0;
    }
    struct verdict v = verdict_of(&checks, &results);
    mu_checks_release(&checks);
    mu_check_results_release(&results);
    return v;
}

static void results_of_several_checks_are_combined_into_one_verdict(void **state)
{
    (void)state;
    static const struct {
        const char *results;
        struct verdict v;
    } t[] = {
        {"", {false, HEALTH_UNKNOWN, false, true, false, 0}},
        {"G", {true, HEALTH_GOOD, true, true, false, 0}},
        {"U", {true, HEALTH_UNKNOWN, false, true, false, 0}},
        {"GG", {true, HEALTH_GOOD, true, true, false, 0}},
        {"GU", {true, HEALTH_UNKNOWN, false, true, false, 0}},
        {"UG", {true, HEALTH_UNKNOWN, false, true, false, 0}},
        {"UB", {true, HEALTH_BAD, false, true, false, 0}},
        {"BU", {true, HEALTH_BAD, false, true, false, 0}},
        {"GB", {true, HEALTH_BAD, true, true, false, 0}},
        {"GN", {true, HEALTH_BAD, false, true, false, 0}},
        {"GF", {true, HEALTH_BAD, true, true, true, 1}},
        {"g", {false, HEALTH_UNKNOWN, false, true, false, 0}},
        {"u", {false, HEALTH_UNKNOWN, false, false, false, 0}},
        {"Gn", {true, HEALTH_GOOD, true, false, false, 0}},
        {"Gf", {true, HEALTH_GOOD, true, false, false, 0}},
    };
    for (size_t i = 0; i < COUNT_OF(t); i++) {
        struct verdict v = judge(t[i].results);
        bool same = v.is_checked == t[i].v.is_checked && v.health == t[i].v.health &&
                    v.was_good == t[i].v.was_good && v.is_ready == t[i].v.is_ready &&
                    v.is_failing == t[i].v.is_failing && v.failed == t[i].v.failed;
        if (!same) {
            fail_msg("wrong verdict for the results '%s': checked %d, health %d, was "
                     "good %d, ready %d, failing %d",
                     t[i].results, v.is_checked, v.health, v.was_good, v.is_ready,
                     v.is_failing);
        }
    }
}

/* ---- reported and stored results ---- */

static void changes_of_health_update_the_counts_and_send_events(void **state)
{
    WORLD(w);
    world_put(&w, checked_app("/a", 1));
    world_run(&w);
    mu_auto_free char *task = mu_xstrdup(fake_nth(&w, "/a", 0));
    struct app_view v = view_app(&w, "/a");
    assert_int_equal(v.running, 1);
    assert_int_equal(v.healthy + v.unhealthy, 0); /* the health is not known yet */
    clear_log(&w);
    fake_check(&w, task, 0, true);
    world_run(&w);
    assert_string_equal(mu_buf_str(&w.log),
                        "alive:0:1 instance_health:true step_success:2 success");
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    clear_log(&w);
    fake_check(&w, task, 0, false);
    fake_check(&w, task, 0, false);
    world_run(&w);
    assert_string_equal(mu_buf_str(&w.log),
                        "check_failed:0:1 alive:0:0 instance_health:false "
                        "check_failed:0:2");
    assert_int_equal(view_app(&w, "/a").healthy, 0);
    assert_int_equal(view_app(&w, "/a").unhealthy, 1);
    assert_int_equal(view_task(&w, task).first.failures, 2);
    world_close(&w);
}

static void failure_as_first_result_sends_no_alive_event(void **state)
{
    WORLD(w);
    world_put(&w, checked_app("/a", 1));
    world_run(&w);
    clear_log(&w);
    fake_check(&w, fake_nth(&w, "/a", 0), 0, false);
    world_run(&w);
    assert_string_equal(mu_buf_str(&w.log), "check_failed:0:1 instance_health:false");
    world_close(&w);
}

static void only_changes_of_health_are_stored(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("/a", 1));
    const char *task = fake_nth(&w, "/a", 0);
    uint64_t before = w.durable;
    fake_check(&w, task, 0, false);
    world_run(&w);
    assert_int_equal(w.durable, before + 1);
    fake_check(&w, task, 0, false);
    fake_check(&w, task, 0, false);
    world_run(&w);
    assert_int_equal(w.durable, before + 1);
    assert_int_equal(view_task(&w, task).first.failures, 3);
    world_close(&w);
}

/* The agent was cut off when the check succeeded. Later the agent reports only the last
 * result, which is a failure. */
static void earlier_success_is_stored_when_it_arrives_with_a_later_failure(void **state)
{
    WORLD(w);
    world_put(&w, checked_app("/a", 1));
    world_run(&w);
    const char *task = fake_nth(&w, "/a", 0);
    fake_check(&w, task, 0, false);
    world_run(&w);
    uint64_t before = w.durable;
    fake_task(&w, task)->results.v[0].first_success_ms = w.now.wall_ms;
    fake_check(&w, task, 0, false);
    world_run(&w);
    assert_int_equal(w.durable, before + 1);
    assert_true(view_task(&w, task).first.first_success_ms != 0);
    world_close(&w);
}

static void results_that_do_not_fit_the_checks_are_ignored(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("/a", 1));
    const char *task = fake_nth(&w, "/a", 0);
    struct fake_task *t = fake_task(&w, task);
    (void)mu_check_results_add(&t->results);
    fake_check(&w, task, 0, false);
    world_run(&w);
    assert_int_equal(view_task(&w, task).checks, 1);
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    world_close(&w);
}

/* The record must fit into the registry, even if an agent sends a long text. */
static void long_body_of_a_check_result_is_truncated(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("/a", 1));
    const char *task = fake_nth(&w, "/a", 0);
    struct fake_task *t = fake_task(&w, task);
    t->results.v[0].body = mu_xcalloc(1, 600001);
    memset(t->results.v[0].body, 'x', 600000);
    fake_check(&w, task, 0, false);
    world_run(&w);
    assert_true(w.largest_value > 8000 && w.largest_value < 20000);
    world_close(&w);
}

static void events_report_when_health_checks_are_added_and_removed(void **state)
{
    WORLD(w);
    struct mu_app *a = checked_app("/a", 1);
    (void)add_check(a, MU_CHECK_HEALTH);
    (void)add_check(a, MU_CHECK_READINESS);
    world_put(&w, a);
    world_run(&w);
    assert_non_null(strstr(mu_buf_str(&w.log), "check_added:/a:0 check_added:/a:1"));
    assert_null(strstr(mu_buf_str(&w.log), "check_added:/a:2"));
    clear_log(&w);
    world_put_forced(&w, make_app("/a", 1));
    world_run(&w);
    /* An old instance still has the checks. */
    assert_null(strstr(mu_buf_str(&w.log), "check_removed"));
    world_advance(&w, 2000);
    assert_non_null(strstr(mu_buf_str(&w.log), "check_removed:/a:0 check_removed:/a:1"));
    world_put(&w, checked_app("/b", 1));
    world_run(&w);
    clear_log(&w);
    world_ids(&w, MU_CMD_APP_DELETE, "/b", true, false);
    world_run(&w);
    assert_non_null(strstr(mu_buf_str(&w.log), "check_removed:/b:0"));
    world_close(&w);
}

/* ---- failover ---- */

/* A leader that loads its tasks kills none, so they outlive the deletion of their app. */
static void tasks_that_outlive_a_deletion_stay_healthy_after_a_failover(void **state)
{
    for (size_t is_same = 0; is_same < 2; is_same++) {
        WORLD(w);
        run_healthy(&w, checked_app("/a", 1));
        run_healthy(&w, checked_app("/a", 2)); /* each task has its own version */
        w.holds_tasks = true;
        world_crash(&w);
        world_load_tasks(&w, "/a");
        uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/a", false, false);
        world_run(&w);
        assert_ok(&w, c);
        struct mu_app *again = checked_app("/a", 2);
        set_text(&again->cmd, is_same == 1 ? "sleep 1000" : "other");
        c = world_put_forced(&w, again);
        world_run(&w);
        assert_ok(&w, c);
        w.holds_tasks = false;
        w.offer_nothing = true;
        world_crash(&w);
        world_advance(&w, 60000);
        assert_int_equal(view_app(&w, "/a").healthy, 2);
        assert_int_equal(w.kills, 0);
        assert_int_equal(view_count(&w, MU_Q_APP_VERSIONS, "/a"), 3);
        world_close(&w);
    }
}

static struct health_watch {
    uint32_t least;
} watched;

static void watch_health(struct world *w)
{
    struct app_view v = {0};
    int rc = view_count(w, MU_Q_APPS, "/a");
    if (rc < 0) {
        return; /* the leader is loading the apps, and the API answers 503 */
    }
    v = view_app(w, "/a");
    watched.least = v.healthy < watched.least ? v.healthy : watched.least;
}

static void health_does_not_drop_with_a_new_leader(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("/a", 5));
    watched.least = 5;
    w.watch = watch_health;
    w.agents_away_ms = 10000;
    w.forgetful = true;
    world_crash(&w);
    clear_log(&w);
    world_advance(&w, 60000);
    assert_int_equal(watched.least, 5);
    assert_null(strstr(mu_buf_str(&w.log), "alive")); /* the health has not changed */
    assert_int_equal(w.launched, 5);
    w.watch = NULL;
    world_close(&w);
}

static void results_from_agents_replace_the_health_that_a_new_leader_loaded(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("/a", 2));
    mu_auto_free char *task = mu_xstrdup(fake_nth(&w, "/a", 0));
    w.agents_away_ms = 10000;
    world_crash(&w);
    world_run(&w);
    clear_log(&w);
    fake_check(&w, task, 0, false); /* this result does not reach the scheduler yet */
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").healthy, 2);
    world_advance(&w, 20000);
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    assert_int_equal(view_app(&w, "/a").unhealthy, 1);
    assert_string_equal(mu_buf_str(&w.log), "alive:0:0 instance_health:false");
    world_close(&w);
}

/* ---- agents of older versions ---- */

static void checks_for_an_old_agent_are_sent_and_start_after_its_upgrade(void **state)
{
    WORLD(w);
    w.agents[0].is_old = w.agents[1].is_old = true;
    uint64_t c = world_put(&w, checked_app("/a", 2));
    world_run(&w);
    assert_ok(&w, c);
    const char *task = fake_nth(&w, "/a", 0);
    assert_int_equal(w.set_checks, 2);
    assert_string_equal(view_task(&w, task).waiting_for,
                        "an upgrade of its agent, which is too old to run checks");
    world_settle(&w); /* the deployment ends as if the app had no checks */
    assert_int_equal(view_count(&w, MU_Q_DEPLOYMENTS, NULL), 0);
    assert_int_equal(view_app(&w, "/a").healthy, 0);
    world_advance(&w, 700000); /* long enough for a reconciliation */
    assert_int_equal(w.set_checks, 2);
    world_disconnect(&w);
    world_connect(&w);
    world_advance(&w, 20000);
    /* A new master does not know the checks. */
    assert_int_equal(w.set_checks, 4);
    assert_int_equal(fake_task(&w, task)->checks.v[0].port,
                     fake_task(&w, task)->info->checks.v[0].port);
    fake_upgrade(&w, 0);
    fake_upgrade(&w, 1);
    fake_check_all(&w, "/a", true);
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").healthy, 2);
    assert_string_equal(view_task(&w, task).waiting_for, "");
    world_close(&w);
}

/* The scheduler's process runs the checks itself, as `muster scheduler` does on a Mesos
 * cluster. */
static void
with_a_remote_master_a_deployment_waits_for_checks_by_the_scheduler(void **state)
{
    struct world w;
    (void)state;
    world_create(&w);
    scheduler_destroy(w.s);
    w.cfg.has_remote_master = true;
    w.s = scheduler_create(&w.cfg);
    w.agents[0].is_old = w.agents[1].is_old = true; /* old agents report no results */
    world_start(&w);
    world_connect(&w);
    world_run(&w);
    uint64_t c = world_put(&w, checked_app("/a", 1));
    world_run(&w);
    assert_ok(&w, c);
    world_settle(&w);
    assert_int_equal(w.set_checks, 1);
    assert_int_equal(view_count(&w, MU_Q_DEPLOYMENTS, NULL), 1);
    fake_upgrade(&w, 0);
    fake_upgrade(&w, 1);
    fake_check_all(&w, "/a", true);
    world_run(&w);
    assert_int_equal(view_count(&w, MU_Q_DEPLOYMENTS, NULL), 0);
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    assert_int_equal(w.set_checks, 2); /* the second one ends the process's own checks */
    /* An update without results does not change the health of the instance. */
    mu_check_results_release(&fake_task(&w, fake_nth(&w, "/a", 0))->results);
    world_disconnect(&w);
    world_connect(&w);
    world_advance(&w, 20000);
    assert_int_equal(w.set_checks, 3);
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_of_several_checks_are_combined_into_one_verdict),
        cmocka_unit_test(changes_of_health_update_the_counts_and_send_events),
        cmocka_unit_test(failure_as_first_result_sends_no_alive_event),
        cmocka_unit_test(only_changes_of_health_are_stored),
        cmocka_unit_test(earlier_success_is_stored_when_it_arrives_with_a_later_failure),
        cmocka_unit_test(results_that_do_not_fit_the_checks_are_ignored),
        cmocka_unit_test(long_body_of_a_check_result_is_truncated),
        cmocka_unit_test(events_report_when_health_checks_are_added_and_removed),
        cmocka_unit_test(health_does_not_drop_with_a_new_leader),
        cmocka_unit_test(results_from_agents_replace_the_health_that_a_new_leader_loaded),
        cmocka_unit_test(checks_for_an_old_agent_are_sent_and_start_after_its_upgrade),
        cmocka_unit_test(tasks_that_outlive_a_deletion_stay_healthy_after_a_failover),
        cmocka_unit_test(
            with_a_remote_master_a_deployment_waits_for_checks_by_the_scheduler),
    };
    return cmocka_run_group_tests_name("health", tests, NULL, NULL);
}
