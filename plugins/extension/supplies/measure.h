/* Makes the report of this process, when the leader asks for it.
 *
 * A disk can hang, so a worker measures, and only one at a time. Loop thread only. */
#ifndef SUP_MEASURE_H
#define SUP_MEASURE_H

#include <muster/kind/api.h>

#include "kit/jobs.h"
#include "memory_gauge.h"
#include "report.h"
#include "tls/tls_ends.h"
#include "volume_gauge.h"

struct sup_meter {
    /* The owner sets these members of a zeroed struct. */
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    struct plug_jobs *jobs;
    struct mu_strings dirs; /* --supplies_dirs */
    mu_cb measured_cb;      /* `latest` is new */
    void *arg;

    struct sup_report latest;
    struct tls_span zookeeper;
    struct sup_volume_gauge volumes;
    bool is_busy;
    uint64_t began_ms;
    /* These belong to the worker while is_busy. */
    struct mu_pairs places, sandboxes;
    struct sup_report next;
    struct sup_memory_gauge memory;
};

void sup_meter_start(struct sup_meter *m);
/* Begin a measurement, unless one is under way. If that one hangs, measured_cb runs
 * inside this call, and the report says so. */
void sup_meter_measure(struct sup_meter *m);
void sup_meter_release(struct sup_meter *m);

#endif
