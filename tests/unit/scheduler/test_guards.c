/* Random commands on Compose services that mount one volume. Without force, and without a
 * file that declares it, two processes never run on that volume. */
#include "releases_kit.h"

#include "base/prng.h"

#define IMAGE "db@sha256:0000000000000000000000000000000000000000000000000000000000000000"

static struct world world, *const w = &world;
static const char *const ids[] = {"/shop/a", "/shop/b", "/shop/c"};

static struct mu_app *service(const char *id, uint32_t instances, bool writes)
{
    struct mu_app *a = version(id, writes ? "write" : "idle", 0);
    a->instances = instances;
    a->release.watch_ms = 3000;
    a->has_container = true;
    a->container_type = MU_CONTAINER_DOCKER;
    a->upgrade = (struct mu_upgrade_strategy){0};
    set_text(&a->image, IMAGE);
    make_service(a);
    if (writes) {
        mu_pairs_add(&a->parameters, "mount", "type=volume,target=/data,source=data");
    }
    return a;
}

static size_t count_writers(void)
{
    size_t writers = 0;
    for (size_t i = 0; i < MU_COUNT_OF(ids); i++) {
        writers += fake_count(w, ids[i], false, "write");
    }
    return writers;
}

/* Takes both apps. `b` may be NULL. */
static int put_services(struct mu_command_request c, struct mu_app *a, struct mu_app *b)
{
    const struct mu_app *apps[] = {a, b};
    c.struct_size = sizeof(c);
    c.type = MU_CMD_APPS_PUT;
    c.apps = apps;
    c.app_count = b != NULL ? 2 : 1;
    uint64_t command = world_command(w, &c);
    world_run(w);
    mu_app_unref(a);
    mu_app_unref(b);
    return world_reply(w, command)->status;
}

/* Only one of the two writes, because one request that has both declares their sharing.
 */
static int put_random(struct mu_prng *prng)
{
    size_t first = mu_prng_below(prng, 3);
    struct mu_app *a =
        service(ids[first], (uint32_t)mu_prng_below(prng, 3), mu_prng_below(prng, 4) > 0);
    struct mu_app *b = NULL;
    if (mu_prng_below(prng, 2) == 0) {
        uint32_t instances = (uint32_t)mu_prng_below(prng, 2);
        b = service(ids[(first + 1) % 3], instances, false);
    }
    const struct mu_command_request c = {.force = mu_prng_below(prng, 2) == 0,
                                         .keeps_guards = true};
    return put_services(c, a, b);
}

static void no_sequence_of_changes_adds_a_writer(void **state)
{
    (void)state;
    size_t refusals = 0, steps_with_writer = 0;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct mu_prng prng;
        mu_prng_seed(&prng, seed);
        world_open(w);
        for (size_t i = 0; i < MU_COUNT_OF(ids); i++) {
            deploy(w, service(ids[i], 1, i == 0));
        }
        world_advance(w, 10000);
        for (int step = 0; step < 30; step++) {
            const char *cmd = mu_prng_below(&prng, 2) == 0 ? "write" : "idle";
            if (mu_prng_below(&prng, 4) == 0 && task_with(w, cmd) != NULL) {
                end_one(w, cmd, MU_TASK_FAILED); /* a release then rolls back */
            } else {
                refusals += put_random(&prng) == MU_E_INVALID;
            }
            world_advance(w, 1500 * mu_prng_below(&prng, 4));
            if (count_writers() > 1) {
                fail_msg("two writers with seed %d at step %d", (int)seed, step);
            }
            steps_with_writer += count_writers();
        }
        world_close(w);
    }
    assert_true(refusals > 100 && steps_with_writer > 100);
}

static void declared_sharing_survives_a_stop_and_a_start(void **state)
{
    (void)state;
    const struct mu_command_request plain = {0},
                                    file = {.declared = ids, .declared_count = 2};
    world_open(w);
    assert_int_equal(
        put_services(file, service(ids[0], 1, true), service(ids[1], 0, true)), 0);
    for (uint32_t i = 1; i <= 3; i++) {
        world_advance(w, 10000);
        assert_int_equal(put_services(plain, service(ids[1], i % 2, true), NULL), 0);
    }
    assert_int_equal(put_services(file, service(ids[2], 1, true), NULL), MU_E_INVALID);
    assert_int_equal(count_writers(), 2);
    world_close(w);
}

static void skip_row(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

/* Store more versions than the scheduler keeps. */
static void outlive_versions(const char *id, uint32_t instances)
{
    for (int64_t i = 1; i <= 60; i++) {
        struct mu_app *a = service(id, instances, true);
        a->backoff_ms = 1000 + (uint64_t)i;
        assert_int_equal(put_services((struct mu_command_request){0}, a, NULL), 0);
        world_advance(w, 10000);
    }
    assert_true(scheduler_query(w->s, &w->now, MU_Q_APP_VERSIONS, id, skip_row, NULL) <
                60);
}

static void accepted_sharing_outlasts_the_versions_and_the_leader(void **state)
{
    (void)state;
    const struct mu_command_request plain = {0}, forced = {.force = true};
    world_open(w);
    deploy(w, service(ids[0], 1, true));
    assert_int_equal(put_services(plain, service(ids[0], 2, true), NULL), MU_E_INVALID);
    assert_int_equal(put_services(plain, service(ids[1], 1, true), NULL), MU_E_INVALID);
    assert_int_equal(
        put_services(forced, service(ids[0], 2, true), service(ids[1], 1, true)), 0);
    world_advance(w, 10000);
    assert_int_equal(
        put_services(plain, service(ids[0], 0, true), service(ids[1], 0, true)), 0);
    world_advance(w, 10000);
    outlive_versions(ids[0], 0);
    outlive_versions(ids[1], 0);
    world_crash(w);
    world_advance(w, 10000);
    assert_int_equal(
        put_services(plain, service(ids[0], 2, true), service(ids[1], 1, true)), 0);
    world_advance(w, 10000);
    assert_int_equal(count_writers(), 3);
    assert_int_equal(put_services(plain, service(ids[1], 2, true), NULL), MU_E_INVALID);
    assert_int_equal(put_services(plain, service(ids[2], 1, true), NULL), MU_E_INVALID);
    world_close(w);
}

static void a_label_alone_makes_no_service(void **state)
{
    (void)state;
    const struct {
        bool has_limits; /* as every released CLI writes */
        int status;
    } rows[] = {{false, 0}, {true, MU_E_INVALID}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        world_open(w);
        for (uint32_t instances = 1; instances <= 2; instances++) {
            struct mu_app *a = service(ids[0], instances, true);
            mu_app_set_compose(a, NULL);
            a->limits.mem_milli = rows[i].has_limits ? MU_UNLIMITED : 0;
            assert_int_equal(put_services((struct mu_command_request){0}, a, NULL),
                             instances == 2 ? rows[i].status : 0);
            world_advance(w, 10000);
            world_crash(w);
            world_advance(w, 10000);
        }
        world_close(w);
    }
}

/* Make the registry look as a release before 0.6.0 has left it. */
static void remove_descriptions(void)
{
    mu_omap_foreach (e, &w->records) {
        const struct scheduler_record *r = e->value;
        if (r->app != NULL) {
            mu_app_set_compose((struct mu_app *)(uintptr_t)r->app, NULL);
        }
    }
}

static void a_stopped_service_without_a_description_may_share_as_it_did(void **state)
{
    (void)state;
    static const struct {
        uint32_t before[2], after[2];
        int status;
    } rows[] = {{{2, 0}, {2, 0}, 0},
                {{1, 1}, {1, 1}, 0},
                {{1, 0}, {2, 0}, MU_E_INVALID},
                {{1, 0}, {1, 1}, MU_E_INVALID}};
    const struct mu_command_request plain = {0}, forced = {.force = true};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const uint32_t *before = rows[i].before, *after = rows[i].after;
        world_open(w);
        assert_int_equal(
            put_services(forced, service(ids[0], before[0], true),
                         before[1] > 0 ? service(ids[1], before[1], true) : NULL),
            0);
        world_advance(w, 10000);
        assert_int_equal(put_services(forced, service(ids[0], 0, true),
                                      service(ids[1], 0, before[1] > 0)),
                         0);
        world_advance(w, 10000);
        remove_descriptions();
        size_t record_count = w->records.count;
        world_crash(w);
        world_advance(w, 10000);
        assert_int_equal(w->records.count, record_count);
        assert_int_equal(
            put_services(plain, service(ids[0], after[0], true),
                         after[1] > 0 ? service(ids[1], after[1], true) : NULL),
            rows[i].status);
        world_close(w);
    }
}

static void a_service_that_gets_its_description_keeps_its_task(void **state)
{
    (void)state;
    world_open(w);
    deploy(w, service(ids[0], 1, true));
    world_advance(w, 10000);
    remove_descriptions();
    size_t record_count = w->records.count;
    world_crash(w);
    world_advance(w, 10000);
    assert_int_equal(
        put_services((struct mu_command_request){0}, service(ids[0], 1, true), NULL), 0);
    world_advance(w, 10000);
    assert_int_equal(w->launched, 1);
    assert_int_equal(w->records.count, record_count);
    world_close(w);
}

static void a_failed_rename_returns_the_data_to_one_writer(void **state)
{
    (void)state;
    world_open(w);
    deploy(w, service(ids[0], 1, true));
    world_advance(w, 10000);
    assert_int_equal(put_services((struct mu_command_request){0},
                                  service(ids[0], 0, true), service(ids[1], 1, true)),
                     0);
    assert_int_equal(fake_count(w, ids[1], false, "write"), 1);
    end_one(w, "write", MU_TASK_FAILED);
    world_advance(w, 60000);
    assert_int_equal(fake_count(w, ids[0], true, "write"), 1);
    assert_int_equal(count_writers(), 1);
    world_close(w);
}

static void a_rollback_restores_a_pruned_service_that_shared_the_data(void **state)
{
    (void)state;
    const struct mu_command_request file = {.declared = ids, .declared_count = 2},
                                    pruning = {.ids = ids + 1, .id_count = 1};
    struct mu_app *broken = service(ids[0], 1, true);
    set_text(&broken->cmd, "broken");
    world_open(w);
    assert_int_equal(
        put_services(file, service(ids[0], 1, true), service(ids[1], 1, true)), 0);
    world_advance(w, 10000);
    assert_int_equal(put_services(pruning, broken, NULL), 0);
    end_one(w, "broken", MU_TASK_FAILED);
    world_advance(w, 60000);
    assert_int_equal(count_writers(), 2);
    world_close(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_sequence_of_changes_adds_a_writer),
        cmocka_unit_test(accepted_sharing_outlasts_the_versions_and_the_leader),
        cmocka_unit_test(a_label_alone_makes_no_service),
        cmocka_unit_test(a_stopped_service_without_a_description_may_share_as_it_did),
        cmocka_unit_test(a_service_that_gets_its_description_keeps_its_task),
        cmocka_unit_test(a_failed_rename_returns_the_data_to_one_writer),
        cmocka_unit_test(a_rollback_restores_a_pruned_service_that_shared_the_data),
        cmocka_unit_test(declared_sharing_survives_a_stop_and_a_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
