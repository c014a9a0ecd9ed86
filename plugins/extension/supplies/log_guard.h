/* Cuts the largest logs of an agent's tasks while the disk of the sandboxes is low.
 *
 * The agent frees space in this order: sandboxes of ended tasks and unused images below
 * 10% of free space, then logs, and last retained volumes (containers/output_limit.h has
 * the levels). The guard frees only what its level lacks, so the disk stays low enough
 * for the cheaper things to go. It needs no leader and no free space, and keeps no state.
 * Loop thread only, unless a function says otherwise. */
#ifndef SUP_LOG_GUARD_H
#define SUP_LOG_GUARD_H

#include <sys/types.h>

#include <muster/kind/api.h>

#include "kit/jobs.h"

/* The owner sets `core` and `jobs` in a zeroed struct. */
struct sup_log_guard {
    const struct mu_core *core;
    struct plug_jobs *jobs;
    struct mu_timer *timer;
    bool is_stopping, has_warned;
    /* These belong to the worker during a job. */
    char *dir;
    struct mu_pairs sandboxes;
    uint64_t shortage_bytes, freed_bytes;
};

/* Does nothing in a process without an agent. */
void sup_log_guard_start(struct sup_log_guard *g);
void sup_log_guard_stop(struct sup_log_guard *g);
void sup_log_guard_release(struct sup_log_guard *g);

/* Add the sandbox (the key) and the id (the value) of each task that the agent knows. */
void sup_logs_list(const struct mu_core *core, struct mu_pairs *out_sandboxes);
/* Open the stream of a task for writing, or return a negative value. On a worker. */
int sup_log_open(const char *sandbox, const char *task_id, const char *stream);
/* Return the disk space of a sandbox's logs on this device. Call it on a worker. */
uint64_t sup_logs_measure(const char *sandbox, dev_t device);
/* Return the greatest size that logs of these sizes may keep, so that shortage_bytes
 * become free. Each log may keep its newest lines in any case. Pure. */
uint64_t sup_logs_ceiling(const uint64_t *sizes, size_t count, uint64_t shortage_bytes);

#endif
