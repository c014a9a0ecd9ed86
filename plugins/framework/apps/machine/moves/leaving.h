/* The agents that the master asks this scheduler to leave, and the tasks on them.
 *
 * The master asks with INVERSE_OFFERS. A drained agent must be left at once. For planned
 * maintenance, the inverse offer contains the time at which the maintenance begins. The
 * tasks on such an agent are marked with sched_task.is_leaving, and the code in moves.c
 * replaces them.
 *
 * The scheduler does not store these requests in its registry. The master keeps them, and
 * repeats them whenever the scheduler subscribes. So the next leader receives them
 * too. */
#ifndef MU_APPS_MACHINE_MOVES_LEAVING_H
#define MU_APPS_MACHINE_MOVES_LEAVING_H

#include <stdbool.h>

#include "base/omap.h"
#include "machine/timers.h"

struct known_host;
struct mu_agent_id;
struct mu_msg;
struct mu_offer;
struct scheduler;

struct leaving {
    struct mu_omap agents;    /* id -> struct leaving_agent */
    struct sched_timer timer; /* the next time at which maintenance begins or ends */
    uint32_t tasks;           /* tasks that must leave; counted in tasks/tasks.c */
};

/* Handle the message INVERSE_OFFERS or RESCIND_INVERSE. */
void leaving_on_message(struct scheduler *s, const struct mu_msg *m);
/* The master has removed this agent. */
void leaving_forget(struct scheduler *s, const struct mu_agent_id *agent_id);
/* Must the tasks on this agent leave now? */
bool leaving_is_due(const struct scheduler *s, const struct mu_agent_id *agent_id);
/* May new tasks start on this host now? */
bool leaving_takes_tasks(const struct scheduler *s, const struct known_host *h);
void leaving_on_timer(struct scheduler *s);
/* The master offers resources of an agent. Returns true if no task may start on that
 * agent, because the agent's maintenance begins soon. */
bool leaving_refuses(struct scheduler *s, const struct mu_offer *o);
void leaving_clear(struct scheduler *s);

#endif
