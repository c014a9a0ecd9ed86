/* Reads how much CPU time and memory the whole host uses, from /proc. */
#ifndef MU_AGENT_DRIVER_USAGE_HOST_H
#define MU_AGENT_DRIVER_USAGE_HOST_H

#include <muster/kind/containerizer.h>

/* Read /proc/stat and /proc/meminfo. The kernel computes these files, which takes up to a
 * few milliseconds on a large host, so call this on a worker thread. */
MU_NODISCARD int usage_host_read(struct mu_container_usage *out);

/* Parse the contents of /proc/stat and /proc/meminfo. Both functions return -EINVAL if a
 * value is missing. */
MU_NODISCARD int usage_host_parse_cpu(const char *stat, struct mu_container_usage *out);
MU_NODISCARD int usage_host_parse_mem(const char *meminfo,
                                      struct mu_container_usage *out);

#endif
