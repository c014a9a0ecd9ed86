/* Finds changes that would stop an instance on a native host, although no host can run
 * its replacement, because the new definition needs a Docker engine. Other
 * changes of such a definition get a warning, if the cluster has a native host. */
#ifndef MU_APPS_MACHINE_GUARDS_RUNTIMES_H
#define MU_APPS_MACHINE_GUARDS_RUNTIMES_H

#include "machine/commands/proposal.h"

/* Append to p->hazards. */
void runtimes_find_stranded(const struct scheduler *s, struct proposal *p);

#endif
