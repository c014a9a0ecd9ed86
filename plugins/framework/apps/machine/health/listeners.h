/* Applies the rule of readiness.h to the instances of a Compose service: an instance
 * counts as up, and gets traffic, only when it has opened its ports.
 *
 * The app remembers the ports that all its ready instances have open. They are the former
 * ports of each later instance. A release has its own copy (releases/baseline.h). */
#ifndef MU_APPS_MACHINE_HEALTH_LISTENERS_H
#define MU_APPS_MACHINE_HEALTH_LISTENERS_H

#include "domain/app/verdict.h"
#include "machine/health/port_watch.h"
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

/* Times are monotonic, and 0 if the event has not happened under this leader. */
struct task_listeners {
    struct port_watch watch;
    enum listeners_state state;
    uint16_t closed_port; /* the port to name to users; 0: none */
    /* The same for a ready instance, but no release depends on it. */
    uint16_t refusing_port;
    bool is_overdue;    /* it has had its time to open a port */
    bool is_acceptable; /* --allow-fewer-ports would end the wait for closed_port */
    bool is_in_grace;   /* that wait ends by itself */
    bool had_ports;     /* its predecessors have listened */
    /* It gets traffic before it is ready, because no other instance served. Final. */
    bool serves_early;
    bool blocks_release; /* despite LISTENERS_READY, because of closed_port */
    uint64_t listening_ms, ready_ms;
    uint64_t opened_ms; /* it has no health check, and has become ready by its ports */
};

struct app_listeners {
    struct port_set known;
    struct sched_timer timer;
    uint64_t next_walk_ms; /* monotonic */
};

static inline bool listeners_are_awaited(const struct task_listeners *l)
{
    return l->state == LISTENERS_AWAITED || l->blocks_release;
}

static inline bool listeners_hold_traffic(const struct task_listeners *l)
{
    return l->state != LISTENERS_READY && !l->serves_early;
}

/* Call this for a new task, before its record is made. */
void listeners_begin(const struct scheduler *s, struct sched_task *t);
/* Update the state of the app's tasks. Call this before the app's goal is pursued. */
void listeners_settle(struct scheduler *s, struct sched_app *a);
/* Judge t by the results of its checks and by its ports. */
struct verdict listeners_verdict(const struct sched_task *t);
/* Call this when t has its definition. */
void listeners_load(struct sched_task *t, const struct scheduler_task_record *r);

#endif
