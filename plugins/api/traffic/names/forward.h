/* Passes queries to the name servers of the host's resolv.conf.
 *
 * Each query has its own sockets and a random id, so a forger must guess the port and the
 * id. The servers are asked in the file's order. The next one is asked too if one fails
 * or is slow, and the first usable reply counts. Nothing is cached. */
#ifndef MU_NAMES_FORWARD_H
#define MU_NAMES_FORWARD_H

#include <uv.h>

#include "answers.h"
#include "base/list.h"
#include "upstreams.h"

/* Each query has up to UPSTREAMS_MAX sockets. */
#define FORWARDS_MAX 1024

struct forwarder {
    uv_timer_t timer;
    const char *path, *own_address;
    struct upstreams servers;
    bool is_silent[UPSTREAMS_MAX]; /* it has let a query wait, and not replied since */
    uint64_t read_at_ms;
    struct mu_list pending;
    size_t count, shared_count;
    bool is_closing;
};

/* `reply` is NULL if no server has one for the client. */
typedef void (*forward_cb)(void *arg, const uint8_t *reply, size_t len);

/* The strings must outlive the forwarder. */
void forwarder_open(struct forwarder *f,
                    uv_loop_t *loop,
                    const char *path,
                    const char *own_address);
/* Pending queries get their callbacks in this call. */
void forwarder_close(struct forwarder *f);
/* A query as its client has sent it. */
struct forward_message {
    const uint8_t *bytes;
    size_t len;
    bool is_tcp;
};
/* `q` must live until the callback. Returns false, and no callback follows, if too many
 * queries are pending or no server can be asked. If `own` has servers, they replace the
 * host's. */
bool forward_start(struct forwarder *f,
                   const struct upstreams *own,
                   const struct query *q,
                   const struct forward_message *m,
                   forward_cb cb,
                   void *arg);

#endif
