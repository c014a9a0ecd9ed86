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

/* The set of the recent connections that calls.h watches, as "client . server". The chain
 * counts its new elements. */
#define PRV_CALLS "calls"
#define PRV_NEW_CALLS "new_calls"

/* HAProxy lets a connection wait this long for a service's next instance. */
enum { PRV_GAP_MS = 10000 };

/* Until its instance answers, a direct flow has PRV_DIRECT_MARK plus that instance's
 * number as its mark. Without a number, the flow is stuck, and the agent must end it. */
#define PRV_DIRECT_MARK 0x02000000u
#define PRV_DIRECT_NUMBERS 0x00ffffffu
enum { PRV_DIRECT_SLOTS = 60 }; /* divisible by most numbers of instances */

/* Members and policies are numbers. A policy is all that matters of a member as a
 * destination, so the apps of a group mostly have the same. */
enum prv_set {
    PRV_MEMBERS,  /* the address of a task or of a private service -> its member */
    PRV_POLICIES, /* member -> policy */
    PRV_INTERNAL, /* the members without a way out */
    PRV_FRIENDS,  /* member . policy: all ports */
    PRV_BARRED,   /* member . policy: no port, because of the segments */
    PRV_EXEMPT,   /* member . policy: svc_needs_exemption(). The member 0 is a bridge */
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
    PRV_FIXED,         /* lease . an alias that is an address -> instance */
    PRV_FIXED_KEYS,    /* the same keys, also without an instance */
    /* See direct.h. A target is the mark of a pool's instance. */
    PRV_DIRECT_DOORS, /* address . port -> pool */
    PRV_DIRECT_PORTS, /* port, at all addresses of this host -> pool */
    PRV_DIRECT_ONLY,  /* pool -> its only target */
    PRV_DIRECT_SLOT,  /* pool . slot -> one of its targets */
    PRV_DIRECT_NEXT,  /* target -> target, in a ring */
    PRV_DIRECT_ENDS,  /* target . the door's port -> instance . port */
    PRV_DIRECT_GAPS,  /* the pools whose clients wait for a target */
    PRV_DIRECT_YOUNG, /* the targets whose clients wait for an open port */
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
