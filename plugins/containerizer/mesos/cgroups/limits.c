#include "limits.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#define PERIOD_US INT64_C(100000)
#define QUOTA_MIN_US INT64_C(1000)
#define SHARES_PER_CPU INT64_C(1024)
#define SHARES_MIN INT64_C(2)
#define SHARES_MAX INT64_C(262144) /* the kernel's */
#define WEIGHT_PER_CPU INT64_C(100)
#define WEIGHT_MAX INT64_C(10000) /* the kernel's */

static int64_t clamp(int64_t v, int64_t low, int64_t high)
{
    return v < low ? low : v > high ? high : v;
}

/* Return milli * per_unit / 1000. On overflow, return a very large number, which is as
 * good as the exact value for a limit. */
static int64_t scale(int64_t milli, int64_t per_unit)
{
    int64_t v;
    return __builtin_mul_overflow(milli, per_unit, &v) ? INT64_MAX / 1000 : v / 1000;
}

static void put(struct mu_pairs *out,
                const char *parent,
                const char *id,
                const char *file,
                const char *value)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/%s/%s", parent, id, file);
    mu_pairs_add(out, path, value);
}

static void put_number(struct mu_pairs *out,
                       const char *parent,
                       const char *id,
                       const char *file,
                       int64_t value)
{
    char text[24];
    snprintf(text, sizeof(text), "%" PRId64, value);
    put(out, parent, id, file, text);
}

/* If quota_milli is 0, there is no quota, and the task may use all idle processors. */
static void put_cpu_v1(const struct nat_layout *l,
                       const char *id,
                       int64_t cpus_milli,
                       int64_t quota_milli,
                       struct mu_pairs *out)
{
    int64_t shares = clamp(scale(cpus_milli, SHARES_PER_CPU), SHARES_MIN, SHARES_MAX);
    put_number(out, l->cpu, id, "cpu.shares", shares);
    if (quota_milli > 0) {
        int64_t quota = clamp(scale(quota_milli, PERIOD_US), QUOTA_MIN_US, INT64_MAX);
        put_number(out, l->cpu, id, "cpu.cfs_period_us", PERIOD_US);
        put_number(out, l->cpu, id, "cpu.cfs_quota_us", quota);
    }
}

static void put_cpu_v2(const struct nat_layout *l,
                       const char *id,
                       int64_t cpus_milli,
                       int64_t quota_milli,
                       struct mu_pairs *out)
{
    int64_t weight = clamp(scale(cpus_milli, WEIGHT_PER_CPU), 1, WEIGHT_MAX);
    put_number(out, l->unified, id, "cpu.weight", weight);
    if (quota_milli > 0) {
        int64_t quota = clamp(scale(quota_milli, PERIOD_US), QUOTA_MIN_US, INT64_MAX);
        char text[48];
        snprintf(text, sizeof(text), "%" PRId64 " %" PRId64, quota, PERIOD_US);
        put(out, l->unified, id, "cpu.max", text);
    }
}

/* If hard_bytes is 0, there is no hard limit. The memory limit is written before the
 * memsw limit (memory plus swap), because the kernel does not allow a memsw limit below
 * the memory limit. */
static void put_memory(const struct nat_layout *l,
                       bool has_swap_limit,
                       const char *id,
                       int64_t soft_bytes,
                       int64_t hard_bytes,
                       struct mu_pairs *out)
{
    /* When the host runs out of memory, the kernel first reclaims memory from groups that
     * exceed their soft limit. */
    put_number(out, l->is_v2 ? l->unified : l->memory, id,
               l->is_v2 ? "memory.low" : "memory.soft_limit_in_bytes", soft_bytes);
    if (hard_bytes == 0) {
        return;
    }
    put_number(out, l->is_v2 ? l->unified : l->memory, id,
               l->is_v2 ? "memory.max" : "memory.limit_in_bytes", hard_bytes);
    if (has_swap_limit && l->has_swap && l->is_v2) {
        /* v2 has no limit for the sum. So keep the sum within the limit, as Docker does.
         */
        put_number(out, l->unified, id, "memory.swap.max", 0);
    } else if (has_swap_limit && l->has_swap) {
        put_number(out, l->memory, id, "memory.memsw.limit_in_bytes", hard_bytes);
    }
}

static int64_t memory_bytes(int64_t mem_milli)
{
    return clamp(scale(mem_milli, INT64_C(1) << 20), NAT_MEMORY_MIN_BYTES, INT64_MAX);
}

int64_t nat_limits_memory_bytes(const struct mu_resources *resources)
{
    bool has_mem = mu_resources_find(resources, "mem", NULL) != NULL;
    return has_mem ? memory_bytes(mu_resources_scalar(resources, "mem")) : 0;
}

int64_t nat_limits_hard_bytes(const struct mu_resources *resources,
                              const struct mu_limits *limits)
{
    if (limits == NULL || limits->mem_milli == 0) {
        return nat_limits_memory_bytes(resources);
    }
    return limits->mem_milli == MU_UNLIMITED ? 0 : memory_bytes(limits->mem_milli);
}

/* Return the CPU quota. 0: there is none. A task's own limit overrides the agent's
 * --cgroups_enable_cfs. */
static int64_t quota_of(const struct nat_limit_flags *flags,
                        int64_t cpus_milli,
                        const struct mu_limits *limits)
{
    if (limits != NULL && limits->cpus_milli != 0) {
        return limits->cpus_milli == MU_UNLIMITED ? 0 : limits->cpus_milli;
    }
    /* 0 would mean "no quota". So a task with 0 cpus gets the smallest quota. */
    return !flags->has_quota ? 0 : cpus_milli > 0 ? cpus_milli : 1;
}

void nat_limits_make(const struct nat_layout *layout,
                     const struct nat_limit_flags *flags,
                     const char *id,
                     const struct mu_resources *resources,
                     const struct mu_limits *limits,
                     struct mu_pairs *out_settings)
{
    bool has_cpus = mu_resources_find(resources, "cpus", NULL) != NULL;
    int64_t cpus_milli = mu_resources_scalar(resources, "cpus");
    int64_t quota_milli = quota_of(flags, cpus_milli, limits);
    if (has_cpus && layout->has_cpu && layout->is_v2) {
        put_cpu_v2(layout, id, cpus_milli, quota_milli, out_settings);
    } else if (has_cpus && layout->has_cpu) {
        put_cpu_v1(layout, id, cpus_milli, quota_milli, out_settings);
    }
    int64_t soft = nat_limits_memory_bytes(resources);
    int64_t hard = nat_limits_hard_bytes(resources, limits);
    if (soft > 0 && layout->has_memory) {
        put_memory(layout, flags->has_swap_limit, id, soft, hard, out_settings);
    }
}

/* ---- the type DOCKER ---- */

static void put_docker_cpu(const struct nat_layout *l,
                           const char *id,
                           const struct mu_container_limits *limits,
                           struct mu_pairs *out)
{
    int64_t shares = clamp(limits->cpu_shares.value, SHARES_MIN, SHARES_MAX);
    int64_t period =
        limits->cpu_period_us.value > 0 ? limits->cpu_period_us.value : PERIOD_US;
    int64_t quota = limits->cpu_quota_us.value;
    if (limits->nano_cpus.value > 0) {
        period = PERIOD_US;
        quota = clamp(limits->nano_cpus.value / (1000000000 / PERIOD_US), QUOTA_MIN_US,
                      INT64_MAX);
    }
    if (limits->cpu_shares.value > 0 && l->is_v2) {
        put_number(out, l->unified, id, "cpu.weight",
                   clamp(shares * WEIGHT_PER_CPU / SHARES_PER_CPU, 1, WEIGHT_MAX));
    } else if (limits->cpu_shares.value > 0) {
        put_number(out, l->cpu, id, "cpu.shares", shares);
    }
    if (quota > 0 && l->is_v2) {
        char text[48];
        snprintf(text, sizeof(text), "%" PRId64 " %" PRId64, quota, period);
        put(out, l->unified, id, "cpu.max", text);
    } else if (quota > 0) {
        put_number(out, l->cpu, id, "cpu.cfs_period_us", period);
        put_number(out, l->cpu, id, "cpu.cfs_quota_us", quota);
    }
}

static void put_docker_memory(const struct nat_layout *l,
                              const char *id,
                              const struct mu_container_limits *limits,
                              struct mu_pairs *out)
{
    const char *parent = l->is_v2 ? l->unified : l->memory;
    int64_t memory = limits->memory_bytes.value;
    /* By default, a container may use as much swap as memory. */
    int64_t sum = limits->memory_and_swap_bytes.value != 0
                      ? limits->memory_and_swap_bytes.value
                      : 2 * clamp(memory, 0, INT64_MAX / 2);
    if (limits->reserved_bytes.value > 0) {
        put_number(out, parent, id,
                   l->is_v2 ? "memory.low" : "memory.soft_limit_in_bytes",
                   limits->reserved_bytes.value);
    }
    /* v2 has no such setting, so Docker leaves it out there too. */
    if (limits->swappiness.is_given && limits->swappiness.value >= 0 && !l->is_v2) {
        put_number(out, parent, id, "memory.swappiness", limits->swappiness.value);
    }
    if (memory <= 0) {
        return;
    }
    if (l->has_swap && !l->is_v2) {
        /* In an update, the earlier sum may be below the new memory limit. */
        put_number(out, parent, id, "memory.memsw.limit_in_bytes", -1);
    }
    put_number(out, parent, id, l->is_v2 ? "memory.max" : "memory.limit_in_bytes",
               memory);
    if (l->has_swap && sum > 0) {
        put_number(out, parent, id,
                   l->is_v2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes",
                   l->is_v2 ? sum - memory : sum);
    }
}

void nat_limits_make_docker(const struct nat_layout *layout,
                            const char *id,
                            const struct mu_container_limits *limits,
                            struct mu_pairs *out_settings)
{
    if (layout->has_cpu) {
        put_docker_cpu(layout, id, limits, out_settings);
    }
    if (layout->has_memory) {
        put_docker_memory(layout, id, limits, out_settings);
    }
    if (layout->has_pids && limits->pids.value > 0) {
        put_number(out_settings, layout->is_v2 ? layout->unified : layout->pids, id,
                   "pids.max", limits->pids.value);
    }
}
