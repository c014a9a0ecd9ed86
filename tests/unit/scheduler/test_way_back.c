/* The versions that stay for a rollback, what a rollback keeps, and the version that the
 * runs of jobs get. */
#include "apps/job_view.h"
#include "apps/rollback/protection.h"
#include "releases_kit.h"

static struct mu_app *plain(const char *cmd, uint32_t instances)
{
    struct mu_app *a = make_app("/a", instances);
    set_text(&a->cmd, cmd);
    return a;
}

static void force(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put_forced(w, a);
    world_run(w);
    assert_ok(w, c);
}

static void finish(struct world *w, struct mu_app *a)
{
    force(w, a);
    world_advance(w, 20000);
    clear_log(w);
}

static void open_with_limit(struct world *w, uint32_t max_versions)
{
    open_with_old(w);
    w->cfg.max_versions = max_versions;
    world_crash(w);
    world_run(w);
}

static void put_version(void *arg, const void *row)
{
    const struct mu_app_row *r = row;
    static const char letters[] = "?rsfc";
    (void)mu_buf_printf(arg, "%u%c ", r->number, letters[r->release]);
}

/* Each version has its number and the first letter of its result. The next leader must
 * find the same. */
static void assert_kept(struct world *w, const char *expected)
{
    for (unsigned leader = 0; leader < 2; leader++) {
        MU_AUTO_BUF(text, 1024);
        (void)scheduler_query(w->s, &w->now, MU_Q_APP_VERSIONS, "/a", put_version, &text);
        assert_string_equal(mu_buf_str(&text), expected);
        world_crash(w);
        world_run(w);
    }
}

static void scalings_and_restarts_go_first(void **state)
{
    (void)state;
    for (int restarts = 0; restarts < 2; restarts++) {
        struct world w;
        open_with_limit(&w, 6);
        finish(&w, plain("two", 1));
        finish(&w, plain("three", 1));
        for (uint32_t i = 0; i < 20; i++) {
            if (restarts) {
                (void)world_ids(&w, MU_CMD_APP_RESTART, "/a", false, false);
                world_run(&w);
                world_advance(&w, 20000);
            } else {
                finish(&w, plain("three", i % 2));
            }
        }
        assert_kept(&w, "23s 22s 21s 3s 2s 1s ");
        world_close(&w);
    }
}

static void a_version_before_a_gap_keeps_its_result(void **state)
{
    (void)state;
    struct world w;
    open_with_limit(&w, 5);
    w.offer_nothing = true;
    for (uint32_t i = 0; i < 10; i++) {
        force(&w, plain("stuck", 3 + i));
    }
    assert_kept(&w, "11r 10c 9c 2c 1s ");
    world_close(&w);
}

static void scalings_that_tasks_hold_do_not_count(void **state)
{
    (void)state;
    struct world w;
    open_with_limit(&w, 6);
    finish(&w, plain("two", 1));
    for (uint32_t i = 1; i <= 7; i++) {
        finish(&w, plain("three", i));
    }
    assert_kept(&w, "9s 8s 7s 6s 5s 4s 3s 2s 1s ");
    world_close(&w);
}

static void failed_releases_leave_the_way_back(void **state)
{
    (void)state;
    struct world w;
    open_with_limit(&w, 5);
    finish(&w, plain("two", 3));
    for (int i = 0; i < 5; i++) {
        deploy(&w, version("/a", "bad", 1));
        end_one(&w, "bad", MU_TASK_FAILED);
        world_advance(&w, 20000);
    }
    assert_kept(&w, "12s 11f 10s 2s 1s ");
    world_close(&w);
}

/* ---- protection ---- */

static struct mu_app *published(struct mu_app *a, bool is_local)
{
    (void)mu_app_add_port(a);
    mu_app_add_exposed(a)->public_port = 81;
    if (is_local) {
        mu_strings_add(&a->loopback_ports, "81/tcp");
    }
    return a;
}

static void describe(void *arg, const void *row)
{
    const struct mu_app *a = ((const struct mu_app_row *)row)->app;
    (void)mu_buf_printf(arg, "%s%s", a->cmd,
                        a->loopback_ports.count > 0 ? ", local" : "");
}

static void assert_view(struct world *w, uint32_t type, const char *key, const char *want)
{
    MU_AUTO_BUF(text, 1024);
    assert_int_equal(scheduler_query(w->s, &w->now, type, key, describe, &text), 1);
    assert_string_equal(mu_buf_str(&text), want);
}

static void only_marathons_undo_takes_a_protection_back(void **state)
{
    (void)state;
    /* Without an id, the release fails. */
    static const char *const by_ids[] = {"old, local", "old", "old, local"};
    for (size_t id_count = 0; id_count < COUNT_OF(by_ids); id_count++) {
        struct world w;
        world_open(&w);
        finish(&w, published(plain("old", 3), false));
        deploy(&w, published(version("/a", "new", 1), true));
        world_crash(&w);
        world_run(&w);
        if (id_count == 0) {
            end_one(&w, "new", MU_TASK_FAILED);
        } else {
            mu_auto_free char *id = mu_xstrdup(view_deployment(&w).id);
            const char *ids[] = {id, PLUG_UNDO_PROTECTED};
            const struct mu_command_request stop = {.struct_size = sizeof(stop),
                                                    .type = MU_CMD_DEPLOYMENT_STOP,
                                                    .ids = ids,
                                                    .id_count = id_count};
            (void)world_command(&w, &stop);
            world_run(&w);
        }
        assert_view(&w, MU_Q_APPS, "/a", by_ids[id_count]);
        world_close(&w);
    }
}

static struct mu_app *service_open_to(const char *group)
{
    struct mu_app *a = plain("x", 1);
    mu_pairs_add(&a->labels, "MUSTER_PORT_VARIABLES", "false");
    a->is_private = true;
    a->has_reachable_from = group != NULL;
    if (group != NULL) {
        mu_strings_add(&a->reachable_from, group);
    }
    return a;
}

static void a_rollback_neither_opens_a_service_nor_drops_its_list(void **state)
{
    (void)state;
    enum { LIST_REMOVED, LIST_ADDED, LIST_REPLACED };
    for (int change = LIST_REMOVED; change <= LIST_REPLACED; change++) {
        bool has_list = change == LIST_ADDED;
        struct mu_app *present = service_open_to(has_list ? "/blog" : NULL);
        struct mu_app *old = service_open_to(has_list ? NULL : "/blog");
        if (change == LIST_REPLACED) {
            mu_strings_add(&present->shared_networks, "/networks/blog");
        }
        const struct mu_app *next = plug_protected_version(old, present, NULL, NULL);
        assert_int_equal(next->has_reachable_from, change != LIST_REMOVED);
        assert_int_equal(next->reachable_from.count, change != LIST_REMOVED);
        mu_app_unref(next);
        mu_app_unref(old);
        mu_app_unref(present);
    }
}

/* ---- the last good version ---- */

#define assert_good(w, cmd) assert_view(w, MU_Q_APP_VERSIONS, PLUG_VERSION_GOOD "/a", cmd)

static void stop_with_force(struct world *w)
{
    (void)world_ids(w, MU_CMD_DEPLOYMENT_STOP, view_deployment(w).id, true, false);
    world_run(w);
}

static void a_version_is_good_when_its_release_has_succeeded(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    finish(&w, by_hand(version("/a", "new", 1)));
    assert_good(&w, "old");
    (void)world_ids(&w, MU_CMD_DEPLOYMENT_PROMOTE, view_deployment(&w).id, false, false);
    world_run(&w);
    world_advance(&w, 20000);
    assert_good(&w, "new");
    deploy(&w, pausing(version("/a", "bad", 1)));
    end_one(&w, "bad", MU_TASK_FAILED);
    world_crash(&w);
    world_run(&w);
    assert_good(&w, "new");
    stop_with_force(&w);
    assert_good(&w, "new");
    finish(&w, plain("bad", 0));
    assert_good(&w, "new");
    w.offer_nothing = true;
    force(&w, plain("without a release", 3));
    assert_good(&w, "new");
    world_close(&w);
}

static void a_first_version_and_a_stopped_one_that_serves_count_as_good(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.offer_nothing = true;
    deploy(&w, version("/a", "first", 0));
    assert_good(&w, "first");
    world_close(&w);
    open_with_old(&w);
    deploy(&w, version("/a", "serves", 0));
    world_advance(&w, 3000);
    assert_good(&w, "old");
    stop_with_force(&w);
    assert_good(&w, "serves");
    w.offer_nothing = true;
    force(&w, plain("serves", 5));
    assert_good(&w, "serves");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(scalings_and_restarts_go_first),
        cmocka_unit_test(a_version_before_a_gap_keeps_its_result),
        cmocka_unit_test(scalings_that_tasks_hold_do_not_count),
        cmocka_unit_test(failed_releases_leave_the_way_back),
        cmocka_unit_test(only_marathons_undo_takes_a_protection_back),
        cmocka_unit_test(a_rollback_neither_opens_a_service_nor_drops_its_list),
        cmocka_unit_test(a_version_is_good_when_its_release_has_succeeded),
        cmocka_unit_test(a_first_version_and_a_stopped_one_that_serves_count_as_good),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
