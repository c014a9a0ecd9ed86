/* Finds the data that a change destroys, or that a service would stop seeing.
 *
 * Docker deletes an anonymous volume with its container, and each start is a new
 * container. Docker Compose keeps such a volume through `up`, `restart` and `stop`, so
 * users count on its data. */
#ifndef MU_APPS_MACHINE_GUARDS_LOSSES_H
#define MU_APPS_MACHINE_GUARDS_LOSSES_H

#include "machine/commands/proposal.h"

/* Append to p->hazards. */
void losses_find(const struct scheduler *s, struct proposal *p);

#endif
