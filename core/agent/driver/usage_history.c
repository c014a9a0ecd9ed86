/* See usage_history.h. */
#include "agent/driver/usage_history.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

#define FIRST_CAPACITY 8u

void usage_history_begin(struct usage_history *h, int64_t mono_ms)
{
    h->read_ms = mono_ms;
    h->has_reading = true; /* the start counts as a reading of 0 CPU time */
}

/* Make space for one more sample. The array grows gradually, because most tasks of a busy
 * agent are young and have few samples. */
static void make_room(struct usage_history *h)
{
    if (h->count == USAGE_SAMPLES_MAX) {
        /* Readers need one array with the oldest sample first. Moving 6 kB every 15 s
         * costs less than copying a ring buffer for each reader. */
        h->count--;
        memmove(h->samples, h->samples + 1, h->count * sizeof(*h->samples));
    } else if (h->count == h->cap) {
        size_t cap = h->cap == 0 ? FIRST_CAPACITY : 2 * h->cap;
        h->cap = cap < USAGE_SAMPLES_MAX ? cap : USAGE_SAMPLES_MAX;
        h->samples = mu_xrealloc(h->samples, h->cap * sizeof(*h->samples));
    }
}

static uint32_t busy_milli(uint64_t from_us, uint64_t to_us, int64_t elapsed_ms)
{
    /* Some containerizers add up the CPU time of the living processes. That sum shrinks
     * when a process ends. */
    uint64_t used_us = to_us > from_us ? to_us - from_us : 0;
    /* Microseconds per millisecond are thousandths of a core. */
    uint64_t milli = used_us / (uint64_t)(elapsed_ms > 0 ? elapsed_ms : 1);
    return milli < UINT32_MAX ? (uint32_t)milli : UINT32_MAX;
}

void usage_history_add(struct usage_history *h,
                       const struct mu_now *now,
                       const struct mu_container_usage *usage)
{
    int64_t now_ms = (int64_t)now->mono_ms;
    const struct mu_usage_sample sample = {
        .wall_ms = now->wall_ms,
        .mem_bytes = usage->mem_rss_bytes,
        .cpu_milli =
            busy_milli(h->latest.cpu_user_us + h->latest.cpu_system_us,
                       usage->cpu_user_us + usage->cpu_system_us, now_ms - h->read_ms),
        .processes = usage->processes,
    };
    /* A reading has the total CPU time since the start. The load is the difference of two
     * readings, so a sample needs an earlier reading. */
    if (h->has_reading) {
        make_room(h);
        h->samples[h->count++] = sample;
    }
    h->latest = *usage;
    h->read_ms = now_ms;
    h->has_reading = true;
}

void usage_history_release(struct usage_history *h)
{
    free(h->samples);
    *h = (struct usage_history){0};
}
