/* An agent that an operator drains. The master sends the kills for the agent's tasks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "world.h"

#define SMALL "cpus:0.5;mem:64"

static struct world w;

static int setup(void **state)
{
    (void)state;
    world_open(&w);
    world_dial(&w);
    world_pass(&w, 2000);
    struct mu_task_info *t = world_task("t", SMALL);
    world_run_tasks(&w, &t, 1, MU_CAP_PARTITION_AWARE | MU_CAP_TASK_KILLING_STATE);
    mu_task_info_unref(t);
    world_settle(&w);
    assert_true(world_container(&w, "t")->running);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_release(&w);
    return 0;
}

static void drain(uint32_t drain_state, bool mark_gone)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_DRAIN);
    m.latest_state = drain_state;
    m.mark_gone = mark_gone;
    world_message(&w, &m);
    world_settle(&w);
}

static void view(void *arg, const void *row)
{
    *(uint32_t *)arg = ((const struct mu_agent_row *)row)->drain;
}

static uint32_t shown(void)
{
    uint32_t state = 99;
    assert_int_equal(agent_query(w.a, MU_Q_LOCAL_AGENT, NULL, view, &state), 1);
    return state;
}

static void tasks_killed_by_a_drain_have_the_reason_agent_draining(void **state)
{
    (void)state;
    char states[128];
    drain(MU_DRAINING, false);
    assert_int_equal(shown(), MU_DRAINING);
    assert_true(world_container(&w, "t")->running); /* until the master kills it */
    world_kill(&w, "t", true, 0);
    world_pass(&w, 1000);
    assert_string_equal(world_states(&w, "t", states, sizeof(states)),
                        "TASK_RUNNING TASK_KILLING TASK_KILLED");
    assert_string_equal(world_last_status(&w, "t")->reason, "REASON_AGENT_DRAINING");
}

static void a_drain_with_mark_gone_reports_task_gone_by_operator(void **state)
{
    (void)state;
    char states[128];
    drain(MU_DRAINING, true);
    world_kill(&w, "t", true, 0);
    world_pass(&w, 1000);
    assert_string_equal(world_states(&w, "t", states, sizeof(states)),
                        "TASK_RUNNING TASK_KILLING TASK_GONE_BY_OPERATOR");
}

static void new_tasks_are_refused_until_draining_is_over(void **state)
{
    (void)state;
    drain(MU_DRAINING, false);
    world_run(&w, "late", SMALL);
    world_settle(&w);
    assert_null(world_container(&w, "late"));
    const struct mu_task_status *s = world_last_status(&w, "late");
    assert_string_equal(s->reason, "REASON_AGENT_DRAINING");
    assert_string_equal(s->message, "Task was received while agent was already draining");
    drain(MU_DRAIN_NONE, false);
    world_run(&w, "next", SMALL);
    world_settle(&w);
    assert_true(world_container(&w, "next")->running);
}

/* An operator may have reactivated the agent while it was away. */
static void a_registration_ends_draining_until_the_master_orders_it_again(void **state)
{
    (void)state;
    drain(MU_DRAINING, false);
    world_dial(&w);
    world_pass(&w, 2000);
    assert_int_equal(shown(), MU_DRAIN_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            tasks_killed_by_a_drain_have_the_reason_agent_draining, setup, teardown),
        cmocka_unit_test_setup_teardown(
            a_drain_with_mark_gone_reports_task_gone_by_operator, setup, teardown),
        cmocka_unit_test_setup_teardown(new_tasks_are_refused_until_draining_is_over,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            a_registration_ends_draining_until_the_master_orders_it_again, setup,
            teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
