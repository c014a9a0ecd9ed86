/* The homes of apps with persistent volumes: where they are made, and how they are given
 * up while hosts are away or the registry is slow. test_residents.c has the life of an
 * instance. */
#include "residents_kit.h"

#include <errno.h>

static void volumes_are_destroyed_when_their_host_returns_late(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    size_t host = fake_task(&w, fake_nth(&w, "/db", 0))->agent;
    w.agents[host].is_drained = true; /* no offers */
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 20 * MINUTE_MS);
    /* A host that never returns must cause only a few requests for offers. */
    size_t revives = w.revives;
    world_advance(&w, 62 * MINUTE_MS);
    assert_in_range(w.revives - revives, 0, 13);
    assert_true(w.suppressed);
    w.agents[host].is_drained = false;
    world_advance(&w, 5 * MINUTE_MS);
    assert_false(has_reservations(&w));
    world_advance(&w, 30 * MINUTE_MS);
    assert_int_equal(world_records(&w, "homes/"), 0);
    revives = w.revives;
    world_advance(&w, 30 * MINUTE_MS);
    assert_int_equal(w.revives, revives);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(volumes_are_destroyed_when_their_host_returns_late),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
