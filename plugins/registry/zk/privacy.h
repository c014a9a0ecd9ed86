/* Takes the rights of clients without credentials away from all nodes of the registry.
 *
 * This version creates private nodes if --zk has credentials. But older versions, masters
 * without credentials and tools that copy nodes leave nodes that everybody can read, and
 * a node does not inherit the access list of its parent. So a master looks at the access
 * list of every node after it has taken a store over. This happens beside the commits. */
#ifndef ZKR_PRIVACY_H
#define ZKR_PRIVACY_H

#include "zk/session.h"

struct zkr_privacy { /* the owner sets the first three members, and zeroes the rest */
    const struct mu_host *host;
    struct zks *session;
    const char *root;
    bool is_wanted; /* a walk must begin when the present one has ended */
    char **paths;   /* nodes that the walk has not looked at yet */
    size_t count, capacity;
    size_t waiting; /* the number of outstanding answers */
    size_t changed, refused;
};

/* Look at all nodes again, as soon as possible. */
void zkr_privacy_begin(struct zkr_privacy *p);
/* The session is ready. Go on if a walk was interrupted. */
void zkr_privacy_resume(struct zkr_privacy *p);
/* Call this after the session was closed. */
void zkr_privacy_release(struct zkr_privacy *p);

#endif
