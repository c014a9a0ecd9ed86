/* See outage.h. */
#include "outage.h"

#include "services/traffic/evidence.h"

enum {
    BASELINE_BAD_PERCENT = 20,
    /* The time in which a stored baseline is assumed to have had its requests. */
    BASELINE_SPAN_MS = 240000,
    REPORT_MS = 5000,
    /* A streak survives a few good responses, so chance does not end the watch. */
    STREAK_PERCENT = 80,
    OUTAGE_PERCENT = 90,
    /* Many servers open their port first, and answer with errors until they have started.
     * The scheduler prolongs a watch by 30 seconds at most. */
    OUTAGE_MS = 15000,
    /* If the service in front has changed too, its own verdict comes first. */
    INDIRECT_OUTAGE_MS = 20000
};

void jdg_baseline_append(struct jdg_baseline *b, const struct jdg_baseline *later)
{
    if (later->counts.requests == 0) {
        return;
    }
    bool was_never_good =
        later->latest_bad > 0 && later->latest_bad == later->counts.faults[JDG_BAD];
    b->latest_bad = later->latest_bad + (was_never_good ? b->latest_bad : 0);
    b->first_ms = b->counts.requests == 0 ? later->first_ms : b->first_ms;
    b->last_ms = later->last_ms;
    b->is_doubtful = b->is_doubtful || later->is_doubtful;
    jdg_counts_add(&b->counts, &later->counts);
}

void jdg_baseline_add(struct jdg_baseline *b, const struct jdg_counts *c, uint64_t now_ms)
{
    uint64_t bad = c->faults[JDG_BAD];
    const struct jdg_baseline report = {.counts = *c,
                                        .latest_bad = 2 * bad > c->requests ? bad : 0,
                                        .first_ms = now_ms,
                                        .last_ms = now_ms};
    jdg_baseline_append(b, &report);
}

struct jdg_baseline jdg_baseline_restore(const struct mu_evidence *e)
{
    return (struct jdg_baseline){.counts = {e->old_requests, {e->old_bad, e->old_slow}},
                                 .is_doubtful =
                                     plug_baseline_of(e) == PLUG_BASELINE_DOUBTFUL};
}

bool jdg_baseline_is_good(const struct jdg_baseline *b)
{
    return b->counts.requests >= PLUG_BASELINE_REQUESTS && !b->is_doubtful &&
           b->latest_bad < PLUG_BASELINE_FAILURES &&
           b->counts.faults[JDG_BAD] * 100 <= b->counts.requests * BASELINE_BAD_PERCENT;
}

void jdg_streak_add(struct jdg_streak *s,
                    uint64_t requests,
                    uint64_t errors,
                    uint64_t now_ms)
{
    s->first_ms = s->requests == 0 ? now_ms : s->first_ms;
    s->last_ms = now_ms;
    s->requests += requests;
    s->errors += errors;
    s->still_fails = 2 * errors > requests;
    s->is_open = true;
    if (s->errors * 100 < s->requests * STREAK_PERCENT) {
        *s = (struct jdg_streak){0};
    }
}

void jdg_streak_excuse(struct jdg_streak *s)
{
    *s = (struct jdg_streak){.is_open = s->is_open};
}

/* A scanner that hammers one broken URL raises the share of errors too. But the other
 * visitors then get good responses at about their usual rate. */
static bool serves_as_before(const struct jdg_baseline *b, const struct jdg_streak *s)
{
    uint64_t span_ms =
        b->first_ms != 0 ? b->last_ms - b->first_ms + REPORT_MS : BASELINE_SPAN_MS;
    double usual =
        (double)(b->counts.requests - b->counts.faults[JDG_BAD]) / (double)span_ms;
    double good = (double)(s->requests - s->errors);
    return 2 * good >= usual * (double)(s->last_ms - s->first_ms);
}

enum jdg_outage jdg_outage_judge(const struct jdg_outage_facts *f)
{
    const struct jdg_streak *s = &f->streak;
    if (!s->is_open || !jdg_baseline_is_good(&f->baseline) ||
        f->needs == JDG_NEEDS_DOWN) {
        return JDG_NO_OUTAGE;
    }
    uint64_t least_ms = f->is_indirect ? INDIRECT_OUTAGE_MS : OUTAGE_MS;
    if (f->needs == JDG_NEEDS_STARTING || s->requests < f->min_requests ||
        s->last_ms - s->first_ms < least_ms) {
        return JDG_OUTAGE_SUSPECTED;
    }
    if (s->errors * 100 < s->requests * OUTAGE_PERCENT ||
        serves_as_before(&f->baseline, s)) {
        return JDG_NO_OUTAGE;
    }
    /* A service that has just recovered still has a high share of errors. */
    return s->still_fails ? JDG_OUTAGE_PROVED : JDG_OUTAGE_SUSPECTED;
}
