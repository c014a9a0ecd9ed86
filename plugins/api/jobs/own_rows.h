/* Jobs and runs as /muster/jobs shows them. The functions write members into the JSON
 * object that is open in w. */
#ifndef JAP_OWN_ROWS_H
#define JAP_OWN_ROWS_H

#include "request.h"

/* `next` has up to next_count times. */
void jap_write_job(struct mu_jw *w,
                   const struct jap_request *rq,
                   const struct job_row *row,
                   unsigned next_count);
/* What a list of thousands of jobs shows. Members without a value are left out. */
void jap_write_brief_job(struct mu_jw *w,
                         const struct jap_request *rq,
                         const struct job_row *row);
void jap_write_run(struct mu_jw *w,
                   const struct jap_request *rq,
                   const struct job_run_row *run);
/* Write the job's active runs and up to history_max others, as the list `key`. */
void jap_write_runs(struct mu_jw *w,
                    const struct jap_request *rq,
                    const char *key,
                    const char *job_id,
                    size_t history_max);
/* Write `next` and `notes`. No time is before first_ms, which may be 0. */
void jap_write_times(struct mu_jw *w,
                     const struct jap *api,
                     const struct job *job,
                     int64_t first_ms,
                     unsigned next_count);

/* The next due time, even if the schedule is disabled. 0: none. */
int64_t jap_next_time(const struct jap *api, const struct job_schedule *s);

#endif
