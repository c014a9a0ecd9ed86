/* The fixed part of the nftables table of the private network: its sets and chains.
 * rules.c fills the sets. No I/O. */
#ifndef PRV_CHAINS_H
#define PRV_CHAINS_H

#include "netlink.h"

#define PRV_TABLE "muster-private"
#define PRV_DELETE_TABLES                                                                \
    "table ip " PRV_TABLE "\ndelete table ip " PRV_TABLE "\n"                            \
    "table ip6 " PRV_TABLE "\ndelete table ip6 " PRV_TABLE "\n"                          \
    "table arp " PRV_TABLE "\ndelete table arp " PRV_TABLE "\n"
/* Append this on a host that forwards only for the private network. */
#define PRV_BE_NO_ROUTER "add rule ip " PRV_TABLE " foreign drop\n"

/* Members and policies are numbers. A policy is all that matters of a member as a
 * destination, so the apps of a group mostly have the same. */
enum prv_set {
    PRV_MEMBERS,  /* the address of a task or of a private service -> its member */
    PRV_POLICIES, /* member -> policy */
    PRV_INTERNAL, /* the members without a way out */
    PRV_FRIENDS,  /* member . policy: all ports */
    PRV_BARRED,   /* member . policy: no port, because of the segments */
    PRV_PUBLIC,   /* the policies that list "/" */
    PRV_OPEN,     /* the policies whose known ports are open to others */
    PRV_KNOWN,    /* address . protocol . port */
    PRV_HAIRPINS, /* address . address, of each lease */
    PRV_SERVICES, /* the addresses of private services */
    PRV_FALLBACK, /* those whose known ports lead to an instance that is not up */
    PRV_ANY,      /* service -> instance, for all ports that are not known */
    PRV_UDP,      /* service . port -> instance . port */
    PRV_UDP_NEAR, /* the same, for containers, if the instance is at a loopback address */
    PRV_GATE,     /* a public UDP port -> instance . port. It is open as these say: */
    PRV_GATE_ALL, /* port, at all addresses of this host */
    PRV_GATE_AT,  /* address . port */
    PRV_GATE_LOOPBACK, /* port */
    PRV_SET_COUNT
};
const char *prv_set_name(enum prv_set set);

/* Append a script that replaces the tables, and leaves all sets empty. The set `outer` is
 * for trf_outer_bridges(). Each range may have no bits. */
void prv_chains_write(struct mu_buf *out,
                      struct trf_range service_range,
                      struct trf_range range,
                      uint32_t host_address);

#endif
