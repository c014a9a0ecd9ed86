/* See health.h. */
#include "health.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "coordinator/members.h"
#include "coordinator/rival_logs.h"
#include "machine.h"
#include "messages/peers.h"

static_assert(PAXOS_HEALTH_MAX >= PAXOS_MEMBERS_MAX + PAXOS_PEERS_MAX, "all have room");

static const char *role_of(const struct paxos *p)
{
    if (p->failed != 0) {
        return "failed";
    }
    if (p->co.state != PAXOS_IDLE) {
        return p->co.has_led ? "leading" : "elected";
    }
    switch ((enum paxos_status)p->status) {
    case PAXOS_VOTING:
        return "following";
    case PAXOS_RECOVERING:
        return "recovering";
    case PAXOS_EMPTY:
    case PAXOS_STARTING:
        break;
    }
    return "starting";
}

/* Return the last position in the ring, or `committed` if that is higher. */
static uint64_t last_of(const struct paxos_ring *r, uint64_t committed)
{
    uint64_t end = r->count == 0 ? 0 : paxos_ring_end(r) - 1;
    return end > committed ? end : committed;
}

static void
add_member(const struct paxos *p, const struct paxos_member *m, struct paxos_health *out)
{
    const struct paxos_peer *peer = peers_get(p, m->id);
    bool is_self = m->id == p->id;
    out->v[out->count++] = (struct paxos_member_health){
        .id = m->id,
        /* The master's address may have changed since it became a member. */
        .address = is_self        ? p->address
                   : peer != NULL ? peer->address
                                  : m->address,
        .is_self = is_self,
        .is_member = true,
        .up = peers_is_up(p, m->id),
        .was_seen = is_self || peer != NULL,
        .since_ms = peer == NULL ? p->started_ms : peer->since_ms,
    };
}

void paxos_health(const struct paxos *p, struct paxos_health *out)
{
    uint64_t written = last_of(&p->accepted, p->committed);
    uint64_t sent = last_of(&p->co.proposals, p->committed);
    bool leads = p->co.has_led;
    *out = (struct paxos_health){
        .role = role_of(p),
        .last = written > sent ? written : sent,
        .behind = !leads && p->leader.committed > p->committed
                      ? p->leader.committed - p->committed
                      : 0,
    };
    for (uint32_t i = 0; i < p->members.count; i++) {
        add_member(p, &p->members.v[i], out);
    }
    for (size_t i = 0; i < p->peer_count && i < PAXOS_PEERS_MAX; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        if (peer->up && paxos_members_find(&p->members, peer->id) < 0) {
            out->v[out->count++] = (struct paxos_member_health){
                .id = peer->id,
                .address = peer->address,
                .up = true,
                .was_seen = true,
                .since_ms = peer->since_ms,
            };
        }
    }
}

static void put_duration(struct mu_buf *out, uint64_t ms)
{
    uint64_t s = ms / 1000;
    if (s < 120) {
        mu_buf_printf(out, "%" PRIu64 " s", s);
    } else if (s < 120 * 60) {
        mu_buf_printf(out, "%" PRIu64 " min", s / 60);
    } else {
        mu_buf_printf(out, "%" PRIu64 " h", s / 3600);
    }
}

/* Append how long this member has been disconnected. */
static void
name_one(const struct paxos *p, const struct paxos_member *m, struct mu_buf *out)
{
    const struct paxos_peer *peer = peers_get(p, m->id);
    if (peer != NULL) {
        mu_buf_printf(out, "%s has been away for ", m->address);
        put_duration(out, p->now_ms - peer->since_ms);
    } else {
        mu_buf_printf(out, "%s has not been seen since this master started, ",
                      m->address);
        put_duration(out, p->now_ms - p->started_ms);
        mu_buf_puts(out, " ago");
    }
}

static void name_away(const struct paxos *p, struct mu_buf *out)
{
    const char *before = " (";
    for (uint32_t i = 0; i < p->members.count; i++) {
        const struct paxos_member *m = &p->members.v[i];
        if (!peers_is_up(p, m->id)) {
            mu_buf_puts(out, before);
            name_one(p, m, out);
            before = ", ";
        }
    }
    if (before[0] == ',') {
        mu_buf_putc(out, ')');
    }
}

static uint32_t reachable(const struct paxos *p)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < p->members.count; i++) {
        n += peers_is_up(p, p->members.v[i].id);
    }
    return n;
}

/* A STARTING replica has a set: the replicas with which it begins a new log
 * (replica/join.c). Return the address of the first replica of that set that is not
 * connected. Return NULL if all are connected, or if this replica is not STARTING. */
static const char *missing(const struct paxos *p)
{
    for (uint32_t i = 0; p->status == PAXOS_STARTING && i < p->members.count; i++) {
        if (!peers_is_up(p, p->members.v[i].id)) {
            return p->members.v[i].address;
        }
    }
    return NULL;
}

/* Return true if any connected peer has this address. */
static bool is_at(const struct paxos *p, const char *address)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        if (p->peers[i].up && strcmp(p->peers[i].address, address) == 0) {
            return true;
        }
    }
    return false;
}

/* A STARTING peer has a set: the first members of its new log. Return the address of a
 * peer whose set differs from this replica's set or lacks this replica. Return NULL if
 * there is no such peer. A set never changes, so these two replicas can never begin a log
 * together. */
static const char *differs(const struct paxos *p)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        bool begun = p->status == PAXOS_STARTING
                         ? !paxos_members_same_ids(&peer->set, &p->members)
                         : paxos_members_find(&peer->set, p->id) < 0;
        if (peer->up && peer->status == PAXOS_STARTING && begun) {
            return peer->address;
        }
    }
    return NULL;
}

/* If the peers have different logs, explain that and return true. This replica must not
 * choose between the logs, because the operator may need either of them. */
static bool explain_two_logs(const struct paxos *p, struct mu_buf *out)
{
    const char *first = NULL;
    uint64_t log = 0;
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        bool has_one = peer->up &&
                       (peer->status == PAXOS_VOTING || peer->status == PAXOS_RECOVERING);
        if (!has_one || peer->set.log == 0) {
            continue;
        }
        if (log != 0 && peer->set.log != log) {
            mu_buf_printf(out,
                          "%s and %s have different logs: remove the master whose log is "
                          "not needed from the list of masters, or empty its directory "
                          "replicated_log",
                          first, peer->address);
            return true;
        }
        if (first == NULL) {
            log = peer->set.log;
            first = peer->address;
        }
    }
    return false;
}

/* Return a connected peer that votes. NULL: there is none. */
static const struct paxos_peer *find_voter(const struct paxos *p)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        if (p->peers[i].up && p->peers[i].status == PAXOS_VOTING) {
            return &p->peers[i];
        }
    }
    return NULL;
}

/* Return a connected peer that is RECOVERING. Such a peer knows that a log exists. If no
 * connected replica votes now, then the log had a voting replica earlier, and that
 * replica was lost before the others could read the log from it. */
static const struct paxos_peer *recovering(const struct paxos *p)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        if (p->peers[i].up && p->peers[i].status == PAXOS_RECOVERING) {
            return &p->peers[i];
        }
    }
    return NULL;
}

static void explain_lost(const char *who, struct mu_buf *out)
{
    mu_buf_printf(out,
                  "%s knows that a log has begun, but no connected replica votes in it: "
                  "start the master that votes, or, if its directory was lost, empty the "
                  "directory replicated_log of all masters",
                  who);
}

static void explain_start(const struct paxos *p, struct mu_buf *out)
{
    uint32_t seen = 1, all = 2 * p->quorum - 1, voting = 0;
    const struct paxos_peer *voter = find_voter(p);
    for (size_t i = 0; i < p->peer_count; i++) {
        seen += p->peers[i].up;
        voting += p->peers[i].up && p->peers[i].status == PAXOS_VOTING;
        /* The quorum is 0 until the peer has sent its first STATUS. */
        if (p->peers[i].up && p->peers[i].quorum != 0 &&
            p->peers[i].quorum != p->quorum) {
            mu_buf_printf(out,
                          "%s has --quorum=%u, but this master has --quorum=%u: give all "
                          "masters the same value; ",
                          p->peers[i].address, p->peers[i].quorum, p->quorum);
        }
    }
    if (explain_two_logs(p, out)) {
        return;
    }
    /* Several of these conditions may hold at the same time. The first true condition
     * determines what the operator must do first. */
    if (voter != NULL) {
        mu_buf_printf(
            out,
            "%u of %u replicas have the log, and %u are needed to continue: start "
            "the others with their own replicated_log directories (a copy of another "
            "master's directory does not count)",
            voting, voter->set.count, voter->set.quorum);
    } else if (missing(p) != NULL) {
        mu_buf_printf(out, "this master has begun a new log with %s, which %s",
                      missing(p),
                      is_at(p, missing(p))
                          ? "has since lost its directory: empty the directory "
                            "replicated_log of all masters"
                          : "is away: start it, or empty the directory replicated_log "
                            "of all masters");
    } else if (recovering(p) != NULL) {
        explain_lost(recovering(p)->address, out);
    } else if (differs(p) != NULL) {
        mu_buf_printf(out,
                      "%s has begun a new log with a different set of masters: empty the "
                      "directory replicated_log of all masters, and start %u of them",
                      differs(p), all);
    } else if (seen > all || p->known > all) {
        mu_buf_printf(out,
                      "%u masters are %s, --quorum=%u is for %u: stop one, or give all "
                      "of them a larger quorum",
                      seen > p->known ? seen : (uint32_t)p->known,
                      seen > all ? "connected" : "listed (--log_peers, --zk)", p->quorum,
                      all);
    } else {
        mu_buf_printf(out,
                      "%u of %u masters are connected: a new log begins when all %u that "
                      "--quorum=%u expects have been connected at the same time",
                      seen, all, all, p->quorum);
    }
}

void paxos_explain(const struct paxos *p, struct mu_buf *out)
{
    if (p->failed != 0) {
        mu_buf_printf(out, "the log cannot be written: %s", mu_strerror(p->failed));
    } else if (p->status == PAXOS_EMPTY || p->status == PAXOS_STARTING) {
        explain_start(p, out);
    } else if (p->members.count == 0 && explain_two_logs(p, out)) {
        return;
    } else if (p->members.count == 0 && find_voter(p) == NULL) {
        explain_lost("this master", out);
    } else if (p->quorum > 1 && p->co.state == PAXOS_PROMISING &&
               p->co.ballot.round == 0 && p->members.quorum == 1) {
        rival_logs_explain(p, out);
    } else if (reachable(p) < p->members.quorum) {
        mu_buf_printf(out,
                      "nothing can be written: %u of %u replicas answer, %u are needed",
                      reachable(p), p->members.count, p->members.quorum);
        name_away(p, out);
    } else if (p->co.state == PAXOS_PROMISING || p->co.state == PAXOS_SETTLING ||
               (p->co.state == PAXOS_LEADING && p->co.proposals.count > 0 &&
                p->now_ms - p->co.moved_ms >= 2 * PAXOS_RESEND_MS)) {
        /* A leader always waits for some votes. Report the wait only if the votes for the
         * oldest value are so late that the value was sent again. */
        mu_buf_printf(out, "this master needs the promises or votes of %u of %u replicas",
                      p->members.quorum, p->members.count);
        name_away(p, out);
    } else if (p->co.state == PAXOS_FETCHING || p->fetch.active) {
        mu_buf_printf(out, "catching up with the other replicas, at position %" PRIu64,
                      p->committed);
    } else if (p->seats != NULL) {
        return; /* the owner of the seats says which masters are missing */
    } else if (p->quorum != p->members.quorum &&
               (p->co.state == PAXOS_LEADING || p->status == PAXOS_RECOVERING)) {
        members_explain(p, out);
    } else if (p->status == PAXOS_RECOVERING) {
        mu_buf_puts(out, "this replica has read the log and waits for the leading master "
                         "to make it a member");
    }
}
