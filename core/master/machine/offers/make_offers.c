/* See make_offers.h. */
#include "master/machine/offers/make_offers.h"

#include "base/alloc.h"
#include "base/vec.h"
#include "master/machine/agents/silence.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/frameworks/roles.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/offers.h"
#include "master/machine/structs.h"
#include "views/runtimes.h"

/* The offers of this many agents take a few milliseconds. Further steps do the rest. */
#define CHECKS_PER_STEP 256u

static const struct mu_resources *free_of(void *arg, struct alloc_agent *alloc)
{
    (void)arg;
    return master_agent_free_resources(
        mu_container_of(alloc, struct master_agent, alloc));
}

/* GPUs and offer constraints can exclude an agent. */
static bool
suits(void *arg, const struct alloc_seat *seat, const struct alloc_agent *alloc)
{
    const struct master *m = arg;
    const struct master_agent *a = mu_container_of(alloc, struct master_agent, alloc);
    const struct master_framework *f =
        mu_container_of(allocator_seat_framework(seat), struct master_framework, alloc);
    /* A launch on a dead host would have to wait for the verdict about that host. */
    if (f->is_own ? master_agent_is_late(a) : m->leadership->failover.has_held_offers) {
        return false;
    }
    if (!master_framework_knows_gpus(f) &&
        mu_resources_scalar(&a->info.resources, "gpus") > 0) {
        return false;
    }
    const struct offer_host host = {.attributes = &a->info.attributes,
                                    .hostname = a->info.hostname};
    return offer_constraints_allow(f->constraints, allocator_seat_role(seat), &host);
}

static void send_batch(struct master *m, struct master_framework *f)
{
    if (f->batch.offer_count > 0) {
        master_send(m, f->peer.link, &f->batch);
        master_offers_pace(m, f);
    }
}

/* Only frameworks that can have several roles need to know the role of an offer. */
static char *role_to_tell(const struct master_offer *o)
{
    bool has_many = (o->framework->info.capabilities & MU_CAP_MULTI_ROLE) != 0;
    return has_many ? mu_xstrdup(allocator_seat_role(o->seat)) : NULL;
}

/* An app scheduler in another process cannot see the other hosts. So it learns here that
 * a native host has no host with an engine to yield to. */
static uint32_t runtimes_to_tell(const struct master *m,
                                 const struct master_framework *f,
                                 const struct mu_agent_info *info)
{
    if ((f->info.capabilities & MU_CAP_MUSTER) == 0 ||
        !plug_is_fallback(info->runtimes)) {
        return info->runtimes;
    }
    mu_map_foreach (e, &m->leadership->agents) {
        const struct master_agent *a = e->value;
        if (a->state != AGENT_GONE && plug_has_engine(a->info.runtimes)) {
            return info->runtimes;
        }
    }
    return info->runtimes | MU_RUNTIME_EQUAL;
}

static void add_to_batch(struct master *m, const struct master_offer *o)
{
    struct master_framework *f = o->framework;
    /* Remember f, so that the last offers are sent at the end of the run. */
    if (f->batch.offer_count == 0) {
        mu_msg_init(&f->batch, MU_MSG_OFFERS);
        MU_VEC_PUSH(&m->leadership->batches, f);
    }
    const struct mu_agent_info *info = &o->agent->info;
    struct mu_offer offer = {.id = o->id,
                             .framework_id = f->info.id,
                             .agent_id = info->id,
                             .hostname = info->hostname,
                             .ip = info->ip,
                             .version = info->version,
                             .port = info->port,
                             .abilities = info->abilities,
                             .runtimes = runtimes_to_tell(m, f, info),
                             .resources = o->resources,
                             .attributes = info->attributes,
                             .unavailable = o->agent->unavailable};
    master_executor_ids(o->agent, f, &offer.executors);
    mu_msg_add_offer(&f->batch, &offer);
    f->batch.offers[f->batch.offer_count - 1].role = role_to_tell(o);
    mu_strings_release(&offer.executors);
    if (f->batch.offer_count >= master_offers_per_message(m, f)) {
        f->batch.latest_state = f->wants_few;
        send_batch(m, f);
    }
}

static void give(void *arg,
                 struct alloc_seat *to,
                 struct alloc_agent *alloc,
                 const struct mu_resources *r)
{
    struct master *m = arg;
    struct master_agent *a = mu_container_of(alloc, struct master_agent, alloc);
    const struct master_offer *o = master_offer_create(m, to, a, r);
    master_count(m, COUNT_OFFERS_SENT);
    o->framework->counts->offers_sent++;
    add_to_batch(m, o);
}

static const struct allocator_calls calls = {free_of, suits, give};

/* Return whether another framework would get the resources of o if they were free. */
static bool master_others_want(struct master *m, const struct master_offer *o)
{
    return allocator_others_want(&m->leadership->allocator, &o->framework->alloc,
                                 &o->agent->alloc, &o->resources, &calls, m);
}

/* The allocator looks at an agent again only after a change. */
static void touch_all_agents(struct leadership *l)
{
    mu_map_foreach (e, &l->agents) {
        struct master_agent *a = e->value;
        if (a->in_allocator && a->alloc.is_active) {
            allocator_touch(&l->allocator, &a->alloc);
        }
    }
}

void master_make_offers(struct master *m, bool is_for_own_only)
{
    struct leadership *l = m->leadership;
    if (l->failover.has_held_offers && !is_for_own_only) {
        touch_all_agents(l);
    }
    l->failover.has_held_offers = is_for_own_only;
    l->allocator.all_are_choosy = is_for_own_only || l->silence.has_late;
    uint32_t few = m->cfg.own_offers_at_once;
    l->allocator.checks_per_run = few > 0 ? few : CHECKS_PER_STEP;
    allocator_run(&l->allocator, m->now.mono_ms, &calls, m);
    /* Each framework gets its offers in few messages, because after a failover thousands
     * of agents become free at once. */
    for (size_t i = 0; i < l->batches.count; i++) {
        send_batch(m, l->batches.v[i]);
    }
    MU_VEC_CLEAR(&l->batches);
}

/* ---- offers that are kept too long ---- */

void master_offer_expire(struct master *m, struct master_offer *o)
{
    struct master_agent *a = o->agent;
    struct alloc_seat *seat = o->seat;
    bool others_want = master_others_want(m, o);
    uint64_t ms = master_offer_set_timer(m, o);
    if (!others_want) {
        /* Without --offer_timeout, the framework keeps the offer for another period. */
        if (m->cfg.offer_timeout_ms > 0) {
            master_offer_rescind(m, o);
        }
        return;
    }
    /* Rescind all offers that the framework has for this agent in this role. Then the
     * other frameworks get the free resources in one offer, not in pieces. */
    mu_list_each_safe (struct master_offer, each, &a->offers, on_agent) {
        if (each->seat == seat) {
            master_offer_rescind(m, each);
        }
    }
    /* A framework that never answers has no tasks, so its share is the smallest. Without
     * this refusal it would get the same resources again, and no other framework would
     * ever get them. */
    master_refuse(m, seat, a, &a->info.resources, ms);
}
