/* See serve.h. */
#include "serve.h"

#include "../messages/send.h"

#define OUT_IDLE_MS 30000u /* an unused snapshot is freed after this time */

static void send_values(struct paxos *p, uint64_t to, uint64_t from_position)
{
    static const struct paxos_ballot none;
    struct paxos_message m = {
        .type = PAXOS_MSG_VALUES, .position = from_position, .committed = p->committed};
    size_t bytes = 0;
    for (uint64_t at = from_position; at <= p->committed && bytes < PAXOS_CHUNK_BYTES;
         at++) {
        struct paxos_value *v = paxos_ring_get(&p->kept, at);
        paxos_message_add(&m, at, &none, v);
        bytes += v->len + 64; /* the encoded record is a little longer than the value */
    }
    paxos_send(p, to, &m);
    paxos_message_release(&m);
}

/* Send one part of a snapshot. `needed` is the first position that the receiver does not
 * have. `position` and `part` identify the snapshot and the part that the receiver asks
 * for. Position 0 asks for a new snapshot.
 *
 * Several receivers share one snapshot, as long as this replica keeps the values that
 * follow the snapshot. If each receiver got a new snapshot, two receivers could keep
 * replacing each other's snapshot, and neither would finish. */
static void
send_part(struct paxos *p, uint64_t to, uint64_t needed, uint64_t position, uint32_t part)
{
    if (position == 0 || position != p->out.position ||
        part >= p->out.snapshot.count) { /* start again at the first part */
        part = 0;
        if (p->out.position == 0 || p->out.position < needed ||
            p->out.position + 1 < p->kept.first) {
            rlog_snapshot_release(&p->out.snapshot);
            rlog_snapshot_init(&p->out.snapshot, &p->state);
            p->out.position = p->committed;
            p->out.members = p->members;
        }
    }
    p->out.used_ms = p->now_ms;
    static const struct paxos_ballot none;
    const struct mu_slice *record = &p->out.snapshot.records[part];
    struct paxos_value *v = paxos_value_create(PAXOS_BATCH, record->data, record->len);
    struct paxos_message m = {.type = PAXOS_MSG_SNAPSHOT,
                              .position = p->out.position,
                              .part = part,
                              .parts = (uint32_t)p->out.snapshot.count,
                              .members = paxos_members_copy(&p->out.members)};
    paxos_message_add(&m, p->out.position, &none, v);
    paxos_value_unref(v);
    paxos_send(p, to, &m);
    paxos_message_release(&m);
}

void serve_on_fetch(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    if (p->members.count == 0 || p->told_status == PAXOS_EMPTY ||
        p->told_status == PAXOS_STARTING || m->position > p->committed + 1 ||
        m->position == 0) {
        return; /* this replica has no newer values */
    }
    /* The first members are not in any value of the log. So a replica that starts at
     * position 1 gets a snapshot, which contains the members. */
    if (m->committed != 0 || m->position == 1 || m->position < p->kept.first) {
        send_part(p, from, m->position, m->committed, m->part);
    } else {
        send_values(p, from, m->position);
    }
}

void serve_tick(struct paxos *p)
{
    if (p->out.position != 0 && p->now_ms - p->out.used_ms > OUT_IDLE_MS) {
        rlog_snapshot_release(&p->out.snapshot);
        p->out.position = 0;
    }
}
