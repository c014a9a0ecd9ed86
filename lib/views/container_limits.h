/* The requests and limits that the statistics of a container show, in Mesos' v0 and v1
 * APIs. A request is what the container has asked for, which Mesos calls a soft limit.
 * Loop thread only. */
#ifndef PLUG_CONTAINER_LIMITS_H
#define PLUG_CONTAINER_LIMITS_H

#include <muster/kind/api.h>

/* The requests of the containers of custom executors: the executor and its tasks. */
struct plug_requests {
    struct plug_request *v;
    size_t count, cap;
};
void plug_requests_read(struct plug_requests *out, const struct mu_core *core);
void plug_requests_release(struct plug_requests *r);

struct plug_limits {
    int64_t cpus_milli, soft_cpus_milli;
    uint64_t mem_bytes, soft_mem_bytes;
};
/* The limits of the container of t. Monitoring tools divide by the limits, so a container
 * without a limit shows its request there. */
struct plug_limits plug_limits_of(const struct plug_requests *requests,
                                  const struct mu_local_task_row *t,
                                  const struct mu_container_usage *usage);

#endif
