/* Event callbacks: the leader sends each event by POST to a list of URLs, for clients
 * that cannot read an event stream. Enabled by --event_subscriber=http_callback. */
#ifndef MRT_CALLBACKS_H
#define MRT_CALLBACKS_H

#include "marathon.h"

/* The PEM files for the URLs of --http_endpoints, borrowed from the flags. NULL: none. */
struct mrt_tls_files {
    const char *ca, *cert, *key;
};

/* endpoints: the URLs of --http_endpoints, which are copied. timeout_ms: the time limit
 * for one POST. */
void mrt_callbacks_create(struct mrt *m,
                          const char *const *endpoints,
                          size_t count,
                          const struct mrt_tls_files *tls,
                          uint64_t timeout_ms);
void mrt_callbacks_start(struct mrt *m);
/* Stop sending, and cancel the requests that have not ended. */
void mrt_callbacks_stop(struct mrt *m);
void mrt_callbacks_destroy(struct mrt *m);
/* The URLs of --http_endpoints. NULL: callbacks are off. */
const struct mu_strings *mrt_callbacks_endpoints(const struct mrt *m);
/* Send an event that does not come from the core to all receivers. json: one object. */
void mrt_callbacks_publish(struct mrt *m, const struct mu_buf *json);

#endif
