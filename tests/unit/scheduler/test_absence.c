/* Instances on silent hosts: which get stand-ins, what goes on without them, and how the
 * surplus ends. The tests give the master's verdicts by hand. */
#include "releases_kit.h"

#define DEAD (MU_HOST_IS_SILENT | MU_HOST_SEEMS_DEAD)

static void set_silence(struct world *w, uint32_t bits)
{
    w->agents[0].silence = bits;
    fake_host_state(w, 0);
    world_run(w);
}

static struct mu_app *app_of(const char *cmd, uint32_t instances, bool is_quick)
{
    struct mu_app *a = make_app("/a", instances);
    set_text(&a->cmd, cmd);
    a->quick_failover = is_quick;
    return a;
}

static struct mu_app *never_twice(struct mu_app *a)
{
    a->never_twice = a->unreachable.disabled = true;
    a->upgrade = (struct mu_upgrade_strategy){0};
    return a;
}

static size_t count_on(struct world *w, size_t agent)
{
    size_t n = 0;
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        n += t->agent == agent && !mu_task_state_is_terminal(t->state);
    }
    return n;
}

/* This agent makes no offers meanwhile. */
static void deploy_beside(struct world *w, size_t agent, struct mu_app *a)
{
    w->agents[agent].is_drained = true;
    deploy(w, a);
    world_advance(w, 20000);
    w->agents[agent].is_drained = false;
}

/* Each of the two hosts gets one instance. */
static void open_with(struct world *w, struct mu_app *a)
{
    world_open(w);
    struct mu_app *first = mu_app_clone(a);
    first->instances = 1;
    deploy_beside(w, 1, first);
    deploy_beside(w, 0, a);
    assert_int_equal(count_on(w, 0), 1);
    assert_int_equal(count_on(w, 1), 1);
}

static void take_unknown(void *arg, const void *row)
{
    *(uint32_t *)arg = ((const struct mu_app_row *)row)->unknown;
}

static uint32_t count_unknown(struct world *w)
{
    uint32_t n = 0;
    (void)scheduler_query(w->s, &w->now, MU_Q_APPS, "/a", take_unknown, &n);
    return n;
}

static void only_a_verdict_and_a_willing_app_start_a_stand_in(void **state)
{
    (void)state;
    enum { QUICK, PLAIN, DISABLED, DELAYED, NEVER_TWICE, KINDS };
    for (int kind = 0; kind < KINDS; kind++) {
        struct world w;
        struct mu_app *a = app_of("old", 2, kind != PLAIN);
        a->never_twice = kind == NEVER_TWICE;
        a->unreachable.disabled = kind == DISABLED;
        a->unreachable.inactive_after_ms = a->unreachable.expunge_after_ms =
            kind == DELAYED ? 1000 : 0;
        open_with(&w, a);
        set_silence(&w, MU_HOST_IS_SILENT);
        world_advance(&w, 20000);
        assert_int_equal(count_unknown(&w), 1);
        assert_int_equal(w.launched, 2);
        set_silence(&w, DEAD);
        world_advance(&w, 20000);
        assert_int_equal(w.launched, kind == QUICK ? 3 : 2);
        set_silence(&w, 0);
        assert_int_equal(count_unknown(&w), 0);
        world_advance(&w, 4000);
        assert_int_equal(w.kills, 0);
        world_advance(&w, 2000);
        assert_int_equal(count(&w, "old"), 2);
        world_close(&w);
    }
}

static void a_change_of_the_app_applies_to_a_host_that_is_dead_already(void **state)
{
    (void)state;
    struct world w;
    open_with(&w, app_of("old", 2, false));
    set_silence(&w, DEAD);
    deploy(&w, app_of("old", 2, true));
    world_advance(&w, 2000);
    assert_int_equal(count_on(&w, 1), 2);
    world_close(&w);
}

static void deployments_end_without_the_dead_host(void **state)
{
    (void)state;
    static const struct {
        uint32_t command; /* 0: a new definition */
        const char *cmd;
        uint32_t instances;
    } cases[] = {{0, "new", 2},
                 {0, "old", 1},
                 {0, "old", 0},
                 {MU_CMD_APP_RESTART, NULL, 2},
                 {MU_CMD_APP_DELETE, NULL, 0}};
    for (size_t i = 0; i < 2 * COUNT_OF(cases); i++) {
        struct world w;
        bool is_quick = i % 2 == 0;
        open_with(&w, app_of("old", 2, is_quick));
        set_silence(&w, DEAD);
        if (cases[i / 2].command != 0) {
            (void)world_ids(&w, cases[i / 2].command, "/a", false, false);
        } else {
            deploy(&w, app_of(cases[i / 2].cmd, cases[i / 2].instances, is_quick));
        }
        world_advance(&w, 5000);
        assert_false(view_deployment(&w).found);
        assert_int_equal(count_on(&w, 1), cases[i / 2].instances);
        set_silence(&w, 0);
        fake_reachable(&w, 0);
        world_advance(&w, 6000);
        assert_int_equal(count(&w, NULL), cases[i / 2].instances);
        world_close(&w);
    }
}

static void a_release_without_extra_capacity_waits_and_says_why(void **state)
{
    (void)state;
    struct world w;
    struct mu_app *next = app_of("new", 2, false);
    next->upgrade = (struct mu_upgrade_strategy){0};
    open_with(&w, app_of("old", 2, false));
    set_silence(&w, DEAD);
    deploy(&w, next);
    world_advance(&w, 20000);
    assert_int_equal(count(&w, NULL), 2);
    assert_has(view_deployment(&w).waiting_for, " is unresponsive)");
    world_close(&w);
}

static void a_bad_release_spares_the_silent_instance_and_rolls_back(void **state)
{
    (void)state;
    struct world w;
    struct mu_app *next = checked(version("/a", "new", 0));
    next->quick_failover = true;
    next->instances = 2;
    open_with(&w, app_of("old", 2, true));
    set_silence(&w, DEAD);
    world_advance(&w, 2000);
    deploy(&w, next);
    world_advance(&w, DEADLINE_MS + 5000);
    assert_false(view_deployment(&w).found);
    assert_int_equal(count(&w, "new"), 0);
    assert_int_equal(count_unknown(&w), 1);
    world_close(&w);
}

static void the_surplus_ends_while_a_canary_awaits_its_promotion(void **state)
{
    (void)state;
    struct world w;
    struct mu_app *next = by_hand(version("/a", "new", 2));
    next->quick_failover = true;
    open_with(&w, app_of("old", 2, true));
    deploy(&w, next);
    world_advance(&w, 20000);
    set_silence(&w, DEAD);
    world_advance(&w, 10000);
    assert_int_equal(count_on(&w, 1), 4);
    set_silence(&w, 0);
    world_advance(&w, 10000);
    assert_int_equal(count(&w, "old"), 2);
    assert_int_equal(count(&w, "new"), 2);
    world_close(&w);
}

static void a_launch_that_a_dead_host_never_confirmed_is_repeated(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.auto_run = false;
    deploy_beside(&w, 1, app_of("old", 2, false));
    assert_int_equal(count_on(&w, 0), 2);
    set_silence(&w, DEAD);
    world_advance(&w, 2000);
    assert_int_equal(count_on(&w, 1), 2);
    world_close(&w);
}

static void an_unreachable_instance_without_a_stand_in_is_kept(void **state)
{
    (void)state;
    struct world w;
    struct mu_app *a = app_of("old", 2, true);
    (void)add_constraint(a, "hostname", MU_OP_UNIQUE, NULL);
    open_with(&w, a);
    set_silence(&w, DEAD);
    fake_unreachable(&w, 0);
    world_advance(&w, 100000);
    w.agents[0].silence = 0;
    fake_reachable(&w, 0);
    world_advance(&w, 20000);
    assert_int_equal(w.kills, 0);
    assert_int_equal(w.launched, 2);
    world_close(&w);
}

static void an_app_that_drops_never_twice_gets_stand_ins(void **state)
{
    (void)state;
    struct world w;
    open_with(&w, never_twice(app_of("old", 2, false)));
    set_silence(&w, DEAD);
    deploy(&w, app_of("old", 2, true));
    world_advance(&w, 2000);
    assert_int_equal(count_on(&w, 1), 2);
    world_close(&w);
}

static void never_twice_outlasts_a_deletion_also_if_the_task_is_older(void **state)
{
    (void)state;
    for (int has_failover = 0; has_failover <= 1; has_failover++) {
        struct world w;
        open_with(&w, app_of("old", 2, true));
        deploy(&w, never_twice(app_of("old", 2, false)));
        set_silence(&w, DEAD);
        (void)world_ids(&w, MU_CMD_APP_DELETE, "/a", false, false);
        world_advance(&w, 5000);
        if (has_failover) {
            world_crash(&w);
            world_advance(&w, 5000);
        }
        fake_unreachable(&w, 0);
        world_advance(&w, 5000);
        (void)world_put_forced(&w, never_twice(app_of("new", 1, false)));
        world_advance(&w, 60000);
        assert_int_equal(count(&w, "new"), 0);
        w.agents[0].silence = 0;
        fake_reachable(&w, 0);
        world_advance(&w, 60000);
        assert_int_equal(count(&w, "old"), 0);
        assert_int_equal(count(&w, "new"), 1);
        world_close(&w);
    }
}

static void never_twice_waits_for_a_host_that_the_master_has_forgotten(void **state)
{
    (void)state;
    for (int is_reinstalled = 0; is_reinstalled <= 1; is_reinstalled++) {
        struct world w;
        open_with(&w, never_twice(app_of("old", 2, false)));
        w.forgetful = true;
        w.agents[0].is_up = w.agents[0].is_known = false;
        world_crash(&w);
        world_advance(&w, 200000);
        assert_int_equal(w.launched, 2);
        if (is_reinstalled) {
            w.agents[2].is_up = w.agents[2].is_known = true;
            memcpy(w.agents[2].host, w.agents[0].host, sizeof(w.agents[2].host));
            fake_host_state(&w, 2);
        } else {
            deploy(&w, app_of("old", 2, false));
        }
        world_advance(&w, 20000);
        assert_int_equal(w.launched, 3);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_verdict_and_a_willing_app_start_a_stand_in),
        cmocka_unit_test(a_change_of_the_app_applies_to_a_host_that_is_dead_already),
        cmocka_unit_test(deployments_end_without_the_dead_host),
        cmocka_unit_test(a_release_without_extra_capacity_waits_and_says_why),
        cmocka_unit_test(a_bad_release_spares_the_silent_instance_and_rolls_back),
        cmocka_unit_test(the_surplus_ends_while_a_canary_awaits_its_promotion),
        cmocka_unit_test(a_launch_that_a_dead_host_never_confirmed_is_repeated),
        cmocka_unit_test(an_unreachable_instance_without_a_stand_in_is_kept),
        cmocka_unit_test(an_app_that_drops_never_twice_gets_stand_ins),
        cmocka_unit_test(never_twice_outlasts_a_deletion_also_if_the_task_is_older),
        cmocka_unit_test(never_twice_waits_for_a_host_that_the_master_has_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
