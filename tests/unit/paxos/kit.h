/* Several replicas of a replicated log in one process. The test moves everything by hand:
 * it delivers or drops messages, it decides when a journal entry is durable, and it lets
 * time pass. kit_run() and kit_pass() complete the writes and deliver the messages that
 * the test has not held back or dropped. plugins/registry/replicated_log/README.md
 * explains the protocol and its terms.
 *
 * The kit checks after every step that no position has two values, and that no append is
 * answered twice. */
#ifndef TESTS_UNIT_PAXOS_KIT_H
#define TESTS_UNIT_PAXOS_KIT_H

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/queue.h>

#include <cmocka.h>

#include "base/vec.h"
#include "replicated_log/map/codec.h"
#include "replicated_log/paxos/health.h"
#include "replicated_log/paxos/machine.h"

#define KIT_NODES 6
#define KIT_PENDING 12345 /* not a real status: there is no answer yet */
#define KIT_ANY (-1)

struct kit_message {
    TAILQ_ENTRY(kit_message) entry;
    int from, to;
    uint64_t from_id;
    uint8_t type;
    struct mu_buf bytes;
};

typedef MU_VEC(struct mu_buf) kit_entries;

struct kit_write { /* a write that is not durable yet */
    bool is_rewrite;
    kit_entries v;
};

struct kit_node {
    struct paxos *p; /* NULL: the process is down */
    uint64_t id;
    uint32_t quorum;
    char address[32];
    kit_entries journal;
    MU_VEC(struct kit_write) writes;
    size_t durable;   /* how many of `writes` are complete */
    uint64_t checked; /* the kit has checked the values before this position */
    bool holds_disk;  /* kit_run() completes none of its writes */
    bool holds_work;  /* kit_run() sends it no WORK event */
    int disk_status;  /* the result of its next writes */
    int led;          /* KIT_PENDING, or the status of the last LEAD */
    size_t fenced, rewrites;
    struct mu_buf log; /* its log lines */
    char *led_text;
};

struct kit_rule {
    /* If true, the kit drops matching messages. If false, they wait for kit_deliver(). */
    bool drops;
    int from, to, type;
};

struct kit {
    uint64_t now_ms, last_id;
    struct kit_node nodes[KIT_NODES];
    TAILQ_HEAD(kit_messages, kit_message) messages;
    MU_VEC(struct kit_rule) rules;
    MU_VEC(int) answers; /* the answer to token t is at t - 1 */
    /* The value of position p is at p - 1. It is NULL if the kit has not seen the value
     * in any replica. */
    MU_VEC(struct paxos_value *) chosen;
    bool up[KIT_NODES][KIT_NODES];
    size_t dropped;
    struct mu_buf text; /* the result of kit_explain() or kit_get() */
};

void kit_init(struct kit *k, size_t count, uint32_t quorum);
/* Call kit_init(), connect all replicas, and let time pass until they vote. */
void kit_init_voting(struct kit *k, size_t count, uint32_t quorum);
void kit_release(struct kit *k);

/* Processes and disks. */
/* Start the process from its journal, without the START event. */
int kit_replay(struct kit *k, int i, struct mu_error *err);
void kit_start(struct kit *k, int i); /* from its journal */
/* Stop the process. Writes that are not durable are lost. */
void kit_crash(struct kit *k, int i);
/* Delete the journal. The process must be down. */
void kit_wipe(struct kit *k, int i);
/* Complete the `count` oldest writes of replica i. */
void kit_durable(struct kit *k, int i, size_t count);

/* Network. */
void kit_connect(struct kit *k, int a, int b);
void kit_connect_all(struct kit *k);
/* Disconnect a and b. Both replicas notice the cut, and the messages between them are
 * lost. */
void kit_cut(struct kit *k, int a, int b);
void kit_isolate(struct kit *k, int i);
/* Notify replica i of the number of masters in the list of masters. */
void kit_known(struct kit *k, int i, size_t masters);
void kit_hold(struct kit *k, int from, int to, int type);
/* Drop all matching messages, including the messages that are already waiting. */
void kit_drop(struct kit *k, int from, int to, int type);
void kit_no_rules(struct kit *k);
size_t kit_waiting(const struct kit *k, int from, int to, int type);
/* Deliver the first matching message, even if a rule holds it. Returns false if no
 * message matches. */
bool kit_deliver(struct kit *k, int from, int to, int type);
/* Take the first matching message out of the list and decode it. The caller releases
 * *out. Returns false if no message matches. */
bool kit_take(struct kit *k, int from, int to, int type, struct paxos_message *out);
/* Duplicate the matching messages that are waiting. */
void kit_twice(struct kit *k, int from, int to, int type);
/* Deliver m as if `from` had sent it. Releases m. */
void kit_say(struct kit *k, int from, int to, struct paxos_message *m);

/* Complete writes and deliver messages that match no rule, until none is left. */
void kit_run(struct kit *k);
/* Do what kit_run() does, while `ms` milliseconds pass. Replicas get a TICK at their
 * deadlines. */
void kit_pass(struct kit *k, uint64_t ms);

/* Clients. */
void kit_lead(struct kit *k, int i, uint64_t epoch);
/* Call kit_lead(), then let three seconds pass. Fails the test if i does not lead. */
void kit_must_lead(struct kit *k, int i, uint64_t epoch);
void kit_resign(struct kit *k, int i);
uint64_t kit_append(struct kit *k, int i, const char *key, const char *value);
uint64_t kit_append_bytes(struct kit *k, int i, const char *key, size_t len);
int kit_answer(const struct kit *k, uint64_t token);
const char *kit_get(struct kit *k, int i, const char *key); /* "-" if it is absent */

/* Queries. */
struct paxos_view kit_view(const struct kit *k, int i);
enum paxos_status kit_status(const struct kit *k, int i);
bool kit_is_member(const struct kit *k, int i, int member); /* as far as i knows */
/* Does the replica vote, and has it reported this status to the other replicas? */
bool kit_votes(const struct kit *k, int i);
const char *kit_explain(struct kit *k, int i);
bool kit_said(const struct kit *k, int i, const char *text);
void kit_forget_said(struct kit *k, int i);
/* Fails the test unless both replicas have the same committed position and the same
 * map. */
void kit_assert_same(struct kit *k, int a, int b);

#endif
