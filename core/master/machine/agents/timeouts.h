/* Agents that do not answer pings, or do not come back in time.
 *
 * A connected agent gets a ping every agent_ping_timeout. If it misses too many, the
 * master disconnects it. An agent whose link has closed gets the same total time to come
 * back: agent_ping_timeout * max_agent_ping_timeouts. After a failover of the master, all
 * agents are away. They get a longer time to come back, agent_reregister_timeout. An
 * agent that is too late is marked unreachable. */
#ifndef MU_MASTER_MACHINE_AGENTS_TIMEOUTS_H
#define MU_MASTER_MACHINE_AGENTS_TIMEOUTS_H

#include "master/machine/structs.h"

/* Agent a is connected. Send the first ping after agent_ping_timeout. */
void master_agent_start_pings(struct master *m, struct master_agent *a);
/* A message has arrived from agent a. */
void master_agent_note_life(struct master *m, struct master_agent *a);
/* TIMER_PING. A pong may have been waiting for this master for up to late_ms. */
void master_agent_on_ping_timer(struct master *m,
                                struct master_agent *a,
                                uint64_t late_ms);
/* TIMER_AGENT_GRACE: the agent did not come back in time. Also called for each agent that
 * is still missing at agent_reregister_timeout after a failover. */
void master_agent_expire(struct master *m, struct master_agent *a);

/* ---- after a failover ---- */

/* Decides what happens to agents that do not come back after a failover of the master.
 *
 * When agent_reregister_timeout has expired, these agents are marked unreachable, at the
 * rate that unreachable.h allows. If more agents are missing than
 * --recovery_agent_removal_limit allows, this master has probably lost its network, and
 * the agents are alive. So the master marks no agent unreachable until enough have come
 * back, or until an operator restarts the masters with a higher limit. */

/* MASTER_EV_QUEUE. A missing agent may be in the queue, so its time is prolonged. */
void master_note_queue(struct master *m, bool has_queue);
/* TIMER_MISSING_AGENTS: the time to come back is over. */
void master_missing_agents_decide(struct master *m);
/* Part of each step: if the master has held back because too many agents were missing,
 * and enough have come back since, mark the rest unreachable. */
void master_missing_agents_settle(struct master *m);

#endif
