/* The app scheduler of the master's process answers for the tasks of its former
 * frameworks, and learns what the agents hold. */
#include "master_kit.h"

#include "base/alloc.h"

#define AGENT OLD_MASTER_ID "-S0"
#define UUID "bbbbbbbb-0000-4000-8000-000000000000"
#define BUILT_IN (MU_CAP_PARTITION_AWARE | MU_CAP_TASK_KILLING_STATE)

static uint64_t subscribe_plugin(struct kit *k, const char *id, uint32_t capabilities)
{
    struct mu_framework_info info = framework_info(id, "marathon");
    info.capabilities = capabilities;
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&msg, &info);
    uint64_t link = kit_link(k);
    kit_step(k,
             &(struct master_event){
                 .type = MASTER_EV_MESSAGE, .link = link, .msg = &msg, .is_own = true});
    mu_msg_release(&msg);
    mu_framework_info_release(&info);
    return link;
}

static uint64_t subscribe_own(struct kit *k, const char *id)
{
    return subscribe_plugin(k, id, BUILT_IN | MU_CAP_MOVES);
}

/* The agent has a task of a lost app scheduler, one of Marathon and one of `muster
 * scheduler`. */
static uint64_t return_agent(struct kit *k)
{
    struct mu_msg msg;
    reregister_msg(&msg, AGENT, "host1");
    add_record(&msg, "old", "ours", MU_TASK_RUNNING);
    add_record(&msg, "marathon", "of_marathon", MU_TASK_RUNNING);
    add_record(&msg, "remote", "of_remote", MU_TASK_RUNNING);
    msg.frameworks[0].capabilities = BUILT_IN;
    msg.frameworks[1].capabilities = BUILT_IN | MU_CAP_MESOS;
    msg.frameworks[2].capabilities = BUILT_IN | MU_CAP_MUSTER | MU_CAP_MOVES;
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static struct scene begin(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
    struct scene s = {.framework = subscribe_own(k, "")};
    s.agent = return_agent(k);
    return s;
}

static void call(struct kit *k, uint64_t link, uint32_t type, const char *task)
{
    struct mu_msg msg;
    mu_msg_init(&msg, type);
    snprintf(msg.agent_id.s, sizeof(msg.agent_id.s), AGENT);
    snprintf(msg.task_id.s, sizeof(msg.task_id.s), "%s", task);
    kit_message(k, link, &msg);
}

static const struct mu_msg *first_report(const struct kit *k, uint64_t link)
{
    const struct mu_msg *m;
    size_t n = 0;
    do {
        m = kit_find(k, link, MU_MSG_AGENT_REPORT, n++);
        assert_non_null(m);
    } while (m->agent == NULL);
    return m;
}

static void the_heir_gets_only_the_tasks_of_the_lost_app_scheduler(void **state)
{
    (void)state;
    struct kit k;
    struct scene s = begin(&k);
    assert_non_null(kit_status(&k, s.framework, "ours"));
    assert_true(first_report(&k, s.framework)->is_unlisted);
    kit_simple(&k, s.framework, MU_MSG_RECONCILE);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_UPDATE), 2);
    call(&k, s.framework, MU_MSG_DESCRIBE, "");
    const struct mu_msg *answer = kit_expect(&k, s.framework, MU_MSG_DESCRIPTIONS);
    assert_int_equal(answer->record_count, 1);
    assert_string_equal(answer->records[0].info->id.s, "ours");
    call(&k, s.framework, MU_MSG_KILL, "of_marathon");
    call(&k, s.framework, MU_MSG_KILL, "of_remote");
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 0);
    kit_destroy(&k);
}

static void a_scheduler_that_subscribes_after_the_agent_gets_the_ids(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    (void)return_agent(&k);
    const struct mu_msg *report =
        kit_expect(&k, subscribe_own(&k, ""), MU_MSG_AGENT_REPORT);
    assert_true(report->is_unlisted);
    assert_int_equal(report->task_ids.count, 1);
    assert_string_equal(report->task_ids.v[0], "ours");
    kit_destroy(&k);
}

static void another_framework_of_the_process_inherits_nothing(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    uint64_t apps = subscribe_own(&k, "");
    uint64_t other = subscribe_plugin(&k, "", BUILT_IN | MU_CAP_MUSTER);
    (void)return_agent(&k);
    assert_non_null(kit_status(&k, apps, "ours"));
    assert_int_equal(kit_count(&k, other, MU_MSG_UPDATE), 0);
    assert_int_equal(kit_count(&k, other, MU_MSG_AGENT_REPORT), 0);
    kit_destroy(&k);
}

static void keep_agents_in_memory(struct master_config *cfg)
{
    cfg->registry_is_private = true;
}

static void a_private_registry_misses_agents_only_beside_a_new_framework(void **state)
{
    (void)state;
    for (size_t is_new = 0; is_new < 2; is_new++) {
        struct kit k;
        kit_create(&k, keep_agents_in_memory);
        kit_lead(&k);
        uint64_t own = subscribe_own(&k, is_new == 1 ? "" : "old");
        (void)return_agent(&k);
        assert_int_equal(first_report(&k, own)->is_unlisted, is_new);
        kit_destroy(&k);
    }
}

/* The reports without an agent since the last call: '+' if agents wait, '-' if not. */
static void assert_queue_reports(struct kit *k, const char *wanted)
{
    MU_AUTO_BUF(told, 64);
    for (size_t i = 0; i < k->sent.count; i++) {
        const struct mu_msg *m = &k->sent.v[i].msg;
        if (m->type == MU_MSG_AGENT_REPORT && m->agent == NULL) {
            (void)mu_buf_puts(&told, m->is_unlisted ? "+" : "-");
        }
    }
    assert_string_equal(mu_buf_str(&told), wanted);
    kit_forget(k);
}

static void the_scheduler_learns_that_agents_wait_to_be_taken_back(void **state)
{
    (void)state;
    struct master_event queue = {.type = MASTER_EV_QUEUE, .has_queue = true};
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    kit_step(&k, &queue);
    for (size_t i = 0; i < 2; i++) {
        (void)subscribe_own(&k, "old");
        kit_step(&k, &queue);
        assert_queue_reports(&k, "+");
    }
    /* The last agent has left the queue, but the registry is slow to store it. */
    k.hold_commits = true;
    (void)kit_reregister(&k, AGENT, "host1");
    queue.has_queue = false;
    kit_step(&k, &queue);
    assert_queue_reports(&k, "");
    kit_commit(&k, 0);
    assert_queue_reports(&k, "-");
    kit_destroy(&k);
}

static size_t count_all_back(const struct kit *k)
{
    size_t n = 0;
    for (size_t i = 0; i < k->sent.count; i++) {
        const struct mu_msg *m = &k->sent.v[i].msg;
        n += m->type == MU_MSG_HOST_STATE && m->offer_count == 0;
    }
    return n;
}

static void the_scheduler_learns_when_all_agents_are_back(void **state)
{
    (void)state;
    for (size_t kind = 0; kind < 3; kind++) {
        bool is_late = kind == 1, is_private = kind == 2;
        struct kit k;
        kit_create(&k, is_private ? keep_agents_in_memory : NULL);
        kit_elect(&k, 1);
        kit_entry(&k, AGENT, MASTER_AGENT_ADMITTED);
        kit_entry_on(&k, OLD_MASTER_ID "-S1", "host2", MASTER_AGENT_ADMITTED, 5);
        kit_recovered(&k, 0);
        uint64_t own = is_late ? 0 : subscribe_own(&k, "old");
        (void)return_agent(&k);
        assert_true(is_late || kit_count(&k, own, MU_MSG_HOST_STATE) > 0);
        assert_int_equal(count_all_back(&k), 0);
        (void)kit_reregister(&k, OLD_MASTER_ID "-S1", "host2");
        if (is_late) {
            (void)subscribe_own(&k, "old");
        }
        assert_int_equal(count_all_back(&k), !is_private);
        /* The scheduler prefers a new agent when it asks for a digest. */
        for (size_t i = 0; i < k.sent.count; i++) {
            const struct mu_msg *m = &k.sent.v[i].msg;
            if (m->type == MU_MSG_HOST_STATE && m->offer_count > 0) {
                assert_non_null(m->offers[0].version);
            }
        }
        kit_destroy(&k);
    }
}

static void the_agent_gets_the_heirs_calls_with_the_old_id(void **state)
{
    (void)state;
    struct kit k;
    struct scene s = begin(&k);
    call(&k, s.framework, MU_MSG_KILL, "ours");
    assert_string_equal(kit_expect(&k, s.agent, MU_MSG_KILL_TASK)->framework_id.s, "old");
    /* In the second round, the agent has missed the first acknowledgement. */
    for (int round = 0; round < 2; round++) {
        kit_forget(&k);
        kit_update(&k, s.agent, "old", "ours", MU_TASK_KILLED, UUID);
        assert_int_equal(kit_status(&k, s.framework, "ours")->state, MU_TASK_KILLED);
        kit_ack(&k, s.framework, AGENT, "ours", UUID);
        assert_string_equal(kit_expect(&k, s.agent, MU_MSG_ACK_UPDATE)->framework_id.s,
                            "old");
    }
    kit_destroy(&k);
}

static void other_frameworks_get_no_descriptions(void **state)
{
    (void)state;
    struct kit k;
    (void)begin(&k);
    uint64_t other = kit_subscribe(&k, "other");
    call(&k, other, MU_MSG_DESCRIBE, "");
    assert_int_equal(kit_count(&k, other, MU_MSG_DESCRIPTIONS), 0);
    assert_int_equal(kit_count(&k, other, MU_MSG_AGENT_REPORT), 0);
    kit_destroy(&k);
}

static void a_former_framework_has_no_failover_timeout(void **state)
{
    (void)state;
    struct kit k;
    struct scene s = begin(&k);
    for (int i = 0; i < 100; i++) {
        kit_wait(&k, 10000);
        kit_simple(&k, s.agent, MU_MSG_PONG);
    }
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 2);
    for (size_t i = 0; i < 2; i++) {
        assert_string_not_equal(kit_find(&k, s.agent, MU_MSG_KILL_TASK, i)->task_id.s,
                                "ours");
    }
    kit_destroy(&k);
}

static void the_heir_learns_of_a_teardown(void **state)
{
    (void)state;
    struct kit k;
    struct scene s = begin(&k);
    struct mu_order order = {.type = MU_ORDER_TEARDOWN, .framework_id = {"old"}};
    assert_int_equal(kit_order(&k, &order), 0);
    kit_update(&k, s.agent, "old", "ours", MU_TASK_KILLED, UUID);
    assert_int_equal(kit_status(&k, s.framework, "ours")->state, MU_TASK_KILLED);
    kit_destroy(&k);
}

static void a_drain_asks_the_heir_to_move_the_tasks(void **state)
{
    (void)state;
    struct kit k;
    struct scene s = begin(&k);
    struct mu_order order = {.type = MU_ORDER_DRAIN, .agent_id = {AGENT}};
    assert_int_equal(kit_order(&k, &order), 0);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_INVERSE_OFFERS), 1);
    kit_destroy(&k);
}

static void another_framework_of_the_process_must_ask_for_gpus(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    uint64_t other = subscribe_plugin(&k, "", MU_CAP_MUSTER);
    kit_register_with(&k, "host1", "cpus:4;mem:4096;gpus:2");
    assert_int_equal(kit_count(&k, other, MU_MSG_OFFERS), 0);
    assert_int_equal(kit_count(&k, subscribe_own(&k, ""), MU_MSG_OFFERS), 1);
    kit_destroy(&k);
}

/* An agent of an older version would close its link if it read PREPARE. */
static void only_an_able_agent_gets_the_prepare_of_the_app_scheduler(void **state)
{
    (void)state;
    struct kit k;
    struct scene s = begin(&k);
    kit_message(&k, s.agent,
                &(struct mu_msg){.type = MU_MSG_PONG, .abilities = MU_CAN_CHECK});
    call(&k, s.framework, MU_MSG_PREPARE, "next");
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_PREPARE), 0);
    assert_int_equal(kit_expect(&k, s.framework, MU_MSG_PREPARED)->statuses[0].state,
                     MU_TASK_DROPPED);
    kit_message(&k, s.agent,
                &(struct mu_msg){.type = MU_MSG_PONG, .abilities = MU_ABILITIES});
    kit_forget(&k);
    call(&k, kit_subscribe(&k, "other"), MU_MSG_PREPARE, "theirs");
    call(&k, s.framework, MU_MSG_PREPARE, "next");
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_PREPARE), 1);
    assert_string_equal(kit_expect(&k, s.agent, MU_MSG_PREPARE)->task_id.s, "next");
    kit_simple(&k, s.agent, MU_MSG_PREPARED);
    assert_string_equal(kit_expect(&k, s.framework, MU_MSG_PREPARED)->agent_id.s, AGENT);
    /* An agent that restarts is no reason to stop the old instance. */
    kit_close(&k, s.agent);
    kit_forget(&k);
    call(&k, s.framework, MU_MSG_PREPARE, "next");
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_PREPARED), 0);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_private_registry_misses_agents_only_beside_a_new_framework),
        cmocka_unit_test(the_heir_gets_only_the_tasks_of_the_lost_app_scheduler),
        cmocka_unit_test(a_scheduler_that_subscribes_after_the_agent_gets_the_ids),
        cmocka_unit_test(the_scheduler_learns_when_all_agents_are_back),
        cmocka_unit_test(the_scheduler_learns_that_agents_wait_to_be_taken_back),
        cmocka_unit_test(the_agent_gets_the_heirs_calls_with_the_old_id),
        cmocka_unit_test(another_framework_of_the_process_inherits_nothing),
        cmocka_unit_test(another_framework_of_the_process_must_ask_for_gpus),
        cmocka_unit_test(other_frameworks_get_no_descriptions),
        cmocka_unit_test(only_an_able_agent_gets_the_prepare_of_the_app_scheduler),
        cmocka_unit_test(a_former_framework_has_no_failover_timeout),
        cmocka_unit_test(the_heir_learns_of_a_teardown),
        cmocka_unit_test(a_drain_asks_the_heir_to_move_the_tasks),
    };
    return cmocka_run_group_tests_name("master former", tests, NULL, NULL);
}
