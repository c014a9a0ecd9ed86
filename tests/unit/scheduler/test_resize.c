/* An app with persistent volumes changes its resources, its ports and the size of its
 * volumes (plugins/framework/apps/machine/homes/resize.h). */
#include "residents_kit.h"

#include "lib/stride.h"

#define MB 1000
#define HUGE_MB 100000000

struct size {
    int64_t cpus_milli, mem_mb, disk_mb, volume_mb;
    size_t ports;
    uint16_t first_port; /* 0: any */
};
static const struct size small = {100, 32, 10, 100, 1, 0};
static const struct size large = {300, 64, 20, 150, 2, 0};

static struct mu_app *sized(uint32_t instances, struct size z)
{
    struct mu_app *a = resident_app(instances);
    a->cpus_milli = z.cpus_milli;
    a->mem_milli = z.mem_mb * MB;
    a->disk_milli = z.disk_mb * MB;
    a->disks[0].size_milli = z.volume_mb * MB;
    a->require_ports = z.first_port != 0;
    while (a->port_count < z.ports) {
        mu_app_add_port(a)->protocol = mu_xstrdup("tcp");
    }
    for (size_t i = 0; i < z.ports && a->require_ports; i++) {
        a->ports[i].port = (uint16_t)(z.first_port + i);
    }
    assert_int_equal(a->port_count, z.ports);
    return a;
}

/* Add the reserved ones among these resources to z. */
static void measure(const struct mu_resources *all, struct size *z)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resource *r = &all->v[i];
        if (!reservation_is_dynamic(r->role)) {
            continue;
        }
        int64_t *disk = reservation_is_volume(r->role) ? &z->volume_mb : &z->disk_mb;
        z->cpus_milli += strcmp(r->name, "cpus") == 0 ? r->scalar_milli : 0;
        z->mem_mb += strcmp(r->name, "mem") == 0 ? r->scalar_milli / MB : 0;
        *disk += strcmp(r->name, "disk") == 0 ? r->scalar_milli / MB : 0;
        for (size_t k = 0; k < r->range_count; k++) {
            z->ports += r->ranges[k].end - r->ranges[k].begin + 1;
        }
    }
}

static void assert_size(struct size got, struct size one, int64_t n)
{
    assert_int_equal(got.cpus_milli, n * one.cpus_milli);
    assert_int_equal(got.mem_mb, n * one.mem_mb);
    assert_int_equal(got.disk_mb, n * one.disk_mb);
    assert_int_equal(got.volume_mb, n * one.volume_mb);
    assert_int_equal(got.ports, (size_t)n * one.ports);
}

/* n instances of this size run, and nothing else is reserved. */
static void assert_runs(struct world *w, uint32_t n, struct size z)
{
    assert_false(view_deployment(w).found);
    assert_int_equal(fake_count(w, "/db", true, NULL), n);
    struct size used = {0}, reserved = {0};
    for (size_t i = 0; i < n; i++) {
        const struct mu_resources *r =
            &fake_task(w, fake_nth(w, "/db", i))->info->resources;
        measure(r, &used);
        assert_true(z.first_port == 0 || mu_resources_has_port(r, z.first_port));
    }
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        measure(&w->agents[i].total, &reserved);
    }
    assert_size(used, z, n);
    assert_size(reserved, z, n);
}

static void change(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put_forced(w, a);
    world_run(w);
    assert_ok(w, c);
    world_advance(w, 10000);
}

static char *open_with(struct world *w, uint32_t instances, struct size z)
{
    world_open(w);
    change(w, sized(instances, z));
    return mu_xstrdup(volume_of(w, fake_nth(w, "/db", 0)));
}

static const char *first_port(struct world *w)
{
    return mu_pairs_get(&fake_task(w, fake_nth(w, "/db", 0))->info->command.env, "PORT0");
}

static void an_instance_changes_its_size_and_keeps_its_volume(void **state)
{
    (void)state;
    static const struct size sizes[] = {
        {200, 32, 10, 100, 1, 0}, {100, 16, 0, 100, 1, 0},    {50, 64, 30, 100, 3, 0},
        {50, 64, 0, 120, 1, 0},   {50, 64, 0, 120, 2, 31001}, {50, 64, 0, 130, 2, 31002},
        {100, 32, 10, 200, 1, 0},
    };
    struct world w;
    mu_auto_free char *volume = open_with(&w, 1, small);
    mu_auto_free char *port = mu_xstrdup(first_port(&w));
    for (size_t i = 0; i < MU_COUNT_OF(sizes); i++) {
        change(&w, sized(1, sizes[i]));
        assert_runs(&w, 1, sizes[i]);
        assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
        if (i < 4) {
            assert_string_equal(first_port(&w), port);
        }
    }
    assert_true(w.suppressed);
    assert_int_equal(w.warnings, 0);
    world_close(&w);
}

static void without_room_the_old_instance_keeps_running(void **state)
{
    (void)state;
    static const struct {
        struct size size;
        const char *why;
    } cases[] = {
        {{100, HUGE_MB, 10, 100, 1, 0}, " MB of memory, and the host has "},
        {{200, 32, 10, HUGE_MB, 1, 0}, " MB of disk for 'data'"},
        {{200, 32, 10, 100, 1, 80}, "needs port 80, which the host does not offer"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world w;
        free(open_with(&w, 1, small));
        change(&w, sized(1, cases[i].size));
        world_crash(&w);
        world_advance(&w, 10 * MINUTE_MS);
        assert_non_null(strstr(view_deployment(&w).waiting_for, "keeps running until"));
        assert_non_null(strstr(view_deployment(&w).waiting_for, cases[i].why));
        /* The old size is no shrinking, because the volume has not grown. */
        change(&w, sized(1, small));
        assert_runs(&w, 1, small);
        assert_int_equal(w.kills, 0);
        world_close(&w);
    }
}

static void without_room_a_failed_instance_starts_again_as_it_was(void **state)
{
    (void)state;
    struct world w;
    mu_auto_free char *volume = open_with(&w, 1, small);
    struct size z = large;
    z.mem_mb = HUGE_MB;
    change(&w, sized(1, z));
    fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
    world_advance(&w, 10000);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    assert_non_null(strstr(view_deployment(&w).waiting_for, " MB of memory"));
    /* A program that fails at once is not started all the time. */
    w.run_state = 'f';
    size_t launched = w.launched;
    fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
    world_advance(&w, MINUTE_MS);
    assert_in_range(w.launched - launched, 1, 12);
    w.run_state = 0;
    change(&w, sized(1, small));
    assert_runs(&w, 1, small);
    assert_int_equal(w.kills, 0);
    world_close(&w);
}

static void the_change_goes_on_when_the_host_has_room(void **state)
{
    (void)state;
    struct world w;
    free(open_with(&w, 1, small));
    struct fake_agent *host = &w.agents[fake_task(&w, fake_nth(&w, "/db", 0))->agent];
    struct size z = small;
    z.mem_mb = HUGE_MB;
    change(&w, sized(1, z));
    assert_int_equal(
        mu_resources_add_scalar(&host->total, "mem", "*", (int64_t)HUGE_MB * MB, NULL),
        0);
    world_advance(&w, 10000);
    assert_runs(&w, 1, z);
    world_close(&w);
}

/* The first instance has the new size and never becomes ready. The second instance has
 * its addition, and waits for its turn. */
static void a_rollback_gives_back_the_additions_and_shrinks_no_volume(void **state)
{
    (void)state;
    for (int crashes = 0; crashes < 2; crashes++) {
        struct world w;
        free(open_with(&w, 2, small));
        w.auto_run = false;
        change(&w, sized(2, large));
        assert_int_equal(w.kills, 1);
        w.auto_run = true;
        w.offer_nothing = true;
        change(&w, sized(2, small));
        if (crashes == 1) {
            world_crash(&w);
        }
        w.offer_nothing = false;
        world_advance(&w, 5 * MINUTE_MS);
        struct size mean = small;
        mean.volume_mb = (small.volume_mb + large.volume_mb) / 2;
        assert_runs(&w, 2, mean);
        /* The definition is smaller than a volume, but may be sent again. */
        change(&w, sized(1, small));
        world_close(&w);
    }
}

static void a_crash_at_any_commit_loses_no_volume_and_leaves_no_reservation(void **state)
{
    (void)state;
    struct size last = small;
    last.volume_mb = large.volume_mb;
    for (uint64_t at = 1; at < 40; at += test_stride()) {
        for (int answered = 0; answered < 2; answered++) {
            struct world w;
            mu_auto_free char *volume = open_with(&w, 2, small);
            w.crash_at = w.durable + at;
            w.crash_answered = answered == 1;
            const struct size steps[] = {large, last};
            for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
                /* A user repeats a request that has got no answer. */
                for (int k = 0; k < 2; k++) {
                    (void)world_put_forced(&w, sized(2, steps[i]));
                    world_run(&w);
                    world_advance(&w, 3 * MINUTE_MS);
                }
                assert_runs(&w, 2, steps[i]);
            }
            assert_true(strcmp(volume_of(&w, fake_nth(&w, "/db", 0)), volume) == 0 ||
                        strcmp(volume_of(&w, fake_nth(&w, "/db", 1)), volume) == 0);
            world_close(&w);
        }
    }
}

static void an_idle_home_gets_the_new_size_when_it_is_used_again(void **state)
{
    (void)state;
    struct world w;
    mu_auto_free char *volume = open_with(&w, 1, small);
    change(&w, sized(0, small));
    change(&w, sized(0, large));
    change(&w, sized(1, large));
    assert_runs(&w, 1, large);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    /* Without room the instance waits. It must not begin elsewhere without its data. */
    struct size z = large;
    z.mem_mb = HUGE_MB;
    change(&w, sized(0, z));
    change(&w, sized(1, z));
    assert_non_null(strstr(view_queue(&w, "/db").waiting_for, " MB of memory"));
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
}

static void a_stopped_app_starts_with_other_ports_under_a_new_leader(void **state)
{
    (void)state;
    struct world w;
    free(open_with(&w, 1, small));
    change(&w, sized(0, small));
    change(&w, sized(0, large));
    world_crash(&w);
    change(&w, sized(1, large));
    assert_runs(&w, 1, large);
    world_close(&w);
}

static void a_master_that_drops_the_reservation_is_not_asked_all_the_time(void **state)
{
    (void)state;
    struct world w;
    free(open_with(&w, 1, small));
    size_t accepts = w.accepts;
    w.drops_operations = true;
    change(&w, sized(1, large));
    assert_true(w.accepts - accepts < 10);
    assert_int_equal(w.kills, 0);
    assert_non_null(strstr(view_deployment(&w).waiting_for, "operation dropped"));
    w.drops_operations = false;
    world_advance(&w, 5 * MINUTE_MS);
    assert_runs(&w, 1, large);
    world_close(&w);
}

static struct mu_app *with_other_volumes(int how)
{
    struct mu_app *a = sized(1, small);
    if (how == 0) {
        a->disks[0].size_milli -= MB;
    } else if (how == 1) {
        mu_text_set(&a->disks[0].container_path, "other");
    } else if (how == 2) {
        *mu_app_add_disk(a) = (struct mu_persistent_volume){
            .container_path = mu_xstrdup("log"), .disk = MU_DISK_ROOT, .size_milli = MB};
    } else {
        a->disks[0].disk = MU_DISK_PATH;
    }
    return a;
}

static void a_volume_with_data_cannot_shrink_or_move(void **state)
{
    (void)state;
    static const char *const texts[] = {
        [0] = "cannot shrink.", [3] = "cannot move to another disk."};
    struct world w;
    free(open_with(&w, 1, small));
    change(&w, sized(0, small));
    for (int how = 0; how < 4; how += 3) {
        uint64_t c = world_put(&w, with_other_volumes(how));
        world_run(&w);
        assert_int_equal(world_reply(&w, c)->status, MU_E_INVALID);
        assert_non_null(strstr(world_reply(&w, c)->text, texts[how]));
    }
    world_close(&w);
}

static void an_app_without_data_changes_freely(void **state)
{
    (void)state;
    for (int how = 0; how < 3; how++) {
        struct world w;
        world_open(&w);
        /* The request for the first volume is lost, so its home stays without a task. */
        w.drops_operations = true;
        change(&w, sized(1, small));
        w.drops_operations = false;
        change(&w, with_other_volumes(how));
        assert_false(view_deployment(&w).found);
        assert_int_equal(count_volumes(&w), how == 2 ? 2 : 1);
        world_close(&w);
    }
    struct world w;
    world_open(&w);
    change(&w, make_app("/db", 1));
    change(&w, sized(1, small));
    assert_runs(&w, 1, small);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_instance_changes_its_size_and_keeps_its_volume),
        cmocka_unit_test(without_room_the_old_instance_keeps_running),
        cmocka_unit_test(without_room_a_failed_instance_starts_again_as_it_was),
        cmocka_unit_test(the_change_goes_on_when_the_host_has_room),
        cmocka_unit_test(a_rollback_gives_back_the_additions_and_shrinks_no_volume),
        cmocka_unit_test(a_crash_at_any_commit_loses_no_volume_and_leaves_no_reservation),
        cmocka_unit_test(an_idle_home_gets_the_new_size_when_it_is_used_again),
        cmocka_unit_test(a_stopped_app_starts_with_other_ports_under_a_new_leader),
        cmocka_unit_test(a_master_that_drops_the_reservation_is_not_asked_all_the_time),
        cmocka_unit_test(a_volume_with_data_cannot_shrink_or_move),
        cmocka_unit_test(an_app_without_data_changes_freely),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
