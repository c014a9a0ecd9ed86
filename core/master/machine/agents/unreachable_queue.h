/* Limits how fast agents are marked unreachable (--agent_removal_rate_limit).
 *
 * When a network switch fails, the master loses hundreds of agents at once, and all their
 * tasks would be started again elsewhere. With a limit, the agents wait in a queue for
 * their turn. An agent that comes back before its turn is not marked.
 */
#ifndef MU_MASTER_MACHINE_AGENTS_UNREACHABLE_QUEUE_H
#define MU_MASTER_MACHINE_AGENTS_UNREACHABLE_QUEUE_H

#include "master/machine/structs.h"

/* Add agent a at the end of the queue. */
void master_unreachable_queue_add(struct master *m, struct master_agent *a);
/* Take agent a out of the queue, because it is back or is removed for another reason. */
void master_unreachable_queue_cancel(struct master *m, struct master_agent *a);
/* Take the next agent whose turn has come. NULL: there is none now. If agents still wait,
 * TIMER_UNREACHABLE_TURN fires when the next agent may be marked. */
struct master_agent *master_unreachable_queue_take(struct master *m);

#endif
