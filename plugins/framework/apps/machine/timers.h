/* The timers of the scheduler. One heap holds them all. scheduler_step() runs the timers
 * that are due. */
#ifndef MU_APPS_MACHINE_TIMERS_H
#define MU_APPS_MACHINE_TIMERS_H

#include <stdint.h>

#include <muster/time.h>

#include "base/heap.h"

struct scheduler;

enum sched_timer_kind {
    TIMER_TASK = 1,
    TIMER_APP,     /* end of a launch delay */
    TIMER_PORTS,   /* see health/listeners.h */
    TIMER_WALK,    /* end of a pause between task scans: deployments/converge.c */
    TIMER_AHEAD,   /* PREPARE is repeated: deployments/ahead.h */
    TIMER_PLACES,  /* the prepared agents are not awaited any longer */
    TIMER_RESOLVE, /* the next question or commit: deployments/resolving.h */
    TIMER_RELEASE, /* end of a watch or a deadline: releases/judge.c */
    TIMER_RUNS,    /* a sweep is repeated: releases/runs.h */
    TIMER_KILLS,   /* the next KILLs of a large request are sent: tasks/kills.h */
    TIMER_RECONCILE,
    TIMER_UNSURE,
    TIMER_SCALE,
    TIMER_REVIVE,
    TIMER_SPREAD, /* launch/spread.h */
    TIMER_HOLD,   /* launch/vacancies.h */
    TIMER_STORE,
    TIMER_STORE_SLOW,
    TIMER_LOAD,
    TIMER_LEAVING,  /* the maintenance of an agent begins or ends */
    TIMER_MOVES,    /* a move or a spread is due: moves/rebalance.h */
    TIMER_HOMES,    /* the volumes of a home were not created in time */
    TIMER_PAUSE,    /* the hold of a home lapses: homes/pauses.h */
    TIMER_RETURNS,  /* launches have waited long enough: orphans/wait.h */
    TIMER_REDEPLOY, /* adopted tasks may be outdated: orphans/adopt.h */
};
struct sched_timer {
    struct mu_heap_node node;
    uint32_t kind;
};

/* Let t fire at monotonic time at_ms. MU_NEVER_MS switches it off. */
void timer_set(struct scheduler *s, struct sched_timer *t, uint64_t at_ms);
/* Switch off the next timer that is due and return it. NULL: none is due. Timers with
 * equal times are returned in the order in which they were set. */
struct sched_timer *timer_take_due(struct scheduler *s);

static inline uint64_t later_ms(uint64_t from_ms, uint64_t by_ms)
{
    return by_ms > UINT64_MAX - from_ms ? UINT64_MAX : from_ms + by_ms;
}

static inline uint64_t sooner_ms(uint64_t x_ms, uint64_t y_ms)
{
    return x_ms < y_ms ? x_ms : y_ms;
}

#endif
