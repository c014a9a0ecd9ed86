/* Joins the container's separate network, if it has one. The plugin has created that
 * network before the supervisor started (../network/networks.h). */
#ifndef NAT_HELPER_NETWORK_H
#define NAT_HELPER_NETWORK_H

#include "spec.h"

/* Move this process into the network, and set the container's host name. Does nothing for
 * containers in the host's network. */
int nat_network_enter(const struct nat_spec *spec, struct nat_fault *fault);
/* For a container without an image, mount the network's resolv.conf, hosts and hostname
 * over the files in /etc. Call this function in a new mount namespace. The files of the
 * host stay as they are. */
int nat_network_cover(const struct nat_spec *spec, struct nat_fault *fault);

/* The files in /etc that programs use to resolve names. */
#define NAT_NETWORK_FILES                                                                \
    {                                                                                    \
        "resolv.conf", "hosts", "hostname"                                               \
    }

#endif
