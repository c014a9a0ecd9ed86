/* When the scheduler asks an agent to keep the data of volumes, and how it brings kept
 * volumes back. */
#include "residents_kit.h"

#include <errno.h>

#include "records/scheduler_json.h"

static void delete_app(struct world *w)
{
    uint64_t c = world_ids(w, MU_CMD_APP_DELETE, "/db", true, false);
    world_run(w);
    if (w->crashes == 0) {
        assert_ok(w, c);
    }
}

static void take_home_id(void *arg, const void *row)
{
    (void)snprintf(arg, MU_ID_MAX, "%s", ((const struct mu_home_row *)row)->id);
}

/* Restore the kept volume "k1" of this agent, in place of the app's home if it has one.
 */
static uint64_t restore(struct world *w, size_t agent, bool replaces)
{
    char home[MU_ID_MAX] = "";
    if (replaces) {
        (void)scheduler_query(w->s, &w->now, MU_Q_HOMES, "/db", take_home_id, home);
    }
    const char *ids[] = {
        "/db", w->agents[agent].id.s, w->agents[agent].host, home, "data", "k1", ""};
    const struct mu_command_request r = {.struct_size = sizeof(r),
                                         .type = MU_CMD_VOLUME_RESTORE,
                                         .ids = ids,
                                         .id_count = MU_COUNT_OF(ids)};
    uint64_t c = world_command(w, &r);
    world_run(w);
    return c;
}

static size_t agent_of_instance(struct world *w)
{
    assert_int_equal(fake_count(w, "/db", true, NULL), 1);
    return fake_task(w, fake_nth(w, "/db", 0))->agent;
}

static void a_deletion_keeps_the_data_wherever_the_leader_dies(void **state)
{
    (void)state;
    for (uint64_t at = 1; at <= 8; at++) {
        struct world w;
        world_open(&w);
        put_ok(&w, resident_app(2));
        w.crash_at = w.durable + at;
        delete_app(&w);
        world_advance(&w, 30 * MINUTE_MS);
        assert_false(has_reservations(&w));
        assert_int_equal(w.volumes_kept, 2);
        assert_int_equal(w.volumes_destroyed, 0);
        world_close(&w);
    }
}

static void count_restored(void *arg, const void *data)
{
    const struct mu_home_row *row = data;
    *(int *)arg += row->restore->count == 0 && row->volume_count == 1;
}

static void an_older_copy_learns_that_its_restore_has_happened(void **state)
{
    (void)state;
    struct world w;
    struct mu_omap copy = {0};
    world_open(&w);
    put_ok(&w, resident_app(0));
    assert_ok(&w, restore(&w, 0, false));
    world_copy_records(&copy, &w.records);
    put_ok(&w, resident_app(1));
    world_copy_records(&w.records, &copy);
    world_copy_records(&copy, NULL);
    world_crash(&w);
    world_run(&w);
    put_ok(&w, resident_app(1));
    int restored = 0;
    (void)scheduler_query(w.s, &w.now, MU_Q_HOMES, "/db", count_restored, &restored);
    assert_int_equal(restored, 1);
    world_close(&w);
}

static void a_wipe_keeps_nothing(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    wipe(&w, fake_nth(&w, "/db", 0));
    world_crash(&w);
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(w.volumes_kept, 0);
    assert_int_equal(w.volumes_destroyed, 1);
    world_close(&w);
}

static void an_agent_that_keeps_nothing_causes_a_warning(void **state)
{
    (void)state;
    for (size_t is_old = 0; is_old < 2; is_old++) {
        struct world w;
        world_open(&w);
        put_ok(&w, resident_app(1));
        w.agents[agent_of_instance(&w)].is_old = is_old;
        w.warnings = 0;
        delete_app(&w);
        world_advance(&w, MINUTE_MS);
        assert_int_equal(w.warnings, is_old);
        world_close(&w);
    }
}

static void the_record_of_a_retained_home_has_its_state(void **state)
{
    (void)state;
    struct scheduler_home_record home = {.id = {"h"},
                                         .app_id = (char[]){"/db"},
                                         .has_data = true,
                                         .is_given_up = true,
                                         .keeps_data = true};
    struct scheduler_record r = {.kind = SCHED_REC_HOME, .home = &home}, back;
    struct mu_buf text;
    struct mu_error err;
    mu_buf_init(&text, 4096);
    scheduler_record_encode(&text, &r);
    assert_int_equal(scheduler_record_decode("homes/h", text.data, text.len, &back, &err),
                     0);
    assert_string_equal(back.home->app_id, "/db");
    assert_true(back.home->is_given_up && back.home->keeps_data);
    scheduler_record_release(&back);
    mu_buf_release(&text);
}

static void a_restore_replaces_the_instance_wherever_the_leader_dies(void **state)
{
    (void)state;
    for (uint64_t at = 0; at < 20; at++) {
        struct world w;
        world_open(&w);
        struct mu_app *app = resident_app(1);
        struct mu_constraint *unique = mu_app_add_constraint(app);
        unique->field = mu_xstrdup("hostname");
        unique->op = MU_OP_UNIQUE;
        put_ok(&w, app);
        size_t host = at % 2;
        w.crash_at = w.durable + 1 + at / 2;
        (void)restore(&w, host, true);
        world_advance(&w, 30 * MINUTE_MS);
        assert_int_equal(agent_of_instance(&w), host);
        assert_int_equal(w.volumes_restored, 1);
        assert_int_equal(w.volumes_kept, 1);
        assert_int_equal(w.volumes_destroyed, 0);
        assert_int_equal(count_volumes(&w), 1);
        assert_int_equal(world_records(&w, "homes/"), 1);
        world_close(&w);
    }
}

static void a_restored_instance_never_starts_empty(void **state)
{
    (void)state;
    for (int fault = 0; fault < 5; fault++) {
        struct world w;
        world_open(&w);
        put_ok(&w, resident_app(0));
        assert_ok(&w, restore(&w, 1, false));
        w.agents[1].is_drained = fault == 0;
        w.agents[1].is_old = fault == 1;
        w.fails_restores = fault == 2;
        w.ignore_accepts = fault == 3;
        w.offer_nothing = fault == 4;
        put_ok(&w, resident_app(1));
        world_advance(&w, 10 * MINUTE_MS);
        assert_int_equal(count_volumes(&w), 0);
        assert_non_null(strstr(view_queue(&w, "/db").waiting_for, "the kept volume k1"));
        w.agents[1].is_drained = w.agents[1].is_old = false;
        w.fails_restores = w.ignore_accepts = w.offer_nothing = false;
        w.agents[1].is_offered =
            false; /* the offer of a lost ACCEPT ends with its link */
        w.fail_commits = fault == 4 ? 2 : 0;
        world_advance(&w, 10 * MINUTE_MS);
        assert_int_equal(agent_of_instance(&w), 1);
        assert_int_equal(w.volumes_restored, 1);
        /* The failed attempts have left nothing reserved. */
        delete_app(&w);
        world_advance(&w, 10 * MINUTE_MS);
        assert_false(has_reservations(&w));
        assert_int_equal(w.volumes_destroyed, 0);
        world_close(&w);
    }
}

static void a_restore_that_cannot_work_is_refused(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    assert_refused_with(&w, restore(&w, 0, false), MU_E_NOT_FOUND,
                        "App '/db' does not exist");
    put_ok(&w, resident_app(1));
    assert_refused_with(&w, restore(&w, 0, false), MU_E_CONFLICT,
                        "The instances of /db have just changed. Try again.");
    w.offer_nothing = true;
    assert_ok(&w, restore(&w, 0, true));
    assert_refused_with(&w, restore(&w, 0, true), MU_E_CONFLICT,
                        "The kept volume k1 is already being restored for /db.");
    world_close(&w);
}

/* The data has moved, but no task gets as far as running. */
static void restore_without_a_task(struct world *w)
{
    world_open(w);
    put_ok(w, resident_app(0));
    assert_ok(w, restore(w, 1, false));
    w->run_state = 'f';
    put_ok(w, resident_app(1));
    world_advance(w, MINUTE_MS);
    assert_int_equal(w->volumes_restored, 1);
}

static void a_cancelled_restore_keeps_the_data_that_has_moved(void **state)
{
    (void)state;
    for (uint64_t at = 0; at < 3; at++) {
        struct world w;
        char home[MU_ID_MAX];
        restore_without_a_task(&w);
        (void)scheduler_query(w.s, &w.now, MU_Q_HOMES, "/db", take_home_id, home);
        w.crash_at = at > 0 ? w.durable + at : 0;
        const char *id = home;
        (void)world_command(&w, &(struct mu_command_request){
                                    .struct_size = sizeof(struct mu_command_request),
                                    .type = MU_CMD_TASKS_KILL,
                                    .ids = &id,
                                    .id_count = 1,
                                    .wipe = true});
        w.run_state = 0;
        world_advance(&w, 10 * MINUTE_MS);
        assert_int_equal(w.volumes_destroyed, 0);
        assert_int_equal(w.volumes_kept, 1);
        world_close(&w);
    }
}

/* An offer lacks the volume while an earlier offer of the same agent holds it. */
static void a_restore_finds_a_volume_that_one_offer_has_lacked(void **state)
{
    (void)state;
    struct world w;
    restore_without_a_task(&w);
    struct mu_resources all = {0};
    mu_resources_copy(&all, &w.agents[1].total);
    mu_resources_release(&w.agents[1].total);
    assert_int_equal(mu_resources_add_scalar(&w.agents[1].total, "mem", "*", 1000, NULL),
                     0);
    world_advance(&w, 10 * MINUTE_MS);
    /* The host has no room for a second instance. */
    for (size_t i = 0; i < all.count; i++) {
        const struct mu_resources one = {.v = &all.v[i], .count = 1, .cap = 1};
        if (reservation_is_dynamic(one.v->role)) {
            assert_int_equal(mu_resources_add(&w.agents[1].total, &one, NULL), 0);
        }
    }
    mu_resources_release(&all);
    w.run_state = 0;
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(agent_of_instance(&w), 1);
    assert_int_equal(w.volumes_restored, 1);
    world_close(&w);
}

static void the_next_instance_gets_the_restored_data_before_idle_volumes(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(6));
    put_ok(&w, resident_app(0));
    assert_ok(&w, restore(&w, 1, true));
    put_ok(&w, resident_app(1));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(w.volumes_restored, 1);
    world_close(&w);
}

static void a_restore_that_loses_its_instance_causes_a_warning(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(2));
    w.offer_nothing = true;
    assert_ok(&w, restore(&w, 1, true));
    w.warnings = 0;
    put_ok(&w, resident_app(1));
    assert_int_equal(w.warnings, 1);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deletion_keeps_the_data_wherever_the_leader_dies),
        cmocka_unit_test(a_wipe_keeps_nothing),
        cmocka_unit_test(an_older_copy_learns_that_its_restore_has_happened),
        cmocka_unit_test(an_agent_that_keeps_nothing_causes_a_warning),
        cmocka_unit_test(the_record_of_a_retained_home_has_its_state),
        cmocka_unit_test(a_restore_replaces_the_instance_wherever_the_leader_dies),
        cmocka_unit_test(a_restored_instance_never_starts_empty),
        cmocka_unit_test(a_restore_that_cannot_work_is_refused),
        cmocka_unit_test(a_cancelled_restore_keeps_the_data_that_has_moved),
        cmocka_unit_test(a_restore_finds_a_volume_that_one_offer_has_lacked),
        cmocka_unit_test(the_next_instance_gets_the_restored_data_before_idle_volumes),
        cmocka_unit_test(a_restore_that_loses_its_instance_causes_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
