/* A fake ZooKeeper that implements the functions of lib/zk/session.h. The test
 * controls the time and the faults: servers lag behind, connections break before or after
 * a request is carried out, requests arrive after the client has given them up, and
 * sessions end.
 *
 * The fake carries a request out (world_carry_out) and delivers its answer
 * (world_deliver) in two steps. Each session's requests keep their order. Every change
 * has a number. A session reads the state at the last change that its server has seen,
 * which may be old. A request that exceeds ZooKeeper's packet limit fails the test. */
#ifndef TESTS_UNIT_ZK_WORLD_H
#define TESTS_UNIT_ZK_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/host.h>

#include "base/prng.h"
#include "unit/zk_registry/zk_tree.h"

#define WORLD_PACKET_MAX 0xfffffu

enum world_request_kind {
    WORLD_WRITE, /* one operation or several */
    WORLD_GET,
    WORLD_EXISTS,
    WORLD_CHILDREN,
    WORLD_SYNC,
};

struct world_request {
    struct world_request *next;
    int kind;
    bool watch;
    struct world_op *ops; /* a read has only ops[0].path */
    size_t count;
    zks_answer_cb cb; /* NULL: the answer is not needed */
    void *arg;
    /* The answer. */
    int rc;
    char *data;
    size_t len;
    struct zks_stat stat;
    char **children;
    size_t child_count;
};

/* What happens to requests when the connection breaks. */
enum world_cut {
    /* No request arrives. */
    WORLD_CUT_BEFORE,
    /* The next request is carried out, but its answer is lost. */
    WORLD_CUT_AFTER,
    /* The writes arrive later: see world_ghost(). */
    WORLD_CUT_LATE,
};

struct zk_world {
    struct mu_host host;
    struct mu_prng random;
    uint64_t now_ms;
    struct mu_timer *timers; /* by due time */
    struct zk_tree tree;
    struct zks *sessions;
    /* Copies of writes that will arrive late, oldest first. */
    struct world_request *ghosts, **ghosts_end;
    size_t carried_out; /* number of requests, of all sessions */
    /* The request that would bring carried_out to this number is throttled: it is
     * answered with ZKS_THROTTLED and has no effect. Later requests are carried out. With
     * 0, no request is throttled. */
    size_t throttled_at;
    /* Called after each write that succeeds. */
    void (*on_written)(void *arg, const struct world_request *r);
    void *arg;
};

void world_open(struct zk_world *w, uint64_t seed);
/* Fails the test if timers or sessions are left. */
void world_close(struct zk_world *w);

/* Each of the following functions does one step, or returns false if there is nothing to
 * do. */

bool world_carry_out(struct zks *s);
bool world_deliver(struct zks *s);
/* Run the next timer, and set the time to when it is due. */
bool world_timer(struct zk_world *w);
uint64_t world_due_ms(const struct zk_world *w); /* of the next timer, or UINT64_MAX */
/* Connect a session that is disconnected. Its new server has seen all changes. If
 * is_behind is true, the server has seen only a random number of the changes, but never
 * fewer than the session has seen. If the session has ended, a new session begins. */
bool world_connect(struct zks *s, bool is_behind);
/* Break the connection. Requests without an answer fail with ZCONNECTIONLOSS, including
 * the requests whose answer is on its way. */
bool world_cut(struct zks *s, enum world_cut how);
bool world_expire(struct zks *s);     /* the session ends */
bool world_ghost(struct zk_world *w); /* the oldest late write arrives */
bool world_catch_up(struct zks *s);   /* its server sees one more change */

/* Reconnect, deliver and carry out everything, and run timers, until only timers after
 * limit_ms are left. */
void world_settle(struct zk_world *w, uint64_t limit_ms);

/* ---- queries ---- */

bool world_is_connected(const struct zks *s);
bool world_has_work(const struct zks *s); /* requests or answers */
/* The node's data, or NULL if it does not exist. */
const char *world_data(const struct zk_world *w, const char *path);
/* The number of children. */
size_t world_count_below(const struct zk_world *w, const char *path);
#endif
