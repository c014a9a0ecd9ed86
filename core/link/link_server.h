/* The master's end of the link between agent and master: POST /api/v1/agent-link.
 *
 * A call without the header `Mesos-Stream-Id` opens a link. Its body is in RecordIO
 * format, and the first message registers the agent. The answer is a stream of messages
 * in the same format. Later calls carry the stream's id and any number of messages. They
 * are answered with 202. Each link is named by a number that this process never uses
 * twice. Loop thread. */
#ifndef MU_LINK_LINK_SERVER_H
#define MU_LINK_LINK_SERVER_H

#include <muster/host.h>

#include "domain/message.h"

struct link_server;

struct link_server_events {
    /* True if this process may serve links at the moment. If not, gate answers the
     * exchange itself and returns false. */
    bool (*gate)(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
    /* A message has arrived. msg is valid only during the call. */
    void (*message)(void *arg, uint64_t link, const struct mu_msg *msg);
    /* The agent has disconnected. Not called after link_server_close. */
    void (*closed)(void *arg, uint64_t link);
};

struct link_server *link_server_create(const struct mu_host *host,
                                       const struct link_server_events *events,
                                       void *arg);
/* Register the HTTP route. */
int link_server_start(struct link_server *s, struct mu_error *err);
/* Call this after the HTTP server has stopped or all links are closed. */
void link_server_destroy(struct link_server *s);
/* Does nothing if the link is unknown. A message over MU_MESSAGE_MAX is logged and
 * dropped, and the link stays open. */
void link_server_send(struct link_server *s, uint64_t link, const struct mu_msg *msg);
void link_server_close(struct link_server *s, uint64_t link);
void link_server_close_all(struct link_server *s);
/* Return an unused number for a link that is not an HTTP stream. */
uint64_t link_server_new_number(struct link_server *s);

#endif
