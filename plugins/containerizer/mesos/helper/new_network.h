/* The first settings of a container's new network namespace. The plugin and the helper
 * both create such namespaces. */
#ifndef NAT_HELPER_NEW_NETWORK_H
#define NAT_HELPER_NEW_NETWORK_H

/* Set up the namespace of the calling thread. Returns 0 or a negative errno. */
int nat_new_network_set_up(void);

#endif
