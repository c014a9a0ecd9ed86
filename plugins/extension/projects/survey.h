/* What the two schedulers have of one project at one moment, whoever asks. A survey owns
 * its texts, and a reference to each definition. Loop thread. */
#ifndef PRJ_SURVEY_H
#define PRJ_SURVEY_H

#include "apps/applying/owners.h"
#include "base/omap.h"
#include "base/vec.h"
#include "jobs/calls.h"
#include "rights/viewer.h"

/* These bound the work for one change of an app, which concerns each group around it. */
enum { PRJ_MEMBERS_MAX = 500, PRJ_DEPTH_MAX = 4, PRJ_ID_MAX = 230 };

struct prj_sources {
    const struct mu_core *core;
    const struct job_calls *jobs; /* NULL: this master has no job scheduler */
    void *scheduler;
};

struct prj_version {
    const struct mu_app *app;
    uint32_t number, result; /* enum mu_release */
    char *author, *made_by;
    char *reason, *rollback_id; /* of its failure */
    bool is_known_good, is_undo, is_kept_for_data,
        is_behind_data; /* of struct mu_app_row */
    bool went_back_by_itself;
    bool ended_unready;
    bool is_unready; /* it has ended so, or has crashed just after its deployment */
};

struct prj_app {
    const struct mu_app *now;
    uint32_t instances, running;
    uint32_t ended, given_up; /* of struct mu_app_row */
    bool is_deploying;
    MU_VEC(struct prj_version) versions; /* newest first, and at least one */
};

struct prj_job {
    const struct job *now;
    size_t active_count;
};

struct prj_deployment {
    char *id, *author, *undoes;
    int64_t version_ms;
    uint32_t phase;
    struct mu_strings affected; /* only those of the project */
    bool has_others;
};

struct prj_survey {
    MU_VEC(struct prj_app) apps;
    MU_VEC(struct prj_job) jobs; /* also those of `muster job run` */
    MU_VEC(struct prj_deployment) deployments;
    bool has_group; /* it would exist without apps too */
};

/* Errors: those of the schedulers, and -E2BIG beyond PRJ_MEMBERS_MAX. */
int prj_survey_take(const struct prj_sources *from,
                    const char *project,
                    struct prj_survey *out);
void prj_survey_release(struct prj_survey *s);
/* NULL: there is none. */
const struct prj_app *prj_survey_app(const struct prj_survey *s, const char *id);
const struct mu_app *
prj_survey_version(const struct prj_survey *s, const char *id, int64_t version_ms);
const struct job *prj_survey_job(const struct prj_survey *s, const char *id);

/* These ask the schedulers for one thing, in any project. False: there is no such app. */
bool prj_app_find(const struct prj_sources *from, const char *id, struct prj_app *out);
void prj_app_release(struct prj_app *a);
/* out->now is a reference, or NULL. Errors: those of the job scheduler. */
int prj_job_find(const struct prj_sources *from, const char *id, struct prj_job *out);
/* The caller frees the version. NULL: the secret is not stored. */
char *prj_secret_current(const struct prj_sources *from, const char *name);
bool prj_secret_has_version(const struct prj_sources *from,
                            const char *name,
                            const char *version);

bool prj_is_secret_of(const char *project, const char *name);
bool prj_is_of_compose(const struct mu_app *app);
/* Add the projects around the app or job to the empty list `out`, outermost first. */
void prj_projects_around(const char *id, struct mu_strings *out);
/* The last one of those, which the caller frees, or NULL. */
char *prj_innermost_project(const char *id);
/* The object of the rights for an app or job. The caller frees it. */
char *prj_path_of(const char *id);
bool prj_may_see(const struct plug_viewer *v, const char *id);
bool prj_may_change(const struct plug_viewer *v, const char *id);
/* Check that the user may store this job, and mark it with the user's limits. Returns 0,
 * or an HTTP status with a sentence in out_why. `stored` may be NULL. */
int prj_job_authorize(const struct plug_viewer *v,
                      struct job *job,
                      const struct job *stored,
                      struct mu_buf *out_why);

struct prj_tally {
    uint32_t services, wanted, active, jobs;
    uint32_t retired; /* among the services */
    bool is_compose;
};
void prj_tally_app(struct prj_tally *t, const struct mu_app *app, uint32_t running);
/* Map each project to a tally of what the person may see. Release it also after an error.
 */
int prj_census_take(const struct prj_sources *from,
                    const struct plug_viewer *v,
                    struct mu_omap *out);
void prj_census_release(struct mu_omap *census);

#endif
