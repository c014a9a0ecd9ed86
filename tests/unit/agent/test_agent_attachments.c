/* External volumes. Only one task at a time uses a volume, unless the tasks share it. The
 * agent attaches the volume before the task starts, and detaches the volume before it
 * reports the task's end. These rules hold even if the agent crashes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <string.h>

#include "agent/machine/attachments.h"
#include "lib/sm_check.h"
#include "world.h"

#define MINUTE_MS 60000u

static struct world w;

/* The storage with the only volume, and the program that attaches it. */
static struct storage {
    bool is_here, is_elsewhere;
    int attach_status, detach_status;
    bool is_silent; /* the program does not answer */
    uint64_t token; /* of the last ATTACH or DETACH */
    unsigned attaches, detaches;
} storage;

static bool has_ended(const char *task)
{
    const struct mu_task_status *s = world_last_status(&w, task);
    return s != NULL && mu_task_state_is_terminal((enum mu_task_state)s->state);
}

static bool runs(const char *task)
{
    const struct container *c = world_container(&w, task);
    return c != NULL && c->running;
}

static void run_program(struct world *world, const struct agent_effect *fx)
{
    bool is_attach = fx->type == AGENT_FX_ATTACH;
    int status = is_attach ? storage.attach_status : storage.detach_status;
    assert_string_equal(fx->record.attached.v[0].name, "data");
    assert_false(runs("a"));
    assert_false(runs("b"));
    storage.token = fx->token;
    if (is_attach) {
        assert_false(storage.is_here); /* the agent never attaches twice */
        status = storage.is_elsewhere ? -EBUSY : status;
        storage.is_here = status == 0;
        storage.attaches++;
    } else {
        storage.is_here = storage.is_here && status < 0;
        storage.detaches++;
    }
    if (!storage.is_silent) {
        world_answer_volume(world, is_attach ? AGENT_EV_ATTACHED : AGENT_EV_DETACHED,
                            fx->token, status, status == -EBUSY ? "node-2 has it" : "");
    }
}

static void boot(void)
{
    storage = (struct storage){0};
    world_init(&w);
    w.attach = run_program;
    w.more_abilities = MU_CAN_ATTACH;
    world_boot(&w);
    world_settle(&w);
}

static int setup(void **state)
{
    (void)state;
    boot();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_release(&w);
    return 0;
}

static void start(const char *task, bool is_shared)
{
    struct mu_task_info *t = world_task(task, "cpus:0.1;mem:32");
    struct mu_external_volume *v = mu_external_volumes_add(&t->externals);
    v->container_path = mu_xstrdup("/data");
    v->name = mu_xstrdup("data");
    v->is_shared = is_shared;
    world_run_tasks(&w, &t, 1, 0);
    mu_task_info_unref(t);
}

static void finish(const char *task)
{
    world_exit(&w, world_container(&w, task), 0, false);
}

static void assert_told(const char *task, const char *states)
{
    char text[200];
    assert_string_equal(world_states(&w, task, text, sizeof(text)), states);
}

/* ---- tests ---- */

static void the_table_of_attachment_states_is_valid(void **state)
{
    struct mu_error err;
    (void)state;
    assert_int_equal(mu_sm_check(&agent_attachment_states, &err), 0);
}

static void a_volume_is_attached_only_while_its_task_runs(void **state)
{
    (void)state;
    start("a", false);
    world_settle(&w);
    assert_true(runs("a"));
    assert_true(storage.is_here);
    finish("a");
    world_settle(&w);
    assert_false(storage.is_here);
    assert_told("a", "TASK_RUNNING TASK_FINISHED");
    assert_int_equal(storage.attaches, 1);
    assert_int_equal(storage.detaches, 1);
}

/* The agent dies after each possible number of events. */
static void a_crash_before_the_task_runs_leaks_no_attachment(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 20; steps++) {
        world_release(&w);
        boot();
        start("a", false);
        for (unsigned i = 0; i < steps; i++) {
            (void)world_step(&w);
        }
        world_crash(&w);
        world_boot(&w);
        world_pass(&w, MINUTE_MS);
        /* After an early crash, the journal has no record of the task. In that case the
         * task does not run, and the volume must not be attached. */
        assert_int_equal(runs("a"), storage.is_here);
        assert_true(runs("a") || steps < 4);
        if (runs("a")) {
            assert_int_equal(world_container(&w, "a")->starts, 1);
            finish("a");
            world_pass(&w, MINUTE_MS);
            assert_true(has_ended("a"));
        }
        assert_false(storage.is_here);
        assert_int_equal(world_live_tasks(&w), 0);
    }
}

static void a_crash_after_the_end_of_the_task_leaks_no_attachment(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 20; steps++) {
        world_release(&w);
        boot();
        start("a", false);
        world_settle(&w);
        finish("a");
        for (unsigned i = 0; i < steps; i++) {
            (void)world_step(&w);
        }
        assert_false(storage.is_here && has_ended("a"));
        world_crash(&w);
        world_boot(&w);
        world_pass(&w, MINUTE_MS);
        assert_true(has_ended("a"));
        assert_false(storage.is_here);
        assert_int_equal(world_live_tasks(&w), 0);
    }
}

static void a_restarted_agent_keeps_the_volumes_of_running_tasks_attached(void **state)
{
    (void)state;
    start("a", false);
    world_settle(&w);
    world_crash(&w);
    world_boot(&w);
    world_pass(&w, MINUTE_MS);
    assert_int_equal(storage.attaches, 1);
    assert_int_equal(storage.detaches, 0);
}

static void a_task_waits_while_another_host_has_the_volume(void **state)
{
    (void)state;
    storage.is_elsewhere = true;
    start("a", false);
    world_pass(&w, MINUTE_MS);
    assert_false(runs("a"));
    assert_string_equal(world_last_status(&w, "a")->message,
                        "waiting for external volume 'data': node-2 has it");
    /* A restarted agent must not detach what another host uses. */
    world_crash(&w);
    world_boot(&w);
    world_pass(&w, MINUTE_MS);
    assert_int_equal(storage.detaches, 0);
    storage.is_elsewhere = false;
    world_pass(&w, MINUTE_MS);
    assert_true(runs("a"));
}

static void a_task_that_waits_can_be_killed(void **state)
{
    (void)state;
    storage.is_elsewhere = true;
    start("a", false);
    world_pass(&w, 10);
    world_kill(&w, "a", false, 0);
    world_settle(&w);
    assert_told("a", "TASK_KILLED");
    unsigned before = storage.attaches;
    world_pass(&w, MINUTE_MS);
    assert_int_equal(storage.attaches, before);
    assert_int_equal(storage.detaches, 0);
}

static void a_kill_waits_for_the_answer_of_the_volume_program(void **state)
{
    (void)state;
    storage.is_silent = true;
    start("a", false);
    world_settle(&w);
    world_kill(&w, "a", false, 0);
    world_pass(&w, 100);
    assert_false(has_ended("a"));
    storage.is_silent = false;
    world_answer_volume(&w, AGENT_EV_ATTACHED, storage.token, 0, "");
    world_settle(&w);
    assert_false(storage.is_here);
    assert_told("a", "TASK_KILLED");
    assert_null(world_container(&w, "a"));
}

static void a_failed_attach_is_reported_with_the_error_of_the_volume_program(void **state)
{
    /* In the second case, the program cannot even detach. */
    static const int detach_status[] = {0, -EIO};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(detach_status); i++) {
        world_release(&w);
        boot();
        storage.is_silent = true;
        start("a", false);
        world_settle(&w);
        storage.is_silent = false;
        storage.is_here = false;
        storage.detach_status = detach_status[i];
        world_answer_volume(&w, AGENT_EV_ATTACHED, storage.token, -EIO, "no such volume");
        world_settle(&w);
        assert_told("a", "TASK_FAILED");
        assert_string_equal(world_last_status(&w, "a")->message,
                            "external volume 'data' cannot be attached: no such volume");
        assert_int_equal(storage.detaches, 1);
    }
}

static void the_end_of_a_task_is_not_reported_until_its_volume_is_detached(void **state)
{
    (void)state;
    start("a", false);
    world_settle(&w);
    storage.detach_status = -EIO;
    finish("a");
    world_pass(&w, 10 * MINUTE_MS);
    /* The agent does not report the task's end when it registers again, neither with a
     * new master nor after its own restart. */
    world_dial(&w);
    world_pass(&w, MINUTE_MS);
    const struct mu_msg *m = world_last_sent(&w, MU_MSG_REREGISTER);
    assert_int_equal(m->records[0].state, MU_TASK_RUNNING);
    assert_int_equal(m->records[0].status.state, MU_TASK_RUNNING);
    world_crash(&w);
    world_boot(&w);
    world_pass(&w, MINUTE_MS);
    m = world_last_sent(&w, MU_MSG_REREGISTER);
    assert_int_equal(m->records[0].state, MU_TASK_RUNNING);
    assert_told("a", "TASK_RUNNING");
    assert_true(storage.detaches > 10);
    storage.detach_status = 0;
    world_pass(&w, MINUTE_MS);
    assert_told("a", "TASK_RUNNING TASK_FINISHED");
}

static void tasks_that_share_a_volume_use_one_attachment(void **state)
{
    (void)state;
    start("a", true);
    world_settle(&w);
    start("b", true);
    world_settle(&w);
    assert_true(runs("a") && runs("b"));
    finish("a");
    world_settle(&w);
    assert_true(has_ended("a")); /* b goes on using the volume */
    assert_true(storage.is_here);
    finish("b");
    world_settle(&w);
    assert_false(storage.is_here);
    assert_int_equal(storage.attaches, 1);
}

static void tasks_that_do_not_share_take_turns(void **state)
{
    (void)state;
    start("a", false);
    world_settle(&w);
    start("b", true);
    world_pass(&w, MINUTE_MS);
    assert_false(runs("b"));
    assert_string_equal(
        world_last_status(&w, "b")->message,
        "waiting for external volume 'data': another task on this host uses it");
    finish("a");
    world_settle(&w);
    assert_true(runs("b"));
    assert_int_equal(storage.attaches, 1);
}

static void a_volume_is_not_attached_if_its_journal_record_fails(void **state)
{
    (void)state;
    start("a", false);
    while (storage.attaches == 0 && w.due.v[0].ev.type != AGENT_EV_PREPARED) {
        (void)world_step(&w);
    }
    w.journal_status = -ENOSPC;
    world_settle(&w);
    assert_int_equal(storage.attaches, 0);
    assert_told("a", "TASK_FAILED");
}

static void a_snapshot_has_the_volumes(void **state)
{
    (void)state;
    start("a", false);
    world_settle(&w);
    w.journal_status = -EIO; /* makes the agent write a snapshot */
    world_kill(&w, "none", false, 0);
    start("b", false);
    world_settle(&w);
    w.journal_status = 0;
    world_pass(&w, MINUTE_MS);
    assert_true(w.compactions > 0);
    finish("a");
    world_crash(&w);
    world_boot(&w);
    world_pass(&w, MINUTE_MS);
    assert_false(storage.is_here);
}

static void an_agent_without_a_volume_program_refuses_the_task(void **state)
{
    (void)state;
    world_crash(&w);
    w.more_abilities = 0;
    world_boot(&w);
    world_settle(&w);
    start("a", false);
    world_settle(&w);
    assert_string_equal(
        world_last_status(&w, "a")->message,
        "the task has external volumes, and the agent has no --volume_program");
}

static void an_agent_that_leaves_detaches_first(void **state)
{
    (void)state;
    start("a", false);
    world_settle(&w);
    world_retire(&w);
    world_pass(&w, MINUTE_MS);
    assert_false(storage.is_here);
    assert_int_equal(w.shutdowns, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_of_attachment_states_is_valid),
        TEST(a_volume_is_attached_only_while_its_task_runs),
        TEST(a_crash_before_the_task_runs_leaks_no_attachment),
        TEST(a_crash_after_the_end_of_the_task_leaks_no_attachment),
        TEST(a_restarted_agent_keeps_the_volumes_of_running_tasks_attached),
        TEST(a_task_waits_while_another_host_has_the_volume),
        TEST(a_task_that_waits_can_be_killed),
        TEST(a_kill_waits_for_the_answer_of_the_volume_program),
        TEST(a_failed_attach_is_reported_with_the_error_of_the_volume_program),
        TEST(the_end_of_a_task_is_not_reported_until_its_volume_is_detached),
        TEST(tasks_that_share_a_volume_use_one_attachment),
        TEST(tasks_that_do_not_share_take_turns),
        TEST(a_volume_is_not_attached_if_its_journal_record_fails),
        TEST(a_snapshot_has_the_volumes),
        TEST(an_agent_without_a_volume_program_refuses_the_task),
        TEST(an_agent_that_leaves_detaches_first),
    };
    return cmocka_run_group_tests_name("attachments", tests, NULL, NULL);
}
