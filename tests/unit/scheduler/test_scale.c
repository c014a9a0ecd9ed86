/* Deployments that change the number of instances. Such a deployment ends when the wanted
 * number of instances runs. If a "kill and scale" request is repeated for the same task,
 * the number goes down only once. */
#include "world.h"

#define WORLD(w)                                                                         \
    struct world w;                                                                      \
    (void)state;                                                                         \
    world_open(&(w))

/* An app of which two instances fit on each of the two agents. */
static struct mu_app *large_app(uint32_t instances)
{
    struct mu_app *a = make_app("/a", instances);
    a->cpus_milli = 4000;
    return a;
}

static void run_app(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_settle(w);
    assert_ok(w, c);
    assert_int_equal(view_count(w, MU_Q_DEPLOYMENTS, NULL), 0);
    clear_log(w);
}

/* ---- when the deployment ends ---- */

static void scale_down_does_not_finish_while_the_instances_still_do_not_fit(void **state)
{
    WORLD(w);
    world_put(&w, large_app(10));
    world_settle(&w);
    for (uint32_t wanted = 9; wanted > 4; wanted--) {
        clear_log(&w);
        uint64_t c = world_put_forced(&w, large_app(wanted));
        world_settle(&w);
        assert_ok(&w, c);
        assert_int_equal(view_app(&w, "/a").running, 4);
        assert_true(view_deployment(&w).found);
        assert_null(strstr(mu_buf_str(&w.log), " success"));
    }
    world_put_forced(&w, large_app(4));
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void scale_down_finishes_even_if_the_app_was_never_healthy(void **state)
{
    WORLD(w);
    for (uint32_t wanted = 3; wanted > 0; wanted--) {
        struct mu_app *a = make_app("/a", wanted);
        struct mu_check *c = mu_checks_add(&a->checks);
        c->purpose = MU_CHECK_HEALTH;
        c->protocol = MU_CHECK_COMMAND;
        world_put_forced(&w, a);
        world_settle(&w);
        assert_int_equal(view_app(&w, "/a").running, wanted);
        assert_int_equal(view_deployment(&w).found, wanted == 3);
    }
    world_close(&w);
}

static void scale_down_finishes_while_an_agent_is_unreachable(void **state)
{
    WORLD(w);
    struct mu_app *a = large_app(4);
    a->unreachable.disabled = true;
    run_app(&w, a);
    fake_unreachable(&w, 0);
    world_run(&w);
    a = large_app(3);
    a->unreachable.disabled = true;
    uint64_t c = world_put(&w, a);
    world_settle(&w);
    assert_ok(&w, c);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

/* ---- kill and scale ---- */

static uint64_t kill_and_scale(struct world *w, const char *id)
{
    uint64_t c = world_ids(w, MU_CMD_TASKS_KILL, id, true, true);
    world_run(w);
    assert_ok(w, c);
    return c;
}

static void repeated_kill_and_scale_counts_once(void **state)
{
    WORLD(w);
    run_app(&w, make_app("/a", 4));
    mu_auto_free char *victim = mu_xstrdup(fake_nth(&w, "/a", 1));
    w.kill_takes_ms = 3000;
    uint64_t first = kill_and_scale(&w, victim);
    for (int i = 0; i < 3; i++) {
        /* The answer names the running deployment, so that the client can wait for it. */
        uint64_t again = kill_and_scale(&w, victim);
        assert_string_equal(world_reply(&w, again)->deployment_id,
                            world_reply(&w, first)->deployment_id);
        assert_int_equal(world_reply(&w, again)->version_ms,
                         world_reply(&w, first)->version_ms);
    }
    world_crash(&w); /* the next leader knows the victim, too */
    world_run(&w);
    (void)kill_and_scale(&w, victim);
    world_advance(&w, 10000);
    assert_int_equal(view_app(&w, "/a").instances, 3);
    assert_int_equal(view_app(&w, "/a").running, 3);
    assert_int_equal(w.launched, 4);
    world_close(&w);
}

static void kill_and_scale_counts_once_though_other_changes_come_between(void **state)
{
    WORLD(w);
    run_app(&w, make_app("/a", 5));
    mu_auto_free char *one = mu_xstrdup(fake_nth(&w, "/a", 0));
    mu_auto_free char *two = mu_xstrdup(fake_nth(&w, "/a", 1));
    w.kill_takes_ms = 3000;
    (void)kill_and_scale(&w, one);
    (void)kill_and_scale(&w, two);
    (void)kill_and_scale(&w, one);
    assert_int_equal(view_app(&w, "/a").instances, 3);
    world_ids(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id, true, false);
    world_run(&w);
    (void)kill_and_scale(&w, two);
    world_advance(&w, 20000);
    assert_int_equal(view_app(&w, "/a").instances, 3);
    assert_int_equal(fake_count(&w, "/a", true, NULL), 3);
    world_close(&w);
}

static void kill_and_scale_that_was_undone_counts_again(void **state)
{
    WORLD(w);
    run_app(&w, make_app("/a", 3));
    mu_auto_free char *victim = mu_xstrdup(fake_nth(&w, "/a", 0));
    w.kill_takes_ms = 3000;
    (void)kill_and_scale(&w, victim);
    world_ids(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id, false, false);
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").instances, 3);
    (void)kill_and_scale(&w, victim);
    world_advance(&w, 20000);
    assert_int_equal(view_app(&w, "/a").instances, 2);
    assert_int_equal(fake_count(&w, "/a", true, NULL), 2);
    world_close(&w);
}

static struct mu_app *web_app(uint32_t instances)
{
    struct mu_app *a = make_app("/web", instances);
    mu_strings_add(&a->dependencies, "/db");
    return a;
}

static void named_task_is_killed_even_if_another_deployment_takes_over(void **state)
{
    WORLD(w);
    run_app(&w, make_app("/db", 2));
    run_app(&w, web_app(3));
    /* If the request did not name this task, the scheduler would choose an older task. */
    mu_auto_free char *victim = mu_xstrdup(fake_nth(&w, "/web", 2));
    const char *ids[] = {fake_nth(&w, "/db", 0), victim};
    struct mu_command_request r = {.struct_size = sizeof(r),
                                   .type = MU_CMD_TASKS_KILL,
                                   .ids = ids,
                                   .id_count = 2,
                                   .scale = true};
    w.kill_takes_ms = 3000;
    uint64_t c = world_command(&w, &r);
    world_run(&w);
    assert_ok(&w, c);
    assert_int_equal(w.kills, 1); /* the deployment begins with /db */
    world_put_forced(&w, web_app(1));
    world_advance(&w, 10000);
    assert_int_equal(fake_count(&w, "/web", true, NULL), 1);
    assert_null(fake_task(&w, victim));
    world_close(&w);
}

static void repeated_definition_returns_the_id_of_the_running_deployment(void **state)
{
    WORLD(w);
    w.offer_nothing = true;
    uint64_t first = world_put(&w, make_app("/a", 3));
    world_run(&w);
    clear_log(&w);
    uint64_t again = world_put(&w, make_app("/a", 3));
    world_run(&w);
    assert_ok(&w, again);
    assert_string_equal(world_reply(&w, again)->deployment_id,
                        world_reply(&w, first)->deployment_id);
    assert_string_equal(mu_buf_str(&w.log), "group_success api_post:/a");
    world_close(&w);
}

static void step_that_sends_its_limit_of_kills_decides_no_further_kill(void **state)
{
    WORLD(w);
    w.cfg.has_small_steps = true;
    world_crash(&w);
    run_app(&w, make_app("/a", 3));
    w.hold_commits = true;
    world_put(&w, make_app("/a", 1));
    world_commit_one(&w, 0);
    assert_int_equal(w.commits.count, 1); /* the first kill */
    w.now.mono_ms += 100;
    world_commit_one(&w, 0);
    assert_int_equal(w.kills, 1);
    assert_int_equal(w.commits.count, 0);
    w.hold_commits = false;
    world_settle(&w);
    assert_int_equal(view_app(&w, "/a").running, 1);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void large_kill_is_stored_at_once_and_sent_in_parts(void **state)
{
    for (int crashes = 0; crashes < 2; crashes++) {
        WORLD(w);
        w.cfg.has_small_steps = true;
        world_crash(&w);
        run_app(&w, make_app("/a", 3));
        struct mu_strings ids = {0};
        for (size_t i = 0; i < 3; i++) {
            mu_strings_add(&ids, fake_nth(&w, "/a", i));
        }
        const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                                .type = MU_CMD_TASKS_KILL,
                                                .ids = (const char *const *)ids.v,
                                                .id_count = ids.count};
        uint64_t c = world_command(&w, &kill);
        world_run(&w);
        assert_ok(&w, c);
        assert_int_equal(w.kills, 1);
        if (crashes > 0) {
            world_crash(&w);
            world_run(&w);
        }
        world_advance(&w, 100);
        assert_int_equal(w.kills, 3);
        world_settle(&w);
        assert_int_equal(w.launched, 6);
        mu_strings_release(&ids);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(scale_down_does_not_finish_while_the_instances_still_do_not_fit),
        cmocka_unit_test(scale_down_finishes_even_if_the_app_was_never_healthy),
        cmocka_unit_test(scale_down_finishes_while_an_agent_is_unreachable),
        cmocka_unit_test(repeated_kill_and_scale_counts_once),
        cmocka_unit_test(kill_and_scale_counts_once_though_other_changes_come_between),
        cmocka_unit_test(kill_and_scale_that_was_undone_counts_again),
        cmocka_unit_test(named_task_is_killed_even_if_another_deployment_takes_over),
        cmocka_unit_test(repeated_definition_returns_the_id_of_the_running_deployment),
        cmocka_unit_test(step_that_sends_its_limit_of_kills_decides_no_further_kill),
        cmocka_unit_test(large_kill_is_stored_at_once_and_sent_in_parts),
    };
    return cmocka_run_group_tests_name("scale", tests, NULL, NULL);
}
