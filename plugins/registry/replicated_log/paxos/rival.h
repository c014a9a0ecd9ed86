/* Tells a master whose epoch the log refuses whether another master still leads the log.
 * The core raises the epochs of its election only if no other master does. The answer
 * prevents needless changes of the leader, but the safety of the log does not depend on
 * it. The code does no I/O. */
#ifndef PAXOS_RIVAL_H
#define PAXOS_RIVAL_H

#include <muster/kind/registry.h>

#include "paxos.h"

struct paxos_rival {
    uint64_t epoch; /* the highest epoch that this replica knows of */
    /* The address of the other master that leads the log now. NULL: none is heard. */
    const char *leader;
    enum mu_registry_rival state;
};

/* The result is valid until the next step. */
struct paxos_rival paxos_rival(const struct paxos *p);

#endif
