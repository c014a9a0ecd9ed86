/* See timers.h. */
#include "agent/machine/timers.h"

static uint64_t earliest(const struct task *t)
{
    uint64_t at = MU_NEVER_MS;
    for (size_t i = 0; i < TIMER_COUNT; i++) {
        at = t->at_ms[i] < at ? t->at_ms[i] : at;
    }
    return at;
}

/* Update the place of t in the heap. */
static void place(struct agent *a, struct task *t)
{
    uint64_t at = earliest(t);
    if (mu_heap_has(&t->wake)) {
        if (t->wake.key == at) {
            return;
        }
        mu_heap_remove(&a->wakes, &t->wake);
    }
    if (at != MU_NEVER_MS) {
        mu_heap_push(&a->wakes, &t->wake, at);
    }
}

void agent_timer_set(struct agent *a,
                     struct task *t,
                     enum task_timer which,
                     uint64_t at_ms)
{
    t->at_ms[which] = at_ms;
    place(a, t);
}

bool agent_timer_take(struct agent *a, struct task **out_task, enum task_timer *out)
{
    struct mu_heap_node *top = mu_heap_top(&a->wakes);
    if (top == NULL || top->key > a->now.mono_ms) {
        return false;
    }
    struct task *t = mu_container_of(top, struct task, wake);
    enum task_timer which = 0;
    while (t->at_ms[which] > a->now.mono_ms) {
        which++; /* this ends, because the heap's key is one of these times */
    }
    agent_timer_set(a, t, which, MU_NEVER_MS);
    *out_task = t;
    *out = which;
    return true;
}

void agent_timers_forget(struct agent *a, struct task *t)
{
    if (mu_heap_has(&t->wake)) {
        mu_heap_remove(&a->wakes, &t->wake);
    }
}
