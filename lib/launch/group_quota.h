/* What counts towards the quota of a top-level group (`muster quota`).
 *
 * The quota limits reservations, whatever their Mesos role is. The app scheduler stores
 * it and refuses changes that exceed it. The job scheduler delays runs that do not fit
 * into the rest. quota.h is about the quotas of Mesos roles, which the master enforces.
 */
#ifndef MU_LAUNCH_GROUP_QUOTA_H
#define MU_LAUNCH_GROUP_QUOTA_H

#include <muster/app.h>

/* The order of `quota_milli` in struct mu_group_row. */
enum { GROUP_QUOTA_CPUS, GROUP_QUOTA_MEM, GROUP_QUOTA_DISK, GROUP_QUOTA_KINDS };

struct group_amounts {
    int64_t milli[GROUP_QUOTA_KINDS];
};

bool group_quota_is_set(const struct group_amounts *quota);
/* Add the reservations of `count` instances. The sum saturates at INT64_MAX. */
void group_quota_add(struct group_amounts *sum, const struct mu_app *app, uint64_t count);
void group_quota_add_amounts(struct group_amounts *sum, const struct group_amounts *more);
/* Return NULL if the reservations may go from `before` to `after`. Otherwise return a
 * phrase with the figures, which the caller frees. An amount that does not grow is always
 * allowed, so that a group above its quota can still deploy and scale down. */
char *group_quota_excess(const char *group,
                         const struct group_amounts *quota,
                         const struct group_amounts *before,
                         const struct group_amounts *after);

#endif
