/* The definition of a job (jobs/job.h) in Metronome's JSON, with Muster's additions.
 *
 * Unlike the readers of apps, these refuse unknown members. All problems have paths in
 * the job's own JSON, such as "/run/env/KEY". Only locked plugins can link this folder,
 * through dep_job_definitions. */
#ifndef MRT_CODEC_JOB_H
#define MRT_CODEC_JOB_H

#include "definitions/codec_warnings.h"
#include "jobs/job.h"

struct cron_zones;
struct json_t;
struct mrt_at;
struct mrt_body;
struct mrt_problems;

struct mrt_job_source {
    /* The id that the URL names. It replaces the body's. NULL: the body names the job. */
    const char *id;
    /* The group of a file for `muster apply`. In "/shop", the id `backup` and the
     * dependency `backup` mean `shop.backup`, and `like: db` means /shop/db. An id with a
     * dot is whole, and `/a/b` means `a.b`. NULL: all ids are whole. */
    const char *group;
    struct cron_zones *zones; /* NULL: accept every time zone */
};

/* Never returns NULL. The caller unrefs the job, and may use it only if at->problems is
 * empty. Its id is NULL if the body has no valid one. Members that are dropped become
 * notes of at->problems, with the id job_path(). */
struct job *mrt_job_decode(const struct mrt_at *at,
                           const struct json_t *body,
                           const struct mrt_job_source *source);
/* Write the members into the JSON object that is open in w. */
void mrt_job_write(struct mu_jw *w, const struct job *job, bool with_schedules);
/* The job in the form of mrt_comparable_create(). The caller owns the result. */
struct json_t *mrt_job_comparable(const struct job *job);
/* Call cb for each member of a valid job that does not have the effect which its author
 * expects. The members look like "run.artifacts[0].uri". */
void mrt_job_warnings(const struct job *job, mrt_warning_cb cb, void *arg);

/* Return what is wrong with a job's id, or NULL. */
const char *mrt_job_id_fault(const char *id);

/* The same as mrt_job_decode(), for the whole body of a request (codec_request.h). */
struct job *mrt_request_job(const struct mrt_body *b,
                            const struct mrt_job_source *source,
                            struct mrt_problems *problems);
/* Read {"id": RUN, "job": definition}. Both members are optional. The caller frees
 * *out_run_id. Returns NULL if there is no `job`. Its paths begin at the job. */
struct job *mrt_request_start(const struct mrt_body *b,
                              const struct mrt_job_source *source,
                              char **out_run_id,
                              struct mrt_problems *problems);

#endif
