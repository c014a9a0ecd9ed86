/* The arithmetic of a rolling restart. Pure.
 *
 * The app should have n instances when the restart is over. During the restart, at least
 * min_healthy instances stay healthy, and at most max_capacity instances exist at once.
 * If these two limits are equal and all instances are healthy, no instance could be
 * killed or launched. In that case max_capacity is raised by one. The exception is a
 * "tied" app, whose volumes only one instance may use. A tied app never has more than n
 * instances, so its min_healthy is lowered by one instead. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_ROLLING_H
#define MU_APPS_MACHINE_DEPLOYMENTS_ROLLING_H

#include <muster/app.h>

struct rolling_limits {
    uint32_t min_healthy, max_capacity;
    uint32_t kill_now; /* healthy instances that may be killed at this moment */
};

/* `tied` is true if an old instance must end before its replacement starts, because only
 * one instance may use a volume (see app_is_tied()). `healthy` is the number of instances
 * of the old and the new version that the caller counts as healthy, excluding instances
 * that are being killed. A restart also counts old instances that run but are not up: see
 * serving() in converge.c. */
void rolling_limits(uint32_t n,
                    const struct mu_upgrade_strategy *upgrade,
                    bool tied,
                    uint32_t healthy,
                    struct rolling_limits *out);

#endif
