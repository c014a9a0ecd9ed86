/* See offers.h. */
#include "machine/launch/offers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/homes/resize.h"
#include "machine/homes/restore.h"
#include "machine/homes/settle.h"
#include "machine/launch/demand.h"
#include "machine/launch/launches.h"
#include "machine/launch/placement.h"
#include "machine/launch/residents.h"
#include "machine/machine.h"
#include "machine/moves/leaving.h"
#include "machine/orphans/reports.h"
#include "machine/orphans/wait.h"
#include "machine/states.h"

/* See sched_offers.work_left. */
#define WORK_PER_STEP 130000
#define WORK_PER_ANSWER 300
#define WORK_PER_RECORD 600

static bool can_launch(const struct scheduler *s)
{
    /* The framework id must be durable first. Without it, the next leader could not reach
     * the tasks. */
    return s->state == SCHED_READY && s->link == LINK_SUBSCRIBED && s->framework_stored &&
           s->launches.paused_until_ms <= s->now.mono_ms;
}

void offers_on_message(struct scheduler *s, const struct mu_msg *m)
{
    s->demand.offered_ms = s->now.mono_ms;
    for (size_t i = 0; i < m->offer_count; i++) {
        if (leaving_refuses(s, &m->offers[i])) {
            launch_decline(s, &m->offers[i].id);
            continue;
        }
        orphans_on_offer(s, &m->offers[i]);
        MU_VEC_PUSH_ZERO(&s->offers);
        struct sched_offer *o = &s->offers.v[s->offers.count - 1];
        mu_offer_copy(&o->offer, &m->offers[i]);
        o->is_of_few = m->latest_state == 1;
        /* Constraints and messages for users need a name for the agent. */
        if (o->offer.hostname == NULL) {
            o->offer.hostname = mu_xstrdup(o->offer.agent_id.s);
        }
        mu_resources_copy(&o->free, &m->offers[i].resources);
    }
    if (s->offers.count > 0) {
        s->offers.v[s->offers.count - 1].ends_message = true;
    }
}

static void offer_release(struct sched_offer *o)
{
    mu_offer_release(&o->offer);
    mu_resources_release(&o->free);
}

void offers_release(struct scheduler *s)
{
    placement_end(s->offers.round);
    for (size_t i = s->offers.answered; i < s->offers.count; i++) {
        offer_release(&s->offers.v[i]);
        launch_free(s->offers.v[i].launch);
    }
    MU_VEC_RELEASE(&s->offers);
    s->offers = (struct sched_offers){0};
}

/* Destroy volumes that were given up. An offer that is accepted for this purpose cannot
 * launch tasks too. In other offers, homes that grow come before new instances. */
static void serve_homes(struct scheduler *s)
{
    for (size_t i = 0; i < s->offers.in_round; i++) {
        struct sched_offer *o = &s->offers.v[i];
        if (o->is_void) {
            continue;
        }
        o->is_used = homes_clear_offer(s, &o->offer) || restore_check_offer(s, &o->offer);
        if (o->is_used) {
            mu_resources_release(&o->free); /* so no instance is placed there */
        } else {
            const struct resize_offer r = {&o->offer, &o->free, &o->changes};
            resident_serve_switched(s, o);
            resize_use_offer(s, &r);
            s->offers.has_homes = s->offers.has_homes || o->changes.count > 0;
        }
    }
}

static void begin_round(struct scheduler *s)
{
    struct sched_offers *all = &s->offers;
    do {
        all->in_round++;
    } while (!all->v[all->in_round - 1].ends_message);
    /* More instances are wanted by now. They would crowd on these few agents, so decline
     * the offers and ask again. */
    if (all->v[0].is_of_few && !mu_list_empty(&s->queue.ready) && !demand_is_single(s)) {
        s->demand.new_work = true;
        return;
    }
    /* Offers that no app can use must go back to the master at once, because other
     * frameworks may need them. */
    if (can_launch(s)) {
        serve_homes(s);
        all->round = orphans_hold_launches(s) ? NULL : placement_begin(s);
    }
}

static void answer(struct scheduler *s, struct sched_offer *o)
{
    if (o->changes.count > 0) {
        if (o->launch == NULL) {
            o->launch = MU_NEW(struct launch);
            o->launch->offer_id = o->offer.id;
        }
        o->launch->changes = o->changes;
    }
    s->offers.work_left -= WORK_PER_ANSWER;
    if (o->launch != NULL) {
        s->offers.work_left -= WORK_PER_RECORD * (int64_t)o->launch->items.count;
        o->launch->void_offer = o->is_void;
        launch_begin(s, o->launch);
        /* The launch belongs to its commit from here on. */
        o->launch = NULL;
    } else if (!o->is_used && !o->is_void) {
        launch_decline(s, &o->offer.id);
    }
    offer_release(o);
}

void offers_settle(struct scheduler *s)
{
    struct sched_offers *all = &s->offers;
    if (all->count == 0) {
        return;
    }
    all->work_left = s->cfg.has_small_steps ? 1 : WORK_PER_STEP;
    if (all->in_round == 0) {
        begin_round(s);
    }
    if (all->round != NULL) {
        if (can_launch(s) && !orphans_hold_launches(s) &&
            !placement_continue(all->round)) {
            return;
        }
        placement_end(all->round);
        all->round = NULL;
        demand_before_answers(s);
    }
    while (all->answered < all->in_round && offers_may_go_on(all)) {
        answer(s, &all->v[all->answered++]);
    }
    if (all->answered == all->in_round) {
        all->count -= all->in_round;
        memmove(all->v, &all->v[all->in_round], all->count * sizeof(*all->v));
        all->in_round = all->answered = 0;
        all->has_homes = false;
    }
}
