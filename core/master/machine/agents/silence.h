/* Notices within seconds that a host has fallen silent.
 * core/master/machine/agents/README.md has the reasons. Nothing is stored, no task
 * changes its state, and only the frameworks of this process are affected. timeouts.h has
 * the slower time-outs that all frameworks see.
 *
 * The leader counts rounds of one second instead of reading the clock, so time in which
 * it could not listen does not count. An agent without a message then
 *
 * - is silent. This is a fact, and the views always show it.
 * - seems dead. This is a verdict, which allows stand-ins.
 * - is overdue, if it has not returned after a failover in the time that other agents get
 *   after a disconnection. For the frameworks of this process, it is then unreachable.
 *
 * The next message of the agent ends all three. */
#ifndef MU_MASTER_MACHINE_AGENTS_SILENCE_H
#define MU_MASTER_MACHINE_AGENTS_SILENCE_H

#include "master/machine/structs.h"

/* The registry has been read. */
void master_silence_begin(struct master *m);
/* TIMER_SILENCE. An answer may have been waiting for this master for up to late_ms. */
void master_silence_on_round(struct master *m, uint64_t late_ms);
/* Agent a registers. The caller reports it, after its tasks. */
void master_silence_reset(struct master *m, struct master_agent *a);
/* The active agent a has sent a message. */
void master_silence_end(struct master *m, struct master_agent *a);
/* A private registry lists no agents of earlier leaders. Are those overdue by now? */
bool master_silence_are_unlisted_overdue(const struct master *m);

/* Has a whole round passed without an answer? */
static inline bool master_agent_is_late(const struct master_agent *a)
{
    return a->silence.rounds >= 2;
}

#endif
