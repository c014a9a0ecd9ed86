/* Decides when an instance of a Compose service without checks is ready: when it accepts
 * connections on its required ports. These are the ports of its domains, and the targets
 * of the published ports that have answered before.
 *
 * The agent only observes the ports (apps/port_check.h). It gets those checks with
 * SET_CHECKS while the task runs, so they are no part of a definition, and a change of
 * them restarts nothing. lib/probe/README.md describes the whole mechanism. */
#ifndef MU_APPS_MACHINE_HEALTH_LISTENERS_H
#define MU_APPS_MACHINE_HEALTH_LISTENERS_H

#include <muster/task.h>

#include "base/vec.h"
#include "domain/app/verdict.h"
#include "machine/timers.h"

struct sched_app;
struct sched_task;
struct scheduler;
struct scheduler_task_record;

enum listeners_state {
    /* Final. Tasks that an older leader has launched are in this state too. */
    LISTENERS_READY,
    LISTENERS_AWAITED,
    /* No port is open, and waiting longer would protect nothing. The running deployment
     * or drain counts the instance as up, but it gets no traffic. */
    LISTENERS_EXCUSED
};

struct listener {
    uint16_t port; /* of the container */
    bool is_known, is_open;
};

struct task_listeners {
    /* In the order of the agent's checks. The list only grows, so that a result which is
     * on its way keeps its meaning. */
    MU_VEC(struct listener) probed;
    enum listeners_state state;
    uint16_t closed_port; /* the port to name to users; 0: none */
    uint64_t ask_ms;      /* when to send SET_CHECKS; monotonic */
    bool is_reported;     /* the agent has responded with a result for each port */
    bool blocks_release;  /* despite LISTENERS_READY, because of closed_port */
};

struct app_listeners {
    MU_VEC(uint16_t) answered; /* published ports, by their numbers on the gateways */
    struct sched_timer timer;
};

static inline bool listeners_are_awaited(const struct task_listeners *l)
{
    return l->state == LISTENERS_AWAITED || l->blocks_release;
}

/* Call this for a new task, before its record is made. */
void listeners_begin(struct sched_task *t);
/* Take the results of an update of t. `results` may be NULL. */
void listeners_take(struct scheduler *s,
                    struct sched_task *t,
                    const struct mu_check_results *results);
/* Update the state of the app's tasks. Call this before the app's goal is pursued. */
void listeners_settle(struct scheduler *s, struct sched_app *a);
/* Judge t by the results of its checks and by its ports. */
struct verdict listeners_verdict(const struct sched_task *t);
void listeners_load(struct sched_task *t, const struct scheduler_task_record *r);

#endif
