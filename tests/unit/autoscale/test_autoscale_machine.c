/* The decisions of `autoscale`: a table of even loads, and simulated days with faults. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "machine.h"

enum fault {
    NONE,
    DEPLOYING,
    NO_SAMPLES,
    ONE_UNMEASURED,
    FROZEN,
    SILENT_PROXY,
    UNHEALTHY,
    ONE_RUNS,
    SCALING,
    FAULTS
};

/* One instance should carry 500 of `cpu`, and 10 of `rate`. */
static const struct asc_policy policy = {2, 20, 500, 10000, 45000, 300000};

struct world {
    struct asc_machine machine;
    uint64_t now_ms, requests;
    int64_t version, sample;
    uint32_t instances, cpu, rate;
    enum fault fault;
};

static uint32_t play_round(struct world *w)
{
    w->now_ms += ASC_ROUND_MS;
    w->requests += w->fault == SILENT_PROXY ? 0 : w->rate * ASC_ROUND_MS / 1000;
    w->sample = w->fault == FROZEN ? w->sample : (int64_t)w->now_ms / 15000;
    struct asc_reading r = {.now_ms = w->now_ms,
                            .version_ms = w->version,
                            .instances = w->instances,
                            .running = w->fault == ONE_RUNS ? 1 : w->instances,
                            .unwell = w->fault == UNHEALTHY,
                            .is_deploying = w->fault == DEPLOYING,
                            .is_scaling = w->fault == SCALING,
                            .oldest_sample_ms = w->sample,
                            .requests = w->requests,
                            .hears_all_proxies = w->fault != SILENT_PROXY};
    r.measured = w->fault == NO_SAMPLES ? 0 : r.running - (w->fault == ONE_UNMEASURED);
    r.cpu_milli = r.measured > 0 ? w->cpu * r.measured / r.running : 0;
    return asc_step(&w->machine, &policy, &r);
}

static void an_even_load_gets_its_decision_in_time(void **state)
{
    (void)state;
    static const struct {
        uint32_t instances, cpu, rate;
        enum fault fault;
        uint32_t wanted, after_s;
        enum asc_state state;
    } rows[] = {
        {4, 2100, 1, NONE, 4, 0, ASC_STEADY},
        {4, 2101, 1, NONE, 5, 45, ASC_HIGH},
        {4, 0, 70, NONE, 7, 60, ASC_HIGH},
        {2, 99000, 1, NONE, 6, 45, ASC_HIGH},
        {8, 99000, 1, NONE, 16, 45, ASC_HIGH},
        {16, 99000, 1, NONE, 20, 45, ASC_HIGH},
        {20, 99000, 1, NONE, 20, 0, ASC_AT_MAX},
        {4, 1351, 1, NONE, 4, 0, ASC_STEADY},
        {4, 1350, 1, NONE, 3, 315, ASC_LOW},
        {20, 0, 1, NONE, 15, 315, ASC_LOW},
        {20, 0, 160, NONE, 18, 315, ASC_LOW},
        {2, 0, 1, NONE, 2, 0, ASC_STEADY},
        {0, 0, 900, NONE, 0, 0, ASC_STOPPED},
        {1, 0, 0, NO_SAMPLES, 2, 0, ASC_OUT_OF_RANGE},
        {21, 0, 0, NONE, 20, 0, ASC_OUT_OF_RANGE},
        {1, 9000, 900, DEPLOYING, 1, 0, ASC_DEPLOYING},
        {4, 0, 0, NONE, 4, 0, ASC_LACKS_FIRST_REQUEST},
        {4, 0, 1, SILENT_PROXY, 4, 0, ASC_LACKS_COUNTS},
        {4, 9000, 1, NO_SAMPLES, 4, 0, ASC_LACKS_CPU},
        {4, 9000, 1, FROZEN, 4, 0, ASC_LACKS_CPU},
        {4, 0, 1, ONE_UNMEASURED, 4, 0, ASC_LACKS_CPU},
        {4, 4000, 1, ONE_UNMEASURED, 6, 45, ASC_HIGH},
        {4, 0, 1, UNHEALTHY, 4, 0, ASC_LACKS_INSTANCES},
        {4, 0, 900, ONE_RUNS, 8, 60, ASC_HIGH},
        {4, 1000, 1, ONE_RUNS, 4, 0, ASC_LACKS_INSTANCES},
        {4, 9000, 1, SCALING, 4, 0, ASC_LACKS_INSTANCES},
        {4, 100, 1, ONE_RUNS, 3, 315, ASC_LOW},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct world w = {.instances = rows[i].instances,
                          .cpu = rows[i].cpu,
                          .rate = rows[i].rate,
                          .fault = rows[i].fault};
        uint32_t wanted = w.instances;
        while (wanted == w.instances && w.now_ms < 3600000) {
            wanted = play_round(&w);
        }
        unsigned after_s =
            wanted != w.instances ? (unsigned)(w.now_ms - ASC_ROUND_MS) / 1000 : 0;
        if (wanted != rows[i].wanted || after_s != rows[i].after_s ||
            w.machine.state != rows[i].state) {
            fail_msg("row %zu: %u after %u s, state %d", i, wanted, after_s,
                     w.machine.state);
        }
    }
}

/* Two instances get twice their target. After each 30 s, some are down for 10 s. */
static void an_app_grows_while_its_load_crashes_instances(void **state)
{
    (void)state;
    static const struct {
        uint32_t rate, cpu_each, survivors, survivor_cpu;
        bool is_scaling;
        uint32_t after_s; /* 0: the app does not grow */
    } rows[] = {
        {40, 0, 0, 0, false, 60},      {40, 0, 1, 0, false, 60},
        {40, 0, 1, 0, true, 60},       {0, 1000, 0, 0, false, 45},
        {0, 1000, 1, 1000, false, 45}, {0, 1000, 1, 100, false, 0},
        {1, 100, 0, 0, false, 0},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct asc_machine m = {0};
        uint32_t after_s = 0;
        for (uint32_t s = 0; s < 600 && after_s == 0; s += ASC_ROUND_MS / 1000) {
            bool is_down = s % 40 >= 30;
            struct asc_reading r = {.now_ms = s * 1000ull,
                                    .instances = 2,
                                    .is_scaling = rows[i].is_scaling,
                                    .oldest_sample_ms = s,
                                    .requests = (uint64_t)s * rows[i].rate,
                                    .hears_all_proxies = true};
            r.running = r.measured = is_down ? rows[i].survivors : 2;
            r.cpu_milli = is_down ? rows[i].survivor_cpu : 2 * rows[i].cpu_each;
            after_s = asc_step(&m, &policy, &r) > 2 ? s : 0;
        }
        if (after_s != rows[i].after_s) {
            fail_msg("row %zu: after %u s", i, after_s);
        }
    }
}

struct day {
    struct world w;
    unsigned short random[3];
    unsigned seed, grown, shrunk;
    /* The last moments that forbid any change, and that forbid shrinking. */
    uint64_t changed_ms, blind_ms;
    uint32_t recent_cpu[60]; /* of shrink_after_ms */
};

#define HOLDS(d, rule)                                                                   \
    do {                                                                                 \
        if (!(rule)) {                                                                   \
            fail_msg("seed %u: %s", (d)->seed, #rule);                                   \
        }                                                                                \
    } while (0)

static uint32_t draw(struct day *d, uint32_t count)
{
    return (uint32_t)nrand48(d->random) % count;
}

static void disturb(struct day *d)
{
    struct world *w = &d->w;
    uint32_t dice = draw(d, 1000);
    if (dice < 10) {
        w->cpu = draw(d, 1 + draw(d, 14000));
        w->rate = 1 + draw(d, 1 + draw(d, 250));
    } else if (dice < 30) {
        w->fault = dice < 16 ? draw(d, FAULTS) : NONE;
    } else if (dice == 30) { /* a failover */
        w->machine = (struct asc_machine){0};
        w->requests = 0;
        d->changed_ms = w->now_ms;
    } else if (dice == 31) { /* the leader is frozen */
        w->now_ms += 600000;
        d->changed_ms = w->now_ms;
    } else if (dice == 32) { /* a person scales */
        w->instances = 2 + draw(d, 19);
        w->version++;
        d->changed_ms = w->now_ms;
    }
}

static void play_checked_round(struct day *d)
{
    struct world *w = &d->w;
    uint32_t n = w->instances, wanted = play_round(w);
    d->recent_cpu[w->now_ms / ASC_ROUND_MS % MU_COUNT_OF(d->recent_cpu)] = w->cpu;
    if (w->fault == DEPLOYING) {
        d->changed_ms = w->now_ms;
    } else if (w->fault != NONE && w->fault != FROZEN && w->fault != ONE_RUNS &&
               w->fault != SCALING) {
        d->blind_ms = w->now_ms;
    }
    HOLDS(d, wanted >= policy.min && wanted <= policy.max);
    HOLDS(d, wanted <= n || w->now_ms - d->changed_ms > policy.grow_after_ms);
    if (wanted < n) {
        HOLDS(d, w->now_ms - d->changed_ms > policy.shrink_after_ms);
        HOLDS(d, w->now_ms - d->blind_ms > policy.shrink_after_ms);
        HOLDS(d, n - wanted == 1 || 4 * (n - wanted) <= n);
        for (size_t i = 0; i < MU_COUNT_OF(d->recent_cpu); i++) {
            HOLDS(d, d->recent_cpu[i] <= wanted * policy.cpu_milli);
        }
    }
    /* Some commands are refused. */
    if (wanted != n && draw(d, 5) > 0) {
        d->grown += wanted > n;
        d->shrunk += wanted < n;
        w->instances = wanted;
        w->version++;
        d->changed_ms = w->now_ms;
    }
}

static void days_with_faults_keep_the_rules_and_come_to_rest(void **state)
{
    (void)state;
    enum { HOUR = 3600000 / ASC_ROUND_MS };
    for (unsigned short seed = 1; seed <= 100; seed++) {
        struct day d = {.w = {.instances = 2}, .random = {0, seed, 7}, .seed = seed};
        for (int i = 0; i < 24 * HOUR; i++) {
            disturb(&d);
            play_checked_round(&d);
        }
        HOLDS(&d, d.grown > 0 && d.shrunk > 0);
        uint32_t load = 1000 + draw(&d, 8000);
        d.w.fault = NONE;
        d.w.rate = 1;
        for (int i = 0; i < 2 * HOUR; i++) {
            d.w.cpu = load * (97 + draw(&d, 7)) / 100;
            play_checked_round(&d);
        }
        HOLDS(&d, load / d.w.instances < 545 && load / (d.w.instances - 1) > 430);
        d.grown = d.shrunk = 0;
        for (int i = 0; i < 4 * HOUR; i++) {
            d.w.cpu = load * (97 + draw(&d, 7)) / 100;
            play_checked_round(&d);
        }
        HOLDS(&d, d.grown + d.shrunk <= 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_even_load_gets_its_decision_in_time),
        cmocka_unit_test(an_app_grows_while_its_load_crashes_instances),
        cmocka_unit_test(days_with_faults_keep_the_rules_and_come_to_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
