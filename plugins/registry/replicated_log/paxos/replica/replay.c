/* See replay.h. */
#include "replay.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "../machine.h"
#include "chosen.h"
#include "common/alloc.h"
#include "votes.h"

/* Apply the accepted values up to committed. */
static int commit_to(struct paxos *p, uint64_t committed, struct mu_error *err)
{
    while (p->committed < committed) {
        const struct paxos_record *r = paxos_ring_get(&p->accepted, p->committed + 1);
        if (r == NULL) {
            return mu_fail(err, MU_E_CORRUPT,
                           "position %" PRIu64 " is missing, and it was chosen",
                           p->committed + 1);
        }
        int rc = chosen_apply(p, r->value, err);
        if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

static int
replay_accept(struct paxos *p, const struct paxos_entry *e, struct mu_error *err)
{
    /* The entry also contains the position that was committed when the value was
     * accepted. The values up to that position are in earlier entries. */
    int rc = commit_to(p, e->committed, err);
    if (rc < 0 || e->position <= p->committed) {
        return rc;
    }
    /* A replica accepts values only in a window after its committed position (votes.c),
     * so a position far beyond it means that the journal is damaged. Check this first,
     * because the ring of votes_put() allocates a place for each position in between. */
    if (e->position - p->committed > 2 * PAXOS_WINDOW) {
        return mu_fail(err, MU_E_CORRUPT,
                       "position %" PRIu64
                       " is too far after the committed position %" PRIu64,
                       e->position, p->committed);
    }
    const struct paxos_record r = {.position = e->position,
                                   .ballot = e->ballot,
                                   .value = e->value,
                                   .is_durable = true};
    votes_put(p, &r);
    /* A vote is a promise, too, and there is no PROMISE entry for it. */
    if (paxos_ballot_cmp(&e->ballot, &p->promised) > 0) {
        p->promised = e->ballot;
    }
    return 0;
}

static int
replay_chosen(struct paxos *p, const struct paxos_entry *e, struct mu_error *err)
{
    if (e->position <= p->committed) {
        return 0;
    }
    int rc = commit_to(p, e->position - 1, err);
    return rc < 0 ? rc : chosen_apply(p, e->value, err);
}

int replay_entry(struct paxos *p, const struct paxos_entry *e, struct mu_error *err)
{
    int rc = 0;
    struct rlog_state empty = {0};
    switch ((enum paxos_entry_kind)e->kind) {
    case PAXOS_ENTRY_IDENTITY:
        p->id = e->id;
        p->is_named = true;
        break;
    case PAXOS_ENTRY_STATUS:
        p->status = p->told_status = e->status;
        p->members = e->members;
        break;
    case PAXOS_ENTRY_PROMISE:
        /* A replica never promises a lower ballot than before, so the last entry has the
         * highest promise. */
        p->promised = e->ballot;
        break;
    case PAXOS_ENTRY_ACCEPT:
        rc = replay_accept(p, e, err);
        break;
    case PAXOS_ENTRY_CHOSEN:
        rc = replay_chosen(p, e, err);
        break;
    case PAXOS_ENTRY_COMMITTED:
        rc = commit_to(p, e->position, err);
        break;
    case PAXOS_ENTRY_SNAPSHOT:
        chosen_replace(p, e->position, &e->members, &empty); /* MAP entries follow */
        break;
    case PAXOS_ENTRY_MAP:
        rc = rlog_state_replay(&p->state, e->value->bytes, e->value->len, err);
        break;
    }
    p->noted = p->committed;
    return rc;
}

struct builder {
    struct mu_buf bytes;
    /* ends[i]: where entry i ends in bytes. These are offsets, not pointers, because the
     * buffer moves when it grows. */
    size_t *ends;
    size_t count;
};

static void put(struct builder *b, const struct paxos_entry *e)
{
    paxos_entry_encode(&b->bytes, e);
    b->ends[b->count++] = b->bytes.len;
}

/* The map may be very large, so it is encoded directly into its entries. */
static void put_map(struct builder *b, const struct rlog_state *state)
{
    size_t from = b->bytes.len;
    size_t count =
        rlog_state_encode(state, PAXOS_MAP_HEAD_BYTES, &b->bytes, &b->ends[b->count]);
    for (size_t i = 0; i < count; i++) {
        size_t end = b->ends[b->count++];
        paxos_map_entry_finish(b->bytes.data + from, end - from);
        from = end;
    }
}

static void put_accepted(struct builder *b, const struct paxos *p)
{
    for (uint64_t at = p->accepted.first; at < paxos_ring_end(&p->accepted); at++) {
        const struct paxos_record *r = paxos_ring_get(&p->accepted, at);
        if (r != NULL) {
            const struct paxos_entry e = {.kind = PAXOS_ENTRY_ACCEPT,
                                          .position = at,
                                          .ballot = r->ballot,
                                          .committed = p->committed,
                                          .value = r->value};
            put(b, &e);
        }
    }
}

void paxos_snapshot(const struct paxos *p, struct rlog_snapshot *out)
{
    struct builder b = {0};
    mu_buf_init(&b.bytes, SIZE_MAX / 2);
    /* IDENTITY, STATUS, PROMISE and SNAPSHOT are the four entries besides the map and the
     * accepted values. */
    b.ends = plug_alloc((4 + rlog_state_records_max(&p->state) + p->accepted.count) *
                        sizeof(*b.ends));
    struct paxos_entry e = {.id = p->id,
                            .status = p->status,
                            .position = p->committed,
                            .ballot = p->promised,
                            .members = p->members};
    static const enum paxos_entry_kind head[] = {PAXOS_ENTRY_IDENTITY, PAXOS_ENTRY_STATUS,
                                                 PAXOS_ENTRY_PROMISE};
    for (size_t i = 0; i < sizeof(head) / sizeof(head[0]); i++) {
        e.kind = (uint8_t)head[i];
        put(&b, &e);
    }
    /* Only a VOTING or RECOVERING replica has a map. The accepted values come last: a
     * replay can apply them only when the SNAPSHOT entry has restored the committed
     * position. */
    if (p->status == PAXOS_VOTING || p->status == PAXOS_RECOVERING) {
        e.kind = PAXOS_ENTRY_SNAPSHOT;
        put(&b, &e);
        put_map(&b, &p->state);
        put_accepted(&b, p);
    }
    *out = (struct rlog_snapshot){.bytes = b.bytes, .count = b.count};
    rlog_snapshot_divide(out, b.ends);
    free(b.ends);
}
