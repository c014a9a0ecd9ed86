/* SUBSCRIBE: streams of events for people and tools that follow the cluster.
 *
 * A subscriber first gets a snapshot of the cluster, and then each change. It gets only
 * what it may see. If there are too many subscribers, the oldest stream ends. All streams
 * end when this master does not lead any more. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_SUBSCRIBERS_H
#define MU_OPERATOR_MASTER_SUBSCRIBERS_H

#include "operator/operator_call.h"

struct master_driver;
struct subscribers;

/* max is the value of --max_operator_event_stream_subscribers. It must be at least 1. */
struct subscribers *
subscribers_create(const struct mu_host *host, struct master_driver *driver, size_t max);
void subscribers_add(struct subscribers *s, struct operator_call *c);
size_t subscribers_count(const struct subscribers *s);
/* End all streams. Call this before the driver is destroyed. NULL is accepted. */
void subscribers_destroy(struct subscribers *s);

#endif
