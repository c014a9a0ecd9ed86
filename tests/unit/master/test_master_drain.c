/* Operators deactivate agents and drain them (remove all their tasks). */
#include <errno.h>

#include <muster/access.h>

#include "master_kit.h"

#define S0 MASTER_ID "-S0"
#define FW OLD_MASTER_ID "-0000"

static int order(struct kit *k, uint32_t type)
{
    struct mu_order o = {.type = type};
    (void)snprintf(o.agent_id.s, sizeof(o.agent_id.s), "%s", S0);
    return kit_order(k, &o);
}

static int drain(struct kit *k, int64_t grace_ms, bool mark_gone)
{
    struct mu_order o = {.type = MU_ORDER_DRAIN,
                         .has_grace = grace_ms >= 0,
                         .grace_ms = grace_ms >= 0 ? (uint64_t)grace_ms : 0,
                         .mark_gone = mark_gone};
    (void)snprintf(o.agent_id.s, sizeof(o.agent_id.s), "%s", S0);
    return kit_order(k, &o);
}

struct drain_view {
    uint32_t state;
    bool active, deactivated;
};

static void view_row(void *arg, const void *row)
{
    const struct mu_agent_row *r = row;
    *(struct drain_view *)arg = (struct drain_view){r->drain, r->active, r->deactivated};
}

static struct drain_view view(struct kit *k)
{
    struct drain_view v = {.state = 99};
    (void)master_query(k->m, MU_Q_AGENTS, S0, view_row, &v);
    return v;
}

static void start(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
}

/* The task ends, and its framework acknowledges that. */
static void end_task(struct kit *k, const struct scene *s)
{
    const char *uuid = "eeeeeeee-0000-4000-8000-000000000000";
    kit_update(k, s->agent, s->framework_id, "t1", MU_TASK_KILLED, uuid);
    kit_ack(k, s->framework, S0, "t1", uuid);
}

/* A framework with the task t1 on agent S0. The framework has MU_CAP_MOVES: it moves its
 * tasks away from a draining agent by itself. */
static struct scene moving_scene(struct kit *k)
{
    struct scene s = {.agent = kit_register(k, "host1")};
    struct mu_framework_info info = framework_info("", "marathon");
    info.capabilities |= MU_CAP_MOVES;
    s.framework = kit_subscribe_info(k, &info);
    mu_framework_info_release(&info);
    struct mu_offer o;
    kit_take_offer(k, s.framework, &o);
    memcpy(s.framework_id, o.framework_id.s, sizeof(s.framework_id));
    kit_accept(k, s.framework, &o, (const char *[]){"t1", NULL}, 0);
    mu_offer_release(&o);
    const char *uuid = "bbbbbbbb-0000-4000-8000-000000000000";
    kit_update(k, s.agent, s.framework_id, "t1", MU_TASK_RUNNING, uuid);
    kit_ack(k, s.framework, S0, "t1", uuid);
    kit_forget(k);
    return s;
}

/* ---- deactivation ---- */

static void a_deactivated_agent_gets_no_offers(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    uint64_t agent = kit_register(&k, "host1");
    uint64_t f = kit_subscribe(&k, "marathon");
    kit_forget(&k);
    assert_int_equal(order(&k, MU_ORDER_DEACTIVATE), 0);
    assert_int_equal(kit_count(&k, f, MU_MSG_RESCIND), 1);
    assert_true(view(&k).deactivated && !view(&k).active);
    /* The agent stays deactivated when it registers again. */
    kit_close(&k, agent);
    (void)kit_reregister(&k, S0, "host1");
    kit_wait(&k, 60000);
    assert_int_equal(kit_count(&k, f, MU_MSG_OFFERS), 0);
    assert_int_equal(order(&k, MU_ORDER_REACTIVATE), 0);
    assert_int_equal(kit_count(&k, f, MU_MSG_OFFERS), 1);
    assert_true(view(&k).active);
    kit_destroy(&k);
}

static void assert_agent_metrics(struct kit *k, int connected, int active, int inactive)
{
    assert_int_equal((int)kit_metric(k, "master/slaves_connected"), connected);
    assert_int_equal((int)kit_metric(k, "master/slaves_active"), active);
    assert_int_equal((int)kit_metric(k, "master/slaves_inactive"), inactive);
}

static void the_metrics_count_a_deactivated_agent_as_inactive(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    uint64_t agent = kit_register(&k, "host1");
    (void)kit_register(&k, "host2");
    assert_agent_metrics(&k, 2, 2, 0);
    assert_int_equal(order(&k, MU_ORDER_DEACTIVATE), 0);
    assert_agent_metrics(&k, 2, 1, 1);
    /* An agent that is both deactivated and disconnected counts once. */
    kit_close(&k, agent);
    assert_agent_metrics(&k, 1, 1, 1);
    (void)kit_reregister(&k, S0, "host1");
    assert_int_equal(order(&k, MU_ORDER_REACTIVATE), 0);
    assert_agent_metrics(&k, 2, 2, 0);
    assert_int_equal(drain(&k, -1, false), 0);
    assert_agent_metrics(&k, 2, 1, 1);
    kit_destroy(&k);
}

static void a_deactivation_has_no_effect_if_its_commit_fails(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    (void)kit_register(&k, "host1");
    uint64_t f = kit_subscribe(&k, "marathon");
    kit_forget(&k);
    k.hold_commits = true;
    assert_int_equal(order(&k, MU_ORDER_DEACTIVATE), KIT_NO_ANSWER);
    uint64_t first = k.orders;
    assert_int_equal(kit_count(&k, f, MU_MSG_RESCIND), 0);
    kit_commit(&k, -ENOSPC);
    assert_int_equal(kit_answer_of(&k, first), MU_E_UNAVAILABLE);
    assert_int_equal(kit_count(&k, f, MU_MSG_RESCIND), 0);
    assert_int_equal(order(&k, MU_ORDER_REACTIVATE), MU_E_INVALID);
    k.hold_commits = false;
    kit_destroy(&k);
}

/* An operator deactivates an unreachable agent. The agent's record must still say
 * "unreachable", and the agent's resources are not offered when it is back. */
static void an_unreachable_agent_can_be_deactivated(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    kit_entry(&k, S0, MASTER_AGENT_UNREACHABLE);
    kit_recovered(&k, 0);
    uint64_t f = kit_subscribe(&k, "marathon");
    assert_int_equal(order(&k, MU_ORDER_DEACTIVATE), 0);
    assert_int_equal(kit_record_state(&k, S0), MASTER_AGENT_UNREACHABLE);
    (void)kit_reregister(&k, S0, "host1");
    assert_int_equal(kit_record_state(&k, S0), MASTER_AGENT_ADMITTED);
    assert_int_equal(kit_count(&k, f, MU_MSG_OFFERS), 0);
    assert_true(view(&k).deactivated);
    kit_destroy(&k);
}

static bool allow_nothing(void *arg, const char *who, uint32_t action, const char *object)
{
    (void)arg, (void)who, (void)object;
    return action < MU_ACTION_OPERATE;
}

static void forbid(struct master_config *cfg)
{
    cfg->may = allow_nothing;
}

static void invalid_or_unauthorized_drain_and_activation_orders_are_refused(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    assert_int_equal(drain(&k, -1, false), MU_E_INVALID);
    assert_string_equal(k.answers.v[0].text, "Unknown agent");
    assert_int_equal(order(&k, MU_ORDER_REACTIVATE), MU_E_INVALID);
    assert_string_equal(k.answers.v[1].text, "Agent is not deactivated");
    (void)kit_running_task(&k);
    assert_int_equal(drain(&k, -1, false), 0);
    assert_int_equal(order(&k, MU_ORDER_REACTIVATE), MU_E_INVALID);
    /* The operator cancels the drain with `force`. */
    struct mu_order force = {.type = MU_ORDER_REACTIVATE, .force = true};
    (void)snprintf(force.agent_id.s, sizeof(force.agent_id.s), "%s", S0);
    assert_int_equal(kit_order(&k, &force), 0);
    assert_int_equal(view(&k).state, MU_DRAIN_NONE);
    kit_destroy(&k);
    kit_create(&k, forbid);
    kit_lead(&k);
    (void)kit_register(&k, "host1");
    assert_int_equal(drain(&k, -1, false), -EACCES);
    assert_int_equal(order(&k, MU_ORDER_DEACTIVATE), -EACCES);
    assert_int_equal(order(&k, MU_ORDER_REACTIVATE), -EACCES);
    kit_destroy(&k);
}

/* ---- draining ---- */

static void an_agent_is_drained_when_its_last_task_is_acknowledged(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = kit_running_task(&k);
    kit_forget(&k);
    assert_int_equal(drain(&k, 2000, false), 0);
    const struct mu_msg *kill = kit_expect(&k, s.agent, MU_MSG_KILL_TASK);
    assert_string_equal(kill->task_id.s, "t1");
    assert_true(kill->has_grace && kill->grace_ms == 2000);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_INVERSE_OFFERS), 0);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_DRAIN), 1);
    assert_string_equal(kit_agent(&k, S0).waiting_for, "1 task of framework fw to end");
    assert_true(kit_agent(&k, S0).names_framework);
    const char *uuid = "eeeeeeee-0000-4000-8000-000000000000";
    kit_update(&k, s.agent, s.framework_id, "t1", MU_TASK_KILLED, uuid);
    assert_int_equal(view(&k).state, MU_DRAINING);
    assert_string_equal(kit_agent(&k, S0).waiting_for,
                        "1 task of framework fw to be acknowledged");
    kit_ack(&k, s.framework, S0, "t1", uuid);
    assert_int_equal(view(&k).state, MU_DRAINED);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_OFFERS), 0);
    assert_int_equal(kit_record_state(&k, S0), MASTER_AGENT_ADMITTED);
    kit_destroy(&k);
}

static void a_drained_agent_is_marked_gone_if_the_operator_wants(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = kit_running_task(&k);
    assert_int_equal(drain(&k, -1, true), 0);
    assert_int_equal(kit_record_state(&k, S0), MASTER_AGENT_ADMITTED);
    end_task(&k, &s);
    assert_int_equal(kit_record_state(&k, S0), MASTER_AGENT_GONE);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_SHUTDOWN), 1);
    kit_destroy(&k);
}

/* The old master stored that the agent is drained, and died before it stored that the
 * agent is gone. */
static void the_next_master_marks_a_drained_agent_gone(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    struct master_record r = {
        .state = MASTER_AGENT_ADMITTED,
        .drain = {.deactivated = true, .state = MU_DRAINED, .mark_gone = true}};
    agent_info(&r.agent, S0, "host1");
    kit_step(&k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
    mu_agent_info_release(&r.agent);
    kit_recovered(&k, 0);
    assert_int_equal(kit_record_state(&k, S0), MASTER_AGENT_GONE);
    kit_destroy(&k);
}

/* The registry stores that the agent is drained. Before the registry answers, the
 * operator reactivates the agent. */
static void an_agent_reactivated_as_its_drain_completes_is_not_marked_gone(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    (void)kit_register(&k, "host1");
    k.hold_commits = true;
    assert_int_equal(drain(&k, -1, true), KIT_NO_ANSWER);
    kit_commit(&k, 0);
    assert_int_equal(order(&k, MU_ORDER_REACTIVATE), KIT_NO_ANSWER);
    uint64_t reactivation = k.orders;
    k.hold_commits = false;
    kit_commit(&k, 0);
    assert_int_equal(kit_answer_of(&k, reactivation), 0);
    assert_int_equal(kit_record_state(&k, S0), MASTER_AGENT_ADMITTED);
    assert_true(view(&k).active);
    kit_destroy(&k);
}

/* The registry does not store that the agent is drained. The master tries again. */
static void a_failed_write_does_not_stop_the_drain(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    (void)kit_register(&k, "host1");
    k.hold_commits = true;
    assert_int_equal(drain(&k, -1, false), KIT_NO_ANSWER);
    kit_commit(&k, 0);
    kit_commit(&k, -ENOSPC);
    assert_int_equal(view(&k).state, MU_DRAINING);
    k.hold_commits = false;
    kit_wait(&k, 20000);
    assert_int_equal(view(&k).state, MU_DRAINED);
    kit_destroy(&k);
}

static void an_agent_that_supports_draining_gets_the_drain_message(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    kit_entry(&k, S0, MASTER_AGENT_ADMITTED);
    kit_recovered(&k, 0);
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    msg.agent->abilities = MU_CAN_DRAIN;
    add_record(&msg, FW, "t1", MU_TASK_RUNNING);
    struct mu_msg again;
    mu_msg_copy(&again, &msg);
    uint64_t agent = kit_link(&k);
    kit_message(&k, agent, &msg);
    assert_int_equal(drain(&k, 3000, true), 0);
    const struct mu_msg *told = kit_expect(&k, agent, MU_MSG_DRAIN);
    assert_int_equal(told->latest_state, MU_DRAINING);
    assert_true(told->mark_gone && told->has_grace && told->grace_ms == 3000);
    /* The master repeats DRAIN on a new link, because the agent may have restarted. */
    kit_close(&k, agent);
    agent = kit_link(&k);
    kit_message(&k, agent, &again);
    (void)kit_expect(&k, agent, MU_MSG_DRAIN);
    kit_forget(&k);
    struct mu_order force = {.type = MU_ORDER_REACTIVATE, .force = true};
    (void)snprintf(force.agent_id.s, sizeof(force.agent_id.s), "%s", S0);
    assert_int_equal(kit_order(&k, &force), 0);
    assert_int_equal(kit_expect(&k, agent, MU_MSG_DRAIN)->latest_state, MU_DRAIN_NONE);
    kit_destroy(&k);
}

/* ---- frameworks that move their tasks ---- */

static void a_framework_that_moves_its_tasks_gets_an_inverse_offer(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = moving_scene(&k);
    assert_int_equal(drain(&k, 0, false), 0);
    const struct mu_msg *ask = kit_expect(&k, s.framework, MU_MSG_INVERSE_OFFERS);
    assert_int_equal(ask->offer_count, 1);
    assert_string_equal(ask->offers[0].agent_id.s, S0);
    assert_true(ask->offers[0].unavailable.is_set);
    assert_true(ask->offers[0].unavailable.start_ns == k.now.wall_ms * 1000000);
    assert_string_equal(kit_agent(&k, S0).waiting_for,
                        "1 task of framework marathon to move away");
    kit_close(&k, s.framework);
    assert_string_equal(kit_agent(&k, S0).waiting_for,
                        "1 task of framework marathon to move away, but its scheduler is "
                        "not connected");
    /* The scheduler connects again, and has forgotten the inverse offer. */
    struct mu_framework_info info = framework_info(s.framework_id, "marathon");
    info.capabilities |= MU_CAP_MOVES;
    s.framework = kit_subscribe_info(&k, &info);
    mu_framework_info_release(&info);
    (void)kit_expect(&k, s.framework, MU_MSG_INVERSE_OFFERS);
    kit_wait(&k, 60000);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 0);
    end_task(&k, &s);
    assert_int_equal(view(&k).state, MU_DRAINED);
    kit_destroy(&k);
}

static void keep_status(void *arg, const struct master_inverse_status *s)
{
    assert_string_equal(s->agent_id, S0);
    assert_string_equal(s->hostname, "host1");
    assert_false(s->accepts);
    *(int64_t *)arg = s->answered_ms;
}

static void a_declined_inverse_offer_is_repeated_after_the_refusal_time(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = moving_scene(&k);
    assert_int_equal(drain(&k, 0, false), 0);
    struct mu_msg answer;
    mu_msg_init(&answer, MU_MSG_DECLINE_INVERSE);
    answer.refuse_ms = 10000;
    const struct mu_msg *ask = kit_expect(&k, s.framework, MU_MSG_INVERSE_OFFERS);
    mu_msg_add_offer_id(&answer, &ask->offers[0].id);
    kit_forget(&k);
    kit_message(&k, s.framework, &answer);
    int64_t answered_ms = 0;
    master_inverse_statuses(k.m, keep_status, &answered_ms);
    assert_true(answered_ms == k.now.wall_ms);
    kit_wait(&k, 9000);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_INVERSE_OFFERS), 0);
    kit_wait(&k, 2000);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_INVERSE_OFFERS), 1);
    /* The master rescinds the inverse offer when the tasks have ended. */
    end_task(&k, &s);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_RESCIND_INVERSE), 1);
    kit_destroy(&k);
}

static void a_drain_limits_the_grace_period_of_a_kill_by_the_framework(void **state)
{
    static const struct {
        uint64_t own_ms, wanted_ms;
    } t[] = {{60000, 3000}, {1000, 1000}};
    (void)state;
    for (size_t i = 0; i < sizeof(t) / sizeof(t[0]); i++) {
        struct kit k;
        start(&k);
        struct scene s = moving_scene(&k);
        assert_int_equal(drain(&k, 3000, false), 0);
        struct mu_msg kill;
        mu_msg_init(&kill, MU_MSG_KILL);
        (void)snprintf(kill.task_id.s, sizeof(kill.task_id.s), "t1");
        kill.has_grace = true;
        kill.grace_ms = t[i].own_ms;
        kit_message(&k, s.framework, &kill);
        const struct mu_msg *sent = kit_expect(&k, s.agent, MU_MSG_KILL_TASK);
        assert_true(sent->has_grace && sent->grace_ms == t[i].wanted_ms);
        kit_destroy(&k);
    }
}

static void a_cancelled_drain_rescinds_an_accepted_inverse_offer(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = moving_scene(&k);
    assert_int_equal(drain(&k, 0, false), 0);
    struct mu_msg answer;
    mu_msg_init(&answer, MU_MSG_ACCEPT_INVERSE);
    answer.refuse_ms = 60000;
    const struct mu_msg *ask = kit_expect(&k, s.framework, MU_MSG_INVERSE_OFFERS);
    struct mu_offer_id id = ask->offers[0].id;
    mu_msg_add_offer_id(&answer, &id);
    kit_message(&k, s.framework, &answer);
    struct mu_order force = {.type = MU_ORDER_REACTIVATE, .force = true};
    (void)snprintf(force.agent_id.s, sizeof(force.agent_id.s), "%s", S0);
    assert_int_equal(kit_order(&k, &force), 0);
    const struct mu_msg *end = kit_expect(&k, s.framework, MU_MSG_RESCIND_INVERSE);
    assert_string_equal(end->offer_ids[0].s, id.s);
    kit_destroy(&k);
}

/* After a failover, the agent reports the capabilities that the framework had when it
 * launched the task. The framework's new scheduler may be able to move tasks, so the
 * master must not kill the tasks before this scheduler subscribes. */
static void
after_a_failover_a_drain_kills_no_task_until_its_framework_subscribes(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    struct master_record r = {.state = MASTER_AGENT_ADMITTED,
                              .drain = {.deactivated = true, .state = MU_DRAINING}};
    agent_info(&r.agent, S0, "host1");
    kit_step(&k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
    mu_agent_info_release(&r.agent);
    kit_recovered(&k, 0);
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    add_record(&msg, FW, "t1", MU_TASK_RUNNING);
    uint64_t agent = kit_link(&k);
    kit_message(&k, agent, &msg);
    assert_int_equal(kit_count(&k, agent, MU_MSG_KILL_TASK), 0);
    struct mu_framework_info info = framework_info(FW, "marathon");
    info.capabilities |= MU_CAP_MOVES;
    uint64_t f = kit_subscribe_info(&k, &info);
    (void)kit_expect(&k, f, MU_MSG_INVERSE_OFFERS);
    assert_int_equal(kit_count(&k, agent, MU_MSG_KILL_TASK), 0);
    /* An older scheduler, which cannot move tasks, takes over. */
    info.capabilities &= ~(uint32_t)MU_CAP_MOVES;
    (void)kit_subscribe_info(&k, &info);
    mu_framework_info_release(&info);
    assert_int_equal(kit_count(&k, agent, MU_MSG_KILL_TASK), 1);
    kit_destroy(&k);
}

/* ---- deadlines ---- */

static int drain_within(struct kit *k, uint64_t deadline_ms)
{
    struct mu_order o = {
        .type = MU_ORDER_DRAIN, .has_deadline = true, .deadline_ms = deadline_ms};
    (void)snprintf(o.agent_id.s, sizeof(o.agent_id.s), "%s", S0);
    return kit_order(k, &o);
}

static void at_the_deadline_the_master_kills_the_tasks_that_have_not_moved(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = moving_scene(&k);
    assert_int_equal(drain_within(&k, 10000), 0);
    kit_wait(&k, 5000);
    /* A repeated order without a deadline keeps the deadline. */
    assert_int_equal(drain(&k, -1, false), 0);
    kit_wait(&k, 4999);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 0);
    kit_wait(&k, 1);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 1);
    end_task(&k, &s);
    assert_int_equal(view(&k).state, MU_DRAINED);
    kit_destroy(&k);
}

static void a_drain_with_a_lease_kills_nothing_and_ends_by_itself(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = moving_scene(&k);
    for (int round = 0; round < 2; round++) {
        struct mu_order o = {.type = MU_ORDER_DRAIN,
                             .agent_id = {S0},
                             .has_lease = true,
                             .lease_ms = 5000};
        assert_int_equal(kit_order(&k, &o), 0);
        kit_wait(&k, 4999);
        assert_true(view(&k).state == MU_DRAINING && !view(&k).active);
    }
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_INVERSE_OFFERS), 1);
    kit_wait(&k, 1);
    assert_true(view(&k).state == MU_DRAIN_NONE && view(&k).active);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_RESCIND_INVERSE), 1);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 0);
    kit_destroy(&k);
}

static void a_drain_from_a_backup_removes_no_host(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        bool is_restored = i % 2 != 0;
        struct kit k;
        kit_create(&k, NULL);
        kit_elect(&k, 1);
        struct master_record r = {.state = MASTER_AGENT_ADMITTED,
                                  .drain = {.deactivated = true,
                                            .state = i < 2 ? MU_DRAINING : MU_DRAINED,
                                            .mark_gone = true}};
        agent_info(&r.agent, S0, "host1");
        kit_step(&k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
        mu_agent_info_release(&r.agent);
        kit_step(&k, &(struct master_event){.type = MASTER_EV_RECOVERED,
                                            .is_restored = is_restored});
        struct mu_msg msg;
        reregister_msg(&msg, S0, "host1");
        uint64_t agent = kit_link(&k);
        kit_message(&k, agent, &msg);
        assert_int_equal(kit_count(&k, agent, MU_MSG_SHUTDOWN), !is_restored);
        kit_destroy(&k);
    }
}

static void an_overdue_drain_from_a_backup_kills_nothing(void **state)
{
    (void)state;
    for (int is_restored = 0; is_restored < 2; is_restored++) {
        struct kit k;
        kit_create(&k, NULL);
        kit_elect(&k, 1);
        struct master_record r = {
            .state = MASTER_AGENT_ADMITTED,
            .drain = {.deactivated = true, .state = MU_DRAINING, .deadline_ms = 1}};
        agent_info(&r.agent, S0, "host1");
        kit_step(&k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
        mu_agent_info_release(&r.agent);
        k.hold_commits = true;
        kit_step(&k, &(struct master_event){.type = MASTER_EV_RECOVERED,
                                            .is_restored = is_restored});
        struct mu_msg msg;
        reregister_msg(&msg, S0, "host1");
        add_record(&msg, FW, "t1", MU_TASK_RUNNING);
        uint64_t agent = kit_link(&k);
        kit_message(&k, agent, &msg);
        if (is_restored) {
            kit_commit(&k, 0); /* the next leader must not find the drain either */
        }
        assert_int_equal(kit_count(&k, agent, MU_MSG_KILL_TASK), !is_restored);
        assert_true(view(&k).deactivated);
        kit_destroy(&k);
    }
}

static void a_cancelled_drain_has_no_deadline(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = moving_scene(&k);
    assert_int_equal(drain_within(&k, 10000), 0);
    /* The deadline passes while the registry stores the cancellation. */
    k.hold_commits = true;
    struct mu_order o = {.type = MU_ORDER_REACTIVATE, .force = true, .agent_id = {S0}};
    assert_int_equal(kit_order(&k, &o), KIT_NO_ANSWER);
    kit_wait(&k, 11000);
    k.hold_commits = false;
    kit_commit(&k, 0);
    kit_wait(&k, 11000);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 0);
    kit_destroy(&k);
}

/* ---- executors ---- */

static void a_drain_shuts_down_an_executor_without_tasks_and_waits_for_it(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    kit_entry(&k, S0, MASTER_AGENT_ADMITTED);
    kit_recovered(&k, 0);
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    msg.agent->abilities = MU_CAN_EXECUTE;
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = MU_EXECUTOR_CUSTOM;
    (void)snprintf(e->id.s, sizeof(e->id.s), "e1");
    (void)snprintf(e->framework_id.s, sizeof(e->framework_id.s), FW);
    mu_msg_add_executor(&msg, e);
    mu_executor_info_unref(e);
    struct mu_framework_info info = framework_info(FW, "reported");
    mu_msg_add_framework(&msg, &info);
    mu_framework_info_release(&info);
    uint64_t agent = kit_link(&k);
    kit_message(&k, agent, &msg);
    assert_int_equal(drain(&k, -1, false), 0);
    (void)kit_expect(&k, agent, MU_MSG_SHUTDOWN_EXECUTOR);
    assert_string_equal(kit_agent(&k, S0).waiting_for,
                        "executor e1 of framework reported to end");
    assert_true(kit_agent(&k, S0).names_framework);
    struct mu_msg end;
    mu_msg_init(&end, MU_MSG_EXECUTOR_EXITED);
    (void)snprintf(end.framework_id.s, sizeof(end.framework_id.s), FW);
    (void)snprintf(end.executor_id.s, sizeof(end.executor_id.s), "e1");
    kit_message(&k, agent, &end);
    assert_int_equal(view(&k).state, MU_DRAINED);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deactivated_agent_gets_no_offers),
        cmocka_unit_test(the_metrics_count_a_deactivated_agent_as_inactive),
        cmocka_unit_test(a_deactivation_has_no_effect_if_its_commit_fails),
        cmocka_unit_test(an_unreachable_agent_can_be_deactivated),
        cmocka_unit_test(invalid_or_unauthorized_drain_and_activation_orders_are_refused),
        cmocka_unit_test(an_agent_is_drained_when_its_last_task_is_acknowledged),
        cmocka_unit_test(a_drained_agent_is_marked_gone_if_the_operator_wants),
        cmocka_unit_test(the_next_master_marks_a_drained_agent_gone),
        cmocka_unit_test(an_agent_reactivated_as_its_drain_completes_is_not_marked_gone),
        cmocka_unit_test(a_failed_write_does_not_stop_the_drain),
        cmocka_unit_test(an_agent_that_supports_draining_gets_the_drain_message),
        cmocka_unit_test(a_framework_that_moves_its_tasks_gets_an_inverse_offer),
        cmocka_unit_test(a_declined_inverse_offer_is_repeated_after_the_refusal_time),
        cmocka_unit_test(a_drain_limits_the_grace_period_of_a_kill_by_the_framework),
        cmocka_unit_test(a_cancelled_drain_rescinds_an_accepted_inverse_offer),
        cmocka_unit_test(
            after_a_failover_a_drain_kills_no_task_until_its_framework_subscribes),
        cmocka_unit_test(at_the_deadline_the_master_kills_the_tasks_that_have_not_moved),
        cmocka_unit_test(a_cancelled_drain_has_no_deadline),
        cmocka_unit_test(a_drain_with_a_lease_kills_nothing_and_ends_by_itself),
        cmocka_unit_test(a_drain_from_a_backup_removes_no_host),
        cmocka_unit_test(an_overdue_drain_from_a_backup_kills_nothing),
        cmocka_unit_test(a_drain_shuts_down_an_executor_without_tasks_and_waits_for_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
