/* Tells what stands in the way of switching a host to another runtime: the apps and tasks
 * on the host that need a Docker engine, and the data that ends with a container. */
#ifndef MST_RUNTIME_SWITCH_H
#define MST_RUNTIME_SWITCH_H

#include "instance.h"

void mst_on_runtime_switch(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req);

#endif
