/* Reads a container's CPU and memory usage from its control groups. This costs much less
 * than a call to the engine. It works only if the agent sees the container's processes
 * and groups, as it does on the engine's host. */
#ifndef DKR_CONTAINER_GROUPS_H
#define DKR_CONTAINER_GROUPS_H

#include "instance.h"

/* root is the directory of the control groups, usually /sys/fs/cgroup. pid is the
 * container's first process. -ESRCH: the groups cannot be found or read. Call it on a
 * worker thread. */
MU_NODISCARD int dkr_groups_usage(const char *root,
                                  int64_t pid,
                                  const char *engine_id,
                                  struct mu_container_usage *out);
/* Find the directory of one hierarchy. `text` is the content of /proc/PID/cgroup.
 * controller "" means v2. Returns false if the directory is not found. The function is
 * public for tests. */
MU_NODISCARD bool dkr_groups_find(const char *root,
                                  const char *text,
                                  const char *controller,
                                  const char *engine_id,
                                  char *out,
                                  size_t size);

#endif
