/* The master's end of the link to a framework: POST /api/v1/scheduler, Mesos' v1 API for
 * schedulers.
 *
 * SUBSCRIBE opens a stream of events. All other calls come in requests of their own,
 * which name the stream, and are answered with 202. Their results arrive as events on the
 * stream. This module converts the calls into the same messages (domain/message.h) that
 * the master gets from the app scheduler. Each stream is a "link", and is named by a
 * number that link_server.h assigns.
 *
 * A scheduler that reads slowly gets its events later. If more than 64 MB wait for it,
 * the stream ends, and the scheduler has to subscribe again. Loop thread.
 */
#ifndef MU_MESOS_V1_FRAMEWORKS_FRAMEWORK_SERVER_H
#define MU_MESOS_V1_FRAMEWORKS_FRAMEWORK_SERVER_H

#include <muster/host.h>
#include <muster/kind/election.h>

#include "domain/message.h"

struct framework_server;
struct link_server;

/* The scheduler of a framework, as the master knows it. */
struct framework_contact {
    uint64_t link;         /* 0: its scheduler is not connected */
    const char *principal; /* NULL: none; borrowed */
};

struct framework_server_events {
    /* True if this process may serve frameworks at the moment. If not, gate answers the
     * exchange itself and returns false. */
    bool (*gate)(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
    /* Look up a framework. Returns false if there is no such framework. */
    bool (*find)(void *arg, const char *framework_id, struct framework_contact *out);
    /* Check an UPDATE_FRAMEWORK. The framework waits for the answer. Returns -EACCES if
     * the framework is not allowed to make this change. */
    int (*check_update)(void *arg, const struct mu_msg *msg, struct mu_error *err);
    /* A message has arrived. msg is valid only during the call. */
    void (*message)(void *arg, uint64_t link, const struct mu_msg *msg);
    /* The scheduler has disconnected. Not called after framework_server_close. */
    void (*closed)(void *arg, uint64_t link);
};

/* `links` assigns the link numbers, and `self` describes this master. Both must outlive
 * the server. */
struct framework_server *
framework_server_create(const struct mu_host *host,
                        struct link_server *links,
                        const struct mu_member *self,
                        const struct framework_server_events *events,
                        void *arg);
/* Register the HTTP routes. */
int framework_server_start(struct framework_server *s, struct mu_error *err);
/* Call this after the HTTP server has stopped or all links are closed. */
void framework_server_destroy(struct framework_server *s);
/* Returns false if the link does not belong to a framework. */
bool framework_server_send(struct framework_server *s,
                           uint64_t link,
                           const struct mu_msg *msg);
/* Does nothing if the link is unknown. */
void framework_server_close(struct framework_server *s, uint64_t link);
void framework_server_close_all(struct framework_server *s);

#endif
