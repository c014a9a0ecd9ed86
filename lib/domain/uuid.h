/* Draws uuids from a generator of random numbers, so that one seed always gives the same
 * ids. */
#ifndef MU_DOMAIN_UUID_H
#define MU_DOMAIN_UUID_H

#include <muster/ids.h>

#include "base/prng.h"

static inline void mu_uuid_draw(struct mu_prng *p, struct mu_uuid *out)
{
    /* C does not define the order of two calls in one argument list, so use two
     * statements. */
    uint64_t r1 = mu_prng_next(p);
    uint64_t r2 = mu_prng_next(p);
    mu_uuid_make(r1, r2, out);
}

#endif
