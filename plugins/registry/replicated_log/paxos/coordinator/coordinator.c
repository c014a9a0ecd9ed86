/* See coordinator.h. */
#include "coordinator.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include <muster/log.h>

#include "../../map/codec.h"
#include "../messages/peer_status.h"
#include "../messages/send.h"
#include "../replica/fetch.h"
#include "../types.h"
#include "kit/alloc.h"
#include "members.h"
#include "proposals.h"
#include "rival_logs.h"

#define ROUND_WAIT_MIN_MS 50u
#define ROUND_WAIT_MAX_MS 150u
#define FIRST_ROUND_MAX (1u << 30)
#define FETCH_WAIT_MS 2000u
#define MEMBERS_WAIT_MS 5000u

#define TO(state) (1u << PAXOS_##state)

/* The allowed state transitions. Each state can also change to IDLE (coordinator_end()).
 * See plugins/registry/replicated_log/README.md, "The coordinator". */
static const uint32_t moves[] = {
    [PAXOS_IDLE] = TO(PROMISING),
    [PAXOS_PROMISING] = TO(PROMISING) | TO(FETCHING) | TO(SETTLING),
    [PAXOS_FETCHING] = TO(PROMISING),
    /* Back to PROMISING: the members have changed, so the new ones must promise. */
    [PAXOS_SETTLING] = TO(LEADING) | TO(PROMISING),
    [PAXOS_LEADING] = TO(PROMISING),
};

static void move(struct paxos_coordinator *co, enum paxos_leading to)
{
    assert((moves[co->state] & (1u << to)) != 0);
    co->state = to;
}

bool coordinator_is_busy(const struct paxos *p)
{
    const struct paxos_coordinator *co = &p->co;
    return (co->state != PAXOS_IDLE && co->state != PAXOS_LEADING) ||
           co->proposals.count > 0 || co->waiting_count > 0 || co->next_members.count > 0;
}

/* ---- the end ---- */

static void led(struct paxos *p, int status, const char *text)
{
    struct paxos_effect *e = paxos_emit(p, PAXOS_FX_LED);
    e->token = p->co.led_token;
    e->status = status;
    e->text = plug_strdup(text);
}

static void forget_first_gathered(struct paxos_coordinator *co)
{
    struct paxos_record *r = paxos_ring_shift(&co->gathered);
    if (r != NULL) {
        paxos_value_unref(r->value);
        free(r);
    }
}

static void forget_gathered(struct paxos_coordinator *co)
{
    while (co->gathered.count > 0) {
        forget_first_gathered(co);
    }
}

void coordinator_end(struct paxos *p, int status, int in_flight_status, const char *text)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state == PAXOS_IDLE) {
        return;
    }
    if (!co->has_led) {
        led(p, status, text);
    }
    proposals_end(p, status, in_flight_status);
    forget_gathered(co);
    paxos_ring_release(&co->gathered);
    *co = (struct paxos_coordinator){.state = PAXOS_IDLE};
    co->waiting_end = &co->waiting;
}

/* Another coordinator writes the log. Stop, and notify the driver if this coordinator has
 * led. */
static void fenced(struct paxos *p, const struct paxos_ballot *by)
{
    paxos_log(p, MU_WARN,
              "another coordinator leads the log: epoch=%" PRIu64 " other_epoch=%" PRIu64,
              p->co.epoch, by->epoch);
    p->fenced_by = by->epoch > p->fenced_by ? by->epoch : p->fenced_by;
    bool has_led = p->co.has_led;
    coordinator_end(p, MU_E_FENCED, MU_E_UNKNOWN_OUTCOME, "a later epoch writes the log");
    if (has_led) {
        (void)paxos_emit(p, PAXOS_FX_FENCED);
    }
}

/* ---- promises ---- */

/* Paxos, phase 1a (Lamport 2001, section 2.2): ask the members to promise the ballot. One
 * question covers all positions from asked_from on. */
static void ask_promises(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    co->asked_ms = p->now_ms;
    for (uint32_t i = 0; i < p->members.count; i++) {
        if ((co->promised & (1u << i)) == 0) {
            struct paxos_message m = {.type = PAXOS_MSG_PROMISE_ASK,
                                      .ballot = co->ballot,
                                      .position = co->asked_from,
                                      .committed = p->committed};
            paxos_send(p, p->members.v[i].id, &m);
        }
    }
}

static void begin_round(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    if (p->members.count == 0 || p->told_status == PAXOS_EMPTY ||
        p->told_status == PAXOS_STARTING) {
        co->retry_ms = p->now_ms + PAXOS_TICK_MS; /* the log has not begun yet */
        return;
    }
    /* With --quorum=1 this master has no connections to the other replicas. */
    if (p->quorum == 1 && p->members.quorum > 1) {
        char text[200];
        (void)snprintf(text, sizeof(text),
                       "the log is kept by %u masters, and --quorum=1 is for one alone: "
                       "start this master with --quorum=%u",
                       p->members.count, p->members.quorum);
        coordinator_end(p, MU_E_INVALID, MU_E_INVALID, text);
        return;
    }
    if (!rival_logs_allow_leading(p)) {
        co->retry_ms = p->now_ms + PAXOS_TICK_MS;
        return;
    }
    /* The driver may ask to lead in the same epoch twice, but no ballot may be used
     * twice: two different values could be written under it. So the new round must exceed
     * the rounds of two ballots: the last ballot of this coordinator, and the ballot that
     * this replica has promised. After a restart in the same epoch, a replica that is not
     * a member remembers neither of these ballots. The first round is random, so that
     * such a replica is unlikely to repeat a ballot. */
    uint32_t round = co->ballot.round;
    if (p->last_ballot.epoch == co->epoch && p->last_ballot.round > round) {
        round = p->last_ballot.round;
    }
    round = round != 0 ? round : (uint32_t)paxos_random(p, 1, FIRST_ROUND_MAX);
    if (p->promised.epoch == co->epoch && p->promised.round > round) {
        round = p->promised.round;
    }
    co->ballot = p->last_ballot = (struct paxos_ballot){co->epoch, round + 1, p->id};
    move(co, PAXOS_PROMISING);
    co->promised = 0;
    co->has_begun = co->has_led;
    co->is_doubled = false;
    co->retry_ms = 0;
    forget_gathered(co);
    co->asked_from = p->committed + 1;
    co->gathered.first = p->committed + 1;
    ask_promises(p);
}

void coordinator_lead(struct paxos *p, uint64_t epoch, uint64_t token)
{
    coordinator_end(p, MU_E_FENCED, MU_E_UNKNOWN_OUTCOME, "a later epoch writes the log");
    struct paxos_coordinator *co = &p->co;
    move(co, PAXOS_PROMISING);
    co->epoch = epoch;
    co->led_token = token;
    co->since_ms = p->now_ms;
    /* This replica knows of a later epoch, so another master was elected after this
     * master. */
    if (epoch < p->promised.epoch) {
        fenced(p, &p->promised);
        return;
    }
    begin_round(p);
}

/* Collect the accepted values of a PROMISED message. For each position, keep the value
 * with the highest ballot.
 *
 * A replica accepts values only in a window after its committed position. If the sender's
 * committed position is higher than ours, we fetch the chosen values and ask again. So a
 * record far beyond our own window is either invalid or not needed yet, and we skip
 * it. */
static void gather(struct paxos *p, const struct paxos_message *m)
{
    struct paxos_ring *gathered = &p->co.gathered;
    while (gathered->first <= p->committed) { /* committed since we asked */
        forget_first_gathered(&p->co);
    }
    for (size_t i = 0; i < m->count; i++) {
        const struct paxos_record *r = &m->records[i];
        if (r->position < gathered->first ||
            r->position - gathered->first > 4 * PAXOS_WINDOW) {
            continue; /* committed already, or invalid */
        }
        p->co.is_doubled = p->co.is_doubled || r->ballot.epoch == p->co.epoch;
        struct paxos_record *old = paxos_ring_get(gathered, r->position);
        if (old == NULL) {
            old = plug_alloc(sizeof(*old));
            (void)paxos_ring_put(gathered, r->position, old); /* the place was empty */
        } else if (paxos_ballot_cmp(&r->ballot, &old->ballot) <= 0) {
            continue;
        }
        paxos_value_unref(old->value);
        *old = *r;
        (void)paxos_value_ref(old->value);
    }
}

static void fetch_to(struct paxos *p, uint64_t committed, uint64_t from)
{
    /* A leader knows all chosen values, because it is the only writer. If another replica
     * has more chosen values, another coordinator must have written them. */
    if (p->co.has_led) {
        fenced(p, &p->promised);
        return;
    }
    p->co.fetch_to = committed;
    /* When the values have arrived, another round begins. The fetched values may have
     * changed the members, and then the new members must promise. */
    move(&p->co, PAXOS_FETCHING);
    fetch_start(p, committed, from);
}

static void settle(struct paxos *p);
static void tell_committed(struct paxos *p);

void coordinator_on_promised(struct paxos *p,
                             uint64_t from,
                             const struct paxos_message *m)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state != PAXOS_PROMISING || paxos_ballot_cmp(&m->ballot, &co->ballot) != 0) {
        return;
    }
    if (co->retry_ms != 0) {
        return; /* another round begins soon */
    }
    co->promised |= paxos_members_bit(&p->members, from);
    gather(p, m);
    if (co->has_led && co->is_doubled) {
        /* This leader asks for promises again because it has written a members entry. The
         * answer shows that another coordinator of the same epoch has written after that
         * entry. The map would accept the other coordinator's batches, because they have
         * the same epoch as ours. But our client has not seen these batches, so our
         * client must stop writing. */
        fenced(p, &p->promised);
    } else if (m->committed > p->committed) {
        fetch_to(p, m->committed, from);
    } else if (paxos_count_bits(co->promised) >= p->members.quorum) {
        settle(p);
    }
}

void coordinator_on_rejected(struct paxos *p, const struct paxos_message *m)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state == PAXOS_IDLE || paxos_ballot_cmp(&m->ballot, &co->ballot) != 0) {
        return;
    }
    /* A later epoch always wins. Within an epoch, a coordinator that has begun to write
     * also gives up, because the higher ballot may belong to another writer. A
     * coordinator that has not written yet tries again with a higher round. */
    if (m->promised.epoch > co->epoch || co->state == PAXOS_SETTLING || co->has_led) {
        fenced(p, &m->promised);
        return;
    }
    if (m->promised.round > co->ballot.round) {
        co->ballot.round = m->promised.round;
    }
    /* The random wait keeps two coordinators from rejecting each other again and
     * again. */
    co->retry_ms = p->now_ms + paxos_random(p, ROUND_WAIT_MIN_MS, ROUND_WAIT_MAX_MS);
}

void coordinator_heard(struct paxos *p, uint64_t from, uint64_t committed)
{
    if (p->co.state == PAXOS_PROMISING && committed > p->committed) {
        fetch_to(p, committed, from);
    }
}

void coordinator_on_ignored(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    if (paxos_ballot_cmp(&m->ballot, &p->co.ballot) == 0) {
        coordinator_heard(p, from, m->committed);
    }
}

/* ---- writing ---- */

/* Write the values that wait for a position.
 *
 * A members entry is written alone. The new members must vote on all later values, so
 * these values wait until the entry is chosen. The entry itself waits until all earlier
 * values are chosen. So the entry is at the first position that is not chosen yet, and
 * the next leader would begin to write at exactly that position. The next leader
 * therefore decides about the entry at once. If the entry were at a later position and
 * only a minority had accepted it, the next leader might neither see it nor overwrite it
 * during its whole epoch. Such an entry could be chosen much later, when the members that
 * it names are gone. */
static void write_waiting(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state != PAXOS_LEADING || co->writes_members) {
        return;
    }
    if (co->next_members.count > 0 && co->proposals.count > 0) {
        return;
    }
    if (co->next_members.count > 0) {
        struct paxos_value *v = paxos_members_value(&co->next_members);
        co->writes_members = true;
        co->changes_quorum = co->next_members.quorum != p->members.quorum;
        proposals_write(p, v);
        paxos_value_unref(v);
        return;
    }
    proposals_write_waiting(p);
}

/* If all old values are chosen, write the epoch entry. When the epoch entry is chosen
 * too, begin to lead.
 *
 * A later coordinator may find a batch of an earlier epoch that only a minority has
 * accepted, and choose it after the epoch entry. The epoch entry makes such a batch
 * harmless: the map ignores batches of an earlier epoch (store_state.c). */
static void maybe_leading(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state != PAXOS_SETTLING || co->proposals.count > 0) {
        return;
    }
    if (co->has_begun) {
        move(co, PAXOS_LEADING);
        if (!co->has_led) {
            co->has_led = true;
            led(p, 0, NULL);
        }
        write_waiting(p); /* appends that arrived while the new members were asked */
        return;
    }
    struct mu_buf b;
    mu_buf_init(&b, RLOG_EPOCH_BYTES);
    rlog_encode_epoch(&b, co->epoch);
    struct paxos_value *v = paxos_value_create(PAXOS_BATCH, mu_buf_str(&b), b.len);
    co->has_begun = true;
    proposals_write(p, v);
    paxos_value_unref(v);
    mu_buf_release(&b);
}

/* Write all gathered values again under this ballot, because each of them may be chosen
 * already. A position without a value gets PAXOS_NOTHING, so that there is no gap.
 *
 * While the log is open, its owner may call recover twice in one epoch. A batch from
 * before the second recovery may have been accepted by only a minority. A later leader
 * could find this batch and choose it. The map would apply the batch, because its epoch
 * is not over. So the old batch could take effect late, and overwrite newer values that
 * were written after the second recovery. To prevent this, also fill all positions up to
 * last_batch, the last batch that this coordinator has written. (This protection does not
 * survive a failed write, because the log is then opened again and last_batch is lost. So
 * after a failed write, log.c fences the writer instead.)
 *
 * Stop after a members entry. The new members decide about later positions, so they must
 * first promise and report what they have accepted (members_changed). */
static void settle(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    move(co, PAXOS_SETTLING);
    co->proposals.first = p->committed + 1;
    struct paxos_value *nothing = paxos_value_create(PAXOS_NOTHING, NULL, 0);
    uint64_t end = paxos_ring_end(&co->gathered);
    if (p->last_batch.epoch == co->epoch && p->last_batch.position >= end) {
        end = p->last_batch.position + 1;
    }
    for (uint64_t at = p->committed + 1; at < end; at++) {
        const struct paxos_record *r = paxos_ring_get(&co->gathered, at);
        proposals_write(p, r == NULL ? nothing : r->value);
        if (r != NULL && r->value->kind == PAXOS_MEMBERS) {
            break;
        }
    }
    paxos_value_unref(nothing);
    forget_gathered(co);
    maybe_leading(p);
}

void coordinator_append(struct paxos *p, const void *data, size_t len, uint64_t token)
{
    struct paxos_coordinator *co = &p->co;
    struct rlog_record r;
    struct mu_error err;
    if (!co->has_led) {
        proposals_answer(p, token, MU_E_FENCED);
        return;
    }
    /* Every replica applies a chosen batch to its map, and stops if that fails. So an
     * invalid batch must not get into the log. */
    if (rlog_decode(data, len, &r, &err) < 0 || r.kind != RLOG_BATCH ||
        r.epoch != co->epoch) {
        proposals_answer(p, token, MU_E_INVALID);
        return;
    }
    if (co->waiting_bytes > PAXOS_WAITING_BYTES) {
        proposals_answer(p, token, -ENOBUFS);
        return;
    }
    proposals_queue(p, data, len, token);
    write_waiting(p);
}

/* The position of a proposal was committed. Set *asks_again if this leader has changed
 * the quorum, so that the new members must promise. */
static void
take_committed(struct paxos *p, const struct paxos_value *value, bool *asks_again)
{
    struct paxos_coordinator *co = &p->co;
    const struct paxos_proposal *prop = paxos_ring_get(&co->proposals, p->committed);
    /* The value was chosen by the votes that this coordinator has counted, or it was
     * learned from another replica. In both cases it must be the value that we have
     * proposed, because a coordinator always proposes an already chosen value again
     * instead of a new value. If the values differ, another coordinator is writing. */
    if (prop == NULL || !paxos_value_equal(prop->value, value)) {
        fenced(p, &p->promised);
        return;
    }
    if (value->kind == PAXOS_MEMBERS) {
        co->writes_members = false;
        *asks_again = co->state == PAXOS_LEADING && co->changes_quorum;
        co->next_members.count = 0;
    }
    proposals_shift(p);
}

void coordinator_saw(struct paxos *p, const struct paxos_ballot *ballot)
{
    struct paxos_coordinator *co = &p->co;
    bool writes = co->state == PAXOS_SETTLING || co->has_led;
    if (co->state != PAXOS_IDLE && paxos_ballot_cmp(ballot, &co->ballot) > 0 &&
        (writes || ballot->epoch > co->epoch)) {
        fenced(p, ballot);
    }
}

/* The old members have promised this ballot, but the new members decide from here on. So
 * the coordinator usually begins another round.
 *
 * In the state LEADING, this coordinator has written the members entry itself. If the
 * entry replaced one replica, the leader continues without new promises (is_chosen() in
 * proposals.c explains why). If the quorum has changed, the leader must ask the new
 * members for promises, because a quorum of the old members and a quorum of the new
 * members need not share a replica. */
static void members_changed(struct paxos *p, bool asks_again)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state == PAXOS_LEADING && asks_again) {
        tell_committed(p); /* a new member votes only when it has read the entry */
        move(co, PAXOS_PROMISING);
    }
    if (co->state == PAXOS_SETTLING) {
        /* If this coordinator wrote the entry, it has proposed nothing after it.
         * Otherwise the members came with another replica's snapshot, and the values that
         * we proposed under this ballot may differ from the chosen values. In that case
         * we must not send COMMITTED, because that message declares that the values of
         * this ballot are chosen. */
        bool is_own = co->proposals.count == 0 && co->proposals.first == p->committed + 1;
        proposals_drop(p);
        if (is_own) {
            tell_committed(p); /* a new member votes only when it has read the entry */
        }
        move(co, PAXOS_PROMISING);
    }
    if (co->state == PAXOS_PROMISING) {
        co->promised = 0;
        co->retry_ms = p->now_ms;
    }
}

void coordinator_committed(struct paxos *p, const struct paxos_value *value)
{
    struct paxos_coordinator *co = &p->co;
    bool writes = co->state == PAXOS_SETTLING || co->state == PAXOS_LEADING;
    bool asks_again = false;
    if (!writes && co->has_led) {
        /* This coordinator is waiting for promises, so another coordinator wrote this
         * value. */
        fenced(p, &p->promised);
    } else if (writes && co->proposals.first == p->committed) {
        take_committed(p, value, &asks_again);
    }
    if (value->kind == PAXOS_MEMBERS) {
        members_changed(p, asks_again);
    }
}

void coordinator_jumped(struct paxos *p)
{
    if (p->co.has_led) {
        /* A leader knows all chosen values, so another coordinator has written. */
        fenced(p, &p->promised);
    } else {
        members_changed(p, false); /* the map came with its members */
    }
}

void coordinator_on_wrote(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    struct paxos_coordinator *co = &p->co;
    bool writes = co->state == PAXOS_SETTLING || co->state == PAXOS_LEADING;
    if (!writes || paxos_ballot_cmp(&m->ballot, &co->ballot) != 0) {
        return;
    }
    if (proposals_count_vote(p, from, m->position)) {
        p->has_progress = true; /* paxos.c commits the value */
    }
}

/* Write a members entry when all earlier values are chosen. */
static void plan_members(struct paxos *p, const struct paxos_members *next)
{
    p->co.next_members = *next;
    p->co.next_ms = p->now_ms;
    write_waiting(p);
}

void coordinator_on_join(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    struct paxos_members next;
    const struct paxos_member *who = &m->members->v[0];
    if (p->co.state == PAXOS_LEADING && p->co.next_members.count == 0 &&
        who->id == from && members_replace(p, who, &next)) {
        plan_members(p, &next);
    }
}

/* ---- time ---- */

void coordinator_go_on(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state == PAXOS_FETCHING && p->committed >= co->fetch_to) {
        begin_round(p);
    } else if (co->state == PAXOS_PROMISING && co->ballot.round == 0 &&
               co->retry_ms != 0) {
        begin_round(p); /* it waited for the log to begin */
    } else if (co->state == PAXOS_SETTLING || co->state == PAXOS_LEADING) {
        maybe_leading(p);
        write_waiting(p);
    }
}

void coordinator_peer_up(struct paxos *p, uint64_t peer)
{
    struct paxos_coordinator *co = &p->co;
    if (co->state == PAXOS_PROMISING && co->retry_ms == 0) {
        ask_promises(p);
    } else if (co->state == PAXOS_SETTLING || co->state == PAXOS_LEADING) {
        proposals_resend_to(p, peer, 0);
        co->told_ms = 0; /* the next tick sends COMMITTED, so the peer learns who leads */
    }
}

static void tell_committed(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    struct paxos_message m = {
        .type = PAXOS_MSG_COMMITTED, .ballot = co->ballot, .committed = p->committed};
    co->told_committed = p->committed;
    co->told_ms = p->now_ms;
    paxos_send_all(p, &m);
    /* If this replica is not a member, it must learn who leads too, so that it can ask
     * for membership. */
    paxos_send(p, p->id, &m);
}

/* Stop leading if a members entry cannot be chosen. Return true in that case.
 *
 * is_chosen() in proposals.c does not count the vote of the member that is replaced.
 * Suppose that another member dies and the replaced member returns. A quorum of the old
 * members has now voted, but is_chosen() still returns false. A new coordinator can make
 * progress, because it counts all votes in the state SETTLING and asks the new members
 * for promises afterwards. So this coordinator stops. Its master may be elected again.
 * The values that wait behind the entry were not sent, so their outcome is known. */
static bool gives_up_members(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    const struct paxos_proposal *prop =
        co->writes_members ? paxos_ring_get(&co->proposals, p->committed + 1) : NULL;
    if (prop == NULL || prop->value->kind != PAXOS_MEMBERS || prop->is_chosen ||
        paxos_count_bits(prop->votes) < p->members.quorum ||
        p->now_ms - co->moved_ms < MEMBERS_WAIT_MS) {
        return false;
    }
    paxos_log(p, MU_WARN,
              "giving up the leadership of the log: a member cannot be replaced while "
              "another one does not answer");
    coordinator_end(p, MU_E_FENCED, MU_E_UNKNOWN_OUTCOME,
                    "the members of the log could not be exchanged");
    (void)paxos_emit(p, PAXOS_FX_FENCED);
    return true;
}

/* Drop a planned change of the members if it has waited too long to be written. The
 * change waits while earlier values cannot be chosen. The replicas that were connected
 * when the leader planned the change may be gone after this wait, so the leader must
 * decide again. */
static void forget_late_members(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    if (!co->writes_members && p->now_ms - co->next_ms >= MEMBERS_WAIT_MS) {
        co->next_members.count = 0;
    }
}

void coordinator_tick(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    struct paxos_members next;
    switch (co->state) {
    case PAXOS_IDLE:
        break;
    case PAXOS_PROMISING:
        if (co->retry_ms != 0 && p->now_ms >= co->retry_ms) {
            begin_round(p);
        } else if (co->retry_ms == 0 && p->now_ms - co->asked_ms >= PAXOS_RESEND_MS / 2) {
            ask_promises(p);
            /* A replica that is not a member may have committed more than we have. Its
             * STATUS reports that, and coordinator_heard() then fetches the values. */
            peer_status_ask(p);
        }
        break;
    case PAXOS_FETCHING:
        if (!p->fetch.active || p->now_ms - co->asked_ms >= FETCH_WAIT_MS) {
            /* The replica with the missing values may be gone. If the other replicas form
             * a quorum, the log can continue without that replica. */
            begin_round(p);
        }
        break;
    case PAXOS_SETTLING:
    case PAXOS_LEADING:
        if (co->state == PAXOS_LEADING && gives_up_members(p)) {
            break;
        }
        proposals_resend(p);
        forget_late_members(p);
        if (co->state == PAXOS_LEADING && co->next_members.count == 0 &&
            members_resize(p, &next)) {
            plan_members(p, &next);
        }
        write_waiting(p);
        if (co->told_ms == 0 || p->now_ms - co->told_ms >= PAXOS_RESEND_MS) {
            tell_committed(p);
        }
        break;
    }
}

void coordinator_end_of_step(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    bool writes = co->state == PAXOS_SETTLING || co->state == PAXOS_LEADING;
    if (writes && p->committed > co->told_committed && co->proposals.count == 0) {
        tell_committed(p);
    }
}
