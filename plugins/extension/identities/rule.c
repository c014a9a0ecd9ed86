/* See rule.h. */
#include "rule.h"

#include <errno.h>
#include <strings.h>

#define JOIN_AGAIN                                                                       \
    "Run 'muster agent token HOST' on a master, and its join command on this host"

struct plug_standing idn_standing(const struct idn_world *w, const char *agent_id)
{
    return w->agents.find(w->agents.master, agent_id);
}

static enum plug_presence presence_of(const struct idn_world *w,
                                      const struct idn_place *p)
{
    return idn_standing(w, p->agent_id).presence;
}

static bool is_member(enum plug_presence presence)
{
    return presence == PLUG_AGENT_AWAY || presence == PLUG_AGENT_CONNECTED;
}

bool idn_is_shared(const char *principal)
{
    return principal != NULL && strcmp(principal, PLUG_SHARED_NAME) == 0;
}

bool idn_wants_own(const struct idn_book *b)
{
    return b->policy.shared.value == IDN_SHARED_ENDED ||
           b->policy.masters.value == IDN_MASTERS_ABLE;
}

static bool is_same_name(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0;
}

bool idn_has_name(const struct idn_record *r, const char *name)
{
    for (size_t i = 0; i < r->places.count; i++) {
        if (is_same_name(r->places.v[i].hostname, name)) {
            return true;
        }
    }
    return is_same_name(r->name, name);
}

static size_t count_members(const struct idn_world *w, const struct idn_record *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->places.count; i++) {
        count += is_member(presence_of(w, &r->places.v[i]));
    }
    return count;
}

const char *idn_revocation(const struct idn_book *b, const char *principal)
{
    const struct idn_record *r = idn_book_of(b, principal);
    if (r != NULL && r->is_revoked) {
        return "this host was removed, and its credential is revoked. " JOIN_AGAIN;
    }
    if (idn_is_shared(principal) && b->policy.shared.value == IDN_SHARED_ENDED) {
        return "the credential that agents used to share has been revoked. " JOIN_AGAIN;
    }
    return NULL;
}

/* ---- registrations ---- */

static bool is_closed_to_shared(const struct idn_record *r, const struct idn_place *p)
{
    return p != NULL && (p->is_proven || r->is_revoked);
}

static bool may_share(const struct idn_world *w, const struct plug_agent_claim *c)
{
    const struct idn_record *owner = mu_map_get(&w->book->owners, c->agent_id);
    if (is_closed_to_shared(owner, idn_place_of(owner, c->agent_id))) {
        return false;
    }
    if (is_same_name(idn_standing(w, c->agent_id).hostname, c->hostname)) {
        return true;
    }
    mu_map_foreach (e, &w->book->owners) {
        const struct idn_place *p = idn_place_of(e->value, e->key);
        if (is_closed_to_shared(e->value, p) && p->port == c->port &&
            is_same_name(p->hostname, c->hostname)) {
            return false;
        }
    }
    return true;
}

static bool may_take_place(const struct idn_world *w,
                           const struct idn_record *r,
                           const struct plug_agent_claim *c)
{
    const struct idn_record *owner = mu_map_get(&w->book->owners, c->agent_id);
    const struct plug_standing agent = idn_standing(w, c->agent_id);
    if (owner == r || (owner == NULL && agent.presence == PLUG_AGENT_UNKNOWN)) {
        return true;
    }
    if (r->is_bound) {
        /* A leader may die before it has stored the place of a new agent. */
        return owner == NULL && idn_has_name(r, agent.hostname);
    }
    /* An administrator has just invited this host, perhaps under another name. */
    if (owner != NULL ? idn_has_name(owner, r->name)
                      : is_same_name(agent.hostname, r->name)) {
        return true;
    }
    bool is_vacant = owner == NULL || owner->is_revoked || c->is_new ||
                     !idn_place_of(owner, c->agent_id)->is_proven;
    return is_vacant && agent.presence != PLUG_AGENT_CONNECTED;
}

/* Constraints send tasks to a name, and secrets follow the tasks. */
static bool may_take_name(const struct idn_world *w,
                          const struct idn_record *r,
                          const struct plug_agent_claim *c)
{
    if (idn_has_name(r, c->hostname)) {
        return true;
    }
    /* A host may get another name, but a copy of its credential is no second host. */
    for (size_t i = 0; i < r->places.count; i++) {
        if (strcmp(r->places.v[i].agent_id, c->agent_id) != 0 &&
            presence_of(w, &r->places.v[i]) == PLUG_AGENT_CONNECTED) {
            return false;
        }
    }
    mu_map_foreach (e, &w->book->owners) {
        const struct idn_record *other = e->value;
        const struct idn_place *p = idn_place_of(other, e->key);
        /* Agents of one machine have one name, and may have joined one by one. But a
         * name that an administrator has given to a token belongs to that host. */
        bool is_neighbour = !r->is_bound && (!is_same_name(other->name, c->hostname) ||
                                             (other->is_of_master && p->port != c->port));
        if (is_same_name(p->hostname, c->hostname) && !is_neighbour &&
            strcmp(p->agent_id, c->agent_id) != 0 && is_member(presence_of(w, p))) {
            return false;
        }
    }
    return true;
}

int idn_admit(const struct idn_world *w,
              const char *principal,
              const struct plug_agent_claim *claim,
              struct mu_error *err)
{
    const struct idn_record *r = idn_book_of(w->book, principal);
    const char *revocation = idn_revocation(w->book, principal);
    if (!claim->is_new && idn_standing(w, claim->agent_id).presence == PLUG_AGENT_GONE) {
        return 0; /* the master only tells it to end its tasks */
    }
    if (revocation != NULL) {
        return mu_fail(err, -EACCES, "%s", revocation);
    }
    /* This master may have missed a revocation. Members do not wait after an ordinary
     * failover. */
    if (w->awaits_store && (r != NULL || idn_is_shared(principal)) &&
        (!w->has_followed || !is_member(idn_standing(w, claim->agent_id).presence))) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "the leader is loading the credentials of hosts");
    }
    if (idn_is_shared(principal) && !may_share(w, claim)) {
        return mu_fail(err, -EACCES,
                       "%.64s was removed, or has a credential of its own, so the shared "
                       "one is refused. " JOIN_AGAIN,
                       claim->hostname);
    }
    if (r == NULL) {
        return 0;
    }
    if (!may_take_place(w, r, claim) || !may_take_name(w, r, claim)) {
        return mu_fail(err, -EACCES,
                       "the credential of %.64s is not valid for this agent. If another "
                       "host has its name, give it another --hostname. "
                       "Otherwise run 'muster agent token %.64s' on a master, and its "
                       "join command on this host",
                       r->name, claim->hostname);
    }
    if (idn_place_of(r, claim->agent_id) == NULL &&
        count_members(w, r) >= IDN_PLACES_MAX) {
        return mu_fail(err, -EACCES,
                       "the credential of %.64s has %d agents. Remove the dead ones with "
                       "'muster node remove'",
                       r->name, IDN_PLACES_MAX);
    }
    return 0;
}

bool idn_speaks_for(const struct idn_world *w,
                    const char *principal,
                    const char *agent_id)
{
    const struct idn_record *owner = mu_map_get(&w->book->owners, agent_id);
    if (principal == NULL) {
        return true;
    }
    if (idn_revocation(w->book, principal) != NULL ||
        idn_standing(w, agent_id).presence == PLUG_AGENT_GONE) {
        return false;
    }
    if (plug_is_host(principal)) {
        return owner != NULL && owner == idn_book_of(w->book, principal);
    }
    return !idn_is_shared(principal) ||
           !is_closed_to_shared(owner, idn_place_of(owner, agent_id));
}

bool idn_is_locked_out(const struct idn_world *w, const char *agent_id)
{
    const struct idn_record *owner = mu_map_get(&w->book->owners, agent_id);
    return owner != NULL && owner->is_revoked &&
           idn_place_of(owner, agent_id)->is_proven && !w->awaits_store &&

           idn_standing(w, agent_id).presence != PLUG_AGENT_CONNECTED;
}

static void forget_replaced_agents(const struct idn_world *w, struct idn_record *r)
{
    for (size_t i = r->places.count; i-- > 0;) {
        if (presence_of(w, &r->places.v[i]) == PLUG_AGENT_UNKNOWN) {
            idn_place_remove(w->book, r, &r->places.v[i]);
        }
    }
}

/* A host was installed again, and the master has dropped its former agent. */
static void
revoke_predecessors(const struct idn_world *w, const char *name, uint32_t port)
{
    mu_map_foreach (e, &w->book->owners) {
        struct idn_record *old = e->value;
        const struct idn_place *p = idn_place_of(old, e->key);
        if (p->port == port && is_same_name(p->hostname, name) &&
            count_members(w, old) == 0) {
            idn_book_revoke(w->book, old, w->wall_ms);
        }
    }
}

void idn_bind(const struct idn_world *w,
              struct idn_record *r,
              const char *agent_id,
              bool is_proven)
{
    struct idn_record *owner = mu_map_get(&w->book->owners, agent_id);
    const struct plug_standing agent = idn_standing(w, agent_id);
    if (owner != NULL && owner != r) {
        idn_place_remove(w->book, owner, idn_place_of(owner, agent_id));
        idn_book_touch(w->book, owner, w->wall_ms);
        /* The host has joined again, so nobody needs its old credential. */
        if (!r->is_bound && count_members(w, owner) == 0) {
            idn_book_revoke(w->book, owner, w->wall_ms);
        }
    }
    if (is_proven && !r->is_bound && is_same_name(r->name, agent.hostname)) {
        revoke_predecessors(w, r->name, agent.port);
    }
    if (owner != r) {
        forget_replaced_agents(w, r);
    }
    struct idn_place *p = idn_place_add(w->book, r, agent_id);
    /* An agent that returns after a failover changes nothing, and costs no write. */
    if (owner != r || p->is_proven != is_proven || p->port != agent.port ||
        strcmp(p->hostname, agent.hostname) != 0) {
        free(p->hostname);
        p->hostname = mu_xstrdup(agent.hostname);
        p->port = agent.port;
        p->is_proven = is_proven;
        idn_book_touch(w->book, r, w->wall_ms);
    }
}

/* ---- removals ---- */

/* People also remove the dead id that a host had before its work_dir was emptied. */
static bool lives_on(const struct idn_world *w, const struct idn_record *r, size_t gone)
{
    const struct idn_place *old = &r->places.v[gone];
    for (size_t i = 0; i < r->places.count; i++) {
        const struct idn_place *p = &r->places.v[i];
        enum plug_presence presence = presence_of(w, p);
        /* An id that the leader does not know must not count. Nobody could remove it. */
        if (presence == PLUG_AGENT_CONNECTED ||
            (presence == PLUG_AGENT_AWAY && (i > gone || p->port != old->port))) {
            return true;
        }
    }
    return false;
}

void idn_settle_record(const struct idn_world *w, struct idn_record *r)
{
    /* A stale record may lack the host's newer id, and a revocation is for good. */
    if (w->awaits_store) {
        return;
    }
    for (size_t i = r->places.count; i-- > 0 && !r->is_revoked;) {
        if (presence_of(w, &r->places.v[i]) != PLUG_AGENT_GONE) {
            continue;
        }
        if (lives_on(w, r, i)) {
            idn_place_remove(w->book, r, &r->places.v[i]);
            idn_book_touch(w->book, r, w->wall_ms);
        } else {
            idn_book_revoke(w->book, r, w->wall_ms);
        }
    }
}

void idn_on_gone(const struct idn_world *w, const char *agent_id)
{
    struct idn_record *owner = mu_map_get(&w->book->owners, agent_id);
    const char *hostname = idn_standing(w, agent_id).hostname;
    if (owner == NULL || owner->is_revoked || w->awaits_store) {
        return;
    }
    int64_t stamp = owner->stamp;
    idn_settle_record(w, owner);
    /* Earlier installations of the host had credentials too. A newer or unused one stays,
     * because it is for the host that replaces this one. Two hosts may have one name, and
     * differ only in the names of their tokens. */
    mu_map_foreach_safe (e, &w->book->records) {
        struct idn_record *r = e->value;
        if (r->is_bound && r->stamp < stamp && idn_has_name(r, hostname) &&
            (is_same_name(r->name, hostname) || is_same_name(r->name, owner->name)) &&
            count_members(w, r) == 0) {
            idn_book_revoke(w->book, r, w->wall_ms);
        }
    }
}
