/* Removes orphans: containers that have this agent's label, but that the agent does not
 * know. They are left over from a crash between two steps, or from a call whose outcome
 * never became known. The engine is asked only for containers with our label, so other
 * containers are safe.
 *
 * A sweep lists the containers and removes the orphans. The first sweep runs when the
 * recovering agent has told the plugin which containers it knows. A sweep also runs
 * whenever the engine becomes available again. Further sweeps follow at growing intervals
 * of up to a minute. The sweep's list also reveals containers that should be running but
 * are not. */
#ifndef DKR_CONTAINER_ORPHANS_H
#define DKR_CONTAINER_ORPHANS_H

#include "instance.h"

/* The agent has named all its containers. From now on, all other containers with its
 * label are orphans. */
void dkr_orphans_start(struct dkr_instance *in);
/* Sweep at once, again after a short delay, and then at growing intervals. */
void dkr_orphans_sweep_soon(struct dkr_instance *in);
void dkr_orphans_stop(struct dkr_instance *in);

#endif
