/* Turns the table, this host's place and its leases into scripts for nft.
 *
 * The chains are fixed, and chains.c has them. This module keeps the elements of their
 * sets, and knows which have changed since the last script. The cost of a change does not
 * depend on the number of instances. No I/O. */
#ifndef PRV_RULES_H
#define PRV_RULES_H

#include "private/chains.h"
#include "private/layout.h"

/* TCP flows to a host that is mute for this long end, as those of HAProxy do. */
enum { PRV_DEAD_MS = 12000 };

struct prv_rules;

/* What a gateway needs for public UDP ports, and for direct clients. */
struct prv_gate {
    uint32_t ip; /* 0: all addresses of this host */
    /* Whether no program has the port at that address. NULL: the host is no gateway. */
    bool (*is_free)(void *arg, uint32_t ip, uint16_t port);
    /* port 0: no port of the service is taken any more. */
    void (*tell_taken)(void *arg, const char *service_id, uint16_t port);
    void *arg;
    const struct mu_map *tcp_ports; /* see `open_ports` in direct.h. May be NULL */
    /* Whether a firewall has lately sent direct clients to the proxy. May be NULL. */
    void (*tell_detour)(void *arg, bool exists);
};

struct prv_rules_options {
    const struct svc_table *table;  /* outlives the rules */
    struct trf_range service_range; /* no bits: the host has no names */
    struct trf_range range;         /* no bits: the host has no place */
    uint32_t host_address;
    bool (*is_local)(uint32_t address);
    struct prv_gate gate;
};

/* A script, and the tracked flows that must go when it is in effect. */
struct prv_change {
    char *script; /* empty: nothing has changed */
    bool is_whole;
    struct trf_range service_range;
    struct mu_map ended; /* the addresses that have lost their task */
    /* "SERVICE", "SERVICE . PORT", "PORT" or "LEASE . ALIAS" -> its end, or "" */
    struct mu_map targets;
    bool (*is_local)(uint32_t address);
};

/* Reads the table. Each later change of it must be passed on. */
struct prv_rules *prv_rules_create(const struct prv_rules_options *options);
void prv_rules_destroy(struct prv_rules *r);
void prv_rules_service(struct prv_rules *r, const char *id);
void prv_rules_instance(struct prv_rules *r,
                        const struct svc_instance *before,
                        const struct svc_instance *after);
/* The gate's tcp_ports have changed. */
void prv_rules_ports(struct prv_rules *r);
/* member NULL: the lease has ended. */
void prv_rules_lease(struct prv_rules *r, uint32_t address, const char *member);
/* A host answers nothing, or answers again. Its instances are chosen only if no other
 * fits. Returns whether that is news. */
bool prv_rules_mute(struct prv_rules *r, const char *agent_id, bool is_mute);
/* The path to a host loses packets, or no longer does. Direct connections avoid its
 * instances if they are at most half of an app's. Returns whether that is news. */
bool prv_rules_poor(struct prv_rules *r, const char *agent_id, bool is_poor);
/* The member of the service or task with this address, as of the last script, or else of
 * the last task that had it. NULL: none. */
const char *prv_rules_member_at(const struct prv_rules *r, uint32_t address);
/* False: the host has no place, and no service has a UDP port. */
bool prv_rules_are_needed(struct prv_rules *r, uint64_t now_ms);
/* Write a script that replaces the whole table, or one with the changes since the last
 * call. Time alone can cause changes. `out` is zeroed, or has a change that the kernel
 * has refused, whose ended addresses then stay. */
void prv_rules_take(struct prv_rules *r,
                    uint64_t now_ms,
                    bool is_whole,
                    struct prv_change *out);

/* Any thread may call these on a change that it owns. */
bool prv_change_ends_flows(const struct prv_change *c);
bool prv_change_ends_flow(const struct prv_change *c, const struct trf_flow *flow);
void prv_change_release(struct prv_change *c);

#endif
