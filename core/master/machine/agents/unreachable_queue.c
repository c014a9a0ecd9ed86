/* See unreachable_queue.h. */
#include "master/machine/agents/unreachable_queue.h"

#include "master/machine/effects.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/structs.h"
#include "master/machine/timers.h"

#define US_PER_MS 1000u
/* A turn is the permission to mark one agent. Timers have a resolution of 1 ms, so a turn
 * can still be used this long after it was due. Older turns expire, so that a late timer
 * does not mark many agents at once. */
#define CATCH_UP_US 1000u

/* The time between two turns. */
static uint64_t interval_us(const struct master *m)
{
    uint64_t us = m->cfg.agent_removal_per_ms * US_PER_MS / m->cfg.agent_removal_permits;
    return us > 0 ? us : 1;
}

void master_unreachable_queue_add(struct master *m, struct master_agent *a)
{
    struct leadership *l = m->leadership;
    uint64_t now_us = m->now.mono_ms * US_PER_MS;
    /* Turns are not saved up while the queue is empty. */
    if (mu_list_empty(&l->unreachable_queue.agents) &&
        l->unreachable_queue.next_us < now_us) {
        l->unreachable_queue.next_us = now_us;
    }
    mu_list_append(&l->unreachable_queue.agents, &a->queued);
}

void master_unreachable_queue_cancel(struct master *m, struct master_agent *a)
{
    if (mu_list_linked(&a->queued)) {
        mu_list_remove(&a->queued);
        master_count(m, COUNT_UNREACHABLE_CANCELED);
    }
}

struct master_agent *master_unreachable_queue_take(struct master *m)
{
    struct leadership *l = m->leadership;
    uint64_t now_us = m->now.mono_ms * US_PER_MS;
    if (mu_list_empty(&l->unreachable_queue.agents)) {
        return NULL;
    }
    if (l->unreachable_queue.next_us > now_us) {
        uint64_t wait_us = l->unreachable_queue.next_us - now_us;
        /* Round up, so that the timer does not fire before the turn has come. */
        master_timer_set(m, &l->unreachable_queue.timer, TIMER_UNREACHABLE_TURN,
                         (wait_us + US_PER_MS - 1) / US_PER_MS);
        return NULL;
    }
    if (now_us - l->unreachable_queue.next_us > CATCH_UP_US) {
        l->unreachable_queue.next_us = now_us - CATCH_UP_US;
    }
    l->unreachable_queue.next_us += interval_us(m);
    return mu_list_entry(mu_list_pop(&l->unreachable_queue.agents), struct master_agent,
                         queued);
}
