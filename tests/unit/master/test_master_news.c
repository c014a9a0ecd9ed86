/* News (MASTER_FX_NEWS): the master reports changes of agents, frameworks and tasks to
 * clients that subscribe to its events. */
#include "master_kit.h"

static void each_change_is_reported_to_subscribers_once(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    master_listen(k.m, true);
    struct scene s = kit_running_task(&k);
    kit_update(&k, s.agent, s.framework_id, "t1", MU_TASK_FINISHED, "u-end");
    assert_string_equal(mu_buf_str(&k.news), "agent added\n"
                                             "framework added\n"
                                             "task added t1 TASK_STAGING\n"
                                             "task updated t1 TASK_RUNNING\n"
                                             "task updated t1 TASK_FINISHED\n");
    mu_buf_clear(&k.news);
    kit_simple(&k, s.framework, MU_MSG_TEARDOWN);
    struct mu_order order = {.type = MU_ORDER_MARK_GONE};
    (void)snprintf(order.agent_id.s, sizeof(order.agent_id.s), "%s", MASTER_ID "-S0");
    assert_int_equal(kit_order(&k, &order), 0);
    assert_string_equal(mu_buf_str(&k.news), "framework removed\n"
                                             "agent removed\n");
    kit_destroy(&k);
}

static void a_returning_agent_is_reported_to_subscribers_with_its_tasks(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    kit_entry(&k, OLD_MASTER_ID "-S7", MASTER_AGENT_ADMITTED);
    kit_recovered(&k, 0);
    master_listen(k.m, true);
    struct mu_msg msg;
    reregister_msg(&msg, OLD_MASTER_ID "-S7", "host1");
    add_record(&msg, OLD_MASTER_ID "-0003", "t1", MU_TASK_RUNNING);
    kit_message(&k, kit_link(&k), &msg);
    assert_string_equal(mu_buf_str(&k.news), "agent added\n"
                                             "framework added\n"
                                             "task added t1 TASK_RUNNING\n");
    kit_destroy(&k);
}

static void no_change_is_reported_without_a_subscriber(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    (void)kit_running_task(&k);
    assert_int_equal(k.news.len, 0);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_is_reported_to_subscribers_once),
        cmocka_unit_test(a_returning_agent_is_reported_to_subscribers_with_its_tasks),
        cmocka_unit_test(no_change_is_reported_without_a_subscriber),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
