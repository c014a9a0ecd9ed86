/* Finds the lost host that explains why no gateway serves a site. Only a host's feed says
 * that it is a gateway, so any lost host that routes traffic counts. Loop thread only. */
#ifndef SVL_LOST_GATEWAY_H
#define SVL_LOST_GATEWAY_H

#include <muster/problems.h>

#include "leader.h"

/* The search of one report. It begins zeroed, and its owner frees `host`. */
struct svl_lost_gateway {
    const struct svl_leader *leader; /* NULL: not searched yet */
    char *host;
    bool is_shut_down;
    bool may_return; /* a host lacks its feed, but does not seem dead */
    bool is_awaited; /* such a host is still reconnecting after an election */
};

/* Tell the reader that the app has lost its gateway. false: no host is to blame. */
bool svl_lost_gateway_tell(struct svl_lost_gateway *g,
                           const struct svl_leader *l,
                           const struct mu_problem_reader *reader,
                           const char *app_id);

/* Whether it is too early to say that a gateway is missing. */
bool svl_lost_gateway_is_awaited(struct svl_lost_gateway *g, const struct svl_leader *l);

#endif
