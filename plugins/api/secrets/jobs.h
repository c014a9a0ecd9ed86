/* What the job scheduler knows about secrets. A master may lack that plugin, and then has
 * no jobs. Loop thread. */
#ifndef SEC_JOBS_H
#define SEC_JOBS_H

#include <muster/kind/api.h>

#include "base/map.h"

/* Find the definition of a live task of a run on this agent. *out is NULL if there is no
 * such task, and is valid until the caller returns to the loop. Returns an error while
 * the jobs are not loaded. */
int sec_jobs_find_task(const struct mu_host *host,
                       const char *task_id,
                       const char *agent_id,
                       const struct mu_app **out);

/* The jobs that use each secret. A job that is `like` an app counts only with its own
 * secrets, and a one-off job only while it runs. */
struct sec_job_users {
    struct mu_map by_name; /* struct mu_pairs: the id and the path of each job */
};
/* The caller releases `out`, also after a failure. */
int sec_job_users_read(const struct mu_host *host, struct sec_job_users *out);
void sec_job_users_release(struct sec_job_users *u);
/* Add the users of the secret that `principal` may see to `out`. Returns the number of
 * all its users. */
size_t sec_job_users_show(const struct sec_job_users *u,
                          const char *name,
                          const struct mu_host *host,
                          const char *principal,
                          struct mu_strings *out);

#endif
