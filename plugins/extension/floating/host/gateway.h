/* Questions to the worker of the gateway's HAProxy. `dir` is HAProxy's main directory.
 * Each call blocks for up to a second. Any thread. */
#ifndef FLO_GATEWAY_H
#define FLO_GATEWAY_H

#include "address.h"

/* Connect to a Unix socket, however long the path of its directory is. The result does
 * not block. Returns a negative errno after a failure. */
int flo_socket_open(const char *dir, const char *name, int type);

bool flo_gateway_serves(const char *dir, const struct flo_ip *ip);
/* Returns whether the worker has taken the value. */
bool flo_gateway_set_health(const char *dir, bool is_healthy);
/* The last request for the health address, in seconds since 1970. 0: none. */
int64_t flo_gateway_last_check_s(const char *dir);

#endif
