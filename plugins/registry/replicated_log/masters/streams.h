/* The streams of rlog_links. Both directions share these structs and the format of the
 * frames. */
#ifndef RLOG_STREAMS_H
#define RLOG_STREAMS_H

#include <muster/buf.h>

#include "links.h"

#define RLOG_FRAME_HEAD 4u
#define RLOG_FRAME_MAX (256u * 1024 * 1024)
/* The header with the id of the replica that answers. */
#define RLOG_REPLICA_HEADER "Muster-Log-Replica"
#define RLOG_ADDRESS_MAX 128u

/* A stream that this replica has requested. The other replica sends on it. */
struct rlog_incoming {
    struct rlog_incoming *next;
    struct rlog_links *links;
    char address[RLOG_ADDRESS_MAX];
    /* The replica at this address. 0: not connected. */
    uint64_t id;
    /* The replica that was last connected, and when that connection was lost. */
    uint64_t last_id, lost_ms;
    /* The id of the replica at this address, if that replica is connected through another
     * address. Otherwise 0. */
    uint64_t alias_of;
    bool is_self; /* this replica itself has answered at this address */
    struct mu_http_call *call;
    /* Starts the next attempt, or detects a silent stream. */
    struct mu_timer *timer;
    struct mu_buf in;
    struct mu_timer *rest; /* passes on the frames for which a slice had no time */
    uint64_t pause_ms;
    /* The address is not in the list any more. The struct is freed when the call ends. */
    bool is_gone;
    /* It was logged that the address cannot be reached. */
    bool is_unreachable_logged;
    /* It was logged that the address leads to this master itself, or to a replica that is
     * connected through another address. */
    bool is_alias_logged;
};

/* A stream that another replica has requested. This replica sends on it. */
struct rlog_outgoing {
    struct rlog_outgoing *next;
    struct rlog_links *links;
    struct mu_http_exchange *exchange;
    uint64_t id;
    char address[RLOG_ADDRESS_MAX];
    bool is_up; /* the owner got the event `up` */
    /* `out` is the queue of frames. The bytes before out_at were passed to the HTTP
     * server already. The server gets the queue in pieces, and has got `given` bytes of
     * the current piece. is_draining is true while the queue waits for the server to send
     * most of a complete piece. */
    struct mu_buf out;
    size_t out_at, given;
    bool is_draining;
};

struct rlog_links {
    struct rlog_links_config cfg;
    const struct mu_host *host;
    char *name;
    struct rlog_incoming *incoming;
    struct rlog_outgoing *outgoing;
    struct mu_timer *beat;
    bool is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

#endif
