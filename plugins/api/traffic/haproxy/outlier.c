/* See outlier.h. */
#include "outlier.h"

#include "base/sm.h"

enum {
    FAILURES_MIN = 8,
    FAILED_ONE_IN = 5, /* a smaller share never ejects a server */
    /* Equal servers differ this much in about 4 of a million samples. */
    CHI_SQUARED_MIN = 20,
    STICKY_SAMPLE_MS = 10 * 1000,
    SAMPLE_REQUESTS = 200,
    SAMPLE_MS = 10 * 60 * 1000,

    FIRST_BACK_OFF_MS = 30 * 1000,
    STRIKES_MAX = 4, /* each doubles the back-off */
    FORGIVE_MS = 15 * 60 * 1000,

    PROBATION_FAILURES = 3,
    PROBATION_SILENCE_MS = 2000,
    PROBATION_REQUESTS = 20,
    PROBATION_MS = 60 * 1000,
};

static const struct mu_sm_state standing_rows[HAP_STANDINGS] = {
    [HAP_IN_SERVICE] = {"trusted", MU_SM_INITIAL, MU_SM_TO(HAP_FAILING)},
    [HAP_FAILING] = {"failing", 0, MU_SM_TO(HAP_ON_PROBATION)},
    [HAP_ON_PROBATION] = {"on probation", 0,
                          MU_SM_TO(HAP_IN_SERVICE) | MU_SM_TO(HAP_FAILING)},
};
static const struct mu_sm standings = {"outlier", standing_rows, HAP_STANDINGS};

void hap_sample_add(struct hap_sample *sum, const struct hap_sample *more)
{
    sum->good += more->good;
    sum->bad += more->bad;
    sum->slow += more->slow;
}

static uint64_t sample_size(const struct hap_sample *s)
{
    return s->good + s->bad;
}

static void drop_sample(struct hap_outlier *o)
{
    o->own = o->others = (struct hap_sample){0};
}

static void set_standing(struct hap_outlier *o, enum hap_standing next, uint64_t now_ms)
{
    o->standing = mu_sm_move(&standings, o->standing, next);
    o->since_ms = now_ms;
    drop_sample(o);
}

static void add_strike(struct hap_outlier *o, uint64_t now_ms)
{
    if (now_ms - o->ejected_ms >= FORGIVE_MS) {
        o->strikes = 0;
    }
    o->strikes += o->strikes < STRIKES_MAX;
    o->ejected_ms = now_ms;
    set_standing(o, HAP_FAILING, now_ms);
}

static bool fails_often(const struct hap_sample *s)
{
    return s->bad > 0 && s->bad * FAILED_ONE_IN >= sample_size(s);
}

/* The others may fail half as often, because a bad host can have several instances. */
static bool is_worse_than_others(const struct hap_outlier *o, uint64_t failures_min)
{
    return o->own.bad >= failures_min && o->others.good >= failures_min &&
           fails_often(&o->own) &&
           o->own.bad * sample_size(&o->others) >=
               2 * o->others.bad * sample_size(&o->own);
}

/* Pearson's test for a table of two by two. A broken URL hits the servers by chance, and
 * must not eject the unlucky one. */
static bool is_beyond_chance(const struct hap_outlier *o)
{
    double a = (double)o->own.bad, b = (double)o->own.good;
    double c = (double)o->others.bad, d = (double)o->others.good;
    double difference = a * d - b * c;
    return (a + b + c + d) * difference * difference >=
           CHI_SQUARED_MIN * (a + b) * (c + d) * (a + c) * (b + d);
}

static void read_trusted(struct hap_outlier *o, const struct hap_reading *r)
{
    /* With a cookie, all failures of one visitor hit one server, and its ejection ends
     * the sessions of the others. So it must serve nobody for some time. */
    if (r->is_sticky && o->own.good > 0) {
        drop_sample(o);
    }
    if (r->is_sticky && r->now_ms - o->since_ms < STICKY_SAMPLE_MS) {
        return;
    }
    if (is_worse_than_others(o, FAILURES_MIN) && is_beyond_chance(o)) {
        add_strike(o, r->now_ms);
    } else if (!fails_often(&o->own) || sample_size(&o->own) >= SAMPLE_REQUESTS) {
        drop_sample(o);
    }
}

/* If the rest of the pool serves nobody, the ejected server cannot make it worse. */
static void read_failing(struct hap_outlier *o, const struct hap_reading *r)
{
    if (r->others.good > 0) {
        drop_sample(o);
    } else if (o->others.bad >= FAILURES_MIN) {
        set_standing(o, HAP_ON_PROBATION, r->now_ms);
    }
}

/* Each request of a probation may be a visitor's error, so less evidence is enough. */
static void read_probation(struct hap_outlier *o, const struct hap_reading *r)
{
    bool hangs = o->own.good == 0 && r->waiting >= PROBATION_FAILURES &&
                 r->now_ms - o->since_ms >= PROBATION_SILENCE_MS &&
                 o->others.good >= 2 * o->others.slow + PROBATION_FAILURES;
    if (hangs || is_worse_than_others(o, PROBATION_FAILURES)) {
        add_strike(o, r->now_ms);
    } else if (o->own.good >= PROBATION_REQUESTS) {
        set_standing(o, HAP_IN_SERVICE, r->now_ms);
    }
}

void hap_outlier_read(struct hap_outlier *o, const struct hap_reading *r)
{
    if (o->standing == HAP_IN_SERVICE &&
        (o->own.bad == 0 || r->now_ms - o->since_ms >= SAMPLE_MS)) {
        o->since_ms = r->now_ms;
        drop_sample(o);
    }
    hap_sample_add(&o->own, &r->own);
    hap_sample_add(&o->others, &r->others);
    switch (o->standing) {
    case HAP_IN_SERVICE:
        read_trusted(o, r);
        break;
    case HAP_FAILING:
        read_failing(o, r);
        break;
    case HAP_ON_PROBATION:
        read_probation(o, r);
        break;
    case HAP_STANDINGS:
        break;
    }
}

void hap_outlier_tick(struct hap_outlier *o, uint64_t now_ms)
{
    uint64_t elapsed_ms = now_ms - o->since_ms;
    if (o->standing == HAP_FAILING && elapsed_ms >= (uint64_t)FIRST_BACK_OFF_MS
                                                        << (o->strikes - 1)) {
        set_standing(o, HAP_ON_PROBATION, now_ms);
    } else if (o->standing == HAP_ON_PROBATION && elapsed_ms >= PROBATION_MS) {
        set_standing(o, HAP_IN_SERVICE, now_ms);
    }
}
