/* Measures the CPU and memory of this host and of each running task every 15 seconds, and
 * keeps the last hour in memory.
 *
 * The requests to the containerizers are spread over the interval, and at most four
 * requests wait for an answer. So a thousand tasks cause no peak of load. A containerizer
 * that does not answer delays the other measurements by one interval at most. Use this
 * module only on the event loop's thread. */
#ifndef USAGE_SAMPLER_H
#define USAGE_SAMPLER_H

#include <muster/locked/agent_parts.h>

#include "domain/now.h"

struct usage_sampler;

/* interval_ms is USAGE_INTERVAL_MS, or shorter in tests. */
struct usage_sampler *usage_sampler_create(const struct mu_host *host,
                                           uint64_t interval_ms);
/* Stop, and call cb from the loop. */
void usage_sampler_close(void *sampler, mu_cb cb, void *arg);
/* Call this after the containerizers and the host have stopped, because their answers may
 * arrive until then. */
void usage_sampler_destroy(void *sampler);

/* The functions of struct mu_usage_sampler. */
void usage_sampler_attach(void *sampler, const struct mu_agent_services *agent);
void usage_sampler_start(void *sampler);
void usage_sampler_stop(void *sampler);
void usage_sampler_on_want(void *sampler, uint64_t link, uint64_t for_ms);
bool usage_sampler_measure(void *sampler, mu_cb cb, void *arg);
int usage_sampler_query(void *sampler, const char *task_id, mu_row_cb cb, void *arg);

/* ---- the whole host ---- */

/* Reads how much CPU time and memory the whole host uses, from /proc. */

/* Read /proc/stat and /proc/meminfo. The kernel computes these files, which takes up to a
 * few milliseconds on a large host, so call this on a worker thread. */
MU_NODISCARD int usage_host_read(struct mu_container_usage *out);

/* Parse the contents of /proc/stat and /proc/meminfo. Both functions return -EINVAL if a
 * value is missing. */
MU_NODISCARD int usage_host_parse_cpu(const char *stat, struct mu_container_usage *out);
MU_NODISCARD int usage_host_parse_mem(const char *meminfo,
                                      struct mu_container_usage *out);

/* ---- histories ---- */

/* The usage of one task, or of the whole host, in the last hour.
 *
 * Containerizers count CPU time from the start of a container. This module turns two
 * readings into the number of cores that were busy between the readings. The caller
 * passes in the time. */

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
