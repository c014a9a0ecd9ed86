/* Fuzzes the bodies of requests about jobs. If a definition is accepted, it must be
 * written as JSON that is accepted as the same job. `muster diff` and clients that send
 * an answer back rely on this. */
#include <stdint.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "definitions/codec_request.h"
#include "definitions/jobs/codec_job.h"
#include "definitions/jobs/codec_schedule.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Return the job, or NULL if it is refused. */
static struct job *decode(const struct mrt_body *b, const char *group)
{
    struct mrt_problems problems = {0};
    struct job *job =
        mrt_request_job(b, &(struct mrt_job_source){.group = group}, &problems);
    if (mrt_problems_any(&problems)) {
        job_unref(mu_steal(&job));
    }
    mrt_problems_release(&problems);
    return job;
}

static void on_warning(void *arg, const struct mrt_warning *w)
{
    (void)arg;
    MU_ASSERT(w->member[0] == 'r' && w->why != NULL);
}

static void read_back(const struct job *job)
{
    struct mu_error err;
    struct mu_jw w;
    MU_AUTO_BUF(text, 1 << 20);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_job_write(&w, job, true);
    mu_jw_object_end(&w);
    mrt_job_warnings(job, on_warning, NULL);
    struct mrt_body *b = mrt_body_parse(mu_buf_str(&text), text.len, &err);
    MU_ASSERT(b != NULL);
    struct job *again = decode(b, NULL);
    MU_ASSERT(again != NULL);
    MU_ASSERT(job_same(job, again));
    job_unref(again);
    mrt_body_free(b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mu_error err;
    struct mrt_problems problems = {0};
    struct job_schedule schedule = {0};
    mu_auto_free char *run_id = NULL;
    struct mrt_body *b = mrt_body_parse((const char *)data, size, &err);
    if (b == NULL) {
        return 0;
    }
    struct job *job = decode(b, size % 2 == 0 ? "/shop" : NULL);
    if (job != NULL) {
        read_back(job);
    }
    job_unref(job);
    job_unref(
        mrt_request_start(b, &(struct mrt_job_source){.id = "once"}, &run_id, &problems));
    mrt_request_schedule(b, NULL, NULL, &schedule, &problems);
    job_schedule_release(&schedule);
    mrt_problems_release(&problems);
    mrt_body_free(b);
    return 0;
}
