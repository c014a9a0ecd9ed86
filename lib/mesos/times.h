/* Converts times and durations. Messages have nanoseconds, or seconds as a double. We use
 * milliseconds. Any thread may call these functions. */
#ifndef MU_MESOS_TIMES_H
#define MU_MESOS_TIMES_H

#include "mesos/values.pb-c.h"

/* The next two functions round to milliseconds, but a duration greater than 0 does not
 * become 0. */
int64_t mesos_ms_from_ns(int64_t ns);
/* The result is limited to about 292 years, so that it fits into 64 bits of nanoseconds.
 * NaN becomes -1. */
int64_t mesos_ms_from_seconds(double seconds);
Mesos__V1__TimeInfo *mesos_time_create(int64_t wall_ms);
Mesos__V1__DurationInfo *mesos_duration_create(int64_t ms);

#endif
