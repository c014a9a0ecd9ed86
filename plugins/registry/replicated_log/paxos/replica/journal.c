/* See journal.h. */
#include "journal.h"

#include <errno.h>

#include "kit/alloc.h"
#include "snapshot.h"

static struct paxos_pending *expect(struct paxos *p, enum paxos_pending_kind kind)
{
    struct paxos_pending *pending = plug_alloc(sizeof(*pending));
    pending->kind = kind;
    *p->pending_end = pending;
    p->pending_end = &pending->next;
    return pending;
}

struct paxos_pending *paxos_journal_store(struct paxos *p,
                                          const struct paxos_entry *e,
                                          enum paxos_pending_kind kind)
{
    struct paxos_effect *fx = paxos_emit(p, PAXOS_FX_STORE);
    mu_buf_init(&fx->bytes, PAXOS_MESSAGE_MAX);
    paxos_entry_encode(&fx->bytes, e);
    p->journal_bytes += fx->bytes.len;
    if (!mu_buf_ok(&fx->bytes)) { /* cannot happen: the limit for values is lower */
        p->failed = -E2BIG;
    }
    return expect(p, kind);
}

static void put_accepted(struct paxos_entries *out, const struct paxos *p)
{
    for (uint64_t at = p->accepted.first; at < paxos_ring_end(&p->accepted); at++) {
        const struct paxos_record *r = paxos_ring_get(&p->accepted, at);
        if (r != NULL) {
            const struct paxos_entry e = {.kind = PAXOS_ENTRY_ACCEPT,
                                          .position = at,
                                          .ballot = r->ballot,
                                          .committed = p->committed,
                                          .value = r->value};
            snapshot_add_entry(out, &e);
        }
    }
}

void paxos_journal_rewrite(struct paxos *p, struct paxos_entries *map, bool is_needed)
{
    struct paxos_effect *fx = paxos_emit(p, PAXOS_FX_REWRITE);
    fx->is_needed = is_needed;
    struct paxos_entry e = {.id = p->id,
                            .status = p->status,
                            .position = p->committed,
                            .ballot = p->promised,
                            .members = p->members};
    static const enum paxos_entry_kind head[] = {PAXOS_ENTRY_IDENTITY, PAXOS_ENTRY_STATUS,
                                                 PAXOS_ENTRY_PROMISE};
    for (size_t i = 0; i < PLUG_COUNT_OF(head); i++) {
        e.kind = (uint8_t)head[i];
        snapshot_add_entry(&fx->entries, &e);
    }
    /* Only a VOTING or RECOVERING replica has a map. The accepted values come last: a
     * replay can apply them only when the SNAPSHOT entry has restored the committed
     * position. */
    if (p->status == PAXOS_VOTING || p->status == PAXOS_RECOVERING) {
        e.kind = PAXOS_ENTRY_SNAPSHOT;
        snapshot_add_entry(&fx->entries, &e);
        paxos_entries_move(&fx->entries, map);
        put_accepted(&fx->entries, p);
    }
    paxos_entries_release(map);
    p->journal_bytes = 0;
    (void)expect(p, PAXOS_PENDING_NONE);
}

void paxos_journal_go_on(struct paxos *p)
{
    if (snapshot_step(p, &p->rewrite)) {
        paxos_journal_rewrite(p, &p->rewrite.entries, false);
    }
}

void paxos_journal_tidy(struct paxos *p)
{
    /* A rewrite copies the whole map. So it is worth the cost only if the journal is
     * several times as long as the map. */
    if (p->rewrite.copy == NULL && p->journal_bytes > PAXOS_REWRITE_BYTES &&
        p->journal_bytes > 4 * p->state.map.live_bytes) {
        snapshot_begin(p, &p->rewrite);
        paxos_journal_go_on(p);
    }
}

struct paxos_pending *paxos_journal_take_pending(struct paxos *p)
{
    struct paxos_pending *oldest = p->pending;
    if (oldest != NULL) {
        p->pending = oldest->next;
        if (p->pending == NULL) {
            p->pending_end = &p->pending;
        }
    }
    return oldest;
}
