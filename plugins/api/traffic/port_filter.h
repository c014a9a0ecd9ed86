/* Closes the private host ports of this agent's tasks (apps/compose/host_ports.h) to all
 * but the cluster's hosts and this host's containers.
 *
 * The rules are an nftables table that exists only while a task has such a port. It
 * outlives the agent, and the filter restores it if another program removes it. A launch
 * cannot wait for a callback, so a change blocks the loop for one run of nft. Loop thread
 * only. */
#ifndef TRF_PORT_FILTER_H
#define TRF_PORT_FILTER_H

#include <muster/kind/api.h>

#include "local_table.h"

struct trf_port_filter;

/* `table` names the hosts, gets the problems, and outlives the filter. Only the agent
 * that owns the rules of this network namespace may call this. */
struct trf_port_filter *trf_port_filter_open(const struct mu_core *core,
                                             struct trf_table *table);
/* Call this before each launch. When it returns, the task's private ports are closed and
 * its other ports are open, or the table has a problem. */
void trf_port_filter_expect(struct trf_port_filter *f, const struct mu_task_info *task);
/* The rules stay, unless must_remove is set. closed_cb runs later. */
void trf_port_filter_close(struct trf_port_filter *f,
                           bool must_remove,
                           mu_cb closed_cb,
                           void *arg);

#endif
