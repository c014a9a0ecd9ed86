/* The line `gateway_header_limit=SIZE` of agent.conf. `muster init` writes it for a new
 * cluster, and a host that joins gets it from the master that admits it. A cluster
 * without the line has the flag's default, which is larger. The calls block. */
#ifndef MU_JOIN_HEADER_LIMIT_H
#define MU_JOIN_HEADER_LIMIT_H

#include <muster/error.h>

#define HEADER_LIMIT_FLAG "gateway_header_limit"
/* HAProxy copies a whole buffer for each request that it may have to repeat. */
#define HEADER_LIMIT_OF_NEW_CLUSTERS "16KB"

/* Returns NULL if agent.conf in config_dir cannot be read, or has no such line with a
 * size. The caller frees the size. */
char *header_limit_read(const char *config_dir);
/* Add the line, unless an administrator has written one. MU_E_INVALID: `size` is none. */
MU_NODISCARD int
header_limit_propose(const char *config_dir, const char *size, struct mu_error *err);

#endif
