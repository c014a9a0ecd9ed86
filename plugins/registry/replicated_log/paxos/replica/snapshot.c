/* See snapshot.h. */
#include "snapshot.h"

#include <stdlib.h>

#include "kit/alloc.h"

#define SWEEP_ENTRIES 1024u /* of a dropped map, in one step */

void snapshot_add_entry(struct paxos_entries *list, const struct paxos_entry *e)
{
    struct mu_buf *b = paxos_entries_add(list);
    mu_buf_init(b, PAXOS_MESSAGE_MAX);
    paxos_entry_encode(b, e);
}

static void on_record(void *arg, const void *data, size_t len)
{
    struct paxos_snapshot *s = arg;
    const struct paxos_entry e = {.kind = PAXOS_ENTRY_MAP,
                                  .value = paxos_value_create(PAXOS_BATCH, data, len)};
    snapshot_add_entry(&s->entries, &e);
    paxos_value_unref(e.value);
}

void snapshot_begin(struct paxos *p, struct paxos_snapshot *s)
{
    snapshot_drop(p, s);
    s->copy = rlog_copy_create(&p->state, on_record, s);
}

bool snapshot_step(struct paxos *p, struct paxos_snapshot *s)
{
    if (s->copy == NULL || !rlog_copy_step(s->copy, &p->state)) {
        return false;
    }
    rlog_copy_destroy(s->copy);
    s->copy = NULL;
    return true;
}

void snapshot_follow(struct paxos *p, const struct paxos_value *batch)
{
    if (p->rewrite.copy != NULL) {
        rlog_copy_follow(p->rewrite.copy, batch->bytes, batch->len);
    }
    if (p->out.snapshot.copy != NULL) {
        rlog_copy_follow(p->out.snapshot.copy, batch->bytes, batch->len);
    }
}

void snapshot_drop(struct paxos *p, struct paxos_snapshot *s)
{
    rlog_copy_destroy(s->copy);
    s->copy = NULL;
    paxos_entries_move(&p->dropped.entries, &s->entries);
}

void snapshot_drop_state(struct paxos *p, struct rlog_state *state)
{
    if (state->map.count > 0) {
        p->dropped.maps = plug_grow(p->dropped.maps, p->dropped.count, &p->dropped.cap,
                                    sizeof(*p->dropped.maps));
        p->dropped.maps[p->dropped.count++] = state->map;
    }
    *state = (struct rlog_state){0};
}

void snapshot_sweep(struct paxos *p)
{
    struct paxos_entries *entries = &p->dropped.entries;
    if (entries->count > 0) {
        mu_buf_release(&entries->v[--entries->count]);
    }
    if (p->dropped.count > 0) {
        struct rlog_map *map = &p->dropped.maps[p->dropped.count - 1];
        rlog_map_shrink(map, SWEEP_ENTRIES);
        p->dropped.count -= map->count == 0;
    }
}

bool snapshot_has_work(const struct paxos *p)
{
    return p->rewrite.copy != NULL || p->out.snapshot.copy != NULL ||
           p->dropped.entries.count > 0 || p->dropped.count > 0;
}

void snapshot_release_all(struct paxos *p)
{
    snapshot_drop(p, &p->rewrite);
    snapshot_drop(p, &p->in.snapshot);
    snapshot_drop(p, &p->out.snapshot);
    paxos_entries_release(&p->dropped.entries);
    while (p->dropped.count > 0) {
        rlog_map_release(&p->dropped.maps[--p->dropped.count]);
    }
    free(p->dropped.maps);
}
