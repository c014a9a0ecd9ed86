/* Limits the logs of tasks, and records the times of their lines, for containerizers
 * without MU_CONTAINERIZER_KEEPS_LOGS.
 *
 * The keeper looks at the files once a second, so a time can be that much too late, and a
 * file can exceed its limit for that long. Its only state is in the files of times
 * (containers/output_times.h). Loop thread only. */
#ifndef SUP_LOG_KEEPER_H
#define SUP_LOG_KEEPER_H

#include <muster/kind/api.h>

#include "kit/jobs.h"

struct sup_kept_log;

/* The owner sets the first three members of a zeroed struct. */
struct sup_log_keeper {
    const struct mu_core *core;
    struct plug_jobs *jobs;
    uint64_t max_bytes; /* --max_sandbox_log_size */
    struct mu_timer *timer;
    bool is_stopping;
    /* These belong to the worker during a job. */
    struct sup_kept_log *logs;
    size_t count, cap;
    int64_t wall_ms;
};

/* Does nothing if all containerizers of the process keep their own logs. */
void sup_log_keeper_start(struct sup_log_keeper *k);
void sup_log_keeper_stop(struct sup_log_keeper *k);

#endif
