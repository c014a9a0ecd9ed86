/* One HTTP connection to a member of the cluster, on the byte streams of struct mu_host.
 * With it, an agent that only talks to its master need not load libcurl, which takes 8 MB
 * of memory with its dependencies.
 *
 * It serves one call at a time, and stays open between two calls. Loop thread only. All
 * events come from the loop, never inside a call to one of these functions. */
#ifndef MU_LINK_LINK_HTTP_H
#define MU_LINK_LINK_HTTP_H

#include <muster/host.h>

#include "kit/http_wire.h"

/* Only `done` is required. `head` and `data` may call link_http_close(). The other two
 * end the call, and may also send the next request or destroy the object. */
struct link_http_events {
    /* Returns whether `data` gets the body. */
    bool (*head)(void *arg, const struct plug_answer *answer);
    void (*data)(void *arg, const char *data, size_t len);
    /* For upgrades: the call ends with the head of the answer, whatever its status. This
     * function must close the stream or pass it on. data is what follows the head. */
    void (*take)(void *arg,
                 const struct plug_answer *answer,
                 struct mu_stream *stream,
                 const char *data,
                 size_t len);
    /* With a negative status, text says what has failed. With an HTTP status, it is the
     * first KiB of a body that `data` did not get. */
    void (*done)(void *arg, int status, const char *text);
};

struct link_http;

struct link_http *link_http_create(const struct mu_host *host,
                                   const struct link_http_events *events,
                                   void *arg);
/* Send a request that was written with kit/http_wire.h, and take over its buffer.
 * timeout_ms may be 0. A reused connection can break before the answer arrives, and the
 * request is then sent again; at_most_once prevents that. Errors: MU_E_INVALID (the
 * buffer has failed), and those of stream_connect(). No event follows an error. */
MU_NODISCARD int link_http_send(struct link_http *h,
                                const char *address,
                                struct mu_buf *request,
                                uint64_t timeout_ms,
                                bool at_most_once,
                                struct mu_error *err);
bool link_http_is_busy(const struct link_http *h);
/* Close the connection, if there is one. No event follows for its call. */
void link_http_close(struct link_http *h);
void link_http_destroy(struct link_http *h);

#endif
