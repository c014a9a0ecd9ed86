/* See machine.h. */
#include "machine.h"

#include <string.h>

#include "base/check.h"

enum {
    /* The gap between these shares of the target keeps an even load from flapping. */
    GROW_PERCENT = 105,
    SHRINK_PERCENT = 90,
    /* Hosts report their counts every 5 s, so a shorter span would be mostly noise. */
    RATE_SPAN_MIN_MS = 14000,
    /* An agent takes a sample every 15 s, and repeats the last one if that fails. */
    SAMPLE_AGE_MAX_MS = 40000,
    /* After a longer pause of this process, nobody knows what the load has been. */
    PAUSE_MAX_MS = 6 * ASC_ROUND_MS,
};

static uint32_t fewer(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static uint32_t more(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static void take_requests(struct asc_machine *m, const struct asc_reading *r)
{
    if (m->mark_count == ASC_MARKS) {
        m->mark_count--;
        memmove(m->marks, m->marks + 1, m->mark_count * sizeof(*m->marks));
    }
    m->marks[m->mark_count++] = (struct asc_mark){r->now_ms, r->requests};
    uint64_t span_ms = r->now_ms - m->marks[0].at_ms;
    /* Before the first request, silence may mean that clients bypass the proxies. */
    m->has_rate = span_ms >= RATE_SPAN_MIN_MS && r->requests > 0;
    m->rate_milli =
        m->has_rate ? (r->requests - m->marks[0].requests) * 1000000 / span_ms : 0;
}

static void take_reading(struct asc_machine *m, const struct asc_reading *r)
{
    bool has_paused = r->now_ms - m->last.now_ms > PAUSE_MAX_MS;
    if (has_paused || r->version_ms != m->last.version_ms) {
        m->state = ASC_BEGINNING;
        m->is_overloaded = m->has_lost_instance = false;
    } else if (r->running < m->last.running) {
        m->has_lost_instance = true;
    }
    /* A rate across a gap would be too low. */
    if (has_paused || (r->hears_all_proxies && !m->last.hears_all_proxies)) {
        m->mark_count = 0;
    }
    if (r->oldest_sample_ms != m->last.oldest_sample_ms) {
        m->sampled_ms = r->now_ms;
    }
    m->has_cpu = r->measured > 0 && r->now_ms - m->sampled_ms <= SAMPLE_AGE_MAX_MS;
    take_requests(m, r);
    m->last = *r;
}

static uint32_t carriers(uint64_t load, uint64_t target, uint64_t percent)
{
    if (target == 0) {
        return 0;
    }
    uint64_t count = (load * 100 + target * percent - 1) / (target * percent);
    return count < UINT32_MAX ? (uint32_t)count : UINT32_MAX;
}

/* How many instances carry the known load, each at this share of its targets? */
static uint32_t
needed(const struct asc_machine *m, const struct asc_policy *p, uint64_t percent)
{
    return more(carriers(m->has_cpu ? m->last.cpu_milli : 0, p->cpu_milli, percent),
                carriers(m->rate_milli, p->rate_milli, percent));
}

static void track_overload(struct asc_machine *m, const struct asc_policy *p)
{
    const struct asc_reading *r = &m->last;
    uint32_t need = needed(m, p, GROW_PERCENT);
    /* The CPU use of a crashed instance is unknown. Only survivors with spare capacity
     * show that the load has fallen. */
    bool may_hide_load = p->cpu_milli > 0 && r->measured < r->instances &&
                         (r->measured == 0 || need > r->measured);
    if (r->is_deploying || (need <= r->instances && !may_hide_load)) {
        m->is_overloaded = false;
    } else if (need > r->instances && !m->is_overloaded) {
        m->is_overloaded = true;
        m->overloaded_ms = r->now_ms;
    }
}

static enum asc_state judge_load(const struct asc_machine *m, const struct asc_policy *p)
{
    const struct asc_reading *r = &m->last;
    if (r->instances == 0) {
        return ASC_STOPPED;
    }
    if (r->is_deploying) {
        return ASC_DEPLOYING;
    }
    if (r->instances < p->min || r->instances > p->max) {
        return ASC_OUT_OF_RANGE;
    }
    if (needed(m, p, GROW_PERCENT) > r->instances) {
        if (r->instances == p->max) {
            return ASC_AT_MAX;
        }
        /* Wait for the instances of the last step. But if the load crashes instances,
         * that step may never complete. */
        return r->is_scaling && !m->has_lost_instance ? ASC_LACKS_INSTANCES : ASC_HIGH;
    }
    /* A broken app looks idle, and needs its instances when it recovers. */
    if (r->running == 0 || r->unwell > 0) {
        return ASC_LACKS_INSTANCES;
    }
    if (p->cpu_milli > 0 && (!m->has_cpu || r->measured < r->running)) {
        return ASC_LACKS_CPU;
    }
    if (p->rate_milli > 0 && r->hears_all_proxies && r->requests == 0) {
        return ASC_LACKS_FIRST_REQUEST;
    }
    if (p->rate_milli > 0 && (!r->hears_all_proxies || !m->has_rate)) {
        return ASC_LACKS_COUNTS;
    }
    uint32_t need = needed(m, p, SHRINK_PERCENT);
    /* Instances that are at their limit hide how much the missing ones would carry. */
    if (r->running < r->instances && need > r->running) {
        return ASC_LACKS_INSTANCES;
    }
    return more(need, p->min) < r->instances ? ASC_LOW : ASC_STEADY;
}

uint32_t
asc_step(struct asc_machine *m, const struct asc_policy *p, const struct asc_reading *r)
{
    MU_PRE(p->min >= 1 && p->min <= p->max && r->measured <= r->running);
    MU_PRE(r->now_ms >= m->last.now_ms && r->requests >= m->last.requests);
    take_reading(m, r);
    track_overload(m, p);
    enum asc_state state = judge_load(m, p);
    if (state != m->state) {
        m->state = state;
        m->since_ms = r->now_ms;
        m->peak = p->min;
    }
    m->peak = more(m->peak, needed(m, p, SHRINK_PERCENT));
    uint32_t n = r->instances;
    uint64_t lasted_ms = r->now_ms - m->since_ms;
    if (state == ASC_OUT_OF_RANGE) {
        return fewer(more(n, p->min), p->max);
    }
    if (state == ASC_HIGH && r->now_ms - m->overloaded_ms >= p->grow_after_ms) {
        return fewer(fewer(needed(m, p, 100), n + more(n, 4)), p->max);
    }
    if (state == ASC_LOW && lasted_ms >= p->shrink_after_ms) {
        MU_ASSERT(m->peak < n);
        return more(m->peak, n - more(n / 4, 1));
    }
    return n;
}
