/* Moves the instances of an app off the agents that are drained or in maintenance
 * (leaving.h). plan.h has the rules. */
#ifndef MU_APPS_MACHINE_MOVES_MOVES_H
#define MU_APPS_MACHINE_MOVES_MOVES_H

#include <stdbool.h>
#include <stdint.h>

struct goal;
struct sched_app;
struct scheduler;

/* The part of an app's state that belongs to this module. */
struct moving {
    /* An offer was found that would fit a replacement: see asks_for_room in plan.h. */
    bool has_room;
    bool is_hold_logged; /* see is_held in plan.h */
    /* After a kill, fewer instances were up than the app demands. This must never happen,
     * so scheduler_check() fails if the flag is set. */
    bool broke_min_health;
    bool awaits_spread;   /* see rebalance.h */
    uint64_t launched_ms; /* monotonic: the last launch by this leader; 0: none */
};

/* Kill the app's leaving instances that have been replaced, and set how many instances
 * must be launched. Do not call this during a restart, because a restart replaces the
 * leaving instances itself. */
void moves_settle(struct scheduler *s, struct sched_app *a, const struct goal *g);
/* The app has asked whether a replacement would fit (launch_entry.only_checks_room), and
 * an offer has enough resources. */
void moves_found_room(struct scheduler *s, struct sched_app *a);

#endif
