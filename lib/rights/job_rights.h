/* The rules of --acls for what the runs of a job get: a user, secrets, and the app that
 * they are like. The API of jobs checks them when a person stores or starts a job.
 * Marathon's API checks them when a person names the job in `release.before`. */
#ifndef PLUG_JOB_RIGHTS_H
#define PLUG_JOB_RIGHTS_H

#include "apps/job_view.h"
#include "rights/viewer.h"

/* Return true if runs of the job are like the app: always, or in the app's releases. */
bool plug_job_is_like(const struct plug_job_row *job, const struct mu_app *app);

/* Returns 0, or else an HTTP status, with the reason in `out`. `had` is the
 * stored job, whose secrets and claims are in use already. `release` is the app whose
 * release starts the run. Both may be NULL. The caller checks the right to change
 * `release`. */
int plug_job_refusal(const struct plug_viewer *v,
                     const struct plug_job_row *job,
                     const struct plug_job_row *had,
                     const struct mu_app *release,
                     struct mu_buf *out);
/* The same for the job's user with each stored version that the job is like. Such a
 * version is exempt when it comes back, and a failed release needs no person for that. */
int plug_job_versions_refusal(const struct plug_viewer *v,
                              const struct plug_job_row *job,
                              const struct plug_job_row *had,
                              struct mu_buf *out);
/* A task can change all data in the volumes that it borrows. So each change of its app or
 * job needs the right to change the lenders. Returns 0, or 403 with a text in `out`. */
int plug_borrow_refusal(const struct plug_viewer *v,
                        const struct mu_app *app,
                        struct mu_buf *out);

#endif
