/* The list of roles with their frameworks and sums. */
#include "allocator_kit.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "master/machine/offers/allocator/role_sums.h"

static void begin(struct role_sums *s, struct world *w)
{
    role_sums_init(s, &w->al);
    for (size_t i = 0; i < w->frameworks.count; i++) {
        role_sums_add_framework(s, &w->frameworks.v[i]->alloc);
    }
    role_sums_sort(s);
}

static const struct role_sum *find(const struct role_sums *s, const char *name)
{
    for (size_t i = 0; i < s->count; i++) {
        if (strcmp(s->v[i]->name, name) == 0) {
            return s->v[i];
        }
    }
    fail_msg("there is no role %s", name);
    return NULL;
}

static void
expect(const struct world *w, const struct quantities *q, const char *name, int64_t milli)
{
    assert_int_equal(quantities_get(q, quantity_find(&w->names, name)), milli);
}

static void expect_names(const struct role_sums *s, const char *expected)
{
    char names[256] = "";
    for (size_t i = 0; i < s->count; i++) {
        size_t at = strlen(names);
        (void)snprintf(names + at, sizeof(names) - at, "%s ", s->v[i]->name);
    }
    assert_string_equal(names, expected);
}

static void roles_in_use_and_their_parents_are_listed(void **state)
{
    (void)state;
    struct world w;
    struct role_sums s;
    const struct alloc_quota_item item = {"cpus", 1000, 2000};
    world_create(&w);
    begin(&s, &w);
    assert_int_equal(s.count, 0);
    role_sums_release(&s);
    (void)world_add_agent(&w, "cpus:4;disk(store/cold):100");
    (void)world_add_framework(&w, "F1", "eng/web");
    allocator_set_weight(&w.al, "eng-x", 2000);
    allocator_set_quota(&w.al, "prod", &item, 1);
    begin(&s, &w);
    expect_names(&s, "eng eng-x eng/web prod store store/cold ");
    assert_int_equal(find(&s, "eng")->frameworks.count, 0);
    assert_int_equal(find(&s, "eng/web")->frameworks.count, 1);
    assert_string_equal(find(&s, "eng/web")->frameworks.v[0], "F1");
    assert_int_equal(find(&s, "eng-x")->weight_milli, 2000);
    assert_int_equal(find(&s, "eng")->weight_milli, 1000);
    assert_non_null(find(&s, "prod")->quota);
    assert_null(find(&s, "eng")->quota);
    role_sums_release(&s);
    allocator_set_quota(&w.al, "prod", NULL, 0);
    allocator_set_weight(&w.al, "eng-x", 1000);
    world_destroy(&w);
}

static void sums_of_a_parent_role_include_the_resources_of_its_children(void **state)
{
    (void)state;
    struct world w;
    struct role_sums s;
    world_create(&w);
    (void)world_add_agent(&w, "cpus:4;disk(eng):100");
    struct world_framework *f = world_add_framework(&w, "F1", "eng/web");
    (void)world_run(&w);
    begin(&s, &w);
    role_sums_add_offer(&s, "eng/web", &world_last(&w, f)->resources);
    static const char *const names[] = {"eng", "eng/web"};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        const struct role_sum *sum = find(&s, names[i]);
        expect(&w, &sum->held, "cpus", 4000);
        expect(&w, &sum->held, "disk", 100000);
        expect(&w, &sum->unreserved, "disk", 0);
        expect(&w, &sum->offered, "disk", 100000);
        expect(&w, &sum->offered_unreserved, "cpus", 4000);
    }
    /* What is reserved for a role is not reserved for the roles below it. */
    expect(&w, &find(&s, "eng")->reserved, "disk", 100000);
    expect(&w, &find(&s, "eng/web")->reserved, "disk", 0);
    role_sums_release(&s);
    world_destroy(&w);
}

static void a_framework_stays_in_a_role_until_its_tasks_have_left_it(void **state)
{
    (void)state;
    struct world w;
    struct role_sums s;
    world_create(&w);
    (void)world_add_agent(&w, "cpus:4");
    struct world_framework *f = world_add_framework(&w, "F1", "old");
    (void)world_run(&w);
    world_set_roles(&w, f, "new");
    begin(&s, &w);
    assert_int_equal(find(&s, "old")->frameworks.count, 1);
    role_sums_release(&s);
    world_free(&w, world_last(&w, f));
    begin(&s, &w);
    assert_int_equal(find(&s, "old")->frameworks.count, 0);
    assert_int_equal(find(&s, "new")->frameworks.count, 1);
    role_sums_release(&s);
    world_destroy(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(roles_in_use_and_their_parents_are_listed),
        cmocka_unit_test(sums_of_a_parent_role_include_the_resources_of_its_children),
        cmocka_unit_test(a_framework_stays_in_a_role_until_its_tasks_have_left_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
