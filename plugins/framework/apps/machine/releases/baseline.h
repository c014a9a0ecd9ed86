/* How a Compose service was before its release: struct scheduler_baseline.
 *
 * The command that makes the change looks at the service once, and the deployment's
 * record keeps the result. A release that replaces an unfinished one inherits it, because
 * the instances that it describes may be gone by then. Pure. */
#ifndef MU_APPS_MACHINE_RELEASES_BASELINE_H
#define MU_APPS_MACHINE_RELEASES_BASELINE_H

#include "machine/scheduler.h"

struct sched_app;

/* The ports that a new instance of the app is compared with, also outside a release. */
const struct port_set *baseline_former_ports(const struct sched_app *a);
/* Set the baseline of the release c. `a` is the app before the change, or NULL. */
void baseline_prepare(const struct scheduler *s,
                      const struct sched_app *a,
                      struct scheduler_change *c);
/* Was the app broken before its running release, which also changes other apps? Then its
 * instances must not cause the rollback of those. */
bool baseline_is_tolerated(const struct sched_app *a);

#endif
