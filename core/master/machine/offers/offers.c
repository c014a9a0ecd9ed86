/* See offers.h. */
#include "master/machine/offers/offers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "domain/resource_forms.h"
#include "master/machine/effects.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/structs.h"
#include "master/machine/timers.h"

#define OFFERS_PER_MESSAGE 64u
#define FEW_OFFERS 8u
/* While a framework is busy with earlier offers, the allocator keeps agents for it, but
 * at most for this time. See master_offers_pace(). */
#define STALL_AFTER_MS 1000u

/* Count the resources of o as offered (sign 1), or as free again (sign -1). */
static void charge(struct master *m, struct master_offer *o, int sign)
{
    struct master_agent *a = o->agent;
    struct master_framework *f = o->framework;
    struct mu_resources buffer = {0};
    const struct mu_resources *r = resources_exclusive(&o->resources, &buffer);
    int status = sign > 0 ? mu_resources_add(&a->offered, r, NULL)
                          : mu_resources_subtract(&a->offered, r, NULL);
    /* We add only free resources, and subtract only offered ones. */
    MU_ASSERT(status == 0);
    a->free_stale = true;
    quantities_add(&f->offered, &m->leadership->names, r, sign);
    allocator_charge(&m->leadership->allocator, o->seat, r, sign);
    mu_resources_release(&buffer);
}

struct master_offer *master_offer_create(struct master *m,
                                         struct alloc_seat *seat,
                                         struct master_agent *a,
                                         const struct mu_resources *r)
{
    struct master_framework *f =
        mu_container_of(allocator_seat_framework(seat), struct master_framework, alloc);
    struct master_offer *o = MU_NEW(struct master_offer);
    /* As in Mesos, the id begins with the id of this master. */
    (void)snprintf(o->id.s, sizeof(o->id.s), "%s-O%" PRIu64, m->cfg.id.s,
                   m->next_offer++);
    o->framework = f;
    o->agent = a;
    o->seat = seat;
    mu_resources_copy(&o->resources, r);
    mu_list_init(&o->on_agent);
    mu_list_init(&o->of_framework);
    mu_list_append(&a->offers, &o->on_agent);
    mu_list_append(&f->offers, &o->of_framework);
    f->offer_count++;
    master_timer_init(&o->timer, o);
    (void)mu_map_put(&m->leadership->offers, o->id.s, o); /* the number is new */
    charge(m, o, 1);
    master_offer_set_timer(m, o);
    return o;
}

size_t master_offers_per_message(const struct master *m, const struct master_framework *f)
{
    uint32_t own = m->cfg.own_offers_at_once;
    size_t usual = f->wants_few ? FEW_OFFERS : OFFERS_PER_MESSAGE;
    return f->is_own && own > 0 ? own : usual;
}

/* The app scheduler of this process answers each offer at once, or when the registry has
 * stored the launch. So the master can wait for these answers before it sends the next
 * message of offers. This limits how many launches are in memory at once. And when the
 * scheduler needs no more resources, the remaining agents need not be offered at all.
 *
 * Other frameworks get all offers at once, because they may collect them before they
 * answer. */
void master_offers_pace(struct master *m, struct master_framework *f)
{
    bool is_busy = f->is_own && f->offer_count >= master_offers_per_message(m, f);
    if (is_busy == f->alloc.is_busy) {
        return;
    }
    f->alloc.is_busy = is_busy;
    if (is_busy) {
        master_timer_set(m, &f->stall, TIMER_STALL, STALL_AFTER_MS);
    } else {
        master_timer_stop(m, &f->stall);
        allocator_set_stalled(&m->leadership->allocator, &f->alloc, false);
    }
}

/* The app scheduler cannot answer while its registry hangs. Other frameworks need no
 * registry, so they must not wait. If there are none, operators need not be told. */
void master_offers_stall(struct master *m, struct master_framework *f)
{
    master_log(m, m->leadership->frameworks.count > 1 ? MU_INFO : MU_DEBUG,
               "other frameworks no longer wait for the app scheduler, which has not "
               "answered its offers: offers=%zu framework=%s",
               f->offer_count, f->info.id.s);
    allocator_set_stalled(&m->leadership->allocator, &f->alloc, true);
}

uint64_t master_offer_set_timer(struct master *m, struct master_offer *o)
{
    const struct master_config *cfg = &m->cfg;
    uint64_t ms = cfg->offer_timeout_ms > 0 ? cfg->offer_timeout_ms : cfg->offer_share_ms;
    if (ms > 0) {
        master_timer_set(m, &o->timer, TIMER_OFFER, ms);
    }
    return ms;
}

void master_offer_end(struct master *m, struct master_offer *o)
{
    charge(m, o, -1);
    /* The resources are free again, so the allocator must check this agent. */
    allocator_touch(&m->leadership->allocator, &o->agent->alloc);
    mu_list_remove(&o->on_agent);
    mu_list_remove(&o->of_framework);
    o->framework->offer_count--;
    o->framework->wants_few = false;
    master_offers_pace(m, o->framework);
    master_timer_stop(m, &o->timer);
    (void)mu_map_remove(&m->leadership->offers, o->id.s);
    mu_resources_release(&o->resources);
    free(o);
}

void master_offer_rescind(struct master *m, struct master_offer *o)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RESCIND);
    mu_msg_add_offer_id(&msg, &o->id);
    master_send(m, o->framework->peer.link, &msg);
    master_count(m, COUNT_OFFERS_RESCINDED);
    o->framework->counts->offers_rescinded++;
    master_offer_end(m, o);
}

void master_agent_rescind_offers(struct master *m, struct master_agent *a)
{
    mu_list_foreach_safe (node, &a->offers) {
        master_offer_rescind(m, mu_list_entry(node, struct master_offer, on_agent));
    }
}

void master_framework_end_offers(struct master *m, struct master_framework *f)
{
    /* No RESCIND is sent, because the scheduler that got these offers is gone. */
    mu_list_foreach_safe (node, &f->offers) {
        master_offer_end(m, mu_list_entry(node, struct master_offer, of_framework));
    }
}

/* ---- DECLINE ---- */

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
