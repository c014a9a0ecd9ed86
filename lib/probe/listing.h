/* Lists the ports on which a container listens for its peers (apps/port_check.h). It asks
 * the kernel with sock_diag(7), so the container's programs notice nothing. */
#ifndef MU_PROBE_LISTING_H
#define MU_PROBE_LISTING_H

#include <stdint.h>

#include <muster/buf.h>

/* Append to `out` the ports that accept clients at the IPv4 `address`, in the network
 * namespace of process `pid`. Returns 0 or a negative errno code. -EADDRNOTAVAIL means
 * that the address is not in that namespace. Call this on a worker thread. */
int listing_read(int64_t pid, const char *address, struct mu_buf *out);

#endif
