/* A new agent registers at the address of another agent. The master finds out whether the
 * old agent is gone. */
#include "master_kit.h"

#include <stdio.h>
#include <string.h>

#include "domain/texts.h"

#define S0 MASTER_ID "-S0"

/* An agent process registers for the first time. `process` is the id of the process, or
 * NULL if the agent sends no such id. */
static uint64_t
enter(struct kit *k, const char *host, const char *ip, const char *process)
{
    struct mu_agent_info info;
    agent_info(&info, "", host);
    mu_text_set(&info.ip, ip);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_REGISTER);
    mu_msg_set_agent(&msg, &info);
    if (process != NULL) {
        (void)snprintf(msg.uuid.s, sizeof(msg.uuid.s), "%s", process);
    }
    mu_agent_info_release(&info);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static void begin(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
}

static void reinstalled_host_with_a_new_name_replaces_its_old_agent(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    struct scene s = kit_running_task(&k); /* on host1 */
    kit_close(&k, s.agent);
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_RUNNING);
    uint64_t link = enter(&k, "new-name", "10.0.1.1", "p2");
    kit_expect(&k, link, MU_MSG_REGISTERED);
    kit_wait(&k, 5000);
    assert_int_equal(kit_status(&k, s.framework, "t1")->state, MU_TASK_LOST);
    assert_false(kit_agent(&k, S0).found);
    kit_destroy(&k);
}

/* The host lost its power, so nothing has closed the link to the old agent. */
static void old_agent_is_gone_if_its_link_breaks_after_the_ping(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    struct scene s = kit_running_task(&k);
    uint64_t link = enter(&k, "new-name", "10.0.1.1", "p2");
    /* The new agent does not wait for the old agent's answer. */
    kit_expect(&k, link, MU_MSG_REGISTERED);
    kit_expect(&k, s.agent, MU_MSG_PING);
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_RUNNING);
    kit_close(&k, s.agent);
    kit_wait(&k, 5000);
    assert_int_equal(kit_status(&k, s.framework, "t1")->state, MU_TASK_LOST);
    assert_false(kit_agent(&k, S0).found);
    kit_destroy(&k);
}

/* The link breaks before the old agent answers the PING, but the agent lives. */
static void old_agent_that_comes_back_at_once_stays(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    struct scene s = kit_running_task(&k);
    enter(&k, "other", "10.0.1.1", "p2");
    kit_close(&k, s.agent);
    kit_wait(&k, 4000);
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    add_record(&msg, s.framework_id, "t1", MU_TASK_RUNNING);
    uint64_t link = kit_link(&k);
    kit_message(&k, link, &msg);
    kit_expect(&k, link, MU_MSG_REREGISTERED);
    assert_true(kit_logged(&k, "two agents advertise the same address"));
    kit_wait(&k, 10000);
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_RUNNING);
    kit_destroy(&k);
}

static void two_living_agents_with_one_address_both_stay(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    struct scene s = kit_running_task(&k);
    uint64_t link = enter(&k, "other", "10.0.1.1", "p2");
    kit_expect(&k, link, MU_MSG_REGISTERED);
    kit_simple(&k, s.agent, MU_MSG_PONG);
    assert_true(kit_logged(&k, "two agents advertise the same address"));
    kit_forget(&k);
    /* Both agents live, so the master no longer takes this address as a sign that an
     * agent was replaced. This also holds for agents that register later. */
    kit_close(&k, s.agent);
    kit_simple(&k, link, MU_MSG_PONG);
    kit_expect(&k, enter(&k, "third", "10.0.1.1", "p3"), MU_MSG_REGISTERED);
    assert_false(kit_logged(&k, "two agents"));
    assert_true(kit_agent(&k, S0).found);
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_RUNNING);
    kit_destroy(&k);
}

/* If both agents had the same id, each would displace the other again and again. */
static void two_living_agents_with_one_name_get_an_id_each(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    uint64_t first = enter(&k, "host1", "10.0.1.1", "p1");
    uint64_t second = enter(&k, "host1", "10.0.1.1", "p2");
    assert_string_not_equal(kit_expect(&k, first, MU_MSG_REGISTERED)->agent_id.s,
                            kit_expect(&k, second, MU_MSG_REGISTERED)->agent_id.s);
    assert_false(kit_closed(&k, first));
    kit_simple(&k, first, MU_MSG_PONG);
    assert_true(kit_logged(&k, "two agents advertise the same address"));
    kit_destroy(&k);
}

static void agent_process_that_registers_twice_gets_the_same_id(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    uint64_t first = enter(&k, "host1", "10.0.1.1", "p1");
    uint64_t again = enter(&k, "host1", "10.0.1.1", "p1");
    assert_string_equal(kit_expect(&k, first, MU_MSG_REGISTERED)->agent_id.s,
                        kit_expect(&k, again, MU_MSG_REGISTERED)->agent_id.s);
    kit_destroy(&k);
}

static void agent_at_a_loopback_or_docker_bridge_address_is_not_replaced(void **state)
{
    (void)state;
    static const char *const addresses[] = {"127.0.1.1", "172.17.0.1"};
    for (size_t i = 0; i < 2; i++) {
        struct kit k;
        begin(&k);
        uint64_t first = enter(&k, "host1", addresses[i], "p1");
        kit_close(&k, first);
        kit_expect(&k, enter(&k, "host2", addresses[i], "p2"), MU_MSG_REGISTERED);
        kit_wait(&k, 6000);
        assert_true(kit_agent(&k, S0).found);
        kit_destroy(&k);
    }
}

static void agent_at_a_shared_address_is_not_replaced(void **state)
{
    (void)state;
    struct kit k;
    begin(&k);
    uint64_t first = enter(&k, "host1", "10.0.1.1", "p1");
    (void)enter(&k, "host2", "10.0.1.1", "p2");
    kit_simple(&k, first, MU_MSG_PONG); /* both live */
    uint64_t third = enter(&k, "host3", "10.0.1.1", "p3");
    kit_close(&k, third);
    kit_expect(&k, enter(&k, "host4", "10.0.1.1", "p4"), MU_MSG_REGISTERED);
    kit_wait(&k, 6000);
    assert_true(kit_agent(&k, MASTER_ID "-S2").found);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reinstalled_host_with_a_new_name_replaces_its_old_agent),
        cmocka_unit_test(old_agent_is_gone_if_its_link_breaks_after_the_ping),
        cmocka_unit_test(old_agent_that_comes_back_at_once_stays),
        cmocka_unit_test(two_living_agents_with_one_address_both_stay),
        cmocka_unit_test(two_living_agents_with_one_name_get_an_id_each),
        cmocka_unit_test(agent_process_that_registers_twice_gets_the_same_id),
        cmocka_unit_test(agent_at_a_loopback_or_docker_bridge_address_is_not_replaced),
        cmocka_unit_test(agent_at_a_shared_address_is_not_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
