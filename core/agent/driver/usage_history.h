/* The usage of one task, or of the whole host, in the last hour.
 *
 * Containerizers count CPU time from the start of a container. This module turns two
 * readings into the number of cores that were busy between the readings. The caller
 * passes in the time. */
#ifndef MU_AGENT_DRIVER_USAGE_HISTORY_H
#define MU_AGENT_DRIVER_USAGE_HISTORY_H

#include <muster/kind/api.h>

#include "domain/now.h"

#define USAGE_INTERVAL_MS 15000u
#define USAGE_SAMPLES_MAX (3600u * 1000 / USAGE_INTERVAL_MS)

/* A zeroed struct is an empty history. */
struct usage_history {
    struct mu_usage_sample *samples; /* oldest first */
    size_t count, cap;
    struct mu_container_usage latest; /* the last reading */
    int64_t read_ms;                  /* its monotonic time */
    bool has_reading;
};

/* Record that the container started at the monotonic time mono_ms. Without this call, the
 * first reading gives no sample, because the period that it covers is unknown. */
void usage_history_begin(struct usage_history *h, int64_t mono_ms);
/* Add a reading. If the history is full, the oldest sample is dropped. */
void usage_history_add(struct usage_history *h,
                       const struct mu_now *now,
                       const struct mu_container_usage *usage);
void usage_history_release(struct usage_history *h);

#endif
