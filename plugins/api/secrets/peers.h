/* How keys get from one master to another.
 *
 * A master only sends its keys to the members of the election, and no request returns a
 * key. The keys are sealed with the receiver's present key, so the sender and the
 * receiver both prove that they have that key. Loop thread only. */
#ifndef SEC_PEERS_H
#define SEC_PEERS_H

#include <muster/host.h>
#include <muster/kind/api.h>

#include "kit/master_calls.h"
#include "ring.h"

/* Another master. The owner sets the first five members. */
struct sec_peer {
    struct plug_calls *calls;
    const char *key_path; /* of this master */
    char address[300];
    /* Runs once after each request that has begun. `failure` has sentences, or is NULL.
     */
    void (*on_answer)(struct sec_peer *p, const char *failure);
    void *owner;
    struct plug_call *call;
    /* From its last answer. */
    struct sec_key_id present; /* empty: it has no key */
    struct mu_strings ids;
    bool is_old; /* it takes no keys */
};

struct sec_member {
    const char *address;
    uint32_t state;  /* enum mu_member_state */
    bool is_private; /* requests to it use TLS, or stay on this host */
};
/* Call cb for each master but this one. */
void sec_each_member(const struct plug_calls *calls,
                     void (*cb)(void *arg, const struct sec_member *m),
                     void *arg);

/* Ask for the ids of its keys. */
void sec_peer_ask(struct sec_peer *p);
/* Send it all keys. `turn` is the id of its next present key, or "". */
MU_NODISCARD int
sec_peer_give(struct sec_peer *p, const char *turn, struct mu_error *err);
/* The other side of both requests. */
void sec_peer_serve(const struct mu_host *host,
                    const char *key_path,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);

#endif
