/* The order in which planned work stops the instances of an app with a role check.
 *
 * A simulated database runs in the scheduler's world. Its instances become ready and take
 * the role after random times, and leaders die. Each stop is judged by the database's
 * true state, of which a new leader hears late. */
#include "residents_kit.h"

#include "interfaces/role_check.h"
#include "machine/deployments/handover.h"

enum { TICK_MS = 250, SEEDS = 6 };
enum shape { RESIDENT, STATELESS, STOPS_FIRST, EVERY_HOST, SHAPES };
enum work { RELEASE, RESTART, SCALE_DOWN, DRAIN, WORKS };

struct database {
    struct world w;
    struct plug_roles roles;
    struct mu_prng prng;
    struct mu_map ready, stopped; /* sets of the ids of tasks */
    char holder[MU_ID_MAX];
    size_t holder_stops, holder_stopped_as; /* the latter counts from 1 */
    size_t wanted;
    uint64_t blind_until_ms;
    bool elects, heals, is_judged;
};

static uint32_t result_of(void *instance, const struct mu_app *app, const char *task_id)
{
    const struct database *d = instance;
    (void)app;
    return d->w.now.mono_ms < d->blind_until_ms ? MU_ROLE_CHECK_UNKNOWN
           : strcmp(task_id, d->holder) == 0    ? MU_ROLE_CHECK_PASSES
                                                : MU_ROLE_CHECK_FAILS;
}

static bool happens(struct database *d, uint64_t one_in)
{
    return mu_prng_next(&d->prng) % one_in == 0;
}

/* The strategy alone would stop all instances at once. */
static struct mu_app *database_app(enum shape shape, uint32_t instances, const char *cmd)
{
    struct mu_app *a =
        shape == RESIDENT ? resident_app(instances) : make_app("/db", instances);
    set_text(&a->cmd, cmd);
    a->upgrade =
        (struct mu_upgrade_strategy){.max_over_ppm = shape == STATELESS ? 1000000 : 0};
    a->every_host = shape == EVERY_HOST;
    if (shape == RESIDENT) {
        (void)add_constraint(a, "hostname", MU_OP_UNIQUE, NULL);
    }
    struct mu_check *c = mu_checks_add(&a->checks);
    c->purpose = MU_CHECK_HEALTH;
    c->protocol = MU_CHECK_COMMAND;
    c->max_failures = 0;
    (void)mu_app_add_port(a);
    (void)mu_app_add_exposed(a);
    mu_pairs_set(&a->exposed_options, "0", "{\"roleCheck\":{\"path\":\"/primary\"}}");
    return a;
}

static void note_stop(struct database *d, const char *id)
{
    (void)mu_map_put(&d->stopped, id, d);
    bool was_ready = mu_map_remove(&d->ready, id) != NULL;
    if (strcmp(id, d->holder) == 0) {
        d->holder[0] = '\0';
        d->holder_stops++;
        d->holder_stopped_as = d->stopped.count;
    }
    if (!d->is_judged) {
        return;
    }
    assert_true(!was_ready || d->ready.count + 1 >= d->wanted);
    mu_map_foreach (e, &d->w.tasks) {
        const struct fake_task *t = e->value;
        assert_false(t->state == MU_TASK_RUNNING && t->dies_ms != 0 &&
                     strcmp(e->key, id) != 0);
    }
}

static void tick(struct database *d)
{
    mu_map_foreach (e, &d->w.tasks) {
        const struct fake_task *t = e->value;
        if (t->state != MU_TASK_RUNNING || mu_map_get(&d->stopped, e->key) != NULL) {
            continue;
        }
        bool is_ready = mu_map_get(&d->ready, e->key) != NULL;
        if (t->dies_ms != 0) {
            note_stop(d, e->key);
        } else if (!is_ready && d->heals && happens(d, 8)) {
            (void)mu_map_put(&d->ready, e->key, d);
            fake_check(&d->w, e->key, 0, true);
        } else if (is_ready && d->elects && d->holder[0] == '\0' && happens(d, 3)) {
            (void)snprintf(d->holder, sizeof(d->holder), "%s", e->key);
        }
    }
    world_step(&d->w,
               &(struct scheduler_event){.type = SCHED_EV_ROLE_CHANGED, .text = "/db"});
    world_run(&d->w);
    world_advance(&d->w, TICK_MS);
}

static void live_for(struct database *d, uint64_t ms)
{
    for (uint64_t i = 0; i < ms / TICK_MS; i++) {
        tick(d);
    }
}

static void put_database(struct database *d, struct mu_app *a)
{
    uint64_t c = world_put_forced(&d->w, a);
    world_run(&d->w);
    assert_ok(&d->w, c);
}

static void open_with(struct database *d, struct mu_app *a, uint64_t seed)
{
    static const struct plug_role_calls calls = {sizeof(calls), result_of, NULL};
    *d = (struct database){.roles = {&calls, d},
                           .wanted = a->instances,
                           .elects = true,
                           .heals = true,
                           .is_judged = true};
    mu_prng_seed(&d->prng, seed);
    world_open(&d->w);
    d->w.cfg.role_checks = &d->roles;
    d->w.kill_takes_ms = 1000;
    d->w.agents[2].is_up = d->w.agents[2].is_known = true;
    world_crash(&d->w); /* for the new configuration */
    world_run(&d->w);
    put_database(d, a);
    live_for(d, 30000);
    assert_int_equal(d->ready.count, d->wanted);
    assert_false(view_deployment(&d->w).found);
}

static void open_database(struct database *d, enum shape shape, uint64_t seed)
{
    open_with(d, database_app(shape, 3, "one"), seed);
}

static void close_database(struct database *d)
{
    world_close(&d->w);
    mu_map_release(&d->ready);
    mu_map_release(&d->stopped);
}

static void fail_over(struct database *d, uint64_t blind_ms)
{
    d->blind_until_ms = d->w.now.mono_ms + blind_ms;
    world_crash(&d->w);
    world_run(&d->w);
}

static const char *a_standby(struct database *d)
{
    const char *first = fake_nth(&d->w, "/db", 0);
    return strcmp(first, d->holder) != 0 ? first : fake_nth(&d->w, "/db", 1);
}

static void sicken(struct database *d, const char *id)
{
    (void)mu_map_remove(&d->ready, id);
    fake_check(&d->w, id, 0, false);
    world_run(&d->w);
}

/* Returns how many instances the work must stop. */
static size_t begin_work(struct database *d, enum shape shape, enum work work)
{
    if (work == RELEASE) {
        put_database(d, database_app(shape, 3, "two"));
        return 3;
    }
    if (work == RESTART) {
        (void)world_ids(&d->w, MU_CMD_APP_RESTART, "/db", false, false);
        return 3;
    }
    if (work == SCALE_DOWN) {
        d->wanted = 1;
        put_database(d, database_app(shape, 1, "one"));
        return 2;
    }
    size_t agent = fake_task(&d->w, d->holder)->agent, count = 0;
    for (size_t i = 0; i < 3; i++) {
        count += fake_task(&d->w, fake_nth(&d->w, "/db", i))->agent == agent;
    }
    fake_drain(&d->w, agent);
    return count;
}

static void simulate(enum shape shape, enum work work, uint64_t seed)
{
    struct database d;
    open_database(&d, shape, seed);
    if (happens(&d, 2)) {
        fail_over(&d, 20000);
    }
    size_t stops = begin_work(&d, shape, work);
    for (int i = 0; i < 15; i++) {
        live_for(&d, 1250);
        if (happens(&d, 8)) {
            fail_over(&d, mu_prng_next(&d.prng) % 20000);
        }
    }
    live_for(&d, 90000);
    bool is_right = work == SCALE_DOWN
                        ? d.holder_stops == 0
                        : d.holder_stops == 1 && d.holder_stopped_as == stops;
    if (!is_right || d.stopped.count != stops || view_deployment(&d.w).found) {
        fail_msg("shape %d, work %d, seed %d: the holder was stop %zu of %zu. %s", shape,
                 work, (int)seed, d.holder_stopped_as, d.stopped.count,
                 view_deployment(&d.w).waiting_for);
    }
    close_database(&d);
}

static void all_work_takes_one_instance_at_a_time_and_the_holder_last(void **state)
{
    (void)state;
    for (unsigned n = 0; n < SHAPES * WORKS * SEEDS; n++) {
        enum shape shape = n % SHAPES;
        enum work work = n / SHAPES % WORKS;
        if (shape != EVERY_HOST || work != SCALE_DOWN) {
            simulate(shape, work, n);
        }
    }
}

static void a_broken_release_costs_one_standby_and_can_be_undone(void **state)
{
    struct database d;
    (void)state;
    open_database(&d, RESIDENT, 1);
    d.heals = false;
    put_database(&d, database_app(RESIDENT, 3, "two"));
    live_for(&d, 2 * MINUTE_MS);
    assert_int_equal(d.stopped.count, 1);
    assert_non_null(strstr(view_deployment(&d.w).waiting_for,
                           "the next stop waits for the instance on"));
    put_database(&d, database_app(RESIDENT, 3, "one"));
    d.heals = true;
    live_for(&d, MINUTE_MS);
    assert_false(view_deployment(&d.w).found);
    assert_int_equal(d.holder_stops, 0);
    close_database(&d);
}

static void the_wait_for_a_holder_ends_by_itself(void **state)
{
    (void)state;
    for (int is_blind = 0; is_blind <= 1; is_blind++) {
        struct database d;
        open_database(&d, RESIDENT, 1);
        d.elects = false;
        d.holder[0] = '\0';
        d.blind_until_ms = is_blind ? UINT64_MAX : 0;
        put_database(&d, database_app(RESIDENT, 3, "two"));
        world_advance(&d.w, (is_blind ? HANDOVER_UNKNOWN_MS : HANDOVER_VACANT_MS) - 1);
        assert_int_equal(d.w.kills, 0);
        assert_non_null(strstr(view_deployment(&d.w).waiting_for, "find the primary"));
        world_advance(&d.w, 2);
        assert_int_equal(d.w.kills, 1);
        live_for(&d, MINUTE_MS);
        assert_false(view_deployment(&d.w).found);
        close_database(&d);
    }
}

static void a_release_repairs_unhealthy_instances(void **state)
{
    (void)state;
    for (unsigned sick = 1; sick < 8; sick++) {
        struct database d;
        open_database(&d, RESIDENT, 1);
        for (size_t i = 0; i < 3; i++) {
            if ((sick >> i & 1) != 0) {
                /* It stays in `ready`, so it never heals. */
                fake_check(&d.w, fake_nth(&d.w, "/db", i), 0, false);
            }
        }
        world_run(&d.w);
        d.wanted = 0;
        put_database(&d, database_app(RESIDENT, 3, "two"));
        live_for(&d, MINUTE_MS);
        assert_false(view_deployment(&d.w).found);
        close_database(&d);
    }
}

static void a_drain_waits_for_the_others_and_says_so(void **state)
{
    struct database d;
    (void)state;
    open_database(&d, RESIDENT, 1);
    d.heals = false;
    sicken(&d, a_standby(&d));
    fake_drain(&d.w, fake_task(&d.w, d.holder)->agent);
    live_for(&d, 2 * MINUTE_MS);
    assert_int_equal(d.w.kills, 0);
    assert_non_null(strstr(view_task(&d.w, d.holder).waiting_for, "to be ready"));
    d.heals = true;
    live_for(&d, MINUTE_MS);
    assert_int_equal(d.holder_stops, 1);
    fake_drain(&d.w, fake_task(&d.w, d.holder)->agent);
    live_for(&d, 2 * MINUTE_MS);
    assert_non_null(strstr(view_task(&d.w, d.holder).waiting_for, "a missing instance"));
    close_database(&d);
}

static void a_holder_without_its_agent_is_not_taken_first(void **state)
{
    struct database d;
    (void)state;
    open_database(&d, RESIDENT, 1);
    size_t agent = fake_task(&d.w, d.holder)->agent;
    fake_unreachable(&d.w, agent);
    world_run(&d.w);
    put_database(&d, database_app(RESIDENT, 3, "two"));
    live_for(&d, MINUTE_MS);
    fake_reachable(&d.w, agent);
    live_for(&d, MINUTE_MS);
    assert_int_equal(d.holder_stopped_as, 3);
    close_database(&d);
}

static void a_single_server_makes_way_for_a_cluster_that_stops_as_a_whole(void **state)
{
    struct database d;
    (void)state;
    struct mu_app *single = database_app(RESIDENT, 1, "single");
    mu_app_clear_exposed(single);
    open_with(&d, single, 1);
    d.elects = d.heals = d.is_judged = false;
    d.holder[0] = '\0';
    put_database(&d, database_app(RESIDENT, 3, "one"));
    live_for(&d, 5000);
    assert_int_equal(fake_count(&d.w, "/db", true, "one"), 3);
    put_database(&d, database_app(RESIDENT, 0, "one"));
    assert_int_equal(d.w.kills, 4);
    close_database(&d);
}

static int no_rows(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    (void)arg, (void)type, (void)key, (void)cb, (void)cb_arg;
    return 0;
}

static void note_holders_home(void *arg, const void *data)
{
    const struct mu_app_task_row *row = data;
    if (row->role_check == MU_ROLE_CHECK_PASSES) {
        set_text(arg, row->home->id);
    }
}

static void the_move_of_volumes_waits_for_the_others(void **state)
{
    struct database d;
    (void)state;
    open_database(&d, RESIDENT, 1);
    d.w.cfg.query_master = no_rows;
    fail_over(&d, 0);
    mu_auto_free char *home = NULL;
    (void)scheduler_query(d.w.s, &d.w.now, MU_Q_APP_TASKS, "/db", note_holders_home,
                          &home);
    const char *const ids[] = {"/db", home, "token", "the move", "planned"};
    const struct mu_command_request hold = {.struct_size = sizeof(hold),
                                            .type = MU_CMD_HOME_HOLD,
                                            .ids = ids,
                                            .id_count = COUNT_OF(ids),
                                            .hold_ms = MINUTE_MS};
    sicken(&d, a_standby(&d));
    for (size_t stops = 0; stops <= 1; stops++) {
        uint64_t c = world_command(&d.w, &hold);
        live_for(&d, 30000);
        assert_ok(&d.w, c);
        assert_int_equal(d.holder_stops, stops);
    }
    close_database(&d);
}

static void a_drain_stops_all_instances_whose_volumes_share_the_host(void **state)
{
    struct database d;
    (void)state;
    struct mu_app *a = database_app(RESIDENT, 2, "one");
    a->constraints[0].op = MU_OP_CLUSTER;
    open_with(&d, a, 1);
    d.wanted = 0;
    fake_drain(&d.w, fake_task(&d.w, d.holder)->agent);
    live_for(&d, 10000);
    assert_int_equal(d.holder_stopped_as, 2);
    close_database(&d);
}

static void a_start_with_fewer_instances_has_the_data_of_the_last_holder(void **state)
{
    static const char *const shrinks_as[] = {NULL, "one", "two"};
    (void)state;
    for (size_t n = 0; n < 3 * COUNT_OF(shrinks_as); n++) {
        struct database d;
        open_database(&d, RESIDENT, 1);
        d.is_judged = false;
        (void)snprintf(d.holder, sizeof(d.holder), "%s", fake_nth(&d.w, "/db", n % 3));
        mu_auto_free char *volume = mu_xstrdup(volume_of(&d.w, d.holder));
        if (shrinks_as[n / 3] != NULL) {
            put_database(&d, database_app(RESIDENT, 1, shrinks_as[n / 3]));
            live_for(&d, 20000);
            d.holder[0] = '\0'; /* the stop finds no holder */
        }
        put_database(&d, database_app(RESIDENT, 0, "one"));
        live_for(&d, 5000);
        fail_over(&d, 0);
        put_database(&d, database_app(RESIDENT, 1, "one"));
        live_for(&d, 10000);
        assert_string_equal(volume_of(&d.w, fake_nth(&d.w, "/db", 0)), volume);
        close_database(&d);
    }
}

static void canaries_and_strategies_end_with_the_holder(void **state)
{
    (void)state;
    for (uint32_t n = 0; n < 9; n++) {
        struct database d;
        open_database(&d, STATELESS, n);
        struct mu_app *a = database_app(STATELESS, 3, "two");
        a->upgrade.min_health_ppm = n / 3 * 500000;
        a->release.is_set = true;
        a->release.canaries = n % 3;
        a->release.watch_ms = 1000;
        a->release.deadline_ms = MINUTE_MS;
        put_database(&d, a);
        live_for(&d, MINUTE_MS);
        assert_false(view_deployment(&d.w).found);
        assert_int_equal(d.holder_stopped_as, 3);
        close_database(&d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_work_takes_one_instance_at_a_time_and_the_holder_last),
        cmocka_unit_test(a_broken_release_costs_one_standby_and_can_be_undone),
        cmocka_unit_test(the_wait_for_a_holder_ends_by_itself),
        cmocka_unit_test(a_release_repairs_unhealthy_instances),
        cmocka_unit_test(a_drain_waits_for_the_others_and_says_so),
        cmocka_unit_test(a_holder_without_its_agent_is_not_taken_first),
        cmocka_unit_test(a_single_server_makes_way_for_a_cluster_that_stops_as_a_whole),
        cmocka_unit_test(the_move_of_volumes_waits_for_the_others),
        cmocka_unit_test(a_drain_stops_all_instances_whose_volumes_share_the_host),
        cmocka_unit_test(a_start_with_fewer_instances_has_the_data_of_the_last_holder),
        cmocka_unit_test(canaries_and_strategies_end_with_the_holder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
