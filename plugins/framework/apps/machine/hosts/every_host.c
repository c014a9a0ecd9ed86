/* See every_host.h. Like the other goals, this one examines all tasks and slots of the
 * app again after each change, and counts no events. */
#include "machine/hosts/every_host.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/deployments/handover.h"
#include "machine/deployments/rolling.h"
#include "machine/hosts/slots.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tasks.h"

/* After a survey, the next one waits 1 ms for this many slots and tasks. So the events of
 * a large cluster share a survey, and those of a small one cause no delay. */
#define SURVEYED_PER_MS 64u

struct task_list {
    struct sched_task **v;
    size_t count, cap;
};

struct survey {
    uint32_t open;               /* hosts that must have an instance now */
    uint32_t aside;              /* other hosts that keep the instance that they have */
    uint32_t unheard;            /* those of `aside` that may return after the failover */
    uint32_t vacant, unfinished; /* of `open` */
    /* Instances that are up, or outdated and running: see serving() in converge.c. */
    uint32_t serving;
    struct task_list outdated; /* on open hosts */
    struct task_list extra;    /* a second one on a host, or one on a wrong host */
    struct task_list leaving;
};

static bool is_open_slot(const struct scheduler *s, const struct slot_of_host *slot)
{
    return slot != NULL && slot->can_run && leaving_takes_tasks(s, slot->host);
}

static bool does_run(const struct sched_task *t)
{
    return t->counted_class == CLASS_UP || t->counted_class == CLASS_SICK ||
           t->counted_class == CLASS_SETTLING || t->counted_class == CLASS_FRESH;
}

static bool does_serve(const struct sched_task *t)
{
    return t->counted_class == CLASS_UP || (t->is_old && does_run(t));
}

static int worth(const struct sched_task *t)
{
    return t == NULL || t->counted_class == CLASS_KILLING
               ? 0
               : 1 + does_run(t) + (t->counted_class == CLASS_UP) + (t->is_old ? 0 : 3);
}

static void choose_keepers(struct sched_app *a)
{
    mu_omap_foreach (e, &a->slots.of_agent) {
        struct slot_of_host *slot = e->value;
        slot->keeper = NULL;
        slot->is_taken = false;
    }
    mu_omap_foreach (e, &a->tasks) {
        struct sched_task *t = e->value;
        struct slot_of_host *slot = mu_omap_get(&a->slots.of_agent, t->agent->id.s);
        if (t->is_counted && slot != NULL) {
            slot->is_taken = true;
            slot->keeper = worth(t) > worth(slot->keeper) ? t : slot->keeper;
        }
    }
}

/* A host that cannot run the app may only have lost its Docker engine for a moment. It is
 * the wrong host if it can still run the version that its instance has. */
static bool is_extra(const struct scheduler *s,
                     const struct slot_of_host *slot,
                     const struct sched_task *t)
{
    return slot == NULL || slot->keeper != t ||
           (!slot->can_run && t->is_old && slots_could_run(s, slot->host, t->def));
}

static void survey_task(const struct scheduler *s, struct sched_task *t, struct survey *v)
{
    const char *agent_id = t->agent->id.s;
    const struct slot_of_host *slot = mu_omap_get(&t->app->slots.of_agent, agent_id);
    const struct known_host *h =
        slot != NULL ? slot->host : mu_omap_get(&s->hosts.all, agent_id);
    bool is_ending = t->counted_class == CLASS_KILLING;
    if (h == NULL || (h->state & MU_HOST_IS_CONNECTED) == 0) {
        v->aside += !is_ending && t->state != MU_TASK_UNREACHABLE;
        v->unheard += t->counted_class == CLASS_UNSURE && !s->may_kill_surplus &&
                      t->state != MU_TASK_UNREACHABLE;
    } else if (is_ending) {
        v->unfinished += !t->is_leaving;
    } else if (t->is_leaving) {
        v->aside++;
        MU_VEC_PUSH(&v->leaving, t);
    } else if (is_extra(s, slot, t)) {
        v->serving += does_serve(t);
        MU_VEC_PUSH(&v->extra, t);
    } else if (!is_open_slot(s, slot)) {
        v->aside++;
    } else {
        v->serving += does_serve(t);
        if (t->is_old) {
            MU_VEC_PUSH(&v->outdated, t);
        }
    }
}

/* The rules are those of restart_is_done() and scale_is_done() in goals.c. */
static bool is_finished(const struct sched_task *t, const struct goal *g)
{
    if (t == NULL || g->mode == GOAL_RESTART) {
        return t != NULL && !t->is_old && t->counted_class == CLASS_UP;
    }
    return does_run(t) && t->counted_class != CLASS_SETTLING;
}

static void survey_app(struct scheduler *s,
                       struct sched_app *a,
                       const struct goal *g,
                       struct survey *v)
{
    choose_keepers(a);
    mu_omap_foreach (e, &a->tasks) {
        struct sched_task *t = e->value;
        if (t->is_counted) {
            survey_task(s, t, v);
        }
    }
    mu_omap_foreach (e, &a->slots.of_agent) {
        struct slot_of_host *slot = e->value;
        bool is_open = is_open_slot(s, slot), is_vacant = is_open && !slot->is_taken;
        if (is_vacant != slot->is_vacant) {
            mu_text_set(&slot->refusal, NULL);
            /* The host's last offer was declined while the slot was taken. */
            s->demand.new_work = s->demand.new_work || is_vacant;
        }
        slot->is_vacant = is_vacant;
        v->open += is_open;
        v->vacant += is_vacant;
        v->unfinished += is_open && !is_finished(slot->keeper, g);
    }
}

/* ---- kills ---- */

static struct handover_turn turn_of_list(const struct scheduler *s,
                                         const struct task_list *list)
{
    struct handover_turn turn =
        list->count > 0 ? handover_begin(s, list->v[0]->app) : (struct handover_turn){0};
    for (size_t i = 0; i < list->count; i++) {
        handover_name(&turn, list->v[i]);
    }
    return turn;
}

/* Kill the tasks of the list while more than `least` instances serve, beginning with
 * those that are not up. */
static void kill_down_to(struct scheduler *s,
                         const struct task_list *list,
                         uint32_t least,
                         struct survey *v)
{
    struct handover_turn turn = turn_of_list(s, list);
    for (int up = 0; up <= 1; up++) {
        for (size_t i = 0; i < list->count; i++) {
            struct sched_task *t = list->v[i];
            bool is_known = does_run(t) || t->counted_class == CLASS_STARTING;
            if (is_known && (t->counted_class == CLASS_UP) == (up == 1) &&
                (!does_serve(t) || v->serving > least) && handover_allows(&turn, t)) {
                if (!kills_have_room(s, t->app)) {
                    return;
                }
                v->serving -= does_serve(t);
                handover_end(&turn);
                /* A task that waits for the fetching keeps its turn. */
                if (list != &v->outdated || !does_run(t) || ahead_may_stop(s, t, 0)) {
                    kills_add(s, t);
                }
            }
        }
    }
}

/* A user who has stopped a deployment does not want it to go on by itself. */
static bool may_replace(const struct sched_app *a, const struct goal *g)
{
    return g->mode != GOAL_KEEP ||
           a->releases.v[a->releases.count - 1].stopped == MU_RELEASE_UNKNOWN;
}

static void kill_unwanted(struct scheduler *s,
                          struct sched_app *a,
                          const struct goal *g,
                          struct survey *v)
{
    struct rolling_limits strict, tied;
    rolling_limits(v->open + v->unheard, &g->def->upgrade, false, 0, &strict);
    rolling_limits(v->open + v->unheard, &g->def->upgrade, true, 0, &tied);
    /* A version that matches no host is probably a mistake, so it replaces nothing. */
    bool is_doubtful = g->mode != GOAL_KEEP && v->open + v->aside == 0 &&
                       MU_ID_EMPTY(a->deployment->release.undoes);
    if (!may_replace(a, g) || is_doubtful) {
        return;
    }
    /* In a deployment, extra instances stand in for those that are not up yet. */
    kill_down_to(s, &v->extra, g->mode == GOAL_KEEP ? 0 : strict.min_healthy, v);
    kill_down_to(s, &v->outdated, tied.min_healthy, v);
}

static bool is_last_on_host(const struct scheduler *s, const struct sched_task *t)
{
    const struct known_host *h = mu_omap_get(&s->hosts.all, t->agent->id.s);
    mu_list_each (const struct sched_task, other, &t->agent->tasks, on_agent) {
        if (other->is_counted && other->app->slots.def == NULL) {
            return false;
        }
    }
    return (h->state & MU_HOST_HAS_OTHERS) == 0;
}

/* ---- the goal ---- */

bool every_host_awaits_agents(const struct scheduler *s, const struct sched_app *a)
{
    /* No task tells of a host whose instance ended just before the failover. */
    bool are_back = s->hosts.is_complete && tally_both(&a->tally, CLASS_UNSURE) == 0;
    return !s->may_kill_surplus && !are_back &&
           (a->deployment == NULL ||
            a->deployment->version_ms <= s->hosts.early_version_ms);
}

static bool begin_survey(struct scheduler *s, struct sched_app *a, bool is_urgent)
{
    size_t size = a->slots.of_agent.count + a->tasks.count;
    uint64_t again_ms = later_ms(a->walked_ms, size / SURVEYED_PER_MS);
    if (!is_urgent && again_ms > s->now.mono_ms) {
        timer_set(s, &a->walk_timer, again_ms);
        return false;
    }
    a->walked_ms = s->now.mono_ms;
    return true;
}

static void settle_slots(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    struct survey v = {0};
    survey_app(s, a, g, &v);
    a->slots.count = v.open + v.aside;
    bool is_sure = s->link == LINK_SUBSCRIBED && !every_host_awaits_agents(s, a);
    if (is_sure && g->mode != GOAL_HOLD) {
        kill_unwanted(s, a, g, &v);
    }
    struct handover_turn turn = turn_of_list(s, &v.leaving);
    for (size_t i = 0; i < v.leaving.count && s->link == LINK_SUBSCRIBED; i++) {
        if (is_last_on_host(s, v.leaving.v[i]) &&
            handover_allows(&turn, v.leaving.v[i])) {
            handover_end(&turn);
            task_kill(s, v.leaving.v[i], false);
        }
    }
    bool is_done = is_sure && v.unfinished + v.unheard + v.extra.count == 0 &&
                   (g->mode == GOAL_SCALE || g->mode == GOAL_RESTART);
    a->slots.done_ms = is_done ? a->deployment->version_ms : 0;
    queue_want(s, a, g->def, v.vacant);
    a->launch.only_checks_room = false;
    MU_VEC_RELEASE(&v.outdated);
    MU_VEC_RELEASE(&v.extra);
    MU_VEC_RELEASE(&v.leaving);
}

bool every_host_settle(struct scheduler *s, struct sched_app *a, struct goal *g)
{
    const struct mu_app *def = slots_are_wanted(g->def) ? g->def : NULL;
    bool is_new = a->slots.def != def;
    slots_define(s, a, def);
    if (def != NULL) {
        if (begin_survey(s, a, is_new)) {
            settle_slots(s, a, g);
        }
        g->count = a->slots.count;
    }
    slots_update_shown(s, a);
    return def != NULL;
}
