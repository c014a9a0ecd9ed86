/* The names of the kernel's capabilities. A set of capabilities is a bit mask, with the
 * kernel's number of a capability as the bit number. Does no I/O. */
#ifndef NAT_CAPABILITIES_H
#define NAT_CAPABILITIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NAT_ALL_CAPABILITIES UINT64_MAX

/* Add the capability to *set. Accepts both Mesos' spelling (NET_RAW) and Docker's
 * (CAP_NET_RAW). Returns false if the name is unknown. */
bool nat_capability_add(const char *name, uint64_t *set);
/* Write the names of the set, separated by ", ". The result is truncated if it does not
 * fit. */
void nat_capabilities_format(uint64_t set, char *out, size_t cap);

#endif
