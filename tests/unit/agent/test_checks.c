/* The checks of a task: which results count, which are reported, and when the probes
 * run. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include <muster/time.h>

#include "apps/port_check.h"
#include "base/alloc.h"
#include "checks/checks.h"

static struct check_plan plan;
static struct task_checks checks;
static struct mu_now now;

static int setup(void **state)
{
    (void)state;
    checks_plan_init(&plan, 11);
    checks = (struct task_checks){0};
    now = (struct mu_now){1000000, 1399360089000};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    checks_release(&checks);
    checks_plan_release(&plan);
    return 0;
}

static struct mu_check *add(struct mu_checks *list, uint32_t purpose, uint32_t protocol)
{
    struct mu_check *m = mu_checks_add(list);
    m->purpose = purpose;
    m->protocol = protocol;
    m->interval_ms = 10000;
    m->timeout_ms = 20000;
    return m;
}

static void start(struct mu_checks *list, uint64_t age_ms)
{
    checks_set(&checks, list);
    mu_checks_release(list);
    checks_start(&checks, &plan, now.mono_ms, age_ms);
}

static void pass_to(uint64_t mono_ms)
{
    now.wall_ms += (int64_t)(mono_ms - now.mono_ms);
    now.mono_ms = mono_ms;
}

/* Let time pass until the next probe is due, and return it. */
static struct mu_probe next_attempt(void)
{
    uint64_t at = checks_deadline_ms(&plan);
    assert_true(at != MU_NEVER_MS);
    assert_null(checks_take_due(&plan, at - 1));
    pass_to(at > now.mono_ms ? at : now.mono_ms);
    const struct check *x = checks_take_due(&plan, now.mono_ms);
    assert_non_null(x);
    return (struct mu_probe){
        .token = x->token, .check = checks_index(x), .timeout_ms = 20000};
}

/* The outcome of a probe for a letter: 'g' good, 'b' connection refused, 't' timed out,
 * 'i' informational HTTP answer, 'e' status 500, 'n' the probe could not be started. */
static struct mu_probe_outcome outcome(char c)
{
    switch (c) {
    case 'g':
        return (struct mu_probe_outcome){.end = MU_PROBE_ANSWERED, .status = 200};
    case 'i':
        return (struct mu_probe_outcome){.end = MU_PROBE_ANSWERED, .status = 100};
    case 'e':
        return (struct mu_probe_outcome){.end = MU_PROBE_ANSWERED, .status = 500};
    case 't':
        return (struct mu_probe_outcome){.end = MU_PROBE_TIMED_OUT};
    case 'n':
        return (struct mu_probe_outcome){.end = MU_PROBE_NOT_MADE, .text = "no engine"};
    default:
        return (struct mu_probe_outcome){.end = MU_PROBE_FAILED,
                                         .text = "connection refused"};
    }
}

static enum check_news answer(const struct mu_probe *p, char c)
{
    struct mu_probe_outcome o = outcome(c);
    return checks_probed(&checks, p, &o, now);
}

/* `news` has one letter for each outcome: '.' nothing new, 'c' counted, 'R' ready, 'H'
 * the health has changed. */
static void probe_outcomes_are_counted_and_changes_are_reported(void **state)
{
    static const struct {
        const char *name, *outcomes, *news;
        uint32_t purpose;
        uint64_t grace_ms, age_ms;
        bool ignore_1xx;
        uint32_t failures;
    } cases[] = {
        {"only the first success reports the task as healthy", "ggg", "H..",
         MU_CHECK_HEALTH, 0, 0, false, 0},
        {"each failure counts", "bbb", "Hcc", MU_CHECK_HEALTH, 0, 0, false, 3},
        {"a success resets the count of failures", "gbbgb", "HHcHH", MU_CHECK_HEALTH, 0,
         0, false, 1},
        {"failures in the grace period do not count, but each new cause is reported",
         "bbeeb", "c.c.c", MU_CHECK_HEALTH, 60000, 0, false, 0},
        {"failures count after the grace period", "bbbbb", "c..Hc", MU_CHECK_HEALTH,
         15000, 0, false, 2},
        {"the first success ends the grace period", "bgb", "cHH", MU_CHECK_HEALTH, 60000,
         0, false, 1},
        {"the grace period is measured from the start of the task", "bb", "Hc",
         MU_CHECK_HEALTH, 60000, 60000, false, 2},
        {"an informational answer is a failure", "gi", "HH", MU_CHECK_HEALTH, 0, 0, false,
         1},
        {"with ignore_1xx, an informational answer is ignored", "gibi", "H.H.",
         MU_CHECK_HEALTH, 0, 0, true, 1},
        {"a timeout counts as a failure", "gtt", "HHc", MU_CHECK_HEALTH, 0, 0, false, 2},
        {"a probe that could not be started does not count", "ngnnbnb", ".H..H.c",
         MU_CHECK_HEALTH, 0, 0, false, 2},
        {"a readiness check reports ready at its first success", "bbeeg", "c.c.R",
         MU_CHECK_READINESS, 0, 0, false, 0},
        {"a general check reports each change", "ggebbg", "c.cc.c", MU_CHECK_GENERAL, 0,
         0, false, 0},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        (void)setup(state);
        struct mu_checks list = {0};
        struct mu_check *m = add(&list, cases[i].purpose, MU_CHECK_HTTP);
        m->grace_ms = cases[i].grace_ms;
        m->ignore_1xx = cases[i].ignore_1xx;
        m->interval_ms = 5000;
        start(&list, cases[i].age_ms);
        char news[16] = "";
        for (size_t k = 0; cases[i].outcomes[k] != '\0'; k++) {
            struct mu_probe p = next_attempt();
            news[k] = ".cRH"[answer(&p, cases[i].outcomes[k])];
        }
        if (strcmp(news, cases[i].news) != 0 ||
            checks.results.v[0].failures != cases[i].failures) {
            fail_msg("%s: %s, %u failures", cases[i].name, news,
                     checks.results.v[0].failures);
        }
        (void)teardown(state);
    }
    (void)setup(state);
}

static void a_failed_probe_has_a_readable_cause(void **state)
{
    static const struct {
        uint32_t protocol;
        struct mu_probe_outcome outcome;
        uint64_t timeout_ms;
        const char *cause;
    } cases[] = {
        {MU_CHECK_HTTP,
         {.end = MU_PROBE_ANSWERED, .status = 500},
         1000,
         "500 Internal Server Error"},
        {MU_CHECK_HTTPS,
         {.end = MU_PROBE_ANSWERED, .status = 404},
         1000,
         "404 Not Found"},
        {MU_CHECK_TCP,
         {.end = MU_PROBE_FAILED, .text = "connection refused"},
         1000,
         "connection refused"},
        {MU_CHECK_TCP, {.end = MU_PROBE_TIMED_OUT}, 20000, "timed out after 20 s"},
        {MU_CHECK_TCP, {.end = MU_PROBE_TIMED_OUT}, 1500, "timed out after 1500 ms"},
        {MU_CHECK_COMMAND,
         {.end = MU_PROBE_ANSWERED, .status = 1, .text = "no such table"},
         1000,
         "no such table"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        (void)setup(state);
        struct mu_checks list = {0};
        (void)add(&list, MU_CHECK_HEALTH, cases[i].protocol);
        start(&list, 0);
        struct mu_probe p = next_attempt();
        p.timeout_ms = cases[i].timeout_ms;
        assert_int_equal(checks_probed(&checks, &p, &cases[i].outcome, now),
                         CHECK_HEALTH);
        assert_string_equal(checks.results.v[0].cause, cases[i].cause);
        assert_int_equal(checks.results.v[0].last_failure_ms, now.wall_ms);
        (void)teardown(state);
    }
    (void)setup(state);
}

static void only_the_listed_http_statuses_count_as_success(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    struct mu_check *m = add(&list, MU_CHECK_READINESS, MU_CHECK_HTTP);
    mu_check_add_status(m, 100);
    m->keep_response = true;
    start(&list, 0);
    struct mu_probe p = next_attempt();
    assert_int_equal(answer(&p, 'g'), CHECK_COUNTED);
    assert_int_equal(checks.results.v[0].status, 200);
    p = next_attempt();
    const struct mu_probe_outcome o = {.end = MU_PROBE_ANSWERED,
                                       .status = 100,
                                       .content_type = "text/plain",
                                       .body = "warm"};
    assert_int_equal(checks_probed(&checks, &p, &o, now), CHECK_READY);
    assert_string_equal(checks.results.v[0].body, "warm");
    assert_string_equal(checks.results.v[0].content_type, "text/plain");
    /* The task is ready, so no more probes are due. */
    assert_int_equal(checks_deadline_ms(&plan), MU_NEVER_MS);
}

static void a_task_is_healthy_only_if_all_its_health_checks_succeed(void **state)
{
    static const struct {
        const char *outcomes; /* one for each check; '-': no result yet */
        bool is_known, is_good;
    } cases[] = {
        {"gg", true, true},  {"gb", true, false},  {"g-", false, false},
        {"b-", true, false}, {"--", false, false}, {"", false, false},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        (void)setup(state);
        struct mu_checks list = {0};
        for (size_t k = 0; k < strlen(cases[i].outcomes); k++) {
            (void)add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP);
        }
        /* General checks do not count. */
        (void)add(&list, MU_CHECK_GENERAL, MU_CHECK_HTTP);
        start(&list, 0);
        for (size_t k = 0; k < checks.list.count; k++) {
            struct mu_probe p = next_attempt();
            char c =
                p.check < strlen(cases[i].outcomes) ? cases[i].outcomes[p.check] : 'b';
            if (c != '-') {
                (void)answer(&p, c);
            }
        }
        struct check_health h = checks_health(&checks);
        if (h.is_known != cases[i].is_known || h.is_good != cases[i].is_good) {
            fail_msg("outcomes '%s': is_known=%d is_good=%d", cases[i].outcomes,
                     h.is_known, h.is_good);
        }
        (void)teardown(state);
    }
    (void)setup(state);
}

/* ---- when probes run ---- */

static void probes_are_one_interval_apart(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP)->interval_ms = 60000;
    start(&list, 0);
    uint64_t begin = now.mono_ms;
    struct mu_probe p = next_attempt();
    /* The first probe comes soon, because deployments wait for it. */
    assert_in_range(now.mono_ms - begin, 0, 4999);
    (void)answer(&p, 'g');
    uint64_t first = now.mono_ms;
    p = next_attempt(); /* at the check's fixed offset in the interval */
    assert_in_range(now.mono_ms - first, 5000, 60000);
    uint64_t place = now.mono_ms % 60000;
    for (int i = 0; i < 5; i++) {
        pass_to(now.mono_ms + 700); /* the probe takes some time */
        (void)answer(&p, 'g');
        uint64_t before = now.mono_ms;
        p = next_attempt();
        assert_int_equal(now.mono_ms - before, 59300);
        assert_int_equal(now.mono_ms % 60000, place);
    }
}

static void probes_never_overlap_and_missed_probes_are_skipped(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    (void)add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP);
    start(&list, 0);
    struct mu_probe p = next_attempt();
    (void)answer(&p, 'g');
    p = next_attempt();
    uint64_t slot = now.mono_ms;
    assert_int_equal(checks_deadline_ms(&plan), MU_NEVER_MS);
    pass_to(slot + 45000);
    (void)answer(&p, 't');
    assert_int_equal(checks_deadline_ms(&plan), slot + 50000);
    pass_to(slot + 3600000); /* the process was suspended */
    p = next_attempt();
    (void)answer(&p, 'g');
    assert_int_equal(checks_deadline_ms(&plan), slot + 3610000);
}

static void a_jump_of_the_wall_clock_changes_no_schedule_and_no_grace(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP)->grace_ms = 60000;
    start(&list, 0);
    struct mu_probe p = next_attempt();
    now.wall_ms += 3600000;
    assert_int_equal(answer(&p, 'b'), CHECK_COUNTED); /* only the cause is new */
    now.wall_ms -= 7200000;
    p = next_attempt();
    assert_int_equal(answer(&p, 'b'), CHECK_NOTHING_NEW);
    uint64_t slot = now.mono_ms;
    p = next_attempt();
    assert_int_equal(now.mono_ms - slot, 10000);
    assert_int_equal(answer(&p, 'b'), CHECK_NOTHING_NEW);
    pass_to(now.mono_ms + 60000);
    p = next_attempt();
    assert_int_equal(answer(&p, 'b'), CHECK_HEALTH);
}

static void only_checks_inside_the_task_wait_for_their_delay(void **state)
{
    static const struct {
        uint32_t protocol;
        bool is_inside;
        uint64_t age_ms, min_ms, max_ms;
    } cases[] = {
        {MU_CHECK_HTTP, false, 0, 0, 4999},
        {MU_CHECK_HTTP, true, 0, 15000, 19999},
        {MU_CHECK_COMMAND, false, 0, 15000, 19999},
        {MU_CHECK_TCP, true, 9000, 6000, 10999},
        {MU_CHECK_TCP, true, 90000, 0, 4999},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        (void)setup(state);
        struct mu_checks list = {0};
        struct mu_check *m = add(&list, MU_CHECK_HEALTH, cases[i].protocol);
        m->is_inside = cases[i].is_inside;
        m->delay_ms = 15000;
        start(&list, cases[i].age_ms);
        uint64_t wait = checks_deadline_ms(&plan) - now.mono_ms;
        if (wait < cases[i].min_ms || wait > cases[i].max_ms) {
            fail_msg("case %zu: the first probe is due after %llu ms", i,
                     (unsigned long long)wait);
        }
        (void)teardown(state);
    }
    (void)setup(state);
}

static void checks_that_start_together_spread_over_the_interval(void **state)
{
    (void)state;
    enum { COUNT = 1000, PARTS = 10 };
    struct mu_checks list = {0};
    for (size_t i = 0; i < COUNT; i++) {
        add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP)->interval_ms = 60000;
    }
    start(&list, 0);
    unsigned parts[PARTS] = {0};
    for (uint64_t end = now.mono_ms + 120000; checks_deadline_ms(&plan) < end;) {
        struct mu_probe p = next_attempt();
        (void)answer(&p, 'g');
    }
    for (size_t i = 0; i < COUNT; i++) {
        parts[checks.v[i].slot_ms % 60000 / (60000 / PARTS)]++;
    }
    for (size_t i = 0; i < PARTS; i++) {
        assert_in_range(parts[i], COUNT / PARTS / 2, COUNT / PARTS * 2);
    }
}

/* ---- restarts, other lists ---- */

static void a_check_continues_with_its_results_after_a_restart(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP)->grace_ms = 3600000;
    (void)add(&list, MU_CHECK_READINESS, MU_CHECK_HTTP);
    checks_set(&checks, &list);
    struct mu_check_results known = {0};
    struct mu_check_result *r = mu_check_results_add(&known);
    *r = (struct mu_check_result){
        .is_known = true, .is_good = true, .first_success_ms = 5, .last_success_ms = 6};
    *mu_check_results_add(&known) = *r;
    checks_restore(&checks, &known);
    known.count = 1;
    checks_restore(&checks, &known); /* ignored: wrong number of results */
    assert_true(checks_health(&checks).is_good);
    checks_start(&checks, &plan, now.mono_ms, 0);
    assert_int_equal(plan.due.count, 1); /* the readiness check has ended */
    struct mu_probe p = next_attempt();
    /* The task was healthy once, so the grace period no longer applies. */
    assert_int_equal(answer(&p, 'b'), CHECK_HEALTH);
    assert_int_equal(checks.results.v[0].first_success_ms, 5);
    mu_checks_release(&list);
    mu_check_results_release(&known);
}

static void count_forgotten(void *arg, uint64_t token)
{
    assert_true(token != 0);
    ++*(unsigned *)arg;
}

static void a_probe_outcome_is_ignored_after_the_checks_were_stopped(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    (void)add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP);
    (void)add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP);
    start(&list, 0);
    struct mu_probe p = next_attempt();
    unsigned forgotten = 0;
    checks_stop(&checks, count_forgotten, &forgotten);
    assert_int_equal(forgotten, 1);
    assert_int_equal(checks_deadline_ms(&plan), MU_NEVER_MS);
    assert_int_equal(answer(&p, 'g'), CHECK_NOTHING_NEW);
    checks_start(&checks, &plan, now.mono_ms, 0);
    (void)next_attempt();
    /* `p` is still the probe from before the stop. */
    assert_int_equal(answer(&p, 'g'), CHECK_NOTHING_NEW);
    assert_false(checks.results.v[0].is_known);
    assert_false(checks.results.v[1].is_known);
}

static void an_unchanged_check_keeps_its_result_in_a_new_list_of_checks(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    (void)add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP);
    start(&list, 0);
    struct mu_probe p = next_attempt();
    (void)answer(&p, 'b');
    checks_stop(&checks, NULL, NULL);
    add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP)->port = 81;
    (void)add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP);
    start(&list, 0);
    assert_int_equal(checks.results.count, 2);
    assert_false(checks.results.v[0].is_known);
    assert_int_equal(checks.results.v[1].failures, 1);
    assert_string_equal(checks.results.v[1].cause, "connection refused");
}

/* ---- extra runs ---- */

static void start_eagerly(struct mu_checks *list)
{
    checks_set(&checks, list);
    mu_checks_release(list);
    checks.wants_extra_runs = true;
    checks_start(&checks, &plan, now.mono_ms, 0);
}

/* Let all probes fail for this time, and count them. */
static unsigned fail_for(uint64_t ms)
{
    unsigned count = 0;
    for (uint64_t end_ms = now.mono_ms + ms; checks_deadline_ms(&plan) < end_ms;
         count++) {
        struct mu_probe p = next_attempt();
        (void)answer(&p, 'b');
    }
    return count;
}

static void extra_runs_find_the_first_success_and_count_no_failure(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP)->interval_ms = 5000;
    start_eagerly(&list);
    assert_in_range(fail_for(20000), 100, 120);
    assert_int_equal(checks.results.v[0].failures, 4);
    assert_true(checks_deadline_ms(&plan) <= now.mono_ms + 200);
    struct mu_probe p = next_attempt();
    assert_int_equal(answer(&p, 'g'), CHECK_HEALTH);
    assert_in_range(fail_for(20000), 3, 4);
}

static void checks_with_a_delay_and_general_checks_get_no_extra_runs(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    add(&list, MU_CHECK_HEALTH, MU_CHECK_COMMAND)->delay_ms = 1000;
    add(&list, MU_CHECK_HEALTH, MU_CHECK_HTTP)->delay_ms = 15000;
    (void)add(&list, MU_CHECK_GENERAL, MU_CHECK_HTTP);
    start_eagerly(&list);
    assert_in_range(fail_for(10000), 3, 6);
}

static void a_port_check_runs_early_and_often_until_it_succeeds(void **state)
{
    (void)state;
    struct mu_checks list = {0};
    add(&list, MU_CHECK_GENERAL, MU_CHECK_TCP)->name = mu_xstrdup(PLUG_PORT_CHECK_NAME);
    start_eagerly(&list);
    assert_true(checks_deadline_ms(&plan) <= now.mono_ms + 1);
    assert_in_range(fail_for(10000), 50, 70);
    struct mu_probe p = next_attempt();
    const struct mu_probe_outcome connected = {.end = MU_PROBE_ANSWERED, .status = 1};
    assert_int_equal(checks_probed(&checks, &p, &connected, now), CHECK_READY);
    assert_true(checks_deadline_ms(&plan) == MU_NEVER_MS);
}

static void a_listing_never_ends_and_reports_each_change_reliably(void **state)
{
    (void)state;
    static const struct {
        const char *body;
        enum check_news news;
    } steps[] = {{"", CHECK_COUNTED},       {"", CHECK_NOTHING_NEW}, {"80", CHECK_READY},
                 {"80", CHECK_NOTHING_NEW}, {"80 81", CHECK_READY},  {"", CHECK_READY}};
    struct mu_checks list = {0};
    struct mu_check *c = add(&list, MU_CHECK_GENERAL, MU_CHECK_TCP);
    c->name = mu_xstrdup(PLUG_LISTING_NAME);
    c->keep_response = true;
    start_eagerly(&list);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        assert_true(checks_deadline_ms(&plan) <= now.mono_ms + 200);
        struct mu_probe p = next_attempt();
        const struct mu_probe_outcome o = {
            .end = MU_PROBE_ANSWERED, .status = 1, .body = steps[i].body};
        assert_int_equal(checks_probed(&checks, &p, &o, now), steps[i].news);
    }
}

static void extra_runs_have_a_budget_and_an_end(void **state)
{
    for (int is_command = 0; is_command < 2; is_command++) {
        struct mu_checks list = {0};
        for (int i = 0; i < 100; i++) {
            add(&list, MU_CHECK_HEALTH, is_command ? MU_CHECK_COMMAND : MU_CHECK_TCP)
                ->interval_ms = 5000;
        }
        start_eagerly(&list);
        unsigned each_second = is_command ? 10 : 200, extra = fail_for(10000) - 200;
        assert_in_range(extra, 9 * each_second, 12 * each_second);
        (void)fail_for(300000);
        assert_in_range(fail_for(10000), 198, 200);
        (void)teardown(state);
        (void)setup(state);
    }
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(probe_outcomes_are_counted_and_changes_are_reported),
        TEST(a_failed_probe_has_a_readable_cause),
        TEST(only_the_listed_http_statuses_count_as_success),
        TEST(a_task_is_healthy_only_if_all_its_health_checks_succeed),
        TEST(probes_are_one_interval_apart),
        TEST(probes_never_overlap_and_missed_probes_are_skipped),
        TEST(a_jump_of_the_wall_clock_changes_no_schedule_and_no_grace),
        TEST(only_checks_inside_the_task_wait_for_their_delay),
        TEST(checks_that_start_together_spread_over_the_interval),
        TEST(a_check_continues_with_its_results_after_a_restart),
        TEST(a_probe_outcome_is_ignored_after_the_checks_were_stopped),
        TEST(an_unchanged_check_keeps_its_result_in_a_new_list_of_checks),
        TEST(extra_runs_find_the_first_success_and_count_no_failure),
        TEST(checks_with_a_delay_and_general_checks_get_no_extra_runs),
        TEST(a_port_check_runs_early_and_often_until_it_succeeds),
        TEST(a_listing_never_ends_and_reports_each_change_reliably),
        TEST(extra_runs_have_a_budget_and_an_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
