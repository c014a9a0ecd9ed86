/* See members.h. */
#include "members.h"

#include <inttypes.h>
#include <string.h>

#include <muster/log.h>

#include "../messages/peer_status.h"
#include "../messages/peers.h"

#define REFUSED_AGAIN_MS 30000u

static bool is_away(const struct paxos *p, uint64_t id)
{
    const struct paxos_peer *peer = peers_get(p, id);
    uint64_t since_ms = peer == NULL ? p->started_ms : peer->since_ms;
    return !peers_is_up(p, id) && p->now_ms - since_ms >= PAXOS_AWAY_MS;
}

/* Return the member's last known address. The replica may have moved since it became a
 * member. */
static const char *address_of(const struct paxos *p, const struct paxos_member *m)
{
    const struct paxos_peer *peer = peers_get(p, m->id);
    if (m->id == p->id) {
        return p->address;
    }
    return peer == NULL ? m->address : peer->address;
}

static bool has_seat(const struct paxos *p, const struct paxos_member *m)
{
    return plug_seats_may_vote(p->seats, address_of(p, m));
}

/* ---- replacing one member ---- */

/* Return a member that has lost its seat, and that the log can do without. 0: none. A
 * disconnected one comes first. The leader never replaces its own replica. */
static uint64_t find_unseated(const struct paxos *p)
{
    uint64_t found = 0;
    uint32_t up = 0;
    for (uint32_t i = 0; i < p->members.count; i++) {
        const struct paxos_member *m = &p->members.v[i];
        up += peers_is_up(p, m->id);
        if (m->id != p->id && !has_seat(p, m)) {
            found = m->id;
            if (!peers_is_up(p, m->id)) {
                return found;
            }
        }
    }
    /* The entry needs the votes of a quorum of the members that stay. */
    return up > p->members.quorum ? found : 0;
}

/* Find the member that the replica `who` may replace, and store its id in *victim. If a
 * member has the same address as `who`, that member is the victim, and the result is true
 * if the victim is disconnected. Otherwise the victim is a member that has been
 * disconnected for PAXOS_AWAY_MS. In that case the result is true if there is exactly one
 * such member, or if the log has fewer than 2Q-1 members (Q is the quorum). *victim may
 * be set even if the result is false, because refuse() uses it. If there are seats, the
 * victim at another address is a member without a seat. */
static bool find_victim(struct paxos *p, const struct paxos_member *who, uint64_t *victim)
{
    uint32_t away = 0;
    *victim = 0;
    for (uint32_t i = 0; i < p->members.count; i++) {
        const struct paxos_member *m = &p->members.v[i];
        if (strcmp(address_of(p, m), who->address) == 0) {
            *victim = m->id;
            /* If the member is connected, two replicas have the same address. */
            return !peers_is_up(p, m->id);
        }
        if (is_away(p, m->id)) {
            away++;
            *victim = m->id;
        }
    }
    if (p->seats != NULL) {
        *victim = find_unseated(p);
        return *victim != 0;
    }
    return away == 1 || p->members.count < 2 * p->members.quorum - 1;
}

static void refuse(struct paxos *p, const struct paxos_member *who, uint64_t victim)
{
    struct paxos_coordinator *co = &p->co;
    if (co->refused_ms != 0 && p->now_ms - co->refused_ms < REFUSED_AGAIN_MS) {
        return;
    }
    co->refused_ms = p->now_ms;
    paxos_log(p, MU_WARN,
              victim != 0 && peers_is_up(p, victim)
                  ? "two replicas have the same address, give each master its own: "
                    "address=%s members=%u"
                  : "a new replica has no place in the log, stop the master that it "
                    "replaces: address=%s members=%u",
              who->address, p->members.count);
}

bool members_replace(struct paxos *p,
                     const struct paxos_member *who,
                     struct paxos_members *next)
{
    uint64_t victim;
    if (paxos_members_find(&p->members, who->id) >= 0 || !has_seat(p, who)) {
        return false;
    }
    if (p->members.quorum == 1) {
        /* The log has only one member. If it were replaced, no member would remain to
         * vote for the new member. members_resize() makes this log grow instead. */
        return false;
    }
    if (!find_victim(p, who, &victim)) {
        /* If the quorum is about to change, members_resize() may add the replica later.
         */
        if (p->quorum == p->members.quorum) {
            refuse(p, who, victim);
        }
        return false;
    }
    *next = p->members;
    paxos_members_remove(next, victim);
    (void)paxos_members_add(next, who->id, who->address); /* the victim has made room */
    paxos_log(p, MU_INFO, "a replica becomes a member: address=%s replaces=%016" PRIx64,
              who->address, victim);
    return true;
}

/* ---- changing the number of members ---- */

/* Return true if the replica can be a member of the resized log. It must have reported
 * recently that its master has the same --quorum as this master, and it must have read
 * the log. */
static bool is_ready(const struct paxos *p, uint64_t id)
{
    const struct paxos_peer *peer = peers_get(p, id);
    if (!has_seat(p, &(struct paxos_member){.id = id})) {
        return false;
    }
    if (id == p->id) {
        return true;
    }
    return peer != NULL && peer_status_is_fresh(p, peer) && !peer->is_foreign &&
           peer->quorum == p->quorum && peer->set.log == p->members.log &&
           (peer->status == PAXOS_VOTING || peer->status == PAXOS_RECOVERING) &&
           peer->committed >= p->co.size.committed;
}

static void add(const struct paxos *p, struct paxos_members *next, uint64_t id)
{
    const struct paxos_member m = {.id = id};
    (void)paxos_members_add(next, id, address_of(p, &m)); /* there is room for 2Q-1 */
}

/* Choose 2Q-1 members, where Q is this master's --quorum. Return false if that is not
 * possible yet. All chosen members must be ready, so that the resized log can at once
 * survive the loss of Q-1 members. */
static bool choose(const struct paxos *p, struct paxos_members *next)
{
    uint32_t all = 2 * p->quorum - 1;
    *next = (struct paxos_members){.log = p->members.log, .quorum = p->quorum};
    for (uint32_t i = 0; i < p->members.count; i++) {
        uint64_t id = p->members.v[i].id;
        bool may_go = id != p->id && !has_seat(p, &p->members.v[i]);
        if (is_ready(p, id) && next->count < all) {
            add(p, next, id);
        } else if (!may_go && !is_away(p, id)) {
            /* The member may become ready soon, or the operator has to stop it first. */
            return false;
        }
    }
    if (next->count < all && is_ready(p, p->id) && paxos_members_find(next, p->id) < 0) {
        add(p, next, p->id);
    }
    for (size_t i = 0; i < p->peer_count && next->count < all; i++) {
        uint64_t id = p->peers[i].id;
        if (is_ready(p, id) && paxos_members_find(next, id) < 0) {
            add(p, next, id);
        }
    }
    return next->count == all;
}

bool members_resize(struct paxos *p, struct paxos_members *next)
{
    struct paxos_coordinator *co = &p->co;
    if (p->quorum == p->members.quorum || p->quorum == 1 ||
        (p->seats != NULL && p->seats->voters < 2 * p->quorum - 1)) {
        return false;
    }
    if (co->size.asked_ms == 0 || p->now_ms - co->size.asked_ms >= PAXOS_RESEND_MS) {
        /* A replica is still reading the log if it lacks values that were committed when
         * the leader last asked for its status. */
        co->size.committed = co->size.asked_committed;
        co->size.asked_committed = p->committed;
        bool is_first = co->size.asked_ms == 0;
        co->size.asked_ms = p->now_ms;
        peer_status_ask(p);
        if (is_first) {
            return false; /* earlier answers are too old for this comparison */
        }
    }
    if (co->size.committed == 0 || !choose(p, next)) {
        return false;
    }
    paxos_log(
        p, MU_INFO,
        "the members of the log are changing: masters=%u quorum=%u masters_before=%u",
        next->count, next->quorum, p->members.count);
    return true;
}

void members_explain(const struct paxos *p, struct mu_buf *out)
{
    uint32_t ready = 0;
    const struct paxos_peer *other = NULL;
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        ready += is_ready(p, peer->id);
        if (peer->up && peer->heard_ms != 0 && peer->quorum != p->quorum) {
            other = peer;
        }
    }
    mu_buf_printf(
        out,
        "the log has %u member%s, but --quorum=%u needs %u. The log is resized when %u "
        "masters with this flag are connected and have read the log, and the members to "
        "be removed have been stopped for ten seconds. Masters that are ready: %u",
        p->members.count, p->members.count == 1 ? "" : "s", p->quorum, 2 * p->quorum - 1,
        2 * p->quorum - 1, ready + 1);
    if (other != NULL) {
        mu_buf_printf(out, "; %s has --quorum=%u", other->address, other->quorum);
    }
}
