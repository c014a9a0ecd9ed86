/* Reads how much CPU time and memory the processes of a control group have used. Call
 * these functions on a worker thread. */
#ifndef PLUG_CGROUP_USAGE_H
#define PLUG_CGROUP_USAGE_H

#include <muster/kind/containerizer.h>

/* Both functions fill in *out, which the caller has zeroed. The memory figure
 * includes shared memory, but no cached files. They return false if the CPU time or the
 * memory figure cannot be read. */
bool plug_cgroup_usage_v2(const char *dir, struct mu_container_usage *out);
/* cpu_dir is in the hierarchy of the controller cpuacct. */
bool plug_cgroup_usage_v1(const char *cpu_dir,
                          const char *memory_dir,
                          struct mu_container_usage *out);

#endif
