/* The answers of /muster/projects (docs/reference/projects.md), with only what their
 * reader may see. The caller owns each result. Loop thread. */
#ifndef PRJ_CODEC_ANSWERS_H
#define PRJ_CODEC_ANSWERS_H

#include "plan.h"

/* One row of the list. */
json_t *prj_row_answer(const struct prj *p,
                       const struct prj_project *j,
                       const struct prj_tally *t,
                       const struct plug_viewer *v);
json_t *prj_project_answer(const struct prj *p,
                           const struct prj_project *j,
                           const struct plug_viewer *v,
                           bool with_releases);
/* NULL: the leader cannot compare the values. */
json_t *prj_variables_answer(const struct prj *p,
                             const struct prj_project *j,
                             const struct plug_viewer *v);
/* `release` and `deployment` may be NULL. */
json_t *prj_plan_answer(const struct prj_project *j,
                        const struct prj_plan *plan,
                        const struct plug_viewer *v,
                        const char *release,
                        const char *deployment,
                        int64_t version_ms);
json_t *prj_refusal_answer(const char *text, bool is_busy, const char *deployment);
/* `code` is that of a guard (apps/applying/guards.h), or NULL. */
json_t *prj_coded_refusal(const char *text, const char *code);
/* The HTTP status for a scheduler's error. 503: the command may work later. */
int prj_status_of_code(int code);

#define PRJ_DEPLOYMENT_IN_THE_WAY                                                        \
    "A running deployment is in the way. Wait for it to finish, or add "                 \
    "--cancel-deployments."
/* The `unready` of a release. NULL: it has none, because it is not PRJ_FLAWED. */
json_t *prj_unready_answer(const struct prj_release *r, const struct plug_viewer *v);

#endif
