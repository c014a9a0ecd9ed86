/* The definition of a job: a command that runs to its end, by hand, on a schedule, or
 * after other jobs. lib/definitions/jobs reads it from Metronome's JSON, and
 * plugins/framework/jobs stores and runs it.
 *
 * A definition is shared by reference count and never changes once it is published. Use
 * it on the loop thread only. */
#ifndef MU_JOBS_JOB_H
#define MU_JOBS_JOB_H

#include <muster/app.h>

/* An id is names joined by dots. The limit leaves room for the run in a task's id. */
#define JOB_ID_MAX 160u
/* The least memory of a run whose job names none. */
#define JOB_USUAL_MEM_MILLI 128000

/* What happens at a due time while a run of the job is active. */
enum job_overlap { JOB_ALLOW = 1, JOB_FORBID, JOB_REPLACE };

struct job_schedule {
    char *id;              /* NULL: the job has no schedule, and the rest is zero */
    char *cron, *timezone; /* as cron/cron.h reads them */
    /* How long after its due time a run may still start. */
    uint64_t starting_deadline_ms;
    uint32_t overlap; /* enum job_overlap */
    bool is_enabled;
};

struct job_restart {
    bool is_on_failure; /* false: a run has one attempt */
    bool has_retries;   /* false: no limit on their number */
    uint32_t retries;
    /* The delay before the first retry. It doubles with each further one, up to
     * max_launch_delay_ms of the job's task. */
    uint64_t delay_ms;
    /* No retry starts later than this after the run was created. 0: no such limit. */
    uint64_t active_deadline_ms;
};

struct job {
    uint32_t refs;
    char *id;
    char *description; /* NULL: none */
    struct mu_strings dependencies;
    struct job_schedule schedule;
    /* What a run executes, as an app with one instance and without ports and checks. Its
     * id is job_path(), and its labels are the job's. It has no secret_versions, because
     * each launch gets the newest values. If mem_milli is 0, a run gets the memory of the
     * app that it is like. */
    const struct mu_app *task;
    struct job_restart restart;
    uint64_t time_limit_ms; /* of each attempt; 0: none */
    /* The app whose image, user, variables, secrets and files a run gets, unless `task`
     * has its own. NULL: none. */
    char *like;
    /* Run on the host of an instance of `like`, with that instance's persistent
     * volumes. */
    bool has_like_volumes;
    /* Only for run_once() of <muster/jobs.h>: the agent of the run. time_limit_ms then
     * also limits its wait, and nobody can start another run. */
    char *agent_id;
    /* Its author may not reach the hosts, so only harmless runs start. */
    bool is_walled;
    /* The scheduler sets the next two members. */
    bool is_once; /* `muster job run` has made the job, and it goes with its history */
    int64_t version_ms;
};

/* Has a plugin created the job for its own work, such as the test of a backup? */
static inline bool job_is_internal(const struct job *j)
{
    return j->agent_id != NULL;
}

/* Create a job with one reference, and with zeroed members. */
struct job *job_create(void);
struct job *job_ref(const struct job *j);
void job_unref(const struct job *j); /* accepts NULL */
/* A copy with one reference, which the caller may change until it is published. Both
 * jobs share `task`. */
struct job *job_clone(const struct job *j);
void job_schedule_copy(struct job_schedule *dst, const struct job_schedule *src);
void job_schedule_release(struct job_schedule *s);
bool job_schedule_same(const struct job_schedule *a, const struct job_schedule *b);
/* True if the jobs differ at most in version_ms and is_walled. */
bool job_same(const struct job *a, const struct job *b);

/* Write the place of a job in the tree of groups: "/shop/backup" for "shop.backup". Rules
 * of access and the names of services go by this path. */
void job_path(const char *id, char out[JOB_ID_MAX + 2]);

#endif
