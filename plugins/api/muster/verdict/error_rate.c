/* See error_rate.h. */
#include "verdict/error_rate.h"

#include <inttypes.h>
#include <string.h>

#include "kit/alloc.h"

enum {
    REPORT_MS = 5000, /* between two reports of a host */
    JITTER_MS = 500,
    LATE_REPORT_MS = 6500,
    HELD_MS = 10000, /* a request waits this long for an instance before it fails */
    WINDOW_MAX_MS = 2 * 60 * 1000,
    /* Pages without a database often are half of the traffic, or more. */
    OUTAGE_PERCENT = 25,
    FAILURES_MIN = 10,
    LATEST_REQUESTS = 5,
};

static uint32_t saturated_sum(uint32_t count, uint64_t more)
{
    return more < UINT32_MAX - count ? count + (uint32_t)more : UINT32_MAX;
}

void mst_samples_add(struct mst_samples *s, int64_t at_ms, uint64_t all, uint64_t bad)
{
    if (all == 0) {
        return;
    }
    if (at_ms < s->v[0].at_ms) { /* the clock was set back */
        *s = (struct mst_samples){0};
    }
    if (at_ms / 1000 != s->v[0].at_ms / 1000) {
        memmove(s->v + 1, s->v, sizeof(s->v) - sizeof(s->v[0]));
        s->v[0] = (struct mst_sample){0};
    }
    s->v[0] = (struct mst_sample){at_ms, saturated_sum(s->v[0].all, all),
                                  saturated_sum(s->v[0].bad, bad)};
}

/* Return the time of the last report with at least so many failures, or 0. */
static int64_t last_report_ms(const struct mst_traffic *t, uint32_t failures)
{
    int64_t last_ms = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(t->parts); i++) {
        for (size_t k = 0; t->parts[i] != NULL && k < MST_SAMPLES; k++) {
            const struct mst_sample *s = &t->parts[i]->v[k];
            if (s->bad >= failures && s->at_ms > last_ms) {
                last_ms = s->at_ms;
            }
        }
    }
    return last_ms;
}

static struct mst_error_rate
rate_in_window(const struct mst_traffic *t, int64_t end_ms, int64_t window_ms)
{
    struct mst_error_rate rate = {.window_ms = window_ms};
    for (size_t i = 0; i < PLUG_COUNT_OF(t->parts); i++) {
        for (size_t k = 0; t->parts[i] != NULL && k < MST_SAMPLES; k++) {
            const struct mst_sample *s = &t->parts[i]->v[k];
            if (end_ms - s->at_ms >= window_ms - JITTER_MS) {
                break;
            }
            rate.all += s->all;
            rate.bad += s->bad;
        }
    }
    return rate;
}

static struct mst_error_rate
shortest_window(const struct mst_traffic *t, uint64_t requests, uint64_t failures)
{
    int64_t end_ms = last_report_ms(t, 0);
    for (int64_t ms = REPORT_MS; ms <= WINDOW_MAX_MS; ms += REPORT_MS) {
        struct mst_error_rate rate = rate_in_window(t, end_ms, ms);
        if (rate.all >= requests && rate.bad >= failures) {
            return rate;
        }
    }
    return (struct mst_error_rate){0};
}

struct mst_error_rate mst_latest_rate(const struct mst_traffic *t, uint64_t least)
{
    return shortest_window(t, least, 0);
}

static bool is_high_rate(struct mst_error_rate rate)
{
    return rate.bad > 0 && rate.bad * 100 >= rate.all * OUTAGE_PERCENT;
}

struct mst_error_rate mst_outage_rate(const struct mst_traffic *t, int64_t now_ms)
{
    const struct mst_error_rate none = {0};
    int64_t calm_ms = imaxabs(now_ms - last_report_ms(t, 1));
    if (calm_ms > WINDOW_MAX_MS || !is_high_rate(mst_latest_rate(t, LATEST_REQUESTS))) {
        return none;
    }
    struct mst_error_rate rate = shortest_window(t, 0, FAILURES_MIN);
    /* One burst must end before it becomes an alert. The outage of a quiet site must
     * survive the pauses between its visitors. */
    int64_t pause_ms = LATE_REPORT_MS + (t->lacks_server ? HELD_MS : 0);
    bool goes_on = calm_ms < pause_ms || calm_ms < rate.window_ms / 4;
    return goes_on && is_high_rate(rate) ? rate : none;
}
