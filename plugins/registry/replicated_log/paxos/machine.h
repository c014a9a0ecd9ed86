/* The state of the Paxos machine, and its limits. The comments name the file that owns
 * each part. README.md lists the files. */
#ifndef PAXOS_MACHINE_H
#define PAXOS_MACHINE_H

#include "paxos.h"

/* The simulator defines PAXOS_SIZES and smaller limits, so that its runs reach the
 * limits. */
#ifndef PAXOS_SIZES
#define PAXOS_WINDOW 16384u   /* positions after committed that a replica accepts */
#define PAXOS_IN_FLIGHT 8192u /* positions that a coordinator writes at the same time */
#define PAXOS_KEEP 8192u      /* chosen values that a replica keeps for others to fetch */
#define PAXOS_CHUNK_BYTES (1024u * 1024)       /* of values in one VALUES message */
#define PAXOS_REWRITE_BYTES (4u * 1024 * 1024) /* a smaller journal is not rewritten */
/* The most bytes of values that a coordinator writes at the same time. One value may
 * exceed the limit. */
#define PAXOS_IN_FLIGHT_BYTES (16u * 1024 * 1024)
/* The limit for the total size of the values that a replica has accepted, but not yet
 * committed. This must be more than a coordinator writes at the same time. A PROMISED
 * message contains all these values, so they must also fit into the queue of a link
 * (masters/outgoing.c). */
#define PAXOS_WINDOW_BYTES (40u * 1024 * 1024)
#endif
/* If the values that wait for a position exceed this size, an append fails with
 * -ENOBUFS. */
#define PAXOS_WAITING_BYTES (64u * 1024 * 1024)
#define PAXOS_KEEP_BYTES (8u * 1024 * 1024)
#define PAXOS_MESSAGE_MAX (256u * 1024 * 1024)
#define PAXOS_PEERS_MAX 64u
#define PAXOS_TICK_MS 100u
#define PAXOS_IDLE_TICK_MS 1000u
#define PAXOS_RESEND_MS 1000u
#define PAXOS_ANSWER_AGE_MS 10000u /* an older STATUS of a peer is ignored */
/* A member that is disconnected for this time may be replaced. */
#define PAXOS_AWAY_MS 10000u

struct paxos_peer {
    uint64_t id;
    char address[PAXOS_ADDRESS_MAX];
    /* is_foreign: the peer has another log, so its messages are ignored. */
    bool up, is_foreign;
    uint64_t since_ms;    /* when `up` last changed */
    bool awaits_snapshot; /* it has asked for the snapshot that is being made (fetch.c) */
    uint64_t snapshot_id; /* of the last snapshot whose first part was sent to it */
    /* The rest is from the peer's last STATUS message. */
    uint64_t heard_ms; /* when it arrived; 0: there was none */
    uint8_t status;
    uint32_t quorum;
    uint64_t committed;
    struct paxos_members set;
};

/* What this replica must do when an entry becomes durable in its journal. */
enum paxos_pending_kind {
    PAXOS_PENDING_NONE,
    /* Tell others this replica's id. Until the id is durable, a crash would change it. */
    PAXOS_PENDING_IDENTITY,
    /* Send PROMISED to peer, for ballot and position. */
    PAXOS_PENDING_PROMISED,
    /* Send WROTE to peer, for ballot and position. */
    PAXOS_PENDING_WROTE,
    /* Tell others the new status. */
    PAXOS_PENDING_STATUS,
};

/* A STORE or REWRITE effect that the driver has not answered yet. The list has the order
 * of the effects. */
struct paxos_pending {
    struct paxos_pending *next;
    enum paxos_pending_kind kind;
    uint64_t peer, position;
    struct paxos_ballot ballot;
    uint8_t status;
};

/* The map as MAP entries (snapshot.c). */
struct paxos_snapshot {
    struct paxos_entries entries;
    struct rlog_copy *copy; /* not NULL while this replica makes the entries */
};

struct paxos_local { /* a message from this replica to itself */
    struct paxos_local *next;
    struct paxos_message m;
};

/* The states of a coordinator, see plugins/registry/replicated_log/README.md. */
enum paxos_leading {
    PAXOS_IDLE,
    PAXOS_PROMISING,
    PAXOS_FETCHING,
    PAXOS_SETTLING,
    PAXOS_LEADING,
};

struct paxos_proposal {
    struct paxos_value *value;
    uint32_t votes; /* bit i: members.v[i] has accepted the value */
    bool has_token, is_chosen;
    uint64_t token, sent_ms;
};

struct paxos_waiting { /* a value that has no position yet */
    struct paxos_waiting *next;
    struct paxos_value *value;
    uint64_t token;
};

struct paxos_coordinator {
    enum paxos_leading state;
    uint64_t epoch, led_token;
    uint64_t since_ms; /* when PAXOS_EV_LEAD arrived */
    struct paxos_ballot ballot;
    /* Bit i: members.v[i] has promised the ballot. */
    uint32_t promised;
    /* The first position that PROMISE_ASK is about. */
    uint64_t asked_from;
    /* retry_ms: when the next round begins. 0: none is due. */
    uint64_t asked_ms, retry_ms;
    /* FETCHING ends when this position is committed. */
    uint64_t fetch_to;
    /* For each position, the accepted value with the highest ballot among the PROMISED
     * messages. The items are struct paxos_record. */
    struct paxos_ring gathered;
    struct paxos_ring proposals; /* struct paxos_proposal, from committed + 1 */
    size_t bytes_in_flight;
    struct paxos_waiting *waiting, **waiting_end;
    size_t waiting_count, waiting_bytes;
    struct paxos_members next_members; /* the members to write next; count 0: none */
    uint64_t next_ms;                  /* when next_members was set */
    /* The members entry was sent and is not chosen yet. Nothing is written after it. */
    bool writes_members;
    /* The members entry changes the quorum. When the entry is chosen, the coordinator
     * must ask the new members for promises. */
    bool changes_quorum;
    bool has_begun; /* the epoch entry was proposed */
    /* The driver was notified that this coordinator leads. The flag remains set while the
     * coordinator asks for promises again after a change of the quorum. */
    bool has_led;
    /* A PROMISED message contained a value that was written in this coordinator's own
     * epoch. */
    bool is_doubled;
    /* The last committed position that was sent to the members, with COMMITTED or
     * WRITE. */
    uint64_t told_committed, told_ms;
    uint64_t moved_ms; /* when the oldest proposal became the oldest */
    /* When the coordinator last logged that it cannot replace any member. */
    uint64_t refused_ms;
    struct { /* comparing the replicas before the quorum changes (members.c) */
        /* The time and p->committed at the latest STATUS_ASK. */
        uint64_t asked_ms, asked_committed;
        uint64_t committed; /* p->committed at the STATUS_ASK before the latest one */
    } size;
};

struct paxos {
    uint64_t id;
    char address[PAXOS_ADDRESS_MAX];
    /* The value of --quorum, or that of the seats. Votes are counted against
     * members.quorum. */
    uint32_t quorum;
    const struct plug_seats *seats; /* NULL: every master may vote */
    /* The error that stopped this replica. 0: none. */
    int failed;

    /* paxos.c: the current step */
    uint64_t now_ms, tick_ms, started_ms;
    struct paxos_effects *fx; /* NULL: the journal is being replayed */
    /* p->committed or p->status has changed, or the coordinator has got the votes for a
     * value. paxos.c then lets the coordinator go on. */
    bool has_progress;
    /* How many masters have a known address. 0: the driver has not reported the number
     * yet. */
    size_t known;
    /* When paxos_explain() began to report a reason for waiting. 0: it reports none. */
    uint64_t waits_since_ms;
    uint64_t warned_ms;
    uint64_t random; /* types.c */

    /* join.c: told_status is the last durable status. The replica reports only
     * told_status to other replicas. It votes only when both status and told_status are
     * VOTING. */
    uint8_t status, told_status;
    bool is_new;   /* the journal was empty */
    bool is_named; /* the id is durable */
    uint64_t asked_join_ms;

    /* votes.c: what this replica has promised and accepted */
    struct paxos_ballot promised;
    struct paxos_ring accepted; /* struct paxos_record, from committed + 1 */
    size_t accepted_bytes;

    /* chosen.c: `members` are the replicas that vote on position committed + 1. In a
     * STARTING replica, they are the replicas with which it begins a new log (join.c). */
    /* noted: the highest committed position in the journal. */
    uint64_t committed, noted;
    struct rlog_state state;
    struct paxos_members members;
    struct paxos_ring kept; /* struct paxos_value, up to committed */
    size_t kept_bytes;

    /* journal.c */
    uint64_t journal_bytes; /* stored since the last rewrite; an estimate */
    struct paxos_pending *pending, **pending_end;
    struct paxos_snapshot rewrite; /* for the next journal */

    /* snapshot.c: data that later steps free */
    struct {
        struct paxos_entries entries;
        struct rlog_map *maps;
        size_t count, cap; /* of maps */
    } dropped;

    /* send.c: messages from this replica to itself */
    struct paxos_local *local, **local_end;

    /* peers.c, peer_status.c */
    struct paxos_peer *peers;
    size_t peer_count;
    uint64_t asked_status_ms;

    /* learner.c: the coordinator with the highest ballot that has sent values */
    struct {
        uint64_t peer, committed, heard_ms;
        struct paxos_ballot ballot;
    } leader;

    /* fetch.c: what this replica fetches */
    struct {
        bool active;
        uint64_t to, peer, asked_ms;
        uint64_t position; /* of the last FETCH; 0: it was answered */
    } fetch;
    /* learner.c: the snapshot that this replica receives */
    struct {
        uint64_t position, id;
        uint32_t next, parts;
        struct paxos_members members;
        struct rlog_state state;
        struct paxos_snapshot snapshot; /* the same parts, for the next journal */
    } in;
    /* fetch.c: the snapshot that this replica sends */
    struct {
        uint64_t position, used_ms; /* position 0: there is no complete snapshot */
        uint64_t id;                /* see PAXOS_MSG_SNAPSHOT */
        uint64_t began_at;          /* the position at which the copy began */
        struct paxos_members members;
        struct paxos_snapshot snapshot;
    } out;

    /* coordinator.c */
    struct paxos_coordinator co;
    /* The last ballot that this replica's coordinator has used. It outlives the
     * coordinator, because no ballot may be used twice. */
    struct paxos_ballot last_ballot;
    /* The highest epoch that has fenced the coordinator. This replica itself may never
     * have promised that epoch. */
    uint64_t fenced_by;
    /* The position and the epoch of the last batch that the coordinator has written for a
     * client (proposals.c). */
    struct {
        uint64_t epoch, position;
    } last_batch;
};

#endif
