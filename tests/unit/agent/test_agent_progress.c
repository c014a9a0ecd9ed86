/* Launches that take long: what the agent reports about them, and when it reports
 * nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "world.h"

static struct world w;

static int setup(void **state)
{
    (void)state;
    world_init(&w);
    world_boot(&w);
    world_settle(&w);
    world_dial(&w);
    world_pass(&w, 2000);
    w.is_slow_fetch = true;
    w.doing = "fetching 'http://a/b'";
    world_run(&w, "t", "cpus:0.5;mem:64");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_release(&w);
    return 0;
}

/* The number of progress reports. *out is the latest one. */
static size_t reports(const struct mu_msg **out)
{
    size_t n = 0;
    for (size_t i = 0; i < w.sent.count; i++) {
        const struct mu_msg *m = &w.sent.v[i];
        if (m->type == MU_MSG_STATUS_UPDATE && m->heartbeat_ms > 0) {
            *out = m;
            n++;
        }
    }
    return n;
}

/* The launch makes progress in each of these seconds. */
static void progress_for(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        w.progress++;
        world_pass(&w, 1000);
    }
}

static void each_progress_report_arrives_within_the_announced_interval(void **state)
{
    (void)state;
    const struct mu_msg *last = NULL;
    uint64_t silent_ms = 0;
    size_t seen = 0;
    progress_for(3);
    for (unsigned i = 0; i < 70; i++) { /* the agent drops the link after 75 s */
        progress_for(1);
        size_t n = reports(&last);
        silent_ms = n > seen ? 0 : silent_ms + 1000;
        assert_true(silent_ms <= last->heartbeat_ms);
        seen = n;
    }
    assert_in_range(seen, 5, 8); /* the reports come less and less often */
    assert_int_equal(last->statuses[0].state, MU_TASK_STARTING);
    assert_string_equal(last->statuses[0].message, w.doing);
    assert_string_equal(last->statuses[0].uuid.s, "");
}

static void a_launch_without_progress_is_reported_once(void **state)
{
    (void)state;
    const struct mu_msg *last = NULL;
    world_pass(&w, 600000);
    assert_int_equal(reports(&last), 1);
}

static void the_progress_of_a_fast_launch_is_not_polled(void **state)
{
    (void)state;
    w.is_slow_fetch = false;
    world_run(&w, "fast", "cpus:0.5;mem:64");
    world_settle(&w);
    world_kill(&w, "t", false, 0);
    world_pass(&w, 60000);
    assert_int_equal(w.looks, 0);
}

/* The scheduler of a new master starts its launch timeout from zero. This timeout may be
 * shorter than the agent's pause between two checks of the launch. */
static void a_new_master_soon_gets_a_progress_report(void **state)
{
    (void)state;
    const struct mu_msg *last = NULL;
    progress_for(120);
    size_t before = reports(&last);
    world_dial(&w);
    progress_for(3);
    assert_true(reports(&last) > before);
}

static void a_restarted_agent_repeats_the_launch_and_reports_progress(void **state)
{
    (void)state;
    const struct mu_msg *last = NULL;
    progress_for(10);
    size_t before = reports(&last);
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    world_dial(&w);
    progress_for(5);
    assert_true(reports(&last) > before);
}

static void a_kill_cancels_the_download_of_the_task(void **state)
{
    (void)state;
    world_pass(&w, 5000);
    world_kill(&w, "t", false, 0);
    world_settle(&w);
    assert_int_equal(w.unprepared, 1);
    size_t looks = w.looks;
    world_pass(&w, 60000);
    assert_int_equal(w.looks, looks);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(each_progress_report_arrives_within_the_announced_interval),
        T(a_launch_without_progress_is_reported_once),
        T(the_progress_of_a_fast_launch_is_not_polled),
        T(a_new_master_soon_gets_a_progress_report),
        T(a_restarted_agent_repeats_the_launch_and_reports_progress),
        T(a_kill_cancels_the_download_of_the_task),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
