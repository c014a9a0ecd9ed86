/* The state of one plugin instance (struct mrt), and of one HTTP request (struct
 * mrt_request).
 *
 * All of this runs on the loop thread. A read-only handler answers at once, or in pieces
 * if the answer is long (requests/pages.h). Handlers that change something run one at a
 * time, in the order of arrival (requests/calls.h). So each change is checked against the
 * result of all changes before it. */
#ifndef MRT_MARATHON_H
#define MRT_MARATHON_H

#include <muster/kind/api.h>
#include <muster/plugin.h>

#include "kit/jobs.h"
#include "rights/viewer.h"

struct mrt_call;
struct plug_pieces;
struct mrt_stream;
struct mrt_binding;
struct mrt_callbacks;
struct mrt_passage;
struct resource;

#define MRT_NAME_MAX 256

struct mrt {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    /* flags */
    struct mu_strings origins; /* access_control_allow_origin */
    int64_t max_requests;      /* 0: no limit */
    uint32_t max_outstanding;
    uint64_t leader_wait_ms;
    /* mrt_refresh_leadership() updates leads, role and self. */
    bool leads;
    char role[MRT_NAME_MAX];      /* the app scheduler's Mesos role */
    char self[MRT_NAME_MAX + 16]; /* "host:port" of this process's Marathon API */
    bool is_self_final;           /* the Marathon port is open, so `self` stays */

    struct mrt_binding *bindings; /* one per URL pattern, see routes.c */
    /* Requests that change something, oldest first. Only the first call runs. */
    struct mrt_call *calls;
    size_t call_count;
    /* Fires while clients wait for their changes, to answer those that wait too long. */
    struct mu_timer *call_timer;
    uint64_t call_timer_due_ms;
    struct mu_timer *resume; /* the first call has paused; NULL: it has not */
    bool pumping;
    /* The warnings for the answer of the call that runs (mrt_answer_warn()). */
    struct mu_http_exchange *warned;
    struct mu_strings warnings;
    struct plug_pieces *long_answers;
    struct mrt_stream *streams;
    struct mu_watch *watch; /* NULL while there are no streams */
    struct mu_timer *heartbeat;
    struct mrt_callbacks *callbacks; /* NULL: off */
    /* Requests that wait for a leader, or that this master has forwarded to the leader
     * (requests/standby.c), oldest first. */
    struct mrt_passage *passages;
    size_t passage_count, passages_asking;
    size_t passage_bytes; /* total size of their request bodies */
    struct mu_timer *passage_poll;

    /* Requests that must end before the plugin has stopped: changes that the core has not
     * answered, requests that wait for a leader or were forwarded to it, and cancelled
     * event callbacks. */
    struct plug_jobs unfinished;
    bool stopping;
};

/* One request. The struct is valid only while the handler runs, so a handler that answers
 * later must copy it. The HTTP exchange x stays valid until the request is answered or
 * the client disconnects. */
struct mrt_request {
    struct mrt *m;
    struct mu_http_exchange *x;
    const struct mu_http_request *http;
    /* The user who sent the request. Handlers read the state of the app scheduler through
     * the viewer, which hides the apps that the user may not see. */
    struct plug_viewer viewer;
    const struct resource *resource; /* see routes.c; NULL: unknown URL */
    bool is_stream;                  /* the answer has no end (/v2/events) */
    bool changes_one_app;            /* only the definition of the app `id` */
    bool needs_jobs;                 /* it has named a job that was not loaded */
    /* The handler, if the request changes something. requests/calls.c sets it. */
    void (*run)(struct mrt_call *c);
    char id[MU_APP_ID_MAX]; /* the URL's app or group, absolute */
    /* The second id in the URL: a task id, a version or a deployment id. */
    char sub[MU_APP_ID_MAX + MU_UUID_TEXT];
};

#endif
