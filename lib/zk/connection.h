/* A TCP connection to one ZooKeeper server. It sends and receives frames.
 *
 * All functions and events run on the loop thread, and no event is emitted inside a call
 * of these functions. `lost` is emitted at most once and is the last event. The owner
 * must call zkc_close() even after `lost`. */
#ifndef ZK_CONNECTION_H
#define ZK_CONNECTION_H

#include <muster/buf.h>
#include <muster/host.h>

struct sockaddr;
struct zkc;

struct zkc_events {
    void (*connected)(void *arg);
    /* frame does not include the length field. The callee borrows the memory for the call
     * and may change it. */
    void (*frame)(void *arg, char *frame, size_t len);
    void (*lost)(void *arg, const char *why);
};

struct zkc *zkc_open(const struct mu_host *host,
                     const struct sockaddr *address,
                     const struct zkc_events *events,
                     void *arg);
/* Send all further events to another receiver. */
void zkc_hand_over(struct zkc *c, const struct zkc_events *events, void *arg);
void zkc_send(struct zkc *c, const struct mu_buf *frame); /* copies it */
/* No event follows. closed_cb is called when the memory and the socket are released. */
void zkc_close(struct zkc *c, mu_cb closed_cb, void *arg);

#endif
