/* Tells a floating address from the host's own ones. It has a label in IPv4. IPv6 has no
 * labels, so there it is deprecated, permanent and a network of its own. Any thread. */
#ifndef MU_SYSTEM_FLOATING_MARK_H
#define MU_SYSTEM_FLOATING_MARK_H

#include <ifaddrs.h>
#include <stdbool.h>

#define FLOATING_LABEL "muster:float"

bool floating_is_marked(const struct ifaddrs *a);

#endif
