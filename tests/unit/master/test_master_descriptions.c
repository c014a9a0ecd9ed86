/* Similar tasks share the memory of their description (struct mu_task_info). Still, each
 * row of a query shows the values of its own task. */
#include "master_kit.h"

#define FRAMEWORK "old-0000"
#define AGENT OLD_MASTER_ID "-S0"
#define TASKS 6

/* All tasks have the same name and alternate between two commands. Each task has its own
 * port. */
static uint64_t return_with_tasks(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
    struct mu_msg msg;
    reregister_msg(&msg, AGENT, "host");
    struct mu_framework_info f = framework_info(FRAMEWORK, "fw");
    mu_msg_add_framework(&msg, &f);
    mu_framework_info_release(&f);
    for (int i = 0; i < TASKS; i++) {
        char id[8], resources[32];
        (void)snprintf(id, sizeof(id), "%d", i);
        (void)snprintf(resources, sizeof(resources), "ports:[3100%d-3100%d]", i, i);
        struct mu_task_info *t = task_info(FRAMEWORK, AGENT, id, resources);
        mu_text_set(&t->name, "web");
        mu_text_set(&t->command.value, i % 2 == 0 ? "old" : "new");
        mu_msg_add_record(&msg,
                          &(struct mu_task_record){.info = t, .state = MU_TASK_RUNNING});
        mu_task_info_unref(t);
    }
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

/* A plugin may keep a reference to the description of a row. */
static void keep(void *arg, const void *row)
{
    const struct mu_task_info **kept = arg;
    const struct mu_task_info *t = ((const struct mu_task_row *)row)->info;
    kept[t->id.s[0] - '0'] = mu_task_info_ref(t);
}

static void task_infos_of_query_rows_are_complete_and_outlive_the_master(void **state)
{
    (void)state;
    struct kit k;
    const struct mu_task_info *kept[TASKS];
    (void)return_with_tasks(&k);
    assert_int_equal(master_query(k.m, MU_Q_TASKS, NULL, keep, kept), TASKS);
    kit_destroy(&k);
    for (int i = 0; i < TASKS; i++) {
        assert_string_equal(kept[i]->command.value, i % 2 == 0 ? "old" : "new");
        assert_int_equal(kept[i]->resources.v[0].ranges[0].begin, 31000 + i);
        mu_task_info_unref(kept[i]);
    }
}

static void equal_commands_share_memory_even_if_two_versions_alternate(void **state)
{
    (void)state;
    struct kit k;
    const struct mu_task_info *kept[TASKS];
    (void)return_with_tasks(&k);
    assert_int_equal(master_query(k.m, MU_Q_TASKS, NULL, keep, kept), TASKS);
    for (int i = TASKS - 1; i >= 0; i--) {
        assert_ptr_equal(kept[i]->command.value, kept[i % 2]->command.value);
        mu_task_info_unref(kept[i]);
    }
    kit_destroy(&k);
}

static void task_that_ends_frees_its_own_port(void **state)
{
    (void)state;
    struct kit k;
    uint64_t agent = return_with_tasks(&k);
    kit_update(&k, agent, FRAMEWORK, "2", MU_TASK_FINISHED, "u1");
    assert_string_equal(kit_agent(&k, AGENT).used, "ports:[31000-31001,31003-31005]");
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(task_infos_of_query_rows_are_complete_and_outlive_the_master),
        cmocka_unit_test(equal_commands_share_memory_even_if_two_versions_alternate),
        cmocka_unit_test(task_that_ends_frees_its_own_port),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
