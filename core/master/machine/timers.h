/* Timers of agents, frameworks and offers, and of the leadership itself. They are in one
 * heap, and on_tick() in master.c calls the function that belongs to the timer's kind.
 */
#ifndef MU_MASTER_MACHINE_TIMERS_H
#define MU_MASTER_MACHINE_TIMERS_H

#include "master/machine/structs.h"

void master_timer_init(struct master_timer *t, void *owner);
/* Start t. If t is running already, it restarts with the new kind and delay. */
void master_timer_set(struct master *m,
                      struct master_timer *t,
                      enum master_timer_kind kind,
                      uint64_t after_ms);
void master_timer_stop(struct master *m, struct master_timer *t);

#endif
