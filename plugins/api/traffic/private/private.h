/* This host's part in the private network. It follows the table, owns the blocks, the
 * routes, the tunnel, the filter and the leases, and reports to the leader.
 *
 * Until the host has a block, it only looks for obstacles. Whatever it puts into the
 * kernel outlives the agent. Loop thread only. */
#ifndef PRV_PRIVATE_H
#define PRV_PRIVATE_H

#include "local_table.h"
#include "private/leases.h"

struct prv_network;

struct prv_options {
    const char *dir; /* that of the plugin. NULL: this agent must not touch the kernel */
    /* A phrase that says why this agent can never give a task an address, or NULL. */
    const char *refusal;
    bool is_leaving; /* end the network when the last lease has ended */
    /* What an agent with another or a deleted work_dir has left is this agent's. */
    bool owns_leftovers;
    uint16_t port;
    bool is_gateway;                /* for IPv4 */
    uint32_t gateway_ip;            /* 0: all addresses */
    struct trf_range service_range; /* no bits: the host serves no names */
    struct prv_leases *leases;      /* prv_network_close() stops them */
};

/* The table is loaded, and outlives the network. A host with stored blocks has its
 * addresses and the unreachable route when this returns, so it may block. */
struct prv_network *prv_network_open(struct trf_table *table,
                                     const struct mu_core *core,
                                     const struct prv_options *options);
void prv_network_close(struct prv_network *n, bool must_end, mu_cb closed_cb, void *arg);

#endif
