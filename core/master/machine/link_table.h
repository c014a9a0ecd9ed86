/* Maps each link to its peer: the agent or framework at the other end. A link is the
 * driver's number for a connection.
 *
 * A link belongs to one agent or framework from its first message until it is closed or
 * replaced. The master ignores messages on links that belong to no peer, unless the
 * message registers an agent or subscribes a framework.
 */
#ifndef MU_MASTER_MACHINE_LINK_TABLE_H
#define MU_MASTER_MACHINE_LINK_TABLE_H

#include "master/machine/structs.h"

/* Make link the link of peer. If peer has an older link, send `last` on it (NULL: send
 * nothing) and close it. */
void master_link_bind(struct master *m,
                      struct master_peer *peer,
                      uint64_t link,
                      struct mu_msg *last);
/* Separate peer from its link. This neither sends anything nor closes the link. */
void master_link_forget(struct master *m, struct master_peer *peer);
/* These three return NULL if the link belongs to no peer, or to a peer of another
 * kind. */
struct master_peer *master_link_peer(const struct master *m, uint64_t link);
struct master_agent *master_link_agent(const struct master *m, uint64_t link);
struct master_framework *master_link_framework(const struct master *m, uint64_t link);

#endif
