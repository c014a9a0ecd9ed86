/* Measures the disk usage of an agent's persistent volumes, as `du` does.
 *
 * A scan can take minutes, so it has its own worker, and reports carry the result of the
 * last complete scan. Loop thread only. */
#ifndef SUP_VOLUME_GAUGE_H
#define SUP_VOLUME_GAUGE_H

#include <stdatomic.h>

#include <muster/kind/api.h>

#include "kit/jobs.h"
#include "report.h"

/* A zeroed gauge is ready. */
struct sup_volume_gauge {
    const struct mu_host *host;
    struct sup_volumes latest;
    uint64_t due_ms;
    bool is_busy;
    atomic_bool is_stopping;
    /* These belong to the worker while is_busy. */
    uint64_t file_count;
    struct mu_strings roots;
    struct sup_volumes next;
};

/* Copy the latest result to `out`, and begin another scan if one is due. */
void sup_volume_gauge_poll(struct sup_volume_gauge *g,
                           const struct mu_core *core,
                           struct plug_jobs *jobs,
                           struct sup_volumes *out);

#endif
