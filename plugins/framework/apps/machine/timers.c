/* See timers.h. */
#include "machine/timers.h"

#include "base/alloc.h"
#include "machine/machine.h"

void timer_set(struct scheduler *s, struct sched_timer *t, uint64_t at_ms)
{
    if (mu_heap_has(&t->node)) {
        /* Leave the timer in its place, because timers with equal times fire in the order
         * in which they were set. */
        if (t->node.key == at_ms) {
            return;
        }
        mu_heap_remove(&s->timers, &t->node);
    }
    if (at_ms != MU_NEVER_MS) {
        mu_heap_push(&s->timers, &t->node, at_ms);
    }
}

struct sched_timer *timer_take_due(struct scheduler *s)
{
    struct mu_heap_node *n = mu_heap_top(&s->timers);
    if (n == NULL || n->key > s->now.mono_ms) {
        return NULL;
    }
    (void)mu_heap_pop(&s->timers);
    return mu_container_of(n, struct sched_timer, node);
}
