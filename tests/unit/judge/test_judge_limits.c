/* Each limit of the rule, with exact counts on both sides of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "rule.h"

/* A watch of 12 seconds has periods of one second, and a warm-up of two. */
enum { WATCH_MS = 12000, PERIOD_MS = 1000, WARM_MS = 2000 };

static const struct jdg_counts good = {.requests = 100};

static struct jdg_score score_of(uint32_t canaries, const struct mu_evidence *earlier)
{
    const struct mu_app app = {
        .release = {.is_set = true, .canaries = canaries, .watch_ms = WATCH_MS}};
    struct jdg_score s;
    jdg_score_init(&s, &app, earlier);
    return s;
}

static void periods_prove_a_fault_only_beyond_each_limit(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        bool is_worse;
        struct jdg_period periods[4];
    } rows[] = {
        {"at all limits",
         true,
         {{{50, {1}}, {9000, {0}}},
          {{100, {2}}, {9000, {0}}},
          {{100, {2}}, {9000, {0}}}}},
        {"below 2 %",
         false,
         {{{51, {1}}, {9000, {0}}},
          {{100, {2}}, {9000, {0}}},
          {{100, {2}}, {9000, {0}}}}},
        {"four faults",
         false,
         {{{10, {1}}, {9000, {0}}}, {{10, {1}}, {9000, {0}}}, {{10, {2}}, {9000, {0}}}}},
        {"two faulty periods",
         false,
         {{{10, {0}}, {9000, {0}}}, {{10, {9}}, {9000, {0}}}, {{10, {9}}, {9000, {0}}}}},
        {"a period without old requests",
         false,
         {{{10, {1}}, {0, {0}}}, {{10, {9}}, {9000, {0}}}, {{10, {9}}, {9000, {0}}}}},
        /* The chance is 1 in 2^14 = 16,384, and the limit is 1 in 12,000. */
        {"14 faults, and a period without new requests",
         true,
         {{{10, {4}}, {20, {0}}},
          {{10, {5}}, {20, {0}}},
          {{10, {5}}, {20, {0}}},
          {{0, {0}}, {20, {20}}}}},
        {"13 faults",
         false,
         {{{10, {3}}, {20, {0}}}, {{10, {5}}, {20, {0}}}, {{10, {5}}, {20, {0}}}}},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct jdg_score s = score_of(1, NULL);
        for (size_t k = 0; k < MU_COUNT_OF(rows[i].periods); k++) {
            jdg_score_add_new(&s, &rows[i].periods[k].young, 0, WARM_MS + k * PERIOD_MS);
            jdg_score_add_old(&s, &rows[i].periods[k].old, WARM_MS + k * PERIOD_MS);
        }
        if ((jdg_score_judge(&s).verdict == MU_VERDICT_WORSE) != rows[i].is_worse) {
            fail_msg("%s", rows[i].name);
        }
    }
}

static bool is_acquitted(struct jdg_counts young, struct jdg_counts old)
{
    const struct mu_evidence e = {.new_requests = young.requests,
                                  .new_bad = young.faults[JDG_BAD],
                                  .old_requests = old.requests,
                                  .old_bad = old.faults[JDG_BAD]};
    const struct jdg_score s = score_of(1, &e);
    return jdg_score_judge(&s).verdict == MU_VERDICT_NO_WORSE;
}

static void a_verdict_needs_20_requests_on_each_side(void **state)
{
    (void)state;
    const struct jdg_counts enough = {.requests = 20}, few = {.requests = 19};
    assert_true(is_acquitted(enough, enough));
    assert_false(is_acquitted(few, enough));
    assert_false(is_acquitted(enough, few));
}

/* The exact chance of at least k hits in n tries. */
static double binomial_tail(unsigned k, unsigned n, double p)
{
    double term = 1, sum = 0;
    for (unsigned i = 0; i < n; i++) {
        term *= p;
    }
    for (unsigned i = n; i >= k; i--) {
        sum += term;
        term *= i / (n - i + 1.0) * (1 - p) / p;
    }
    return sum;
}

/* The rule estimates the chance from above, so a narrow band may go either way. */
static void faults_with_a_chance_below_5_percent_leave_the_verdict_open(void **state)
{
    (void)state;
    for (unsigned requests = 100; requests <= 3000; requests += 50) {
        for (unsigned young = 5; young <= 12; young++) {
            for (unsigned old = 0; old <= 40; old++) {
                double chance =
                    binomial_tail(young, young + old, 200.0 / (200 + requests));
                bool is_good = is_acquitted((struct jdg_counts){100, {young}},
                                            (struct jdg_counts){requests, {old}});
                if (is_good ? chance < 0.047 : chance > 0.05) {
                    fail_msg("%u of 100 against %u of %u: %f", young, old, requests,
                             chance);
                }
            }
        }
    }
}

static void requests_count_from_the_end_of_the_warm_up(void **state)
{
    (void)state;
    struct jdg_score s = score_of(1, NULL);
    jdg_score_add_old(&s, &good, 5000);
    jdg_score_add_new(&s, &good, 5000, 5000 + WARM_MS - 1);
    assert_int_equal(jdg_score_judge(&s).new_requests, 0);
    assert_int_equal(jdg_score_judge(&s).old_requests, 100);
    jdg_score_add_new(&s, &good, 5000, 5000 + WARM_MS);
    assert_int_equal(jdg_score_judge(&s).new_requests, 100);
    assert_int_equal(jdg_score_judge(&s).old_requests, 0);
}

static void pooled_requests_count_until_a_minute_after_the_watch(void **state)
{
    (void)state;
    for (uint32_t canaries = 0; canaries < 2; canaries++) {
        struct jdg_score s = score_of(canaries, NULL);
        jdg_score_add_new(&s, &good, 0, 100000);
        jdg_score_add_new(&s, &good, 0, 160000 + WATCH_MS);
        jdg_score_add_new(&s, &good, 0, 160001 + WATCH_MS);
        assert_int_equal(jdg_score_judge(&s).new_requests, canaries == 0 ? 200 : 300);
    }
}

static void only_new_frequent_and_excessive_faults_prolong_the_watch(void **state)
{
    (void)state;
    static const struct {
        struct jdg_counts young, old;
        uint64_t doubt_ms;
    } rows[] = {{{50, {1}}, {100, {0}}, 7500},
                {{51, {1}}, {100, {0}}, 0},
                {{50, {9}}, {100, {8}}, 7500},
                {{50, {9}}, {100, {9}}, 0},
                {{50, {0, 9}}, {100, {0}}, 0}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct jdg_score s = score_of(1, NULL);
        jdg_score_add_old(&s, &rows[i].old, 0);
        jdg_score_add_new(&s, &rows[i].young, 0, 500);
        jdg_score_add_new(&s, &(struct jdg_counts){.requests = 1}, 0, 600);
        assert_int_equal(s.doubt_ms, rows[i].doubt_ms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(periods_prove_a_fault_only_beyond_each_limit),
        cmocka_unit_test(a_verdict_needs_20_requests_on_each_side),
        cmocka_unit_test(faults_with_a_chance_below_5_percent_leave_the_verdict_open),
        cmocka_unit_test(requests_count_from_the_end_of_the_warm_up),
        cmocka_unit_test(pooled_requests_count_until_a_minute_after_the_watch),
        cmocka_unit_test(only_new_frequent_and_excessive_faults_prolong_the_watch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
