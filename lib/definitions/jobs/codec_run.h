/* `run` of a job: what its tasks execute, and when they are repeated or ended. */
#ifndef MRT_CODEC_RUN_H
#define MRT_CODEC_RUN_H

#include "definitions/codec_warnings.h"
#include "jobs/job.h"

struct json_t;
struct mrt_at;

/* `at` is the place of the object `run`. `task` is a new app, which becomes job->task.
 * `like` is relative to `group`, which may be NULL. */
void mrt_run_decode(const struct mrt_at *at,
                    const struct json_t *run,
                    const char *group,
                    struct job *job,
                    struct mu_app *task);
/* Write the members into the JSON object that is open in w. */
void mrt_run_write(struct mu_jw *w, const struct job *job);
void mrt_run_warnings(const struct job *job, mrt_warning_cb cb, void *arg);

#endif
