/* See timers.h. */
#include "master/machine/timers.h"

#include "master/machine/structs.h"

void master_timer_init(struct master_timer *t, void *owner)
{
    *t = (struct master_timer){.owner = owner};
}

void master_timer_set(struct master *m,
                      struct master_timer *t,
                      enum master_timer_kind kind,
                      uint64_t after_ms)
{
    master_timer_stop(m, t);
    t->kind = kind;
    uint64_t at = 0;
    if (__builtin_add_overflow(m->now.mono_ms, after_ms, &at)) {
        at = UINT64_MAX - 1; /* the time is so long that the timer never fires */
    }
    mu_heap_push(&m->leadership->timers, &t->node, at);
}

void master_timer_stop(struct master *m, struct master_timer *t)
{
    if (mu_heap_has(&t->node)) {
        mu_heap_remove(&m->leadership->timers, &t->node);
    }
}
