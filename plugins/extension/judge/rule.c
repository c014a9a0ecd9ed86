/* See rule.h. */
#include "rule.h"

#include <math.h>

enum {
    MIN_FAULTS = 5,
    MIN_FAULTY_PERIODS = 3,
    MIN_PERCENT = 2,
    PERIOD_MIN_MS = 900,
    PERIOD_MAX_MS = 5000,
    PERIOD_REQUESTS = 12,
    /* An app without `release` has no watch. Its periods are those of this one. */
    USUAL_WATCH_MS = 30000,
    /* Longer than the pause between two reports of a host. */
    DOUBT_MS = 7000,
    /* So long after the watch, the requests of the old instances are no measure. */
    STALE_MS = 60000
};
#define FALSE_ALARM 0.001

static uint64_t within(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

void jdg_counts_add(struct jdg_counts *sum, const struct jdg_counts *c)
{
    sum->requests += c->requests;
    sum->faults[JDG_BAD] += c->faults[JDG_BAD];
    sum->faults[JDG_SLOW] += c->faults[JDG_SLOW];
}

void jdg_score_init(struct jdg_score *s,
                    const struct mu_app *app,
                    const struct mu_evidence *earlier)
{
    *s = (struct jdg_score){
        .watch_ms = app->release.is_set ? app->release.watch_ms : USUAL_WATCH_MS,
        .min_requests =
            app->traffic_min_requests > 0 ? app->traffic_min_requests : JDG_MIN_REQUESTS,
        .has_own_minimum = app->traffic_min_requests > 0,
        .judges_speed = app->traffic_slow_ms > 0,
        .instances = app->instances,
        .canaries = app->release.canaries,
        .is_pooled = app->release.canaries == 0};
    if (earlier != NULL) {
        s->all = s->counted = (struct jdg_period){
            {earlier->new_requests, {earlier->new_bad, earlier->new_slow}},
            {earlier->old_requests, {earlier->old_bad, earlier->old_slow}}};
    }
}

/* A period with few requests often has those of one side only, and then proves nothing.
 */
static uint64_t period_length_ms(const struct jdg_score *s)
{
    const struct jdg_period *p = &s->ring[(s->periods - 1) % JDG_PERIODS];
    return !s->is_pooled && p->young.requests + p->old.requests < PERIOD_REQUESTS
               ? PERIOD_MAX_MS
               : within(s->watch_ms / 12, PERIOD_MIN_MS, PERIOD_MAX_MS);
}

static struct jdg_period *open_period(struct jdg_score *s, uint64_t now_ms)
{
    if (s->periods == 0 || now_ms - s->period_begin_ms >= period_length_ms(s)) {
        s->ring[s->periods++ % JDG_PERIODS] = (struct jdg_period){0};
        s->period_begin_ms = now_ms;
    }
    return &s->ring[(s->periods - 1) % JDG_PERIODS];
}

void jdg_score_add_old(struct jdg_score *s, const struct jdg_counts *c, uint64_t now_ms)
{
    s->old_ms = now_ms;
    jdg_counts_add(&s->all.old, c);
    /* The app has visitors, so the canaries' first count is only late. */
    if (s->canaries > 0 && s->all.young.requests == 0) {
        s->doubt_ms = now_ms + DOUBT_MS;
    }
    if (s->periods > 0) {
        jdg_counts_add(&open_period(s, now_ms)->old, c);
        jdg_counts_add(&s->counted.old, c);
    }
}

/* How many of all faults would hit the new instances, if those were twice as bad. */
static double tolerated(const struct jdg_period *p, size_t fault)
{
    double weight = 2 * (double)p->young.requests;
    double faults = (double)(p->young.faults[fault] + p->old.faults[fault]);
    return weight > 0 ? faults * weight / (weight + (double)p->old.requests) : 0;
}

static bool is_frequent(const struct jdg_counts *c, size_t fault, uint64_t least)
{
    return c->faults[fault] >= least &&
           c->faults[fault] * 100 >= c->requests * MIN_PERCENT;
}

static size_t kinds_of_faults(const struct jdg_score *s)
{
    return s->judges_speed ? JDG_FAULTS : JDG_SLOW;
}

/* A doubt ends soon after the last fault. But if most requests have failed, a lull proves
 * nothing. Then only good answers end it, or the scheduler's limit for the watch. */
static void note_doubt(struct jdg_score *s, const struct jdg_counts *c, uint64_t now_ms)
{
    const struct jdg_counts *young = &s->all.young;
    bool do_most_fail = false;
    for (size_t f = 0; f < kinds_of_faults(s); f++) {
        if (is_frequent(young, f, 1) &&
            (double)young->faults[f] > tolerated(&s->all, f)) {
            s->fault_ms = c->faults[f] > 0 ? now_ms : s->fault_ms;
            do_most_fail = do_most_fail || 2 * young->faults[f] > young->requests;
        }
    }
    s->doubt_ms = do_most_fail       ? now_ms + s->watch_ms + STALE_MS
                  : s->fault_ms != 0 ? s->fault_ms + DOUBT_MS
                                     : 0;
}

void jdg_score_add_new(struct jdg_score *s,
                       const struct jdg_counts *c,
                       uint64_t first_ms,
                       uint64_t now_ms)
{
    s->old_ms = s->periods == 0 ? now_ms : s->old_ms;
    if (s->is_pooled && now_ms - s->old_ms > s->watch_ms + STALE_MS) {
        return;
    }
    jdg_counts_add(&s->all.young, c);
    note_doubt(s, c, now_ms);
    /* A new instance has cold caches. */
    if (now_ms - first_ms >= within(s->watch_ms / 6, 0, 10000)) {
        jdg_counts_add(&open_period(s, now_ms)->young, c);
        jdg_counts_add(&s->counted.young, c);
    }
}

static double log_factorial(double n)
{
    int sign;
    return lgamma_r(n + 1, &sign);
}

/* The binomial chance that the new instances get at least their faults, if `mean` is
 * expected. A geometric series bounds the tail, so large counts take no longer. */
static double chance_of(const struct jdg_period *sum, size_t fault, double mean)
{
    double k = (double)sum->young.faults[fault], rest = (double)sum->old.faults[fault];
    if (k < mean + 1) {
        return 1;
    }
    double p = mean / (k + rest);
    double first = exp(log_factorial(k + rest) - log_factorial(k) - log_factorial(rest) +
                       k * log(p) + rest * log1p(-p));
    return first / (1 - rest / (k + 1) * p / (1 - p));
}

/* A cookie keeps a busy visitor's good requests with the old instances, but faults are
 * spread over all. So the new instances are allowed at least the share of the canaries.
 */
static struct jdg_period with_fair_share(const struct jdg_score *s, struct jdg_period p)
{
    if (s->canaries > 0 && s->instances > 0) {
        uint64_t old_per_new = (s->instances + s->canaries - 1) / s->canaries;
        p.old.requests = within(p.old.requests, 0, p.young.requests * old_per_new);
    }
    return p;
}

/* Each period has its own share of new instances. With one share for all, an outage late
 * in a roll would be blamed on the new instances, which then get most requests. */
static bool is_worse(const struct jdg_score *s, size_t fault)
{
    struct jdg_period sum = {0};
    unsigned faulty = 0;
    double mean = 0;
    for (size_t i = 0; i < s->periods && i < JDG_PERIODS; i++) {
        const struct jdg_period *p = &s->ring[i];
        if (p->young.requests > 0 && (p->old.requests > 0 || s->is_pooled)) {
            jdg_counts_add(&sum.young, &p->young);
            jdg_counts_add(&sum.old, &p->old);
            faulty += p->young.faults[fault] > 0;
            const struct jdg_period fair = with_fair_share(s, *p);
            mean += tolerated(&fair, fault);
        }
    }
    if (s->is_pooled) {
        sum.old = s->all.old;
        mean = tolerated(&sum, fault);
    }
    return faulty >= MIN_FAULTY_PERIODS && is_frequent(&sum.young, fault, MIN_FAULTS) &&
           chance_of(&sum, fault, mean) <
               FALSE_ALARM / (double)within(s->periods, 12, UINT64_MAX);
}

static enum mu_verdict verdict_of(const struct jdg_score *s, const struct jdg_period *sum)
{
    if (sum->young.requests < s->min_requests) {
        /* On a quiet site, the watch would end before the usual minimum is reached. */
        bool is_plain = !s->has_own_minimum && !s->is_pooled &&
                        sum->young.faults[JDG_BAD] == sum->young.requests;
        return is_plain && is_worse(s, JDG_BAD) ? MU_VERDICT_WORSE
                                                : MU_VERDICT_TOO_LITTLE;
    }
    bool is_open = sum->old.requests < within(s->min_requests, 0, JDG_MIN_REQUESTS);
    for (size_t f = 0; f < kinds_of_faults(s); f++) {
        if (is_worse(s, f)) {
            return MU_VERDICT_WORSE;
        }
        /* Instances that only lack the proof must not be called "no worse". */
        is_open = is_open || (is_frequent(&sum->young, f, MIN_FAULTS) &&
                              chance_of(sum, f, tolerated(sum, f)) < 0.05);
    }
    return is_open ? MU_VERDICT_TOO_LITTLE : MU_VERDICT_NO_WORSE;
}

struct mu_evidence jdg_score_judge(const struct jdg_score *s)
{
    const struct jdg_period sum = {
        s->counted.young, s->is_pooled || s->periods == 0 ? s->all.old : s->counted.old};
    return (struct mu_evidence){.verdict = verdict_of(s, &sum),
                                .new_requests = sum.young.requests,
                                .new_bad = sum.young.faults[JDG_BAD],
                                .new_slow = sum.young.faults[JDG_SLOW],
                                .old_requests = sum.old.requests,
                                .old_bad = sum.old.faults[JDG_BAD],
                                .old_slow = sum.old.faults[JDG_SLOW]};
}
