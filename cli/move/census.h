/* Counts the instances of an app or a pod in the answers of Marathon's API. These
 * functions do no I/O.
 *
 * An instance is up if it runs, and all its health checks and readiness checks have
 * succeeded. If the answer does not confirm all of this, the instance is not up. */
#ifndef MU_CLI_MOVE_CENSUS_H
#define MU_CLI_MOVE_CENSUS_H

#include <jansson.h>

#include "cli/move/step.h"

struct cli_census {
    struct cli_move_side side; /* without is_locked */
    json_t *up;                /* a name for each instance that is up */
    json_t *config;            /* changes with the definition, but not with its scaling */
};

/* Read the answer of GET /v2/apps/{id}?embed=app.readiness, or of GET
 * /v2/pods/{id}::status. Returns false if it is neither. Release `out` in any case. */
bool cli_census_read(const json_t *answer, struct cli_census *out);
void cli_census_release(struct cli_census *c);

/* Return how many instances have been up for settle_ms. *since remembers when each
 * instance was first seen up. The caller sets *since to NULL before the first call, and
 * owns it. */
int64_t cli_census_settled(const struct cli_census *c,
                           json_t **since,
                           uint64_t now_ms,
                           uint64_t settle_ms);

enum cli_lock {
    CLI_UNLOCKED,
    /* The deployment only scales apps that are being moved. Such a deployment may be the
     * move's own, so the move is allowed to replace it. */
    CLI_LOCKED_BY_SCALING,
    CLI_LOCKED
};

/* Find the deployment of an app in the answer of GET /v2/deployments. `moving` lists
 * objects with the `id` of each app that moves. */
enum cli_lock
cli_census_lock(const json_t *deployments, const char *id, const json_t *moving);

#endif
