/* The streams on which this replica receives. The replica requests a stream from each
 * address in the list of masters. When a stream ends, the replica requests it again.
 * links.h describes the streams. */
#ifndef RLOG_INCOMING_H
#define RLOG_INCOMING_H

#include "streams.h"

/* Connect to this address. Do nothing if it is this master's own address or is in use
 * already. */
void rlog_incoming_begin(struct rlog_links *l, const char *address);
/* End the stream, because its address is not in the list of masters any more. */
void rlog_incoming_end(struct rlog_incoming *d);
/* Return true if the address counts as a known master. */
bool rlog_incoming_is_counted(const struct rlog_incoming *d);
/* If the links are closing and no stream is left, free the links and call the callback of
 * rlog_links_close(). */
void rlog_incoming_maybe_closed(struct rlog_links *l);

#endif
