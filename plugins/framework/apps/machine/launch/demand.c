/* When resources become free, the master offers them without being asked. But it offers
 * declined resources again only after REVIVE, or when their filter expires. So the
 * scheduler sends REVIVE when an app begins to want instances, and when an app's
 * constraints may now allow an agent that was refused earlier. It sends SUPPRESS only
 * while no app is ready to launch. Even then it needs one of two reasons: many offers
 * have been declined, or no app will want instances soon.
 *
 * After REVIVE the master may offer all agents again. With thousands of agents this takes
 * a noticeable time. So the pause before the next REVIVE grows with the number of
 * declined offers, up to min_revive_interval_ms. */
#include "machine/launch/demand.h"

#include <string.h>

#include "machine/emit.h"
#include "machine/homes/settle.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/roles.h"
#include "machine/states.h"
#include "machine/timers.h"

/* This many declined offers delay the next REVIVE by 1 ms. */
#define DECLINES_PER_MS 10u
/* The scheduler does not send SUPPRESS if a launch delay ends within this time. */
#define SOON_MS 5000u
/* After this many declined offers, SUPPRESS saves more time than it costs. */
#define MANY_DECLINES 32u

/* Does something wait for offers of this role? */
static bool is_role_wanted(const struct scheduler *s,
                           const struct mu_omap_entry *role,
                           bool for_homes)
{
    const struct sched_role *r = role->value;
    return (r->has_homes && for_homes) ||
           mu_omap_get(&s->roles.needs, role->key) != NULL ||
           (mu_omap_get(&s->roles.needs, "*") != NULL &&
            roles_may_use(s, "*", role->key)) ||
           /* See wants_no_offers(). */
           (s->leaving.tasks > 0 && strcmp(role->key, s->cfg.role) == 0);
}

static bool do_homes_wait(const struct scheduler *s)
{
    return mu_omap_get(&s->roles.needs, "") != NULL || s->homes.resizing.count > 0 ||
           homes_need_offers(s);
}

/* Suppress the roles in which nothing waits, while something waits in another role.
 * Otherwise the master would offer each agent once for each role. */
static void suppress_idle_roles(struct scheduler *s)
{
    bool for_homes = do_homes_wait(s);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SUPPRESS);
    mu_omap_foreach (e, &s->roles.used) {
        struct sched_role *r = e->value;
        if (is_role_wanted(s, e, for_homes)) {
            s->demand.new_work = s->demand.new_work || r->is_suppressed;
        } else if (!r->is_suppressed) {
            r->is_suppressed = true;
            mu_strings_add(&m.roles, e->key);
        }
    }
    if (m.roles.count > 0) {
        emit_send(s, &m);
    }
}

static void suppress(struct scheduler *s)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SUPPRESS);
    emit_send(s, &m);
    s->demand.suppressed = true;
    mu_omap_foreach (e, &s->roles.used) {
        ((struct sched_role *)e->value)->is_suppressed = true;
    }
}

bool demand_is_single(const struct scheduler *s)
{
    const struct mu_list *first = mu_list_first(&s->queue.ready);
    const struct launch_entry *e =
        first != NULL ? mu_list_entry(first, struct launch_entry, link) : NULL;
    return e != NULL && first->next == &s->queue.ready && e->want == 1;
}

static void revive(struct scheduler *s)
{
    bool for_homes = s->roles.are_many && do_homes_wait(s);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_REVIVE);
    /* One instance takes the first offer that fits, so a few offers are as good as many.
     * See master_offers_per_message() in the master. */
    m.latest_state = !s->cfg.has_remote_master && demand_is_single(s);
    mu_omap_foreach (e, &s->roles.used) {
        if (s->roles.are_many && is_role_wanted(s, e, for_homes)) {
            ((struct sched_role *)e->value)->is_suppressed = false;
            mu_strings_add(&m.roles, e->key);
        }
    }
    emit_send(s, &m);
    s->demand.suppressed = false;
    s->demand.revives++;
    s->demand.revived_ms = s->now.mono_ms;
    s->demand.declines = 0;
    s->demand.new_work = false;
    timer_set(s, &s->demand.timer, MU_NEVER_MS);
}

/* Return true if the master should stop sending offers. This is called only when no app
 * is ready to launch. */
static bool wants_no_offers(const struct scheduler *s)
{
    /* Keep receiving offers while tasks must leave their agents. An offer from such an
     * agent is the sign that the agent was reactivated (moves/leaving.c). */
    if (s->leaving.tasks > 0) {
        return false;
    }
    /* Without SUPPRESS, the master would go on to offer all remaining agents of a large
     * cluster. */
    if (s->demand.declines >= MANY_DECLINES) {
        return true;
    }
    /* While apps may soon want instances, SUPPRESS would only delay them. */
    uint64_t next = queue_next_deadline(s);
    return s->launches.in_flight == 0 && s->running_deployments == 0 &&
           (next == MU_NEVER_MS || next > later_ms(s->now.mono_ms, SOON_MS));
}

static bool does_nothing_wait(const struct scheduler *s)
{
    return mu_list_empty(&s->queue.ready) && !homes_need_offers(s) &&
           s->homes.resizing.count == 0;
}

void demand_before_answers(struct scheduler *s)
{
    bool may_be_more = s->offers.in_round >= MANY_DECLINES || s->offers.v[0].is_of_few;
    if (s->link == LINK_SUBSCRIBED && !s->demand.suppressed && may_be_more &&
        s->leaving.tasks == 0 && !s->offers.has_homes && does_nothing_wait(s)) {
        suppress(s);
    }
}

void demand_settle(struct scheduler *s)
{
    /* REVIVE must follow the answers of an open round, because the round does not compare
     * its offers with apps that have become ready meanwhile. */
    if (s->link != LINK_SUBSCRIBED || !s->framework_stored || s->offers.in_round > 0) {
        return;
    }
    if (does_nothing_wait(s)) {
        s->demand.new_work = false;
        if (!s->demand.suppressed && wants_no_offers(s)) {
            suppress(s);
        }
        return;
    }
    if (s->roles.are_many) {
        suppress_idle_roles(s);
    }
    if (s->launches.paused_until_ms > s->now.mono_ms) {
        return; /* demand.timer fires at the end of the pause */
    }
    uint64_t pause_ms = s->demand.declines / DECLINES_PER_MS;
    pause_ms = pause_ms < s->cfg.min_revive_interval_ms ? pause_ms
                                                        : s->cfg.min_revive_interval_ms;
    uint64_t allowed = later_ms(s->demand.revived_ms, pause_ms);
    if (s->demand.new_work && allowed <= s->now.mono_ms) {
        revive(s);
    } else if (s->demand.new_work) {
        timer_set(s, &s->demand.timer, allowed);
    }
}
