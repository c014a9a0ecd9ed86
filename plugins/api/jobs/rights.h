/* The rules of --acls for jobs. A job has the rules of an app at job_path(), and
 * plugins/api/marathon/requests/permission.c has the same checks for apps. All ids must
 * be valid.
 *
 * A job that the person may not change is refused in the same way whether it exists or
 * not. The functions that return int give 0, or else an HTTP status, with the reason in
 * `out`. */
#ifndef JAP_RIGHTS_H
#define JAP_RIGHTS_H

#include "base/vec.h"
#include "jobs/calls.h"
#include "rights/viewer.h"

/* The apps with `release.before`, which all jobs of a request share. Begins zeroed. */
struct jap_releases {
    MU_VEC(struct mu_app *) apps;
    bool is_read;
};
void jap_releases_release(struct jap_releases *r);

bool jap_may_see(const struct plug_viewer *v, const char *id);
/* Enough to delete the job, and to stop its runs. */
int jap_change_refusal(const struct plug_viewer *v, const char *id, struct mu_buf *out);
/* Everything that it takes to store or to start `job`. stored is the definition that the
 * scheduler has under this id, or NULL. To start a stored job, pass it twice. */
int jap_job_refusal(const struct plug_viewer *v,
                    const struct job *job,
                    const struct job *stored,
                    bool is_dry_run,
                    struct jap_releases *releases,
                    struct mu_buf *out);
/* Return the copy of `job` that the scheduler gets from this person. */
struct job *jap_job_signed(const struct plug_viewer *v, const struct job *job);

/* Write the members of the job, as the person may read them. */
void jap_write_definition(struct mu_jw *w,
                          const struct plug_viewer *v,
                          const struct job *job,
                          bool has_schedules);
/* What the person may read of row->waits_for. */
const char *jap_visible_wait(const struct plug_viewer *v, const struct job_row *row);
/* What the person may read of `text`, which is a sentence of the run. The caller frees
 * it. */
char *jap_visible_sentence(const struct plug_viewer *v,
                           const struct job_run_row *run,
                           const char *text);

#endif
