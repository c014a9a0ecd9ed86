/* Groups without apps, dry runs, and URLs for callbacks. */
#include "world.h"

/* Run the world until the command has had all its effects. Returns `command`. */
static uint64_t done(struct world *w, uint64_t command)
{
    world_run(w);
    return command;
}

static uint64_t put_groups(struct world *w, const char *group, const char *gone)
{
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APPS_PUT,
                                         .groups = &group,
                                         .group_count = group != NULL,
                                         .gone_groups = &gone,
                                         .gone_group_count = gone != NULL};
    return done(w, world_command(w, &c));
}

static void a_group_stays_until_it_is_deleted(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    assert_ok(&w, put_groups(&w, "/a/b", NULL));
    assert_int_equal(view_count(&w, MU_Q_GROUPS, NULL), 1);
    world_crash(&w);
    world_run(&w);
    assert_int_equal(view_count(&w, MU_Q_GROUPS, NULL), 1);
    assert_ok(&w, put_groups(&w, NULL, "/a"));
    /* The group /a is deleted with the groups in it. */
    assert_int_equal(view_count(&w, MU_Q_GROUPS, NULL), 0);
    assert_int_equal(world_records(&w, "groups/"), 0);
    world_close(&w);
}

static void a_group_outlives_its_last_app(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    assert_ok(&w, done(&w, world_put(&w, make_app("/team/web", 1))));
    assert_int_equal(view_count(&w, MU_Q_GROUPS, NULL), 0);
    (void)world_ids(&w, MU_CMD_APP_DELETE, "/team/web", true, false);
    world_run(&w);
    assert_int_equal(world_records(&w, "groups/team"), 1);
    /* An app may have the id of an empty group. The app then replaces the group. */
    assert_ok(&w, done(&w, world_put(&w, make_app("/team", 1))));
    assert_int_equal(view_count(&w, MU_Q_GROUPS, NULL), 0);
    world_close(&w);
}

static void a_group_below_the_id_of_an_app_is_refused(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    assert_ok(&w, done(&w, world_put(&w, make_app("/a", 1))));
    assert_refused_with(&w, put_groups(&w, "/a/b", NULL), MU_E_INVALID,
                        "Groups and Applications may not have the same identifier.");
    world_close(&w);
}

static void an_undone_deployment_leaves_no_group(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.offer_nothing = true;
    (void)world_put(&w, make_app("/new/web", 1));
    world_run(&w);
    (void)world_ids(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id, false, false);
    world_run(&w);
    assert_false(view_app(&w, "/new/web").found);
    assert_int_equal(view_count(&w, MU_Q_GROUPS, NULL), 0);
    world_close(&w);
}

static void a_dry_run_changes_nothing(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    const struct mu_app *app = make_app("/a", 1);
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = &app,
                                         .app_count = 1,
                                         .dry_run = true};
    uint64_t durable = w.durable;
    uint64_t command = world_command(&w, &c);
    world_run(&w);
    assert_ok(&w, command);
    assert_int_equal(world_reply(&w, command)->steps, 2);
    assert_false(view_app(&w, "/a").found);
    assert_int_equal(w.durable, durable);
    mu_app_unref(app);
    world_close(&w);
}

static void callbacks_survive_a_failover_and_their_number_is_limited(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    const char *url = "http://127.0.0.1:9/events?x=1";
    assert_ok(&w, done(&w, world_ids(&w, MU_CMD_CALLBACK_ADD, url, false, false)));
    assert_ok(&w, done(&w, world_ids(&w, MU_CMD_CALLBACK_ADD, url, false, false)));
    world_crash(&w);
    world_run(&w);
    assert_int_equal(view_count(&w, MU_Q_CALLBACKS, NULL), 1);
    for (int i = 1; i < 100; i++) {
        char other[64];
        (void)snprintf(other, sizeof(other), "http://127.0.0.1:9/%d", i);
        assert_ok(&w, done(&w, world_ids(&w, MU_CMD_CALLBACK_ADD, other, false, false)));
    }
    assert_refused_with(
        &w, done(&w, world_ids(&w, MU_CMD_CALLBACK_ADD, "http://x", false, false)),
        MU_E_LIMIT,
        "the limit of 100 callbacks is reached; remove one before you add another");
    assert_ok(&w, done(&w, world_ids(&w, MU_CMD_CALLBACK_REMOVE, url, false, false)));
    assert_int_equal(view_count(&w, MU_Q_CALLBACKS, NULL), 99);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_group_stays_until_it_is_deleted),
        cmocka_unit_test(a_group_outlives_its_last_app),
        cmocka_unit_test(a_group_below_the_id_of_an_app_is_refused),
        cmocka_unit_test(an_undone_deployment_leaves_no_group),
        cmocka_unit_test(a_dry_run_changes_nothing),
        cmocka_unit_test(callbacks_survive_a_failover_and_their_number_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
