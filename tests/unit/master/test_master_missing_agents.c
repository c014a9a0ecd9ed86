/* The agents after a failover of the master: agents that return, and how fast the master
 * gives up agents that do not return. Also how long the master keeps old records, and how
 * an operator marks an agent as gone. */
#include <errno.h>

#include "master_kit.h"

#define FW OLD_MASTER_ID "-0000"
#define S(n) OLD_MASTER_ID "-S" #n
#define MINUTE 60000u
#define DAY (24 * 60 * MINUTE)

/* Elect the master. The registry contains the agents S0 to S(n-1) on host0 to
 * host(n-1). */
static void lead_with(struct kit *k, void (*change)(struct master_config *), size_t n)
{
    kit_create(k, change);
    kit_elect(k, 2);
    for (size_t i = 0; i < n; i++) {
        char id[MU_ID_MAX];
        char host[32];
        (void)snprintf(id, sizeof(id), OLD_MASTER_ID "-S%zu", i);
        (void)snprintf(host, sizeof(host), "host%zu", i);
        kit_entry_on(k, id, host, MASTER_AGENT_ADMITTED, 5);
    }
    kit_recovered(k, 0);
}

static uint64_t come_back(struct kit *k, size_t n)
{
    char id[MU_ID_MAX];
    char host[16];
    (void)snprintf(id, sizeof(id), OLD_MASTER_ID "-S%zu", n);
    (void)snprintf(host, sizeof(host), "host%zu", n);
    return kit_reregister(k, id, host);
}

static uint64_t come_back_with(struct kit *k, const char *id, const char *host)
{
    struct mu_msg msg;
    reregister_msg(&msg, id, host);
    add_record(&msg, FW, "t1", MU_TASK_RUNNING);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static uint64_t old_framework(struct kit *k)
{
    struct mu_framework_info info = framework_info(FW, "fw");
    uint64_t link = kit_subscribe_info(k, &info);
    mu_framework_info_release(&info);
    return link;
}

static void ask(struct kit *k, uint64_t framework, const char *task, const char *agent)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RECONCILE);
    struct mu_task_status s = {.state = MU_TASK_RUNNING};
    (void)snprintf(s.task_id.s, sizeof(s.task_id.s), "%s", task);
    (void)snprintf(s.agent_id.s, sizeof(s.agent_id.s), "%s", agent);
    mu_msg_add_status(&msg, &s);
    kit_message(k, framework, &msg);
}

static int mark_gone(struct kit *k, const char *agent)
{
    struct mu_order order = {.type = MU_ORDER_MARK_GONE};
    (void)snprintf(order.agent_id.s, sizeof(order.agent_id.s), "%s", agent);
    return kit_order(k, &order);
}

static int metric(struct kit *k, const char *name)
{
    char full[96];
    (void)snprintf(full, sizeof(full), "master/%s", name);
    return (int)kit_metric(k, full);
}

/* ---- agents that return ---- */

static void master_reports_how_many_agents_have_reregistered(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 3);
    assert_string_equal(kit_waiting_for(&k), "3 agents to re-register, 0 of 3 are back");
    come_back(&k, 1);
    assert_true(kit_logged(&k, "back=1 known=3"));
    assert_int_equal(metric(&k, "recovery_slaves_known"), 3);
    assert_int_equal(metric(&k, "recovery_slaves_back"), 1);
    come_back(&k, 1); /* the same agent again counts once */
    assert_int_equal(metric(&k, "recovery_slaves_back"), 1);
    come_back(&k, 0);
    come_back(&k, 2);
    assert_true(kit_logged(&k, "back=3 known=3"));
    assert_string_equal(kit_waiting_for(&k), "");
    kit_forget(&k);
    kit_wait(&k, 10 * MINUTE);
    assert_false(kit_logged(&k, "did not come back"));
    kit_destroy(&k);
}

static void
framework_gets_updates_for_its_tasks_when_their_agent_reregisters(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 1);
    uint64_t framework = old_framework(&k);
    ask(&k, framework, "t1", S(0));
    /* No answer, because the agent may return. */
    assert_null(kit_status(&k, framework, "t1"));
    come_back_with(&k, S(0), "host0");
    const struct mu_task_status *u = kit_status(&k, framework, "t1");
    assert_int_equal(u->state, MU_TASK_RUNNING);
    assert_string_equal(u->reason, "REASON_AGENT_REREGISTERED");
    kit_destroy(&k);
}

static void master_reports_no_terminal_state_before_the_update_of_the_agent(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 1);
    uint64_t framework = old_framework(&k);
    struct mu_msg msg;
    reregister_msg(&msg, S(0), "host0");
    add_record(&msg, FW, "t1", MU_TASK_FAILED);
    uint64_t agent = kit_link(&k);
    kit_message(&k, agent, &msg);
    /* The agent will report the end itself, with the exit status. */
    assert_null(kit_status(&k, framework, "t1"));
    ask(&k, framework, "t1", S(0));
    assert_null(kit_status(&k, framework, "t1"));
    kit_update(&k, agent, FW, "t1", MU_TASK_FAILED,
               "aaaaaaaa-0000-4000-8000-000000000000");
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_FAILED);
    assert_string_equal(kit_status(&k, framework, "t1")->uuid.s,
                        "aaaaaaaa-0000-4000-8000-000000000000");
    kit_forget(&k);
    /* The framework has got the update, so reconciliation can report the state. */
    ask(&k, framework, "t1", S(0));
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_FAILED);
    kit_destroy(&k);
}

static void tasks_are_kept_if_their_agent_returns_before_their_framework(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 1);
    come_back_with(&k, S(0), "host0");
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_RUNNING);
    uint64_t framework = old_framework(&k);
    ask(&k, framework, "t1", S(0));
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_RUNNING);
    kit_destroy(&k);
}

static void
tasks_of_a_missing_framework_are_killed_after_the_reregister_timeout(void **st)
{
    (void)st;
    struct kit k;
    lead_with(&k, NULL, 1);
    uint64_t agent = come_back_with(&k, S(0), "host0");
    for (int i = 0; i < 39; i++) { /* the framework's own failover time is one second */
        kit_wait(&k, 15000);
        kit_simple(&k, agent, MU_MSG_PONG);
    }
    assert_int_equal(kit_count(&k, agent, MU_MSG_KILL_TASK), 0);
    kit_wait(&k, 15001);
    assert_string_equal(kit_expect(&k, agent, MU_MSG_KILL_TASK)->task_id.s, "t1");
    kit_destroy(&k);
}

static void
unknown_agent_that_connects_twice_is_admitted_with_its_latest_info(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 0);
    k.hold_commits = true;
    uint64_t first = kit_reregister(&k, S(7), "host7");
    uint64_t second = kit_reregister(&k, S(7), "renamed");
    assert_true(kit_closed(&k, first));
    assert_int_equal(k.commits.count, 1);
    kit_commit(&k, 0);
    kit_expect(&k, second, MU_MSG_REREGISTERED);
    assert_int_equal(kit_count(&k, second, MU_MSG_REREGISTERED), 1);
    assert_int_equal(k.commits.count, 1); /* the registry still has the old host name */
    assert_string_equal(k.commits.v[0].record.agent.hostname, "renamed");
    kit_commit(&k, 0);
    assert_true(kit_agent(&k, S(7)).active);
    kit_destroy(&k);
}

static void answer_to_a_registration_contains_the_epoch_of_the_leader(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 1);
    uint64_t link = come_back(&k, 0);
    assert_int_equal(kit_expect(&k, link, MU_MSG_REREGISTERED)->epoch, 2);
    link = kit_register(&k, "new");
    assert_int_equal(kit_expect(&k, link, MU_MSG_REGISTERED)->epoch, 2);
    kit_destroy(&k);
}

/* ---- agents that do not return ---- */

static void missing_agents_become_unreachable_after_the_reregister_timeout(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 3);
    uint64_t framework = old_framework(&k);
    uint64_t agent = come_back(&k, 1);
    for (int i = 0; i < 40; i++) {
        kit_simple(&k, agent, MU_MSG_PONG);
        kit_wait(&k, 15000);
    }
    assert_true(kit_logged(&k, "marking them unreachable: missing=2 known=3"));
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_UNREACHABLE);
    assert_int_equal(kit_record_state(&k, S(1)), MASTER_AGENT_ADMITTED);
    assert_int_equal(metric(&k, "recovery_slave_removals"), 2);
    ask(&k, framework, "t1", S(0));
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_UNREACHABLE);
    come_back_with(&k, S(0), "host0");
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_ADMITTED);
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_RUNNING);
    kit_destroy(&k);
}

static void let_agents_queue(struct kit *k, uint64_t ms)
{
    for (uint64_t end_ms = k->now.mono_ms + ms; k->now.mono_ms < end_ms;) {
        kit_step(k, &(struct master_event){.type = MASTER_EV_QUEUE, .has_queue = true});
        kit_wait(k, 1000);
    }
}

static void no_agent_becomes_unreachable_while_agents_wait_to_report(void **state)
{
    (void)state;
    for (size_t never_ends = 0; never_ends < 2; never_ends++) {
        struct kit k;
        lead_with(&k, NULL, 1);
        let_agents_queue(&k, 19 * MINUTE);
        assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_ADMITTED);
        if (never_ends == 1) {
            let_agents_queue(&k, MINUTE + 10000);
        } else {
            kit_step(&k, &(struct master_event){.type = MASTER_EV_QUEUE});
            kit_wait(&k, 10000);
        }
        assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_UNREACHABLE);
        kit_destroy(&k);
    }
}

static void one_agent_a_minute(struct master_config *cfg)
{
    cfg->agent_removal_permits = 2;
    cfg->agent_removal_per_ms = 2 * MINUTE;
}

static void agent_removals_obey_the_rate_limit(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, one_agent_a_minute, 4);
    kit_wait(&k, 10 * MINUTE);
    assert_int_equal(metric(&k, "slave_unreachable_scheduled"), 4);
    assert_int_equal(metric(&k, "slave_unreachable_completed"), 1);
    kit_wait(&k, MINUTE - 1);
    assert_int_equal(metric(&k, "slave_unreachable_completed"), 1);
    kit_wait(&k, 1);
    assert_int_equal(metric(&k, "slave_unreachable_completed"), 2);
    kit_wait(&k, 5 * MINUTE);
    assert_int_equal(metric(&k, "slave_unreachable_completed"), 4);
    assert_int_equal(metric(&k, "slaves_unreachable"), 4);
    kit_destroy(&k);
}

static void return_in_time_cancels_a_scheduled_removal(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, one_agent_a_minute, 3);
    /* S0 is removed. S1 and S2 wait for their turn. */
    kit_wait(&k, 10 * MINUTE);
    uint64_t link = come_back(&k, 1);
    kit_expect(&k, link, MU_MSG_REREGISTERED);
    assert_int_equal(metric(&k, "slave_unreachable_canceled"), 1);
    kit_wait(&k, MINUTE); /* S2 takes the turn of S1 */
    assert_int_equal(metric(&k, "slave_unreachable_completed"), 2);
    assert_int_equal(kit_record_state(&k, S(1)), MASTER_AGENT_ADMITTED);
    assert_int_equal(kit_record_state(&k, S(2)), MASTER_AGENT_UNREACHABLE);
    kit_destroy(&k);
}

static void removal_rate_limit_also_applies_to_agents_that_miss_pings(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, one_agent_a_minute, 0);
    for (int i = 0; i < 3; i++) {
        kit_register(&k, (const char *[]){"a", "b", "c"}[i]);
    }
    kit_wait(&k, 90000); /* the agents have missed five pings */
    assert_int_equal(metric(&k, "slave_unreachable_scheduled"), 3);
    assert_int_equal(metric(&k, "slave_unreachable_completed"), 1);
    assert_int_equal(metric(&k, "slave_removals/reason_unhealthy"), 1);
    uint64_t back = kit_reregister(&k, MASTER_ID "-S1", "b");
    kit_expect(&k, back, MU_MSG_REREGISTERED);
    assert_int_equal(metric(&k, "slave_unreachable_canceled"), 1);
    kit_wait(&k, 75000);
    assert_int_equal(metric(&k, "slave_removals/reason_unhealthy"), 2);
    assert_int_equal(kit_record_state(&k, MASTER_ID "-S2"), MASTER_AGENT_UNREACHABLE);
    kit_destroy(&k);
}

static void removal_rate_limit_holds_after_a_pause_and_a_new_election(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, one_agent_a_minute, 2);
    kit_wait(&k, 20 * MINUTE); /* both agents have been removed */
    kit_lost(&k);
    kit_elect(&k, 3);
    for (int i = 0; i < 3; i++) {
        kit_entry_on(&k, (const char *[]){S(5), S(6), S(7)}[i],
                     (const char *[]){"h5", "h6", "h7"}[i], MASTER_AGENT_ADMITTED, 5);
    }
    kit_recovered(&k, 0);
    /* The master does not save up unused permits, so it still removes one agent per
     * minute. */
    kit_wait(&k, 10 * MINUTE);
    assert_int_equal(metric(&k, "slaves_unreachable"), 1);
    kit_wait(&k, MINUTE);
    assert_int_equal(metric(&k, "slaves_unreachable"), 2);
    kit_destroy(&k);
}

static void half_must_return(struct master_config *cfg)
{
    cfg->recovery_returns_needed_ppm = 500000;
}

static void no_agent_is_removed_while_too_many_agents_are_missing(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, half_must_return, 4);
    uint64_t framework = old_framework(&k);
    uint64_t first = come_back(&k, 0);
    for (int i = 0; i < 41; i++) {
        kit_simple(&k, first, MU_MSG_PONG);
        kit_wait(&k, 15000);
    }
    assert_true(kit_logged(&k, "limit_percent=50"));
    assert_int_equal(metric(&k, "recovery_slave_removals_held"), 3);
    assert_int_equal(metric(&k, "slaves_unreachable"), 0);
    assert_string_equal(kit_waiting_for(&k),
                        "3 of 4 agents to re-register, too many to mark as unreachable");
    ask(&k, framework, "t1", S(2));
    assert_null(kit_status(&k, framework, "t1")); /* still no answer */
    /* Half of the agents are back, so the others may be removed. */
    come_back(&k, 1);
    assert_int_equal(metric(&k, "recovery_slave_removals_held"), 0);
    assert_int_equal(metric(&k, "slaves_unreachable"), 2);
    kit_destroy(&k);
}

static void missing_agents_are_removed_if_their_number_equals_the_limit(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, half_must_return, 2);
    uint64_t first = come_back(&k, 0);
    for (int i = 0; i < 41; i++) {
        kit_simple(&k, first, MU_MSG_PONG);
        kit_wait(&k, 15000);
    }
    assert_int_equal(metric(&k, "slaves_unreachable"), 1);
    kit_destroy(&k);
}

static void agent_replaced_at_its_address_is_not_waited_for(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 2);
    /* The agent's work_dir was emptied, so it registers as a new agent. */
    kit_register(&k, "host0");
    assert_int_equal(kit_record_state(&k, S(0)), 0);
    assert_int_equal(metric(&k, "recovery_slaves_known"), 1);
    come_back(&k, 1);
    assert_true(kit_logged(&k, "back=1 known=1"));
    kit_destroy(&k);
}

static void reregister_timeout_restarts_if_the_commit_for_the_agent_fails(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 1);
    kit_wait(&k, 9 * MINUTE);
    k.hold_commits = true;
    uint64_t link = kit_reregister(&k, S(0), "renamed");
    /* The agent's time to re-register ends while the registry is writing. */
    kit_wait(&k, 2 * MINUTE);
    kit_commit(&k, -ENOSPC);
    kit_expect(&k, link, MU_MSG_REFUSED);
    k.hold_commits = false;
    kit_wait(&k, 10 * MINUTE - 1);
    assert_int_equal(metric(&k, "slaves_unreachable"), 0);
    kit_wait(&k, 1);
    assert_int_equal(metric(&k, "slaves_unreachable"), 1);
    kit_destroy(&k);
}

/* ---- a private registry, which lacks the records of other masters ---- */

static void private_registry(struct master_config *cfg)
{
    cfg->registry_is_private = true;
}

static void unreachable_record_in_a_private_registry_is_not_trusted(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, private_registry);
    kit_elect(&k, 2);
    kit_entry_on(&k, S(0), "host0", MASTER_AGENT_UNREACHABLE, 5);
    kit_recovered(&k, 0);
    uint64_t framework = old_framework(&k);
    ask(&k, framework, "t1", S(0));
    /* The agent may have returned since then. */
    assert_null(kit_status(&k, framework, "t1"));
    come_back_with(&k, S(0), "host0");
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_ADMITTED);
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_RUNNING);
    kit_destroy(&k);
}

static void master_with_a_private_registry_waits_for_unknown_agents(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, private_registry, 1);
    come_back(&k, 0);
    uint64_t framework = old_framework(&k);
    assert_string_equal(kit_waiting_for(&k), ""); /* nobody misses an agent */
    ask(&k, framework, "t1", S(9));
    assert_null(kit_status(&k, framework, "t1"));
    assert_string_equal(
        kit_waiting_for(&k),
        "the return of agents that the registry does not list, 0 are back");
    kit_wait(&k, 10 * MINUTE);
    assert_string_equal(kit_waiting_for(&k), "");
    ask(&k, framework, "t1", S(9));
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_UNKNOWN);
    kit_destroy(&k);
}

static void master_with_a_restored_registry_waits_for_unknown_agents(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 2);
    kit_entry_on(&k, OLD_MASTER_ID "-S0", "host0", MASTER_AGENT_ADMITTED, 5);
    kit_step(&k,
             &(struct master_event){.type = MASTER_EV_RECOVERED, .is_restored = true});
    come_back(&k, 0);
    uint64_t framework = old_framework(&k);
    ask(&k, framework, "t1", S(9)); /* its agent has joined after the backup */
    assert_null(kit_status(&k, framework, "t1"));
    come_back_with(&k, S(9), "host9");
    assert_string_equal(kit_waiting_for(&k), "");
    kit_destroy(&k);
}

static void master_with_a_shared_registry_does_not_wait_for_unknown_agents(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 1);
    uint64_t framework = old_framework(&k);
    ask(&k, framework, "t1", S(9));
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_UNKNOWN);
    kit_destroy(&k);
}

/* ---- old records ---- */

static void old_unreachable_and_gone_agents_are_forgotten(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 2);
    int64_t now = k.now.wall_ms;
    kit_entry_on(&k, S(0), "host0", MASTER_AGENT_UNREACHABLE, now - 13 * (int64_t)DAY);
    kit_entry_on(&k, S(1), "host1", MASTER_AGENT_UNREACHABLE, now - 15 * (int64_t)DAY);
    kit_entry_on(&k, S(2), "host2", MASTER_AGENT_GONE, now - 15 * (int64_t)DAY);
    kit_entry_on(&k, S(3), "host3", MASTER_AGENT_GONE, now);
    kit_recovered(&k, 0);
    kit_wait(&k, 15 * MINUTE);
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_UNREACHABLE);
    assert_int_equal(kit_record_state(&k, S(1)), 0);
    assert_int_equal(kit_record_state(&k, S(2)), 0);
    assert_int_equal(kit_record_state(&k, S(3)), MASTER_AGENT_GONE);
    assert_int_equal(metric(&k, "slaves_unreachable"), 1);
    assert_int_equal(metric(&k, "slaves_gone"), 1);
    assert_int_equal(metric(&k, "registry_agents_forgotten"), 2);
    kit_wait(&k, 2 * (uint64_t)DAY);
    assert_int_equal(metric(&k, "slaves_unreachable"), 0);
    kit_destroy(&k);
}

static void keep_two(struct master_config *cfg)
{
    cfg->registry_max_agent_count = 2;
}

static void oldest_agent_records_are_deleted_when_there_are_too_many(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, keep_two);
    kit_elect(&k, 2);
    int64_t now = k.now.wall_ms;
    kit_entry_on(&k, S(0), "host0", MASTER_AGENT_UNREACHABLE, now - 1000);
    kit_entry_on(&k, S(1), "host1", MASTER_AGENT_UNREACHABLE, now - 4000);
    kit_entry_on(&k, S(2), "host2", MASTER_AGENT_UNREACHABLE, now - 2000);
    kit_entry_on(&k, S(3), "host3", MASTER_AGENT_UNREACHABLE, now - 3000);
    kit_recovered(&k, 0);
    kit_wait(&k, 15 * MINUTE);
    assert_int_equal(kit_record_state(&k, S(1)), 0);
    assert_int_equal(kit_record_state(&k, S(3)), 0);
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_UNREACHABLE);
    assert_int_equal(kit_record_state(&k, S(2)), MASTER_AGENT_UNREACHABLE);
    kit_destroy(&k);
}

static void agent_that_returns_while_it_is_being_forgotten_stays(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 2);
    kit_entry_on(&k, S(0), "host0", MASTER_AGENT_UNREACHABLE,
                 k.now.wall_ms - 15 * (int64_t)DAY);
    kit_recovered(&k, 0);
    k.hold_commits = true;
    kit_wait(&k, 15 * MINUTE);
    assert_int_equal(k.commits.count, 1); /* the deletion of the record */
    uint64_t link = come_back_with(&k, S(0), "host0");
    assert_int_equal(k.commits.count, 2); /* plus the new admission */
    kit_commit(&k, 0);
    kit_commit(&k, 0);
    kit_expect(&k, link, MU_MSG_REREGISTERED);
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_ADMITTED);
    assert_int_equal(metric(&k, "registry_agents_forgotten"), 0);
    kit_destroy(&k);
}

static void tasks_on_a_forgotten_agent_are_unknown(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 0);
    struct scene s = kit_running_task(&k);
    kit_close(&k, s.agent);
    kit_wait(&k, 10 * MINUTE);
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_UNREACHABLE);
    kit_wait(&k, 15 * (uint64_t)DAY);
    assert_int_equal(kit_record_state(&k, MASTER_ID "-S0"), 0);
    bool completed = false;
    kit_task_state(&k, "t1", &completed);
    assert_true(completed);
    kit_forget(&k);
    ask(&k, s.framework, "t1", MASTER_ID "-S0");
    assert_int_equal(kit_status(&k, s.framework, "t1")->state, MU_TASK_UNKNOWN);
    kit_destroy(&k);
}

static void deletion_that_the_registry_refuses_is_tried_again(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 2);
    kit_entry_on(&k, S(0), "host0", MASTER_AGENT_GONE, k.now.wall_ms - 15 * (int64_t)DAY);
    kit_recovered(&k, 0);
    k.hold_commits = true;
    kit_wait(&k, 15 * MINUTE);
    kit_commit(&k, -ENOSPC);
    assert_int_equal(metric(&k, "slaves_gone"), 1);
    kit_wait(&k, 15 * MINUTE);
    kit_commit(&k, 0);
    assert_int_equal(metric(&k, "slaves_gone"), 0);
    kit_destroy(&k);
}

/* ---- agents that an operator has marked gone ---- */

static void agent_marked_gone_is_shut_down_and_its_tasks_are_reported_gone(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 0);
    struct scene s = kit_running_task(&k);
    k.hold_commits = true;
    /* The operator gets the answer only after the registry has stored the change. */
    assert_int_equal(mark_gone(&k, MASTER_ID "-S0"), KIT_NO_ANSWER);
    assert_int_equal(mark_gone(&k, MASTER_ID "-S0"), MU_E_UNAVAILABLE);
    assert_int_equal(k.commits.count, 1);
    assert_int_equal(k.commits.v[0].record.state, MASTER_AGENT_GONE);
    assert_null(kit_status(&k, s.framework, "t1"));
    kit_commit(&k, 0);
    assert_int_equal(kit_answer_of(&k, 1), 0);
    assert_int_equal(mark_gone(&k, MASTER_ID "-S0"), 0);
    const struct mu_task_status *u = kit_status(&k, s.framework, "t1");
    assert_int_equal(u->state, MU_TASK_GONE_BY_OPERATOR);
    assert_string_equal(u->reason, "REASON_AGENT_REMOVED_BY_OPERATOR");
    assert_string_equal(kit_expect(&k, s.agent, MU_MSG_SHUTDOWN)->text,
                        "Agent has been marked gone");
    assert_true(kit_closed(&k, s.agent));
    kit_expect(&k, s.framework, MU_MSG_FAILURE);
    uint64_t again = kit_reregister(&k, MASTER_ID "-S0", "host1");
    kit_expect(&k, again, MU_MSG_SHUTDOWN);
    assert_int_equal(metric(&k, "slave_removals/reason_gone"), 1);
    kit_destroy(&k);
}

static void recovered_and_unreachable_agents_may_be_marked_gone(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 2);
    uint64_t framework = old_framework(&k);
    assert_int_equal(mark_gone(&k, S(0)), 0);
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_GONE);
    ask(&k, framework, "t1", S(0));
    assert_int_equal(kit_status(&k, framework, "t1")->state, MU_TASK_GONE_BY_OPERATOR);
    assert_int_equal(metric(&k, "recovery_slaves_known"), 1);
    kit_wait(&k, 10 * MINUTE);
    assert_int_equal(kit_record_state(&k, S(1)), MASTER_AGENT_UNREACHABLE);
    assert_int_equal(mark_gone(&k, S(1)), 0);
    assert_int_equal(kit_record_state(&k, S(1)), MASTER_AGENT_GONE);
    assert_int_equal(metric(&k, "slaves_gone"), 2);
    kit_destroy(&k);
}

static void agent_is_not_marked_gone_while_its_record_is_being_committed(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 0);
    k.hold_commits = true;
    uint64_t link = kit_reregister(&k, S(0), "host0");
    assert_int_equal(mark_gone(&k, S(0)), MU_E_UNAVAILABLE);
    kit_commit(&k, 0);
    assert_int_equal(k.commits.count, 0);
    assert_int_equal(mark_gone(&k, S(0)), KIT_NO_ANSWER);
    kit_commit(&k, 0);
    assert_int_equal(kit_record_state(&k, S(0)), MASTER_AGENT_GONE);
    kit_expect(&k, link, MU_MSG_SHUTDOWN);
    kit_destroy(&k);
}

static void agent_can_reregister_if_the_commit_that_marks_it_gone_fails(void **state)
{
    (void)state;
    struct kit k;
    lead_with(&k, NULL, 0);
    struct scene s = kit_running_task(&k);
    k.hold_commits = true;
    assert_int_equal(mark_gone(&k, MASTER_ID "-S0"), KIT_NO_ANSWER);
    kit_commit(&k, -ENOSPC);
    assert_int_equal(kit_answer_of(&k, 1), MU_E_UNAVAILABLE);
    assert_true(kit_closed(&k, s.agent));
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_SHUTDOWN), 0);
    k.hold_commits = false;
    uint64_t link = kit_reregister(&k, MASTER_ID "-S0", "host1");
    kit_expect(&k, link, MU_MSG_REREGISTERED);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(master_reports_how_many_agents_have_reregistered),
        cmocka_unit_test(
            framework_gets_updates_for_its_tasks_when_their_agent_reregisters),
        cmocka_unit_test(master_reports_no_terminal_state_before_the_update_of_the_agent),
        cmocka_unit_test(tasks_are_kept_if_their_agent_returns_before_their_framework),
        cmocka_unit_test(
            tasks_of_a_missing_framework_are_killed_after_the_reregister_timeout),
        cmocka_unit_test(
            unknown_agent_that_connects_twice_is_admitted_with_its_latest_info),
        cmocka_unit_test(answer_to_a_registration_contains_the_epoch_of_the_leader),
        cmocka_unit_test(missing_agents_become_unreachable_after_the_reregister_timeout),
        cmocka_unit_test(no_agent_becomes_unreachable_while_agents_wait_to_report),
        cmocka_unit_test(agent_removals_obey_the_rate_limit),
        cmocka_unit_test(return_in_time_cancels_a_scheduled_removal),
        cmocka_unit_test(removal_rate_limit_also_applies_to_agents_that_miss_pings),
        cmocka_unit_test(removal_rate_limit_holds_after_a_pause_and_a_new_election),
        cmocka_unit_test(no_agent_is_removed_while_too_many_agents_are_missing),
        cmocka_unit_test(missing_agents_are_removed_if_their_number_equals_the_limit),
        cmocka_unit_test(agent_replaced_at_its_address_is_not_waited_for),
        cmocka_unit_test(reregister_timeout_restarts_if_the_commit_for_the_agent_fails),
        cmocka_unit_test(unreachable_record_in_a_private_registry_is_not_trusted),
        cmocka_unit_test(master_with_a_private_registry_waits_for_unknown_agents),
        cmocka_unit_test(master_with_a_restored_registry_waits_for_unknown_agents),
        cmocka_unit_test(master_with_a_shared_registry_does_not_wait_for_unknown_agents),
        cmocka_unit_test(old_unreachable_and_gone_agents_are_forgotten),
        cmocka_unit_test(oldest_agent_records_are_deleted_when_there_are_too_many),
        cmocka_unit_test(agent_that_returns_while_it_is_being_forgotten_stays),
        cmocka_unit_test(tasks_on_a_forgotten_agent_are_unknown),
        cmocka_unit_test(deletion_that_the_registry_refuses_is_tried_again),
        cmocka_unit_test(agent_marked_gone_is_shut_down_and_its_tasks_are_reported_gone),
        cmocka_unit_test(recovered_and_unreachable_agents_may_be_marked_gone),
        cmocka_unit_test(agent_is_not_marked_gone_while_its_record_is_being_committed),
        cmocka_unit_test(agent_can_reregister_if_the_commit_that_marks_it_gone_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
