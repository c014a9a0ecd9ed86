/* The interface "jobs", which the job scheduler offers: see find_interface() in host.h.
 * Since 0.10. Loop thread only.
 *
 * The functions answer MU_E_NOT_LEADER on a standby, MU_E_UNAVAILABLE while the jobs are
 * loaded, and MU_E_CORRUPT if the leader cannot read their store. */
#ifndef MU_JOBS_H
#define MU_JOBS_H

#include <muster/app.h>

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
};

MU_EXTERN_C_END
#endif
