/* See ahead.h. The structs here hold ids and no pointers, so tasks and apps may end at
 * any time. A preparation ends when no restart has asked for it between two of its
 * timers. */
#include "machine/deployments/ahead.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_failover.h"
#include "apps/compose/wording.h"
#include "apps/prepared_view.h"
#include "base/alloc.h"
#include "containers/images/pins.h"
#include "containers/partners.h"
#include "domain/app/app.h"
#include "launch/constraints.h"
#include "launch/matcher.h"
#include "launch/network.h"
#include "machine/apps/apps.h"
#include "machine/apps/digests.h"
#include "machine/deployments/goals.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/hosts/room.h"
#include "machine/hosts/slots.h"
#include "machine/launch/bad_host.h"
#include "machine/machine.h"
#include "machine/releases/faults.h"
#include "machine/tasks/ahead_info.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

/* PREPARE is repeated after this time, and less often if there are many preparations. */
#define REPEAT_MS 1000u
#define REPEAT_MANY_MS 5000u
#define MANY 100u
/* The agent keeps a preparation for this long after a PREPARE. That covers a failover. */
#define KEEP_MS 60000u
/* When the old task is killed: for this long after the end of its grace period. */
#define KEEP_FOR_LAUNCH_MS 300000u
#define RETRY_MAX_MS 60000u

enum preparation_state {
    PREPARATION_PAUSED, /* until send_ms: at the start, or after a failure */
    PREPARATION_ASKED,
    PREPARATION_DONE,
    PREPARATION_SKIPPED /* the agent lacks MU_CAN_PREPARE */
};

struct preparation {
    struct mu_task_id id, old_id;
    struct mu_agent_id agent_id, old_agent_id;
    char *app_id, *host;
    enum preparation_state state;
    bool is_wanted; /* ahead_may_stop() has asked for it since the last timer */
    uint64_t send_ms;
    uint64_t retry_ms; /* the pause after the last failure */
    char *doing;       /* the agent's last report; NULL: none in this attempt */
    char *failure;     /* of the last attempt; NULL: none */
    struct sched_timer timer;
};

/* The agents that are prepared for instances of one app which have no place yet. */
struct prepared_places {
    char *app_id;
    struct mu_omap agents; /* id -> uint32_t: the number of instances */
    uint32_t count;        /* their sum */
    bool is_holding;       /* an offer was refused, and the timer ends the wait */
    struct sched_timer timer;
};

/* ---- the choice of the agent ---- */

static bool has_home_on(const struct scheduler *s,
                        const struct mu_app *def,
                        const struct known_host *host)
{
    bool has = false;
    for (const struct sched_home *h = homes_first(s, def->id); h != NULL;
         h = homes_next(s, h)) {
        has = has || strcmp(h->agent_id.s, host->all.agent_id.s) == 0;
    }
    return has;
}

static bool can_run_on(const struct scheduler *s,
                       const struct known_host *h,
                       const struct mu_app *def)
{
    const struct constraint_place place = {h->all.hostname, &h->all.attributes};
    for (size_t i = 0; i < def->constraint_count; i++) {
        if (!constraint_allows(&def->constraints[i], def->instances, &place, NULL, 0)) {
            return false;
        }
    }
    MU_AUTO_BUF(unused, 0);
    return (has_home_on(s, def, h) ? slots_could_run(s, h, def)
                                   : slots_can_run(s, h, def)) &&
           !launch_network_bars(s->cfg.network, def, h->all.agent_id.s, &unused);
}

bool ahead_can_use(const struct scheduler *s,
                   const struct known_host *h,
                   const struct mu_app *def)
{
    return h != NULL && (h->state & MU_HOST_IS_CONNECTED) != 0 &&
           leaving_takes_tasks(s, h) && can_run_on(s, h, def);
}

/* The table of hosts does not say how much room they have, so use them in turn. */
static const struct known_host *find_other_host(struct scheduler *s,
                                                const struct mu_app *def)
{
    if (s->ahead.homeless == def && s->ahead.homeless_ms == s->now.mono_ms) {
        return NULL;
    }
    const struct mu_omap_entry *e = mu_omap_upper_bound(&s->hosts.all, s->ahead.chosen.s);
    for (size_t left = s->hosts.all.count; left > 0; left--, e = e->next) {
        e = e != NULL ? e : s->hosts.all.first;
        const struct known_host *h = e->value;
        if (ahead_can_use(s, h, def)) {
            s->ahead.chosen = h->all.agent_id;
            return h;
        }
    }
    s->ahead.homeless = def;
    s->ahead.homeless_ms = s->now.mono_ms;
    return NULL;
}

/* An instance with volumes or a partner, or of everyHost, has no choice of its host. */
static bool is_bound(const struct mu_app *def)
{
    return def->disk_count > 0 || def->borrows.count > 0 || def->every_host ||
           plug_partner_name(&def->parameters) != NULL;
}

static bool must_move(const struct scheduler *s,
                      const struct sched_task *old,
                      const struct mu_app *def)
{
    const struct known_host *own = mu_omap_get(&s->hosts.all, old->agent->id.s);
    return !is_bound(def) &&
           (old->is_leaving || (own != NULL && !can_run_on(s, own, def)));
}

/* The app's instances on this agent when all planned successors have started. */
static int64_t count_planned(const struct scheduler *s,
                             const struct sched_app *a,
                             const struct mu_agent_id *id)
{
    const struct agent_share share = agents_share(s, id, a);
    const struct prepared_places *places = mu_omap_get(&s->ahead.places, a->id);
    const uint32_t *coming = places != NULL ? mu_omap_get(&places->agents, id->s) : NULL;
    int64_t count = (int64_t)share.n[0] + share.n[1] + (coming != NULL ? *coming : 0);
    mu_omap_foreach (e, &s->ahead.preparations) {
        const struct preparation *p = e->value;
        if (strcmp(p->app_id, a->id) == 0) {
            count += strcmp(p->agent_id.s, id->s) == 0;
            count -= strcmp(p->old_agent_id.s, id->s) == 0;
        }
    }
    return count;
}

/* Return a host where the successor has fewer others beside it, or NULL. With
 * is_moving, any suitable host is better than the old one. */
static const struct known_host *find_emptier_host(const struct scheduler *s,
                                                  const struct sched_task *old,
                                                  const struct mu_app *def,
                                                  bool is_moving)
{
    /* A wrong guess would cost a download while the instance is down. */
    if (is_bound(def) || plug_has_mount(def, plug_mount_needs_its_host) ||
        room_depends_on_others(def) || s->ahead.preparations.count > MANY) {
        return NULL;
    }
    const struct known_host *best = NULL;
    int64_t fewest =
        is_moving ? INT64_MAX : count_planned(s, old->app, &old->agent->id) - 1;
    const struct mu_omap_entry *e = mu_omap_upper_bound(&s->hosts.all, old->agent->id.s);
    for (size_t i = 0; i < s->hosts.all.count && i < ROOM_HOSTS_MAX && fewest > 0;
         i++, e = e->next) {
        e = e != NULL ? e : s->hosts.all.first;
        const struct known_host *h = e->value;
        int64_t count = count_planned(s, old->app, &h->all.agent_id);
        if (count < fewest && !bad_host_is_avoided(s, old->app, &h->all.agent_id) &&
            room_is_on(s, h, def, NULL, 0)) {
            best = h;
            fewest = count;
        }
    }
    return best;
}

/* Return the host that should fetch the successor of `old`. NULL: the host of `old`. */
static const struct known_host *choose_fetcher(struct scheduler *s,
                                               const struct sched_task *old,
                                               const struct mu_app *def)
{
    bool is_moving = must_move(s, old, def);
    const struct known_host *other = find_emptier_host(s, old, def, is_moving);
    if (other == NULL && is_moving) {
        other = find_other_host(s, def);
    }
    const struct mu_agent_id *chosen =
        other != NULL ? &other->all.agent_id : &old->agent->id;
    if (is_bound(def) || !bad_host_is_avoided(s, old->app, chosen)) {
        return other;
    }
    const struct known_host *better = find_emptier_host(s, old, def, true);
    if (better == NULL) {
        better = bad_host_find_other(s, old->app, chosen);
    }
    return better != NULL ? better : other;
}

/* ---- the places of the successors ---- */

static void places_free(struct scheduler *s, struct prepared_places *p)
{
    timer_set(s, &p->timer, MU_NEVER_MS);
    mu_omap_foreach (e, &p->agents) {
        free(e->value);
    }
    mu_omap_release(&p->agents);
    (void)mu_omap_remove(&s->ahead.places, p->app_id);
    free(p->app_id);
    /* The master holds back the offers that were refused. */
    s->demand.new_work = s->demand.new_work || p->is_holding;
    free(p);
}

static void
places_add(struct scheduler *s, const struct preparation *done, uint64_t for_ms)
{
    struct prepared_places *p = mu_omap_get(&s->ahead.places, done->app_id);
    if (p == NULL) {
        p = MU_NEW(struct prepared_places);
        p->app_id = mu_xstrdup(done->app_id);
        p->timer.kind = TIMER_PLACES;
        mu_omap_put(&s->ahead.places, p->app_id, p);
    }
    uint32_t *count = mu_omap_get(&p->agents, done->agent_id.s);
    if (count == NULL) {
        count = MU_NEW(uint32_t);
        mu_omap_put(&p->agents, done->agent_id.s, count);
    }
    ++*count;
    p->count++;
    if (!p->is_holding) {
        timer_set(s, &p->timer, later_ms(s->now.mono_ms, for_ms));
    }
}

bool ahead_refuses(struct scheduler *s,
                   const struct sched_app *a,
                   const struct mu_agent_id *agent)
{
    struct prepared_places *p = mu_omap_get(&s->ahead.places, a->id);
    /* A place is of no use until its old task has ended. */
    if (p == NULL || a->deployment == NULL || mu_omap_get(&p->agents, agent->s) != NULL ||
        a->launch.want + a->tally.n[1][CLASS_KILLING] > p->count) {
        return false;
    }
    /* The new version may not fit on the prepared agent, so the wait is short. */
    if (!p->is_holding) {
        p->is_holding = true;
        timer_set(s, &p->timer, later_ms(s->now.mono_ms, AHEAD_HOLD_MS));
    }
    return true;
}

bool ahead_is_prepared(const struct scheduler *s,
                       const struct sched_app *a,
                       const struct mu_agent_id *agent)
{
    const struct prepared_places *p = mu_omap_get(&s->ahead.places, a->id);
    return p != NULL && a->deployment != NULL &&
           mu_omap_get(&p->agents, agent->s) != NULL;
}

void ahead_on_placed(struct scheduler *s, const struct sched_task *t)
{
    struct prepared_places *p = mu_omap_get(&s->ahead.places, t->app->id);
    uint32_t *count = p != NULL ? mu_omap_get(&p->agents, t->agent->id.s) : NULL;
    if (count == NULL) {
        return;
    }
    if (--*count == 0) {
        free(mu_omap_remove(&p->agents, t->agent->id.s));
    }
    if (--p->count == 0) {
        places_free(s, p);
    }
}

/* ---- preparations ---- */

/* With def NULL, the message only changes how long the agent keeps the preparation. */
static void send_prepare(struct scheduler *s,
                         const struct preparation *p,
                         const struct mu_app *def,
                         uint64_t keep_ms)
{
    if (s->link != LINK_SUBSCRIBED) {
        return;
    }
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_PREPARE);
    m.agent_id = p->agent_id;
    m.task_id = p->id;
    m.heartbeat_ms = keep_ms;
    if (def != NULL) {
        const struct task_place place = {.app = def,
                                         .task_id = p->id,
                                         .framework_id = s->framework_id,
                                         .agent_id = p->agent_id,
                                         .default_user = s->cfg.user};
        ahead_info_add(&place, digests_earlier_id(app_get(s, def->id), def), &m);
    }
    emit_send(s, &m);
}

static uint64_t next_repeat_ms(const struct scheduler *s)
{
    return later_ms(s->now.mono_ms,
                    s->ahead.preparations.count > MANY ? REPEAT_MANY_MS : REPEAT_MS);
}

/* May the successor start beside the old instance, if an offer fits? */
static bool may_overlap(const struct goal *g)
{
    return !app_is_tied(g->def) && !g->def->every_host &&
           (uint64_t)g->count * g->def->upgrade.max_over_ppm >= 1000000;
}

static struct preparation *preparation_add(struct scheduler *s,
                                           const struct sched_task *old,
                                           const struct mu_task_id *id,
                                           const struct goal *g)
{
    struct preparation *p = MU_NEW(struct preparation);
    p->id = *id;
    p->old_id = task_id_of(old);
    p->old_agent_id = old->agent->id;
    const struct known_host *other = choose_fetcher(s, old, g->def);
    /* If no agent can run the successor, its own still finds out whether the image
     * exists. */
    p->agent_id = other != NULL ? other->all.agent_id : old->agent->id;
    p->host = mu_xstrdup(other != NULL ? other->all.hostname : old->host->name);
    p->app_id = mu_xstrdup(old->app->id);
    p->timer.kind = TIMER_AHEAD;
    mu_omap_put(&s->ahead.preparations, id->s, p);
    /* Give a launch the time to find its offer, so that nothing is fetched twice. */
    p->send_ms = may_overlap(g) ? next_repeat_ms(s) : 0;
    timer_set(s, &p->timer, next_repeat_ms(s));
    return p;
}

static void preparation_free(struct scheduler *s, struct preparation *p)
{
    timer_set(s, &p->timer, MU_NEVER_MS);
    (void)mu_omap_remove(&s->ahead.preparations, p->id.s);
    free(p->app_id);
    free(p->host);
    free(p->doing);
    free(p->failure);
    free(p);
}

/* The old task is killed now. */
static void hand_over(struct scheduler *s,
                      struct preparation *p,
                      const struct sched_task *old,
                      const struct mu_app *def)
{
    if (p->state == PREPARATION_DONE) {
        uint64_t keep_ms = later_ms(ahead_info_grace_ms(old->def), KEEP_FOR_LAUNCH_MS);
        send_prepare(s, p, NULL, keep_ms);
        if (!is_bound(def)) {
            places_add(s, p, keep_ms);
        }
    }
    preparation_free(s, p);
}

static void
keep_preparing(struct scheduler *s, struct preparation *p, const struct mu_app *def)
{
    p->is_wanted = true;
    if (s->now.mono_ms >= p->send_ms) {
        p->state = PREPARATION_ASKED;
        p->send_ms = next_repeat_ms(s);
        send_prepare(s, p, def, KEEP_MS);
    }
}

static uint32_t count_running(const struct tally *t)
{
    return tally_both(t, CLASS_FRESH) + tally_both(t, CLASS_SETTLING) +
           tally_both(t, CLASS_UP) + tally_both(t, CLASS_SICK);
}

/* *out_done is the preparation that has ended, if t has needed one. */
static bool prepare_successor(struct scheduler *s,
                              const struct sched_task *t,
                              uint32_t held,
                              struct preparation **out_done)
{
    const struct sched_app *a = t->app;
    struct goal g;
    goal_of(a, &g);
    if (plug_images_are_pending(g.def)) {
        return false;
    }
    /* With a surplus, the successor runs already, or the instance gets none. With
     * everyHost, the instances on other hosts are no successors. */
    uint32_t running = count_running(&a->tally);
    uint64_t count = g.def->every_host ? UINT32_MAX : g.count;
    if (s->cfg.has_remote_master || running > count || t->counted_class == CLASS_SICK ||
        (!ahead_info_is_needed(t->def, g.def) && digests_earlier_id(a, g.def) == NULL)) {
        return true;
    }
    struct mu_task_id id;
    ahead_info_id(g.def, t->id, &id);
    struct preparation *p = mu_omap_get(&s->ahead.preparations, id.s);
    if (p != NULL && strcmp(p->agent_id.s, t->agent->id.s) != 0 &&
        !ahead_can_use(s, mu_omap_get(&s->hosts.all, p->agent_id.s), g.def)) {
        send_prepare(s, p, NULL, 0);
        preparation_free(s, p);
        p = NULL;
    }
    if (p != NULL && (p->state == PREPARATION_DONE || p->state == PREPARATION_SKIPPED)) {
        p->is_wanted = true;
        *out_done = p;
        return true;
    }
    bool has_successor = running + a->tally.n[0][CLASS_STARTING] > count + held;
    if (has_successor && (p == NULL || p->state == PREPARATION_PAUSED)) {
        return false;
    }
    keep_preparing(s, p != NULL ? p : preparation_add(s, t, &id, &g), g.def);
    return false;
}

bool ahead_is_ready(struct scheduler *s, const struct sched_task *t)
{
    struct preparation *done = NULL;
    return prepare_successor(s, t, 0, &done);
}

bool ahead_may_stop(struct scheduler *s, const struct sched_task *t, uint32_t held)
{
    struct preparation *done = NULL;
    bool may_stop = prepare_successor(s, t, held, &done);
    if (done != NULL) {
        struct goal g;
        goal_of(t->app, &g);
        hand_over(s, done, t, g.def);
    }
    return may_stop;
}

int ahead_fetch_for_move(struct scheduler *s,
                         const struct sched_task *t,
                         const struct known_host *h,
                         struct mu_buf *why)
{
    struct goal g;
    goal_of(t->app, &g);
    /* A restart has its own preparation for t, with the same id. */
    if (g.def == NULL || g.mode == GOAL_RESTART || t->kill != KILL_NONE ||
        plug_images_are_pending(g.def) || !ahead_info_is_needed(NULL, g.def)) {
        return 0;
    }
    struct mu_task_id id;
    ahead_info_id(g.def, t->id, &id);
    struct preparation *p = mu_omap_get(&s->ahead.preparations, id.s);
    if (p != NULL && strcmp(p->agent_id.s, h->all.agent_id.s) != 0) {
        send_prepare(s, p, NULL, 0);
        preparation_free(s, mu_steal(&p));
    }
    if (p == NULL) {
        p = preparation_add(s, t, &id, &g);
        p->agent_id = h->all.agent_id;
        mu_text_set(&p->host, h->all.hostname);
    }
    if (p->state == PREPARATION_DONE || p->state == PREPARATION_SKIPPED) {
        hand_over(s, p, t, g.def);
        return 0;
    }
    if (p->failure != NULL) {
        (void)mu_buf_printf(why, "%s cannot fetch the %s: %s", p->host,
                            plug_app_noun(g.def), p->failure);
        preparation_free(s, p);
        return MU_E_CONFLICT;
    }
    keep_preparing(s, p, g.def);
    (void)mu_buf_printf(why, "the %s runs while %s is %s", plug_app_noun(g.def), p->host,
                        p->doing != NULL ? p->doing : "fetching its image or files");
    return -EINPROGRESS;
}

/* Return the old task that waits for p, or NULL. A preparation outlives its task and its
 * deployment for a moment. */
static const struct sched_task *waiting_task(const struct scheduler *s,
                                             const struct preparation *p)
{
    const struct sched_task *old = task_get(s, p->old_id.s);
    if (old == NULL || old->kill != KILL_NONE) {
        return NULL;
    }
    struct goal g;
    goal_of(old->app, &g);
    struct mu_task_id id = {0};
    if (g.def != NULL) {
        ahead_info_id(g.def, old->id, &id);
    }
    return strcmp(id.s, p->id.s) == 0 ? old : NULL;
}

static void on_failure(struct scheduler *s, struct preparation *p, const char *why)
{
    if (p->failure == NULL || strcmp(p->failure, why) != 0) {
        emit_log(s, MU_WARN,
                 "an old instance stays, because its successor cannot be fetched: app=%s "
                 "host=%s reason=%s",
                 p->app_id, p->host, why);
    }
    mu_text_set(&p->failure, why);
    mu_text_set(&p->doing, NULL);
    p->state = PREPARATION_PAUSED;
    p->retry_ms = p->retry_ms == 0 ? REPEAT_MS : 2 * p->retry_ms;
    p->retry_ms = p->retry_ms < RETRY_MAX_MS ? p->retry_ms : RETRY_MAX_MS;
    p->send_ms = later_ms(s->now.mono_ms, p->retry_ms);
    timer_set(s, &p->timer, next_repeat_ms(s));
    /* The agent would answer the next attempt with the same failure. */
    send_prepare(s, p, NULL, 0);
}

/* The agent of p has failed. Returns true if a new preparation would ask another one. */
static bool moves_fetch(struct scheduler *s,
                        const struct preparation *p,
                        const struct sched_task *old,
                        const char *cause)
{
    const struct mu_app *def = old->app->def;
    if (def == NULL || is_bound(def) ||
        !bad_host_blame(s, old->app, &p->agent_id, cause) ||
        !bad_host_is_avoided(s, old->app, &p->agent_id)) {
        return false;
    }
    bool may_stay =
        strcmp(old->agent->id.s, p->agent_id.s) != 0 && !must_move(s, old, def);
    return may_stay || bad_host_find_other(s, old->app, &p->agent_id) != NULL;
}

void ahead_on_message(struct scheduler *s, const struct mu_msg *m)
{
    struct preparation *p = mu_omap_get(&s->ahead.preparations, m->task_id.s);
    const struct sched_task *old = p != NULL ? waiting_task(s, p) : NULL;
    if (old == NULL || p->state != PREPARATION_ASKED || m->status_count == 0 ||
        strcmp(m->agent_id.s, p->agent_id.s) != 0) {
        return; /* a late or repeated answer */
    }
    const struct mu_task_status *st = &m->statuses[0];
    if (st->state == MU_TASK_STAGING) {
        mu_text_set(&p->doing, st->message);
        if (m->heartbeat_ms > 0) {
            release_progress(s, old->app, next_repeat_ms(s) - s->now.mono_ms);
        }
    } else if ((st->state == MU_TASK_LOST || st->state == MU_TASK_FAILED) &&
               moves_fetch(s, p, old, st->message)) {
        send_prepare(s, p, NULL, 0);
        preparation_free(s, p);
        app_mark_dirty(s, old->app);
    } else if (st->state == MU_TASK_LOST) {
        on_failure(s, p, st->message); /* the new version is not to blame */
    } else if (st->state == MU_TASK_FAILED) {
        on_failure(s, p, st->message);
        size_t len = strlen(st->message);
        mu_auto_free char *reason =
            mu_xasprintf("The new version could not be fetched on %s: %s%s", p->host,
                         st->message, len > 0 && st->message[len - 1] == '.' ? "" : ".");
        (void)release_fail(s, old->app, reason);
    } else {
        p->state = st->state == MU_TASK_FINISHED ? PREPARATION_DONE : PREPARATION_SKIPPED;
        if (p->state == PREPARATION_SKIPPED) {
            emit_log(s, MU_WARN,
                     "nothing is fetched ahead, because the agent is too old or lacks "
                     "the extension 'fetcher': app=%s host=%s",
                     p->app_id, p->host);
        }
        app_mark_dirty(s, old->app);
    }
}

void ahead_on_timer(struct scheduler *s, struct sched_timer *t)
{
    if (t->kind == TIMER_PLACES) {
        places_free(s, mu_container_of(t, struct prepared_places, timer));
        return;
    }
    struct preparation *p = mu_container_of(t, struct preparation, timer);
    struct sched_app *a = app_get(s, p->app_id);
    if (a != NULL) {
        app_mark_dirty(s, a);
    }
    if (p->is_wanted) {
        p->is_wanted = false;
        timer_set(s, t, next_repeat_ms(s));
        return;
    }
    if (p->state == PREPARATION_ASKED || p->state == PREPARATION_DONE) {
        send_prepare(s, p, NULL, 0);
    }
    preparation_free(s, p);
}

void ahead_clear(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->ahead.preparations) {
        preparation_free(s, e->value);
    }
    mu_omap_foreach_safe (e, &s->ahead.places) {
        places_free(s, e->value);
    }
    mu_omap_release(&s->ahead.preparations);
    mu_omap_release(&s->ahead.places);
    s->ahead.homeless = NULL;
}

/* ---- for users ---- */

/* Return the preparation that says most: a failed one comes first. */
static const struct preparation *most_telling(const struct scheduler *s,
                                              const struct sched_app *a,
                                              const struct sched_task **out_old)
{
    const struct preparation *found = NULL;
    mu_omap_foreach (e, &s->ahead.preparations) {
        const struct preparation *p = e->value;
        bool is_telling =
            p->failure != NULL || (found == NULL && p->state == PREPARATION_ASKED);
        const struct sched_task *old =
            is_telling && strcmp(p->app_id, a->id) == 0 ? waiting_task(s, p) : NULL;
        if (old != NULL) {
            found = p;
            *out_old = old;
        }
    }
    return found;
}

void ahead_put_waiting(const struct scheduler *s,
                       const struct sched_app *a,
                       uint64_t now_ms,
                       struct mu_buf *out)
{
    const struct sched_task *old = NULL;
    const struct preparation *p = most_telling(s, a, &old);
    if (p == NULL) {
        return;
    }
    (void)mu_buf_printf(out, ", and the instance on %s stays ", old->host->name);
    if (p->state == PREPARATION_PAUSED) {
        uint64_t left_ms = p->send_ms > now_ms ? p->send_ms - now_ms : 0;
        (void)mu_buf_printf(out,
                            "because the new version could not be fetched on %s (next "
                            "attempt in %" PRIu64 " s): %s",
                            p->host, (left_ms + 999) / 1000, p->failure);
        return;
    }
    (void)mu_buf_printf(out, "until the new version is fetched: the agent on %s %s%s",
                        p->host, p->doing != NULL ? "is " : "has not responded yet",
                        p->doing != NULL ? p->doing : "");
    if (p->failure != NULL) {
        (void)mu_buf_printf(out, " (the last attempt failed: %s)", p->failure);
    }
}

bool ahead_find(const struct scheduler *s, const char *id, struct plug_prepared_row *out)
{
    const struct preparation *p = mu_omap_get(&s->ahead.preparations, id);
    const struct sched_task *old = p != NULL ? waiting_task(s, p) : NULL;
    if (old == NULL) {
        return false;
    }
    struct goal g;
    goal_of(old->app, &g);
    *out = (struct plug_prepared_row){g.def, p->agent_id.s};
    return true;
}
