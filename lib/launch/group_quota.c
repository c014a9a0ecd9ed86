/* See group_quota.h. */
#include "launch/group_quota.h"

#include "base/alloc.h"
#include "base/decimal.h"

bool group_quota_is_set(const struct group_amounts *quota)
{
    for (size_t i = 0; i < GROUP_QUOTA_KINDS; i++) {
        if (quota->milli[i] > 0) {
            return true;
        }
    }
    return false;
}

static void add_times(int64_t *sum, int64_t each, uint64_t count)
{
    int64_t all;
    if (__builtin_mul_overflow(each, count, &all) ||
        __builtin_add_overflow(*sum, all, sum)) {
        *sum = INT64_MAX;
    }
}

void group_quota_add(struct group_amounts *sum, const struct mu_app *app, uint64_t count)
{
    add_times(&sum->milli[GROUP_QUOTA_CPUS], app->cpus_milli + app->executor_cpus_milli,
              count);
    add_times(&sum->milli[GROUP_QUOTA_MEM], app->mem_milli + app->executor_mem_milli,
              count);
    add_times(&sum->milli[GROUP_QUOTA_DISK], app->disk_milli + app->executor_disk_milli,
              count);
    for (size_t i = 0; i < app->disk_count; i++) {
        add_times(&sum->milli[GROUP_QUOTA_DISK], app->disks[i].size_milli, count);
    }
}

void group_quota_add_amounts(struct group_amounts *sum, const struct group_amounts *more)
{
    for (size_t i = 0; i < GROUP_QUOTA_KINDS; i++) {
        add_times(&sum->milli[i], more->milli[i], 1);
    }
}

char *group_quota_excess(const char *group,
                         const struct group_amounts *quota,
                         const struct group_amounts *before,
                         const struct group_amounts *after)
{
    static const char *const units[GROUP_QUOTA_KINDS] = {"CPUs", "MB of memory",
                                                         "MB of disk"};
    for (size_t i = 0; i < GROUP_QUOTA_KINDS; i++) {
        if (quota->milli[i] > 0 && after->milli[i] > quota->milli[i] &&
            after->milli[i] > before->milli[i]) {
            char wanted[32], limit[32];
            (void)mu_milli_format(after->milli[i], false, wanted);
            (void)mu_milli_format(quota->milli[i], false, limit);
            return mu_xasprintf("%.60s would reserve %s %s, and its quota is %s", group,
                                wanted, units[i], limit);
        }
    }
    return NULL;
}
