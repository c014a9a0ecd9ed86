/* Decides from the table which blocks this host holds, and what its kernel should have.
 *
 * Addresses are in host byte order. No I/O. */
#ifndef PRV_PLAN_H
#define PRV_PLAN_H

#include "private/layout.h"

enum { PRV_NAME_MAX = 16 }; /* of a link, with its NUL */

struct prv_holdings {
    struct trf_range range; /* no bits: none is known */
    struct svc_block blocks[SVC_BLOCKS_MAX];
    size_t count;
    /* New leases come from this many blocks at the front. The others only wait for their
     * last lease to end. */
    size_t usable_count;
};

struct prv_circumstances {
    const struct svc_table *table;
    const char *own_id; /* of this host's SVC_PEER; NULL: not known yet */
    bool is_leaving;    /* the flags ask for no network */
    /* The leader has had the time to confirm the blocks of this host's report. */
    bool is_overdue;
    bool (*has_leases)(void *arg, uint32_t block);
    void *arg;
};

/* The leader's range. It has no bits if the table has none. */
struct trf_range prv_range_of(const struct svc_table *table);
/* Returns whether the range or the blocks have changed. */
bool prv_holdings_follow(struct prv_holdings *h, const struct prv_circumstances *c);
/* Append the lines in which the holdings are stored, or take in one of them. */
void prv_holdings_encode(const struct prv_holdings *h, char *own_id, struct mu_buf *out);
void prv_holdings_take(struct prv_holdings *h, const struct svc_node *stored);

/* A plan shares no memory with the table, so a worker may read it. */
struct prv_plan {
    struct prv_holdings held; /* without blocks, the kernel should have nothing */
    /* The other hosts that have a key and blocks in the range. `ip` is NULL if this host
     * must not send the tunnel's packets there. */
    struct svc_node **peers;
    size_t peer_count;
    /* The leader does not know this host, so its table may lack other hosts too. */
    bool keeps_old_peers;
    uint32_t master_in_range; /* the network would cut this host off from it; 0: none */
};

void prv_plan_make(struct prv_plan *plan,
                   const struct prv_holdings *h,
                   const struct prv_circumstances *c);
void prv_plan_release(struct prv_plan *plan);
/* The smallest of own_mtu and those of the peers. */
uint32_t prv_plan_mtu(const struct prv_plan *plan, uint32_t own_mtu);
/* The place points into the holdings, which have a block. */
struct prv_place prv_place_of(const struct prv_holdings *h, uint32_t mtu);

#endif
