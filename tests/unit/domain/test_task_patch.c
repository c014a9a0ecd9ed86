/* A patch holds the difference between a task description and a base description.
 * Applying the patch to the base must restore the task description. */
#include "unit/base/cm.h"

#include <string.h>

#include "base/alloc.h"
#include "domain/task.h"
#include "domain/task_patch.h"

static struct mu_task_info *make_base(void)
{
    struct mu_task_info *t = mu_task_info_create();
    t->id = (struct mu_task_id){"web.1"};
    t->framework_id = (struct mu_framework_id){"f"};
    t->agent_id = (struct mu_agent_id){"master-S1"};
    mu_text_set(&t->name, "web");
    assert_int_equal(mu_resources_parse("cpus:1;ports:[31000-31001];zone:{a}", "*",
                                        &t->resources, NULL),
                     0);
    mu_text_set(&t->command.value, "serve");
    mu_pairs_add(&t->command.env, "HOST", "host1");
    mu_pairs_add(&t->command.env, "PORT_31000", "31000");
    mu_pairs_add(&t->command.env, "TEXT", "aaaa");
    mu_pairs_add(&t->labels, "a", "1");
    mu_pairs_add(&t->labels, "b", "2");
    (void)mu_port_mappings_add(&t->container.ports, 31000, 80, "tcp");
    mu_text_set(&t->discovery_json, "{\"number\":31000}");
    mu_checks_add(&t->checks)->port = 31000;
    return t;
}

/* Create the patch from base to t, and apply it. base and t are released before the
 * caller reads the result. So the sanitizers report an error if the result points into
 * freed memory. */
static const struct mu_task_info *through_patch(struct mu_task_info *base,
                                                struct mu_task_info *t)
{
    struct mu_buf patch;
    mu_buf_init(&patch, 4096);
    assert_true(task_patch_make(base, t, &patch));
    const struct mu_task_info *out = task_patch_apply(base, t->id.s, patch.data);
    const struct mu_resources resources = task_patch_resources(base, t->id.s, patch.data);
    assert_true(mu_resources_equal(&resources, &t->resources));
    free(resources.v);
    /* The result remembers its patch, but only for this base. */
    MU_AUTO_BUF(found, 4096);
    assert_true(task_patch_find(base, out, &found));
    assert_int_equal(found.len, patch.len);
    assert_memory_equal(found.data, patch.data, patch.len);
    mu_buf_clear(&found);
    assert_true(task_patch_find(t, out, &found));
    assert_int_equal(found.len, 1);
    mu_buf_release(&patch);
    mu_task_info_unref(base);
    mu_task_info_unref(t);
    return out;
}

static void a_patch_restores_the_members_that_differ_between_instances(void **state)
{
    (void)state;
    struct mu_task_info *t = make_base();
    t->id = (struct mu_task_id){"w"};
    t->agent_id = (struct mu_agent_id){"master-S200"};
    assert_int_equal(mu_resources_add_range(&t->resources, "ports", "*", 40, 41, NULL),
                     0);
    mu_text_set(&t->command.env.v[1].key, "PORT_40");
    mu_text_set(&t->command.env.v[1].value, "40");
    (void)mu_port_mappings_add(&t->container.ports, 40, 53, "udp");
    mu_text_set(&t->discovery_json, "{\"number\":40}");
    t->checks.v[0].port = 40;
    struct mu_task_info *want = task_info_copy(t);
    const struct mu_task_info *got = through_patch(make_base(), t);
    assert_string_equal(got->id.s, "w");
    assert_string_equal(got->agent_id.s, "master-S200");
    assert_string_equal(got->name, "web");
    assert_true(mu_resources_equal(&got->resources, &want->resources));
    assert_true(task_command_equal(&got->command, &want->command));
    assert_int_equal(got->container.ports.count, 2);
    assert_int_equal(got->container.ports.v[0].host_port, 31000);
    assert_string_equal(got->container.ports.v[1].protocol, "udp");
    assert_string_equal(got->discovery_json, want->discovery_json);
    assert_true(mu_checks_equal(&got->checks, &want->checks));
    mu_task_info_unref(got);
    mu_task_info_unref(want);
}

static void text_is_restored_for_any_overlap_with_the_base_text(void **state)
{
    (void)state;
    char long_text[1000] = {0};
    memset(long_text, 'b', sizeof(long_text) - 1);
    const char *texts[] = {"",     "a",    "aaaa",  "aaaaaaa",
                           "baaa", "aaab", "aabaa", long_text};
    for (size_t i = 0; i < MU_COUNT_OF(texts); i++) {
        for (size_t k = 0; k < MU_COUNT_OF(texts); k++) {
            struct mu_task_info *base = make_base(), *t = make_base();
            mu_pairs_set(&base->command.env, "TEXT", texts[i]);
            mu_pairs_set(&t->command.env, "TEXT", texts[k]);
            const struct mu_task_info *got = through_patch(base, t);
            assert_string_equal(mu_pairs_get(&got->command.env, "TEXT"), texts[k]);
            mu_task_info_unref(got);
        }
    }
}

static void expect_no_patch(struct mu_task_info *t)
{
    struct mu_task_info *base = make_base();
    struct mu_buf patch;
    mu_buf_init(&patch, 32);
    assert_false(task_patch_make(base, t, &patch));
    mu_buf_release(&patch);
    mu_task_info_unref(base);
    mu_task_info_unref(t);
}

/* A macro, so that each case is one line. */
#define NO_PATCH(change)                                                                 \
    do {                                                                                 \
        struct mu_task_info *t = make_base();                                            \
        (void)(change);                                                                  \
        expect_no_patch(t);                                                              \
    } while (0)

static void swap_labels(struct mu_task_info *t)
{
    struct mu_pair first = t->labels.v[0];
    t->labels.v[0] = t->labels.v[1];
    t->labels.v[1] = first;
}

static void no_patch_is_made_for_an_unsupported_or_too_large_difference(void **state)
{
    (void)state;
    NO_PATCH(t->framework_id.s[0] = 'g');
    NO_PATCH(t->name[0] = 'x');
    NO_PATCH(t->resources.v[0].scalar_milli++);
    NO_PATCH(t->resources.v[0].name[0] = 'b');
    NO_PATCH(t->resources.v[0].role[0] = 'r');
    NO_PATCH(t->resources.v[2].items[0][0] = 'b');
    NO_PATCH(t->command.has_value = true);
    NO_PATCH(t->command.shell = true);
    NO_PATCH(t->command.value[0] = 'x');
    NO_PATCH(mu_strings_add(&t->command.args, "x"));
    NO_PATCH(mu_pairs_add(&t->command.env, "MORE", ""));
    NO_PATCH(mu_uris_add(&t->command.uris, "x"));
    NO_PATCH(mu_text_set(&t->command.user, "x"));
    NO_PATCH(t->container.type = MU_CONTAINER_DOCKER);
    NO_PATCH(mu_text_set(&t->container.image, "x"));
    NO_PATCH(t->container.network = MU_NETWORK_BRIDGE);
    NO_PATCH(mu_text_set(&t->container.network_name, "x"));
    NO_PATCH(mu_text_set(&t->container.hostname, "x"));
    NO_PATCH(t->container.privileged = true);
    NO_PATCH(t->container.force_pull = true);
    NO_PATCH(mu_port_mappings_release(&t->container.ports));
    NO_PATCH(mu_pairs_add(&t->container.parameters, "x", ""));
    NO_PATCH(mu_volumes_add(&t->container.volumes, "x", NULL, false));
    NO_PATCH(swap_labels(t));
    NO_PATCH(t->has_kill_grace = true);
    NO_PATCH(t->kill_grace_ms = 1);
    NO_PATCH(mu_text_set(&t->discovery_json, NULL));
    NO_PATCH(t->checks.v[0].interval_ms = 1);
    NO_PATCH(mu_pairs_add(&t->secret_env, "X", "x"));
    NO_PATCH(t->limits.cpus_milli = 1);
    NO_PATCH(t->limits.mem_milli = 1);
    NO_PATCH(mu_text_set(&t->role, "x"));
    NO_PATCH(t->executor = mu_executor_info_create());
    NO_PATCH(t->group.s[0] = 'x');
    NO_PATCH(t->max_completion_ms = 1);
    NO_PATCH(mu_text_set(&t->wire, "x"));
    NO_PATCH(mu_external_volumes_add(&t->externals));
    NO_PATCH(mu_pairs_set(&t->command.env, "TEXT", "more than the buffer has room for"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_patch_restores_the_members_that_differ_between_instances),
        cmocka_unit_test(text_is_restored_for_any_overlap_with_the_base_text),
        cmocka_unit_test(no_patch_is_made_for_an_unsupported_or_too_large_difference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
