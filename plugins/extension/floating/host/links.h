/* A floating address and this host's links. The calls block. Any thread. */
#ifndef FLO_LINKS_H
#define FLO_LINKS_H

#include <net/if.h>

#include "address.h"

struct flo_link {
    char name[IF_NAMESIZE]; /* VRRP runs there; "": no link fits */
    struct flo_ip source;   /* this host's own address there */
    bool is_on_link;        /* the address lies in a network of this host */
    bool is_held, is_own;   /* the host has it as a floating address, or for itself */
    char obstacle[FLO_PHRASE_BYTES]; /* with a remedy; "": none */
};

/* own_ip is the agent's address. Returns false, and leaves *out alone, if the kernel does
 * not list the links. */
bool flo_link_find(const struct flo_address *a, const char *own_ip, struct flo_link *out);
/* Whether another machine on the link has the address. This takes a third of a second. */
bool flo_link_is_answered(const struct flo_link *link, const struct flo_ip *ip);
/* List the Ethernet links that have own_ip or one of the sources. Returns their number.
 */
size_t flo_link_indexes(const struct flo_ips *sources,
                        const char *own_ip,
                        unsigned out[FLO_PEERS_MAX]);
/* Begin to connect, without waiting. Returns a socket or a negative errno. */
int flo_link_dial(const struct flo_ip *ip, uint16_t port, int type);

#endif
