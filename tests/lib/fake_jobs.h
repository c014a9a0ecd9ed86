/* A job scheduler for the tests of the app scheduler's `release.before`. It keeps runs,
 * but launches nothing: the test moves each run on.
 *
 * Every job exists, except "missing". A job whose id begins with "each" runs like each
 * app that names it. */
#ifndef TEST_FAKE_JOBS_H
#define TEST_FAKE_JOBS_H

#include "base/vec.h"
#include "jobs/calls.h"

struct fake_run {
    char job_id[64], id[JOB_RUN_ID_LEN + 1];
    uint32_t state; /* enum job_run_state */
    bool is_stopped, is_trimmed;
    const struct mu_app *release;
    char deployment[40]; /* for the test */
};
struct fake_jobs {
    MU_VEC(struct fake_run) runs; /* oldest first */
    bool is_loading, uses_homes;
    const struct mu_app *task; /* of every job; owned. NULL: an empty one */
};

extern const struct job_calls fake_job_calls; /* only the views */
/* Carry out START or STOP. Returns the run if it is new. */
struct fake_run *fake_jobs_submit(struct fake_jobs *f, const struct job_command *cmd);
void fake_jobs_release(struct fake_jobs *f);

#endif
