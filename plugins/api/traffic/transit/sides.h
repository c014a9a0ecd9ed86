/* Which links of the host lead to other machines.
 *
 * A link's kind does not tell that: the links of a host that is itself a container are
 * veths, like those of tasks. So each link gets its side before forwarding is switched
 * on, and keeps it in its sysctl `tag`. The calls block, and errors are errno values. */
#ifndef TRF_SIDES_H
#define TRF_SIDES_H

#include "netlink.h"

/* These are values of `tag`. Later versions read them. */
enum trf_side {
    TRF_SIDE_BY_KIND = 0, /* a link of containers, or one that has come later */
    TRF_SIDE_OUTER = 0x4d550101,
    TRF_SIDE_ROUTED, /* outer, but the operator had switched its own forwarding on */
    TRF_SIDE_SERVED, /* an outer bridge whose gateway the host is, by a CNI network */
};

enum trf_side trf_side_of(const struct trf_link *link);
/* Give each link its side. With is_in_use, forwarding is on already, so that VPNs and
 * containers may rely on it. Returns the number of routed links. */
int trf_sides_choose(bool is_in_use);
/* Returns 1 if the bridge has changed its side. */
int trf_sides_serve(const char *bridge);
void trf_sides_forget(void);

#endif
