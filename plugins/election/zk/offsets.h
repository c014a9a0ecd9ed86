/* Writes the znode with the offset of the epochs (epochs.h). */
#ifndef ZKE_OFFSETS_H
#define ZKE_OFFSETS_H

#include "zk/session.h"

/* Write the offset below `path`, but only if the leader's znode `own` still exists. The
 * result is logged. ZooKeeper carries the change out before all later requests of the
 * session, so the leader may delete its znode at once. */
void zke_offset_write(const struct mu_host *host,
                      struct zks *s,
                      const char *path,
                      const char *own,
                      uint64_t offset);

#endif
