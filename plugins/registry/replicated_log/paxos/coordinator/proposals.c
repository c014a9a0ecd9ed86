/* See proposals.h. */
#include "proposals.h"

#include <stdlib.h>

#include "../messages/send.h"
#include "kit/alloc.h"

#define RESEND_MAX 4096u /* values that are sent again to one replica in one step */

void proposals_answer(struct paxos *p, uint64_t token, int status)
{
    struct paxos_effect *e = paxos_emit(p, PAXOS_FX_DONE);
    e->token = token;
    e->status = status;
}

/* ---- sending ---- */

static void send_write(struct paxos *p, uint64_t to, uint64_t position)
{
    struct paxos_proposal *prop = paxos_ring_get(&p->co.proposals, position);
    struct paxos_message m = {
        .type = PAXOS_MSG_WRITE, .ballot = p->co.ballot, .committed = p->committed};
    paxos_message_add(&m, position, &p->co.ballot, prop->value);
    paxos_send(p, to, &m);
    paxos_message_release(&m);
}

/* Paxos, phase 2a: ask the members to accept the value at the next free position. token
 * is NULL if no client waits for the result. */
static void propose(struct paxos *p, struct paxos_value *value, const uint64_t *token)
{
    struct paxos_coordinator *co = &p->co;
    uint64_t position = paxos_ring_end(&co->proposals);
    struct paxos_proposal *prop = plug_alloc(sizeof(*prop));
    *prop = (struct paxos_proposal){.value = paxos_value_ref(value),
                                    .has_token = token != NULL,
                                    .token = token == NULL ? 0 : *token,
                                    .sent_ms = p->now_ms};
    /* moved_ms tells how long the oldest proposal has waited. If there is no other
     * proposal, the new proposal is the oldest. */
    if (co->proposals.count == 0) {
        co->moved_ms = p->now_ms;
    }
    (void)paxos_ring_put(&co->proposals, position, prop); /* the place was empty */
    co->bytes_in_flight += value->len;
    if (token != NULL) {
        p->last_batch.epoch = co->epoch;
        p->last_batch.position = position;
    }
    /* Each WRITE contains the committed position, so it replaces a COMMITTED message.
     * The regular one stays due, because only members get a WRITE. */
    co->told_committed = p->committed;
    for (uint32_t i = 0; i < p->members.count; i++) {
        send_write(p, p->members.v[i].id, position);
    }
}

void proposals_write(struct paxos *p, struct paxos_value *value)
{
    propose(p, value, NULL);
}

void proposals_queue(struct paxos *p, const void *data, size_t len, uint64_t token)
{
    struct paxos_coordinator *co = &p->co;
    struct paxos_waiting *w = plug_alloc(sizeof(*w));
    w->value = paxos_value_create(PAXOS_BATCH, data, len);
    w->token = token;
    *co->waiting_end = w;
    co->waiting_end = &w->next;
    co->waiting_count++;
    co->waiting_bytes += len;
}

static bool has_room(const struct paxos_coordinator *co)
{
    return co->proposals.count < PAXOS_IN_FLIGHT &&
           co->bytes_in_flight < PAXOS_IN_FLIGHT_BYTES;
}

void proposals_write_waiting(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    while (co->waiting != NULL && has_room(co)) {
        struct paxos_waiting *w = co->waiting;
        co->waiting = w->next;
        if (co->waiting == NULL) {
            co->waiting_end = &co->waiting;
        }
        co->waiting_count--;
        co->waiting_bytes -= w->value->len;
        propose(p, w->value, &w->token);
        paxos_value_unref(w->value);
        free(w);
    }
}

void proposals_resend_to(struct paxos *p, uint64_t peer, uint64_t older_than_ms)
{
    struct paxos_coordinator *co = &p->co;
    uint32_t bit = paxos_members_bit(&p->members, peer);
    uint32_t sent = 0;
    for (uint64_t at = co->proposals.first;
         bit != 0 && at < paxos_ring_end(&co->proposals) && sent < RESEND_MAX; at++) {
        const struct paxos_proposal *prop = paxos_ring_get(&co->proposals, at);
        if ((prop->votes & bit) == 0 && p->now_ms - prop->sent_ms >= older_than_ms) {
            send_write(p, peer, at);
            sent++;
        }
    }
}

void proposals_resend(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    for (uint32_t i = 0; i < p->members.count; i++) {
        proposals_resend_to(p, p->members.v[i].id, PAXOS_RESEND_MS);
    }
    /* A proposal has one sent_ms for all members, so update it only after the loop over
     * the members. */
    for (uint64_t at = co->proposals.first; at < paxos_ring_end(&co->proposals); at++) {
        struct paxos_proposal *prop = paxos_ring_get(&co->proposals, at);
        if (p->now_ms - prop->sent_ms >= PAXOS_RESEND_MS) {
            prop->sent_ms = p->now_ms;
        }
    }
}

/* ---- votes ---- */

/* Return true if a quorum has accepted the value.
 *
 * A leader that replaces a member does not ask the new members for a promise. Instead, a
 * vote for the members entry also counts as a promise of the leader's ballot. The leader
 * needs such promises from a quorum of the new members, so the vote of the replaced
 * member does not count. If the entry changes the quorum, the leader asks for promises
 * afterwards. In that case every vote counts. */
static bool is_chosen(const struct paxos *p, const struct paxos_proposal *prop)
{
    uint32_t votes = prop->votes;
    struct paxos_members next;
    struct mu_error err;
    if (p->co.state == PAXOS_LEADING && prop->value->kind == PAXOS_MEMBERS &&
        paxos_value_members(prop->value, &next, &err) == 0 &&
        next.quorum == p->members.quorum) {
        for (uint32_t i = 0; i < p->members.count; i++) {
            if (paxos_members_find(&next, p->members.v[i].id) < 0) {
                votes &= ~(1u << i);
            }
        }
    }
    return paxos_count_bits(votes) >= p->members.quorum;
}

bool proposals_count_vote(struct paxos *p, uint64_t from, uint64_t position)
{
    struct paxos_proposal *prop = paxos_ring_get(&p->co.proposals, position);
    if (prop == NULL) {
        return false; /* committed already */
    }
    /* The votes are a set of bits, because a WROTE may arrive twice. A replica that is
     * not a member has no bit, so its vote does not count. */
    prop->votes |= paxos_members_bit(&p->members, from);
    if (prop->is_chosen || !is_chosen(p, prop)) {
        return false;
    }
    prop->is_chosen = true;
    return true;
}

const struct paxos_proposal *proposals_next_chosen(const struct paxos *p)
{
    const struct paxos_proposal *prop =
        paxos_ring_get(&p->co.proposals, p->committed + 1);
    return prop != NULL && prop->is_chosen ? prop : NULL;
}

/* ---- the end of a proposal ---- */

static void free_proposal(struct paxos_proposal *prop)
{
    paxos_value_unref(prop->value);
    free(prop);
}

void proposals_shift(struct paxos *p)
{
    struct paxos_coordinator *co = &p->co;
    struct paxos_proposal *prop = paxos_ring_shift(&co->proposals);
    co->moved_ms = p->now_ms;
    co->bytes_in_flight -= prop->value->len;
    if (prop->has_token) {
        proposals_answer(p, prop->token, 0);
    }
    free_proposal(prop);
}

void proposals_drop(struct paxos *p)
{
    while (p->co.proposals.count > 0) {
        free_proposal(paxos_ring_shift(&p->co.proposals));
    }
    p->co.bytes_in_flight = 0;
}

void proposals_end(struct paxos *p, int status, int in_flight_status)
{
    struct paxos_coordinator *co = &p->co;
    while (co->proposals.count > 0) {
        struct paxos_proposal *prop = paxos_ring_shift(&co->proposals);
        if (prop->has_token) {
            /* Members may have stored this value, and a later coordinator may still
             * choose it. */
            proposals_answer(p, prop->token, in_flight_status);
        }
        free_proposal(prop);
    }
    while (co->waiting != NULL) {
        struct paxos_waiting *w = co->waiting;
        co->waiting = w->next;
        /* This value was not sent, so it is certainly not in the log. */
        proposals_answer(p, w->token, status);
        paxos_value_unref(w->value);
        free(w);
    }
    paxos_ring_release(&co->proposals);
}
