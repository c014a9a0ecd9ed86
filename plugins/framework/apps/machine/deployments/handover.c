/* See handover.h. */
#include "machine/deployments/handover.h"

#include <string.h>

#include "base/check.h"
#include "interfaces/role_check.h"
#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

/* Tasks stop in this order. An unhealthy holder comes early, because the healthy
 * instances would wait for it for ever. */
enum stop_rank {
    RANK_NO_MEMBER, /* it does not run, or its version cannot have the role */
    RANK_UNREADY,
    RANK_UNREADY_HOLDER,
    RANK_STANDBY,
    RANK_UNKNOWN,
    RANK_HOLDER
};

enum obstacle_kind {
    OBSTACLE_NONE,
    OBSTACLE_ENDING,
    OBSTACLE_UNREADY,
    OBSTACLE_MISSING,
    OBSTACLE_NO_HOLDER,
    OBSTACLE_EARLIER
};
struct stop_obstacle {
    enum obstacle_kind kind;
    const char *host; /* of the other instance, if there is one */
};

/* ---- one task ---- */

static bool gets_results(const struct scheduler *s)
{
    return s->cfg.role_checks != NULL && s->cfg.role_checks->calls != NULL;
}

enum mu_role_check handover_role(const struct scheduler *s, const struct sched_task *t)
{
    const struct plug_roles *r = s->cfg.role_checks;
    if (!plug_has_role_check(t->app->def)) {
        return MU_ROLE_CHECK_NONE;
    }
    return gets_results(s) ? r->calls->result(r->instance, t->app->def, t->id)
                           : MU_ROLE_CHECK_UNKNOWN;
}

static bool is_staying(const struct sched_task *t)
{
    return t->is_counted && t->counted_class != CLASS_KILLING &&
           t->counted_class != CLASS_INACTIVE;
}

static bool is_out_of_reach(const struct sched_task *t)
{
    return t->state == MU_TASK_UNREACHABLE || t->absence == ABSENCE_REPLACED ||
           t->absence == ABSENCE_PASSED_OVER;
}

/* An excuse (health/excuses.h) lets a deployment end, but makes no successor. */
static bool can_take_over(const struct sched_task *t)
{
    return t->counted_class == CLASS_UP &&
           (!t->verdict.is_checked || t->verdict.health == HEALTH_GOOD);
}

/* A single server that a release turns into a cluster must stop before the new instances
 * can become ready. */
static bool is_from_before_roles(const struct sched_task *t, enum mu_role_check role)
{
    const struct mu_app *def = t->app->def;
    struct plug_role_check check;
    if (!t->is_old || plug_has_role_check(t->def) ||
        !plug_role_check_of(def, plug_role_port(def), &check) || check.port < 0) {
        return false;
    }
    return plug_port_in_version(def, (size_t)check.port, t->def) < 0 ||
           (role == MU_ROLE_CHECK_FAILS && t->def->instances == 1 &&
            t->app->no_holder_since_ms != 0);
}

static enum stop_rank stop_rank_of(const struct scheduler *s, const struct sched_task *t)
{
    enum mu_role_check role = handover_role(s, t);
    if (role == MU_ROLE_CHECK_PASSES) {
        return can_take_over(t) ? RANK_HOLDER : RANK_UNREADY_HOLDER;
    }
    if (t->counted_class == CLASS_STARTING || is_out_of_reach(t) ||
        is_from_before_roles(t, role)) {
        return RANK_NO_MEMBER;
    }
    if (!can_take_over(t)) {
        return RANK_UNREADY;
    }
    return role == MU_ROLE_CHECK_FAILS ? RANK_STANDBY : RANK_UNKNOWN;
}

/* ---- the wait for a holder ---- */

/* Return how long the app may be without a holder before work goes on. 0: it has one. */
static uint64_t holder_patience_ms(const struct scheduler *s, const struct sched_app *a)
{
    uint64_t patience_ms = HANDOVER_VACANT_MS;
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        enum mu_role_check role =
            is_staying(t) ? handover_role(s, t) : MU_ROLE_CHECK_NONE;
        if (role == MU_ROLE_CHECK_PASSES) {
            return 0;
        }
        if (role == MU_ROLE_CHECK_UNKNOWN && stop_rank_of(s, t) != RANK_NO_MEMBER) {
            patience_ms = HANDOVER_UNKNOWN_MS;
        }
    }
    return patience_ms;
}

void handover_settle(struct scheduler *s, struct sched_app *a)
{
    bool has_choice =
        plug_has_role_check(a->def) && gets_results(s) && a->tasks.count > 0;
    uint64_t patience_ms = has_choice ? holder_patience_ms(s, a) : 0;
    /* After a failover, the time counts from the return of the last agent. */
    if (patience_ms == 0 || tally_both(&a->tally, CLASS_UNSURE) > 0) {
        a->no_holder_since_ms = 0;
        return;
    }
    if (a->no_holder_since_ms == 0) {
        a->no_holder_since_ms = s->now.mono_ms;
    }
    uint64_t end_ms = later_ms(a->no_holder_since_ms, patience_ms);
    const struct mu_heap_node *next = &a->walk_timer.node;
    if (end_ms > s->now.mono_ms && (!mu_heap_has(next) || next->key > end_ms)) {
        timer_set(s, &a->walk_timer, end_ms);
    }
}

bool handover_awaits_holder(const struct scheduler *s, const struct sched_app *a)
{
    return a->no_holder_since_ms != 0 && tally_alive(&a->tally) > 1 &&
           s->now.mono_ms < later_ms(a->no_holder_since_ms, holder_patience_ms(s, a));
}

/* ---- turns ---- */

/* Unhealthy instances do not wait for each other's health, so that a release can repair
 * them. */
static bool
must_await(const struct scheduler *s, enum stop_rank rank, const struct sched_task *other)
{
    if (other->counted_class == CLASS_UNSURE || other->counted_class == CLASS_STARTING) {
        return true;
    }
    if (rank == RANK_UNREADY || can_take_over(other)) {
        return false;
    }
    return rank != RANK_UNREADY_HOLDER || stop_rank_of(s, other) != rank;
}

/* Count the instances that have stopped for the drain of the host of t. Their volumes are
 * there, so they return only after t has stopped too. */
static uint32_t count_drained_beside(const struct scheduler *s,
                                     const struct sched_task *t)
{
    uint32_t count = 0;
    for (const struct sched_home *h = homes_first(s, t->app->id);
         h != NULL && t->is_leaving; h = homes_next(s, h)) {
        count += h->is_wanted && (h->task == NULL || h->task->phase == TASK_ENDED) &&
                 strcmp(h->agent_id.s, t->agent->id.s) == 0;
    }
    return count;
}

static struct stop_obstacle find_obstacle(const struct scheduler *s,
                                          const struct sched_task *t)
{
    const struct sched_app *a = t->app;
    enum stop_rank rank = stop_rank_of(s, t);
    if (rank == RANK_NO_MEMBER) {
        return (struct stop_obstacle){OBSTACLE_NONE, NULL};
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *other = e->value;
        if (other->is_counted && other->counted_class == CLASS_KILLING &&
            !is_out_of_reach(other)) {
            return (struct stop_obstacle){OBSTACLE_ENDING, other->host->name};
        }
        if (is_staying(other) && must_await(s, rank, other)) {
            return (struct stop_obstacle){OBSTACLE_UNREADY, other->host->name};
        }
    }
    struct goal g;
    goal_of(a, &g);
    if (tally_alive(&a->tally) + count_drained_beside(s, t) < g.count) {
        return (struct stop_obstacle){OBSTACLE_MISSING, NULL};
    }
    return (struct stop_obstacle){
        handover_awaits_holder(s, a) ? OBSTACLE_NO_HOLDER : OBSTACLE_NONE, NULL};
}

struct handover_turn handover_begin(const struct scheduler *s, const struct sched_app *a)
{
    /* An app that stops as a whole has no successor to wait for. */
    bool is_ordered = plug_has_role_check(a->def) &&
                      (a->def->instances > 0 || slots_are_wanted(a->def));
    return (struct handover_turn){.s = s, .is_ordered = is_ordered};
}

void handover_name(struct handover_turn *turn, const struct sched_task *t)
{
    MU_ASSERT(!turn->is_judged);
    if (turn->is_ordered && is_staying(t) &&
        (turn->first == NULL ||
         stop_rank_of(turn->s, t) < stop_rank_of(turn->s, turn->first))) {
        turn->first = t;
    }
}

bool handover_allows(struct handover_turn *turn, const struct sched_task *t)
{
    if (!turn->is_ordered) {
        return true;
    }
    if (!turn->is_judged) {
        turn->is_judged = true;
        turn->is_open = turn->first != NULL &&
                        find_obstacle(turn->s, turn->first).kind == OBSTACLE_NONE;
    }
    return turn->is_open &&
           stop_rank_of(turn->s, t) == stop_rank_of(turn->s, turn->first);
}

void handover_end(struct handover_turn *turn)
{
    turn->is_judged = true;
    turn->is_open = false;
}

bool handover_may_stop(const struct scheduler *s, const struct sched_task *t)
{
    return !handover_begin(s, t->app).is_ordered ||
           find_obstacle(s, t).kind == OBSTACLE_NONE;
}

/* ---- explanations ---- */

static void put_obstacle(struct stop_obstacle o, struct mu_buf *out)
{
    switch (o.kind) {
    case OBSTACLE_ENDING:
        (void)mu_buf_printf(out, "the instance on %s to stop", o.host);
        break;
    case OBSTACLE_UNREADY:
        (void)mu_buf_printf(out, "the instance on %s to be ready", o.host);
        break;
    case OBSTACLE_MISSING:
        (void)mu_buf_puts(out, "a missing instance to be ready");
        break;
    case OBSTACLE_EARLIER:
        (void)mu_buf_printf(out, "the instance on %s to go first", o.host);
        break;
    case OBSTACLE_NO_HOLDER:
        (void)mu_buf_puts(out, "the hosts to find the primary");
        return;
    case OBSTACLE_NONE:
        return;
    }
    (void)mu_buf_puts(
        out, " (instances with a roleCheck stop one at a time, the primary last)");
}

bool handover_put_task(const struct scheduler *s,
                       const struct sched_task *t,
                       struct mu_buf *out)
{
    bool is_due = t->is_leaving || (t->home != NULL && t->home->pause.token != NULL);
    if (!is_due || !is_staying(t) || !handover_begin(s, t->app).is_ordered) {
        return false;
    }
    struct stop_obstacle o = find_obstacle(s, t);
    mu_omap_foreach (e, &t->app->tasks) {
        const struct sched_task *other = e->value;
        if (o.kind == OBSTACLE_NONE && other->is_leaving && other->agent != t->agent &&
            is_staying(other) && stop_rank_of(s, other) < stop_rank_of(s, t)) {
            o = (struct stop_obstacle){OBSTACLE_EARLIER, other->host->name};
        }
    }
    put_obstacle(o, out);
    return o.kind != OBSTACLE_NONE;
}

void handover_put_app(const struct scheduler *s,
                      const struct sched_app *a,
                      struct mu_buf *out)
{
    struct handover_turn turn = handover_begin(s, a);
    if (!turn.is_ordered) {
        return;
    }
    struct goal g;
    goal_of(a, &g);
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (g.mode == GOAL_RESTART ? t->counted_old : tally_alive(&a->tally) > g.count) {
            handover_name(&turn, t);
        }
    }
    if (turn.first != NULL && !handover_allows(&turn, turn.first)) {
        (void)mu_buf_puts(out, ", and the next stop waits for ");
        put_obstacle(find_obstacle(s, turn.first), out);
    }
}
