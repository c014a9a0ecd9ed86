/* See journal.h. */
#include "journal.h"

#include <errno.h>

#include "common/alloc.h"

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

void paxos_journal_rewrite(struct paxos *p, bool is_needed)
{
    p->journal_bytes = 0;
    paxos_emit(p, PAXOS_FX_REWRITE)->is_needed = is_needed;
    (void)expect(p, PAXOS_PENDING_NONE);
}

void paxos_journal_tidy(struct paxos *p)
{
    /* A rewrite copies the whole map. So it is worth the cost only if the journal is
     * several times as long as the map. */
    if (p->journal_bytes > PAXOS_REWRITE_BYTES &&
        p->journal_bytes > 4 * p->state.map.live_bytes) {
        paxos_journal_rewrite(p, false);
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
