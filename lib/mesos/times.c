/* See times.h. */
#include "mesos/times.h"

#include <math.h>

#include "mesos/fields.h"

#define NS_PER_MS 1000000
#define MS_MAX (INT64_MAX / NS_PER_MS)

int64_t mesos_ms_from_ns(int64_t ns)
{
    return ns / NS_PER_MS + (ns % NS_PER_MS > 0);
}

int64_t mesos_ms_from_seconds(double seconds)
{
    if (isnan(seconds)) {
        return -1;
    }
    double ms = nearbyint(seconds * 1000.0);
    if (seconds > 0 && ms < 1) {
        return 1;
    }
    if (fabs(ms) >= (double)MS_MAX) {
        return ms < 0 ? -MS_MAX : MS_MAX;
    }
    return (int64_t)ms;
}

/* A time beyond the year 2262 does not fit into 64 bits of nanoseconds. */
static int64_t to_ns(int64_t ms)
{
    ms = ms > MS_MAX ? MS_MAX : ms;
    return (ms < -MS_MAX ? -MS_MAX : ms) * NS_PER_MS;
}

Mesos__V1__TimeInfo *mesos_time_create(int64_t wall_ms)
{
    Mesos__V1__TimeInfo *m = mesos_message_create(&mesos__v1__time_info__descriptor);
    m->nanoseconds = to_ns(wall_ms);
    return m;
}

Mesos__V1__DurationInfo *mesos_duration_create(int64_t ms)
{
    Mesos__V1__DurationInfo *m =
        mesos_message_create(&mesos__v1__duration_info__descriptor);
    m->nanoseconds = to_ns(ms);
    return m;
}
