/* What the extension `judge`, the definitions and the API share about `release.traffic`.
 * Any thread. */
#ifndef MU_COMMON_TRAFFIC_EVIDENCE_H
#define MU_COMMON_TRAFFIC_EVIDENCE_H

#include <muster/kind/api.h>

/* A table without functions, which says that the extension runs. */
#define PLUG_JUDGE_INTERFACE "judge"

/* One sentence with the verdict and its numbers. The caller frees it. */
char *plug_evidence_text(const struct mu_app *app, const struct mu_evidence *e);

/* Does the definition set a member of `release.traffic`? */
static inline bool plug_has_traffic_rule(const struct mu_app *app)
{
    return app->traffic_action != MU_TRAFFIC_DEFAULT || app->traffic_min_requests > 0 ||
           app->traffic_slow_ms > 0;
}

#endif
