/* The leader replaces the key. Each phase begins when all masters have finished the one
 * before it:
 *
 * 1. Each standby says which keys it has.
 * 2. Each master stores the new key beside its present one.
 * 3. The standbys, and then the leader, make it their present key.
 * 4. The leader seals the stored values again.
 *
 * So no master seals with a key that another one lacks, and a rotation can end anywhere.
 * It stores nothing about itself. Loop thread only. */
#ifndef SEC_ROTATION_H
#define SEC_ROTATION_H

#include "routes.h"

/* The handler of SEC_ROTATE_PATH. */
void sec_on_rotate(void *routes,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
/* Cancel the requests of the running rotation, if there is one. */
void sec_rotation_stop(const struct sec_keys *k);

#endif
