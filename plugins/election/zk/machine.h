/* The state machine of the election. It is pure: it has no I/O and no clock. Events from
 * ZooKeeper and from the core go in. Questions to ZooKeeper and messages to the core come
 * out as actions. The driver is driver.c.
 *
 * Each candidate has a znode with a number in its name. As in Mesos, the candidate with
 * the smallest number leads. The label before the number does not matter.
 *
 * This master's own candidacy has these states:
 *
 *   NONE -> CREATING -> IN -> LEAVING -> NONE
 *              |-> UNKNOWN (the answer was lost) -> LOOKING (does one of the znodes
 *                                                      |     belong to this session?)
 *                                                      |-> IN, or NONE
 *
 * When the session expires, ZooKeeper removes its znodes, and the state becomes NONE.
 * When a leadership ends while the znode may still exist, the state becomes LEAVING, and
 * the machine deletes the znode. So the next leadership has another znode and a higher
 * epoch.
 *
 * A znode that belongs to no session is not a candidate, whatever its name is. This
 * machine ignores it. If this master stands for election, it also deletes the znode,
 * because other masters and agents may wait until the znode is gone.
 *
 * This master leads only if four conditions hold. Its candidacy is IN. It knows the czxid
 * of its znode, which is the id of the ZooKeeper transaction that created the znode. That
 * znode has the smallest number in a list that this session has read. The lease is valid.
 *
 * The lease: the master with the smallest number asks ZooKeeper eight times per session
 * timeout whether its znode still exists. The question is sent as a write, because only a
 * server that is connected with a quorum can answer a write. A ZooKeeper follower that
 * was cut off from the quorum still answers reads for some seconds, although the other
 * servers may already be ending the session. Each answer extends the lease to (time of
 * the question + three quarters of the timeout).
 *
 * The last quarter is a margin, because the servers may learn late that this master is
 * alive. A follower reports its clients to the leading ZooKeeper server every half tick
 * (ZooKeeper's tickTime). With a sensible configuration, half a tick is at most a tenth
 * of the timeout. In addition, this master asks only eight times per timeout, so the
 * newest request that such a report covers may already be an eighth of the timeout old.
 * So the leading server's information about this master is out of date by at most a tenth
 * plus an eighth of the timeout, which is less than the quarter. */
#ifndef ZKE_MACHINE_H
#define ZKE_MACHINE_H

#include <muster/kind/election.h>

#include "epochs.h"
#include "names.h"

enum zke_candidacy {
    ZKE_NONE,
    ZKE_CREATING,
    ZKE_UNKNOWN,
    ZKE_LOOKING,
    ZKE_IN,
    ZKE_LEAVING
};

/* The comments name the members of struct zke_event that the event uses. */
enum zke_event_type {
    /* The session. */
    ZKE_EV_READY = 1, /* fresh, owner, timeout_ms */
    ZKE_EV_SUSPENDED, /* the connection is lost; the session may still live */
    ZKE_EV_EXPIRED,   /* text */
    ZKE_EV_CHANGED,   /* the watch on the children has fired */
    /* The answers of ZooKeeper. Each belongs to one action and has an outcome. */
    ZKE_EV_CREATED, /* name */
    ZKE_EV_LEFT,
    ZKE_EV_SYNCED,
    ZKE_EV_LISTED, /* names, count */
    ZKE_EV_OWNER,  /* name, owner, czxid: answers LOOK */
    ZKE_EV_ASKED,  /* name, asked_ms, offset: answers ASK */
    ZKE_EV_DATA,   /* name, owner, member (NULL: the data could not be decoded) */
    ZKE_EV_WHOSE,  /* name, owner */
    /* The calls of the core. */
    ZKE_EV_CONTEND,
    ZKE_EV_WITHDRAW,
    ZKE_EV_DETECT,
    ZKE_EV_WATCH, /* the core watches the members */
    ZKE_EV_TICK,
};

enum zke_outcome {
    ZKE_OK,
    ZKE_GONE,    /* no such znode */
    ZKE_LOST,    /* the answer was lost, so the outcome is unknown */
    ZKE_REFUSED, /* ZooKeeper refused the request; text says why */
};

struct zke_event {
    int type;
    uint64_t now_ms;
    int outcome;
    bool fresh;
    int64_t owner, czxid;
    uint64_t timeout_ms, asked_ms, offset;
    const char *text, *name;
    const char *const *names;
    size_t count;
    const struct mu_member *member;
};

/* DO actions are requests to ZooKeeper, and TELL actions are messages to the core. The
 * comments name the members of struct zke_action that the action uses. */
enum zke_action_type {
    ZKE_DO_CREATE = 1, /* create this master's znode */
    ZKE_DO_LEAVE,      /* name: delete this master's znode */
    ZKE_DO_SYNC,       /* make sure that the next list is up to date */
    ZKE_DO_LIST,       /* list the children and watch them */
    ZKE_DO_LOOK,       /* name: get the owner and the czxid */
    /* name: ask a quorum whether this master's znode exists. Unless this master leads
     * already, read the offset of the epochs first. */
    ZKE_DO_ASK,
    ZKE_DO_DATA,      /* name: read which master it is */
    ZKE_DO_WHOSE,     /* name: get the owner of a znode whose data cannot be read */
    ZKE_DO_REMOVE,    /* name: delete it; the answer does not matter */
    ZKE_DO_RESTART,   /* text: replace the session; always the last action */
    ZKE_TELL_ELECTED, /* epoch */
    ZKE_TELL_LOST,    /* text */
    ZKE_TELL_LEADER,  /* member, borrowed until the next step; NULL: none */
    ZKE_TELL_MEMBERS, /* members, member_count */
    ZKE_TELL_WITHDRAWN,
    ZKE_TELL_LOG, /* level, text, name, error (may be NULL) */
};

struct zke_action {
    int type;
    char name[ZKE_NAME_MAX];
    const char *text, *error; /* borrowed until the next step */
    uint64_t epoch;
    int level;
    const struct mu_member *member;
    const struct mu_member *const *members; /* borrowed until the next step */
    size_t member_count;
};

struct zke_machine;

/* self_id: the id of this process. The machine uses it to recognize znodes that the
 * process has created in an earlier session. */
struct zke_machine *zke_machine_create(const char *self_id);
void zke_machine_destroy(struct zke_machine *m);
void zke_machine_set_self(struct zke_machine *m, const struct mu_member *self);
void zke_step(struct zke_machine *m, const struct zke_event *ev);
/* The actions of the last step, in order. */
const struct zke_action *zke_actions(const struct zke_machine *m, size_t *out_count);
uint64_t zke_deadline_ms(const struct zke_machine *m);  /* UINT64_MAX: none */
uint64_t zke_lease_ms(const struct zke_machine *m);     /* 0: does not lead */
const char *zke_own_znode(const struct zke_machine *m); /* NULL: does not lead */
/* The same for a master that need not lead. NULL: it has no znode at the moment. */
const char *zke_candidate_znode(const struct zke_machine *m);
/* The offset that puts the epochs of later leaders above `rival`. Call this only while
 * this master leads. 0: the offset cannot or need not be raised. */
uint64_t zke_raised_offset(const struct zke_machine *m, uint64_t rival);
bool zke_stands(const struct zke_machine *m);
/* If member is the leader that was last reported to the core, and this master does not
 * lead, return the leader's znode. Otherwise return NULL. */
const char *zke_znode_of(const struct zke_machine *m, const struct mu_member *member);

#endif
