/* Sends the messages of the v0 protocol (see README.md). This process connects to the
 * address of each peer, with TLS if the cluster uses it, and sends each message as a
 * request. The outbox does not wait for the HTTP responses.
 *
 * Each peer (struct v0_peer) has one connection and one queue, so its messages arrive in
 * order. The peer ends when the connection breaks, when the other side refuses a message,
 * or when more than V0_QUEUE_MAX_BYTES wait. Its unsent messages are then lost.
 *
 * The outbox connects to every address that it is given. So the caller must check
 * addresses that come from untrusted senders. Loop thread only. */
#ifndef MU_MESOS_V0_WIRE_OUTBOX_H
#define MU_MESOS_V0_WIRE_OUTBOX_H

#include <protobuf-c/protobuf-c.h>

#include <muster/host.h>

#include "wire/address.h"

enum v0_outbox_limits {
    V0_CONNECT_TIMEOUT_MS = 10 * 1000,
    V0_QUEUE_MAX_BYTES = 64 * 1024 * 1024,
    /* A closed peer may still be sending its last messages. These limits apply to all
     * such peers together. */
    V0_LEAVING_MAX = 256,
    V0_LEAVING_MAX_BYTES = 64 * 1024 * 1024,
};

struct v0_outbox;
struct v0_peer;

/* The callbacks run from the loop, and never after v0_peer_close(). */
struct v0_peer_events {
    void (*opened)(void *arg); /* the connection is established; may be NULL */
    /* The last event. The peer is already freed, so do not close it. status is
     * MU_E_NOT_FOUND if the process at the address has refused a message, for example
     * because it does not know the name. */
    void (*broken)(void *arg, int status, const char *why);
};

struct v0_outbox *v0_outbox_create(const struct mu_host *host);
/* Close all peers without an event. Call this before the host closes. */
void v0_outbox_destroy(struct v0_outbox *box);

/* Begin to connect. from is the sender of all messages. The addresses are copied, and
 * events must outlive the peer. Returns NULL if this process is stopping. */
struct v0_peer *v0_peer_open(struct v0_outbox *box,
                             const struct v0_address *from,
                             const struct v0_address *to,
                             const struct v0_peer_events *events,
                             void *arg);
/* Queue a message. This also works before the connection is established. The event
 * broken() reports a failure. */
void v0_peer_send(struct v0_peer *p, const ProtobufCMessage *m);
/* Send the queued messages, then close the connection. Do not use p again. p may be NULL.
 */
void v0_peer_close(struct v0_peer *p);

/* Send one message, then close its connection. If an earlier message to the same address
 * still waits, both messages share the connection and keep their order. If the message is
 * lost, the log and the metric v0/sends_failed record the loss. */
void v0_outbox_send_once(struct v0_outbox *box,
                         const struct v0_address *from,
                         const struct v0_address *to,
                         const ProtobufCMessage *m);

#endif
