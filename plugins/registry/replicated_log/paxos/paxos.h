/* One replica of a replicated log, and the coordinator that writes the log when this
 * master leads. The machine does no I/O: paxos_step() takes an event and returns effects.
 * plugins/registry/replicated_log/README.md describes the protocol.
 *
 * The driver (../driver.c) does the I/O:
 * - It keeps a journal. Each STORE and REWRITE effect takes effect in order, and the
 *   driver answers each with a DURABLE event, in the same order.
 * - It keeps the connections. A message of a SEND effect may be lost.
 * - It sends a TICK event when paxos_deadline_ms() has passed.
 * - It sends WORK events while paxos_has_work() is true, and other events in between. */
#ifndef PAXOS_H
#define PAXOS_H

#include <muster/kind/registry.h>

#include "../map/store_state.h"
#include "effects.h"
#include "interfaces/seats.h"
#include "messages/wire.h"
#include "replica/replay.h"
#include "ring.h"

struct paxos;

struct paxos_config {
    /* A random id for a new replica. It is not 0. If the journal has an id, the replica
     * uses that id instead. */
    uint64_t id;
    /* "host:port" of this master. The text is borrowed for the call. */
    const char *address;
    uint32_t quorum; /* of 2*quorum-1 replicas */
    uint64_t seed;
    /* NULL: every master may vote. The machine borrows the seats for its whole life, and
     * they may change between two steps. */
    const struct plug_seats *seats;
};

/* The comments name the members of struct paxos_event that the event uses. */
enum paxos_event_type {
    /* The driver has replayed all entries of the journal. */
    PAXOS_EV_START = 1,
    PAXOS_EV_TICK,
    /* peer, data: a message has arrived. */
    PAXOS_EV_MESSAGE,
    /* peer, address: messages can be sent to this peer. Earlier messages may be lost. */
    PAXOS_EV_PEER_UP,
    /* peer */
    PAXOS_EV_PEER_DOWN,
    /* count: how many masters have a known address, including this one. A new log does
     * not begin if there are more than 2*quorum-1 masters. */
    PAXOS_EV_KNOWN,
    /* status: the result of the oldest STORE or REWRITE that has no answer yet. */
    PAXOS_EV_DURABLE,
    /* epoch, token: lead the log. The effect LED answers it. */
    PAXOS_EV_LEAD,
    /* Stop leading. All pending requests are answered. */
    PAXOS_EV_RESIGN,
    /* data, token: write `data`, a batch in the format of map/codec.h. The effect DONE
     * answers it. The driver sends this event only after LED. */
    PAXOS_EV_APPEND,
    /* Do a small part of the work that grows with the map. */
    PAXOS_EV_WORK,
};

struct paxos_event {
    uint32_t type;
    uint64_t now_ms; /* monotonic */
    uint64_t peer, epoch, token;
    const char *address;
    const void *data;
    size_t len, count;
    int status;
};

struct paxos *paxos_create(const struct paxos_config *cfg);
void paxos_destroy(struct paxos *p); /* accepts NULL */
/* Replay one entry of the journal. The driver does this for all entries before START.
 * Errors: those of paxos_entry_decode(), and MU_E_CORRUPT for an entry that contradicts
 * the entries before it. */
MU_NODISCARD int
paxos_replay(struct paxos *p, const void *data, size_t len, struct mu_error *err);
/* Process one event. The effects are appended to out. */
void paxos_step(struct paxos *p, const struct paxos_event *ev, struct paxos_effects *out);
/* The time of the next TICK. UINT64_MAX: none is needed. */
uint64_t paxos_deadline_ms(const struct paxos *p);
bool paxos_has_work(const struct paxos *p);

/* The visible state of a replica. The pointers are valid until the next step. */
struct paxos_view {
    uint64_t id, committed, epoch;
    enum paxos_status status;
    struct paxos_ballot promised;
    const struct paxos_members *members;
    /* The number of replicas that must store a change. The number is stored in the log.
     * Before the log has begun, it is the value of --quorum. */
    uint32_t quorum;
    const struct paxos_ring *accepted; /* struct paxos_record, from committed + 1 */
    const struct rlog_state *state;
    bool leads;
    /* in_flight: values that were sent and are not chosen yet. waiting: values that were
     * not sent yet. */
    size_t in_flight, waiting;
    size_t reachable;         /* connected replicas, including this one */
    size_t reachable_members; /* members among the reachable replicas */
    /* The error that stopped this replica. 0: none. */
    int failed;
};
void paxos_view(const struct paxos *p, struct paxos_view *out);

/* Tells a master whose epoch the log refuses whether another master still leads the log.
 * The core raises the epochs of its election only if no other master does. The answer
 * prevents needless changes of the leader, but the safety of the log does not depend on
 * it. The code does no I/O. */

struct paxos_rival {
    uint64_t epoch; /* the highest epoch that this replica knows of */
    /* The address of the other master that leads the log now. NULL: none is heard. */
    const char *leader;
    enum mu_registry_rival state;
};

/* The result is valid until the next step. */
struct paxos_rival paxos_rival(const struct paxos *p);

#endif
