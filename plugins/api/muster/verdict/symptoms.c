/* See symptoms.h. */
#include "verdict/symptoms.h"

#include <inttypes.h>

enum {
    MINUTE_MS = 60 * 1000,
    CRASH_PERIOD_MS = MST_CRASHES_MS / MST_PERIODS,
    REQUEST_PERIOD_MS = 5 * MINUTE_MS / MST_PERIODS,
    TOGETHER_MS = 2000,
    TWO_REPORTS_MS = 10 * 1000,
};

const char *const mst_symptom_names[MST_SYMPTOMS] = {"out of memory", "crashing",
                                                     "failing requests"};

static void window_add(struct mst_window *w, int64_t period_ms, int64_t at_ms, uint64_t n)
{
    int64_t ahead = at_ms / period_ms - w->last_ms / period_ms;
    if (n == 0) {
        return;
    }
    if (ahead <= -MST_PERIODS) { /* the clock was set back */
        *w = (struct mst_window){0};
        ahead = 0;
    }
    for (int64_t i = MST_PERIODS - 1; ahead > 0 && i >= 0; i--) {
        w->counts[i] = i >= ahead ? w->counts[i - ahead] : 0;
    }
    w->last_ms = at_ms > w->last_ms ? at_ms : w->last_ms;
    uint32_t *count = &w->counts[ahead < 0 ? -ahead : 0];
    *count = n < UINT32_MAX - *count ? *count + (uint32_t)n : UINT32_MAX;
}

static uint64_t
window_sum(const struct mst_window *w, int64_t period_ms, int64_t now_ms, int periods)
{
    int64_t age = imaxabs(now_ms / period_ms - w->last_ms / period_ms);
    uint64_t sum = 0;
    for (int64_t i = 0; i + age < periods; i++) {
        sum += w->counts[i];
    }
    return sum;
}

void mst_tally_crash(struct mst_tally *t, int64_t at_ms, bool lacked_memory)
{
    int64_t gap_ms = imaxabs(at_ms - t->crashes.last_ms), faded_ms = t->gap_ms * 3 / 4;
    /* Instances that crash together say nothing about the time until the next crash. */
    if (gap_ms > TOGETHER_MS) {
        t->gap_ms = gap_ms > MST_CRASHES_MS ? 0 : gap_ms > faded_ms ? gap_ms : faded_ms;
    }
    window_add(&t->crashes, CRASH_PERIOD_MS, at_ms, 1);
    window_add(&t->kills, CRASH_PERIOD_MS, at_ms, lacked_memory);
}

void mst_tally_requests(struct mst_tally *t, int64_t at_ms, uint64_t all, uint64_t bad)
{
    mst_samples_add(&t->latest, at_ms, all, bad);
    window_add(&t->good, REQUEST_PERIOD_MS, at_ms, all > bad ? all - bad : 0);
    window_add(&t->bad, REQUEST_PERIOD_MS, at_ms, bad);
}

static const struct mst_samples *samples_of(const struct mst_tally *t)
{
    return t != NULL ? &t->latest : NULL;
}

struct mst_error_rate mst_outage_of_tallies(const struct mst_tally *oldest,
                                            const struct mst_tally *newest,
                                            const struct mst_tally *refused,
                                            bool lacks_server,
                                            int64_t now_ms)
{
    struct mst_traffic traffic = {{samples_of(oldest), samples_of(refused)},
                                  lacks_server};
    struct mst_error_rate rate = mst_outage_rate(&traffic, now_ms);
    /* If only the new instances fail, the release fails, which has its own alert. */
    if (rate.bad == 0 || newest == oldest) {
        return rate;
    }
    traffic.parts[2] = samples_of(newest);
    return mst_outage_rate(&traffic, now_ms);
}

/* Have so many requests succeeded that, at the earlier rate, three would have failed? */
static bool has_recovered(const struct mst_traffic *traffic, uint64_t all, uint64_t bad)
{
    struct mst_error_rate latest = mst_latest_rate(traffic, 3 * all / bad);
    return latest.bad * 100 < latest.all;
}

struct mst_symptoms mst_symptoms_of(const struct mst_tally *t,
                                    const struct mst_tally *refused,
                                    uint32_t instances,
                                    int64_t now_ms)
{
    static const struct mst_tally none;
    struct mst_symptoms s = {0};
    t = t != NULL ? t : &none;
    uint64_t kills = window_sum(&t->kills, CRASH_PERIOD_MS, now_ms, MST_PERIODS);
    if (kills * 20 >= instances && now_ms - t->kills.last_ms < 10 * MINUTE_MS) {
        s.counts[MST_OUT_OF_MEMORY] = kills;
    }
    /* An app that crashed until its database was up must not stay red for long. */
    uint64_t crashes = window_sum(&t->crashes, CRASH_PERIOD_MS, now_ms, MST_PERIODS);
    int64_t calm_ms = now_ms - t->crashes.last_ms;
    if (crashes >= 3 && crashes * 10 >= instances &&
        (calm_ms < MINUTE_MS || calm_ms < 3 * t->gap_ms)) {
        s.counts[MST_CRASHING] = crashes;
    }
    if (refused == NULL || t->good.last_ms > refused->bad.last_ms + TWO_REPORTS_MS) {
        refused = &none;
    }
    /* A good last minute also ends the symptom, because a quiet app has few requests. */
    const int periods[] = {MST_PERIODS, 3};
    uint64_t bad[2], all[2];
    for (size_t i = 0; i < 2; i++) {
        bad[i] = window_sum(&t->bad, REQUEST_PERIOD_MS, now_ms, periods[i]) +
                 window_sum(&refused->bad, REQUEST_PERIOD_MS, now_ms, periods[i]);
        all[i] = bad[i] + window_sum(&t->good, REQUEST_PERIOD_MS, now_ms, periods[i]);
    }
    const struct mst_traffic traffic = {.parts = {&t->latest, &refused->latest}};
    if (bad[0] >= 10 && bad[0] * 20 >= all[0] && bad[1] * 100 >= all[1] &&
        !has_recovered(&traffic, all[0], bad[0])) {
        s.counts[MST_FAILING_REQUESTS] = bad[0];
        s.requests = all[0];
    }
    return s;
}

const char *mst_symptom(const struct mst_symptoms *s)
{
    for (size_t i = 0; i < MST_SYMPTOMS; i++) {
        if (s->counts[i] > 0) {
            return mst_symptom_names[i];
        }
    }
    return s->outage.bad > 0 ? mst_symptom_names[MST_FAILING_REQUESTS] : NULL;
}

void mst_put_error_rate(const struct mst_symptoms *s, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "%" PRIu64 " of %" PRIu64 " %s failed in %" PRId64 " s",
                        s->outage.bad, s->outage.all,
                        s->is_tcp ? "connections" : "requests",
                        s->outage.window_ms / 1000);
}

void mst_put_symptoms(const struct mst_symptoms *s, struct mu_buf *out)
{
    uint64_t kills = s->counts[MST_OUT_OF_MEMORY];
    if (kills > 0) {
        (void)mu_buf_printf(out, "%s%" PRIu64 " %s for lack of memory in the last 30 min",
                            out->len > 0 ? "; " : "", kills,
                            kills == 1 ? "kill" : "kills");
    }
    if (s->counts[MST_CRASHING] > kills) {
        (void)mu_buf_printf(out, "%s%" PRIu64 " crashes in the last 30 min",
                            out->len > 0 ? "; " : "", s->counts[MST_CRASHING]);
    }
    if (s->counts[MST_FAILING_REQUESTS] > 0) {
        (void)mu_buf_printf(
            out, "%s%" PRIu64 " of %" PRIu64 " requests failed in the last 5 min",
            out->len > 0 ? "; " : "", s->counts[MST_FAILING_REQUESTS], s->requests);
    } else if (s->outage.bad > 0) {
        (void)mu_buf_puts(out, out->len > 0 ? "; " : "");
        mst_put_error_rate(s, out);
    }
}
