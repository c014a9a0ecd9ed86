/* An agent that an operator takes out of the cluster, or whose host shuts down. */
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
    world_run(&w, "t", SMALL);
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

/* The agent asks for a new link. On the new link, it registers without resources. */
static void retire_and_dial(void)
{
    size_t reconnects = w.reconnects;
    world_retire(&w);
    world_settle(&w);
    assert_int_equal(w.reconnects, reconnects + 1);
    /* The task still runs. The agent first registers without resources and only then ends
     * its tasks, so that the master cannot launch their replacements on this agent. */
    assert_true(world_container(&w, "t")->running);
    world_dial(&w);
    world_pass(&w, 200);
    assert_int_equal(world_last_sent(&w, MU_MSG_REREGISTER)->agent->resources.count, 0);
}

static void a_retiring_agent_kills_its_tasks_and_then_unregisters(void **state)
{
    (void)state;
    char states[128];
    retire_and_dial();
    assert_int_equal(world_container(&w, "t")->terms, 1);
    assert_true(world_container(&w, "t")->removed);
    assert_string_equal(world_states(&w, "t", states, sizeof(states)),
                        "TASK_RUNNING TASK_KILLED");
    assert_int_equal(world_count_sent(&w, MU_MSG_UNREGISTER), 1);
    assert_int_equal(w.shutdowns, 0); /* the master has not read the message yet */
    /* The master has read UNREGISTER and closed the link. */
    world_dial(&w);
    world_pass(&w, 5000);
    assert_int_equal(w.shutdowns, 1);
}

static void frameworks_of_mesos_lose_the_tasks_of_a_retiring_agent(void **state)
{
    (void)state;
    static const struct {
        const char *task, *reason;
        uint32_t capabilities, state;
    } rows[] = {
        {"old", "REASON_AGENT_REMOVED", MU_CAP_MESOS, MU_TASK_LOST},
        {"aware", "REASON_AGENT_REMOVED", MU_CAP_MESOS | MU_CAP_PARTITION_AWARE,
         MU_TASK_GONE},
        {"killed", "", MU_CAP_MESOS, MU_TASK_KILLED},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_task_info *t = world_task(rows[i].task, SMALL);
        world_run_tasks(&w, &t, 1, rows[i].capabilities);
        mu_task_info_unref(t);
        world_settle(&w);
    }
    w.ignores_term = true;
    world_kill(&w, "killed", false, 0);
    retire_and_dial();
    world_pass(&w, 4000);
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        assert_int_equal(world_last_status(&w, rows[i].task)->state, rows[i].state);
        assert_string_equal(world_last_status(&w, rows[i].task)->reason, rows[i].reason);
    }
}

static void a_retired_agent_registers_as_a_new_agent_at_its_next_start(void **state)
{
    (void)state;
    retire_and_dial();
    world_pass(&w, 5000);
    assert_int_equal(w.shutdowns, 1);
    size_t before = world_count_sent(&w, MU_MSG_REGISTER);
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    world_dial(&w);
    world_pass(&w, 2000);
    assert_int_equal(world_count_sent(&w, MU_MSG_REGISTER), before + 1);
    assert_true(world_last_sent(&w, MU_MSG_REGISTER)->agent->resources.count > 0);
}

static void a_retiring_agent_refuses_a_new_task_with_reason_invalid_offers(void **state)
{
    (void)state;
    w.ignores_term = true;
    retire_and_dial();
    world_run(&w, "late", SMALL);
    world_settle(&w);
    assert_null(world_container(&w, "late"));
    assert_string_equal(world_last_status(&w, "late")->reason, "REASON_INVALID_OFFERS");
}

static void an_agent_retires_without_a_master(void **state)
{
    (void)state;
    w.has_master = false;
    world_retire(&w);
    world_settle(&w);
    world_dial(&w);
    world_pass(&w, 30000);
    assert_true(world_container(&w, "t")->removed);
    assert_int_equal(w.shutdowns, 1);
    assert_int_equal(world_count_sent(&w, MU_MSG_UNREGISTER), 0);
}

static void an_agent_retires_although_its_updates_are_not_acknowledged(void **state)
{
    (void)state;
    w.acknowledges = false;
    retire_and_dial();
    assert_int_equal(world_count_sent(&w, MU_MSG_UNREGISTER), 0);
    world_pass(&w, 20000);
    assert_int_equal(world_count_sent(&w, MU_MSG_UNREGISTER), 1);
    assert_int_equal(w.shutdowns, 1);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

/* The master has marked the agent as gone, or the agent's machine as down. Frameworks
 * have replaced the agent's tasks, so these tasks must not keep running. */
static void an_expelled_agent_ends_its_tasks_first(void **state)
{
    (void)state;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SHUTDOWN);
    m.epoch = w.epoch;
    world_message(&w, &m);
    assert_true(world_step(&w));
    assert_int_equal(w.shutdowns, 0);
    world_settle(&w);
    assert_true(world_container(&w, "t")->removed);
    assert_int_equal(w.shutdowns, 1);
}

/* The sender does not know yet that another master leads. */
static void a_replaced_master_cannot_expel_an_agent(void **state)
{
    (void)state;
    w.epoch = 5;
    world_dial(&w);
    world_pass(&w, 2000);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SHUTDOWN);
    m.epoch = 4;
    world_message(&w, &m);
    world_settle(&w);
    assert_true(world_container(&w, "t")->running);
    assert_int_equal(w.shutdowns, 0);
}

/* ---- the host shuts down ---- */

static void shut_down(bool is_confirmed)
{
    world_event(&w, &(struct agent_event){.type = AGENT_EV_HOST_STOPS});
    world_settle(&w);
    assert_int_equal(world_last_sent(&w, MU_MSG_PONG)->latest_state, MU_DRAINING);
    if (is_confirmed) {
        struct mu_msg m;
        mu_msg_init(&m, MU_MSG_PING);
        m.latest_state = MU_DRAINING;
        world_message(&w, &m);
        world_settle(&w);
    }
}

static void at_a_shutdown_the_leader_has_a_minute_to_end_the_traffic(void **state)
{
    (void)state;
    shut_down(true);
    world_pass(&w, 59000);
    assert_int_equal(world_last_status(&w, "t")->state, MU_TASK_RUNNING);
    assert_int_equal(w.shutdowns, 0);
    world_pass(&w, 5000);
    assert_int_equal(world_container(&w, "t")->terms, 1);
    assert_int_equal(w.shutdowns, 1);
    assert_int_equal(world_count_sent(&w, MU_MSG_UNREGISTER), 0);
}

static void a_shutdown_goes_on_when_the_leader_is_lost(void **state)
{
    (void)state;
    shut_down(true);
    w.has_master = false;
    world_dial(&w);
    world_pass(&w, 4000);
    assert_int_equal(world_container(&w, "t")->terms, 0);
    world_pass(&w, 5000);
    assert_int_equal(world_container(&w, "t")->terms, 1);
    assert_int_equal(w.shutdowns, 1);
}

static void an_older_leader_hears_of_a_kill_before_the_task_does(void **state)
{
    (void)state;
    struct mu_task_info *t = world_task("web", SMALL);
    world_run_tasks(&w, &t, 1, MU_CAP_TASK_KILLING_STATE);
    mu_task_info_unref(t);
    world_settle(&w);
    shut_down(false);
    world_pass(&w, 3000);
    world_dial(&w);
    world_pass(&w, 4000);
    assert_int_equal(world_last_sent(&w, MU_MSG_REREGISTER)->agent->resources.count, 0);
    assert_int_equal(world_last_status(&w, "web")->state, MU_TASK_KILLING);
    assert_int_equal(world_container(&w, "web")->terms, 0);
    world_pass(&w, 2000);
    assert_int_equal(world_container(&w, "web")->terms, 1);
    assert_int_equal(w.shutdowns, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_expelled_agent_ends_its_tasks_first, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_replaced_master_cannot_expel_an_agent, setup,
                                        teardown),
        T(a_retiring_agent_kills_its_tasks_and_then_unregisters),
        T(a_retired_agent_registers_as_a_new_agent_at_its_next_start),
        T(frameworks_of_mesos_lose_the_tasks_of_a_retiring_agent),
        T(a_retiring_agent_refuses_a_new_task_with_reason_invalid_offers),
        T(an_agent_retires_without_a_master),
        T(at_a_shutdown_the_leader_has_a_minute_to_end_the_traffic),
        T(a_shutdown_goes_on_when_the_leader_is_lost),
        T(an_older_leader_hears_of_a_kill_before_the_task_does),
        T(an_agent_retires_although_its_updates_are_not_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
