/* A relay passes one HTTP request to a byte stream (the target), and then copies bytes in
 * both directions until either side closes. This also works for requests that upgrade
 * their connection.
 *
 *     struct plug_relay *r = plug_relay_begin(&p->relays, x, &relay_end, p);
 *     int rc = core->agent_connect(core, id, &plug_relay_target, r, &target, &err);
 *     if (rc < 0) {
 *         plug_relay_refuse(r, 503, err.text);
 *     } else {
 *         plug_relay_send(r, target, path, query);
 *     }
 *
 * The client's connection stays an ordinary HTTP exchange until the target answers. So
 * the client can still get an HTTP error if the target fails. After the answer, the
 * client's connection is closed. A relay frees itself when it ends. Call these functions
 * on the loop thread only. */
#ifndef PLUG_RELAY_H
#define PLUG_RELAY_H

#include <muster/host.h>
#include <muster/http.h>
#include <muster/stream.h>

struct plug_relay;

/* When a relay ends, exactly one of these functions is called. */
struct plug_relay_end {
    /* The target has not answered. The callback must answer the request x, or pass it on
     * again. status is one of
     *   431  the request has too many headers
     *   502  the connection has ended after the target may have received the request
     *   503  the target has certainly not received the request, so it may be sent again
     *   504  the target has not answered in time
     * and text is a phrase that says why. */
    void (*refused)(void *arg, struct mu_http_exchange *x, int status, const char *text);
    /* The relay has ended in any other way. May be NULL. */
    void (*over)(void *arg);
};

/* The relays of one plugin. The plugin embeds this struct and sets the members from
 * `host` to `answer_head`. */
struct plug_relays {
    const struct mu_host *host;
    /* The name of this process in the header Via, such as "host:port". */
    const char *self;
    /* If the answer has not begun after this time, the client gets 504. 0: one minute. */
    uint64_t answer_ms;
    /* This member is for targets that are less trusted than this process. It holds header
     * lines, each with its line end. The relay inserts them into every answer except an
     * upgrade, before the target's headers. An answer that could bypass these lines, such
     * as an interim answer, is refused. NULL: answers pass unchanged. */
    const char *answer_head;

    /* The rest belongs to relay.c. count is the number of relays. */
    struct plug_relay *first;
    size_t count;
};

/* The events for the stream to the target. Their arg is the relay. */
extern const struct mu_stream_events plug_relay_target;

/* Take over a request. */
struct plug_relay *plug_relay_begin(struct plug_relays *all,
                                    struct mu_http_exchange *x,
                                    const struct plug_relay_end *events,
                                    void *arg);
/* Send the request to the target, which may still be connecting. path and query are still
 * percent-encoded, as in struct mu_http_request. If path or query is NULL, the value of
 * the client's request is used. */
void plug_relay_send(struct plug_relay *r,
                     struct mu_stream *target,
                     const char *path,
                     const char *query);
/* End a relay for which there is no target. refused() runs inside this call. */
void plug_relay_refuse(struct plug_relay *r, int status, const char *text);
/* End a relay in any state. refused() with 502 or 503, or over(), runs inside this call.
 */
void plug_relay_abort(struct plug_relay *r, const char *text);
/* End all relays, because the plugin stops. For each request that has no answer yet,
 * refused() is called with 502 or 503. */
void plug_relays_stop(struct plug_relays *all);

/* Return the rest of a path after its first `count` segments. For example, "/a/b/c%20d"
 * with count 2 gives "/c%20d". If nothing is left, the result is "/". */
const char *plug_relay_path_after(const char *path, size_t count);

#endif
