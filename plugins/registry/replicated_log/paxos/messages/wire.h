/* Encodes and decodes the messages between replicas and the entries of a replica's
 * journal. The code does no I/O.
 *
 * Integers are little-endian. A decoder accepts any bytes as input. It returns
 * MU_E_CORRUPT for invalid data, and MU_E_UNSUPPORTED for data of another version of
 * Muster.
 */
#ifndef PAXOS_WIRE_H
#define PAXOS_WIRE_H

#include "../types.h"

/* The states of a replica, see plugins/registry/replicated_log/README.md. The journal
 * contains these numbers, so they must not change. */
enum paxos_status {
    PAXOS_VOTING = 1,
    PAXOS_RECOVERING = 2,
    PAXOS_STARTING = 3,
    PAXOS_EMPTY = 4,
};
const char *paxos_status_name(enum paxos_status status);

/* The comments name the members of struct paxos_message that the message uses. A remark
 * in parentheses explains the member before it. */
enum paxos_message_type {
    /* quorum (the sender's --quorum) */
    PAXOS_MSG_STATUS_ASK = 1,
    /* status, quorum, committed, members (the members of the log, or the replicas with
     * which a STARTING replica begins a new log) */
    PAXOS_MSG_STATUS,
    /* ballot, position (the first position that the request covers), committed */
    PAXOS_MSG_PROMISE_ASK,
    /* ballot, position, committed, records (the accepted values after `committed`) */
    PAXOS_MSG_PROMISED,
    /* ballot, committed, records (exactly one) */
    PAXOS_MSG_WRITE,
    /* ballot, position */
    PAXOS_MSG_WROTE,
    /* ballot (the refused ballot), promised (the higher ballot that was promised) */
    PAXOS_MSG_REJECTED,
    /* ballot (the ballot of the ignored request), status, committed */
    PAXOS_MSG_IGNORED,
    /* ballot, committed */
    PAXOS_MSG_COMMITTED,
    /* position (the first position that the sender lacks). A request that continues a
     * snapshot also has committed (the snapshot's position) and part (the next part).
     * ballot.replica is 0 if the sender may ignore the id of a snapshot. */
    PAXOS_MSG_FETCH,
    /* position, committed, records (chosen values, without gaps) */
    PAXOS_MSG_VALUES,
    /* position, members, part, parts, records (exactly one, whose value is a record of
     * map/codec.h). Two snapshots of one position may have different parts, so
     * ballot.replica is a random id of the snapshot. It is 0 if the sender's version
     * always makes the same parts, and such a version ignores it. */
    PAXOS_MSG_SNAPSHOT,
    /* members (only the replica that wants to become a member) */
    PAXOS_MSG_JOIN,
    PAXOS_MSG_LAST = PAXOS_MSG_JOIN,
};

struct paxos_record { /* a value at its position */
    uint64_t position;
    struct paxos_ballot ballot;
    struct paxos_value *value; /* owns a reference */
    bool is_durable;           /* not part of a message */
};

struct paxos_message {
    uint8_t type, status;
    /* The number that identifies the sender's log (paxos_members.log). 0: the sender has
     * no log, or leaves the number out. send.c sets this member. */
    uint64_t log;
    uint32_t quorum, part, parts;
    struct paxos_ballot ballot, promised;
    uint64_t position, committed;
    struct paxos_members *members; /* owned; NULL: none */
    struct paxos_record *records;  /* owned */
    size_t count;
};

/* Return a copy on the heap, for paxos_message.members. */
struct paxos_members *paxos_members_copy(const struct paxos_members *m);
void paxos_message_release(struct paxos_message *m);
/* Add a record. The message takes its own reference to the value. */
void paxos_message_add(struct paxos_message *m,
                       uint64_t position,
                       const struct paxos_ballot *ballot,
                       struct paxos_value *value);
/* Append the message to b. The caller checks b for an overflow. */
void paxos_message_encode(struct mu_buf *b, const struct paxos_message *m);
/* On success the caller releases out. On failure there is nothing to release. */
MU_NODISCARD int paxos_message_decode(const void *data,
                                      size_t len,
                                      struct paxos_message *out,
                                      struct mu_error *err);

/* The kinds of journal entries. The journal stores these values, so they must not change.
 * map/codec.h uses 'E' and 'B' for its records, so no kind here has these values. The
 * comments name the members of struct paxos_entry that the entry uses. */
enum paxos_entry_kind {
    /* id (the id of this replica) */
    PAXOS_ENTRY_IDENTITY = 'I',
    /* status, members (the replicas with which a STARTING replica begins a new log, or
     * the first members of a new log) */
    PAXOS_ENTRY_STATUS = 'S',
    /* ballot */
    PAXOS_ENTRY_PROMISE = 'P',
    /* position, ballot, value, committed (the committed position at the time of the
     * vote) */
    PAXOS_ENTRY_ACCEPT = 'A',
    /* position, value */
    PAXOS_ENTRY_CHOSEN = 'C',
    /* position */
    PAXOS_ENTRY_COMMITTED = 'K',
    /* position, members. The map follows in MAP entries */
    PAXOS_ENTRY_SNAPSHOT = 'X',
    /* value (a record of map/codec.h) */
    PAXOS_ENTRY_MAP = 'D',
};

struct paxos_entry {
    uint8_t kind, status;
    uint64_t id, position, committed;
    struct paxos_ballot ballot;
    struct paxos_members members;
    /* The encoder borrows the value. The decoder returns a reference that the caller
     * owns. */
    struct paxos_value *value;
};

void paxos_entry_encode(struct mu_buf *b, const struct paxos_entry *e);
MU_NODISCARD int paxos_entry_decode(const void *data,
                                    size_t len,
                                    struct paxos_entry *out,
                                    struct mu_error *err);

/* Convert a set of members to a value of the log, and back. */
struct paxos_value *paxos_members_value(const struct paxos_members *m);
MU_NODISCARD int paxos_value_members(const struct paxos_value *v,
                                     struct paxos_members *out,
                                     struct mu_error *err);

#endif
