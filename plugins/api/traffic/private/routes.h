/* Gives the kernel the addresses and routes of a plan, and takes away all others of ours.
 *
 * The gateway and the host's address are on lo. The peers' blocks go into the tunnel. An
 * unreachable route covers the rest of the range, so that nothing leaves in plain text
 * while the tunnel is down. `ip` runs only if something differs. The calls block, and
 * any thread may make them. */
#ifndef PRV_ROUTES_H
#define PRV_ROUTES_H

#include <muster/error.h>

#include "private/plan.h"

struct prv_routes {
    /* The range whose unreachable route is in place. Keep it from call to call. */
    struct trf_range guarded;
    /* Somebody else's route in the plan's range. It prevents the first routes of ours. */
    struct trf_range overlap;
};

/* Without may_change, this only looks for an overlap. */
int prv_routes_apply(struct prv_routes *r,
                     const struct prv_plan *plan,
                     const char *tunnel,
                     bool may_change,
                     struct mu_error *err);
/* The largest packet that fits through a tunnel on the links towards the peers and these
 * two further addresses, which may be NULL. */
uint32_t prv_routes_mtu(const struct prv_plan *plan, const char *master, const char *own);
/* Return a socket that gets a message for each change of links, addresses and routes, or
 * -1. prv_routes_have_changed() empties it, and does not block. */
int prv_routes_watch(void);
bool prv_routes_have_changed(int fd);

#endif
