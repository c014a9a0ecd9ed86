/* See ended.h. */
#include "machine/orphans/ended.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "machine/machine.h"
#include "machine/store/batch.h"

struct tombstone {
    const char *id;           /* the key in orphans.ended */
    struct mu_heap_node node; /* in orphans.ended_by_age; the key is the wall time */
};

bool ended_has(const struct scheduler *s, const char *id)
{
    return mu_map_get(&s->orphans.ended, id) != NULL;
}

static void put(struct scheduler *s, const char *id, int64_t wall_ms)
{
    if (ended_has(s, id)) {
        return;
    }
    struct tombstone *t = MU_NEW(struct tombstone);
    t->id = mu_map_add(&s->orphans.ended, id, t);
    mu_heap_push(&s->orphans.ended_by_age, &t->node, wall_ms > 0 ? (uint64_t)wall_ms : 0);
}

static void drop(struct scheduler *s, struct tombstone *t)
{
    mu_heap_remove(&s->orphans.ended_by_age, &t->node);
    (void)mu_map_remove(&s->orphans.ended, t->id); /* this frees the id */
    free(t);
}

void ended_add(struct scheduler *s, const char *id)
{
    size_t most = s->tasks.count > ENDED_KEPT ? s->tasks.count : ENDED_KEPT;
    while (s->orphans.ended.count >= most) {
        struct tombstone *oldest = mu_container_of(mu_heap_top(&s->orphans.ended_by_age),
                                                   struct tombstone, node);
        store_ended(s, oldest->id);
        drop(s, oldest);
    }
    put(s, id, s->now.wall_ms);
}

void ended_remove(struct scheduler *s, const char *id)
{
    struct tombstone *t = mu_map_get(&s->orphans.ended, id);
    if (t != NULL) {
        store_ended(s, id);
        drop(s, t);
    }
}

void ended_record(const struct scheduler *s, const char *id, struct record_list *out)
{
    const struct tombstone *t = mu_map_get(&s->orphans.ended, id);
    record_mark(out, MARK_ENDED, id, t != NULL ? (int64_t)t->node.key : 0, t == NULL);
}

void ended_record_new(const struct scheduler *s, const char *id, struct record_list *out)
{
    record_mark(out, MARK_ENDED, id, s->now.wall_ms, false);
}

void ended_load(struct scheduler *s, const struct scheduler_mark_record *r)
{
    put(s, r->name, r->version_ms);
}

void ended_clear(struct scheduler *s)
{
    mu_map_foreach_safe (e, &s->orphans.ended) {
        drop(s, e->value);
    }
    mu_heap_release(&s->orphans.ended_by_age);
}
