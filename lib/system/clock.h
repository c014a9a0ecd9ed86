/* The monotonic clock and the wall clock of the process. Code that measures or waits uses
 * the monotonic clock and usually gets the time as an argument. The wall clock gives time
 * stamps to print or to store. Never compare the two.
 *
 * No other file of the core reads a clock, except that core/http uses the time of libuv's
 * loop. Any thread. */
#ifndef MU_SYSTEM_CLOCK_H
#define MU_SYSTEM_CLOCK_H

#include <stdint.h>

/* Milliseconds of a clock that never steps back and keeps running while the machine is
 * suspended. Only differences have a meaning, because the clock starts at an arbitrary
 * point. */
uint64_t rt_clock_now_ms(void);
/* Microseconds, to measure how long something took. This clock stops while the machine is
 * suspended. Compare its values only with each other. */
uint64_t rt_clock_now_us(void);
/* Microseconds of processor time that the calling thread has used. */
uint64_t rt_clock_processor_us(void);
/* Milliseconds since 1970, from the host's wall clock. */
int64_t rt_clock_wall_ms(void);

#endif
