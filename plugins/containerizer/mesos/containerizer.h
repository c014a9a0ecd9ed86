/* The functions that the agent calls: the methods of struct mu_containerizer_ops. Each
 * function checks its arguments. It then passes the request to the container's state
 * machine (container/machine.h), or to a worker thread if the work may block. */
#ifndef NAT_CONTAINERIZER_H
#define NAT_CONTAINERIZER_H

#include <muster/kind/containerizer.h>

extern const struct mu_containerizer_ops nat_ops;

#endif
