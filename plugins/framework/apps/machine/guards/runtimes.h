/* Finds changes that no host can run, because the new definition needs a Docker engine.
 * A deploy or a rollback is refused for that. Marathon's API accepts such an app, which
 * then waits, unless the change would stop an instance on a native host. Other changes
 * of such a definition get a warning, if the cluster has a native host. */
#ifndef MU_APPS_MACHINE_GUARDS_RUNTIMES_H
#define MU_APPS_MACHINE_GUARDS_RUNTIMES_H

#include "machine/commands/proposal.h"

/* Append to p->hazards. */
void runtimes_find_stranded(const struct scheduler *s, struct proposal *p);

#endif
