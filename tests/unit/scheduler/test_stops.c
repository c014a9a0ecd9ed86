/* Compose services stop in reverse dependency order. /web needs /api, which needs /db. */
#include "releases_kit.h"

enum { WEB, API, DB, SERVICES, STOP_MS = 10000 };
static const char *const ids[SERVICES] = {"/web", "/api", "/db"};

enum form { COMPOSE, OLDER_COMPOSE, MARATHON };

static struct mu_app *service(enum form form, size_t i, uint32_t instances)
{
    struct mu_app *a = make_app(ids[i], instances);
    if (form != MARATHON) {
        make_service(a);
    }
    if (i != DB) {
        mu_strings_add(&a->dependencies, ids[i + 1]);
    }
    if (i != DB && form != OLDER_COMPOSE) {
        mu_app_add_depends_on(a, &(struct mu_dependency){.app_id = a->dependencies.v[0]});
    }
    return a;
}

/* `wish` has one character for each service: its instances, 'x' to delete it, or '-' to
 * leave it. `graces` has the grace period of each in seconds, or '-'. */
static void
change_within(struct world *w, enum form form, const char *wish, const char *graces)
{
    const struct mu_app *apps[SERVICES];
    const char *gone[SERVICES];
    struct mu_pairs given = {0};
    struct mu_command_request c = {.struct_size = sizeof(c),
                                   .type = MU_CMD_APPS_PUT,
                                   .apps = apps,
                                   .ids = gone,
                                   .force = true,
                                   .kill_graces = &given};
    for (size_t i = 0; i < SERVICES; i++) {
        if (graces[i] != '-') {
            mu_pairs_add(&given, ids[i], (char[]){graces[i], '0', '0', '0', '\0'});
        }
        if (wish[i] == 'x') {
            gone[c.id_count++] = ids[i];
        } else if (wish[i] != '-') {
            apps[c.app_count++] = service(form, i, (uint32_t)(wish[i] - '0'));
        }
    }
    uint64_t command = world_command(w, &c);
    world_run(w);
    assert_ok(w, command);
    mu_pairs_release(&given);
    for (size_t i = 0; i < c.app_count; i++) {
        mu_app_unref(apps[i]);
    }
}

static void change(struct world *w, enum form form, const char *wish)
{
    change_within(w, form, wish, "---");
}

static void open_project(struct world *w, enum form form)
{
    world_open(w);
    change(w, form, "111");
    world_advance(w, 30000);
    w->kill_takes_ms = STOP_MS;
    w->launched = 0;
}

static void assert_left_after(struct world *w, uint64_t ms, const char *wanted)
{
    char left[SERVICES + 1] = "";
    for (uint64_t at = 0; at < ms; at += 100) {
        world_advance(w, 100);
    }
    for (size_t i = 0; i < SERVICES; i++) {
        left[i] = (char)('0' + fake_count(w, ids[i], false, NULL));
    }
    assert_string_equal(left, wanted);
}

static void dependents_exit_first_whenever_the_leader_dies(void **state)
{
    (void)state;
    static const struct {
        enum form form;
        const char *wish, *left[SERVICES];
    } rows[] = {
        {COMPOSE, "000", {"011", "001", "000"}},
        {COMPOSE, "xxx", {"011", "001", "000"}},
        {COMPOSE, "00x", {"011", "001", "000"}},
        {COMPOSE, "x00", {"011", "001", "000"}},
        {COMPOSE, "0-0", {"011", "010", "010"}},
        {COMPOSE, "--0", {"110", "110", "110"}},
        {OLDER_COMPOSE, "000", {"011", "001", "000"}},
        {MARATHON, "xxx", {"000", "000", "000"}},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (size_t crash_at = 0; crash_at <= SERVICES; crash_at++) {
            struct world w;
            open_project(&w, rows[i].form);
            change(&w, rows[i].form, rows[i].wish);
            assert_left_after(&w, STOP_MS / 2, "111");
            for (size_t k = 0; k < SERVICES; k++) {
                if (k == crash_at) {
                    world_crash(&w);
                }
                assert_left_after(&w, STOP_MS, rows[i].left[k]);
            }
            assert_false(view_deployment(&w).found);
            assert_int_equal(w.launched, 0);
            world_close(&w);
        }
    }
}

static void a_dependent_on_a_dead_host_holds_up_no_other_service(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    for (size_t i = DB; i >= API; i--) {
        struct mu_app *a = service(COMPOSE, i, 1);
        a->never_twice = true;
        *mu_app_add_constraint(a) =
            (struct mu_constraint){.field = mu_xstrdup("hostname"),
                                   .op = MU_OP_CLUSTER,
                                   .value = mu_xstrdup(w.agents[DB - i].host)};
        (void)world_put(&w, a);
        world_advance(&w, 30000);
    }
    w.agents[1].silence = MU_HOST_IS_SILENT;
    fake_host_state(&w, 1);
    change(&w, COMPOSE, "-xx");
    assert_left_after(&w, 2000, "011");
    w.agents[1].silence |= MU_HOST_SEEMS_DEAD;
    fake_host_state(&w, 1);
    assert_left_after(&w, 2000, "010");
    world_close(&w);
}

static void the_grace_period_of_a_command_holds_whenever_the_leader_dies(void **state)
{
    (void)state;
    static const char *const left[SERVICES] = {"011", "001", "000"};
    const uint64_t grace_ms = 3000;
    for (size_t crash_at = 0; crash_at <= SERVICES; crash_at++) {
        struct world w;
        open_project(&w, COMPOSE);
        change_within(&w, COMPOSE, "000", "333");
        assert_left_after(&w, grace_ms / 2, "111");
        for (size_t k = 0; k < SERVICES; k++) {
            if (k == crash_at) {
                world_crash(&w);
            }
            assert_left_after(&w, grace_ms, left[k]);
        }
        /* The next stop has the time of the definitions again. */
        change(&w, COMPOSE, "111");
        world_advance(&w, 30000);
        change(&w, COMPOSE, "0--");
        assert_left_after(&w, STOP_MS - 1000, "111");
        world_close(&w);
    }
}

static void a_second_stop_cuts_only_its_own_apps_short(void **state)
{
    (void)state;
    static const struct {
        const char *first, *first_graces, *second, *graces, *left;
    } rows[] = {
        {"000", "---", "000", "000", "000"},
        {"000", "---", "0--", "0--", "011"},
        {"00-", "---", "000", "000", "000"},
        {"00-", "---", "000", "0-0", "010"},
        /* These replace the first deployment, and finish its work. */
        {"00-", "---", "x00", "0--", "011"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct world w;
        open_project(&w, COMPOSE);
        change_within(&w, COMPOSE, rows[i].first, rows[i].first_graces);
        assert_left_after(&w, 1000, "111");
        change_within(&w, COMPOSE, rows[i].second, rows[i].graces);
        assert_left_after(&w, 3000, rows[i].left);
        world_close(&w);
    }
}

static void a_longer_grace_period_outlasts_its_deployment_and_its_leader(void **state)
{
    (void)state;
    enum { LONG_MS = 9000 };
    for (int crashes = 0; crashes <= 1; crashes++) {
        struct world w;
        world_open(&w);
        struct mu_app *db = service(COMPOSE, DB, 1);
        db->has_kill_grace = true;
        db->kill_grace_ms = 1000;
        deploy(&w, db);
        world_advance(&w, 30000);
        w.kill_takes_ms = STOP_MS;
        change_within(&w, COMPOSE, "--0", "--9");
        change(&w, COMPOSE, "--x");
        if (crashes) {
            world_crash(&w);
        }
        assert_left_after(&w, LONG_MS - 1000, "001");
        assert_left_after(&w, 1500, "000");
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dependents_exit_first_whenever_the_leader_dies),
        cmocka_unit_test(a_dependent_on_a_dead_host_holds_up_no_other_service),
        cmocka_unit_test(the_grace_period_of_a_command_holds_whenever_the_leader_dies),
        cmocka_unit_test(a_longer_grace_period_outlasts_its_deployment_and_its_leader),
        cmocka_unit_test(a_second_stop_cuts_only_its_own_apps_short),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
