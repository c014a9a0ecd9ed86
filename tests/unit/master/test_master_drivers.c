/* What the master does for schedulers that use Mesos' driver library. */
#include "master_kit.h"

#define S0 MASTER_ID "-S0"
#define FW MASTER_ID "-0000"
#define FIRST "scheduler-1@10.0.0.1:1000"
#define SECOND "scheduler-2@10.0.0.2:1000"

/* `driver` is the scheduler's address, or NULL for a scheduler of the v1 API. */
static uint64_t subscribe_from(struct kit *k, const char *driver)
{
    struct mu_framework_info info = framework_info(FW, "fw");
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    mu_text_set(&mu_msg_set_framework(&msg, &info)->driver, driver);
    mu_framework_info_release(&info);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

/* The agent reports a task and an executor of the framework, and FIRST as the scheduler's
 * address. */
static uint64_t agent_returns(struct kit *k, uint32_t abilities)
{
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    msg.agent->abilities = MU_CAN_EXECUTE | abilities;
    add_record(&msg, FW, "t1", MU_TASK_RUNNING);
    mu_text_set(&msg.frameworks[0].driver, FIRST);
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = MU_EXECUTOR_CUSTOM;
    (void)snprintf(e->id.s, sizeof(e->id.s), "e1");
    (void)snprintf(e->framework_id.s, sizeof(e->framework_id.s), FW);
    mu_msg_add_executor(&msg, e);
    mu_executor_info_unref(e);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static void begin(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
}

static const char *told(const struct kit *k, uint64_t agent)
{
    return kit_expect(k, agent, MU_MSG_UPDATE_FRAMEWORK)->framework->driver;
}

static void an_agent_gets_each_new_address_of_the_scheduler(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    uint64_t agent = agent_returns(&k, MU_CAN_V0);
    (void)subscribe_from(&k, FIRST);
    assert_int_equal(kit_count(&k, agent, MU_MSG_UPDATE_FRAMEWORK), 0);
    (void)subscribe_from(&k, SECOND);
    assert_string_equal(told(&k, agent), SECOND);
    kit_forget(&k);
    (void)subscribe_from(&k, NULL);
    assert_null(told(&k, agent));
    kit_destroy(&k);
}

static void a_returning_agent_gets_the_new_address_of_the_scheduler(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    (void)subscribe_from(&k, SECOND);
    uint64_t agent = agent_returns(&k, MU_CAN_V0);
    assert_string_equal(told(&k, agent), SECOND);
    kit_destroy(&k);
}

static void an_agent_without_v0_support_gets_no_scheduler_address(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    (void)subscribe_from(&k, SECOND);
    uint64_t agent = agent_returns(&k, 0);
    (void)subscribe_from(&k, FIRST);
    assert_int_equal(kit_count(&k, agent, MU_MSG_REREGISTERED), 1);
    assert_int_equal(kit_count(&k, agent, MU_MSG_UPDATE_FRAMEWORK), 0);
    kit_destroy(&k);
}

static void a_deactivated_framework_keeps_its_task_and_gets_no_offers(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    (void)agent_returns(&k, 0);
    uint64_t link = subscribe_from(&k, FIRST);
    kit_wait(&k, 2000);
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 1);
    kit_forget(&k);
    kit_simple(&k, link, MU_MSG_DEACTIVATE);
    kit_simple(&k, link, MU_MSG_REVIVE);
    kit_wait(&k, 2000);
    assert_int_equal(kit_count(&k, link, MU_MSG_RESCIND), 1);
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    assert_false(kit_closed(&k, link));
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_RUNNING);
    assert_true(kit_metric(&k, "master/frameworks_inactive") == 1);
    link = subscribe_from(&k, SECOND);
    kit_wait(&k, 2000);
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 1);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_agent_gets_each_new_address_of_the_scheduler),
        cmocka_unit_test(a_returning_agent_gets_the_new_address_of_the_scheduler),
        cmocka_unit_test(an_agent_without_v0_support_gets_no_scheduler_address),
        cmocka_unit_test(a_deactivated_framework_keeps_its_task_and_gets_no_offers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
