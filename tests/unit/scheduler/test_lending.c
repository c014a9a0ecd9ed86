/* Releases add and drop volumes, and apps hold and borrow them (single.h, holders.h and
 * lending.h in plugins/framework/apps/machine/homes). */
#include "residents_kit.h"

#include "machine/homes/fit.h"

/* Give the app one volume for each letter of `paths`. */
static struct mu_app *with(struct mu_app *a, const char *paths, int64_t size_mb)
{
    mu_app_clear_disks(a);
    for (const char *p = paths; *p != '\0'; p++) {
        struct mu_persistent_volume *v = mu_app_add_disk(a);
        v->container_path = mu_xstrndup(p, 1);
        v->disk = MU_DISK_ROOT;
        v->size_milli = size_mb * 1000;
    }
    a->upgrade = (struct mu_upgrade_strategy){0};
    a->unreachable.disabled = true;
    return a;
}

static struct mu_app *db(const char *paths)
{
    return with(make_app("/db", 1), paths, 10);
}

static struct mu_app *holder(const char *id, const char *paths)
{
    struct mu_app *a = with(make_app(id, 1), paths, 10);
    mu_app_clear_ports(a);
    a->cpus_milli = a->mem_milli = a->disk_milli = 0;
    a->holds_only = true;
    return a;
}

static struct mu_app *borrow(struct mu_app *a, const char *what)
{
    mu_pairs_add(&a->borrows, what + 1, what);
    return a;
}

static struct mu_app *on(struct world *w, size_t agent, struct mu_app *a)
{
    struct mu_constraint *c = mu_app_add_constraint(a);
    c->field = mu_xstrdup("hostname");
    c->op = MU_OP_IS;
    c->value = mu_xstrdup(w->agents[agent].host);
    return a;
}

static uint64_t put(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put_forced(w, a);
    world_run(w);
    world_advance(w, 10000);
    return c;
}

static void deploy(struct world *w, struct mu_app *a)
{
    assert_ok(w, put(w, a));
    assert_false(view_deployment(w).found);
}

/* The names of the volumes that the task of /db mounts, in the order of the alphabet. */
static void assert_mounts(struct world *w, const char *paths)
{
    assert_int_equal(fake_count(w, "/db", true, NULL), 1);
    const struct mu_resources *r = &fake_task(w, fake_nth(w, "/db", 0))->info->resources;
    char got[8] = "", name[] = "?";
    size_t n = 0;
    for (name[0] = 'a'; name[0] <= 'c'; name[0]++) {
        if (home_find_volume(r, name) != NULL) {
            got[n++] = name[0];
        }
    }
    assert_string_equal(got, paths);
}

struct volume_search {
    const char *path;
    char id[256];
};

static void take_volume(void *arg, const void *row)
{
    struct volume_search *v = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        if (strcmp(h->volumes[i].container_path, v->path) == 0) {
            (void)snprintf(v->id, sizeof(v->id), "%s", h->volumes[i].persistence_id);
        }
    }
}

static void take_home(void *arg, const void *row)
{
    struct volume_search *v = arg;
    (void)snprintf(v->id, sizeof(v->id), "%s", ((const struct mu_home_row *)row)->id);
}

/* path NULL: the whole instance. */
static uint64_t delete_volume(struct world *w, const char *app, const char *path)
{
    struct volume_search v = {path, ""};
    (void)scheduler_query(w->s, &w->now, MU_Q_HOMES, app,
                          path != NULL ? take_volume : take_home, &v);
    const char *id = v.id;
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = &id,
                                            .id_count = 1,
                                            .wipe = true};
    uint64_t c = world_command(w, &kill);
    world_run(w);
    world_advance(w, 10000);
    return c;
}

static int64_t reserved(struct world *w, const char *name)
{
    int64_t sum = 0;
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        for (size_t k = 0; k < w->agents[i].total.count; k++) {
            const struct mu_resource *r = &w->agents[i].total.v[k];
            sum += reservation_is_dynamic(r->role) && strcmp(r->name, name) == 0
                       ? r->scalar_milli
                       : 0;
        }
    }
    return sum;
}

static size_t agent_of_app(struct world *w, const char *id)
{
    return fake_task(w, fake_nth(w, id, 0))->agent;
}

static void assert_waits(struct world *w, const char *id, const char *words)
{
    struct queue_view q = view_queue(w, id);
    if (strstr(q.waiting_for, words) == NULL) {
        fail_msg("'%s' lacks '%s'", q.waiting_for, words);
    }
}

static void
assert_refused(struct world *w, uint64_t command, int status, const char *words)
{
    assert_int_equal(world_reply(w, command)->status, status);
    assert_non_null(strstr(world_reply(w, command)->text, words));
}

/* ---- single volumes ---- */

static void releases_add_and_drop_volumes_despite_a_crash_at_any_commit(void **state)
{
    (void)state;
    static const struct {
        const char *paths;
        size_t volumes;
    } steps[] = {{"", 0}, {"a", 1}, {"ab", 2}, {"b", 2}, {"", 2}, {"ac", 3}, {"abc", 3}};
    for (uint64_t crash = 0; crash < 8; crash++) {
        struct world w;
        world_open(&w);
        for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
            w.crash_at = crash > 0 ? w.durable + crash : 0;
            (void)put(&w, db(steps[i].paths));
            w.crash_at = 0;
            world_advance(&w, 5 * MINUTE_MS);
            assert_false(view_deployment(&w).found);
            assert_mounts(&w, steps[i].paths);
            assert_int_equal(count_volumes(&w), steps[i].volumes);
            assert_int_equal(reserved(&w, "disk"), steps[i].volumes * 10000);
            assert_int_equal(reserved(&w, "cpus") > 0, steps[i].paths[0] != '\0');
            assert_true(w.suppressed);
        }
        assert_int_equal(w.volumes_destroyed + w.volumes_kept, 0);
        world_close(&w);
    }
}

static void without_room_for_a_new_volume_the_old_instance_stays(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, db("ab"));
    deploy(&w, db("a"));
    size_t kills = w.kills;
    struct mu_app *a = db("ac");
    a->disks[1].size_milli = INT64_C(100000000000);
    assert_ok(&w, put(&w, a));
    assert_non_null(strstr(view_deployment(&w).waiting_for, "the new volume 'c' needs"));
    assert_int_equal(w.kills, kills);
    deploy(&w, db("ac"));
    assert_mounts(&w, "ac");
    world_close(&w);
}

static void only_a_dropped_volume_is_deleted_alone(void **state)
{
    (void)state;
    for (uint64_t crash = 0; crash < 4; crash++) {
        struct world w;
        world_open(&w);
        deploy(&w, db("ab"));
        assert_refused(&w, delete_volume(&w, "/db", "b"), MU_E_CONFLICT,
                       "may still need");
        deploy(&w, db("a"));
        /* The first commit only confirms the leadership. */
        w.crash_at = crash > 0 ? w.durable + 1 + crash : 0;
        assert_ok(&w, delete_volume(&w, "/db", "b"));
        w.crash_at = 0;
        world_advance(&w, 5 * MINUTE_MS);
        assert_int_equal(reserved(&w, "disk"), 10000);
        assert_true(w.suppressed);
        deploy(&w, db("ab"));
        world_crash(&w);
        deploy(&w, db(""));
        assert_int_equal(w.volumes_destroyed, 1);
        assert_ok(&w, delete_volume(&w, "/db", "a"));
        assert_ok(&w, delete_volume(&w, "/db", "b"));
        assert_false(has_reservations(&w));
        world_close(&w);
    }
}

static void a_name_is_not_free_while_its_volume_is_being_deleted(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, db("ab"));
    deploy(&w, db("a"));
    w.offer_nothing = true;
    assert_ok(&w, delete_volume(&w, "/db", "b"));
    assert_refused(&w, put(&w, db("ab")), MU_E_INVALID, "still being deleted");
    world_close(&w);
}

static void a_lost_registry_gets_the_dropped_volumes_back(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, db("ab"));
    deploy(&w, db("a"));
    deploy(&w, holder("/h", "a"));
    deploy(&w, borrow(make_app("/web", 1), "/h a"));
    size_t launched = w.launched;
    world_copy_records(&w.records, NULL);
    world_crash(&w);
    world_advance(&w, 10000);
    (void)put(&w, db("a"));
    (void)put(&w, holder("/h", "a"));
    (void)put(&w, borrow(make_app("/web", 1), "/h a"));
    world_advance(&w, 15 * MINUTE_MS);
    assert_false(view_deployment(&w).found);
    assert_int_equal(w.launched, launched);
    assert_int_equal(count_volumes(&w), 3);
    assert_ok(&w, delete_volume(&w, "/db", "b"));
    assert_int_equal(count_volumes(&w), 2);
    world_close(&w);
}

/* ---- holders and borrowers ---- */

static void a_holder_gets_one_home_despite_a_crash_at_any_commit(void **state)
{
    (void)state;
    for (uint64_t crash = 1; crash < 7; crash++) {
        struct world w;
        world_open(&w);
        w.crash_at = w.durable + crash;
        (void)put(&w, holder("/h", "a"));
        w.crash_at = 0;
        world_advance(&w, 5 * MINUTE_MS);
        assert_int_equal(w.launched, 0);
        deploy(&w, borrow(make_app("/web", 2), "/h a"));
        w.crash_at = w.durable + crash;
        (void)put(&w, with(holder("/h", ""), "ab", 20));
        w.crash_at = 0;
        world_advance(&w, 5 * MINUTE_MS);
        assert_false(view_deployment(&w).found);
        assert_int_equal(count_volumes(&w), 2);
        assert_int_equal(reserved(&w, "disk"), 40000);
        assert_int_equal(reserved(&w, "cpus") + (int64_t)w.kills, 0);
        assert_true(w.suppressed);
        world_close(&w);
    }
}

/* The first agent registers again without this volume, which the master has offered. */
static void lose_volume(struct world *w, const char *path)
{
    struct mu_resources *total = &w->agents[0].total, one = {0};
    const struct mu_resource *r = home_find_volume(total, path);
    assert_int_equal(
        mu_resources_add_scalar(&one, "disk", r->role, r->scalar_milli, NULL), 0);
    assert_int_equal(mu_resources_subtract(total, &one, NULL), 0);
    mu_resources_release(&one);
    fake_report(w, 0);
    world_advance(w, MINUTE_MS);
}

static void a_holder_creates_only_an_added_volume_again(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, on(&w, 0, holder("/h", "a")));
    deploy(&w, on(&w, 0, holder("/h", "ab")));
    lose_volume(&w, "b");
    assert_int_equal(count_volumes(&w), 2);
    lose_volume(&w, "a");
    lose_volume(&w, "b");
    assert_ok(&w, put(&w, borrow(make_app("/web", 1), "/h a")));
    assert_waits(&w, "/h", "waits for a decision");
    assert_waits(&w, "/web", "does not have its volumes any more");
    assert_ok(&w, delete_volume(&w, "/h", NULL));
    assert_int_equal(fake_count(&w, "/web", true, NULL), 1);
    world_close(&w);
}

static void borrowers_and_their_homes_go_to_the_lender(void **state)
{
    (void)state;
    for (size_t agent = 0; agent < 2; agent++) {
        struct world w;
        world_open(&w);
        deploy(&w, on(&w, agent, holder("/h", "a")));
        deploy(&w, borrow(db("b"), "/h a"));
        deploy(&w, borrow(borrow(make_app("/web", 3), "/h a"), "/db b"));
        assert_int_equal(agent_of_app(&w, "/db"), agent);
        for (size_t i = 0; i < 3; i++) {
            const struct fake_task *t = fake_task(&w, fake_nth(&w, "/web", i));
            assert_int_equal(t->agent, agent);
            assert_non_null(
                strstr(mu_pairs_get(&t->info->borrowed_volumes, "db b"), "db#b#"));
        }
        world_close(&w);
    }
}

static void a_new_holder_goes_to_the_data_of_its_borrower(void **state)
{
    (void)state;
    for (size_t agent = 0; agent < 2; agent++) {
        struct world w;
        world_open(&w);
        deploy(&w, on(&w, agent, db("b")));
        struct mu_app *apps[] = {borrow(db("b"), "/h a"), holder("/h", "a")};
        const struct mu_command_request both = {.struct_size = sizeof(both),
                                                .type = MU_CMD_APPS_PUT,
                                                .apps =
                                                    (const struct mu_app *const *)apps,
                                                .app_count = 2};
        uint64_t c = world_command(&w, &both);
        world_advance(&w, 10000);
        assert_ok(&w, c);
        assert_false(view_deployment(&w).found);
        assert_int_equal(agent_of_app(&w, "/db"), agent);
        mu_app_unref(apps[0]);
        mu_app_unref(apps[1]);
        world_close(&w);
    }
}

static void changes_that_would_break_a_loan_are_refused(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, on(&w, 0, holder("/h", "a")));
    deploy(&w, on(&w, 1, db("ab")));
    deploy(&w, with(make_app("/two", 2), "a", 10));
    deploy(&w, borrow(make_app("/web", 1), "/db a"));
    const struct {
        struct mu_app *app;
        const char *why;
    } cases[] = {
        {borrow(make_app("/x", 1), "/none a"), "does not exist"},
        {borrow(make_app("/x", 1), "/h b"), "no such persistent volume"},
        {borrow(make_app("/x", 1), "/two a"), "more than one instance"},
        {borrow(borrow(make_app("/x", 1), "/h a"), "/db a"), "on one host"},
        {borrow(db("ab"), "/h a"), "on one host"},
        {borrow(db("ab"), "/db b"), "the same app"},
        {db("b"), "cannot be dropped"},
        {with(make_app("/db", 2), "ab", 10), "more than one instance"},
        {holder("/db", "ab"), "cannot change"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        assert_refused(&w, put(&w, cases[i].app), MU_E_INVALID, cases[i].why);
    }
    assert_refused(&w, delete_volume(&w, "/db", NULL), MU_E_CONFLICT, "/web uses");
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", true, false);
    world_run(&w);
    assert_refused(&w, c, MU_E_INVALID, "/web uses");
    /* A user can still return to the version that borrows. */
    w.offer_nothing = true;
    assert_ok(&w, put(&w, make_app("/web", 1)));
    assert_refused(&w, delete_volume(&w, "/db", NULL), MU_E_CONFLICT, "/web uses");
    assert_int_equal(w.volumes_destroyed + w.volumes_kept, 0);
    world_close(&w);
}

static void a_borrower_says_what_it_waits_for(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, on(&w, 0, with(make_app("/db", 0), "a", 10)));
    assert_ok(&w, put(&w, borrow(make_app("/web", 1), "/db a")));
    assert_waits(&w, "/web", "until it is scaled to 1");
    deploy(&w, on(&w, 0, db("a")));
    assert_ok(&w, put(&w, on(&w, 1, borrow(make_app("/far", 1), "/db a"))));
    assert_waits(&w, "/far", "which has the volumes of /db: h0 does not meet");

    const char *task = fake_nth(&w, "/web", 0);
    size_t launched = w.launched;
    fake_drain(&w, 0);
    world_advance(&w, 10 * MINUTE_MS);
    assert_non_null(
        strstr(view_task(&w, task).waiting_for, "shared volumes on this host"));
    fake_unreachable(&w, 0);
    world_advance(&w, 60 * MINUTE_MS);
    assert_waits(&w, "/web", "which has the volumes of /db: there is no offer");
    assert_int_equal(w.launched, launched);
    fake_reachable(&w, 0);
    fake_reactivate(&w, 0);
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/web", true, NULL), 1);
    world_close(&w);
}

static void a_borrower_names_the_obstacle_of_its_lender(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *lender = on(&w, 0, holder("/volumes", "a"));
    set_text(&lender->constraints[0].value, "nowhere");
    assert_ok(&w, put(&w, lender));
    assert_ok(&w, put(&w, borrow(make_app("/web", 1), "/volumes a")));
    assert_waits(&w, "/web", "no host takes /volumes: ");
    assert_waits(&w, "/web", "nowhere");
    world_close(&w);
}

/* ---- a database under a new name ---- */

static void assert_one_database(struct world *w)
{
    assert_true(fake_count(w, "/db", false, NULL) + fake_count(w, "/pg", false, NULL) +
                    fake_count(w, "/new", false, NULL) <=
                1);
}

static struct mu_app *successor(const char *id)
{
    struct mu_app *a = borrow(make_app(id, 1), "/db a");
    a->upgrade = (struct mu_upgrade_strategy){0};
    a->unreachable.disabled = true;
    a->release = (struct mu_release_policy){
        .is_set = true, .watch_ms = MINUTE_MS, .deadline_ms = 2 * MINUTE_MS};
    mu_strings_add(&a->dependencies, "/db");
    return a;
}

/* Without `gone`, /db stops. Otherwise that app is deleted. */
static void rename_to(struct world *w, const char *id, const char *gone)
{
    struct mu_app *apps[] = {successor(id), db("a")};
    apps[1]->instances = 0;
    const struct mu_command_request all = {.struct_size = sizeof(all),
                                           .type = MU_CMD_APPS_PUT,
                                           .apps = (const struct mu_app *const *)apps,
                                           .app_count = 2,
                                           .ids = &gone,
                                           .id_count = gone != NULL};
    uint64_t c = world_command(w, &all);
    world_advance(w, 10000);
    assert_ok(w, c);
    assert_int_equal(fake_count(w, id, true, NULL), 1);
    mu_app_unref(apps[0]);
    mu_app_unref(apps[1]);
}

static void open_with_database(struct world *w)
{
    world_open(w);
    w->watch = assert_one_database;
    w->kill_takes_ms = 2000;
    deploy(w, on(w, 0, db("a")));
}

static void a_rollback_stops_the_successor_first(void **state)
{
    (void)state;
    for (int is_second = 0; is_second < 2; is_second++) {
        struct world w;
        open_with_database(&w);
        if (is_second) {
            rename_to(&w, "/pg", NULL);
            world_advance(&w, 5 * MINUTE_MS);
        }
        rename_to(&w, "/new", is_second ? "/pg" : NULL);
        for (int i = 0; i < 20 && fake_count(&w, "/new", false, NULL) > 0; i++) {
            fake_update(&w, fake_nth(&w, "/new", 0), MU_TASK_FAILED);
            world_advance(&w, 10000);
        }
        world_advance(&w, 60 * MINUTE_MS);
        assert_int_equal(fake_count(&w, is_second ? "/pg" : "/db", true, NULL), 1);
        assert_false(view_deployment(&w).found);
        world_close(&w);
    }
}

static void an_unreachable_borrower_is_awaited(void **state)
{
    (void)state;
    struct world w;
    open_with_database(&w);
    rename_to(&w, "/pg", NULL);
    world_advance(&w, 5 * MINUTE_MS);
    fake_unreachable(&w, 0);
    struct mu_app *next = successor("/pg");
    next->release = (struct mu_release_policy){0};
    set_text(&next->cmd, "next");
    assert_ok(&w, put(&w, next));
    world_advance(&w, 60 * MINUTE_MS);
    fake_reachable(&w, 0);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/pg", true, "next"), 1);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(releases_add_and_drop_volumes_despite_a_crash_at_any_commit),
        cmocka_unit_test(without_room_for_a_new_volume_the_old_instance_stays),
        cmocka_unit_test(only_a_dropped_volume_is_deleted_alone),
        cmocka_unit_test(a_name_is_not_free_while_its_volume_is_being_deleted),
        cmocka_unit_test(a_lost_registry_gets_the_dropped_volumes_back),
        cmocka_unit_test(a_holder_gets_one_home_despite_a_crash_at_any_commit),
        cmocka_unit_test(a_holder_creates_only_an_added_volume_again),
        cmocka_unit_test(borrowers_and_their_homes_go_to_the_lender),
        cmocka_unit_test(a_new_holder_goes_to_the_data_of_its_borrower),
        cmocka_unit_test(changes_that_would_break_a_loan_are_refused),
        cmocka_unit_test(a_borrower_says_what_it_waits_for),
        cmocka_unit_test(a_borrower_names_the_obstacle_of_its_lender),
        cmocka_unit_test(a_rollback_stops_the_successor_first),
        cmocka_unit_test(an_unreachable_borrower_is_awaited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
