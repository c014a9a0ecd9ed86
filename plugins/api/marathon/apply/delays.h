/* Chooses `delaySeconds` for the health checks whose definitions do not name it.
 *
 * Marathon's default of 15 s becomes 0, so that the agent probes a starting instance at
 * once (lib/checks/checks.h). Another delay is another task. So a stored app keeps its
 * 15 s until it gets a new program, which replaces its tasks anyway. */
#ifndef MRT_APPLY_DELAYS_H
#define MRT_APPLY_DELAYS_H

#include "definitions/changes/codec_batch.h"

/* `stored` is NULL for a new app. */
void mrt_delays_choose(struct mrt_batch_app *given, const struct mu_app *stored);

#endif
