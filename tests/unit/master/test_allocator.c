/* The allocator alone: the order of frameworks and roles, filters, suppression, and that
 * the work depends only on what has changed. */
#include "allocator_kit.h"

#include <stdio.h>

#include <muster/time.h>

#include "base/check.h"
#include "lib/invariants.h"

static void refuse(struct world *w,
                   struct world_framework *f,
                   const char *role,
                   struct world_agent *a,
                   const char *resources,
                   uint64_t until_ms)
{
    struct mu_resources r = {0};
    assert_int_equal(mu_resources_parse(resources, "*", &r, NULL), 0);
    allocator_refuse(&w->al, allocator_seat(&w->al, &f->alloc, role), &a->alloc, &r,
                     until_ms);
    mu_resources_release(&r);
}

static void charge(struct world *w,
                   struct world_framework *f,
                   const char *role,
                   const char *resources,
                   int sign)
{
    struct mu_resources r = {0};
    assert_int_equal(mu_resources_parse(resources, "*", &r, NULL), 0);
    allocator_charge(&w->al, allocator_seat(&w->al, &f->alloc, role), &r, sign);
    mu_resources_release(&r);
}

static const char *run_at(struct world *w, uint64_t now_ms)
{
    w->now_ms = now_ms;
    return world_run(w);
}

/* ---- the order of frameworks ---- */

static void equal_shares_alternate_by_id(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    world_add_framework(&w, "b", "*");
    world_add_framework(&w, "a", "*");
    for (int i = 0; i < 4; i++) {
        world_add_agent(&w, "cpus:1;mem:100");
    }
    assert_string_equal(world_run(&w), "abab");
    world_destroy(&w);
}

static void
with_equal_shares_the_framework_that_waited_longer_gets_the_offer(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "*");
    world_add_framework(&w, "b", "*");
    world_add_agent(&w, "cpus:1;mem:100");
    assert_string_equal(world_run(&w), "a");
    world_free(&w, world_last(&w, a));
    assert_string_equal(world_run(&w), "b"); /* neither holds anything */
    world_destroy(&w);
}

static void framework_with_the_smaller_dominant_share_gets_the_offer(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "*");
    struct world_framework *b = world_add_framework(&w, "b", "*");
    world_add_agent(&w, "cpus:10;mem:1000");
    world_run(&w);
    world_free(&w, world_last(&w, a));
    charge(&w, a, "*", "cpus:1;mem:800", 1); /* 80 % of the memory */
    charge(&w, b, "*", "cpus:3;mem:10", 1);  /* 30 % of the cpus */
    assert_string_equal(world_run(&w), "b");
    charge(&w, a, "*", "cpus:1;mem:800", -1);
    charge(&w, b, "*", "cpus:3;mem:10", -1);
    world_destroy(&w);
}

/* ---- the order of roles ---- */

/* All eight agents have the same size. `trace` lists the framework that gets each agent,
 * in order. */
static void roles_are_compared_at_each_level(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        const char *roles[4]; /* of the frameworks a, b, c and d */
        const char *trace;
    } cases[] = {
        {"roles share first, then their frameworks", {"x", "x", "y"}, "acbcacbc"},
        {"children share what their parent gets", {"x/1", "x/2", "y"}, "acbcacbc"},
        /* The frameworks of x compete as a third child of x. */
        {"a parent competes with its children", {"x", "x/1", "x/2"}, "abcabcab"},
        {"the frameworks of a parent role together count as one child role",
         {"x", "x", "x/1"},
         "acbcacbc"},
        {"a deeply nested role gets the same share as a top-level role",
         {"x/1/2/3/4", "y"},
         "abababab"},
        {"roles with equal shares are ordered by name", {"z", "y", "*"}, "cbacbacb"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world w;
        world_create(&w);
        for (size_t f = 0; f < 4 && cases[i].roles[f] != NULL; f++) {
            world_add_framework(&w, (const char[]){(char)('a' + f), '\0'},
                                cases[i].roles[f]);
        }
        for (int k = 0; k < 8; k++) {
            world_add_agent(&w, "cpus:1;mem:100");
        }
        const char *trace = world_run(&w);
        if (strcmp(trace, cases[i].trace) != 0) {
            fail_msg("%s: %s instead of %s", cases[i].what, trace, cases[i].trace);
        }
        world_destroy(&w);
    }
}

static void weights_multiply_the_share_at_their_level(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    allocator_set_weight(&w.al, "x", 3000);
    allocator_set_weight(&w.al, "x/2", 2000);
    allocator_set_weight(&w.al, "unused", 5000);
    world_add_framework(&w, "a", "x/1");
    world_add_framework(&w, "b", "x/2");
    world_add_framework(&w, "c", "y");
    for (int i = 0; i < 120; i++) {
        world_add_agent(&w, "cpus:1;mem:100");
    }
    world_run(&w);
    assert_in_range(world_held(&w, "x", "cpus"), 89000, 91000);
    assert_in_range(world_held(&w, "x/2", "cpus"), 59000, 61000);
    /* A new weight applies from the next offer on. */
    allocator_set_weight(&w.al, "x", 1000);
    while (w.holdings.count > 0) {
        world_free(&w, w.holdings.v[0]);
    }
    world_run(&w);
    assert_in_range(world_held(&w, "x", "cpus"), 59000, 61000);
    world_destroy(&w);
}

/* docs/mesos/fair-sharing.md shows this example. */
static void example_in_the_fair_sharing_docs_is_correct(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    allocator_set_weight(&w.al, "prod", 2000);
    world_add_framework(&w, "db ", "prod/db");
    struct world_framework *web = world_add_framework(&w, "web ", "prod/web");
    world_add_framework(&w, "ci ", "test");
    for (int i = 0; i < 12; i++) {
        world_add_agent(&w, "cpus:4;mem:8192");
    }
    assert_string_equal(world_run(&w), "db ci web ci db web ci db web ci db web ");
    world_remove_framework(&w, web);
    assert_string_equal(world_run(&w), "db db db db ");
    world_destroy(&w);
}

static void each_role_of_a_framework_gets_its_own_share(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    world_add_framework(&w, "a", "x,y");
    world_add_framework(&w, "b", "z");
    for (int i = 0; i < 30; i++) {
        world_add_agent(&w, "cpus:1;mem:100");
    }
    world_run(&w);
    assert_int_equal(world_held(&w, "x", "cpus"), 10000);
    assert_int_equal(world_held(&w, "y", "cpus"), 10000);
    assert_int_equal(world_held(&w, "z", "cpus"), 10000);
    world_destroy(&w);
}

/* After a framework has left a role, its tasks count towards that role's share until they
 * end. */
static void framework_that_leaves_a_role_keeps_its_tasks_there(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "x");
    world_add_framework(&w, "b", "x");
    world_add_framework(&w, "c", "y");
    world_add_agent(&w, "cpus:1;mem:100");
    assert_string_equal(world_run(&w), "a");
    world_set_roles(&w, a, "y");
    world_add_agent(&w, "cpus:1;mem:100");
    world_add_agent(&w, "cpus:1;mem:100");
    assert_string_equal(world_run(&w), "ab"); /* y, then x */
    assert_int_equal(world_held(&w, "x", "cpus"), 2000);
    world_free(&w, w.holdings.v[0]);
    assert_string_equal(world_run(&w), "c");
    assert_int_equal(a->alloc.seats.count, 1);
    world_destroy(&w);
}

static void framework_without_roles_gets_nothing(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "");
    world_add_agent(&w, "cpus:1;mem:100");
    assert_string_equal(world_run(&w), "");
    world_set_roles(&w, a, "x");
    assert_string_equal(world_run(&w), "a");
    world_destroy(&w);
}

/* ---- reservations ---- */

static void reserved_resources_go_to_the_role_and_below(void **state)
{
    (void)state;
    static const struct {
        const char *role, *gets;
    } cases[] = {
        {"*", "cpus:1"},
        {"other", "cpus:1"},
        {"engine", "cpus:1"},
        {"eng", "cpus:1;cpus(eng):2"},
        {"eng/web", "cpus:1;cpus(eng):2;cpus(eng/web):4"},
        {"eng/web/shop", "cpus:1;cpus(eng):2;cpus(eng/web):4"},
        {"eng/db", "cpus:1;cpus(eng):2"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world w;
        world_create(&w);
        struct world_framework *f = world_add_framework(&w, "f", cases[i].role);
        world_add_agent(&w, "cpus:1;cpus(eng):2;cpus(eng/web):4");
        assert_string_equal(world_run(&w), "f");
        struct mu_buf text;
        mu_buf_init(&text, 200);
        mu_resources_format(&world_last(&w, f)->resources, &text);
        assert_string_equal(mu_buf_str(&text), cases[i].gets);
        mu_buf_release(&text);
        world_destroy(&w);
    }
}

/* When an agent has only reserved resources left, the allocator must offer them to their
 * role without trying all other roles. */
static void remaining_reserved_resources_are_offered_to_their_role(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    world_add_framework(&w, "a", "a");
    world_add_framework(&w, "z", "z/1");
    world_add_agent(&w, "cpus:1;cpus(z):2");
    assert_string_equal(world_run(&w), "az");
    world_destroy(&w);
}

/* ---- filters and suppression ---- */

static void
filter_blocks_only_subsets_of_the_refused_resources_until_it_expires(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "*");
    struct world_agent *agent = world_add_agent(&w, "cpus:2;mem:100");
    refuse(&w, a, "*", agent, "cpus:1;mem:100", 1000);
    /* The agent has more free resources than `a` refused. */
    assert_string_equal(world_run(&w), "a");
    world_decline(&w, world_last(&w, a), 5000);
    assert_string_equal(world_run(&w), "");
    /* The longer filter covers the shorter one. */
    assert_int_equal(allocator_deadline_ms(&w.al), 5000);
    assert_string_equal(run_at(&w, 4999), "");
    assert_string_equal(run_at(&w, 5000), "a");
    assert_true(allocator_deadline_ms(&w.al) == MU_NEVER_MS);
    world_destroy(&w);
}

static void filters_count_for_one_role_only(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "x,y");
    world_add_agent(&w, "cpus:2;mem:100");
    for (int i = 0; i < 2; i++) {
        assert_string_equal(world_run(&w), "a");
        world_decline(&w, world_last(&w, a), 5000);
    }
    assert_string_equal(world_run(&w), "");
    allocator_revive(&w.al, &a->alloc, "y");
    assert_string_equal(world_run(&w), "a");
    assert_int_equal(world_held(&w, "y", "cpus"), 2000);
    world_destroy(&w);
}

static void changed_agent_is_offered_in_spite_of_filters(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "*");
    struct world_agent *agent = world_add_agent(&w, "cpus:2;mem:100");
    world_run(&w);
    world_decline(&w, world_last(&w, a), 5000);
    allocator_set_total(&w.al, &agent->alloc, &agent->total);
    assert_string_equal(world_run(&w), "a");
    world_destroy(&w);
}

static void number_of_filters_per_framework_and_agent_is_limited(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "*");
    struct world_agent *agent = world_add_agent(&w, "cpus:2;mem:100");
    for (unsigned i = 0; i < 1000; i++) {
        char ports[32];
        (void)snprintf(ports, sizeof(ports), "ports:[%u-%u]", i * 2, i * 2);
        refuse(&w, a, "*", agent, ports, 1000 + i);
    }
    assert_true(w.al.filters.count <= 8);
    world_destroy(&w);
}

static void suppressed_roles_wait_for_revive(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "x,y,z");
    allocator_suppress(&w.al, &a->alloc, "x");
    allocator_suppress(&w.al, &a->alloc, "y");
    allocator_suppress(&w.al, &a->alloc, "not a role of it");
    for (int i = 0; i < 6; i++) {
        world_add_agent(&w, "cpus:1;mem:100");
    }
    world_run(&w);
    assert_int_equal(world_held(&w, "z", "cpus"), 6000);
    while (w.holdings.count > 0) {
        world_free(&w, w.holdings.v[0]);
    }
    allocator_revive(&w.al, &a->alloc, "x");
    world_run(&w);
    assert_int_equal(world_held(&w, "x", "cpus"), 3000); /* the other half is for z */
    assert_int_equal(world_held(&w, "y", "cpus"), 0);
    allocator_suppress(&w.al, &a->alloc, NULL);
    while (w.holdings.count > 0) {
        world_free(&w, w.holdings.v[0]);
    }
    assert_string_equal(world_run(&w), "");
    allocator_revive(&w.al, &a->alloc, NULL);
    assert_string_equal(world_run(&w), "aaaaaa");
    world_destroy(&w);
}

/* ---- what a run looks at ---- */

static void allocation_run_examines_only_agents_that_have_changed(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    world_add_framework(&w, "a", "*");
    for (int i = 0; i < 5; i++) {
        world_add_agent(&w, "cpus:1;mem:100");
    }
    assert_string_equal(world_run(&w), "aaaaa");
    assert_false(allocator_wants_run(&w.al));
    world_run(&w);
    assert_int_equal(w.asked, 0);
    world_free(&w, w.holdings.v[3]);
    assert_string_equal(world_run(&w), "a");
    assert_int_equal(w.asked, 2); /* before and after the offer */
    /* Nothing is free, so a new framework causes no work. */
    world_add_framework(&w, "b", "*");
    world_run(&w);
    assert_int_equal(w.asked, 0);
    world_destroy(&w);
}

static void no_offers_are_made_for_inactive_agents_or_frameworks(void **state)
{
    (void)state;
    struct world w;
    world_create(&w);
    struct world_framework *a = world_add_framework(&w, "a", "*");
    struct world_agent *agent = world_add_agent(&w, "cpus:1;mem:100");
    allocator_activate_agent(&w.al, &agent->alloc, false);
    assert_string_equal(world_run(&w), "");
    allocator_activate_agent(&w.al, &agent->alloc, true);
    allocator_activate_framework(&w.al, &a->alloc, false);
    assert_string_equal(world_run(&w), "");
    allocator_activate_framework(&w.al, &a->alloc, true);
    assert_string_equal(world_run(&w), "a");
    world_destroy(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_shares_alternate_by_id),
        cmocka_unit_test(
            with_equal_shares_the_framework_that_waited_longer_gets_the_offer),
        cmocka_unit_test(framework_with_the_smaller_dominant_share_gets_the_offer),
        cmocka_unit_test(roles_are_compared_at_each_level),
        cmocka_unit_test(weights_multiply_the_share_at_their_level),
        cmocka_unit_test(example_in_the_fair_sharing_docs_is_correct),
        cmocka_unit_test(each_role_of_a_framework_gets_its_own_share),
        cmocka_unit_test(framework_that_leaves_a_role_keeps_its_tasks_there),
        cmocka_unit_test(framework_without_roles_gets_nothing),
        cmocka_unit_test(reserved_resources_go_to_the_role_and_below),
        cmocka_unit_test(remaining_reserved_resources_are_offered_to_their_role),
        cmocka_unit_test(
            filter_blocks_only_subsets_of_the_refused_resources_until_it_expires),
        cmocka_unit_test(filters_count_for_one_role_only),
        cmocka_unit_test(changed_agent_is_offered_in_spite_of_filters),
        cmocka_unit_test(number_of_filters_per_framework_and_agent_is_limited),
        cmocka_unit_test(suppressed_roles_wait_for_revive),
        cmocka_unit_test(allocation_run_examines_only_agents_that_have_changed),
        cmocka_unit_test(no_offers_are_made_for_inactive_agents_or_frameworks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
