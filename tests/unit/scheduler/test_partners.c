/* Apps that join the namespaces of another app. */
#include "releases_kit.h"

#include "containers/partners.h"

static struct mu_app *
app_with(const char *id, const char *cmd, const char *key, const char *value)
{
    struct mu_app *a = make_app(id, 1);
    set_text(&a->cmd, cmd);
    mu_pairs_add(&a->parameters, key, value);
    a->quick_failover = true;
    return a;
}

static struct mu_app *base_app(const char *cmd)
{
    return app_with("/base", cmd, "share-network", "side");
}

static struct mu_app *side_app(const char *cmd)
{
    struct mu_app *a = app_with("/side", cmd, "join-network", "base");
    a->upgrade = (struct mu_upgrade_strategy){0};
    return a;
}

/* The app's only running task on a host that answers. */
static const struct fake_task *task_of(struct world *w, const char *name)
{
    const struct fake_task *found = NULL;
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (t->state == MU_TASK_RUNNING && w->agents[t->agent].silence == 0 &&
            strcmp(t->info->name, name) == 0) {
            assert_null(found);
            found = t;
        }
    }
    assert_non_null(found);
    return found;
}

/* Returns the host of the two. */
static size_t settle_together(struct world *w)
{
    world_run(w);
    world_advance(w, 20000);
    const struct fake_task *base = task_of(w, "base"), *side = task_of(w, "side");
    assert_int_equal(side->agent, base->agent);
    assert_string_equal(mu_pairs_get(&side->info->labels, PLUG_LABEL_PARTNER),
                        base->info->id.s);
    assert_string_equal(view_app(w, "/side").failure, "");
    assert_false(view_deployment(w).found);
    return base->agent;
}

static size_t open_together(struct world *w)
{
    world_open(w);
    deploy(w, side_app("old"));
    deploy(w, base_app("old"));
    return settle_together(w);
}

static void a_joiner_waits_until_its_partner_agrees(void **state)
{
    static const char *const wrong[][3] = {{"/base", "share-pid", "side"},
                                           {"/base", "share-network", "other"},
                                           {"/group/base", "share-network", "side"}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(wrong); i++) {
        struct world w;
        world_open(&w);
        deploy(&w, app_with(wrong[i][0], "old", wrong[i][1], wrong[i][2]));
        deploy(&w, side_app("old"));
        world_advance(&w, 20000);
        assert_int_equal(w.launched, 1);
        assert_non_null(
            strstr(view_queue(&w, "/side").waiting_for, "instance of 'base'"));
        world_close(&w);
    }
}

static void a_joiner_follows_a_crash_a_drain_and_a_dead_host(void **state)
{
    struct world w;
    (void)state;
    (void)open_together(&w);
    fake_update(&w, task_of(&w, "base")->info->id.s, MU_TASK_FAILED);
    size_t first = settle_together(&w);
    fake_drain(&w, first);
    size_t second = settle_together(&w);
    assert_int_not_equal(second, first);
    fake_reactivate(&w, first);
    w.agents[second].silence = MU_HOST_IS_SILENT | MU_HOST_SEEMS_DEAD;
    fake_host_state(&w, second);
    assert_int_equal(settle_together(&w), first);
    world_close(&w);
}

static void a_failover_or_a_release_of_the_joiner_restarts_nothing_else(void **state)
{
    struct world w;
    (void)state;
    (void)open_together(&w);
    world_crash(&w);
    (void)settle_together(&w);
    assert_int_equal(w.launched, 2);
    deploy(&w, side_app("new"));
    (void)settle_together(&w);
    assert_int_equal(w.launched, 3);
    world_close(&w);
}

static void a_joiner_follows_a_release_whenever_the_leader_dies(void **state)
{
    (void)state;
    for (uint64_t commit = 1; commit < 16; commit++) {
        struct world w;
        (void)open_together(&w);
        w.crash_at = w.durable + commit;
        (void)world_put(&w, base_app("new"));
        world_advance(&w, 200000);
        const struct fake_task *side = task_of(&w, "side");
        assert_string_equal(mu_pairs_get(&side->info->labels, PLUG_LABEL_PARTNER),
                            task_of(&w, "base")->info->id.s);
        assert_int_equal(fake_count(&w, "/base", true, "new"), 1);
        world_close(&w);
    }
}

/* The order of the ids decides which app a new leader settles first. */
static void a_failover_beside_a_canary_leaves_the_joiner_alone(void **state)
{
    static const char *const ids[] = {"/aside", "/side"};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(ids); i++) {
        struct world w;
        world_open(&w);
        deploy(&w, app_with(ids[i], "side", "join-network", "base"));
        deploy(&w, app_with("/base", "old", "share-network", ids[i] + 1));
        world_advance(&w, 20000);
        struct mu_app *next = by_hand(version("/base", "new", 1));
        next->instances = 1;
        mu_pairs_add(&next->parameters, "share-network", ids[i] + 1);
        deploy(&w, next);
        world_advance(&w, 20000);
        assert_int_equal(w.launched, 3);
        world_crash(&w);
        world_advance(&w, 20000);
        assert_int_equal(w.launched, 3);
        world_close(&w);
    }
}

/* For two minutes, a partner passes its check only while a joiner "old" is beside it. */
static void serve_through_joiner(struct world *w)
{
    for (int i = 0; i < 24; i++) {
        world_advance(w, 5000);
        const char *id = fake_nth(w, "/side", 0);
        const struct mu_task_info *side = id != NULL ? fake_task(w, id)->info : NULL;
        if (side != NULL && strcmp(side->command.value, "old") == 0) {
            fake_check(w, mu_pairs_get(&side->labels, PLUG_LABEL_PARTNER), 0, true);
        }
    }
}

static void a_partner_that_needs_its_joiner_leaves_a_drained_host(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    deploy(&w, side_app("old"));
    deploy(&w, checked(base_app("old")));
    serve_through_joiner(&w);
    size_t first = settle_together(&w);
    fake_drain(&w, first);
    serve_through_joiner(&w);
    assert_int_not_equal(settle_together(&w), first);
    world_close(&w);
}

static void a_joiner_returns_with_a_rollback(void **state)
{
    struct world w;
    (void)state;
    (void)open_together(&w);
    struct mu_app *next = checked(version("/base", "new", 0));
    next->instances = 1;
    mu_pairs_add(&next->parameters, "share-network", "side");
    deploy(&w, next);
    world_advance(&w, 200000);
    (void)settle_together(&w);
    assert_string_equal(task_of(&w, "base")->info->command.value, "old");
    world_close(&w);
}

/* The joiner may have volumes, and then cannot follow to another host. */
static void a_release_on_another_host_leaves_the_joiner_of_every_host_alone(void **state)
{
    size_t left_alone = 0;
    (void)state;
    for (size_t host = 0; host < 2; host++) {
        struct world w;
        struct mu_app *old = base_app("old"), *next = checked(base_app("new"));
        old->every_host = next->every_host = true;
        next->upgrade = (struct mu_upgrade_strategy){.min_health_ppm = 600000};
        world_open(&w);
        deploy(&w, old);
        world_advance(&w, 20000);
        struct mu_app *side = side_app("side");
        (void)add_constraint(side, "hostname", MU_OP_IS, w.agents[host].host);
        deploy(&w, side);
        world_advance(&w, 20000);
        size_t launched = w.launched;
        deploy(&w, next);
        world_advance(&w, 20000);
        assert_int_equal(fake_count(&w, "/base", true, "new"), 1);
        assert_int_equal(task_of(&w, "side")->agent, host);
        left_alone += w.launched == launched + 1;
        world_close(&w);
    }
    assert_true(left_alone > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_joiner_waits_until_its_partner_agrees),
        cmocka_unit_test(a_joiner_follows_a_crash_a_drain_and_a_dead_host),
        cmocka_unit_test(a_failover_or_a_release_of_the_joiner_restarts_nothing_else),
        cmocka_unit_test(a_joiner_follows_a_release_whenever_the_leader_dies),
        cmocka_unit_test(a_failover_beside_a_canary_leaves_the_joiner_alone),
        cmocka_unit_test(a_partner_that_needs_its_joiner_leaves_a_drained_host),
        cmocka_unit_test(a_joiner_returns_with_a_rollback),
        cmocka_unit_test(a_release_on_another_host_leaves_the_joiner_of_every_host_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
