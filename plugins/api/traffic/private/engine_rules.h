/* Since version 28, Docker drops the packets for a container that do not come from its
 * bridge, unless the network has an option that older engines lack. A network from before
 * an upgrade cannot be replaced while containers use it, and they must not be stopped.
 * So for as long as the engine has such rules, one rule of ours comes before them.
 *
 * The chain `sources` (chains.c) has already dropped what strangers send into the range.
 * The calls block, and any thread may make them. */
#ifndef PRV_ENGINE_RULES_H
#define PRV_ENGINE_RULES_H

#include <muster/error.h>

#include "netlink.h"

struct prv_engine_rules { /* zeroed: nothing is known */
    bool is_known, has_pass;
    int count; /* of the engine's rules in nftables at the last look */
    /* Negative: the engine drops the packets. The error is a sentence with a remedy. */
    int status;
    struct mu_error error;
};

/* Add or remove our rule. Without must_look, a change in iptables-legacy is missed. */
void prv_engine_rules_keep(struct prv_engine_rules *e,
                           struct trf_range range,
                           bool must_look);
void prv_engine_rules_remove(struct prv_engine_rules *e);

#endif
