/* See members.h. */
#include "members.h"

#include <stdio.h>

#include "actions.h"
#include "machine_data.h"
#include "peers/member.h"

/* The limit for unanswered reads. It is low because a step also emits other actions, and
 * all actions together must fit into ZKE_ACTIONS_MAX. */
#define READS_MAX 8u

/* ---- events ---- */

void zke_members_on_watch(struct zke_machine *m)
{
    m->members.is_watched = true;
    m->list_again = true; /* the names of the last list were not kept */
}

static struct zke_seat *find(const struct zke_members *x, const char *name)
{
    for (size_t i = 0; i < x->count; i++) {
        if (strcmp(x->seats[i].name, name) == 0) {
            return &x->seats[i];
        }
    }
    return NULL;
}

/* Insert a znode into the array, which is sorted by number. If the array is full, drop
 * the znode with the highest number. */
static void add_seat(struct zke_seat *seats, size_t *count, const char *name, int32_t no)
{
    size_t at = *count;
    while (at > 0 && seats[at - 1].number > no) {
        at--;
    }
    if (at == ZKE_MEMBERS_MAX) {
        return;
    }
    size_t kept = *count < ZKE_MEMBERS_MAX ? *count : ZKE_MEMBERS_MAX - 1;
    memmove(&seats[at + 1], &seats[at], (kept - at) * sizeof(*seats));
    seats[at] = (struct zke_seat){.number = no};
    (void)snprintf(seats[at].name, sizeof(seats[at].name), "%s", name);
    *count = kept + 1;
}

static void release_seats(struct zke_members *x)
{
    for (size_t i = 0; i < x->count; i++) {
        plug_member_release(&x->seats[i].member);
    }
    free(x->seats);
    x->seats = NULL;
    x->count = 0;
}

void zke_members_on_listed(struct zke_machine *m, const struct zke_event *ev)
{
    struct zke_members *x = &m->members;
    if (!x->is_watched || ev->outcome != ZKE_OK) {
        return;
    }
    struct zke_seat *seats = plug_alloc_array(ZKE_MEMBERS_MAX, sizeof(*seats));
    size_t count = 0;
    for (size_t i = 0; i < ev->count; i++) {
        enum zke_label label;
        int32_t number;
        if (zke_name_parse(ev->names[i], &label, &number)) {
            add_seat(seats, &count, ev->names[i], number);
        }
    }
    /* Keep the data of the znodes that were already in the last list. */
    for (size_t i = 0; i < count; i++) {
        struct zke_seat *old = find(x, seats[i].name);
        if (old != NULL) {
            seats[i].reading = old->reading == ZKE_FAILED ? ZKE_UNREAD : old->reading;
            seats[i].member = old->member;
            old->member = (struct mu_member){0};
        }
    }
    release_seats(x);
    x->seats = seats;
    x->count = count;
}

void zke_members_on_data(struct zke_machine *m, const struct zke_event *ev)
{
    struct zke_seat *seat = find(&m->members, ev->name);
    if (seat == NULL || seat->reading == ZKE_READ) {
        return;
    }
    if (ev->outcome == ZKE_LOST || ev->outcome == ZKE_GONE) {
        seat->reading = ZKE_FAILED;
        return;
    }
    /* Another attempt would not help if the data is invalid or ZooKeeper refuses to show
     * it. A znode without an owner belongs to no master: see machine_data.h. */
    seat->reading = ZKE_READ;
    if (ev->member != NULL && ev->owner != 0) {
        struct mu_member member = *ev->member;
        member.znode = seat->name;
        plug_member_copy(&seat->member, &member);
    }
}

/* ---- the consequences of an event ---- */

static bool is_own(const struct zke_machine *m, const struct zke_seat *seat)
{
    return strcmp(seat->name, m->own) == 0;
}

/* Request the data of the unread znodes. Return true if all answers have arrived. */
static bool read_all(struct zke_machine *m)
{
    struct zke_members *x = &m->members;
    size_t reads = 0, missing = 0;
    for (size_t i = 0; i < x->count; i++) {
        reads += x->seats[i].reading == ZKE_READING;
    }
    for (size_t i = 0; i < x->count; i++) {
        struct zke_seat *seat = &x->seats[i];
        if (is_own(m, seat) || seat->reading == ZKE_READ || seat->reading == ZKE_FAILED) {
            continue;
        }
        missing++;
        /* The leader's data is on its way if candidates.c has asked for it. */
        bool is_asked = strcmp(seat->name, m->data_of) == 0 && !m->data_known;
        if (seat->reading == ZKE_UNREAD && !is_asked && m->ready && reads < READS_MAX) {
            seat->reading = ZKE_READING;
            reads++;
            zke_act(m, ZKE_DO_DATA, seat->name);
        }
    }
    return missing == 0;
}

void zke_settle_members(struct zke_machine *m)
{
    struct zke_members *x = &m->members;
    if (!x->is_watched || !m->listed || !read_all(m)) {
        return;
    }
    const struct zke_seat *seats[ZKE_MEMBERS_MAX];
    size_t count = 0;
    bool is_same = x->was_told;
    for (size_t i = 0; i < x->count; i++) {
        const struct zke_seat *seat = &x->seats[i];
        /* Skip any other znode with this master's id, because it belongs to an earlier
         * session. */
        if (is_own(m, seat) ||
            (seat->member.id != NULL && strcmp(seat->member.id, m->self_id) != 0)) {
            is_same = is_same && count < x->told_count &&
                      strcmp(seat->name, x->told_names[count]) == 0;
            seats[count++] = seat;
        }
    }
    if (is_same && count == x->told_count) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        x->told[i] = &seats[i]->member;
        if (is_own(m, seats[i])) {
            x->self = m->self; /* borrows the strings until the next step */
            x->self.znode = m->own;
            x->told[i] = &x->self;
        }
        (void)snprintf(x->told_names[i], ZKE_NAME_MAX, "%s", seats[i]->name);
    }
    x->told_count = count;
    x->was_told = true;
    struct zke_action *a = zke_act(m, ZKE_TELL_MEMBERS, NULL);
    a->members = x->told;
    a->member_count = count;
}

void zke_members_release(struct zke_members *x)
{
    release_seats(x);
}
