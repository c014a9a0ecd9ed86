/* An *orphan* is a Compose service that a request lacks, although it names the service's
 * project. Docker Compose removes its container with --remove-orphans, and a stopped
 * container has no ports. So the leader adds a definition to the request:
 *
 * - With `prune`, an orphan that has volumes becomes a retired owner
 *   (apps/applying/owners.h). plan.c deletes the others.
 * - Without it, a stopped orphan loses `expose` if the request needs one of its public
 *   ports or domains.
 *
 * These definitions pass the same checks as those of the client. */
#ifndef MRT_ORPHANS_H
#define MRT_ORPHANS_H

#include "apply/plan.h"

/* `app` is stored, and the request lacks it. Would `prune` retire it? */
bool mrt_orphan_is_retirable(const struct mrt_plan *p, const struct mu_app *app);
/* Add the definition for the stored `app` to p->batch, if it needs one. */
void mrt_orphan_plan(struct mrt_plan *p, const struct mu_app *app);

#endif
