/* `schedules` of a job, and the body of the requests for one schedule. */
#ifndef MRT_CODEC_SCHEDULE_H
#define MRT_CODEC_SCHEDULE_H

#include "jobs/job.h"

struct cron_zones;
struct json_t;
struct mrt_at;
struct mrt_body;
struct mrt_problems;

/* zones: NULL accepts every time zone. */
void mrt_schedules_decode(const struct mrt_at *at,
                          const struct json_t *body,
                          struct cron_zones *zones,
                          struct job *job);
/* Read a body that is one schedule into the zeroed `out`, which the caller releases. `id`
 * is from the URL and replaces the body's. NULL: the body needs one. */
void mrt_request_schedule(const struct mrt_body *b,
                          const char *id,
                          struct cron_zones *zones,
                          struct job_schedule *out,
                          struct mrt_problems *problems);
/* Write the members into the JSON object that is open in w. */
void mrt_schedule_write(struct mu_jw *w, const struct job_schedule *s);

/* Return true for lower-case letters, digits and inner dashes. */
bool mrt_is_job_name(const char *text, size_t len);

#endif
