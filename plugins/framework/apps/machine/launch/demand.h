/* Tells the master whether offers are wanted. */
#ifndef MU_APPS_MACHINE_LAUNCH_DEMAND_H
#define MU_APPS_MACHINE_LAUNCH_DEMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "machine/timers.h"

struct demand {
    bool suppressed; /* SUPPRESS was sent, and no REVIVE after it */
    /* Set when an app may be able to use offers that were declined. demand_settle() then
     * sends REVIVE. */
    bool new_work;
    bool awaits_network; /* an app of the private network has refused an offer */
    uint64_t revives;    /* REVIVEs sent */
    uint64_t revived_ms; /* monotonic time of the last REVIVE */
    uint64_t declines;   /* offers declined since the last REVIVE */
    uint64_t offered_ms; /* mono time of the last offer; 0: none */
    struct sched_timer timer;
    /* When apps that have passed over offers ask for them again: spread.h. */
    struct sched_timer spread_timer;
};

/* The scheduler is about to answer a round of offers. If it needs no further offers, send
 * SUPPRESS first. Otherwise the first answer would bring the next message of offers. */
void demand_before_answers(struct scheduler *s);
/* Is exactly one instance ready to launch? */
bool demand_is_single(const struct scheduler *s);
/* Send REVIVE or SUPPRESS if the launch queue calls for it. */
void demand_settle(struct scheduler *s);

#endif
