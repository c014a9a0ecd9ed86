/* The data of the election's state machine. A comment above each group of members names
 * the file that changes it. machine.h describes the machine. */
#ifndef ZKE_MACHINE_DATA_H
#define ZKE_MACHINE_DATA_H

#include <stdlib.h>

#include "machine.h"
#include "members.h"
#include "names.h"

/* The pause after a refused request grows from 2 to 60 seconds, as in Mesos. */
#define ZKE_RETRY_MIN_MS 2000u
/* The pause after a lost answer. Usually the event SUSPENDED follows within this time. */
#define ZKE_PAUSE_MS 200u
#define ZKE_LOOKS_MAX 32u
#define ZKE_ACTIONS_MAX 64u

/* A list of znodes that look like candidates but belong to no session. They appear when
 * an operator copies or restores a ZooKeeper tree. Their masters are gone, and ZooKeeper
 * never removes these znodes by itself. */
struct zke_leftovers { /* a zeroed struct is an empty list */
    char (*names)[ZKE_NAME_MAX];
    size_t count;
};

static inline void zke_leftovers_release(struct zke_leftovers *l)
{
    free(l->names);
    *l = (struct zke_leftovers){0};
}

struct zke_machine {
    /* machine.c */
    char *self_id;
    struct mu_member self;
    bool contends, detects, withdraws;
    uint64_t withdraw_by_ms;
    bool ready;
    int64_t session; /* 0: none */
    uint64_t timeout_ms;

    /* candidacy.c */
    enum zke_candidacy candidacy;
    /* The core has withdrawn and contended again while the znode was being created. The
     * znode belongs to the earlier candidacy, so it must be deleted. */
    bool is_stale;
    char own[ZKE_NAME_MAX];
    int64_t czxid;    /* 0: not known yet */
    bool czxid_asked; /* LOOK was sent and is not answered yet */
    uint64_t offset;  /* of the epochs; known when there is a lease */
    bool leaving_asked;
    bool synced; /* SYNC has succeeded before the current list */
    size_t looks_left;
    uint64_t lease_ms, next_ask_ms, retry_at_ms, retry_ms;
    /* lapsed: the lease had ended before this step's event. */
    bool elected, lapsed;

    /* candidates.c */
    /* listed: `smallest` comes from a list that this session has read. */
    bool listing, list_again, listed;
    uint64_t list_asked_ms, next_list_ms, list_retry_ms;
    /* The candidate with the smallest number. "": there is none. */
    char smallest[ZKE_NAME_MAX];
    bool has_own;               /* this master's znode was in the list */
    char data_of[ZKE_NAME_MAX]; /* the znode that data belongs to; "": none */
    bool data_known;            /* the answer for data_of has arrived */
    struct mu_member data;      /* id NULL: it could not be read or decoded */
    uint64_t data_retry_ms, data_retry_at_ms;
    /* Another znode of this session: see is_duplicate(). "": none. */
    char duplicate[ZKE_NAME_MAX];
    struct zke_leftovers leftovers;
    /* The leader that was last reported to the core. If its id is NULL, no master
     * leads. */
    struct mu_member told;

    /* members.c */
    struct zke_members members;

    /* Consequences that a later part of the step deals with. */
    /* Why the session must be replaced. NULL: the session stays. */
    const char *restart_why;
    const char *lost_why; /* why this master does not lead any more */

    struct zke_action actions[ZKE_ACTIONS_MAX];
    size_t count;
};

#endif
