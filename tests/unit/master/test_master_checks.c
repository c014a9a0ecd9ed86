/* Checks and their results, as the master passes them on. */
#include "master_kit.h"

#define FW OLD_MASTER_ID "-0000"
#define S0 OLD_MASTER_ID "-S0"

static void add_result(struct mu_check_results *results, uint32_t failures)
{
    struct mu_check_result *r = mu_check_results_add(results);
    r->is_known = true;
    r->is_good = failures == 0;
    r->failures = failures;
}

/* The agent reports a result for t1 in a STATUS_UPDATE. If uuid is "", the agent does not
 * repeat the update, and the framework does not acknowledge it. */
static void
report(struct kit *k, const struct scene *s, const char *uuid, uint32_t failures)
{
    struct mu_task_status status = {.state = MU_TASK_RUNNING,
                                    .source = MU_SOURCE_AGENT,
                                    .has_healthy = true,
                                    .healthy = failures == 0};
    (void)snprintf(status.task_id.s, sizeof(status.task_id.s), "t1");
    (void)snprintf(status.framework_id.s, sizeof(status.framework_id.s), "%s",
                   s->framework_id);
    (void)snprintf(status.uuid.s, sizeof(status.uuid.s), "%s", uuid);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&msg, &status);
    msg.latest_state = MU_TASK_RUNNING;
    add_result(&msg.results, failures);
    kit_message(k, s->agent, &msg);
}

static void check_results_reach_the_framework(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    struct scene s = kit_running_task(&k);
    report(&k, &s, "u-sick", 2);
    const struct mu_msg *update = kit_expect(&k, s.framework, MU_MSG_UPDATE);
    assert_int_equal(update->results.count, 1);
    assert_int_equal(update->results.v[0].failures, 2);
    assert_true(update->statuses[0].has_healthy && !update->statuses[0].healthy);
    kit_destroy(&k);
}

/* The master also sends the latest result to a framework that asks later. */
static void check_result_without_a_uuid_is_forwarded_and_kept(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    struct scene s = kit_running_task(&k);
    report(&k, &s, "", 3);
    const struct mu_msg *update = kit_expect(&k, s.framework, MU_MSG_UPDATE);
    assert_string_equal(update->statuses[0].uuid.s, "");
    assert_int_equal(update->results.v[0].failures, 3);
    kit_forget(&k);
    struct mu_msg ask;
    mu_msg_init(&ask, MU_MSG_RECONCILE);
    kit_message(&k, s.framework, &ask);
    update = kit_expect(&k, s.framework, MU_MSG_UPDATE);
    assert_int_equal(update->results.v[0].failures, 3);
    kit_destroy(&k);
}

static void check_result_of_a_task_that_has_ended_is_dropped(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    struct scene s = kit_running_task(&k);
    kit_update(&k, s.agent, s.framework_id, "t1", MU_TASK_FAILED, "u-end");
    kit_forget(&k);
    report(&k, &s, "", 1);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_UPDATE), 0);
    kit_destroy(&k);
}

/* ---- launches ---- */

static void report_progress(struct kit *k, const struct scene *s, uint64_t next_ms)
{
    struct mu_task_status status = {.state = MU_TASK_STARTING,
                                    .source = MU_SOURCE_AGENT,
                                    .message = "fetching 'http://a/b'"};
    (void)snprintf(status.task_id.s, sizeof(status.task_id.s), "t1");
    (void)snprintf(status.framework_id.s, sizeof(status.framework_id.s), "%s",
                   s->framework_id);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&msg, &status);
    msg.heartbeat_ms = next_ms;
    kit_message(k, s->agent, &msg);
}

static void progress_of_a_launch_reaches_the_framework(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    struct scene s = kit_running_task(&k);
    report_progress(&k, &s, 2000); /* too late: the task is already running */
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_UPDATE), 0);
    kit_update(&k, s.agent, s.framework_id, "t1", MU_TASK_STARTING, "u-1");
    kit_forget(&k);
    report_progress(&k, &s, 2000);
    const struct mu_msg *update = kit_expect(&k, s.framework, MU_MSG_UPDATE);
    assert_int_equal(update->heartbeat_ms, 2000);
    assert_string_equal(update->statuses[0].message, "fetching 'http://a/b'");
    report_progress(&k, &s, 0); /* no heartbeat_ms: not passed on */
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_UPDATE), 1);
    kit_destroy(&k);
}

/* ---- agents that were returned ---- */

static void lead_with_old_task(struct kit *k, uint64_t *out_framework)
{
    kit_create(k, NULL);
    kit_elect(k, 2);
    kit_entry(k, S0, MASTER_AGENT_ADMITTED);
    kit_recovered(k, 0);
    struct mu_framework_info info = framework_info(FW, "fw");
    *out_framework = kit_subscribe_info(k, &info);
    mu_framework_info_release(&info);
}

static uint64_t come_back(struct kit *k, uint32_t abilities)
{
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host0");
    msg.agent->abilities = abilities;
    add_record(&msg, FW, "t1", MU_TASK_RUNNING);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static void set_checks(struct kit *k, uint64_t framework)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SET_CHECKS);
    (void)snprintf(msg.task_id.s, sizeof(msg.task_id.s), "t1");
    struct mu_check *c = mu_checks_add(&msg.checks);
    c->purpose = MU_CHECK_HEALTH;
    c->protocol = MU_CHECK_TCP;
    kit_message(k, framework, &msg);
}

static void checks_reach_an_agent_that_returns_without_them(void **state)
{
    (void)state;
    struct kit k;
    uint64_t framework;
    lead_with_old_task(&k, &framework);
    (void)come_back(&k, MU_CAN_CHECK);
    set_checks(&k, framework);
    uint64_t returned = come_back(&k, MU_CAN_CHECK);
    const struct mu_msg *sent = kit_expect(&k, returned, MU_MSG_SET_CHECKS);
    assert_int_equal(sent->checks.count, 1);
    assert_int_equal(sent->checks.v[0].protocol, MU_CHECK_TCP);
    assert_string_equal(sent->framework_id.s, FW);
    /* An agent that is connected gets the checks at once. */
    kit_forget(&k);
    set_checks(&k, framework);
    (void)kit_expect(&k, returned, MU_MSG_SET_CHECKS);
    kit_destroy(&k);
}

static void offers_contain_the_abilities_of_the_agent(void **state)
{
    (void)state;
    struct kit k;
    uint64_t framework;
    lead_with_old_task(&k, &framework);
    (void)come_back(&k, MU_CAN_CHECK | MU_CAN_LIMIT);
    kit_wait(&k, 2000);
    const struct mu_msg *offers = kit_expect(&k, framework, MU_MSG_OFFERS);
    assert_int_equal(offers->offers[0].abilities, MU_CAN_CHECK | MU_CAN_LIMIT);
    kit_destroy(&k);
}

static void only_a_connected_agent_has_a_link(void **state)
{
    (void)state;
    struct kit k;
    uint64_t framework;
    uint32_t abilities = 0;
    kit_create(&k, NULL);
    assert_int_equal(master_agent_link(k.m, S0, &abilities), 0);
    kit_destroy(&k);
    lead_with_old_task(&k, &framework);
    assert_int_equal(master_agent_link(k.m, S0, &abilities), 0);
    uint64_t link = come_back(&k, MU_CAN_CHANNEL);
    assert_int_equal(master_agent_link(k.m, S0, &abilities), link);
    assert_int_equal(abilities, MU_CAN_CHANNEL);
    assert_int_equal(master_agent_link(k.m, "nobody", &abilities), 0);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(check_results_reach_the_framework),
        cmocka_unit_test(check_result_without_a_uuid_is_forwarded_and_kept),
        cmocka_unit_test(check_result_of_a_task_that_has_ended_is_dropped),
        cmocka_unit_test(progress_of_a_launch_reaches_the_framework),
        cmocka_unit_test(checks_reach_an_agent_that_returns_without_them),
        cmocka_unit_test(offers_contain_the_abilities_of_the_agent),
        cmocka_unit_test(only_a_connected_agent_has_a_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
