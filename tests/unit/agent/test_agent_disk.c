/* The agent's state machine when the disk of its work_dir fills up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>

#include "world.h"

#define SMALL "cpus:0.5;mem:64"
#define MB ((uint64_t)1 << 20)

static struct world w;

static int setup(void **state)
{
    (void)state;
    world_init(&w);
    w.disk_watch_ms = 60000;
    w.gc_delay_ms = 1000000;
    w.sandbox_bytes = 10 * MB;
    w.room = (struct agent_room){.size_bytes = 100 * MB, .free_bytes = 100 * MB};
    world_boot(&w);
    world_settle(&w);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_release(&w);
    return 0;
}

static void end_tasks(const char *prefix, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char id[32];
        (void)snprintf(id, sizeof(id), "%s%u", prefix, i);
        world_run(&w, id, SMALL);
        world_settle(&w);
        world_exit(&w, world_container(&w, id), 0, false);
        world_pass(&w, 100);
    }
}

static void take_row(void *arg, const void *row)
{
    *(struct mu_agent_row *)arg = *(const struct mu_agent_row *)row;
}

static const char *unwell(void)
{
    struct mu_agent_row row;
    assert_int_equal(agent_query(w.a, MU_Q_LOCAL_AGENT, NULL, take_row, &row), 1);
    return row.unwell;
}

/* Let time pass while the agent stays connected: after each reconnect, it gets a new
 * link. */
static void wait_connected(unsigned ms)
{
    for (unsigned i = 0; i < ms; i += 1000) {
        world_pass(&w, 1000);
        if (w.reconnects > 0) {
            w.reconnects = 0;
            world_dial(&w);
        }
    }
}

static void a_full_disk_removes_only_as_many_old_sandboxes_as_needed(void **state)
{
    (void)state;
    end_tasks("t", 6);
    wait_connected(1000);
    assert_int_equal(w.removed.count, 0);
    w.room.free_bytes = 1 * MB;
    wait_connected(61000);
    /* Each removal frees 10 MB. The sandboxes are about 60 s old. A sandbox is removed
     * when it is older than the age limit, which is (free share of the disk - 0.1) * 1000
     * s. After one removal, 11 of 100 MB are free and the limit is 10 s. After two, 21 MB
     * are free and the limit is 110 s, so the removals stop. */
    assert_int_equal(w.removed.count, 2);
    assert_non_null(strstr(w.removed.v[0], "/executors/t0/"));
    assert_null(unwell());
}

static void a_half_full_disk_lowers_the_age_limit_of_sandboxes(void **state)
{
    (void)state;
    w.sandbox_bytes = 0;
    end_tasks("t", 1);
    /* Half of the disk is used, and 10 % are kept free. So sandboxes may reach an age of
     * (1 - 0.1 - 0.5) * 1000 s. */
    w.room.free_bytes = 50 * MB;
    wait_connected(390000);
    assert_int_equal(w.removed.count, 0);
    wait_connected(20000);
    assert_int_equal(w.removed.count, 1);
}

static void a_disk_with_too_few_free_inodes_counts_as_full(void **state)
{
    (void)state;
    end_tasks("t", 1);
    w.room.files = 1000000;
    w.room.free_files = 10;
    wait_connected(61000);
    assert_int_equal(w.removed.count, 1);
    assert_non_null(unwell());
    assert_non_null(strstr(unwell(), "10 files are free"));
}

static void a_launch_that_fails_with_enospc_removes_sandboxes_at_once(void **state)
{
    (void)state;
    end_tasks("t", 1);
    w.room.free_bytes = 0;
    w.prepare_status = -ENOSPC;
    world_run(&w, "x", SMALL);
    world_settle(&w);
    assert_int_equal(world_last_status(&w, "x")->state, MU_TASK_FAILED);
    /* The agent removes two sandboxes at once: the old sandbox and the sandbox of the
     * failed task. */
    assert_int_equal(w.removed.count, 2);
    w.prepare_status = 0;
    world_run(&w, "y", SMALL);
    world_settle(&w);
    assert_int_equal(world_last_status(&w, "y")->state, MU_TASK_RUNNING);
}

static void
an_agent_reports_a_full_disk_and_offers_nothing_until_space_is_free(void **state)
{
    (void)state;
    world_run(&w, "old", SMALL);
    wait_connected(1000);
    w.room.free_bytes = 0;
    wait_connected(60000);
    assert_non_null(strstr(unwell(), "the disk of --work_dir is full (0 of 100 MB"));
    world_run(&w, "new", SMALL);
    world_settle(&w);
    assert_string_equal(world_last_status(&w, "new")->reason,
                        "REASON_CONTAINER_LAUNCH_FAILED");
    assert_non_null(strstr(world_last_status(&w, "new")->message, "disk"));
    wait_connected(10000);
    const struct mu_msg *m = world_last_sent(&w, MU_MSG_REREGISTER);
    assert_int_equal(m->agent->resources.count, 0);
    assert_int_equal(m->record_count, 1); /* the running task goes on */
    assert_non_null(strstr(m->text, "the disk of --work_dir is full"));
    assert_true(world_container(&w, "old")->running);
    w.room.free_bytes = 50 * MB;
    wait_connected(10000);
    assert_null(unwell());
    assert_int_not_equal(world_last_sent(&w, MU_MSG_REREGISTER)->agent->resources.count,
                         0);
}

static void
free_space_is_checked_again_soon_after_a_removal_that_freed_nothing(void **state)
{
    (void)state;
    w.sandbox_bytes = 0;
    world_run(&w, "old", SMALL);
    wait_connected(1000);
    w.room.free_bytes = 0;
    wait_connected(61000);
    assert_non_null(unwell());
    world_exit(&w, world_container(&w, "old"), 0, false);
    wait_connected(1000);
    assert_int_equal(w.removed.count, 1);
    assert_non_null(unwell());
    w.room.free_bytes = 50 * MB;
    wait_connected(6000);
    assert_null(unwell());
}

static void a_failed_removal_of_a_sandbox_is_tried_again_after_a_crash(void **state)
{
    (void)state;
    w.remove_status = -EBUSY;
    w.sandbox_bytes = 0;
    end_tasks("t", 2);
    w.room.free_bytes = 0;
    wait_connected(61000);
    /* A failed removal does not stop the next one. */
    assert_int_equal(w.removed.count, 2);
    wait_connected(600000);
    assert_int_equal(w.removed.count, 2);
    world_crash(&w);
    w.remove_status = 0;
    world_boot(&w);
    world_settle(&w);
    assert_int_equal(w.removed.count, 4);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_full_disk_removes_only_as_many_old_sandboxes_as_needed),
        T(a_half_full_disk_lowers_the_age_limit_of_sandboxes),
        T(a_disk_with_too_few_free_inodes_counts_as_full),
        T(a_launch_that_fails_with_enospc_removes_sandboxes_at_once),
        T(an_agent_reports_a_full_disk_and_offers_nothing_until_space_is_free),
        T(free_space_is_checked_again_soon_after_a_removal_that_freed_nothing),
        T(a_failed_removal_of_a_sandbox_is_tried_again_after_a_crash),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
