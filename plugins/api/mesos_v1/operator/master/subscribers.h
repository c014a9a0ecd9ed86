/* SUBSCRIBE: streams of events for people and tools that follow the cluster.
 *
 * A subscriber first gets a snapshot of the cluster, and then each change. It gets only
 * what it may see. If there are too many subscribers, the oldest stream ends. All streams
 * end when this master does not lead any more. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_SUBSCRIBERS_H
#define MU_OPERATOR_MASTER_SUBSCRIBERS_H

#include <muster/locked/api.h>
#include <muster/locked/master.h>

#include "operator/operator_call.h"

struct subscribers;

/* max is the value of --max_operator_event_stream_subscribers. It must be at least 1. */
struct subscribers *subscribers_create(const struct mu_master *master, size_t max);
void subscribers_add(struct subscribers *s, struct operator_call *c);
void subscribers_tell(struct subscribers *s, const struct master_news *news);
void subscribers_end_all(struct subscribers *s);
size_t subscribers_count(const struct subscribers *s);
/* End all streams. Call this before the master is destroyed. NULL is accepted. */
void subscribers_destroy(struct subscribers *s);

#endif
