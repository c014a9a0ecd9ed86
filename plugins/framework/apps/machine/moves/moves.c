/* See moves.h. */
#include "machine/moves/moves.h"

#include <inttypes.h>

#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/deployments/handover.h"
#include "machine/emit.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/moves/plan.h"
#include "machine/states.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"

static bool is_idle(const struct sched_task *t)
{
    return t->counted_class == CLASS_STARTING || t->counted_class == CLASS_SETTLING ||
           t->counted_class == CLASS_SICK || t->counted_class == CLASS_UNREACHABLE ||
           t->counted_class == CLASS_SILENT;
}

static struct handover_turn turn_of_leaving(const struct scheduler *s,
                                            const struct sched_app *a)
{
    struct handover_turn turn = handover_begin(s, a);
    for (struct mu_omap_entry *e = a->tasks.first; e != NULL && turn.is_ordered;
         e = e->next) {
        const struct sched_task *t = e->value;
        if (t->is_leaving) {
            handover_name(&turn, t);
        }
    }
    return turn;
}

static void kill(struct scheduler *s, struct sched_app *a, uint32_t idle, uint32_t up)
{
    struct handover_turn turn = turn_of_leaving(s, a);
    for (struct mu_omap_entry *e = a->tasks.first; e != NULL && idle + up > 0;
         e = e->next) {
        struct sched_task *t = e->value;
        if (!t->is_counted || !t->is_leaving || agents_must_outlast_others(t) ||
            !handover_allows(&turn, t)) {
            continue;
        }
        if (idle > 0 && is_idle(t)) {
            idle--;
            task_kill(s, t, false);
            handover_end(&turn);
        } else if (up > 0 && t->counted_class == CLASS_UP) {
            up--;
            task_kill(s, t, false);
            handover_end(&turn);
        }
    }
}

static void kill_replaced(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    struct moves_plan p;
    moves_plan(&a->tally, g->def, g->count, &p);
    bool has_room = a->moving.has_room;
    a->moving.has_room = false;
    /* Without a master, the scheduler cannot know whether the other instances are still
     * up. */
    if (s->link != LINK_SUBSCRIBED) {
        return;
    }
    bool is_exchange = p.asks_for_room && has_room;
    kill(s, a, p.kill_idle + (is_exchange && p.is_idle_next),
         p.kill_up + (is_exchange && !p.is_idle_next));
    /* Falling below the minimum health here would be a bug, which scheduler_check()
     * reports in tests. */
    a->moving.broke_min_health =
        a->moving.broke_min_health ||
        (p.up >= p.min_up && tally_both(&a->tally, CLASS_UP) < p.min_up);
}

static void log_hold(struct scheduler *s, struct sched_app *a, const struct moves_plan *p)
{
    bool is_news = p->is_held && !a->moving.is_hold_logged;
    a->moving.is_hold_logged = p->is_held;
    if (!is_news) {
        return;
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->is_counted && t->is_leaving && t->kill == KILL_NONE) {
            emit_log(s, MU_WARN,
                     "an instance with volumes stays on a host that it should leave, "
                     "because minimumHealthCapacity forbids stopping it: app=%s host=%s "
                     "up=%" PRIu32 " minimum=%" PRIu32,
                     a->id, t->host->name, p->up, p->min_up);
        }
    }
}

void moves_settle(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    kill_replaced(s, a, g);
    struct moves_plan p;
    moves_plan(&a->tally, g->def, g->count, &p);
    log_hold(s, a, &p);
    /* Room is of no use while no instance may stop. */
    struct handover_turn turn = turn_of_leaving(s, a);
    if (p.asks_for_room && !handover_allows(&turn, turn.first)) {
        p.asks_for_room = false;
        p.want = 0;
    }
    queue_want(s, a, g->def, p.want);
    a->launch.only_checks_room = p.asks_for_room;
}

void moves_found_room(struct scheduler *s, struct sched_app *a)
{
    a->moving.has_room = true;
    queue_taken(s, a);
    app_mark_dirty(s, a);
}
