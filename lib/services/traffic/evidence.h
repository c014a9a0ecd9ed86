/* What the extension `judge`, the definitions and the API share about `release.traffic`.
 * Any thread. */
#ifndef MU_COMMON_TRAFFIC_EVIDENCE_H
#define MU_COMMON_TRAFFIC_EVIDENCE_H

#include <muster/kind/api.h>

#include "apps/compose_service.h"

/* One sentence with the verdict and its numbers. The caller frees it. */
char *plug_evidence_text(const struct mu_app *app, const struct mu_evidence *e);

/* The reason of a release that has failed nearly all requests. front_id: the requests
 * went to this other service. changed_id: a dependency that the release also changes.
 * Both may be NULL. The caller frees the text. */
char *plug_outage_text(const struct mu_evidence *e,
                       const char *front_id,
                       const char *changed_id);

/* What the stored numbers of the old instances say about the time before the release.
 * They do not tell when a request has failed, so a few failures may be the beginning of
 * an outage. The scheduler stores the evidence whenever this result changes. */
#define PLUG_BASELINE_REQUESTS 10u
#define PLUG_BASELINE_FAILURES 3u
enum plug_baseline { PLUG_BASELINE_UNKNOWN, PLUG_BASELINE_GOOD, PLUG_BASELINE_DOUBTFUL };
enum plug_baseline plug_baseline_of(const struct mu_evidence *e);

/* Does an outage fail the app's release, although a smaller difference does not? */
static inline bool plug_fails_by_outage(const struct mu_app *app)
{
    return plug_is_compose_service(app) && app->release.is_set &&
           app->traffic_action == MU_TRAFFIC_DEFAULT && app->release.canaries == 0;
}

/* Does the definition set a member of `release.traffic`? */
static inline bool plug_has_traffic_rule(const struct mu_app *app)
{
    return app->traffic_action != MU_TRAFFIC_DEFAULT || app->traffic_min_requests > 0 ||
           app->traffic_slow_ms > 0;
}

#endif
