/* A view of the app scheduler for the plugins that are not locked, and so cannot call the
 * job scheduler. They need it for the rules of --acls. It is no part of the stable ABI.
 */
#ifndef PLUG_JOB_VIEW_H
#define PLUG_JOB_VIEW_H

#include <muster/app.h>

/* A number that enum mu_query_type leaves free. key: a job's id, or NULL for all. */
enum { PLUG_Q_JOB = 16 };
/* A key of PLUG_Q_JOB, if a hostname follows: the jobs whose constraints allow no host
 * with a Docker engine but this one. A stopped app is on no host either, so it gets such
 * a row too if it needs an engine. */
#define PLUG_JOBS_OF_ENGINE "only-engine:"
/* A key of MU_Q_APP_VERSIONS that is no id: each version that a rollback or a cancelled
 * deployment can bring back, also of deleted apps. A row has only `app`. */
#define PLUG_VERSIONS_ALL "all versions"
/* Such a key, if an app's id follows: the last good version, which the runs of jobs are
 * like. The one row has only `app`. */
#define PLUG_VERSION_GOOD "last-good:"

/* The members of struct job (lib/jobs/job.h) with these names. */
struct plug_job_row {
    const char *id, *like;
    const struct mu_app *task;
};

#endif
