/* The names and addresses that the parts of the private network agree on. */
#ifndef PRV_LAYOUT_H
#define PRV_LAYOUT_H

#include "netlink.h"
#include "services/table.h"

/* The host's end of a task's veth: this prefix, and the address in eight hex digits. */
#define PRV_LINK_PREFIX "mu-"
#define PRV_TUNNEL "muster-wg"
/* Docker puts a new container on this bridge, which passes nothing. */
#define PRV_WAITING_BRIDGE "muster-wait"

/* This host's place in the network. Addresses are in host byte order. */
struct prv_place {
    struct trf_range range;
    const struct svc_block *blocks; /* at least one */
    size_t block_count;
    uint32_t mtu; /* of the tunnel and of the tasks' links */
};

/* The same on each host. No block has it. */
static inline uint32_t prv_gateway(const struct prv_place *p)
{
    return p->range.first + 1;
}

/* The source of the host's own packets. No task gets the address 1 of any block. */
static inline uint32_t prv_host_address(const struct prv_place *p)
{
    return p->blocks[0].first + 1;
}

#endif
