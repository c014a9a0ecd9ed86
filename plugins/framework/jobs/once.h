/* run_once() and cancel_once() of <muster/jobs.h>, on top of jobs/calls.h.
 * Loop thread only. */
#ifndef MU_JOBS_ONCE_H
#define MU_JOBS_ONCE_H

#include <muster/host.h>
#include <muster/jobs.h>

#include "jobs/calls.h"

struct once_scheduler {
    const struct mu_host *host;
    const struct job_calls *calls;
    void *instance;
};

int once_begin(struct once_scheduler s,
               const struct mu_once_order *order,
               struct mu_once **out,
               struct mu_error *err);
void once_cancel(struct mu_once *o);

#endif
