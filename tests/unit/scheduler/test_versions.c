/* Older versions that users add to an app, so that the app can be rolled back to these
 * versions. */
#include "world.h"

static int64_t present(struct world *w)
{
    return view_app(w, "/a").version_ms;
}

/* Add versions of /a, which are ages[i] ms older than the current version. `name` is the
 * app id in the definitions. */
static uint64_t add(struct world *w, const char *name, const int64_t *ages, size_t count)
{
    const struct mu_app *apps[8];
    const char *id = "/a";
    for (size_t i = 0; i < count; i++) {
        struct mu_app *app = make_app(name, 3);
        app->version_ms = present(w) - ages[i];
        apps[i] = app;
    }
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APP_VERSIONS_ADD,
                                         .apps = apps,
                                         .app_count = count,
                                         .ids = &id,
                                         .id_count = 1};
    uint64_t token = world_command(w, &c);
    for (size_t i = 0; i < count; i++) {
        mu_app_unref(apps[i]);
    }
    world_run(w);
    return token;
}

struct seen {
    int64_t present;
    int64_t ages[8];
    size_t count;
};

static void on_version(void *arg, const void *row)
{
    struct seen *s = arg;
    assert_true(s->count < COUNT_OF(s->ages));
    s->ages[s->count++] = s->present - ((const struct mu_app_row *)row)->app->version_ms;
}

/* The ages of the versions of /a, newest first. */
static void assert_ages(struct world *w, const int64_t *ages, size_t count)
{
    struct seen s = {.present = present(w)};
    (void)scheduler_query(w->s, &w->now, MU_Q_APP_VERSIONS, "/a", on_version, &s);
    assert_int_equal(s.count, count);
    assert_memory_equal(s.ages, ages, count * sizeof(*ages));
    assert_int_equal(world_records(w, "versions/a/"), count);
}

static void put_release(void *arg, const void *row)
{
    static const char *const names[] = {"?", "running", "succeeded", "failed",
                                        "cancelled"};
    const struct mu_app_row *r = row;
    (void)mu_buf_printf(arg, "%u %s, ", r->number, names[r->release]);
}

/* The numbers and results of the versions of /a, newest first. The next leader must find
 * the same. */
static void assert_releases(struct world *w, const char *expected)
{
    for (unsigned leader = 0; leader < 2; leader++) {
        MU_AUTO_BUF(text, 1024);
        if (leader > 0) {
            world_crash(w);
            world_run(w);
        }
        (void)scheduler_query(w->s, &w->now, MU_Q_APP_VERSIONS, "/a", put_release, &text);
        assert_string_equal(mu_buf_str(&text), expected);
    }
}

static void deploy(struct world *w, const char *cmd)
{
    struct mu_app *app = make_app("/a", 1);
    mu_text_set(&app->cmd, cmd);
    uint64_t c = world_put_forced(w, app);
    world_settle(w);
    world_settle(w);
    assert_ok(w, c);
}

static void numbers_and_results_survive_a_failover(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    w.cfg.max_versions = 4;
    scheduler_destroy(w.s);
    w.s = scheduler_create(&w.cfg);
    world_start(&w);
    world_connect(&w);
    deploy(&w, "one");
    assert_releases(&w, "1 succeeded, ");
    assert_ok(&w, add(&w, "/a", (const int64_t[]){1000}, 1));
    assert_releases(&w, "2 succeeded, 1 ?, ");
    w.run_state = 'f';
    deploy(&w, "crashes");
    assert_releases(&w, "3 running, 2 succeeded, 1 ?, ");
    w.run_state = 0;
    w.offer_nothing = true;
    deploy(&w, "waits");
    assert_releases(&w, "4 running, 3 failed, 2 succeeded, 1 ?, ");
    (void)world_ids(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id, true, false);
    world_run(&w);
    assert_releases(&w, "4 cancelled, 3 failed, 2 succeeded, 1 ?, ");
    /* The same definition is deployed again. */
    w.offer_nothing = false;
    deploy(&w, "waits");
    assert_releases(&w, "4 succeeded, 3 failed, 2 succeeded, ");
    deploy(&w, "five");
    assert_releases(&w, "5 succeeded, 4 succeeded, 3 failed, 2 succeeded, ");
    /* An older master has written all versions but the fourth. */
    mu_omap_foreach (e, &w.records) {
        struct scheduler_record *r = e->value;
        if (r->kind == SCHED_REC_VERSION && r->note.number != 4) {
            r->note = (struct scheduler_version_note){0};
        }
    }
    world_crash(&w);
    world_run(&w);
    assert_releases(&w, "5 succeeded, 4 ?, 3 failed, 2 ?, ");
    world_close(&w);
}

static void older_versions_are_stored_without_a_deployment(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, make_app("/a", 1));
    world_settle(&w);
    int64_t version = present(&w);
    size_t launched = w.launched;
    clear_log(&w);
    uint64_t c = add(&w, "/a", (const int64_t[]){1000, 3000, 2000}, 3);
    assert_ok(&w, c);
    assert_int_equal(world_reply(&w, c)->apps, 3);
    assert_string_equal(world_reply(&w, c)->deployment_id, "");
    assert_ages(&w, (const int64_t[]){0, 1000, 2000, 3000}, 4);
    world_settle(&w);
    assert_string_equal(mu_buf_str(&w.log), "");
    assert_int_equal(w.launched, launched);
    assert_int_equal(present(&w), version);
    assert_int_equal(view_app(&w, "/a").instances, 1);
    /* The next leader also has the added versions. */
    world_crash(&w);
    world_run(&w);
    assert_int_equal(present(&w), version);
    assert_ages(&w, (const int64_t[]){0, 1000, 2000, 3000}, 4);
    /* The versions are deleted with the app. */
    c = world_ids(&w, MU_CMD_APP_DELETE, "/a", true, false);
    world_settle(&w);
    world_settle(&w);
    assert_ok(&w, c);
    assert_int_equal(world_records(&w, "versions/"), 0);
    world_close(&w);
}

static void nothing_is_stored_if_one_version_is_refused(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        int64_t ages[3]; /* the first age is always valid */
        int status;
    } cases[] = {
        {"/a", {5000, 0, 4000}, MU_E_INVALID},    /* age 0 is the current version */
        {"/a", {5000, -1, 4000}, MU_E_INVALID},   /* age -1 is a newer version */
        {"/a", {5000, 4000, 4000}, MU_E_INVALID}, /* age 4000 appears twice */
        {"/a", {5000, 1000, 4000}, MU_E_EXISTS},  /* age 1000 is already stored */
        {"/b", {5000, 3000, 4000}, MU_E_INVALID}, /* versions of another app */
        {"/a", {5000, INT64_C(1) << 50, 4000}, MU_E_INVALID},
    };
    struct world w;
    world_open(&w);
    assert_int_equal(world_reply(&w, add(&w, "/a", (const int64_t[]){-1000}, 1))->status,
                     MU_E_NOT_FOUND);
    world_put(&w, make_app("/a", 1));
    world_settle(&w);
    assert_ok(&w, add(&w, "/a", (const int64_t[]){1000}, 1));
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        uint64_t c = add(&w, cases[i].name, cases[i].ages, 3);
        assert_int_equal(world_reply(&w, c)->status, cases[i].status);
        assert_ages(&w, (const int64_t[]){0, 1000}, 2);
    }
    /* The registry refuses the change. */
    w.fail_commits = 1;
    assert_int_equal(world_reply(&w, add(&w, "/a", (const int64_t[]){2000}, 1))->status,
                     MU_E_UNAVAILABLE);
    assert_ages(&w, (const int64_t[]){0, 1000}, 2);
    world_close(&w);
}

static void only_the_newest_added_versions_are_stored_up_to_max_versions(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    w.cfg.max_versions = 4;
    scheduler_destroy(w.s);
    w.s = scheduler_create(&w.cfg);
    world_start(&w);
    world_connect(&w);
    world_put(&w, make_app("/a", 1));
    world_settle(&w);
    assert_ok(&w, add(&w, "/a", (const int64_t[]){9000}, 1));
    uint64_t c = add(&w, "/a", (const int64_t[]){3000, 1000, 2000}, 3);
    assert_ok(&w, c);
    assert_int_equal(world_reply(&w, c)->apps, 2);
    assert_ages(&w, (const int64_t[]){0, 1000, 2000, 9000}, 4);
    /* The app has max_versions versions, so no more are added. */
    c = add(&w, "/a", (const int64_t[]){500}, 1);
    assert_ok(&w, c);
    assert_int_equal(world_reply(&w, c)->apps, 0);
    /* A change of the app removes the oldest version that only repeats another. */
    int64_t before = present(&w);
    world_put(&w, make_app("/a", 2));
    world_settle(&w);
    int64_t age = present(&w) - before;
    assert_ages(&w, (const int64_t[]){0, age, age + 1000, age + 9000}, 4);
    world_close(&w);
}

static struct mu_app *claimant(const char *id, uint16_t public_port)
{
    struct mu_app *app = make_app(id, 1);
    app->backoff_ms = app->max_launch_delay_ms = 3600000;
    mu_app_add_exposed(app)->public_port = public_port;
    return app;
}

static void a_new_claim_keeps_the_launch_delay_and_survives_a_failover(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    uint64_t c = world_put(&w, claimant("/a", 80));
    world_settle(&w);
    assert_ok(&w, c);
    size_t launched = w.launched;
    int64_t version_ms = present(&w);
    c = world_put_forced(&w, claimant("/a", 81));
    world_settle(&w);
    assert_ok(&w, c);
    assert_true(present(&w) > version_ms);
    assert_int_equal(w.launched, launched);
    world_crash(&w);
    world_run(&w);
    assert_refused_with(
        &w, world_put(&w, claimant("/b", 81)), MU_E_INVALID,
        "/a and /b both claim the public port 81. Change the 'expose' of one of them.");
    c = world_put(&w, claimant("/b", 80));
    world_run(&w);
    assert_ok(&w, c);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_claim_keeps_the_launch_delay_and_survives_a_failover),
        cmocka_unit_test(numbers_and_results_survive_a_failover),
        cmocka_unit_test(older_versions_are_stored_without_a_deployment),
        cmocka_unit_test(nothing_is_stored_if_one_version_is_refused),
        cmocka_unit_test(only_the_newest_added_versions_are_stored_up_to_max_versions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
