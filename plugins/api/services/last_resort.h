/* Traffic for an app with `whenUnhealthy` that has no healthy instance.
 *
 * All its running instances then get traffic, as on a Docker network. The check may be
 * wrong, or may pass only after a client has set the service up. There are two delays:
 *
 * - When the last healthy instance stops, the hosts let clients wait for its successor.
 *   That one gets them only if it is healthy, or when they would give up.
 * - A new leader may not have heard of the healthy instances yet. So at first, the hosts
 *   treat the others as before.
 *
 * This file only decides. instances.c publishes the results. */
#ifndef SVL_LAST_RESORT_H
#define SVL_LAST_RESORT_H

#include "structs.h"

/* Update the counts for a task that has changed or goes. Returns true if the other tasks
 * of its app may get another state. */
bool svl_resort_count(struct svl_catalog *c, struct svl_task *t, bool is_gone);
/* Return the state of t, which would be `usual` by its fitness. If a delay is running,
 * this adds t to c->delayed. */
uint32_t svl_resort_state(struct svl_catalog *c, struct svl_task *t, uint32_t usual);

#endif
