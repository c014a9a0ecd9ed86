/* Turns the veth of a task's network namespace into a routed link of the host.
 *
 * The host's end is called after the task's address (layout.h), so the kernel itself
 * shows which addresses are in use. The calls block, and any thread may make them. */
#ifndef PRV_LINKS_H
#define PRV_LINKS_H

#include <muster/error.h>

#include "private/layout.h"

struct prv_link {
    uint32_t address, gateway, host_address, mtu;
    struct trf_range range;
};

/* See `connect` in <muster/network.h>. A repeated call completes an interrupted one. */
int prv_link_connect(const struct prv_link *link,
                     const char *namespace_path,
                     struct mu_error *err);
bool prv_link_exists(uint32_t address);
/* 0: this is not the name of a task's link. */
uint32_t prv_link_address(const char *name);
/* Call cb with the address of each task's link on this host. */
void prv_links_each(void (*cb)(void *arg, uint32_t address), void *arg);

#endif
