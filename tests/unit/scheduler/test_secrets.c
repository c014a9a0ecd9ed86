/* Stored secrets: values, the pins of apps, and what a crash leaves of both. The sealed
 * texts here are plain words, because the scheduler does not look into them. */
#include "world.h"

#include <inttypes.h>

#include "apps/secret_names.h"

static struct mu_app *user_of(const char *id, const char *source)
{
    struct mu_app *a = make_app(id, 2);
    mu_pairs_add(&a->secrets, "s", source);
    mu_pairs_add(&a->secret_env, "PASSWORD", "s");
    return a;
}

static void settle_all(struct world *w)
{
    for (int i = 0; i < 8; i++) {
        world_settle(w);
    }
}

static void put_settled(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    settle_all(w);
    assert_ok(w, c);
}

static uint64_t send_set(struct world *w,
                         const char *name,
                         const char *sealed,
                         struct mu_command_request c)
{
    const char *ids[] = {name, sealed};
    c.struct_size = sizeof(c);
    c.type = MU_CMD_SECRET_SET;
    c.ids = ids;
    c.id_count = 2;
    return world_command(w, &c);
}

static uint64_t set_now(struct world *w, const char *name, const char *sealed)
{
    uint64_t c = send_set(w, name, sealed, (struct mu_command_request){0});
    world_run(w);
    return c;
}

static void set_settled(struct world *w, const char *name, const char *sealed)
{
    assert_ok(w, set_now(w, name, sealed));
    settle_all(w);
}

static uint64_t delete_now(struct world *w, uint32_t type, const char *id)
{
    uint64_t c = world_ids(w, type, id, false, false);
    world_run(w);
    return c;
}

static void assert_refusal_has(struct world *w, uint64_t c, int status, const char *part)
{
    assert_int_equal(world_reply(w, c)->status, status);
    assert_non_null(strstr(world_reply(w, c)->text, part));
}

static void put_row(void *arg, const void *data)
{
    const struct mu_secret_row *row = data;
    (void)mu_buf_printf(arg, "%s=%s", row->name, row->sealed);
    for (size_t i = 0; i < row->users->count; i++) {
        (void)mu_buf_printf(arg, " %s", row->users->v[i]);
    }
    (void)mu_buf_puts(arg, ";");
}

/* Each value, with the apps that pin it. */
static const char *table(struct world *w)
{
    static char text[1024];
    MU_AUTO_BUF(rows, sizeof(text) - 1);
    int count = scheduler_query(w->s, &w->now, MU_Q_SECRETS, NULL, put_row, &rows);
    assert_int_equal(count, world_records(w, "secrets/"));
    (void)snprintf(text, sizeof(text), "%s", mu_buf_str(&rows));
    return text;
}

static void go_back(struct world *w, const char *id, const char *source, int64_t ms)
{
    struct mu_app *a = user_of(id, source);
    a->restores_ms = ms;
    put_settled(w, a);
}

static void names_are_spelled_in_one_way(void **state)
{
    static const char *const cases[][2] = {
        {"shop/db", "shop/db"}, {"/shop/db", "shop/db"}, {"./shop//./db/", "shop/db"},
        {"A_b-1.x", "A_b-1.x"}, {"...", "..."},          {"", NULL},
        {"/./", NULL},          {"a/../b", NULL},        {"a b", NULL},
        {"a\n", NULL},          {"\xc3\xa4", NULL}};
    struct plug_secret_name name;
    char longest[PLUG_SECRET_NAME_MAX + 3] = "";
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_string_equal(plug_secret_name(cases[i][0], &name) ? name.s : "none",
                            cases[i][1] != NULL ? cases[i][1] : "none");
    }
    memset(longest, 'a', PLUG_SECRET_NAME_MAX);
    assert_true(plug_secret_name(longest, &name));
    memcpy(longest + PLUG_SECRET_NAME_MAX - 1, "/b", 3);
    assert_false(plug_secret_name(longest, &name));
}

static void reseal_row(void *arg, const void *data)
{
    const struct mu_secret_row *row = data;
    mu_strings_add(arg, row->name);
    mu_strings_add(arg, row->sealed + 1);
    mu_strings_add(arg, row->version);
}

static void sealing_again_restarts_nothing_and_revives_nothing(void **state)
{
    struct world w;
    struct mu_strings ids = {0};
    (void)state;
    world_open(&w);
    set_settled(&w, "db", "-one");
    put_settled(&w, user_of("/a", "db"));
    set_settled(&w, "db", "-two");
    set_settled(&w, "gone", "-three");
    size_t launched = w.launched;
    assert_int_equal(scheduler_query(w.s, &w.now, MU_Q_SECRETS, NULL, reseal_row, &ids),
                     3);
    assert_ok(&w, delete_now(&w, MU_CMD_SECRET_DELETE, "gone"));
    const struct mu_command_request again = {.struct_size = sizeof(again),
                                             .type = MU_CMD_SECRET_SET,
                                             .ids = (const char *const *)ids.v,
                                             .id_count = ids.count};
    uint64_t c = world_command(&w, &again);
    settle_all(&w);
    assert_ok(&w, c);
    assert_string_equal(table(&w), "db=two /a;db=one;");
    assert_int_equal(w.launched, launched);
    mu_strings_release(&ids);
    world_close(&w);
}

/* Returns the version of the value. */
static int64_t store_value(struct world *w, uint32_t type, const char *sealed)
{
    const char *ids[] = {"db", sealed};
    const struct mu_command_request cmd = {
        .struct_size = sizeof(cmd), .type = type, .ids = ids, .id_count = 2};
    uint64_t c = world_command(w, &cmd);
    world_run(w);
    assert_ok(w, c);
    return world_reply(w, c)->version_ms;
}

static int select_value(struct world *w, int64_t from, int64_t to)
{
    mu_auto_free char *current = mu_xasprintf("%" PRId64, from);
    mu_auto_free char *wanted = mu_xasprintf("%" PRId64, to);
    const char *ids[] = {"db", current, wanted};
    const struct mu_command_request cmd = {.struct_size = sizeof(cmd),
                                           .type = MU_CMD_SECRET_SELECT,
                                           .ids = ids,
                                           .id_count = 3};
    uint64_t c = world_command(w, &cmd);
    world_run(w);
    return world_reply(w, c)->status;
}

static void a_staged_value_is_current_only_while_it_is_selected(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    int64_t one = store_value(&w, MU_CMD_SECRET_SET, "one");
    int64_t two = store_value(&w, MU_CMD_SECRET_STAGE, "two");
    assert_string_equal(table(&w), "db=one;db=two;");
    assert_int_equal(select_value(&w, one, two), 0);
    assert_string_equal(table(&w), "db=two;db=one;");
    assert_int_equal(select_value(&w, two, one), 0);
    world_crash(&w);
    settle_all(&w);
    put_settled(&w, user_of("/a", "db"));
    assert_string_equal(table(&w), "db=one /a;db=two;");
    set_settled(&w, "db", "three");
    assert_int_equal(select_value(&w, one, two), MU_E_CONFLICT);
    assert_int_equal(select_value(&w, one, 7), MU_E_NOT_FOUND);
    assert_string_equal(table(&w), "db=three /a;db=one;db=two;");
    world_close(&w);
}

static void the_unpinned_values_of_releases_are_limited(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    int64_t current = store_value(&w, MU_CMD_SECRET_STAGE, "first");
    for (int i = 0; i < 15; i++) {
        int64_t next = store_value(&w, MU_CMD_SECRET_STAGE, "used");
        assert_int_equal(select_value(&w, current, next), 0);
        (void)store_value(&w, MU_CMD_SECRET_STAGE, "refused");
        current = next;
    }
    assert_int_equal(world_records(&w, "secrets/"), 21);
    world_advance(&w, 2 * 3600 * 1000);
    assert_int_equal(world_records(&w, "secrets/"), 11);
    assert_null(strstr(table(&w), "refused"));
    world_close(&w);
}

static void a_new_value_rolls_its_users_with_one_commit(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    set_settled(&w, "/shop/db", "one");
    put_settled(&w, user_of("/a", "shop/db"));
    put_settled(&w, user_of("/b", "/shop//db"));
    put_settled(&w, user_of("/c", "shop/other"));
    size_t launched = w.launched;
    w.hold_commits = true;
    uint64_t c = set_now(&w, "shop/db", "two");
    assert_int_equal(w.commits.count, 1);
    assert_string_equal(table(&w), "shop/db=one /a /b;");
    w.hold_commits = false;
    world_commit_one(&w, 0);
    assert_ok(&w, c);
    assert_int_equal(view_deployment(&w).affected, 2);
    /* A client that repeats its request waits for the same deployment. */
    c = set_now(&w, "shop/db", "");
    assert_string_equal(world_reply(&w, c)->deployment_id, view_deployment(&w).id);
    assert_int_equal(world_reply(&w, c)->apps, 2);
    settle_all(&w);
    assert_string_equal(table(&w), "shop/db=two /a /b;shop/db=one;");
    assert_int_equal(w.launched, launched + 4);
    set_settled(&w, "shop/db", "");
    put_settled(&w, user_of("/a", "shop/db"));
    assert_int_equal(w.launched, launched + 4);
    world_close(&w);
}

static void a_running_deployment_is_a_conflict_and_can_be_undone(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    set_settled(&w, "db", "one");
    put_settled(&w, user_of("/a", "db"));
    w.offer_nothing = true;
    assert_ok(&w, set_now(&w, "db", "two"));
    assert_refusal_has(&w, set_now(&w, "db", "three"), MU_E_CONFLICT, "locked");
    assert_string_equal(table(&w), "db=two /a;db=one;");
    assert_ok(&w, delete_now(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id));
    settle_all(&w);
    assert_string_equal(table(&w), "db=two;db=one /a;");
    /* Another change keeps the old value, and the same value brings the app forward. */
    struct mu_app *a = user_of("/a", "/db");
    a->instances = 1;
    uint64_t c = world_put_forced(&w, a);
    world_run(&w);
    assert_ok(&w, c);
    assert_string_equal(table(&w), "db=two;db=one /a;");
    c = send_set(&w, "db", "", (struct mu_command_request){.force = true});
    world_run(&w);
    assert_ok(&w, c);
    assert_string_equal(table(&w), "db=two /a;db=one;");
    world_close(&w);
}

static void a_failed_release_brings_the_old_value_back(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    set_settled(&w, "db", "good");
    struct mu_app *a = user_of("/a", "db");
    a->release = (struct mu_release_policy){
        .is_set = true, .canaries = 1, .watch_ms = 2000, .deadline_ms = 60000};
    put_settled(&w, a);
    size_t launched = w.launched;
    w.run_state = 'f';
    set_settled(&w, "db", "bad");
    assert_string_equal(table(&w), "db=bad;db=good /a;");
    assert_false(view_deployment(&w).found);
    assert_int_equal(w.launched, launched + 1);
    assert_int_equal(fake_count(&w, "/a", true, NULL), 2);
    world_close(&w);
}

static void only_a_wish_moves_a_pin_in_an_update(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    put_settled(&w, user_of("/a", "db"));
    int64_t from_file = view_app(&w, "/a").version_ms;
    set_settled(&w, "db", "one");
    int64_t first = view_app(&w, "/a").version_ms;
    assert_string_equal(table(&w), "db=one /a;");
    (void)send_set(&w, "db", "two", (struct mu_command_request){.create_only = true});
    (void)send_set(&w, "db", "dry", (struct mu_command_request){.dry_run = true});
    put_settled(&w, user_of("/new", "db"));
    assert_string_equal(table(&w), "db=two /new;db=one /a;");
    /* A definition cannot choose its value. */
    char pin[24];
    (void)snprintf(pin, sizeof(pin), "%" PRId64, first);
    struct mu_app *a = user_of("/new", "db");
    mu_pairs_add(&a->secret_versions, "db", pin);
    put_settled(&w, a);
    assert_string_equal(table(&w), "db=two /new;db=one /a;");
    a = user_of("/a", "db");
    mu_pairs_add(&a->secret_versions, "/db", PLUG_PIN_NEWEST);
    put_settled(&w, a);
    assert_string_equal(table(&w), "db=two /a /new;db=one;");
    go_back(&w, "/a", "db", first);
    assert_string_equal(table(&w), "db=two /new;db=one /a;");
    go_back(&w, "/a", "db", from_file);
    assert_string_equal(table(&w), "db=two /new;db=one;");
    a = user_of("/new", "db");
    a->restores_ms = first;
    uint64_t c = world_put(&w, a);
    world_run(&w);
    assert_refusal_has(&w, c, MU_E_NOT_FOUND, "does not have the version");
    world_close(&w);
}

static void an_imported_version_gets_the_present_value(void **state)
{
    struct world w;
    const char *id = "/a";
    (void)state;
    world_open(&w);
    set_settled(&w, "db", "one");
    put_settled(&w, user_of(id, "db"));
    struct mu_app *old = user_of(id, "db");
    const struct mu_app *apps[] = {old};
    old->version_ms = 1000;
    (void)world_command(
        &w, &(struct mu_command_request){.struct_size = sizeof(struct mu_command_request),
                                         .type = MU_CMD_APP_VERSIONS_ADD,
                                         .apps = apps,
                                         .app_count = 1,
                                         .ids = &id,
                                         .id_count = 1});
    mu_app_unref(old);
    go_back(&w, id, "db", 1000);
    assert_string_equal(table(&w), "db=one /a;");
    world_close(&w);
}

static void a_secret_in_use_cannot_be_deleted(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    set_settled(&w, "db", "one");
    put_settled(&w, user_of("/a", "db"));
    put_settled(&w, user_of("/b", "db"));
    int64_t first = view_app(&w, "/a").version_ms;
    set_settled(&w, "db", "two");
    assert_refusal_has(&w, delete_now(&w, MU_CMD_SECRET_DELETE, "/db"), MU_E_CONFLICT,
                       ": /a, /b.");
    put_settled(&w, make_app("/a", 1));
    w.kill_takes_ms = 3000;
    assert_ok(&w, delete_now(&w, MU_CMD_APP_DELETE, "/b"));
    assert_refusal_has(&w, delete_now(&w, MU_CMD_SECRET_DELETE, "db"), MU_E_CONFLICT,
                       ": /b.");
    settle_all(&w);
    w.kill_takes_ms = 0;
    assert_ok(&w, delete_now(&w, MU_CMD_SECRET_DELETE, "db"));
    assert_string_equal(table(&w), "");
    assert_refusal_has(&w, delete_now(&w, MU_CMD_SECRET_DELETE, "db"), MU_E_NOT_FOUND,
                       "no stored secret 'db'");
    assert_refusal_has(&w, set_now(&w, "db", ""), MU_E_NOT_FOUND, "no stored secret");
    /* An old version still pins a value of the deleted secret. */
    for (int i = 0; i < 2; i++) {
        struct mu_app *a = user_of("/a", "db");
        a->restores_ms = first;
        uint64_t c = world_put(&w, a);
        world_run(&w);
        assert_refusal_has(&w, c, MU_E_CONFLICT, "the secret 'db' that was deleted");
        set_settled(&w, "db", "again");
    }
    put_settled(&w, user_of("/a", "db"));
    assert_string_equal(table(&w), "db=again /a;");
    world_close(&w);
}

static void release_without_secret(struct world *w, const char *cmd)
{
    struct mu_app *a = make_app("/a", 2);
    set_text(&a->cmd, cmd);
    a->upgrade = (struct mu_upgrade_strategy){0};
    a->release = (struct mu_release_policy){.is_set = true, .deadline_ms = 600000};
    uint64_t c = world_put_forced(w, a);
    world_advance(w, 5000);
    assert_ok(w, c);
}

static void a_release_never_goes_back_to_a_deleted_value(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    set_settled(&w, "db", "one");
    put_settled(&w, user_of("/a", "db"));
    w.offer_nothing = true;
    release_without_secret(&w, "second");
    release_without_secret(&w, "third");
    assert_int_equal(fake_count(&w, "/a", true, NULL), 0);
    /* Only the way back, which is the first version, still has the secret. */
    assert_refusal_has(&w, delete_now(&w, MU_CMD_SECRET_DELETE, "db"), MU_E_CONFLICT,
                       ": /a.");
    (void)world_ids(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id, true, false);
    world_run(&w);
    assert_ok(&w, delete_now(&w, MU_CMD_SECRET_DELETE, "db"));
    release_without_secret(&w, "fourth");
    int64_t fourth = view_app(&w, "/a").version_ms;
    world_advance(&w, 700000);
    assert_false(view_deployment(&w).found);
    assert_int_equal(view_app(&w, "/a").version_ms, fourth);
    world_close(&w);
}

static void an_old_value_goes_with_the_last_version_that_pins_it(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    w.cfg.max_versions = 2;
    world_crash(&w);
    set_settled(&w, "db", "unused");
    set_settled(&w, "db", "one");
    assert_string_equal(table(&w), "db=one;");
    put_settled(&w, user_of("/a", "db"));
    set_settled(&w, "db", "two");
    set_settled(&w, "db", "three");
    assert_string_equal(table(&w), "db=three /a;db=two;");
    assert_ok(&w, delete_now(&w, MU_CMD_APP_DELETE, "/a"));
    world_advance(&w, w.cfg.scale_apps_initial_ms + w.cfg.scale_apps_interval_ms);
    assert_string_equal(table(&w), "db=three;");
    world_close(&w);
}

static void a_crash_at_any_commit_leaves_value_and_pins_together(void **state)
{
    (void)state;
    bool has_crashed = true;
    for (uint64_t n = 2; has_crashed; n++) {
        struct world w;
        world_open(&w);
        w.cfg.max_versions = 2;
        world_crash(&w);
        set_settled(&w, "db", "one");
        put_settled(&w, user_of("/a", "db"));
        put_settled(&w, user_of("/b", "db"));
        set_settled(&w, "db", "two");
        uint64_t crashes = w.crashes;
        size_t launched = w.launched;
        w.crash_at = w.durable + n / 2;
        w.crash_answered = n % 2 == 1;
        (void)set_now(&w, "db", "three");
        world_advance(&w, w.cfg.launch_confirm_timeout_ms + 60000);
        has_crashed = w.crashes > crashes;
        assert_true(has_crashed || n > 10);
        assert_string_equal(table(&w), "db=three /a /b;db=two;");
        assert_false(view_deployment(&w).found);
        assert_int_equal(w.launched, launched + 4);
        assert_int_equal(fake_count(&w, "/a", true, NULL), 2);
        world_close(&w);
    }
}

struct pin_search {
    const char *version;
    bool is_found;
};

static void find_pin(void *arg, const void *row)
{
    struct pin_search *s = arg;
    s->is_found |= strcmp(((const struct mu_secret_row *)row)->version, s->version) == 0;
}

static void assert_task_has_values(void *arg, const void *data)
{
    struct world *w = arg;
    const struct mu_pairs *pins =
        &((const struct mu_app_task_row *)data)->app->secret_versions;
    for (size_t i = 0; i < pins->count; i++) {
        struct pin_search s = {pins->v[i].value, false};
        (void)scheduler_query(w->s, &w->now, MU_Q_SECRETS, pins->v[i].key, find_pin, &s);
        assert_true(s.is_found);
    }
}

static void assert_tasks_have_values(struct world *w)
{
    (void)scheduler_query(w->s, &w->now, MU_Q_APP_TASKS, NULL, assert_task_has_values, w);
}

static void change_at_random(struct world *w, struct mu_prng *prng)
{
    const char *id = mu_prng_next(prng) % 2 == 0 ? "/a" : "/b";
    uint64_t roll = mu_prng_next(prng) % 12;
    if (roll < 3) {
        (void)send_set(w, "db", "x", (struct mu_command_request){.force = roll > 0});
    } else if (roll < 6) {
        (void)world_put_forced(w, user_of(id, roll > 3 ? "db" : "other"));
    } else if (roll == 6) {
        (void)world_ids(w, MU_CMD_APP_DELETE, id, true, false);
    } else if (roll == 7) {
        (void)world_ids(w, MU_CMD_SECRET_DELETE, "db", false, false);
    } else if (roll < 10) {
        (void)world_ids(w, MU_CMD_DEPLOYMENT_STOP, view_deployment(w).id, roll == 9,
                        false);
    } else {
        w->crash_at = w->durable + 1 + mu_prng_next(prng) % 3;
        w->crash_answered = roll == 10;
    }
}

static void no_task_ever_lacks_a_value(void **state)
{
    struct mu_prng prng;
    struct world w;
    (void)state;
    mu_prng_seed(&prng, 1);
    world_open(&w);
    w.cfg.max_versions = 1;
    w.kill_takes_ms = 1500;
    world_crash(&w);
    w.watch = assert_tasks_have_values;
    for (int i = 0; i < 600; i++) {
        change_at_random(&w, &prng);
        world_advance(&w, mu_prng_next(&prng) % 1200);
    }
    assert_true(w.crashes > 20 && w.launched > 100);
    world_close(&w);
}

static void a_value_that_cannot_be_kept_is_refused(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    set_settled(&w, "db", "one");
    put_settled(&w, user_of("/a", "db"));
    assert_refusal_has(&w, set_now(&w, "a/../b", "x"), MU_E_INVALID, "name");
    w.fail_commits = 1;
    assert_refusal_has(&w, set_now(&w, "db", "x"), MU_E_UNAVAILABLE, "registry");
    for (int is_old = 1; is_old >= 0; is_old--) {
        w.agents[fake_task(&w, fake_nth(&w, "/a", 0))->agent].is_old = is_old;
        world_crash(&w);
        settle_all(&w);
        uint64_t c =
            send_set(&w, "db", "x", (struct mu_command_request){.dry_run = true});
        world_run(&w);
        assert_int_equal(world_reply(&w, c)->status, is_old ? MU_E_INVALID : 0);
    }
    w.cfg.has_remote_master = true;
    world_crash(&w);
    assert_refusal_has(&w, set_now(&w, "db", "x"), MU_E_INVALID, "--secrets_dir");
    assert_string_equal(table(&w), "db=one /a;");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_spelled_in_one_way),
        cmocka_unit_test(sealing_again_restarts_nothing_and_revives_nothing),
        cmocka_unit_test(a_staged_value_is_current_only_while_it_is_selected),
        cmocka_unit_test(the_unpinned_values_of_releases_are_limited),
        cmocka_unit_test(a_new_value_rolls_its_users_with_one_commit),
        cmocka_unit_test(a_running_deployment_is_a_conflict_and_can_be_undone),
        cmocka_unit_test(a_failed_release_brings_the_old_value_back),
        cmocka_unit_test(only_a_wish_moves_a_pin_in_an_update),
        cmocka_unit_test(an_imported_version_gets_the_present_value),
        cmocka_unit_test(a_secret_in_use_cannot_be_deleted),
        cmocka_unit_test(a_release_never_goes_back_to_a_deleted_value),
        cmocka_unit_test(an_old_value_goes_with_the_last_version_that_pins_it),
        cmocka_unit_test(a_crash_at_any_commit_leaves_value_and_pins_together),
        cmocka_unit_test(no_task_ever_lacks_a_value),
        cmocka_unit_test(a_value_that_cannot_be_kept_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
