/* What the job scheduler asks the extension `projects` about a scheduled run. A release
 * stores its jobs and secrets before its apps have passed, so the stored ones may be
 * untested. See "Scheduled runs" in plugins/extension/projects/releases/README.md.
 *
 * The interface is no part of the stable ABI. Its functions run inside a step of the job
 * scheduler, so they never call that scheduler. Loop thread only. */
#ifndef MU_JOBS_LAST_GOOD_H
#define MU_JOBS_LAST_GOOD_H

#include "jobs/job.h"

enum job_good {
    JOB_GOOD_IS_STORED, /* no unfinished release stands in the way */
    JOB_GOOD_IS_EARLIER,
    JOB_GOOD_IS_NONE,   /* an unfinished release has added or enabled the schedule */
    JOB_GOOD_IS_UNKNOWN /* the leader has not loaded the releases */
};

#define JOB_LAST_GOOD_INTERFACE "last_good_jobs"
struct job_last_good_calls {
    uint32_t struct_size;
    /* With JOB_GOOD_IS_EARLIER, this lends the definition until the next event. */
    enum job_good (*job)(void *instance,
                         const struct job *stored,
                         const struct job **out_earlier);
    /* The same for the `current` version of a secret. like_ms is the last_config_ms of
     * the app that the run is like, or 0. */
    enum job_good (*secret)(void *instance,
                            const char *name,
                            const char *current,
                            const struct job *job,
                            int64_t like_ms,
                            const char **out_earlier);
    /* Lend the digest that any run of the job gets, or NULL if it keeps its own. *digest
     * begins as that of the same image in `release`, the app that waits for the run, or
     * as NULL. The result is JOB_GOOD_IS_STORED or JOB_GOOD_IS_UNKNOWN. */
    enum job_good (*digest)(void *instance,
                            const struct job *job,
                            const struct mu_app *release,
                            const char **digest);
};

#endif
