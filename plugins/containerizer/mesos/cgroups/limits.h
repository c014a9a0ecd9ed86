/* Computes cgroup settings from a task's resources, in the same way as Mesos. Does no
 * I/O.
 *
 * CPU weight: cpu.shares = max(1024 * cpus, 2) with v1, cpu.weight = max(100 * cpus, 1)
 * with v2. The CPU quota, if there is one, is max(100 ms * cpus, 1 ms) in each period of
 * 100 ms. Memory: the soft limit and the hard limit are both the task's `mem`, but at
 * least 32 MiB. With v2, these limits are memory.low and memory.max. If the task
 * specifies `limits` in addition to its resources, those values replace the quota and the
 * hard memory limit. */
#ifndef NAT_CGROUPS_LIMITS_H
#define NAT_CGROUPS_LIMITS_H

#include <muster/task.h>

#include "containers/docker/description.h"

#define NAT_MEMORY_MIN_BYTES (INT64_C(32) << 20)
#define NAT_OTHER_HIERARCHIES_MAX 9

/* The paths of this host's cgroups. A path is empty if the group is missing, or the agent
 * may not use it. */
struct nat_layout {
    bool is_v2;
    bool has_cpu, has_memory, has_pids; /* these limits can be set */
    bool has_swap;                      /* the kernel can limit swap */
    /* Parents of the containers' groups, such as "/sys/fs/cgroup/memory/muster". v2 uses
     * only the member `unified`. With v1, cpu and cpuacct may be one hierarchy. Then
     * cpuacct is empty. */
    char cpu[256], cpuacct[256], memory[256], unified[256];
    /* A supervisor moves from the agent's groups to groups below these paths. So the
     * supervisor survives when a service manager kills all processes in the agent's
     * group. A path is empty if the agent is in no such group. */
    char leave_v1[256], leave_v2[256];
    /* v1: the parent of the groups of containers with an image. It lies below the agent's
     * own group, so containers use only the agent's CPUs. */
    char cpuset[256];
    /* v1: parents of further groups, which only containers of the type DOCKER have. The
     * first such container creates the parents. */
    char devices[256], pids[256];
    /* v1: the hierarchies in which Muster sets nothing. systemd and Docker in Docker need
     * them, so those containers get a group at others_top/NAME/others_root/ID. */
    char others[NAT_OTHER_HIERARCHIES_MAX][32], others_top[128], others_root[128];
    size_t other_count;
    bool has_joint_cpu; /* v1: cpu and cpuacct are one hierarchy */
};

struct nat_limit_flags {
    bool has_quota;      /* cpus is a hard limit, too */
    bool has_swap_limit; /* the memory limit includes swap */
};

/* Compute the settings for the groups of container `id`, as pairs of file path and value.
 * A resource that is not given gets no setting. limits: the task's own limits, or
 * NULL. */
void nat_limits_make(const struct nat_layout *layout,
                     const struct nat_limit_flags *flags,
                     const char *id,
                     const struct mu_resources *resources,
                     const struct mu_limits *limits,
                     struct mu_pairs *out_settings);
/* The same for a container of the type DOCKER, with Docker's defaults. */
void nat_limits_make_docker(const struct nat_layout *layout,
                            const char *id,
                            const struct mu_container_limits *limits,
                            struct mu_pairs *out_settings);
/* The requested memory in bytes. 0: none is requested. */
int64_t nat_limits_memory_bytes(const struct mu_resources *resources);
/* The task's own memory limit, or else the requested memory. 0: there is no limit. */
int64_t nat_limits_hard_bytes(const struct mu_resources *resources,
                              const struct mu_limits *limits);

#endif
