/* The list of all masters for the core. It is part of the election's state machine
 * (machine.h).
 *
 * The list exists only if the core watches the members. An agent does not watch them, so
 * it reads only the leader's znode. Each master's znode is read once, because its data
 * never changes. The leader's data comes from the read that candidates.c sends anyway. */
#ifndef ZKE_MEMBERS_H
#define ZKE_MEMBERS_H

#include <muster/kind/election.h>

#include "names.h"

struct zke_machine;
struct zke_event;

/* If there are more masters, the masters with the highest znode numbers are left out. A
 * usual cluster has three or five masters. */
#define ZKE_MEMBERS_MAX 64u

enum zke_reading {
    ZKE_UNREAD,
    ZKE_READING,
    ZKE_FAILED, /* the answer was lost; the next list makes it UNREAD again */
    ZKE_READ
};

struct zke_seat {
    char name[ZKE_NAME_MAX];
    int32_t number;
    enum zke_reading reading;
    /* id NULL: not read yet, or the znode does not describe a master. */
    struct mu_member member;
};

struct zke_members { /* a zeroed struct is an empty list that nobody watches */
    bool is_watched, was_told;
    struct zke_seat *seats; /* by number; NULL: no list has arrived yet */
    size_t count;
    /* The list that was last reported to the core. */
    struct mu_member self;
    const struct mu_member *told[ZKE_MEMBERS_MAX];
    char told_names[ZKE_MEMBERS_MAX][ZKE_NAME_MAX];
    size_t told_count;
};

/* The events of machine.h. */
void zke_members_on_watch(struct zke_machine *m);
void zke_members_on_listed(struct zke_machine *m, const struct zke_event *ev);
void zke_members_on_data(struct zke_machine *m, const struct zke_event *ev);

/* Read the znodes of new masters, and tell the core if the list has changed. */
void zke_settle_members(struct zke_machine *m);
void zke_members_release(struct zke_members *x);

#endif
