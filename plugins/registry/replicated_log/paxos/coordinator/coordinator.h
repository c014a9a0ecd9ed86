/* The coordinator of the leading master. It collects promises, finishes the values that
 * earlier coordinators left, and then writes new values. See
 * plugins/registry/replicated_log/README.md, "The coordinator". The code does no I/O. */
#ifndef PAXOS_COORDINATOR_H
#define PAXOS_COORDINATOR_H

#include "../machine.h"

void coordinator_lead(struct paxos *p, uint64_t epoch, uint64_t token);
void coordinator_append(struct paxos *p, const void *data, size_t len, uint64_t token);
/* Stop leading. Values that were not sent yet are answered with status. Values that were
 * sent and are not known to be chosen are answered with in_flight_status. */
void coordinator_end(struct paxos *p, int status, int in_flight_status, const char *text);

void coordinator_on_promised(struct paxos *p,
                             uint64_t from,
                             const struct paxos_message *m);
void coordinator_on_wrote(struct paxos *p, uint64_t from, const struct paxos_message *m);
void coordinator_on_rejected(struct paxos *p, const struct paxos_message *m);
void coordinator_on_ignored(struct paxos *p,
                            uint64_t from,
                            const struct paxos_message *m);
/* A replica wants to be a member. */
void coordinator_on_join(struct paxos *p, uint64_t from, const struct paxos_message *m);
/* Another replica has committed all positions up to `committed`. The coordinator fetches
 * the missing values, because these values may change the members. Without these values,
 * the coordinator might ask old members that are gone, and never get a promise. */
void coordinator_heard(struct paxos *p, uint64_t from, uint64_t committed);
void coordinator_peer_up(struct paxos *p, uint64_t peer);

/* Call this when position p->committed has just been committed with this value. */
void coordinator_committed(struct paxos *p, const struct paxos_value *value);
/* Call this when a snapshot has replaced the map and the members. */
void coordinator_jumped(struct paxos *p);
/* Call this when this replica has seen a ballot in a request for a promise, in a write,
 * or in the map. */
void coordinator_saw(struct paxos *p, const struct paxos_ballot *ballot);
/* Call this when p->committed or p->status has changed. The coordinator may have waited
 * for this change. */
void coordinator_go_on(struct paxos *p);

void coordinator_tick(struct paxos *p);
void coordinator_end_of_step(struct paxos *p);
bool coordinator_is_busy(const struct paxos *p);

#endif
