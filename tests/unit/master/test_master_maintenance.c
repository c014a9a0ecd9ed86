/* The maintenance schedule of machines. The error texts are the same as in Mesos. */
#include <errno.h>

#include <muster/access.h>

#include "master_kit.h"

#define S0 MASTER_ID "-S0"
#define IP "10.0.1.1" /* of all agents of the kit */
#define HOST1 "{\"hostname\":\"host1\",\"ip\":\"" IP "\"}"

static void start(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
}

/* Plan maintenance of these hosts, each in a window of its own. */
static int plan(struct kit *k, const char *const *hosts, int64_t start_ns)
{
    struct mu_order o = {.type = MU_ORDER_SCHEDULE};
    for (; *hosts != NULL; hosts++) {
        struct maintenance_window *w = maintenance_add_window(&o.maintenance);
        w->start_ns = start_ns;
        w->duration_ns = 60;
        machines_add(&w->machines, *hosts, IP);
    }
    return kit_order(k, &o);
}

static int change(struct kit *k, uint32_t type, const char *host)
{
    struct mu_order o = {.type = type};
    machines_add(&o.machines, host, IP);
    return kit_order(k, &o);
}

static const char *text(const struct kit *k)
{
    return k->answers.v[k->answers.count - 1].text;
}

static const char *const host1[] = {"host1", NULL};
static const char *const nobody[] = {NULL};

static void offers_contain_the_maintenance_window_of_their_agent(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    (void)kit_register(&k, "host1");
    (void)kit_register(&k, "host2");
    uint64_t f = kit_subscribe(&k, "fw");
    kit_forget(&k);
    assert_int_equal(plan(&k, (const char *[]){"HOST1", NULL}, 5), 0);
    assert_int_equal(kit_count(&k, f, MU_MSG_RESCIND), 1); /* only host1's offer */
    struct mu_offer o;
    kit_take_offer(&k, f, &o);
    assert_string_equal(o.hostname, "host1");
    assert_true(o.unavailable.is_set);
    assert_int_equal(o.unavailable.start_ns, 5);
    assert_int_equal(o.unavailable.duration_ns, 60);
    mu_offer_release(&o);
    kit_forget(&k);
    assert_int_equal(plan(&k, nobody, 0), 0);
    kit_take_offer(&k, f, &o);
    assert_false(o.unavailable.is_set);
    mu_offer_release(&o);
    kit_destroy(&k);
}

static void planned_maintenance_sends_inverse_offers_and_kills_no_task(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = kit_running_task(&k);
    kit_forget(&k);
    assert_int_equal(plan(&k, host1, 5), 0);
    const struct mu_msg *asked = kit_expect(&k, s.framework, MU_MSG_INVERSE_OFFERS);
    assert_int_equal(asked->offers[0].unavailable.start_ns, 5);
    /* A new start time replaces the inverse offer. */
    assert_int_equal(plan(&k, host1, 6), 0);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_RESCIND_INVERSE), 1);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_INVERSE_OFFERS), 2);
    assert_int_equal(plan(&k, nobody, 0), 0);
    assert_int_equal(kit_count(&k, s.framework, MU_MSG_RESCIND_INVERSE), 2);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_KILL_TASK), 0);
    kit_destroy(&k);
}

static void agents_are_shut_down_and_refused_while_their_machine_is_down(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    struct scene s = kit_running_task(&k);
    assert_int_equal(plan(&k, host1, 5), 0);
    assert_int_equal(change(&k, MU_ORDER_TAKE_DOWN, "host1"), 0);
    assert_int_equal(kit_count(&k, s.agent, MU_MSG_SHUTDOWN), 1);
    assert_int_equal(kit_record_state(&k, S0), 0);
    assert_int_equal(kit_status(&k, s.framework, "t1")->state, MU_TASK_LOST);
    /* The agent restarts while its machine is still down. */
    uint64_t early = kit_reregister(&k, S0, "host1");
    assert_int_equal(kit_count(&k, early, MU_MSG_REFUSED), 1);
    uint64_t new = kit_register(&k, "host1");
    assert_int_equal(kit_count(&k, new, MU_MSG_REFUSED), 1);
    /* The agent was disconnected, and does not know that its task was replaced. */
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    add_record(&msg, s.framework_id, "t1", MU_TASK_RUNNING);
    uint64_t late = kit_link(&k);
    kit_message(&k, late, &msg);
    assert_int_equal(kit_count(&k, late, MU_MSG_SHUTDOWN), 1);
    assert_int_equal(change(&k, MU_ORDER_BRING_UP, "host1"), 0);
    (void)kit_reregister(&k, S0, "host1");
    assert_true(kit_agent(&k, S0).active);
    assert_int_equal(master_get_settings(k.m)->maintenance.window_count, 0);
    kit_destroy(&k);
}

/* The old master died after it had stored that the machine is down. */
static void the_next_master_removes_the_agents_of_a_machine_that_is_down(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    kit_entry(&k, S0, MASTER_AGENT_ADMITTED);
    struct master_record r = {.kind = MASTER_RECORD_MAINTENANCE};
    struct maintenance_window *w = maintenance_add_window(&r.settings.maintenance);
    machines_add(&w->machines, "host1", IP);
    machines_add(&r.settings.maintenance.down, "host1", IP);
    kit_step(&k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
    master_record_release(&r);
    kit_recovered(&k, 0);
    assert_int_equal(kit_record_state(&k, S0), 0);
    kit_destroy(&k);
}

static void a_scheduled_machine_without_an_agent_is_logged(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    (void)kit_register(&k, "host1");
    kit_forget(&k);
    assert_int_equal(plan(&k, host1, 5), 0);
    assert_false(kit_logged(&k, "no agent has"));
    assert_int_equal(plan(&k, (const char *[]){"host1", "hots2", NULL}, 5), 0);
    assert_true(kit_logged(&k, "machines=1 first=\"hots2 " IP "\""));
    kit_destroy(&k);
}

static void wrong_schedules_are_refused(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    assert_int_equal(plan(&k, (const char *[]){"host1", "host1", NULL}, 5), MU_E_INVALID);
    assert_string_equal(text(&k),
                        "Machine '" HOST1 "' appears more than once in the schedule");
    struct mu_order o = {.type = MU_ORDER_SCHEDULE};
    (void)maintenance_add_window(&o.maintenance);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_string_equal(text(&k), "List of machines in the maintenance window is empty");
    o = (struct mu_order){.type = MU_ORDER_SCHEDULE};
    machines_add(&maintenance_add_window(&o.maintenance)->machines, NULL, NULL);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_string_equal(text(&k), "Both 'hostname' and 'ip' for a machine are empty");
    o = (struct mu_order){.type = MU_ORDER_SCHEDULE};
    machines_add(&maintenance_add_window(&o.maintenance)->machines, "a", "10.0.0");
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_string_equal(text(&k),
                        "Machine '{\"hostname\":\"a\",\"ip\":\"10.0.0\"}' has an "
                        "'ip' that is not an IP address");
    o = (struct mu_order){.type = MU_ORDER_SCHEDULE};
    machines_add(&maintenance_add_window(&o.maintenance)->machines, "a", "fe80::1");
    assert_int_equal(kit_order(&k, &o), 0);
    o = (struct mu_order){.type = MU_ORDER_TAKE_DOWN};
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    kit_destroy(&k);
}

static void a_change_that_does_not_fit_the_mode_of_a_machine_is_refused(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    assert_int_equal(change(&k, MU_ORDER_TAKE_DOWN, "host1"), MU_E_INVALID);
    assert_string_equal(text(&k),
                        "Machine '" HOST1 "' is not part of a maintenance schedule");
    assert_int_equal(plan(&k, host1, 5), 0);
    assert_int_equal(change(&k, MU_ORDER_BRING_UP, "host1"), MU_E_INVALID);
    assert_string_equal(text(&k), "Machine '" HOST1
                                  "' is not in DOWN mode and cannot be brought up");
    assert_int_equal(change(&k, MU_ORDER_TAKE_DOWN, "host1"), 0);
    assert_int_equal(change(&k, MU_ORDER_TAKE_DOWN, "host1"), MU_E_INVALID);
    assert_string_equal(text(&k), "Machine '" HOST1
                                  "' is not in DRAINING mode and cannot be brought down");
    assert_int_equal(plan(&k, nobody, 0), MU_E_INVALID);
    assert_string_equal(text(&k),
                        "Machine '" HOST1
                        "' is deactivated and cannot be removed from the schedule");
    assert_int_equal(change(&k, MU_ORDER_BRING_UP, "host1"), 0);
    kit_destroy(&k);
}

static void a_drain_of_an_agent_in_the_maintenance_schedule_is_refused(void **state)
{
    (void)state;
    struct kit k;
    start(&k);
    (void)kit_register(&k, "host1");
    assert_int_equal(plan(&k, host1, 5), 0);
    struct mu_order o = {.type = MU_ORDER_DRAIN};
    (void)snprintf(o.agent_id.s, sizeof(o.agent_id.s), "%s", S0);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    kit_destroy(&k);
}

static bool allow_reading(void *arg, const char *who, uint32_t action, const char *object)
{
    (void)arg, (void)who, (void)object;
    return action < MU_ACTION_PLAN_MAINTENANCE;
}

static void forbid(struct master_config *cfg)
{
    cfg->may = allow_reading;
}

static void the_schedule_needs_permission(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, forbid);
    kit_lead(&k);
    assert_int_equal(plan(&k, host1, 5), -EACCES);
    assert_int_equal(change(&k, MU_ORDER_TAKE_DOWN, "host1"), -EACCES);
    assert_int_equal(change(&k, MU_ORDER_BRING_UP, "host1"), -EACCES);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(offers_contain_the_maintenance_window_of_their_agent),
        cmocka_unit_test(planned_maintenance_sends_inverse_offers_and_kills_no_task),
        cmocka_unit_test(agents_are_shut_down_and_refused_while_their_machine_is_down),
        cmocka_unit_test(the_next_master_removes_the_agents_of_a_machine_that_is_down),
        cmocka_unit_test(a_scheduled_machine_without_an_agent_is_logged),
        cmocka_unit_test(wrong_schedules_are_refused),
        cmocka_unit_test(a_change_that_does_not_fit_the_mode_of_a_machine_is_refused),
        cmocka_unit_test(a_drain_of_an_agent_in_the_maintenance_schedule_is_refused),
        cmocka_unit_test(the_schedule_needs_permission),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
