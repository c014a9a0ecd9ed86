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
#include "machine/launch/launches.h"
#include "machine/launch/placement.h"
#include "machine/machine.h"
#include "machine/moves/leaving.h"
#include "machine/orphans/reports.h"
#include "machine/orphans/wait.h"
#include "machine/states.h"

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
        /* Constraints and messages for users need a name for the agent. */
        if (o->offer.hostname == NULL) {
            o->offer.hostname = mu_xstrdup(o->offer.agent_id.s);
        }
        mu_resources_copy(&o->free, &m->offers[i].resources);
    }
}

static void offer_release(struct sched_offer *o)
{
    mu_offer_release(&o->offer);
    mu_resources_release(&o->free);
}

void offers_release(struct scheduler *s)
{
    for (size_t i = 0; i < s->offers.count; i++) {
        offer_release(&s->offers.v[i]);
        launch_free(s->offers.v[i].launch);
    }
    MU_VEC_RELEASE(&s->offers);
}

/* Destroy volumes that were given up. An offer that is accepted for this purpose cannot
 * launch tasks too. In other offers, homes that grow come before new instances. */
static void serve_homes(struct scheduler *s)
{
    for (size_t i = 0; i < s->offers.count; i++) {
        struct sched_offer *o = &s->offers.v[i];
        o->is_used = homes_clear_offer(s, &o->offer) || restore_check_offer(s, &o->offer);
        if (o->is_used) {
            mu_resources_release(&o->free); /* so no instance is placed there */
        } else {
            const struct resize_offer r = {&o->offer, &o->free, &o->changes};
            resize_use_offer(s, &r);
        }
    }
}

void offers_settle(struct scheduler *s)
{
    if (s->offers.count == 0) {
        return;
    }
    /* Offers that no app can use must go back to the master at once, because other
     * frameworks may need them. */
    if (can_launch(s)) {
        serve_homes(s);
        if (!orphans_hold_launches(s)) {
            placement_run(s);
        }
    }
    for (size_t i = 0; i < s->offers.count; i++) {
        struct sched_offer *o = &s->offers.v[i];
        if (o->is_used) {
            offer_release(o);
            continue;
        }
        if (o->changes.count > 0) {
            if (o->launch == NULL) {
                o->launch = MU_NEW(struct launch);
                o->launch->offer_id = o->offer.id;
            }
            o->launch->changes = o->changes;
        }
        if (o->launch != NULL) {
            launch_begin(s, o->launch);
            /* The launch belongs to its commit from here on. */
            o->launch = NULL;
        } else {
            launch_decline(s, &o->offer.id);
        }
        offer_release(o);
    }
    MU_VEC_CLEAR(&s->offers);
}
