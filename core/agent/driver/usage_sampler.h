/* Measures the CPU and memory of this host and of each running task every 15 seconds, and
 * keeps the last hour in memory.
 *
 * The requests to the containerizers are spread over the interval, and at most four
 * requests wait for an answer. So a thousand tasks cause no peak of load. A containerizer
 * that does not answer delays the other measurements by one interval at most. Use this
 * module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_USAGE_SAMPLER_H
#define MU_AGENT_DRIVER_USAGE_SAMPLER_H

#include <muster/kind/api.h>

#include "agent/driver/agent_containerizer.h"

struct usage_sampler;

struct usage_sampler_config {
    const struct mu_host *host;
    const struct agent_containerizer *containerizers; /* borrowed */
    size_t containerizer_count;
    /* Answers MU_Q_LOCAL_TASKS and MU_Q_LOCAL_AGENT, see <muster/kind/api.h>. */
    int (*query)(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    void *arg;
    uint64_t interval_ms; /* USAGE_INTERVAL_MS; shorter in tests */
};

struct usage_sampler *usage_sampler_create(const struct usage_sampler_config *cfg);
/* Begin to measure. The containerizers must have taken over their containers. */
void usage_sampler_start(struct usage_sampler *s);
void usage_sampler_stop(struct usage_sampler *s);
/* Call this after the containerizers and the host have stopped, because their answers may
 * arrive until then. s may be NULL. */
void usage_sampler_destroy(struct usage_sampler *s);
/* Answer MU_Q_LOCAL_USAGE. The row for the whole host is included only if task_id is
 * NULL. */
int usage_sampler_query(const struct usage_sampler *s,
                        const char *task_id,
                        mu_row_cb cb,
                        void *arg);

#endif
