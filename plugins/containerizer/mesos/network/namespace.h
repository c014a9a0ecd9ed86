/* Creates network namespaces that exist until nat_namespace_remove() is called.
 *
 * Normally, the kernel removes a namespace when its last process exits. The CNI plugins
 * could then no longer find out what to remove on the host. So a bind mount keeps the
 * namespace alive. Worker threads call these functions. */
#ifndef NAT_NETWORK_NAMESPACE_H
#define NAT_NETWORK_NAMESPACE_H

#include <stdbool.h>

#include <muster/error.h>

/* Create a namespace in which only `lo` is up, and mount it on a new file. */
int nat_namespace_make(const char *path, struct mu_error *err);
/* Return true if a namespace is mounted on the file. After a reboot of the host, only the
 * file is left, so the result is false. */
bool nat_namespace_is_there(const char *path);
/* Remove the file and the mount. It is no error if there is none. */
int nat_namespace_remove(const char *path);

#endif
