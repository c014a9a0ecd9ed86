/* See rolling.h. Capacities are parts per million, so that rounding up and down is
 * exact. */
#include "machine/deployments/rolling.h"

#define PPM UINT64_C(1000000)

void rolling_limits(uint32_t n,
                    const struct mu_upgrade_strategy *upgrade,
                    bool tied,
                    uint32_t healthy,
                    struct rolling_limits *out)
{
    uint64_t min_healthy = ((uint64_t)n * upgrade->min_health_ppm + PPM - 1) / PPM;
    /* Only one instance may use a volume of a tied app. So a tied app gets no additional
     * instances, whatever its upgrade strategy allows. */
    uint64_t max_over = tied ? 0 : upgrade->max_over_ppm;
    uint64_t max_capacity = (uint64_t)n * (PPM + max_over) / PPM;
    /* If both limits are equal, no instance could be killed or launched. Like Marathon,
     * relax one limit by one instance. */
    if (tied && n > 0 && min_healthy == max_capacity) {
        min_healthy--;
    } else if (!tied && min_healthy == max_capacity && max_capacity <= healthy) {
        max_capacity++;
    }
    uint64_t kill = healthy > min_healthy ? healthy - min_healthy : 0;
    *out = (struct rolling_limits){
        .min_healthy = (uint32_t)min_healthy,
        .max_capacity = max_capacity < UINT32_MAX ? (uint32_t)max_capacity : UINT32_MAX,
        .kill_now = (uint32_t)kill,
    };
}
