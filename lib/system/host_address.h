/* Finds the address at which other hosts reach this host. Muster calls this module only
 * during start-up. */
#ifndef MU_SYSTEM_HOST_ADDRESS_H
#define MU_SYSTEM_HOST_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>

/* An interface with its IPv4 address. It is never a loopback address. */
struct host_interface {
    const char *name, *ip;
};

/* Return the address of the interface that the default route uses. Without such a route,
 * return the first address that does not belong to a network of containers or virtual
 * machines. If all addresses belong to such networks, return the first address. Return
 * NULL if the list is empty. routes is the content of /proc/net/route. This function has
 * no side effects. */
const char *host_address_pick(const char *routes,
                              const struct host_interface *interfaces,
                              size_t count);
/* Apply host_address_pick() to the routes and interfaces of this host. Return "127.0.0.1"
 * if the host has no other address. The caller frees the result. */
char *host_address_find(void);
/* Does an interface have this address, even one that has no carrier yet? */
bool host_address_is_local(const char *ip);
bool host_address_is_loopback(const char *ip);
/* Does a listener at this address serve all addresses of the host? */
bool host_address_is_any(const char *ip);

#endif
