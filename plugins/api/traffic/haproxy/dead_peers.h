/* Ends HAProxy's connections to instances whose host does not answer. A worker searches
 * the kernel's sockets, and the loop aborts those that lead to a server of the model.
 * The owner embeds the struct, and keeps it while is_searching is set. */
#ifndef HAP_DEAD_PEERS_H
#define HAP_DEAD_PEERS_H

#include <muster/host.h>

#include "model.h"
#include "netlink.h"

struct hap_dead_peers {
    /* The owner sets these. */
    const struct mu_host *host;
    struct hap_model *model;
    mu_cb searched_cb;
    void *arg;
    bool is_off;

    bool is_searching;
    struct trf_unanswered unanswered; /* a worker owns it while is_searching is set */
};

/* Begin a search, unless one runs. `uid` is HAProxy's user, or 0 for the agent's. */
void hap_dead_peers_search(struct hap_dead_peers *d, uint32_t uid);

#endif
