/* Groups of tasks that the agent runs itself. Also the jobs that the agent does in place
 * of Mesos' executors, such as time limits and health checks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "world.h"

static struct world w;
static char text[1024];

static int setup(void **state)
{
    (void)state;
    world_open(&w);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_release(&w);
    return 0;
}

/* The framework launches a group of two tasks in the executor "pod". */
static void run_group(const char *first, const char *second)
{
    static unsigned groups;
    struct mu_task_info *tasks[2];
    const char *names[2] = {first, second};
    groups++;
    for (size_t i = 0; i < 2; i++) {
        struct mu_executor_info *e = mu_executor_info_create();
        e->type = MU_EXECUTOR_GROUP;
        memcpy(e->id.s, "pod", 4);
        struct mu_error err;
        assert_int_equal(mu_resources_parse("mem:32", "*", &e->resources, &err), 0);
        tasks[i] = world_task(names[i], "cpus:0.5;mem:64");
        tasks[i]->executor = e;
        (void)snprintf(tasks[i]->group.s, sizeof(tasks[i]->group.s), "g%u", groups);
    }
    world_run_tasks(&w, tasks, 2, MU_CAP_PARTITION_AWARE);
    mu_task_info_unref(tasks[0]);
    mu_task_info_unref(tasks[1]);
}

static const char *states(const char *task)
{
    return world_states(&w, task, text, sizeof(text));
}

static void restart(void)
{
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
}

static void the_tasks_of_a_group_have_containers_of_their_own(void **state)
{
    (void)state;
    run_group("a", "b");
    world_settle(&w);
    assert_string_equal(states("a"), "TASK_RUNNING");
    assert_string_equal(states("b"), "TASK_RUNNING");
    assert_int_equal(w.containers.count, 2);
    assert_string_equal(mu_pairs_get(&world_container(&w, "a")->env, "MESOS_EXECUTOR_ID"),
                        "pod");
    const char *sandbox = mu_pairs_get(&world_container(&w, "a")->env, "MESOS_DIRECTORY");
    assert_non_null(strstr(sandbox, "/executors/pod/runs/"));
    assert_string_equal(strstr(sandbox, "/tasks/"), "/tasks/a");
}

static void no_task_of_a_group_starts_if_the_preparation_fails(void **state)
{
    (void)state;
    w.prepare_status = -EIO;
    run_group("a", "b");
    world_settle(&w);
    assert_int_equal(w.containers.count, 0);
    /* The first task fails, so the agent does not start the second task. */
    assert_string_equal(states("a"), "TASK_FAILED");
    assert_string_equal(states("b"), "TASK_KILLED");
    assert_int_equal(world_count_sent(&w, MU_MSG_EXECUTOR_EXITED), 1);
}

static void a_prepared_task_waits_until_its_whole_group_is_prepared(void **state)
{
    (void)state;
    run_group("a", "b");
    /* Handle all events, but hold back the end of the second preparation. */
    struct happening late = {0};
    size_t prepared = 0;
    while (w.due.count > 0) {
        if (w.due.v[0].ev.type == AGENT_EV_PREPARED && ++prepared == 2) {
            late = w.due.v[0];
            MU_VEC_REMOVE(&w.due, 0);
        } else {
            assert_true(world_step(&w));
        }
    }
    assert_int_equal(prepared, 2);
    assert_int_equal(w.containers.count, 0);
    MU_VEC_PUSH(&w.due, late);
    world_settle(&w);
    assert_string_equal(states("a"), "TASK_RUNNING");
    assert_string_equal(states("b"), "TASK_RUNNING");
}

static void a_failed_task_ends_the_others_of_its_group(void **state)
{
    (void)state;
    run_group("a", "b");
    run_group("c", "d");
    world_settle(&w);
    world_exit(&w, world_container(&w, "a"), 1 << 8, false);
    world_settle(&w);
    assert_string_equal(states("a"), "TASK_RUNNING TASK_FAILED");
    assert_string_equal(states("b"), "TASK_RUNNING TASK_KILLED");
    /* The other group of this executor runs on. */
    assert_string_equal(states("c"), "TASK_RUNNING");
    assert_int_equal(world_count_sent(&w, MU_MSG_EXECUTOR_EXITED), 0);
}

static void a_finished_task_does_not_end_the_other_tasks_of_its_group(void **state)
{
    (void)state;
    run_group("a", "b");
    world_settle(&w);
    world_exit(&w, world_container(&w, "a"), 0, false);
    world_settle(&w);
    assert_string_equal(states("b"), "TASK_RUNNING");
    assert_int_equal(world_count_sent(&w, MU_MSG_EXECUTOR_EXITED), 0);
    world_kill(&w, "b", false, 0);
    world_settle(&w);
    assert_string_equal(states("b"), "TASK_RUNNING TASK_KILLED");
    assert_int_equal(world_count_sent(&w, MU_MSG_EXECUTOR_EXITED), 1);
    assert_int_equal(world_live_tasks(&w), 0);
}

static void a_group_survives_a_crash_at_any_moment(void **state)
{
    (void)state;
    for (unsigned after = 0; after < 40; after++) {
        world_release(&w);
        world_open(&w);
        run_group("a", "b");
        for (unsigned i = 0; i < after && world_step(&w); i++) {
        }
        restart();
        if (w.containers.count == 0) {
            continue; /* the journal never had the group */
        }
        /* The journal may have only one of the two tasks. In that case, the master later
         * asks the agent about the missing task. */
        for (size_t i = 0; i < w.containers.count; i++) {
            assert_true(w.containers.v[i].running);
            assert_int_equal(w.containers.v[i].starts, 1);
        }
        world_exit(&w, &w.containers.v[0], 1 << 8, false);
        world_settle(&w);
        assert_int_equal(world_live_tasks(&w), 0);
        world_pass(&w, 4000000);
        /* Both tasks and the executor had a sandbox. */
        assert_int_equal(w.removed.count, w.containers.count + 1);
    }
}

static void an_executor_that_has_ended_is_not_reported_again_after_a_restart(void **state)
{
    (void)state;
    run_group("a", "b");
    world_settle(&w);
    world_exit(&w, world_container(&w, "a"), 1 << 8, false);
    world_settle(&w);
    assert_int_equal(world_count_sent(&w, MU_MSG_EXECUTOR_EXITED), 1);
    restart();
    assert_int_equal(world_last_sent(&w, MU_MSG_REREGISTER)->executor_count, 0);
    assert_int_equal(world_count_sent(&w, MU_MSG_EXECUTOR_EXITED), 1);
    world_pass(&w, 4000000);
    /* Each of the tasks and the executor had a sandbox. */
    assert_int_equal(w.removed.count, 3);
}

static void docker_containers_are_refused(void **state)
{
    (void)state;
    w.container.type = MU_CONTAINER_DOCKER;
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = MU_EXECUTOR_GROUP;
    memcpy(e->id.s, "pod", 4);
    struct mu_task_info *t = world_task("a", "cpus:0.5");
    t->executor = e;
    t->container.type = MU_CONTAINER_DOCKER;
    world_run_tasks(&w, &t, 1, MU_CAP_PARTITION_AWARE);
    mu_task_info_unref(t);
    world_settle(&w);
    assert_string_equal(states("a"), "TASK_DROPPED");
    assert_string_equal(world_last_status(&w, "a")->reason, "REASON_TASK_INVALID");
}

static void a_task_fails_after_its_max_completion_time(void **state)
{
    (void)state;
    struct mu_task_info *t = world_task("a", "cpus:0.5");
    t->max_completion_ms = 5000;
    world_run_tasks(&w, &t, 1, MU_CAP_TASK_KILLING_STATE);
    mu_task_info_unref(t);
    world_pass(&w, 3000);
    restart();
    world_pass(&w, 1000);
    assert_string_equal(states("a"), "TASK_RUNNING");
    world_pass(&w, 1500);
    assert_string_equal(states("a"), "TASK_RUNNING TASK_FAILED");
    assert_string_equal(world_last_status(&w, "a")->reason,
                        "REASON_MAX_COMPLETION_TIME_REACHED");
}

static void only_the_task_of_a_job_gets_its_grace_period_at_the_limit(void **state)
{
    static const char *const ids[] = {"a", "a.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11"};
    (void)state;
    w.ignores_term = true;
    for (size_t is_job = 0; is_job < 2; is_job++) {
        struct mu_task_info *t = world_task(ids[is_job], "cpus:0.5");
        t->max_completion_ms = 5000;
        t->has_kill_grace = true;
        t->kill_grace_ms = 10000;
        world_run_tasks(&w, &t, 1, MU_CAP_TASK_KILLING_STATE);
        mu_task_info_unref(t);
        world_pass(&w, 14000);
        assert_string_equal(states(ids[is_job]),
                            is_job ? "TASK_RUNNING" : "TASK_RUNNING TASK_FAILED");
        world_pass(&w, 2000);
        assert_string_equal(world_last_status(&w, ids[is_job])->reason,
                            "REASON_MAX_COMPLETION_TIME_REACHED");
    }
}

static void mesos_frameworks_get_task_starting_and_health_check_updates(void **state)
{
    (void)state;
    struct mu_task_info *t = world_task("a", "cpus:0.5");
    struct mu_check *c = mu_checks_add(&t->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_HEALTH,
                           .protocol = MU_CHECK_TCP,
                           .interval_ms = 1000,
                           .max_failures = 2};
    world_run_tasks(&w, &t, 1, MU_CAP_MESOS);
    mu_task_info_unref(t);
    world_settle(&w);
    const struct mu_probe_outcome refused = {.end = MU_PROBE_FAILED, .text = "refused"};
    for (int i = 0; i < 2; i++) {
        world_pass(&w, 10000);
        world_answer(&w, &refused);
        world_settle(&w);
    }
    assert_string_equal(
        states("a"), "TASK_STARTING TASK_RUNNING TASK_RUNNING TASK_RUNNING TASK_KILLED");
    const struct mu_task_status *last = world_last_status(&w, "a");
    assert_true(last->has_healthy && !last->healthy);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_tasks_of_a_group_have_containers_of_their_own),
        TEST(no_task_of_a_group_starts_if_the_preparation_fails),
        TEST(a_prepared_task_waits_until_its_whole_group_is_prepared),
        TEST(a_failed_task_ends_the_others_of_its_group),
        TEST(a_finished_task_does_not_end_the_other_tasks_of_its_group),
        TEST(a_group_survives_a_crash_at_any_moment),
        TEST(an_executor_that_has_ended_is_not_reported_again_after_a_restart),
        TEST(docker_containers_are_refused),
        TEST(a_task_fails_after_its_max_completion_time),
        TEST(only_the_task_of_a_job_gets_its_grace_period_at_the_limit),
        TEST(mesos_frameworks_get_task_starting_and_health_check_updates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
