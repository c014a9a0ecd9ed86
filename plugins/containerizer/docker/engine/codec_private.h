/* The JSON about the engine's network in which the containers of the private network
 * start. That network only gives a container its link and its address, and passes
 * nothing. The caller frees the texts. No I/O. */
#ifndef DKR_ENGINE_CODEC_PRIVATE_H
#define DKR_ENGINE_CODEC_PRIVATE_H

#include <muster/network.h>

#include "outcome.h"

/* PRV_WAITING_BRIDGE of api/traffic. */
#define DKR_WAITING_BRIDGE "muster-wait"

/* The body that creates the network. `version` is the engine's newest API version. */
char *dkr_encode_private_network(const struct mu_network_lease *lease, unsigned version);

enum dkr_network_verdict {
    DKR_NETWORK_FITS,
    /* It was made for an older engine, and containers use it. See engine_rules.h of
       api/traffic. */
    DKR_NETWORK_SERVES,
    DKR_NETWORK_OUTDATED,
    DKR_NETWORK_FOREIGN
};
/* Compare the description of an existing network with the body that would create it. */
enum dkr_network_verdict dkr_decode_private_network(const char *body,
                                                    size_t len,
                                                    const char *wanted,
                                                    char out_id[DKR_ENGINE_ID_SIZE]);

/* Put the address into the body of a create call. Mount the host's file `resolvers` at
 * /etc/resolv.conf, unless the task has a mount there. *body may be NULL. */
void dkr_encode_private_place(char **body, const char *address, const char *resolvers);

#endif
