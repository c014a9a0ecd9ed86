/* Ties the links of agents to the credentials of their hosts.
 *
 * The extension `identities` decides (interfaces/identities.h). This module shows it
 * the registrations, and tells it which agent each principal has become. With a zeroed
 * guard, every principal may be every agent. Loop thread. */
#ifndef MU_LINK_LINK_GUARD_H
#define MU_LINK_LINK_GUARD_H

#include "domain/message.h"
#include "interfaces/identities.h"

struct link_guard {
    struct plug_identities ids;
    struct plug_agent_claim (*claim_of)(const void *master, const struct mu_msg *msg);
    const void *master;
};

/* The other end of one link. The link frees the principal. */
struct link_holder {
    char *principal;
    struct mu_agent_id agent_id; /* empty until the master has accepted the agent */
};

/* Returns 0 if the master may get the messages of one call, or else the HTTP status. */
int link_guard_check(const struct link_guard *g,
                     const char *principal,
                     const struct mu_msg *msgs,
                     size_t count,
                     struct mu_error *err);
/* A call on the link has passed the check. */
void link_guard_on_call(const struct link_guard *g,
                        struct link_holder *h,
                        const char *principal);
/* The master sends this message on the link. */
void link_guard_on_send(const struct link_guard *g,
                        struct link_holder *h,
                        const struct mu_msg *msg);

#endif
