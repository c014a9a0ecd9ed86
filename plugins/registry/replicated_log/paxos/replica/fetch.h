/* A replica that is behind asks another replica for the chosen values that it has missed.
 * learner.c handles the answers. The code does no I/O. */
#ifndef PAXOS_FETCH_H
#define PAXOS_FETCH_H

#include "../machine.h"

/* Fetch the chosen values up to the position `committed`. Ask the replica `from`
 * first. */
void fetch_start(struct paxos *p, uint64_t committed, uint64_t from);
/* Like fetch_start(), but do nothing if this replica has no map. Such a replica must
 * first ask the other replicas which log they have, because there may be two logs
 * (join.c). */
void fetch_more(struct paxos *p, uint64_t committed, uint64_t from);
/* A part of the answer has arrived. Ask for the next part, unless this replica has caught
 * up. */
void fetch_go_on(struct paxos *p);
/* If the answer does not arrive, ask another replica. */
void fetch_tick(struct paxos *p);
/* Forget the parts of a map that have arrived. */
void fetch_forget_map(struct paxos *p);

/* Gives chosen values to replicas that are behind: the missing values, or a snapshot of
 * the map if this replica no longer keeps all of these values. The code does no I/O. */

void serve_on_fetch(struct paxos *p, uint64_t from, const struct paxos_message *m);
/* Make the next step of a snapshot. After the last step, send its first part. */
void serve_go_on(struct paxos *p);
/* Free a snapshot that no replica asks for any more. */
void serve_tick(struct paxos *p);

#endif
