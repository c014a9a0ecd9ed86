/* The agent's state machine and the checks of its tasks: what it tells the master, what
 * survives a restart, and that weeks of changing health do not fill the journal or the
 * memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "agent/codec/agent_json.h"
#include "world.h"

#define SMALL "cpus:0.5;mem:64"

static struct world w;

static const struct mu_probe_outcome good = {.end = MU_PROBE_ANSWERED, .status = 200};
static const struct mu_probe_outcome bad = {.end = MU_PROBE_FAILED,
                                            .text = "connection refused"};

static struct mu_check *add_check(uint32_t purpose)
{
    struct mu_check *m = mu_checks_add(&w.checks);
    m->purpose = purpose;
    m->protocol = MU_CHECK_HTTP;
    m->port = 31000;
    m->interval_ms = 10000;
    m->timeout_ms = 5000;
    m->delay_ms = 1; /* so that there are no extra runs, and each attempt counts */
    return m;
}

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

/* Let time pass until the next probe, and answer it. */
static void attempt(const struct mu_probe_outcome *o)
{
    for (int i = 0; w.probes.count == 0; i++) {
        assert_true(i < 1000);
        world_pass(&w, 1000);
    }
    world_answer(&w, o);
    world_settle(&w);
}

static const struct mu_msg *last(void)
{
    return world_last_sent(&w, MU_MSG_STATUS_UPDATE);
}

static void
a_health_change_has_a_uuid_and_further_failures_are_sent_without_one(void **state)
{
    (void)state;
    (void)add_check(MU_CHECK_HEALTH);
    world_run(&w, "t", SMALL);
    world_settle(&w);
    assert_int_equal(last()->results.count, 1); /* one check, without a result yet */
    assert_false(last()->results.v[0].is_known);
    assert_false(last()->statuses[0].has_healthy);
    attempt(&good);
    assert_string_equal(last()->statuses[0].reason,
                        "REASON_TASK_HEALTH_CHECK_STATUS_UPDATED");
    assert_true(last()->statuses[0].has_healthy && last()->statuses[0].healthy);
    assert_true(last()->statuses[0].uuid.s[0] != '\0');
    size_t told = world_count_sent(&w, MU_MSG_STATUS_UPDATE);
    attempt(&good);
    assert_int_equal(world_count_sent(&w, MU_MSG_STATUS_UPDATE), told);
    attempt(&bad);
    assert_true(last()->statuses[0].has_healthy && !last()->statuses[0].healthy);
    assert_string_equal(last()->statuses[0].message, "connection refused");
    assert_true(last()->statuses[0].uuid.s[0] != '\0');
    attempt(&bad);
    assert_int_equal(last()->results.v[0].failures, 2);
    assert_int_equal(last()->statuses[0].state, MU_TASK_RUNNING);
    assert_string_equal(last()->statuses[0].uuid.s, "");
    assert_true(last()->statuses[0].has_healthy && !last()->statuses[0].healthy);
    told = world_count_sent(&w, MU_MSG_STATUS_UPDATE);
    world_pass(&w, 4000);
    /* The agent does not repeat an update that has no uuid. */
    assert_int_equal(world_count_sent(&w, MU_MSG_STATUS_UPDATE), told);
}

static void a_readiness_check_is_reported_and_stops_when_it_succeeds(void **state)
{
    (void)state;
    (void)add_check(MU_CHECK_READINESS);
    world_run(&w, "t", SMALL);
    attempt(&bad);
    assert_string_equal(last()->statuses[0].uuid.s, "");
    attempt(&good);
    assert_string_equal(last()->statuses[0].reason, "REASON_TASK_CHECK_STATUS_UPDATED");
    assert_true(last()->statuses[0].uuid.s[0] != '\0');
    assert_false(last()->statuses[0].has_healthy);
    assert_true(last()->results.v[0].is_good);
    world_pass(&w, 100000);
    assert_int_equal(w.probes.count, 0);
}

static void a_check_without_a_delay_is_tried_early_and_in_silence(void **state)
{
    (void)state;
    add_check(MU_CHECK_HEALTH)->delay_ms = 0;
    world_run(&w, "t", SMALL);
    world_settle(&w);
    world_pass(&w, 50);
    assert_int_equal(w.probes.count, 1);
    attempt(&bad);
    assert_false(last()->statuses[0].has_healthy);
    world_pass(&w, 50);
    assert_int_equal(w.probes.count, 1);
    attempt(&good);
    assert_true(last()->statuses[0].healthy);
}

static void checks_end_with_the_kill(void **state)
{
    (void)state;
    (void)add_check(MU_CHECK_HEALTH);
    w.ignores_term = true;
    world_run(&w, "t", SMALL);
    world_pass(&w, 5000);
    assert_int_equal(w.probes.count, 1);
    world_kill(&w, "t", true, 60000);
    world_pass(&w, 30000);
    assert_int_equal(w.given_up, 1);
    assert_int_equal(w.probes.count, 0);
}

static void checks_end_with_the_task(void **state)
{
    (void)state;
    (void)add_check(MU_CHECK_HEALTH);
    world_run(&w, "t", SMALL);
    world_pass(&w, 5000);
    world_exit(&w, world_container(&w, "t"), 0, false);
    world_pass(&w, 30000);
    assert_int_equal(w.given_up, 1);
    assert_int_equal(w.probes.count, 0);
    assert_int_equal(world_live_tasks(&w), 0);
}

static void a_probe_uses_the_address_that_a_client_of_the_task_would_use(void **state)
{
    static const struct {
        uint32_t network;
        bool is_inside, is_ipv6;
        const char *address;
    } cases[] = {
        {0, false, false, "10.0.0.9"},
        {MU_NETWORK_BRIDGE, false, false, "10.0.0.9"},
        {MU_NETWORK_USER, false, false, "172.17.0.2"},
        {MU_NETWORK_USER, true, false, "127.0.0.1"},
        {MU_NETWORK_BRIDGE, true, true, "::1"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mu_check *m = add_check(MU_CHECK_HEALTH);
        m->is_inside = cases[i].is_inside;
        m->is_ipv6 = cases[i].is_ipv6;
        mu_text_set(&m->path, "/health");
        w.container.network = cases[i].network;
        world_run(&w, "t", SMALL);
        world_pass(&w, 5000);
        assert_int_equal(w.probes.count, 1);
        const struct mu_probe *p = &w.probes.v[0];
        assert_string_equal(p->address, cases[i].address);
        assert_string_equal(p->target, "/health");
        assert_int_equal(p->port, 31000);
        assert_int_equal(p->pid, 4711);
        assert_int_equal(p->timeout_ms, 5000);
        (void)teardown(state);
        (void)setup(state);
    }
}

/* ---- restarts ---- */

static const struct mu_task_record *record_after_restart(void)
{
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    const struct mu_msg *m = world_last_sent(&w, MU_MSG_REREGISTER);
    assert_int_equal(m->record_count, 1);
    return &m->records[0];
}

static void a_restarted_agent_knows_the_health_of_its_tasks(void **state)
{
    (void)state;
    add_check(MU_CHECK_HEALTH)->grace_ms = 3600000;
    (void)add_check(MU_CHECK_READINESS);
    world_run(&w, "t", SMALL);
    attempt(&good);
    attempt(&good);
    const struct mu_task_record *r = record_after_restart();
    assert_true(r->status.has_healthy && r->status.healthy);
    assert_int_equal(r->results.count, 2);
    assert_true(r->results.v[0].is_good && r->results.v[1].is_good);
    /* The task was healthy once, so the grace period no longer protects it against this
     * failure. The readiness check has ended. */
    attempt(&bad);
    assert_false(last()->statuses[0].healthy);
    assert_int_equal(last()->results.v[0].failures, 1);
}

static void the_grace_period_continues_after_a_restart(void **state)
{
    (void)state;
    add_check(MU_CHECK_HEALTH)->grace_ms = 100000;
    world_run(&w, "t", SMALL);
    attempt(&bad);
    w.now.wall_ms += 80000; /* the agent was not running meanwhile */
    (void)record_after_restart();
    attempt(&bad);
    assert_false(last()->statuses[0].has_healthy);
    world_pass(&w, 20000);
    attempt(&bad);
    assert_true(last()->statuses[0].has_healthy);
}

static void snapshot_to(void *arg, const struct agent_record *r)
{
    (void)arg;
    MU_VEC_PUSH_ZERO(&w.journal);
    mu_buf_init(&w.journal.v[w.journal.count - 1], MU_JOURNAL_RECORD_MAX);
    agent_record_encode(&w.journal.v[w.journal.count - 1], r);
}

/* Let time pass and answer all probes. The first check always fails. The second one
 * succeeds if is_ready. */
static void pass_with_answers(uint64_t seconds, bool is_ready)
{
    for (uint64_t i = 0; i < seconds; i++) {
        world_pass(&w, 1000);
        while (w.probes.count > 0) {
            world_answer(&w, is_ready && w.probes.v[0].check == 1 ? &good : &bad);
        }
    }
}

/* The snapshot contains only the latest update of the task, which a readiness check
 * caused. The restarted agent must still know when the task started. */
static void a_snapshot_keeps_the_start_time_of_the_task(void **state)
{
    (void)state;
    add_check(MU_CHECK_HEALTH)->grace_ms = 100000;
    (void)add_check(MU_CHECK_READINESS);
    world_run(&w, "t", SMALL);
    pass_with_answers(60, false);
    pass_with_answers(20, true);
    assert_true(last()->results.v[1].is_good);
    assert_false(last()->results.v[0].is_known);
    /* The snapshot begins with a RESET, so the replay discards the older records. */
    agent_snapshot(w.a, snapshot_to, NULL);
    (void)record_after_restart();
    pass_with_answers(35, true);
    assert_true(last()->results.v[0].is_known); /* the grace period ended after 100 s */
}

/* ---- a long time ---- */

static size_t status_rows;

static void count_statuses(void *arg, const void *row)
{
    (void)arg;
    status_rows = ((const struct mu_local_task_row *)row)->status_count;
}

static void take_pending(void *arg, const char *name, double value)
{
    if (strcmp(name, "slave/status_updates_pending") == 0) {
        *(double *)arg = value;
    }
}

static void expect_nothing_grew(double pending)
{
    assert_int_equal(agent_query(w.a, MU_Q_LOCAL_TASKS, "t", count_statuses, NULL), 1);
    assert_int_equal(status_rows, 1);
    double n = 0;
    agent_metrics(w.a, take_pending, &n);
    assert_true(n == pending);
    /* The agent writes a snapshot after 2000 records. */
    assert_true(w.journal.count < 5000);
}

static void
thousands_of_health_changes_do_not_fill_the_journal_or_the_memory(void **state)
{
    (void)state;
    (void)add_check(MU_CHECK_HEALTH);
    world_run(&w, "t", SMALL);
    for (int i = 0; i < 6000; i++) {
        attempt(i % 2 == 0 ? &good : &bad);
    }
    assert_true(w.compactions > 0);
    expect_nothing_grew(0);
    const struct mu_task_record *r = record_after_restart();
    assert_true(r->status.has_healthy && !r->status.healthy);
    assert_int_equal(r->results.v[0].failures, 1);
}

static void a_master_that_missed_many_health_changes_gets_only_the_newest(void **state)
{
    (void)state;
    (void)add_check(MU_CHECK_HEALTH);
    world_run(&w, "t", SMALL);
    attempt(&good);
    w.has_master = w.acknowledges = false;
    world_dial(&w);
    for (int i = 0; i < 6001; i++) {
        attempt(i % 2 == 0 ? &bad : &good);
    }
    assert_true(w.compactions > 0);
    expect_nothing_grew(1);
    w.has_master = w.acknowledges = true;
    size_t told = world_count_sent(&w, MU_MSG_STATUS_UPDATE);
    (void)record_after_restart();
    assert_int_equal(world_count_sent(&w, MU_MSG_STATUS_UPDATE), told + 1);
    assert_true(last()->statuses[0].has_healthy && !last()->statuses[0].healthy);
    expect_nothing_grew(0);
}

static void the_first_task_running_update_is_not_replaced_by_a_health_update(void **state)
{
    (void)state;
    (void)add_check(MU_CHECK_HEALTH);
    w.acknowledges = false;
    world_run(&w, "t", SMALL);
    attempt(&good);
    attempt(&bad);
    /* Only the first update was sent, because the master has not acknowledged it. */
    assert_string_equal(last()->statuses[0].reason, "");
    world_ack(&w, &last()->statuses[0]);
    world_settle(&w);
    assert_true(last()->statuses[0].has_healthy && !last()->statuses[0].healthy);
    /* This result replaces the update that was sent and not acknowledged. */
    attempt(&good);
    assert_true(last()->statuses[0].healthy);
}

/* ---- SET_CHECKS ---- */

static void set_checks(const char *task)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SET_CHECKS);
    memcpy(m.framework_id.s, "m-0000", 7);
    memcpy(m.task_id.s, task, strlen(task) + 1);
    mu_checks_copy(&m.checks, &w.checks);
    world_message(&w, &m);
    world_settle(&w);
}

static void set_checks_adds_checks_to_a_task_that_was_launched_without_any(void **state)
{
    (void)state;
    world_run(&w, "t", SMALL);
    world_pass(&w, 60000);
    assert_int_equal(w.probes.count, 0);
    assert_int_equal(last()->results.count, 0);
    (void)add_check(MU_CHECK_HEALTH);
    set_checks("unknown");
    set_checks("t");
    assert_int_equal(last()->results.count, 1);
    assert_string_equal(last()->statuses[0].uuid.s, "");
    attempt(&good);
    assert_true(last()->statuses[0].healthy);
    /* A repeated message is answered and changes nothing. */
    set_checks("t");
    assert_true(last()->results.v[0].is_good);
    assert_true(record_after_restart()->results.v[0].is_good);
    attempt(&bad);
    assert_false(last()->statuses[0].healthy);
    mu_check_add_status(&w.checks.v[0], 204); /* now the check is a different one */
    set_checks("t");
    assert_false(last()->statuses[0].has_healthy);
    assert_true(last()->statuses[0].uuid.s[0] != '\0');
}

static void take_snapshot(void *arg, const struct agent_record *r)
{
    *(size_t *)arg += r->type == AGENT_REC_CHECKS && r->checks.count == 1;
}

static void checks_that_were_set_are_in_the_snapshot(void **state)
{
    (void)state;
    world_run(&w, "t", SMALL);
    world_settle(&w);
    (void)add_check(MU_CHECK_HEALTH);
    set_checks("t");
    size_t n = 0;
    agent_snapshot(w.a, take_snapshot, &n);
    assert_int_equal(n, 1);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_health_change_has_a_uuid_and_further_failures_are_sent_without_one),
        T(a_readiness_check_is_reported_and_stops_when_it_succeeds),
        T(a_check_without_a_delay_is_tried_early_and_in_silence),
        T(checks_end_with_the_kill),
        T(checks_end_with_the_task),
        T(a_probe_uses_the_address_that_a_client_of_the_task_would_use),
        T(a_restarted_agent_knows_the_health_of_its_tasks),
        T(the_grace_period_continues_after_a_restart),
        T(a_snapshot_keeps_the_start_time_of_the_task),
        T(thousands_of_health_changes_do_not_fill_the_journal_or_the_memory),
        T(a_master_that_missed_many_health_changes_gets_only_the_newest),
        T(the_first_task_running_update_is_not_replaced_by_a_health_update),
        T(set_checks_adds_checks_to_a_task_that_was_launched_without_any),
        T(checks_that_were_set_are_in_the_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
