/* The two barriers against packets from one outer link to another (sides.h).
 *
 * An nftables table drops such packets. A firewall may delete it while no agent runs. So
 * the table also marks all IPv4 packets that it will judge, and routing rules drop those
 * of outer links without that mark. Either barrier is enough. The calls block. */
#ifndef TRF_BARRIERS_H
#define TRF_BARRIERS_H

#include <muster/error.h>

/* These bits are stored (guard.c). */
enum trf_barrier {
    TRF_BARRIER_IPV4 = 1,
    TRF_BARRIER_IPV6 = 2,
    TRF_BARRIER_ROUTING = 4, /* only with TRF_BARRIER_IPV4 */
};

/* What trf_barriers_set() has last put into the kernel. */
struct trf_barriers {
    bool is_known;
    int bits;
    int table_rules, routing_rules;
};

/* Make the kernel have exactly these barriers. This is cheap if it has them already. */
int trf_barriers_set(struct trf_barriers *b, int bits, struct mu_error *err);

#endif
