/* The host's key pair, and the WireGuard link with the peers of a plan.
 *
 * Each call compares what `wg` shows with the plan, and sets only the difference. So the
 * other peers keep their sessions, and the endpoints that WireGuard has learned. The
 * calls block. Any thread may make them, one at a time. */
#ifndef PRV_TUNNEL_H
#define PRV_TUNNEL_H

#include <muster/error.h>

#include "private/plan.h"

#define PRV_USERSPACE "wireguard-go"

enum { PRV_KEY_SIZE = 45 }; /* in Base64, with a NUL */

/* What WireGuard knows of a peer. */
struct prv_session {
    bool is_silent;      /* the caller sets this: the peer does not answer */
    int64_t handshake_s; /* wall clock; 0: never */
    uint64_t received_bytes;
};

struct prv_tunnel {
    char name[PRV_NAME_MAX];
    uint16_t port;
    char *key_path;
    char private_key[PRV_KEY_SIZE], public_key[PRV_KEY_SIZE]; /* empty: none yet */
    bool has_module;                                          /* the kernel has said so */
    bool needs_program; /* the caller has to run PRV_USERSPACE with the link's name */
    bool is_userspace;
    bool is_unfinished;       /* the caller has to apply the plan again soon */
    uint32_t configured_link; /* the index of the link whose peers are set; 0: none */
};

void prv_tunnel_init(struct prv_tunnel *t, const char *dir, uint16_t port);
void prv_tunnel_release(struct prv_tunnel *t);
/* The next prv_tunnel_prepare() makes a new pair. */
void prv_tunnel_forget_key(struct prv_tunnel *t);
/* Read or make the key pair, and check that a tunnel could be made. The error is a phrase
 * with the remedy. */
int prv_tunnel_prepare(struct prv_tunnel *t, struct mu_error *err);
/* Make, change or delete the link. `sessions` has an element for each peer, and is filled
 * if the result is 1. Without must_compare, the peers of a configured link are left
 * alone. -ETIMEDOUT: PRV_USERSPACE hangs. */
int prv_tunnel_apply(struct prv_tunnel *t,
                     const struct prv_plan *plan,
                     uint32_t mtu,
                     bool must_compare,
                     struct prv_session *sessions,
                     struct mu_error *err);

#endif
