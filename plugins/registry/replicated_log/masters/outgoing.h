/* The streams on which this replica sends. Another replica has requested each of them. */
#ifndef RLOG_OUTGOING_H
#define RLOG_OUTGOING_H

#include "streams.h"

/* Parse a decimal id of a replica. Return 0 if it is invalid. */
uint64_t rlog_parse_id(const char *text);
/* Another replica requests its stream. The links own the exchange from now on, and answer
 * it in every case. */
void rlog_outgoing_accept(struct rlog_links *l, struct mu_http_exchange *x);
/* Send a message. If that is not possible, the message is dropped without an error. */
void rlog_outgoing_send(struct rlog_links *l, uint64_t id, const void *data, size_t len);
/* Send an empty frame on each stream. */
void rlog_outgoing_beat(struct rlog_links *l);
/* Call this when the incoming stream from the replica `id` has begun or ended. A replica
 * is up when both streams work. Notify the owner if the replica goes up or down. */
void rlog_outgoing_check(struct rlog_links *l, uint64_t id);
/* Free the stream. The caller has ended the exchange, so no callback follows. */
void rlog_outgoing_free(struct rlog_outgoing *a);
/* Return true if the text looks like HOST:PORT. The check matters because the address is
 * stored in the log and shown to operators. */
bool rlog_is_address(const char *text);

#endif
