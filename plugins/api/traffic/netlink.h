/* The few questions and changes for which the plugin talks to the kernel's network stack.
 *
 * Addresses are IPv4, in host byte order. Errors are negative errno values. The calls
 * block, and any thread may make them. */
#ifndef TRF_NETLINK_H
#define TRF_NETLINK_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/buf.h>

#include "base/map.h"

struct trf_range {
    uint32_t first;
    uint32_t prefix_bits; /* 0: no range */
};

struct trf_routes {
    bool has_ours;              /* our local route for this range */
    struct trf_range outdated;  /* a route of ours for another range */
    struct trf_range colliding; /* somebody else's route that overlaps the range */
};

struct trf_route {
    struct trf_range to; /* the default route has no bits */
    uint32_t link, source;
    uint8_t table, type, protocol; /* as in <linux/rtnetlink.h> */
};

int trf_routes_each(void (*cb)(void *arg, const struct trf_route *route), void *arg);
int trf_routes_read(struct trf_range range, struct trf_routes *out);
/* Add or delete the route that makes all addresses of the range local. */
int trf_route_change(struct trf_range range, bool is_wanted);
bool trf_address_is_local(uint32_t address);
/* Whether the kernel has this family of generic netlink. It may load a module for it. */
bool trf_has_family(const char *name);
/* Append "INDEX, " for each bridge that leads to other machines: it has a default route,
 * or a port that is no veth. */
int trf_outer_bridges(struct mu_buf *out);
bool trf_has_bridge(void);

enum trf_link_kind { TRF_LINK_OTHER, TRF_LINK_BRIDGE, TRF_LINK_VETH, TRF_LINK_VPN };
struct trf_link {
    char name[16];
    uint32_t index, bridge_index;
    enum trf_link_kind kind;
    bool has_default_route;
    bool has_subnet;     /* a route to more than one address */
    bool has_outer_port; /* a port that is no veth */
};
struct trf_links {
    struct trf_link *v;
    size_t count, cap;
};
/* The caller frees out->v. */
int trf_links_read(struct trf_links *out);

/* The transactions that have changed the nftables tables of one name. */
struct trf_transactions {
    int fd; /* of trf_transactions_open() */
    const char *table;
    unsigned count;
    bool has_gap;     /* the socket has overflowed */
    bool is_counting; /* the transaction that is being read has changed such a table */
};
/* Return a socket that gets a message for each change of nftables, or an error. */
int trf_transactions_open(void);
/* Empty the socket. This does not block. */
void trf_transactions_read(struct trf_transactions *t);

/* The number of rules in this nftables table of the family ip. 0 if it does not exist. */
int trf_rules_count(const char *table);
int trf_chain_rules_count(const char *table, const char *chain);
int trf_ipv6_rules_count(const char *table);
int trf_inet_rules_count(const char *table);
/* The packets that the counter has seen with which this chain begins. 0 after an error.
 */
uint64_t trf_packets_count(const char *table, const char *chain);

/* Call cb for each element of a set whose type is a pair of addresses. */
int trf_pairs_each(const char *table,
                   const char *set,
                   void (*cb)(void *arg, uint32_t first, uint32_t second),
                   void *arg);

/* A rule of `ip rule`. Ours have the priorities from this one on, before those of VPNs.
 */
enum { TRF_FIRST_ROUTING_RULE = 60 };
struct trf_routing_rule {
    uint32_t priority;
    uint8_t action; /* FR_ACT_... */
    uint32_t go_to, mark;
    bool is_from_host;
    struct trf_range from, to;
    const char *from_link;
    uint32_t lacking_marks; /* the packet has none of these bits */
};
/* Bit N is set if our rule with the priority TRF_FIRST_ROUTING_RULE + N exists. */
uint32_t trf_routing_rules_read(void);
/* The number of our rules with this priority. */
int trf_routing_rules_count(uint32_t priority);
/* To delete a rule, its priority is enough. */
int trf_routing_rule_change(const struct trf_routing_rule *rule, bool is_wanted);

/* A flow that the kernel's connection tracking knows. */
struct trf_flow {
    bool is_udp, is_answered;
    uint32_t source;
    uint32_t address, translated_address; /* where its client sends, and who gets that */
    uint16_t port, translated_port;
    uint32_t mark;
    uint32_t timeout_s; /* the kernel forgets it after so long without a packet */
    bool is_open;       /* TCP that is not reset, and that its server has not closed */
};
/* Make the kernel forget each TCP or UDP flow for which is_stale() returns true. Its next
 * packet then meets the rules again. This reads all flows of the host. */
int trf_flows_forget(bool (*is_stale)(void *arg, const struct trf_flow *flow), void *arg);

/* The TCP connections of a user, and how their peers answer. */
struct trf_unanswered {
    uint32_t uid; /* the caller sets it */
    struct trf_connection *v;
    size_t count, cap;
    size_t read_count; /* of the sockets of all users */
    /* A set of "IP:PORT". An answer of each is overdue, and none of its connections has
     * had a packet for more than a second. */
    struct mu_map quiet_peers;
};

/* This reads all sockets of the host, which takes about 1 ms for each 1,000. */
void trf_unanswered_find(struct trf_unanswered *u);
/* Abort each connection whose data the peer has not acknowledged for about 13 seconds,
 * if is_ours() agrees. `peer` is "IP:PORT", also for
 * IPv6. Only root may do this. Returns the number of aborted connections, or the first
 * error. */
int trf_unanswered_abort(const struct trf_unanswered *u,
                         bool (*is_ours)(void *arg, const char *peer),
                         void *arg);
void trf_unanswered_release(struct trf_unanswered *u);

#endif
