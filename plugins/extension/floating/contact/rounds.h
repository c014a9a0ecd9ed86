/* The driver of contact.h. Twice a second, it collects the last probes and notices, steps
 * the machine, and sends the next ones. The other host's kernel answers a probe, so a
 * busy agent is not taken for a lost one. The owner embeds the struct. Loop thread only.
 */
#ifndef FLO_ROUNDS_H
#define FLO_ROUNDS_H

#include <muster/host.h>

#include "contact/contact.h"

struct flo_rounds {
    /* The owner sets these before the start. */
    const struct mu_host *host;
    const struct plug_own_gateway_calls *gateway;
    void *traffic;
    const char *own_ip;
    /* The owner keeps these up to date. */
    bool is_registered;
    struct flo_notice notice; /* except for the score */
    struct flo_ips sources;   /* this host's own addresses beside the floating ones */

    struct flo_contact contact;
    struct mu_timer *timer; /* NULL: stopped */
    uint64_t round;
    /* Sockets, or negative errnos. The probes are in the order of the peers. */
    int probes[FLO_CONTACTS_MAX], listener, broadcaster;
    unsigned ifindexes[FLO_PEERS_MAX];
    size_t ifindex_count;
};

/* Both do nothing the second time. After a stop, `contact` knows no other host. */
void flo_rounds_start(struct flo_rounds *r);
void flo_rounds_stop(struct flo_rounds *r);

#endif
