/* The interface "active_runs" of the job scheduler. A run keeps the definition with which
 * it began, also for its retries. So it may need an image that its job does not name any
 * more. Loop thread only. */
#ifndef PLUG_ACTIVE_RUNS_H
#define PLUG_ACTIVE_RUNS_H

#include <muster/app.h>

#define PLUG_RUNS_INTERFACE "active_runs"

/* `path` is that of the job. `task` may be NULL. */
typedef void (*plug_run_cb)(void *arg, const char *path, const struct mu_app *task);

struct plug_runs_calls {
    uint32_t struct_size;
    /* Call cb for each definition that an active run holds. Errors: as in jobs.h. */
    int (*each)(void *instance, plug_run_cb cb, void *arg);
};

#endif
