/* See rebalance.h. */
#include "machine/moves/rebalance.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/deployments/handover.h"
#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/moves/balance.h"
#include "machine/states.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tasks.h"

#define MOVES_AT_ONCE 8u
#define ROOM_WAIT_MS 60000u   /* until the successor is launched */
#define START_WAIT_MS 600000u /* until it is up; this includes the pull of its image */
/* A host that has just returned may leave again, and others may follow it. */
#define RETURN_WAIT_MS 60000u
#define STEADY_WAIT_MS 10000u /* between two looks at an app that is not steady */

bool rebalance_is_steady(const struct sched_app *a)
{
    return a != NULL && a->def != NULL && a->deployment == NULL && a->launch.want == 0 &&
           a->tally.n[0][CLASS_UP] == a->def->instances &&
           tally_all_present(&a->tally) == a->def->instances;
}

/* ---- the plan ---- */

struct gathered {
    const struct scheduler *s;
    struct balance *b;
    struct mu_map by_id; /* agent id -> struct balance_host */
    MU_VEC(struct balance_instance) instances;
};

/* Only the master knows what the tasks of other frameworks use. */
static void gather_host(void *arg, const void *row)
{
    struct gathered *g = arg;
    const struct mu_agent_row *agent = row;
    const struct known_host *known = mu_omap_get(&g->s->hosts.all, agent->id);
    if (known == NULL) {
        return;
    }
    struct balance_host *h = &g->b->hosts[g->b->host_count++];
    h->all = &known->all;
    mu_resources_copy(&h->free, agent->total_detailed);
    h->is_open = mu_resources_subtract(&h->free, agent->used_detailed, NULL) == 0 &&
                 leaving_takes_tasks(g->s, known) && !known->all.unavailable.is_set;
    mu_map_put(&g->by_id, agent->id, h);
}

static void gather_app(struct gathered *g, const struct sched_app *a)
{
    size_t first = g->instances.count;
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        const struct balance_host *h = mu_map_get(&g->by_id, t->agent->id.s);
        if (!t->is_counted || t->counted_class != CLASS_UP) {
            continue;
        }
        if (h == NULL) {
            g->instances.count = first;
            return;
        }
        struct balance_instance one = {a->def, t->id, (size_t)(h - g->b->hosts), 0};
        /* Spreading moves the first instance, which should not be the holder of a role.
         */
        if (g->b->only_spreads && handover_role(g->s, t) != MU_ROLE_CHECK_PASSES) {
            MU_VEC_INSERT(&g->instances, first, one);
        } else {
            MU_VEC_PUSH(&g->instances, one);
        }
    }
}

static uint32_t percent_of(double load)
{
    return (uint32_t)(load * 100 + 0.5);
}

static struct mu_move_row
row_of_move(struct scheduler *s, const struct balance *b, size_t index)
{
    const struct balance_instance *one = &b->instances[b->moves[index]];
    const struct balance_host *from = &b->hosts[one->from], *to = &b->hosts[one->to];
    return (struct mu_move_row){
        .app_id = mu_arena_strdup(&s->arena, one->def->id),
        .task_id = mu_arena_strdup(&s->arena, one->id),
        .from_host = mu_arena_strdup(&s->arena, from->all->hostname),
        .to_host = mu_arena_strdup(&s->arena, to->all->hostname),
        .from_before = percent_of(from->before),
        .from_after = percent_of(from->after),
        .to_before = percent_of(to->before),
        .to_after = percent_of(to->after),
    };
}

static void drop_plan(struct rebalance *r)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct mu_move_row *row = &r->moves[i].row;
        const char *const texts[] = {row->app_id, row->task_id, row->from_host,
                                     row->to_host, row->why};
        for (size_t k = 0; k < MU_COUNT_OF(texts); k++) {
            free((void *)(uintptr_t)texts[k]);
        }
    }
    free(r->moves);
    r->moves = NULL;
    r->count = r->open = 0;
}

static void
keep_plan(struct scheduler *s, const struct balance *b, const struct mu_move_row *rows)
{
    struct rebalance *r = &s->rebalance;
    drop_plan(r);
    r->moves = mu_xcalloc(b->move_count, sizeof(*r->moves));
    r->count = r->open = b->move_count;
    for (size_t i = 0; i < r->count; i++) {
        struct planned_move *m = &r->moves[i];
        m->row = rows[i];
        m->row.app_id = mu_xstrdup(rows[i].app_id);
        m->row.task_id = mu_xstrdup(rows[i].task_id);
        m->row.from_host = mu_xstrdup(rows[i].from_host);
        m->row.to_host = mu_xstrdup(rows[i].to_host);
        m->to = b->hosts[b->instances[b->moves[i]].to].all->agent_id;
    }
    emit_log(s, MU_INFO, "rebalancing: moves=%zu", r->count);
}

static int check_start(const struct scheduler *s, struct mu_error *err)
{
    if (s->cfg.has_remote_master || s->cfg.query_master == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "This app scheduler runs apart from the master, so it does not "
                       "know the load of the hosts.");
    }
    if (s->link != LINK_SUBSCRIBED) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "The app scheduler is not connected yet. Try again.");
    }
    return s->rebalance.open == 0
               ? 0
               : mu_fail(err, MU_E_CONFLICT,
                         "An earlier rebalancing has made only %zu of its %zu moves. Try "
                         "again when it is over.",
                         s->rebalance.count - s->rebalance.open, s->rebalance.count);
}

/* As rebalance_begin(). With only_spreads, for the steady apps that await their spread.
 */
static int make_plan(struct scheduler *s,
                     bool only_spreads,
                     bool is_dry_run,
                     const struct mu_move_row **out,
                     size_t *out_count)
{
    mu_auto_free struct balance *b = MU_NEW(struct balance);
    struct gathered g = {.s = s, .b = b};
    b->role = s->cfg.role;
    b->network = s->cfg.network;
    b->query_master = s->cfg.query_master;
    b->query_arg = s->cfg.explain_arg;
    b->only_spreads = only_spreads;
    b->hosts = mu_xcalloc(s->hosts.all.count + 1, sizeof(*b->hosts));
    int rc = s->cfg.query_master(s->cfg.explain_arg, MU_Q_AGENTS, NULL, gather_host, &g);
    size_t spread_count = 0;
    mu_omap_foreach (e, &s->with_tasks) {
        struct sched_app *a = e->value;
        if (!rebalance_is_steady(a)) {
            continue;
        }
        if (!only_spreads && balance_may_move(a->def)) {
            gather_app(&g, a);
        } else if (only_spreads && a->moving.awaits_spread &&
                   spread_count++ < BALANCE_MOVES_MAX) {
            a->moving.awaits_spread = false;
            gather_app(&g, a);
        }
    }
    b->instances = g.instances.v;
    b->instance_count = g.instances.count;
    balance_plan(b);
    struct mu_move_row *rows =
        mu_arena_calloc(&s->arena, b->move_count + 1, sizeof(*rows));
    for (size_t i = 0; i < b->move_count; i++) {
        rows[i] = row_of_move(s, b, i);
    }
    if (!is_dry_run && b->move_count > 0) {
        keep_plan(s, b, rows);
    }
    *out = rows;
    *out_count = b->move_count;
    for (size_t i = 0; i < b->host_count; i++) {
        mu_resources_release(&b->hosts[i].free);
    }
    free(b->hosts);
    MU_VEC_RELEASE(&g.instances);
    mu_map_release(&g.by_id);
    return rc < 0 ? rc : b->is_partial;
}

int rebalance_begin(struct scheduler *s,
                    bool is_dry_run,
                    const struct mu_move_row **out,
                    size_t *out_count,
                    struct mu_error *err)
{
    int rc = check_start(s, err);
    if (rc < 0) {
        return rc;
    }
    rc = make_plan(s, false, is_dry_run, out, out_count);
    return rc < 0 ? mu_fail(err, rc, "The master does not list its agents. Try again.")
                  : rc;
}

/* ---- returned hosts ---- */

void rebalance_on_return(struct scheduler *s, uint64_t absent_ms)
{
    struct rebalance *r = &s->rebalance;
    if (s->cfg.query_master == NULL) {
        return;
    }
    if (r->absent_ms == 0) {
        r->absent_ms = absent_ms;
        r->spread_ms = later_ms(s->now.mono_ms, RETURN_WAIT_MS);
    }
    r->absent_ms = sooner_ms(r->absent_ms, absent_ms);
}

static void spread_apps(struct scheduler *s)
{
    struct rebalance *r = &s->rebalance;
    bool is_awaited = false, is_ready = false;
    mu_omap_foreach (e, &s->with_tasks) {
        struct sched_app *a = e->value;
        struct moving *m = &a->moving;
        bool has_missed_host = r->absent_ms != 0 && m->launched_ms >= r->absent_ms;
        m->awaits_spread = (m->awaits_spread || has_missed_host) && a->def != NULL &&
                           balance_may_spread(a->def);
        is_awaited |= m->awaits_spread;
        is_ready |= m->awaits_spread && rebalance_is_steady(a);
    }
    r->absent_ms = 0;
    r->spread_ms = is_awaited ? later_ms(s->now.mono_ms, STEADY_WAIT_MS) : 0;
    if (is_ready && check_start(s, NULL) == 0) {
        const struct mu_move_row *rows;
        size_t count;
        (void)make_plan(s, true, false, &rows, &count); /* else the status gives advice */
    }
}

/* ---- the moves ---- */

/* Return the task, unless it has ended. */
static struct sched_task *live_task(const struct scheduler *s, const char *id)
{
    struct sched_task *t = task_get(s, id);
    return t != NULL && t->is_counted ? t : NULL;
}

static void set_leaving(struct scheduler *s, struct sched_task *t, bool is_leaving)
{
    if (t != NULL && t->is_leaving != is_leaving) {
        t->is_leaving = is_leaving;
        task_touch(s, t);
    }
}

/* `why` is NULL if the move is done. Takes ownership of it. */
static void end_move(struct scheduler *s, struct planned_move *m, char *why)
{
    struct sched_app *a = app_get(s, m->row.app_id);
    struct sched_task *old = live_task(s, m->row.task_id);
    struct sched_task *next = live_task(s, m->successor.s);
    if (m->row.state == MU_MOVE_RUNNING && old != NULL) {
        set_leaving(s, old, leaving_is_due(s, &old->agent->id));
    }
    /* The usual choice of a surplus instance may hit the old one. */
    if (why != NULL && next != NULL && old != NULL && old->kill == KILL_NONE &&
        !old->is_leaving && a->def != NULL &&
        tally_alive(&a->tally) > a->def->instances) {
        task_kill(s, next, false);
    }
    if (a != NULL && a->launch.move == m) {
        a->launch.move = NULL;
        s->demand.new_work = true; /* other hosts may get the instance now */
    }
    m->row.state = why == NULL ? MU_MOVE_DONE : MU_MOVE_GIVEN_UP;
    m->row.why = why;
    s->rebalance.open--;
    emit_log(s, why == NULL ? MU_INFO : MU_WARN,
             why == NULL ? "moved an instance: task=%s to=%s%s"
                         : "gave up the move of an instance: task=%s to=%s reason=%s",
             m->row.task_id, m->row.to_host, why != NULL ? why : "");
}

static uint64_t deadline_of(const struct planned_move *m)
{
    return later_ms(m->began_ms,
                    MU_ID_EMPTY(m->successor) ? ROOM_WAIT_MS : START_WAIT_MS);
}

/* Return why the move can neither begin nor go on, or NULL. The caller frees the text. */
static char *find_hindrance(const struct scheduler *s, const struct planned_move *m)
{
    const struct sched_app *a = app_get(s, m->row.app_id);
    const struct known_host *to = mu_omap_get(&s->hosts.all, m->to.s);
    if (a == NULL || a->def == NULL || a->deployment != NULL ||
        !balance_may_move(a->def)) {
        return mu_xstrdup("a deployment has changed the app");
    }
    if (MU_ID_EMPTY(m->successor) && (to == NULL || !leaving_takes_tasks(s, to))) {
        return mu_xasprintf("%s takes no tasks any more", m->row.to_host);
    }
    return NULL;
}

static char *explain_end(const struct sched_app *a, const struct planned_move *m)
{
    bool is_known = a->failure != NULL &&
                    strcmp(a->failure->task_id, m->successor.s) == 0 &&
                    a->failure->message != NULL;
    return mu_xasprintf("its replacement on %s has exited%s%.300s", m->row.to_host,
                        is_known ? ": " : "", is_known ? a->failure->message : "");
}

static char *explain_delay(const struct sched_app *a, const struct planned_move *m)
{
    if (!MU_ID_EMPTY(m->successor)) {
        return mu_xasprintf("its replacement on %s was not up after %u minutes",
                            m->row.to_host, START_WAIT_MS / 60000);
    }
    const char *refusal = needs_refusal(&a->launch);
    return mu_xasprintf("%s has offered no capacity for %u s%s%s", m->row.to_host,
                        ROOM_WAIT_MS / 1000, refusal[0] != '\0' ? ": " : "", refusal);
}

static void watch_move(struct scheduler *s, struct planned_move *m)
{
    const struct sched_app *a = app_get(s, m->row.app_id);
    struct sched_task *old = live_task(s, m->row.task_id);
    const struct sched_task *next = live_task(s, m->successor.s);
    bool is_late = deadline_of(m) <= s->now.mono_ms;
    bool is_up = next != NULL && next->counted_class == CLASS_UP;
    char *why = NULL;
    if (is_up && (old == NULL || (is_late && old->kill != KILL_NONE))) {
        end_move(s, m, NULL);
    } else if ((why = find_hindrance(s, m)) != NULL) {
        end_move(s, m, why);
    } else if (!MU_ID_EMPTY(m->successor) && (next == NULL || next->kill != KILL_NONE)) {
        end_move(s, m, explain_end(a, m));
    } else if (is_late) {
        end_move(s, m,
                 is_up ? mu_xstrdup("too few other instances of the app were up")
                       : explain_delay(a, m));
    } else {
        set_leaving(s, old, true); /* the end of a drain takes the mark away */
    }
}

static void begin_move(struct scheduler *s, struct planned_move *m)
{
    struct sched_app *a = app_get(s, m->row.app_id);
    struct sched_task *old = live_task(s, m->row.task_id);
    char *why = find_hindrance(s, m);
    if (why == NULL && (old == NULL || !rebalance_is_steady(a))) {
        why = mu_xstrdup(old == NULL ? "the instance has ended"
                                     : "not all instances of the app are up");
    }
    if (why != NULL) {
        end_move(s, m, why);
        return;
    }
    m->row.state = MU_MOVE_RUNNING;
    m->began_ms = s->now.mono_ms;
    a->launch.move = m;
    set_leaving(s, old, true);
}

static bool moves_holder(const struct scheduler *s, const struct planned_move *m)
{
    const struct sched_task *t = live_task(s, m->row.task_id);
    return t != NULL && handover_role(s, t) == MU_ROLE_CHECK_PASSES;
}

/* The holder of a role moves after the other instances of its app. */
static bool must_move_later(const struct scheduler *s, const struct planned_move *m)
{
    size_t count = moves_holder(s, m) ? s->rebalance.count : 0;
    for (size_t i = 0; i < count; i++) {
        const struct planned_move *other = &s->rebalance.moves[i];
        if (other->row.state == MU_MOVE_PLANNED &&
            strcmp(other->row.app_id, m->row.app_id) == 0 &&
            live_task(s, other->row.task_id) != NULL && !moves_holder(s, other)) {
            return true;
        }
    }
    return false;
}

void rebalance_settle(struct scheduler *s)
{
    struct rebalance *r = &s->rebalance;
    if (r->spread_ms != 0 && r->spread_ms <= s->now.mono_ms) {
        spread_apps(s);
    }
    uint64_t next_ms = r->spread_ms != 0 ? r->spread_ms : MU_NEVER_MS;
    size_t running = 0;
    for (size_t i = 0; i < r->count && r->open > 0; i++) {
        if (r->moves[i].row.state == MU_MOVE_RUNNING) {
            watch_move(s, &r->moves[i]);
            running += r->moves[i].row.state == MU_MOVE_RUNNING;
        }
    }
    for (size_t i = 0; i < r->count && r->open > 0; i++) {
        struct planned_move *m = &r->moves[i];
        if (m->row.state == MU_MOVE_PLANNED && running < MOVES_AT_ONCE) {
            const struct sched_app *a = app_get(s, m->row.app_id);
            if (a == NULL || (a->launch.move == NULL && !must_move_later(s, m))) {
                begin_move(s, m);
                running += m->row.state == MU_MOVE_RUNNING;
            }
        }
        if (m->row.state == MU_MOVE_RUNNING && deadline_of(m) < next_ms) {
            next_ms = deadline_of(m);
        }
    }
    timer_set(s, &r->timer, next_ms);
}

void rebalance_clear(struct scheduler *s)
{
    struct rebalance *r = &s->rebalance;
    drop_plan(r);
    r->spread_ms = r->absent_ms = 0;
    timer_set(s, &r->timer, MU_NEVER_MS);
}
