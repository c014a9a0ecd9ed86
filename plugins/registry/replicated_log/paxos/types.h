/* The basic types of the replicated log: ballots, values and members. The functions do no
 * I/O and read no clock.
 *
 * plugins/registry/replicated_log/README.md explains the terms.
 */
#ifndef PAXOS_TYPES_H
#define PAXOS_TYPES_H

#include <stdint.h>

#include <muster/buf.h>
#include <muster/error.h>

#define PAXOS_MEMBERS_MAX 15u
#define PAXOS_ADDRESS_MAX 128u /* of "host:port", with its NUL */

/* The number of a coordinator's attempt to write. Ballots are compared by epoch, then by
 * round, then by replica. A zeroed ballot is lower than all others. */
struct paxos_ballot {
    uint64_t epoch;
    uint32_t round;
    uint64_t replica;
};

int paxos_ballot_cmp(const struct paxos_ballot *a, const struct paxos_ballot *b);

enum paxos_value_kind {
    PAXOS_NOTHING = 0, /* fills a position that has no other value */
    PAXOS_BATCH = 1,   /* a record of map/codec.h */
    PAXOS_MEMBERS = 2, /* the members that vote from the next position on */
};

/* The value of a position. It never changes. The reference count is not atomic, so only
 * one thread may use a value. */
struct paxos_value {
    uint32_t refs;
    uint8_t kind;
    size_t len;
    uint8_t bytes[];
};

/* Copy the bytes into a new value. The caller owns its only reference. */
struct paxos_value *paxos_value_create(uint8_t kind, const void *bytes, size_t len);
struct paxos_value *paxos_value_ref(struct paxos_value *v);
void paxos_value_unref(struct paxos_value *v); /* accepts NULL */
bool paxos_value_equal(const struct paxos_value *a, const struct paxos_value *b);

struct paxos_member {
    uint64_t id;
    char address[PAXOS_ADDRESS_MAX];
};

/* The replicas whose votes count. They are sorted by id, so that equal sets are encoded
 * as equal bytes. */
struct paxos_members {
    /* The id of the log: the smallest id among its first members. 0: there is no log
     * yet. */
    uint64_t log;
    uint32_t quorum, count;
    struct paxos_member v[PAXOS_MEMBERS_MAX];
};

/* Return the index of the member with this id, or -1. */
int paxos_members_find(const struct paxos_members *m, uint64_t id);
/* The bit that stands for this member in a set of votes. 0: the replica is not a
 * member. */
uint32_t paxos_members_bit(const struct paxos_members *m, uint64_t id);
/* The number of votes in a set of votes. */
uint32_t paxos_count_bits(uint32_t votes);
/* Add a member. If the id is a member already, only its address changes. Return false if
 * the set is full. */
bool paxos_members_add(struct paxos_members *m, uint64_t id, const char *address);
void paxos_members_remove(struct paxos_members *m, uint64_t id);
bool paxos_members_same_ids(const struct paxos_members *a, const struct paxos_members *b);

/* Random numbers from the seed of the machine. The machine uses them only to vary the
 * delays of retries, and to choose peers and the rounds of ballots. So the numbers need
 * not be cryptographically secure. The code does no I/O. */

struct paxos;

/* Return a number from low to high, both included. */
uint64_t paxos_random(struct paxos *p, uint64_t low, uint64_t high);

#endif
