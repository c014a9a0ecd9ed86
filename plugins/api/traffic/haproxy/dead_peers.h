/* Finds the servers whose host does not answer. HAProxy notices that only when it opens a
 * connection, and would give each of its idle connections a request first.
 *
 * A worker searches the kernel's sockets. A server whose connections are all quiet is a
 * suspect, and the agent dials it. If that gets no answer within a second, the server is
 * mute until it accepts or refuses a connection. Its open connections are aborted only
 * much later, so that they survive a short fault of the network.
 *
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
    mu_cb stopped_cb; /* a search has ended after hap_dead_peers_stop() */
    void *arg;
    /* Called each second for a mute server, and once at the end of that. */
    void (*mute_cb)(void *arg, const char *address, bool is_mute);
    void *mute_arg;
    bool is_off;

    uint32_t uid;
    bool is_searching, cannot_abort;
    struct trf_unanswered unanswered; /* a worker owns it while is_searching is set */
    struct mu_map suspects;           /* "IP:PORT" -> struct suspect */
    struct mu_timer *search_timer, *dial_timer;
};

/* `uid` is HAProxy's user, or 0 for the agent's. */
void hap_dead_peers_begin(struct hap_dead_peers *d, uint32_t uid);
/* Calls mute_cb for the end of each muteness, inside this call. */
void hap_dead_peers_stop(struct hap_dead_peers *d);

#endif
