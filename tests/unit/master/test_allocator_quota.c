/* The allocator with quotas: guarantees stay free, and limits hold. */
#include "allocator_kit.h"

#include <muster/time.h>

#include "base/check.h"

#define NO_LIMIT INT64_MAX

/* A quota for cpus (in thousandths) and mem. Each CPU comes with 100 MiB. */
static void
set_quota(struct world *w, const char *role, int64_t guarantee_milli, int64_t limit_milli)
{
    const struct alloc_quota_item items[] = {
        {"cpus", guarantee_milli, limit_milli},
        {"mem", guarantee_milli * 100,
         limit_milli == NO_LIMIT ? NO_LIMIT : limit_milli * 100},
    };
    allocator_set_quota(&w->al, role, items, MU_COUNT_OF(items));
}

static void add_agents(struct world *w, int count)
{
    for (int i = 0; i < count; i++) {
        world_add_agent(w, "cpus:1;mem:100;ports:[1-9]");
    }
}

static void expect_holding(struct world *w, struct world_framework *f, const char *text)
{
    struct mu_buf b;
    mu_buf_init(&b, 200);
    mu_resources_format(&world_last(w, f)->resources, &b);
    assert_string_equal(mu_buf_str(&b), text);
    mu_buf_release(&b);
}

static void guarantee_stays_free_for_an_absent_framework(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    set_quota(&w, "prod", 3000, NO_LIMIT);
    world_add_framework(&w, "a", "test");
    add_agents(&w, 10);
    assert_string_equal(world_run(&w), "aaaaaaa");
    world_add_framework(&w, "p", "prod/web");
    assert_string_equal(world_run(&w), "ppp");
    world_destroy(&w);
}

/* The role "prod" gets its whole guarantee, even when it already has the larger share. */
static void guarantee_comes_before_fairness(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    set_quota(&w, "prod", 6000, NO_LIMIT);
    world_add_framework(&w, "a", "test");
    world_add_framework(&w, "p", "prod");
    add_agents(&w, 10);
    world_run(&w);
    assert_int_equal(world_held(&w, "prod", "cpus"), 6000);
    assert_int_equal(world_held(&w, "test", "cpus"), 4000);
    world_destroy(&w);
}

static void offer_is_reduced_to_the_quota_limit(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    set_quota(&w, "small", 0, 1500);
    struct world_framework *s = world_add_framework(&w, "s", "small/1");
    world_add_framework(&w, "t", "small/2");
    world_add_agent(&w, "cpus:4;mem:400;ports:[1-9]");
    assert_string_equal(world_run(&w), "s");
    expect_holding(&w, s, "cpus:1.5;mem:150;ports:[1-9]");
    /* The limit applies to the sum of all roles below "small". */
    world_add_agent(&w, "cpus:4;mem:400");
    assert_string_equal(world_run(&w), "");
    /* Another role gets the rest of both agents. */
    struct world_framework *a = world_add_framework(&w, "a", "*");
    assert_string_equal(world_run(&w), "aa");
    assert_int_equal(world_held(&w, "*", "cpus"), 6500);
    /* When the role's resources become free, the role gets offers up to its limit
     * again. */
    world_free(&w, world_last(&w, a));
    world_free(&w, world_last(&w, s));
    allocator_suppress(&w.al, &a->alloc, NULL);
    world_run(&w);
    assert_int_equal(world_held(&w, "small", "cpus"), 1500);
    world_destroy(&w);
}

static void role_with_a_limit_of_zero_gets_no_offers(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    set_quota(&w, "none", 0, 0);
    world_add_framework(&w, "n", "none");
    add_agents(&w, 2);
    assert_string_equal(world_run(&w), "");
    allocator_set_quota(&w.al, "none", NULL, 0);
    assert_string_equal(world_run(&w), "nn");
    world_destroy(&w);
}

/* Resources that are reserved for the role count as consumed, even if no task uses
 * them. */
static void reservations_are_a_part_of_the_quota(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    set_quota(&w, "prod", 3000, 3000);
    world_add_framework(&w, "a", "test");
    world_add_agent(&w, "cpus(prod/web):2;mem(prod):200");
    add_agents(&w, 5);
    assert_string_equal(world_run(&w), "aaaa");
    world_add_framework(&w, "p", "prod/web");
    world_run(&w);
    assert_int_equal(world_held(&w, "prod", "cpus"), 3000);
    world_destroy(&w);
}

/* Resources that were held back for a quota are offered when the quota no longer needs
 * them. */
static void held_back_resources_are_offered_when_the_guarantee_is_met(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    set_quota(&w, "prod", 3000, NO_LIMIT);
    world_add_framework(&w, "a", "test");
    add_agents(&w, 5);
    assert_string_equal(world_run(&w), "aa");
    assert_true(allocator_deadline_ms(&w.al) <= 1000);
    w.now_ms = 1000;
    assert_string_equal(world_run(&w), "");
    /* Nothing has changed since the last run, so no further run is due. */
    assert_true(allocator_deadline_ms(&w.al) == MU_NEVER_MS);
    world_add_agent(&w, "cpus(prod):3;mem(prod):300"); /* this fulfils the guarantee */
    assert_string_equal(world_run(&w), "");
    assert_int_equal(allocator_deadline_ms(&w.al), 2000);
    w.now_ms = 2000;
    assert_string_equal(world_run(&w), "aaa");
    world_destroy(&w);
}

/* An inactive agent cannot fulfil a guarantee. */
static void inactive_agents_do_not_count_as_headroom_for_a_guarantee(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    set_quota(&w, "prod", 2000, NO_LIMIT);
    add_agents(&w, 4);
    allocator_activate_agent(&w.al, &w.agents.v[0]->alloc, false);
    allocator_activate_agent(&w.al, &w.agents.v[1]->alloc, false);
    world_add_framework(&w, "a", "test");
    assert_string_equal(world_run(&w), "");
    allocator_activate_agent(&w.al, &w.agents.v[0]->alloc, true);
    assert_string_equal(world_run(&w), "a");
    world_destroy(&w);
}

static void new_quota_counts_the_resources_that_the_role_already_holds(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    world_add_framework(&w, "p", "prod");
    add_agents(&w, 2);
    assert_string_equal(world_run(&w), "pp");
    set_quota(&w, "prod", 3000, 3000);
    add_agents(&w, 4);
    assert_string_equal(world_run(&w), "p");
    world_destroy(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(guarantee_stays_free_for_an_absent_framework),
        cmocka_unit_test(guarantee_comes_before_fairness),
        cmocka_unit_test(offer_is_reduced_to_the_quota_limit),
        cmocka_unit_test(role_with_a_limit_of_zero_gets_no_offers),
        cmocka_unit_test(reservations_are_a_part_of_the_quota),
        cmocka_unit_test(held_back_resources_are_offered_when_the_guarantee_is_met),
        cmocka_unit_test(inactive_agents_do_not_count_as_headroom_for_a_guarantee),
        cmocka_unit_test(new_quota_counts_the_resources_that_the_role_already_holds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
