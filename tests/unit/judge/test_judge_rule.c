/* Simulated releases, second by second. The lines "figure NAME VALUE" are for benchmarks.
 */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "rule.h"
#include "services/traffic/evidence.h"

struct release {
    double rate;            /* requests a second, to all instances */
    double young, old;      /* the chance of a fault */
    unsigned from_s, for_s; /* when `young` holds; for_s 0: from then on */
    double outage;          /* the chance of a fault on both sides */
    unsigned outage_s, outage_for_s;
    unsigned watch_s;   /* the canary has a quarter of the requests */
    unsigned roll_s;    /* then the share grows, until no old instance is left */
    bool has_no_canary; /* the old instances are gone at once */
    uint32_t fault, slow_ms, min_requests;
};

static unsigned short seed[3] = {1, 2, 3};

static struct jdg_counts draw(double rate, double chance, uint32_t fault)
{
    struct jdg_counts c = {0};
    double least = exp(-rate), product = erand48(seed); /* a Poisson process */
    while (product > least) {
        c.requests++;
        c.faults[fault] += erand48(seed) < chance;
        product *= erand48(seed);
    }
    return c;
}

static uint32_t simulate(const struct release *r, unsigned *out_s)
{
    const struct mu_app app = {.release = {.is_set = true,
                                           .canaries = !r->has_no_canary,
                                           .watch_ms = (uint64_t)r->watch_s * 1000},
                               .traffic_slow_ms = r->slow_ms,
                               .traffic_min_requests = r->min_requests};
    struct jdg_score score;
    uint64_t first_ms = 0;
    uint32_t verdict = MU_VERDICT_TOO_LITTLE;
    jdg_score_init(&score, &app, NULL);
    const struct jdg_counts before = draw(r->rate * 10, r->old, r->fault);
    jdg_counts_add(&score.all.old, &before);
    for (unsigned s = 1, end_s = r->watch_s;
         s <= end_s + r->roll_s && verdict != MU_VERDICT_WORSE; s++) {
        uint64_t now_ms = (uint64_t)s * 1000;
        double share = r->has_no_canary ? 1
                       : s <= end_s     ? 0.25
                                        : fmin(1, 0.25 + (double)(s - end_s) / r->roll_s);
        double shared =
            s >= r->outage_s && s < r->outage_s + r->outage_for_s ? r->outage : 0;
        bool differs = s >= r->from_s && (r->for_s == 0 || s < r->from_s + r->for_s);
        const struct jdg_counts old =
            draw(r->rate * (1 - share), fmax(shared, r->old), r->fault);
        const struct jdg_counts young =
            draw(r->rate * share, fmax(shared, differs ? r->young : r->old), r->fault);
        if (old.requests > 0) {
            jdg_score_add_old(&score, &old, now_ms);
        }
        if (young.requests > 0) {
            first_ms = first_ms != 0 ? first_ms : now_ms;
            jdg_score_add_new(&score, &young, first_ms, now_ms);
        }
        verdict = jdg_score_judge(&score).verdict;
        /* The scheduler prolongs the watch. */
        end_s += s == end_s && verdict == MU_VERDICT_TOO_LITTLE &&
                 score.doubt_ms > now_ms && s < r->watch_s + 30;
        *out_s = s;
    }
    return verdict;
}

static void good_releases_are_not_failed(void **state)
{
    (void)state;
    static const unsigned watches[] = {3, 10, 30, 60, 120};
    unsigned failed = 0, seconds;
    for (unsigned i = 0; i < 10000; i++) {
        struct release r = {.rate = 0.5 * pow(100, erand48(seed)),
                            .watch_s = watches[i % 5],
                            .roll_s = 30};
        r.young = r.old = 0.01 * (i % 21);
        r.outage = i % 2 == 0 ? 0 : i % 4 == 1 ? 1 : erand48(seed);
        r.outage_s = (unsigned)(erand48(seed) * (r.watch_s + r.roll_s));
        r.outage_for_s = 1 + (unsigned)(erand48(seed) * 30);
        failed += simulate(&r, &seconds) == MU_VERDICT_WORSE;
    }
    printf("figure good_releases_failed_of_10000 %u\n", failed);
    assert_true(failed <= 1);
}

static void a_canary_that_always_fails_is_stopped_soon(void **state)
{
    (void)state;
    static const unsigned watches[] = {5, 30, 60, 600};
    unsigned longest = 0, seconds = 0;
    for (unsigned i = 0; i < 1000; i++) {
        const struct release r = {.rate = 10, .young = 1, .watch_s = watches[i % 4]};
        assert_int_equal(simulate(&r, &seconds), MU_VERDICT_WORSE);
        longest = seconds > longest ? seconds : longest;
    }
    printf("figure failing_canary_longest_seconds %u\n", longest);
    assert_true(longest < 30);
}

/* The canary gets one request a second, so its first one may come after a short watch,
 * and many seconds may pass between two. */
static void a_lull_does_not_promote_a_canary_that_always_fails(void **state)
{
    (void)state;
    unsigned early = 0, seconds = 0;
    for (unsigned i = 0; i < 5000; i++) {
        const struct release r = {.rate = 4, .young = 1, .watch_s = 3 + i % 4};
        early += simulate(&r, &seconds) != MU_VERDICT_WORSE && seconds < r.watch_s + 30;
    }
    assert_int_equal(early, 0);
}

/* Three gateways balance in step, so the canary gets three requests in a row. */
static void a_canary_is_judged_although_its_requests_come_in_bursts(void **state)
{
    (void)state;
    for (uint32_t instances = 1; instances <= 4; instances++) {
        const struct mu_app app = {
            .instances = instances,
            .release = {.is_set = true, .canaries = 1, .watch_ms = 6000}};
        for (uint64_t pause_ms = 230; pause_ms <= 280; pause_ms++) {
            struct jdg_score score;
            jdg_score_init(&score, &app, NULL);
            for (uint64_t n = 0; n * pause_ms < 36000; n++) {
                uint64_t report_ms = n * pause_ms / 1000 * 1000 + 1000;
                if (n / 3 % (instances + 1) == 0) {
                    jdg_score_add_new(&score, &(struct jdg_counts){1, {1}}, 1000,
                                      report_ms);
                } else {
                    jdg_score_add_old(&score, &(struct jdg_counts){1, {0}}, report_ms);
                }
            }
            assert_int_equal(jdg_score_judge(&score).verdict, MU_VERDICT_WORSE);
        }
    }
}

static void a_watch_without_faults_or_without_visitors_ends_on_time(void **state)
{
    (void)state;
    static const double rates[] = {0, 10};
    for (size_t i = 0; i < MU_COUNT_OF(rates); i++) {
        unsigned seconds = 0;
        (void)simulate(&(struct release){.rate = rates[i], .watch_s = 4}, &seconds);
        assert_int_equal(seconds, 4);
    }
}

static void each_kind_of_release_gets_its_verdict(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        uint32_t verdict;
        struct release r;
    } rows[] = {
        {"good", MU_VERDICT_NO_WORSE, {10, .watch_s = 30}},
        {"a fifth fails", MU_VERDICT_WORSE, {20, 0.2, .watch_s = 60}},
        {"rare faults", MU_VERDICT_NO_WORSE, {60, 0.005, .watch_s = 600}},
        {"cold caches", MU_VERDICT_NO_WORSE, {40, 1, .for_s = 10, .watch_s = 60}},
        {"one hiccup",
         MU_VERDICT_NO_WORSE,
         {40, 1, .from_s = 20, .for_s = 3, .watch_s = 600}},
        {"after hours", MU_VERDICT_WORSE, {10, 1, .from_s = 7170, .watch_s = 7200}},
        {"few requests", MU_VERDICT_TOO_LITTLE, {0.2, 1, .watch_s = 60}},
        {"minRequests",
         MU_VERDICT_TOO_LITTLE,
         {10, 1, .watch_s = 60, .min_requests = 999}},
        {"slow", MU_VERDICT_NO_WORSE, {10, 1, .watch_s = 30, .fault = JDG_SLOW}},
        {"slowMs",
         MU_VERDICT_WORSE,
         {10, 1, .watch_s = 30, .fault = JDG_SLOW, .slow_ms = 1}},
        {"no canary", MU_VERDICT_WORSE, {10, 1, .watch_s = 30, .has_no_canary = true}},
        {"as bad as before",
         MU_VERDICT_NO_WORSE,
         {10, 0.2, 0.2, .watch_s = 30, .has_no_canary = true}},
        {"long after the old ones",
         MU_VERDICT_NO_WORSE,
         {10, 1, .from_s = 200, .watch_s = 30, .roll_s = 400, .has_no_canary = true}},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        unsigned seconds;
        uint32_t verdict = simulate(&rows[i].r, &seconds);
        if (verdict != rows[i].verdict) {
            fail_msg("%s: verdict %u", rows[i].name, verdict);
        }
    }
}

/* Both versions fail a fifth of the balanced requests, unless the canary fails all. */
static void a_busy_visitor_of_the_old_version_changes_no_verdict(void **state)
{
    (void)state;
    const struct mu_app app = {
        .instances = 3, .release = {.is_set = true, .canaries = 1, .watch_ms = 60000}};
    for (int is_bad = 0; is_bad < 2; is_bad++) {
        const struct jdg_counts young = {5, {is_bad ? 5 : 1, 0}},
                                old = {15 + 500, {3, 0}};
        struct jdg_score score;
        jdg_score_init(&score, &app, NULL);
        for (uint64_t now_ms = 1000; now_ms <= 60000; now_ms += 1000) {
            jdg_score_add_old(&score, &old, now_ms);
            jdg_score_add_new(&score, &young, 1000, now_ms);
        }
        assert_int_equal(jdg_score_judge(&score).verdict == MU_VERDICT_WORSE, is_bad);
    }
}

static void a_canary_that_fails_all_of_few_requests_is_worse(void **state)
{
    (void)state;
    static const struct {
        uint32_t min_requests, good, verdict;
    } rows[] = {{0, 0, MU_VERDICT_WORSE},
                {0, 1, MU_VERDICT_TOO_LITTLE},
                {20, 0, MU_VERDICT_TOO_LITTLE}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const struct mu_app app = {
            .traffic_min_requests = rows[i].min_requests,
            .release = {.is_set = true, .canaries = 1, .watch_ms = 60000}};
        struct jdg_score score;
        jdg_score_init(&score, &app, NULL);
        for (uint64_t n = 0; n < 15; n++) {
            const struct jdg_counts young = {1, {n >= rows[i].good}};
            jdg_score_add_new(&score, &young, 0, 10000 + n * 5000);
            jdg_score_add_old(&score, &(struct jdg_counts){4, {0}}, 10000 + n * 5000);
        }
        assert_int_equal(jdg_score_judge(&score).verdict, rows[i].verdict);
    }
}

static void the_next_leader_keeps_the_evidence(void **state)
{
    (void)state;
    const struct mu_app app = {0};
    struct mu_evidence e = {.new_requests = 412, .old_requests = 1230, .old_bad = 1};
    struct jdg_score score;
    jdg_score_init(&score, &app, &e);
    e = jdg_score_judge(&score);
    mu_auto_free char *text = plug_evidence_text(&app, &e);
    assert_string_equal(text,
                        "The new instances perform no worse than the old ones (new: "
                        "0 of 412 requests failed; old: 1 of 1,230).");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(good_releases_are_not_failed),
        cmocka_unit_test(a_canary_that_always_fails_is_stopped_soon),
        cmocka_unit_test(each_kind_of_release_gets_its_verdict),
        cmocka_unit_test(a_busy_visitor_of_the_old_version_changes_no_verdict),
        cmocka_unit_test(the_next_leader_keeps_the_evidence),
        cmocka_unit_test(a_lull_does_not_promote_a_canary_that_always_fails),
        cmocka_unit_test(a_canary_is_judged_although_its_requests_come_in_bursts),
        cmocka_unit_test(a_canary_that_fails_all_of_few_requests_is_worse),
        cmocka_unit_test(a_watch_without_faults_or_without_visitors_ends_on_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
