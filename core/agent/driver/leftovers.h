/* Looks for a process of a container whose containerizer is not loaded. The operator may
 * declare such a container ended, but it can outlive its engine, and its replacement
 * would then share its volumes. The search reads /proc, so it blocks for a moment. */
#ifndef MU_AGENT_DRIVER_LEFTOVERS_H
#define MU_AGENT_DRIVER_LEFTOVERS_H

#include <muster/kind/containerizer.h>

/* Return the id of such a process, or 0 if none was found. That is no proof that the
 * container has ended, because the agent may not see all processes. */
long leftovers_find(const struct mu_container_spec *spec);

#endif
