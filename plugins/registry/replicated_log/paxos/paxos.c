/* The entry point of the Paxos machine: it dispatches events and messages, and collects
 * the effects. See paxos.h. */
#include "paxos.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <muster/log.h>

#include "../map/codec.h"
#include "coordinator/coordinator.h"
#include "health.h"
#include "kit/alloc.h"
#include "learner.h"
#include "machine.h"
#include "messages/peer_status.h"
#include "messages/peers.h"
#include "messages/send.h"
#include "replica/chosen.h"
#include "replica/fetch.h"
#include "replica/join.h"
#include "replica/journal.h"
#include "replica/replay.h"
#include "replica/snapshot.h"
#include "replica/votes.h"

#define WAITS_LONG_MS 3000u /* after this wait, a replica logs the reason */
#define WARN_AGAIN_MS 30000u

/* ---- in ---- */

static void
dispatch_message(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    switch ((enum paxos_message_type)m->type) {
    case PAXOS_MSG_STATUS_ASK:
        peer_status_on_ask(p, from);
        break;
    case PAXOS_MSG_STATUS:
        peer_status_on_answer(p, from, m);
        /* The committed position of another log says nothing about ours. */
        if (p->members.count > 0 && m->log == p->members.log) {
            coordinator_heard(p, from, m->committed);
        }
        break;
    case PAXOS_MSG_PROMISE_ASK:
        /* This replica may promise a higher ballot than that of its own coordinator. In
         * that case its own coordinator must stop, because the sender may write different
         * values. */
        if (votes_on_promise_ask(p, from, m)) {
            coordinator_saw(p, &m->ballot);
        }
        break;
    case PAXOS_MSG_PROMISED:
        coordinator_on_promised(p, from, m);
        break;
    case PAXOS_MSG_WRITE:
        /* A WRITE also contains the committed position. So a busy coordinator sends few
         * COMMITTED messages. */
        if (votes_on_write(p, from, m)) {
            learner_on_committed(p, from, &m->ballot, m->committed);
        }
        break;
    case PAXOS_MSG_WROTE:
        coordinator_on_wrote(p, from, m);
        break;
    case PAXOS_MSG_REJECTED:
        coordinator_on_rejected(p, m);
        break;
    case PAXOS_MSG_IGNORED:
        coordinator_on_ignored(p, from, m);
        break;
    case PAXOS_MSG_COMMITTED:
        learner_on_committed(p, from, &m->ballot, m->committed);
        break;
    case PAXOS_MSG_FETCH:
        serve_on_fetch(p, from, m);
        break;
    case PAXOS_MSG_VALUES:
        catchup_on_values(p, from, m);
        break;
    case PAXOS_MSG_SNAPSHOT:
        catchup_on_snapshot(p, from, m);
        break;
    case PAXOS_MSG_JOIN:
        coordinator_on_join(p, from, m);
        break;
    }
}

/* After a message or a durable entry, commit the values that have been chosen. Then let
 * the coordinator continue. */
static void settle_progress(struct paxos *p)
{
    if (p->has_progress) {
        p->has_progress = false;
        learner_commit_voted(p);
        coordinator_go_on(p);
    }
}

static void on_message(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    dispatch_message(p, from, m);
    settle_progress(p);
}

/* Record whether the peer has a different log than this replica, and return false if it
 * does. In that case the peer's values, promises and votes mean nothing for this log, so
 * its message must be dropped. */
static bool check_log(struct paxos *p, struct paxos_peer *peer, uint64_t log)
{
    uint64_t own = paxos_own_log(p);
    if (log == 0 || own == 0) { /* one side has no log, or does not name it */
        return true;
    }
    if (log != own && !peer->is_foreign) {
        paxos_log(p, MU_ERROR,
                  "ignoring a master that has another log. Take it out of the list of "
                  "masters, or empty the directory replicated_log of the one whose log "
                  "is not needed: address=%s",
                  peer->address);
    }
    peer->is_foreign = log != own;
    return !peer->is_foreign;
}

static void on_bytes(struct paxos *p, const struct paxos_event *ev)
{
    struct paxos_message m;
    struct mu_error err;
    if (paxos_message_decode(ev->data, ev->len, &m, &err) < 0) {
        paxos_log(p, MU_WARN, "dropping an invalid message of another replica: error=%s",
                  err.text);
        return;
    }
    struct paxos_peer *peer = peers_find(p, ev->peer);
    /* A peer enters the table when it is up, which means that the streams in both
     * directions work. A message that arrives earlier is dropped, as if it were lost. */
    if (peer != NULL && check_log(p, peer, m.log)) {
        on_message(p, ev->peer, &m);
    }
    paxos_message_release(&m);
}

static void run_local(struct paxos *p)
{
    while (p->local != NULL) {
        struct paxos_local *l = p->local;
        p->local = l->next;
        if (p->local == NULL) {
            p->local_end = &p->local;
        }
        on_message(p, p->id, &l->m);
        paxos_message_release(&l->m);
        free(l);
    }
}

/* The oldest write is on the disk. Now this replica may tell others what it has written.
 */
static void on_durable(struct paxos *p, const struct paxos_pending *done)
{
    switch (done->kind) {
    case PAXOS_PENDING_NONE:
        break;
    case PAXOS_PENDING_IDENTITY:
        p->is_named = true;
        break;
    case PAXOS_PENDING_PROMISED:
        votes_send_promised(p, done);
        break;
    case PAXOS_PENDING_WROTE:
        votes_send_wrote(p, done);
        break;
    case PAXOS_PENDING_STATUS:
        join_on_durable_status(p, done->status);
        break;
    }
    settle_progress(p);
}

static void on_write_failed(struct paxos *p, int status)
{
    p->failed = status;
    paxos_log(p, MU_ERROR,
              "the log cannot be written, this replica stops until it is opened again: "
              "error=%s",
              mu_strerror(status));
    /* With several replicas, the outcome is unknown: others may have the values, and a
     * later leader may choose them. With a single replica, only the local disk can have
     * the values, and the next start shows whether they are there. */
    coordinator_end(p, status, p->quorum == 1 ? status : MU_E_UNKNOWN_OUTCOME,
                    mu_strerror(status));
}

static void on_written(struct paxos *p, int status)
{
    struct paxos_pending *done = paxos_journal_take_pending(p);
    /* After a failure this replica takes part in nothing, so later answers do not
     * matter. */
    if (done != NULL && p->failed == 0) {
        if (status < 0) {
            on_write_failed(p, status);
        } else {
            on_durable(p, done);
        }
    }
    free(done);
}

/* If this replica has waited for some seconds, log what it waits for. */
static void tell_what_is_awaited(struct paxos *p)
{
    struct mu_buf why;
    mu_buf_init(&why, 2048);
    paxos_explain(p, &why);
    if (why.len == 0) {
        p->waits_since_ms = 0;
    } else if (p->waits_since_ms == 0) {
        p->waits_since_ms = p->now_ms;
    } else if (p->now_ms - p->waits_since_ms >= WAITS_LONG_MS &&
               (p->warned_ms == 0 || p->now_ms - p->warned_ms >= WARN_AGAIN_MS)) {
        p->warned_ms = p->now_ms;
        paxos_log(p, MU_WARN, "the log waits: reason=%s", mu_buf_str(&why));
    }
    mu_buf_release(&why);
}

static void tick(struct paxos *p)
{
    /* The coordinator runs last, because it may wait for a fetch that has just ended. */
    join_tick(p);
    serve_tick(p);
    fetch_tick(p);
    coordinator_tick(p);
    /* Usually the next ACCEPT entry records the committed position. If no value follows,
     * store the position here, so that a restarted replica need not ask for values that
     * it has. */
    if (p->committed > p->noted && p->pending == NULL) {
        chosen_store_position(p);
    }
    tell_what_is_awaited(p);
    /* A busy replica waits for answers of others and must notice soon when they are late.
     * An idle replica wakes up rarely, so that it needs little CPU time. */
    bool busy = p->status != PAXOS_VOTING || p->fetch.active || coordinator_is_busy(p);
    p->tick_ms = p->now_ms + (busy ? PAXOS_TICK_MS : PAXOS_IDLE_TICK_MS);
}

static void dispatch(struct paxos *p, const struct paxos_event *ev)
{
    switch ((enum paxos_event_type)ev->type) {
    case PAXOS_EV_START:
        p->started_ms = p->now_ms;
        join_start(p);
        break;
    case PAXOS_EV_TICK:
        break;
    case PAXOS_EV_MESSAGE:
        on_bytes(p, ev);
        break;
    case PAXOS_EV_PEER_UP:
        if (peers_connect(p, ev->peer, ev->address)) {
            p->asked_status_ms = 0; /* the next tick asks all peers for their status */
            coordinator_peer_up(p, ev->peer);
        }
        break;
    case PAXOS_EV_PEER_DOWN:
        peers_disconnect(p, ev->peer);
        break;
    case PAXOS_EV_KNOWN:
        p->known = ev->count;
        break;
    case PAXOS_EV_DURABLE:
        on_written(p, ev->status);
        break;
    case PAXOS_EV_LEAD:
        coordinator_lead(p, ev->epoch, ev->token);
        break;
    case PAXOS_EV_RESIGN:
        coordinator_end(p, -ECANCELED, MU_E_UNKNOWN_OUTCOME,
                        "this master has given up the log");
        break;
    case PAXOS_EV_APPEND:
        coordinator_append(p, ev->data, ev->len, ev->token);
        break;
    case PAXOS_EV_WORK:
        paxos_journal_go_on(p);
        serve_go_on(p);
        snapshot_sweep(p);
        break;
    }
}

void paxos_step(struct paxos *p, const struct paxos_event *ev, struct paxos_effects *out)
{
    p->fx = out;
    p->now_ms = ev->now_ms;
    /* A master with --quorum=1 has no links to others, so it must restart to get them. */
    if (p->seats != NULL && p->seats->quorum > 1 && p->quorum > 1) {
        p->quorum = p->seats->quorum;
    }
    /* After a failure this replica only answers the driver. It takes part in nothing
     * else, because it cannot store its promises and votes. */
    bool is_failed = p->failed != 0 && ev->type != PAXOS_EV_DURABLE;
    if (is_failed && ev->type == PAXOS_EV_LEAD) {
        struct paxos_effect *e = paxos_emit(p, PAXOS_FX_LED);
        e->token = ev->token;
        e->status = p->failed;
    } else if (is_failed && ev->type == PAXOS_EV_APPEND) {
        struct paxos_effect *e = paxos_emit(p, PAXOS_FX_DONE);
        e->token = ev->token;
        e->status = p->failed;
    } else if (!is_failed) {
        dispatch(p, ev);
        /* The coordinator asks its own replica by messages, as it asks the others. */
        run_local(p);
        /* After these events there may be something to ask at once, so do not wait for
         * the next tick. */
        if (ev->type == PAXOS_EV_TICK || ev->type == PAXOS_EV_PEER_UP ||
            ev->type == PAXOS_EV_START || ev->type == PAXOS_EV_LEAD) {
            tick(p);
            run_local(p);
        }
        /* Send COMMITTED if the other replicas have not been told the committed position.
         * This comes at the end of the step, because a WRITE in the step also carries
         * that position and makes COMMITTED unnecessary. */
        coordinator_end_of_step(p);
        paxos_journal_tidy(p);
    }
    p->fx = NULL;
}

uint64_t paxos_deadline_ms(const struct paxos *p)
{
    return p->failed != 0 ? UINT64_MAX : p->tick_ms;
}

bool paxos_has_work(const struct paxos *p)
{
    return p->failed == 0 && snapshot_has_work(p);
}

/* ---- life ---- */

struct paxos *paxos_create(const struct paxos_config *cfg)
{
    struct paxos *p = plug_alloc(sizeof(*p));
    p->id = cfg->id;
    p->quorum = cfg->quorum;
    p->seats = cfg->seats;
    /* The seed must not be 0, because the generator could never leave that state. */
    p->random = cfg->seed | 1;
    p->is_new = true;
    p->status = p->told_status = PAXOS_EMPTY;
    p->accepted.first = p->kept.first = 1;
    p->co.gathered.first = p->co.proposals.first = 1;
    p->pending_end = &p->pending;
    p->local_end = &p->local;
    p->co.waiting_end = &p->co.waiting;
    memcpy(p->address, cfg->address, strnlen(cfg->address, PAXOS_ADDRESS_MAX - 1));
    p->peers = plug_alloc(PAXOS_PEERS_MAX * sizeof(*p->peers));
    return p;
}

void paxos_destroy(struct paxos *p)
{
    if (p == NULL) {
        return;
    }
    /* coordinator_end() emits the answers to the clients, so it needs a list of effects.
     * The driver does not read this list. */
    struct paxos_effects fx = {0};
    p->fx = &fx;
    coordinator_end(p, -ECANCELED, MU_E_UNKNOWN_OUTCOME,
                    "this master has given up the log");
    paxos_effects_release(&fx);
    chosen_release(p);
    rlog_state_release(&p->in.state);
    snapshot_release_all(p);
    while (p->pending != NULL) {
        free(paxos_journal_take_pending(p));
    }
    while (p->local != NULL) {
        struct paxos_local *next = p->local->next;
        paxos_message_release(&p->local->m);
        free(p->local);
        p->local = next;
    }
    free(p->peers);
    free(p);
}

int paxos_replay(struct paxos *p, const void *data, size_t len, struct mu_error *err)
{
    struct paxos_entry e;
    p->journal_bytes += len;
    int rc = paxos_entry_decode(data, len, &e, err);
    if (rc < 0) {
        return rc;
    }
    rc = replay_entry(p, &e, err);
    paxos_value_unref(e.value);
    p->is_new = false;
    return rc;
}

void paxos_view(const struct paxos *p, struct paxos_view *out)
{
    *out = (struct paxos_view){
        .id = p->id,
        .committed = p->committed,
        .epoch = p->promised.epoch,
        .status = p->status,
        .promised = p->promised,
        .members = &p->members,
        .quorum = p->members.count > 0 ? p->members.quorum : p->quorum,
        .accepted = &p->accepted,
        .state = &p->state,
        .leads = p->co.has_led,
        .in_flight = p->co.proposals.count,
        .waiting = p->co.waiting_count,
        .reachable = 1,
        .failed = p->failed,
    };
    for (size_t i = 0; i < p->peer_count; i++) {
        out->reachable += p->peers[i].up;
    }
    for (uint32_t i = 0; i < p->members.count; i++) {
        out->reachable_members += peers_is_up(p, p->members.v[i].id);
    }
}

/* A leader sends COMMITTED or WRITE at least once in PAXOS_RESEND_MS. */
#define QUIET_MS (3 * PAXOS_RESEND_MS)

/* Silence proves nothing while this replica is cut off or has only just connected. */
static bool has_listened(const struct paxos *p)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < p->members.count; i++) {
        const struct paxos_peer *peer = peers_get(p, p->members.v[i].id);
        bool is_up = peer != NULL && peer->up;
        if (is_up && p->now_ms - peer->since_ms < QUIET_MS) {
            return false;
        }
        count += is_up || p->members.v[i].id == p->id;
    }
    return count > 0 && count >= p->members.quorum;
}

struct paxos_rival paxos_rival(const struct paxos *p)
{
    /* The table of peers never contains this replica itself. */
    const struct paxos_peer *leader = peers_get(p, p->leader.peer);
    bool is_heard = leader != NULL && p->now_ms - p->leader.heard_ms < QUIET_MS;
    return (struct paxos_rival){
        .epoch = p->fenced_by > p->promised.epoch ? p->fenced_by : p->promised.epoch,
        .leader = is_heard ? leader->address : NULL,
        .state = is_heard          ? MU_REGISTRY_RIVAL_LIVES
                 : has_listened(p) ? MU_REGISTRY_RIVAL_ENDED
                                   : MU_REGISTRY_RIVAL_UNKNOWN,
    };
}
