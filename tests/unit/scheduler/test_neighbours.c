/* Neither one bad host nor another app's waiting instance can break a release. */
#include "releases_kit.h"

#include "machine/launch/bad_host.h"
#include "machine/launch/vacancies.h"

static void open_with_hosts(struct world *w, size_t hosts)
{
    world_open(w);
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        w->agents[i].is_up = w->agents[i].is_known = i < hosts;
    }
    w->cfg.query_master = fake_list_agents;
    world_crash(w);
    world_advance(w, 20000);
}

static void release(struct world *w, struct mu_app *a)
{
    deploy(w, a);
    world_advance(w, 50000);
}

/* ---- a bad host ---- */

enum shape { STARTS_FIRST, ONE_BY_ONE, STOPS_FIRST, CANARY, SHAPES };
enum source { COMMAND, DOWNLOAD, IMAGE, SOURCES };

static struct mu_app *shaped(const char *cmd, enum shape shape, enum source source)
{
    struct mu_app *a = version("/a", cmd, shape == CANARY);
    if (shape == ONE_BY_ONE) {
        (void)slowly(a);
    } else if (shape == STOPS_FIRST) {
        a->upgrade = (struct mu_upgrade_strategy){0, 0};
    }
    if (source == DOWNLOAD) {
        (void)mu_uris_add(&a->fetch, "http://files/a");
    } else if (source == IMAGE) {
        a->has_container = true;
        a->container_type = MU_CONTAINER_DOCKER;
        a->image = mu_xasprintf("image:%s", cmd);
    }
    return a;
}

static void take_host(void *arg, const struct bad_host_report *report)
{
    *(const char **)arg = report->host;
}

static const char *named_host(struct world *w)
{
    const char *host = "";
    bad_host_each(w->s, w->now.mono_ms, take_host, &host);
    return host;
}

static void a_release_succeeds_beside_a_bad_host_and_names_it(void **state)
{
    (void)state;
    for (unsigned row = 0; row < SHAPES * SOURCES * WORLD_AGENTS; row++) {
        enum shape shape = row % SHAPES;
        enum source source = row / SHAPES % SOURCES;
        struct world w;
        struct fake_agent *bad = &w.agents[row / SHAPES / SOURCES];
        open_with_hosts(&w, 3);
        release(&w, shaped("old", shape, source));
        bad->fails_at = "new";
        release(&w, shaped("new", shape, source));
        if (count(&w, "new") != 3 || bad->failures == 0 || bad->failures > 2) {
            fail_msg("row %u, %u failures: %s", row, bad->failures,
                     story_of(&w, "/a").reason);
        }
        assert_story(&w, "/a", "new succeeded, old succeeded");
        assert_string_equal(named_host(&w), bad->host);
        bad->fails_at = NULL;
        release(&w, shaped("next", shape, source));
        assert_string_equal(named_host(&w), "");
        world_close(&w);
    }
}

static void a_version_that_starts_nowhere_fails_quickly_and_blames_no_host(void **state)
{
    (void)state;
    for (unsigned row = 0; row < SHAPES * SOURCES * WORLD_AGENTS; row++) {
        struct world w;
        open_with_hosts(&w, 1 + row / SHAPES / SOURCES);
        release(&w, shaped("old", row % SHAPES, COMMAND));
        for (size_t i = 0; i < WORLD_AGENTS; i++) {
            w.agents[i].fails_at = "new";
        }
        deploy(&w, shaped("new", row % SHAPES, row / SHAPES % SOURCES));
        world_advance(&w, 5000);
        assert_has(story_of(&w, "/a").results, "new failed");
        world_advance(&w, 30000);
        assert_int_equal(count(&w, "old"), 3);
        assert_string_equal(named_host(&w), "");
        world_close(&w);
    }
}

static void a_launch_that_hangs_moves_and_the_blame_expires(void **state)
{
    struct world w;
    (void)state;
    open_with_hosts(&w, 3);
    w.agents[1].fails_at = "new";
    w.agents[1].hangs = true;
    struct mu_app *a = version("/a", "new", 0);
    a->release.deadline_ms = 2 * w.cfg.launch_timeout_ms;
    release(&w, a);
    world_advance(&w, w.cfg.launch_timeout_ms);
    assert_story(&w, "/a", "new succeeded");
    assert_string_equal(named_host(&w), "h1");
    world_advance(&w, (uint64_t)BAD_HOST_MINUTES * MINUTE_MS);
    assert_string_equal(named_host(&w), "");
    world_close(&w);
}

static void a_release_fails_if_its_constraints_need_the_bad_host(void **state)
{
    (void)state;
    for (enum source source = COMMAND; source < SOURCES; source++) {
        struct world w;
        open_with_hosts(&w, 3);
        release(&w, shaped("old", ONE_BY_ONE, COMMAND));
        w.agents[0].fails_at = "new";
        struct mu_app *a = shaped("new", ONE_BY_ONE, source);
        (void)add_constraint(a, "hostname", MU_OP_UNIQUE, NULL);
        release(&w, a);
        assert_has(story_of(&w, "/a").reason, "on h0");
        assert_int_equal(count(&w, "old"), 3);
        world_close(&w);
    }
}

static struct mu_app *database(const char *cmd)
{
    struct mu_app *a = resident_app(1);
    set_text(&a->cmd, cmd);
    a->release = (struct mu_release_policy){.is_set = true, .deadline_ms = DEADLINE_MS};
    return a;
}

static void a_volume_changes_its_host_only_before_its_first_use(void **state)
{
    struct world w;
    (void)state;
    open_with_hosts(&w, 3);
    w.agents[0].fails_at = "old";
    release(&w, database("old"));
    assert_story(&w, "/db", "old succeeded");
    assert_string_equal(named_host(&w), "h0");
    assert_int_equal(count_volumes(&w), 1);
    mu_auto_free char *volume = mu_xstrdup(volume_of(&w, task_with(&w, "old")));
    w.agents[fake_task(&w, task_with(&w, "old"))->agent].fails_at = "new";
    release(&w, database("new"));
    assert_has(story_of(&w, "/db").results, "new failed");
    assert_string_equal(volume_of(&w, task_with(&w, "old")), volume);
    world_close(&w);
}

/* ---- a neighbour ---- */

/* Two such instances fit on a host. */
static struct mu_app *large(const char *id, const char *cmd, uint32_t instances)
{
    struct mu_app *a = version(id, cmd, 0);
    a->instances = instances;
    a->mem_milli = 3000000;
    a->upgrade = (struct mu_upgrade_strategy){0, 0};
    a->release.is_set = strcmp(id, "/a") == 0;
    return a;
}

static void open_full_host(struct world *w)
{
    open_with_hosts(w, 1);
    release(w, large("/a", "old", 1));
    release(w, large("/b", "other", 9));
}

static void a_replacement_gets_the_capacity_of_its_instance(void **state)
{
    enum { RESTART, UPDATE, ROLLBACK, CRASH, KILL, FAILOVER, BOTH_CRASH, CAUSES };
    (void)state;
    for (int cause = 0; cause < CAUSES; cause++) {
        struct world w;
        open_full_host(&w);
        w.kill_takes_ms = 3000;
        w.agents[0].fails_at = "bad";
        if (cause == RESTART || cause == FAILOVER) {
            (void)world_ids(&w, MU_CMD_APP_RESTART, "/a", false, false);
        } else if (cause == UPDATE || cause == ROLLBACK) {
            deploy(&w, large("/a", cause == UPDATE ? "new" : "bad", 1));
        } else if (cause == KILL) {
            (void)world_ids(&w, MU_CMD_TASKS_KILL, task_with(&w, "old"), false, false);
        } else {
            if (cause == BOTH_CRASH) {
                end_one(&w, "other", MU_TASK_FAILED);
            }
            end_one(&w, "old", MU_TASK_FAILED);
        }
        world_run(&w);
        if (cause == FAILOVER) {
            world_crash(&w);
        }
        world_advance(&w, 50000);
        if (w.launched < 3 || count(&w, NULL) != 1 ||
            fake_count(&w, "/b", true, NULL) != 1) {
            fail_msg("cause %d: %s", cause, view_queue(&w, "/a").waiting_for);
        }
        world_close(&w);
    }
}

static void a_hold_ends_with_the_need_for_it_or_expires(void **state)
{
    enum { SCALED_DOWN, DELETED, EXPIRED, ENDS };
    (void)state;
    for (int end = 0; end < ENDS; end++) {
        struct world w;
        open_full_host(&w);
        struct mu_app *a = large("/a", "too large", 1);
        a->mem_milli *= 2;
        a->release.is_set = false;
        deploy(&w, a);
        assert_has(view_queue(&w, "/b").waiting_for, "held for another app");
        if (end == SCALED_DOWN) {
            (void)world_put_forced(&w, large("/a", "old", 0));
        } else if (end == DELETED) {
            (void)world_ids(&w, MU_CMD_APP_DELETE, "/a", true, false);
        } else {
            world_advance(&w, VACANCY_HOLD_MS);
        }
        world_settle(&w);
        assert_int_equal(fake_count(&w, "/b", true, NULL), 2);
        world_close(&w);
    }
}

static void the_instances_of_a_lost_host_get_new_capacity_first(void **state)
{
    struct world w;
    (void)state;
    open_with_hosts(&w, 1);
    release(&w, large("/a", "old", 2));
    release(&w, large("/b", "other", 9));
    fake_unreachable(&w, 0);
    world_advance(&w, 20ull * MINUTE_MS);
    fake_reachable(&w, 1);
    world_advance(&w, 5000);
    assert_int_equal(w.launched, 4);
    assert_int_equal(fake_count(&w, "/b", false, NULL), 0);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_release_succeeds_beside_a_bad_host_and_names_it),
        cmocka_unit_test(a_version_that_starts_nowhere_fails_quickly_and_blames_no_host),
        cmocka_unit_test(a_launch_that_hangs_moves_and_the_blame_expires),
        cmocka_unit_test(a_release_fails_if_its_constraints_need_the_bad_host),
        cmocka_unit_test(a_volume_changes_its_host_only_before_its_first_use),
        cmocka_unit_test(a_replacement_gets_the_capacity_of_its_instance),
        cmocka_unit_test(a_hold_ends_with_the_need_for_it_or_expires),
        cmocka_unit_test(the_instances_of_a_lost_host_get_new_capacity_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
