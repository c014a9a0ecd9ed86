/* The interface "jobs", which the job scheduler offers: see find_interface() in host.h.
 * Since 0.10. Loop thread only.
 *
 * The functions answer MU_E_NOT_LEADER on a standby, MU_E_UNAVAILABLE while the jobs are
 * loaded, and MU_E_CORRUPT if the leader cannot read their store. */
#ifndef MU_JOBS_H
#define MU_JOBS_H

#include <muster/app.h>
#include <muster/error.h>

MU_EXTERN_C_BEGIN

struct mu_job_row { /* valid during the callback */
    const char *id;
    const char *path; /* the object for may() of struct mu_host: "/a/b" for "a.b" */
    /* What a run executes, without what the job takes from an app that it is `like`. */
    const struct mu_app *task;
    uint64_t active_count; /* runs that have not ended */
    bool is_once;          /* `muster job run` has made the job for one run */
    const char *like;      /* the id of that app; NULL: none */
};
typedef void (*mu_job_cb)(void *arg, const struct mu_job_row *row);

struct mu_once;
struct mu_once_end {     /* valid during the callback, after which the mu_once is freed */
    const char *failure; /* sentences; NULL: the command has ended with 0 */
    const char *job_id, *run_id; /* run_id is NULL if no task was launched */
};
typedef void (*mu_once_cb)(void *arg, const struct mu_once_end *end);
struct mu_once_order {
    uint32_t struct_size;
    /* The job gets the path task->id, if a job can have it. A task without an image runs
     * like the definition `like`, which may be NULL. */
    const struct mu_app *task, *like;
    const char *description, *agent_id;
    uint64_t limit_ms; /* not 0; includes the wait for room */
    mu_once_cb cb;
    void *arg;
};

struct mu_jobs_interface {
    uint32_t struct_size;
    /* Call cb for each job, in the order of the ids. Returns the number of jobs. */
    int (*each)(void *instance, mu_job_cb cb, void *arg);
    /* Find the definition of a live task of a run on this agent, with its
     * secret_versions. *out is NULL if there is no such task, and is valid until the
     * caller returns to the loop. */
    int (*find_task)(void *instance,
                     const char *task_id,
                     const char *agent_id,
                     const struct mu_app **out);
    /* Make one attempt on that agent, without a check of rights. After a success, cb runs
     * once, later, unless the caller cancels. Cancel when the leadership ends: the run
     * then ends by its limit. */
    int (*run_once)(void *instance,
                    const struct mu_once_order *order,
                    struct mu_once **out,
                    struct mu_error *err);
    void (*cancel_once)(struct mu_once *run);
};

MU_EXTERN_C_END
#endif
