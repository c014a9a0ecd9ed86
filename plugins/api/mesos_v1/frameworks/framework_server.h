/* The master's end of the link to a framework: POST /api/v1/scheduler, Mesos' v1 API for
 * schedulers.
 *
 * SUBSCRIBE opens a stream of events. All other calls come in requests of their own,
 * which name the stream, and are answered with 202. Their results arrive as events on the
 * stream. This module converts the calls into the same messages (domain/message.h) that
 * the master gets from any framework. Each stream is a "link", and is named by a
 * number that the master assigns.
 *
 * A scheduler that reads slowly gets its events later. If more than 64 MB wait for it,
 * the stream ends, and the scheduler has to subscribe again. Loop thread.
 */
#ifndef MU_MESOS_V1_FRAMEWORKS_FRAMEWORK_SERVER_H
#define MU_MESOS_V1_FRAMEWORKS_FRAMEWORK_SERVER_H

#include <muster/locked/master.h>

#include "mesos/http/request.h"
#include "mesos/scheduler.pb-c.h"

struct framework_server;

/* The master must outlive the server. */
struct framework_server *framework_server_create(const struct mu_master *master);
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

/* ---- requests ---- */

struct framework_request {
    Mesos__V1__Scheduler__Call *call;
    bool wants_protobuf; /* for SUBSCRIBE: send events as protobuf, not JSON */
    const char *stream;  /* the header Mesos-Stream-Id, or NULL; borrowed */
};

/* Returns false and fills *out_refusal if the request is malformed. */
bool framework_request_read(const struct mu_http_request *request,
                            struct framework_request *out,
                            struct mesos_refusal *out_refusal);
void framework_request_release(struct framework_request *r);

#endif
