/* Decides which replicas should be members. It replaces a member by a replica that asks
 * for membership, and it changes the number of members when the masters are restarted
 * with a different --quorum. The leader writes the result to the log. See
 * plugins/registry/replicated_log/README.md, "Members are a part of the log" and "Another
 * number of masters". The code does no I/O. */
#ifndef PAXOS_MEMBERS_H
#define PAXOS_MEMBERS_H

#include "../machine.h"

/* Let the replica `who` take the place of a member. Return false if it cannot. */
MU_NODISCARD bool members_replace(struct paxos *p,
                                  const struct paxos_member *who,
                                  struct paxos_members *next);
/* Choose as many members as this master's --quorum requires. Return false if the log has
 * that number of members already, or cannot be resized yet. */
MU_NODISCARD bool members_resize(struct paxos *p, struct paxos_members *next);
/* Append a text that explains why the log does not have as many members as this master's
 * --quorum requires. */
void members_explain(const struct paxos *p, struct mu_buf *out);

#endif
