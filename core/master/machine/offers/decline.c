/* See decline.h. */
#include "master/machine/offers/decline.h"

#include "base/check.h"
#include "base/vec.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/offers.h"
#include "master/machine/structs.h"

#define REFUSE_MAX_MS (UINT64_C(365) * 24 * 3600 * 1000)

/* A refusal ends at a multiple of the allocation interval, so that many end together and
 * cause only one run of the allocator. A refusal lasts at least one interval. Otherwise a
 * framework that declines every offer with refuse_seconds=0 would get a new offer at
 * once, forever. */
void master_refuse(struct master *m,
                   struct alloc_seat *seat,
                   struct master_agent *a,
                   const struct mu_resources *r,
                   uint64_t refuse_ms)
{
    uint64_t interval = m->cfg.allocation_interval_ms;
    uint64_t wait = refuse_ms < REFUSE_MAX_MS ? refuse_ms : REFUSE_MAX_MS;
    wait = wait > interval ? wait : interval;
    uint64_t until = (m->now.mono_ms + wait + interval - 1) / interval * interval;
    allocator_refuse(&m->leadership->allocator, seat, &a->alloc, r, until);
}

/* The resources of one agent that a framework has declined in one role. */
struct declined {
    struct master_agent *agent;
    struct alloc_seat *seat;
    struct mu_resources resources;
    size_t next; /* index + 1 of the next entry for the same agent; 0: none */
};
struct declines {
    struct declined *v;
    size_t count, cap;
};

/* Find or create the entry for the agent and the role of o. */
static struct declined *entry_for(struct declines *all, const struct master_offer *o)
{
    struct master_agent *a = o->agent;
    for (size_t i = a->declined; i != 0; i = all->v[i - 1].next) {
        MU_ASSERT(i <= all->count);
        if (all->v[i - 1].seat == o->seat) {
            return &all->v[i - 1];
        }
    }
    const struct declined new = {.agent = a, .seat = o->seat, .next = a->declined};
    MU_VEC_PUSH(all, new);
    a->declined = all->count;
    return &all->v[all->count - 1];
}

/* If one DECLINE names several offers of an agent, add up their resources and refuse the
 * sum. The next offer would contain all these resources, so a refusal of only some of
 * them would not prevent that offer. */
void master_on_decline(struct master *m,
                       struct master_framework *f,
                       const struct mu_msg *msg)
{
    struct declines all = {0};
    for (size_t i = 0; i < msg->offer_id_count; i++) {
        struct master_offer *o = mu_map_get(&m->leadership->offers, msg->offer_ids[i].s);
        if (o == NULL || o->framework != f) {
            continue; /* the offer has ended while the message was on its way */
        }
        int status =
            mu_resources_add(&entry_for(&all, o)->resources, &o->resources, NULL);
        MU_ASSERT(status == 0); /* parts of one agent's total */
        master_offer_end(m, o);
        f->counts->offers_declined++;
    }
    for (size_t i = 0; i < all.count; i++) {
        struct declined *d = &all.v[i];
        master_refuse(m, d->seat, d->agent, &d->resources, msg->refuse_ms);
        mu_resources_release(&d->resources);
        d->agent->declined = 0;
    }
    MU_VEC_RELEASE(&all);
}
