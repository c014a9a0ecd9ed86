/* Receives the messages of the v0 protocol (see README.md) for one name of this process,
 * such as "master".
 *
 * A message is a request POST /<name>/<full name of its type> with protobuf in the body.
 * A header names the sender. The HTTP status 202 only confirms the receipt. A reply is a
 * separate message (outbox.h). The messages of one connection are delivered in order.
 *
 * A driver (Mesos' library inside a scheduler or executor) cannot use HTTP
 * authentication. So the routes are open to every client that reaches the port, and the
 * owner of the inbox decides which senders to trust. Loop thread only. */
#ifndef MU_MESOS_V0_WIRE_INBOX_H
#define MU_MESOS_V0_WIRE_INBOX_H

#include <protobuf-c/protobuf-c.h>

#include <muster/locked/api.h>

#include "wire/address.h"

struct v0_inbox;

struct v0_message {
    struct v0_address sender; /* as the sender claims it */
    char source[V0_IP_MAX];   /* the connection's source IP; "": not over IP */
    const char *key;          /* secret key in the path; "": none */
    const ProtobufCMessageDescriptor *type;
    /* Not decoded, so that the owner can refuse unknown senders cheaply. */
    const char *body;
    size_t body_len;
    const char *peer; /* the source with its port */
    /* The address at which the sender has reached this process. A host can have several
     * addresses, and a driver ignores replies from any address but this one. */
    struct v0_address receiver;
    struct mu_http_exchange *exchange; /* private */
};

struct v0_inbox_config {
    const struct mu_locked_core *core;
    const char *listener; /* "master" or "agent" */
    const char *name;     /* such as V0_MASTER_NAME */
    /* The address of this process, for messages whose Host header does not contain a
     * usable address. ip may be NULL. */
    const char *ip;
    uint32_t port;
    /* The message types that this name accepts. The server answers other types with
     * 404. */
    const ProtobufCMessageDescriptor *const *types;
    size_t type_count;
    /* Return 0 to deliver the message now. Otherwise return how long the message must
     * wait before the inbox calls wait_ms again. Later messages of the same connection
     * wait behind it. This function may be NULL. */
    uint64_t (*wait_ms)(void *arg, const struct v0_message *m);
    /* Handle a message, which is valid during the call. Return true if the sender is a
     * known peer. The sender's connection then stays open while it is idle
     * (keep() of struct mu_locked_core). */
    bool (*message)(void *arg, const struct v0_message *m);
    /* The connection of a known peer has ended, and all its messages have been delivered.
     * See v0_inbox_peer_id(). May be NULL. */
    void (*lost)(void *arg, uint64_t peer_id);
    void *arg;
};

/* cfg is copied, but what it points to must outlive the inbox. */
struct v0_inbox *v0_inbox_create(const struct v0_inbox_config *cfg);
/* Register the HTTP routes. Messages are delivered until the HTTP server has stopped. */
MU_NODISCARD int v0_inbox_start(struct v0_inbox *in, struct mu_error *err);
/* Call this after the HTTP server has stopped. */
void v0_inbox_destroy(struct v0_inbox *in);

/* Return the id of the peer with this address, as lost() receives it. */
uint64_t v0_inbox_peer_id(const struct v0_inbox *in, const struct v0_address *peer);

/* Decode the body as m->type. The caller frees the result with mesos_message_destroy().
 * If the body is malformed, the function logs that and returns NULL. */
void *v0_inbox_decode(struct v0_inbox *in, const struct v0_message *m);
/* Return true if m has the sender address of a known peer, but arrived on a different
 * connection while that peer's connection is still open. */
bool v0_inbox_has_rival(const struct v0_inbox *in, const struct v0_message *m);
/* Count a message that has no effect, and log the reason. Any client can send messages
 * and could flood the log. So only a few lines per minute are warnings, and the rest are
 * debug lines. */
void v0_inbox_drop(struct v0_inbox *in, const struct v0_message *m, const char *why);

#endif
