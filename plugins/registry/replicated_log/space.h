/* Watches the free space for this master's logs, also while nothing is written.
 *
 * A master whose disk is full logs that, and tells the other masters every few seconds
 * with POST /api/v1/log/full-disk?address=HOST:PORT. So the leader can name a standby
 * with a full disk.
 * All functions run on the loop thread. */
#ifndef RLOG_SPACE_H
#define RLOG_SPACE_H

#include <muster/buf.h>
#include <muster/host.h>

struct rlog_space;

/* peers and peer_count point to the owner's list of
 * masters, which may change at any time. */
struct rlog_space *rlog_space_create(const struct mu_host *host,
                                     char **const *peers,
                                     const size_t *peer_count);
/* Begin to watch. The directory of the logs must exist. */
void rlog_space_start(struct rlog_space *s);
/* Receive the reports of the other masters. */
MU_NODISCARD int rlog_space_serve(struct rlog_space *s, struct mu_error *err);
/* A log could not be opened or written, with this error. */
void rlog_space_failed(struct rlog_space *s, int status);
/* If this master's disk is full, append a sentence that says so. If out is not empty,
 * a semicolon comes first. */
void rlog_space_explain_own(const struct rlog_space *s, struct mu_buf *out);
/* The same for all masters. */
void rlog_space_explain_all(const struct rlog_space *s, struct mu_buf *out);
/* Stop watching. cb is never called inside this call. */
void rlog_space_close(struct rlog_space *s, mu_cb cb, void *arg);
void rlog_space_destroy(struct rlog_space *s); /* accepts NULL */

#endif
