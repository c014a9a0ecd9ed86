/* See records.h. */
#include "machine/records.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/alloc.h"

void jobs_attempt_release(struct jobs_attempt *a)
{
    free(a->task_id);
    free(a->agent_id);
    free(a->host);
    free(a->message);
    *a = (struct jobs_attempt){0};
}

void jobs_run_record_copy(struct jobs_run_record *dst, const struct jobs_run_record *src)
{
    *dst = *src;
    dst->reason = mu_xstrdup(src->reason);
    dst->quota = mu_xstrdup(src->quota);
    dst->tasks = src->task_count > 0
                     ? mu_xmemdup(src->tasks, src->task_count * sizeof(*src->tasks))
                     : NULL;
    for (size_t i = 0; i < src->task_count; i++) {
        struct jobs_attempt *a = &dst->tasks[i];
        a->task_id = mu_xstrdup(a->task_id);
        a->agent_id = mu_xstrdup(a->agent_id);
        a->host = mu_xstrdup(a->host);
        a->message = mu_xstrdup(a->message);
    }
}

void jobs_run_record_release(struct jobs_run_record *r)
{
    for (size_t i = 0; i < r->task_count; i++) {
        jobs_attempt_release(&r->tasks[i]);
    }
    free(r->tasks);
    free(r->reason);
    free(r->quota);
    *r = (struct jobs_run_record){0};
}

void jobs_record_key(const struct jobs_record *r, char out[JOBS_KEY_MAX])
{
    /* Valid ids always fit. */
    const char *folder = "runs";
    switch ((enum jobs_record_kind)r->kind) {
    case JOBS_REC_FRAMEWORK:
        (void)snprintf(out, JOBS_KEY_MAX, "framework");
        return;
    case JOBS_REC_JOB:
        (void)snprintf(out, JOBS_KEY_MAX, "jobs/%s/%" PRId64, r->job_id, r->version_ms);
        return;
    case JOBS_REC_STATE:
        (void)snprintf(out, JOBS_KEY_MAX, "states/%s", r->job_id);
        return;
    case JOBS_REC_RUN:
        break;
    case JOBS_REC_RELEASE:
        folder = "releases";
        break;
    case JOBS_REC_LAUNCH:
        folder = "launches";
        break;
    }
    (void)snprintf(out, JOBS_KEY_MAX, "%s/%s/%s", folder, r->job_id, r->run_id);
}

void jobs_record_copy(struct jobs_record *dst, const struct jobs_record *src)
{
    *dst = *src;
    dst->job_id = mu_xstrdup(src->job_id);
    dst->job = src->job != NULL ? job_ref(src->job) : NULL;
    dst->app = src->app != NULL ? mu_app_ref(src->app) : NULL;
    jobs_run_record_copy(&dst->run, &src->run);
}

void jobs_record_release(struct jobs_record *r)
{
    free(r->job_id);
    job_unref(r->job);
    mu_app_unref(r->app);
    jobs_run_record_release(&r->run);
    *r = (struct jobs_record){0};
}
