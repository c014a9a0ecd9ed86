/* Marks an agent as unreachable if it does not answer pings or does not come back in
 * time.
 *
 * The registry stores this first. Then the master reports the tasks to their frameworks
 * as unreachable. The master sends nothing to the agent. The agent's tasks keep running,
 * and the master takes them back when the agent returns. */
#ifndef MU_MASTER_MACHINE_AGENTS_UNREACHABLE_H
#define MU_MASTER_MACHINE_AGENTS_UNREACHABLE_H

#include "master/machine/structs.h"

/* Mark agent a as unreachable as soon as the rate limit allows it. a->cause must be
 * set. */
void master_agent_give_up(struct master *m, struct master_agent *a);
/* TIMER_UNREACHABLE_TURN: mark the agents whose turn has come. */
void master_unreachable_run(struct master *m);
/* The registry has stored that agent a is unreachable. */
void master_on_unreachable_committed(struct master *m, struct master_agent *a);

/* ---- the rate limit ---- */

/* Limits how fast agents are marked unreachable (--agent_removal_rate_limit).
 *
 * When a network switch fails, the master loses hundreds of agents at once, and all their
 * tasks would be started again elsewhere. With a limit, the agents wait in a queue for
 * their turn. An agent that comes back before its turn is not marked.
 */

/* Add agent a at the end of the queue. */
void master_unreachable_queue_add(struct master *m, struct master_agent *a);
/* Take agent a out of the queue, because it is back or is removed for another reason. */
void master_unreachable_queue_cancel(struct master *m, struct master_agent *a);
/* Take the next agent whose turn has come. NULL: there is none now. If agents still wait,
 * TIMER_UNREACHABLE_TURN fires when the next agent may be marked. */
struct master_agent *master_unreachable_queue_take(struct master *m);

#endif
