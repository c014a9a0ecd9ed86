/* The client's end of a link to the leading master: one stream from the master, and calls
 * to it. Agents use it, and so does an app scheduler that runs without a master.
 *
 * link_client_set_master says where the master is. The client then calls `up` with a new
 * link number. The first message that the owner sends on that link must register the
 * client. This message opens the stream. When the stream ends, the client calls `down`.
 * After a pause, the client calls `up` with the next number. The pause grows from 20 ms
 * to 2 s and has a random part. When another master is named, the next `up` comes within
 * 10 ms.
 *
 * A report of many tasks is expensive to build and to send. So such an agent first
 * knocks with an empty request, and gets `up` when the leader has room (link_server.h).
 * If the knock fails, `down` comes without an `up`.
 *
 * If a master answers 307, the client follows the redirect to the leader. To keep the
 * messages in order, the client sends one call (an HTTP request) at a time. A call
 * carries all waiting messages, or only the oldest message if the dialect has
 * has_single_calls. Loop thread only. */
#ifndef MU_LINK_LINK_CLIENT_H
#define MU_LINK_LINK_CLIENT_H

#include <muster/host.h>

#include "domain/message.h"

struct link_client;

struct link_client_events {
    void (*up)(void *arg, uint64_t link);
    void (*down)(void *arg, uint64_t link, const char *why);
    /* A message has arrived. msg is valid only during the call. */
    void (*message)(void *arg, uint64_t link, const struct mu_msg *msg);
};

/* The wire format and the rules of a protocol: the agent link or Mesos' scheduler API. */
struct link_dialect {
    const char *path; /* of the calls, such as "/api/v1/agent-link" */
    /* Append the message to out. If it does not fit, out has its overflow flag set. */
    void (*encode)(void *arg, struct mu_buf *out, const struct mu_msg *msg);
    /* The caller releases *out. Its type is MU_MSG_NONE if the client has no use for the
     * record. */
    int (*decode)(void *arg,
                  const char *data,
                  size_t len,
                  struct mu_msg *out,
                  struct mu_error *err);
    /* The body of each call is one message, without RecordIO's length prefix. */
    bool has_single_calls;
    /* The master can refuse the client on an open stream. So the pauses between attempts
     * keep growing until the owner calls link_client_on_welcome(). */
    bool has_welcome;
    /* Called when the master has refused a call. Return true if the link is still usable,
     * and false to connect again. If this pointer is NULL, the client always connects
     * again. */
    bool (*is_only_refused)(void *arg, int status, const char *text);
    /* Return true if the master must not get this message twice. If this pointer is NULL,
     * every message may be sent twice. */
    bool (*is_once)(const struct mu_msg *msg);
    void *arg;
};

struct link_client *link_client_create(const struct mu_host *host,
                                       const struct link_client_events *events,
                                       void *arg);
/* Replace the default dialect, which is the agents' protocol. Call this before the first
 * master is set. dialect is borrowed. */
void link_client_set_dialect(struct link_client *c, const struct link_dialect *dialect);
/* Before each attempt, the client asks cb how many tasks the owner would report. */
void link_client_count_tasks(struct link_client *c, size_t (*cb)(void *arg));
/* host_port is like "10.0.0.1:5050". NULL: no master is known. */
void link_client_set_master(struct link_client *c, const char *host_port);
/* The master that the stream goes to, or will go to. NULL: none is known. */
const char *link_client_master(const struct link_client *c);
/* Does nothing if `link` is not the current link. */
void link_client_send(struct link_client *c, uint64_t link, const struct mu_msg *msg);
/* With has_welcome: the master has accepted the client. */
void link_client_on_welcome(struct link_client *c);
/* Close this link. `up` follows with a new link after the pause. */
void link_client_reconnect(struct link_client *c, uint64_t link);
/* No event follows this call. cb runs from the loop. */
void link_client_stop(struct link_client *c, mu_cb cb, void *arg);
void link_client_destroy(struct link_client *c);

#endif
