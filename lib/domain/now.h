/* The time of an event, which the driver passes into every step of a state machine. The
 * machines never read a clock themselves. They base their decisions on the monotonic time
 * mono_ms, because the wall clock may jump. wall_ms is only for users, stored records and
 * ids. */
#ifndef MU_DOMAIN_NOW_H
#define MU_DOMAIN_NOW_H

#include <stdint.h>

struct mu_now {
    uint64_t mono_ms;
    int64_t wall_ms;
};

#endif
