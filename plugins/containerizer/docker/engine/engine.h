/* Calls to the Docker engine over its unix socket.
 *
 * Before the first call, the client negotiates an API version with the engine (GET
 * /version). It negotiates again if the engine refuses the version, or if an answer comes
 * from another engine. Calls wait until the negotiation has finished. While the engine is
 * away (unreachable or unusable), every call fails at once with DKR_UNREACHED. The client
 * then probes the engine with growing delays, and on_change reports when the engine is
 * available again. The number of simultaneous calls has no limit: the engine works in
 * parallel, and long polls must not delay short calls. Loop thread. */
#ifndef DKR_ENGINE_H
#define DKR_ENGINE_H

#include <muster/buf.h>
#include <muster/host.h>

#include "outcome.h"

struct dkr_engine;
struct dkr_call;

struct dkr_ask {
    const char *method;
    /* Without the version, such as "/containers/json?all=1". It is copied. */
    const char *path;
    const char *body;   /* JSON, NULL: none; copied */
    size_t archive_len; /* not 0: body is a tar archive of this length */
    /* The header X-Registry-Auth. NULL: none. It is copied. */
    const char *registry_auth;
    uint64_t timeout_ms; /* 0: no timeout, for long polls and streams */
    /* If set, this callback receives the body of a successful answer in pieces, and
     * dkr_reply.body is empty. */
    void (*on_data)(void *arg, const char *data, size_t len);
};

struct dkr_reply {
    enum dkr_outcome outcome;
    int http_status; /* with DKR_OK (2xx, 304) and DKR_REFUSED */
    /* The engine's message or the error, in one line. Not set with DKR_OK. */
    const char *text;
    const char *body;
    size_t len;
};

typedef void (*dkr_reply_cb)(void *arg, const struct dkr_reply *reply);
/* is_ready: the engine answers (again). Otherwise it is away, and text says why. */
typedef void (*dkr_engine_change_cb)(void *arg, bool is_ready, const char *text);

struct dkr_engine *dkr_engine_create(const struct mu_host *host,
                                     const char *socket,
                                     dkr_engine_change_cb on_change,
                                     void *arg);
void dkr_engine_destroy(struct dkr_engine *e); /* after the stop, or if never started */
void dkr_engine_start(struct dkr_engine *e);
/* End all calls. Calls that were not sent get DKR_UNREACHED, and calls that were sent get
 * DKR_UNKNOWN. stopped_cb runs when all calls have been answered. */
void dkr_engine_stop(struct dkr_engine *e, mu_cb stopped_cb, void *arg);

/* cb runs exactly once, never inside this call. Until cb runs, the returned call can be
 * cancelled. */
struct dkr_call *dkr_engine_ask(struct dkr_engine *e,
                                const struct dkr_ask *ask,
                                dkr_reply_cb cb,
                                void *arg);
/* After this, neither cb nor on_data runs. Accepts NULL. */
void dkr_engine_cancel(struct dkr_call *call);

/* Return why the engine is unavailable. NULL: the engine answers, or has not been asked
 * yet. */
const char *dkr_engine_trouble(const struct dkr_engine *e);
/* Return the API version in use: 141 means 1.41. Until the engine has reported its
 * versions, this is the newest version that we support. */
unsigned dkr_engine_api_version(const struct dkr_engine *e);
/* The newest API version of the engine itself. 0: not known yet. */
unsigned dkr_engine_newest_version(const struct dkr_engine *e);
/* Whether the engine that has last reported its version is Podman. */
bool dkr_engine_is_podman(const struct dkr_engine *e);

/* Append text percent-encoded, for a value in a path or query. */
void dkr_url_encode(struct mu_buf *out, const char *text);

#endif
