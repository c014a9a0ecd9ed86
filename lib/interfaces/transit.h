/* The interface "transit", which the api plugin `traffic` offers on agents.
 *
 * A CNI plugin may switch the forwarding of packets on for the whole host. A
 * containerizer runs such plugins between begin() and end(), so that the host does not
 * become a router for other machines. */
#ifndef PLUG_TRANSIT_H
#define PLUG_TRANSIT_H

#include <muster/error.h>

#define PLUG_TRANSIT_INTERFACE "transit"

struct plug_transit_cause {
    bool is_private;    /* the private network; false: a network of the operator */
    const char *bridge; /* the host is to be the gateway of this bridge; NULL: of none */
};

struct plug_transit_calls {
    uint32_t struct_size;
    /* This blocks, so call it on a worker. The error is a phrase with a remedy. */
    int (*begin)(const struct plug_transit_cause *cause, struct mu_error *err);
    /* Call this on the loop, once for each begin(), also if that has failed. */
    void (*end)(void *instance);
};

#endif
