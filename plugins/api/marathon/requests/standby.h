/* Handles requests that this master cannot answer itself. The master passes them on to
 * the leader, or keeps them for a limited time until there is a leader. So a client sees
 * a failover only as a slow answer.
 *
 * A request is kept if no leader is known, if the leader still loads its state, or if the
 * leader does not accept the connection. Kept requests are tried again after short
 * pauses, in the order of their arrival, for --marathon_leader_wait at most. Then they
 * are answered with 503 and Retry-After.
 *
 * A change that has reached a leader is never sent a second time, because it may have
 * been carried out. The exception is a change that the leader reports as not accepted
 * (PLUG_NOT_TAKEN in kit/hops.h). Requests that only read may be repeated. Event
 * streams are redirected to the leader. */
#ifndef MRT_STANDBY_H
#define MRT_STANDBY_H

#include "marathon.h"

#define MRT_STANDBY_POLL_MS 10u
/* Maximum number of requests that are kept or passed on at the same time. More are
 * refused with 503. */
#define MRT_STANDBY_MAX 1000u
/* Maximum number of requests that are passed on to the leader at the same time. Further
 * requests wait. */
#define MRT_STANDBY_CALLS_MAX 64u
/* Maximum total size of the bodies of all kept and passed-on requests. A request that
 * would exceed it is refused with 503. */
#define MRT_STANDBY_BODY_BYTES (64u * 1024 * 1024)

/* Take over the request rq, which this process cannot answer because
 * mrt_refresh_leadership() returned `code`. rq is copied. If this process becomes ready
 * to answer meanwhile, it calls again(rq), which handles the request from the
 * beginning. */
void mrt_standby_take(const struct mrt_request *rq,
                      int code,
                      void (*again)(struct mrt_request *rq));
/* The pause before kept requests are tried again. `leads`: this master is elected.
 * waited_ms is the age of the oldest request. */
uint64_t mrt_standby_pause_ms(bool leads, uint64_t waited_ms);
/* Answer all kept requests with 503, and cancel the calls to the leader. */
void mrt_standby_stop(struct mrt *m);

#endif
