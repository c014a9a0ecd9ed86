/* See settle.h. A volume can only be destroyed with an offer that contains it. The master
 * does not report whether the operation succeeded. So the record of the home stays, and
 * the scheduler tries again whenever an offer still has a part of the home. */
#include "machine/homes/settle.h"

#include <string.h>

#include "base/alloc.h"
#include "domain/texts.h"
#include "interfaces/role_check.h"
#include "launch/task_info.h"
#include "machine/apps/apps.h"
#include "machine/deployments/handover.h"
#include "machine/emit.h"
#include "machine/homes/heirs.h"
#include "machine/homes/resources.h"
#include "machine/machine.h"
#include "machine/orphans/ended.h"
#include "machine/roles.h"
#include "machine/store/batch.h"
#include "machine/tasks/reconcile.h"
#include "machine/tasks/tasks.h"

/* If no offer contains a new home within this time, the request may have been lost. The
 * scheduler then gives up the home and makes a new one. Marathon has the same timeout
 * (--task_reservation_timeout). */
#define MAKING_TIMEOUT_MS 20000u
#define HURRY_MS 100u
/* If a home is still missing from its agent's offers this long after the last request,
 * the home may be gone: see on_missing(). An offer can lack an existing home for a
 * moment, while the master waits for the agent.
 *
 * The master also leaves a home out as soon as it has sent DESTROY, which the agent may
 * never receive. So this time must be longer than the master needs to notice a silent
 * agent. With the default flags, that is up to 90 s. */
#define GONE_AFTER_MS 120000u
/* Pause before the next attempt to destroy a home. */
#define CLEARING_RETRY_MS 5000u
/* After this time, the scheduler stops asking for offers that it needs only to destroy a
 * home. The home's agent is probably down or drained. */
#define CLEARING_TIMEOUT_MS 600000u
/* The master does not tell the scheduler when an agent that was down or drained is back.
 * So the scheduler polls: every POLL_INTERVAL_MS it asks for offers, and receives them
 * for POLL_LENGTH_MS. */
#define POLL_INTERVAL_MS 300000u
#define POLL_LENGTH_MS 60000u

/* Return the time of the next poll for the agent of the given-up home h. One poll serves
 * all homes. */
static uint64_t next_poll_ms(const struct scheduler *s, const struct sched_home *h)
{
    uint64_t since_ms = later_ms(h->asked_ms, CLEARING_TIMEOUT_MS);
    since_ms = s->homes.polled_ms > since_ms ? s->homes.polled_ms : since_ms;
    return later_ms(since_ms, POLL_INTERVAL_MS);
}

static bool is_polling(const struct scheduler *s)
{
    return s->homes.polled_ms != 0 &&
           later_ms(s->homes.polled_ms, POLL_LENGTH_MS) > s->now.mono_ms;
}

void homes_set_timer(struct scheduler *s)
{
    /* The timer must also fire at the end of a poll, so that the scheduler runs a step
     * and can send SUPPRESS. */
    uint64_t next_ms =
        is_polling(s) ? later_ms(s->homes.polled_ms, POLL_LENGTH_MS) : MU_NEVER_MS;
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        uint64_t at_ms = h->state == HOME_ASKED ? later_ms(h->asked_ms, MAKING_TIMEOUT_MS)
                         : h->state == HOME_GIVEN_UP ? next_poll_ms(s, h)
                                                     : MU_NEVER_MS;
        next_ms = at_ms < next_ms ? at_ms : next_ms;
    }
    timer_set(s, &s->homes.timer, next_ms);
}

void home_asked(struct scheduler *s, struct sched_home *h)
{
    home_move(s, h, HOME_ASKED);
    h->is_overdue = false;
    h->asked_ms = s->now.mono_ms;
    homes_set_timer(s);
}

void home_hurry(struct scheduler *s, struct sched_home *h)
{
    uint64_t ago_ms = MAKING_TIMEOUT_MS - HURRY_MS;
    h->asked_ms = s->now.mono_ms > ago_ms ? s->now.mono_ms - ago_ms : 0;
    homes_set_timer(s);
}

static void give_up(struct scheduler *s, struct sched_home *h, bool keeps_data)
{
    if (h->state == HOME_GIVEN_UP) {
        return;
    }
    h->keeps_data = keeps_data;
    emit_log(s, MU_INFO, "persistent volumes will be %s: app=%s host=%s home=%s",
             keeps_data ? "released" : "destroyed", h->app_id, h->host, h->id.s);
    home_move(s, h, HOME_GIVEN_UP);
    h->is_wanted = false;
    h->asked_ms = s->now.mono_ms;
    store_home(s, h);
    homes_set_timer(s);
    if (h->task != NULL) {
        task_touch(s, h->task); /* tally_shown_state() depends on the home's state */
    }
}

void home_give_up(struct scheduler *s, struct sched_home *h)
{
    give_up(s, h, home_is_worth_keeping(h));
}

void home_wipe(struct scheduler *s, struct sched_home *h)
{
    give_up(s, h, h->restore.count > 0);
}

void homes_give_up_all(struct scheduler *s, const char *app_id)
{
    for (struct sched_home *h = homes_first(s, app_id); h != NULL; h = homes_next(s, h)) {
        home_give_up(s, h);
    }
}

void home_forget(struct scheduler *s, struct sched_home *h)
{
    /* No offer has shown the volumes since h was given up, so they may still exist. */
    if (h->state == HOME_GIVEN_UP && !h->is_destroying) {
        mu_auto_free char *path = app_id_safe_path(h->app_id);
        mu_auto_free char *id = mu_xasprintf("%s.%s", path, h->id.s);
        ended_add(s, id);
        store_ended(s, id);
    }
    store_home(s, h); /* store_flush() will not find h, and removes its record */
    home_free(s, h);
}

void homes_lose_agent(struct scheduler *s, const struct mu_agent_id *agent_id)
{
    /* Copy the id, because agent_id may point into a home that is freed here. */
    const struct mu_agent_id gone = *agent_id;
    mu_omap_foreach_safe (e, &s->homes.all) {
        struct sched_home *h = e->value;
        if (h->task != NULL || strcmp(h->agent_id.s, gone.s) != 0 ||
            (h->is_lost && h->state != HOME_GIVEN_UP)) {
            continue;
        }
        if (h->state != HOME_GIVEN_UP) {
            emit_log(s, MU_WARN,
                     "persistent volumes are lost, because their agent is gone: app=%s "
                     "host=%s home=%s",
                     h->app_id, h->host, h->id.s);
        }
        struct sched_app *a = app_get(s, h->app_id);
        home_forget(s, h);
        if (a != NULL) {
            app_mark_dirty(s, a);
        }
    }
}

void homes_on_timer(struct scheduler *s)
{
    mu_omap_foreach (e, &s->homes.all) {
        struct sched_home *h = e->value;
        struct sched_app *a = app_get(s, h->app_id);
        if (h->state == HOME_GIVEN_UP && next_poll_ms(s, h) <= s->now.mono_ms) {
            s->homes.polled_ms = s->now.mono_ms;
            s->demand.new_work = true;
        }
        if (h->state != HOME_ASKED ||
            later_ms(h->asked_ms, MAKING_TIMEOUT_MS) > s->now.mono_ms) {
            continue;
        }
        if (h->restore.count > 0) {
            /* No other home can have the data, so restore_check_offer() tries again. */
            h->is_overdue = true;
            h->asked_ms = s->now.mono_ms;
            s->demand.new_work = s->demand.new_work || h->is_wanted || h->is_switched;
        } else if (a != NULL && a->launch.want > 0 && !a->launch.is_ready) {
            /* The app has a launch delay, so its offers are not matched. Restart the
             * timeout. */
            h->asked_ms = s->now.mono_ms;
        } else {
            emit_log(s, MU_WARN,
                     "persistent volumes were not created in time, trying another offer: "
                     "app=%s host=%s",
                     h->app_id, h->host);
            home_give_up(s, h);
            if (a != NULL) {
                app_mark_dirty(s, a);
            }
        }
    }
    homes_set_timer(s);
}

/* ---- the homes of one app ---- */

static uint32_t count_wanted(const struct scheduler *s, const char *app_id)
{
    uint32_t n = 0;
    for (const struct sched_home *h = homes_first(s, app_id); h != NULL;
         h = homes_next(s, h)) {
        n += h->is_wanted;
    }
    return n;
}

static void set_wanted(struct scheduler *s, struct sched_home *h, bool wanted)
{
    if (!wanted && h->restore.count > 0 && !h->is_switched) {
        emit_log(s, MU_WARN,
                 "a restore waits until its app is scaled up, and its data can expire "
                 "meanwhile: app=%s host=%s volume=%s",
                 h->app_id, h->host, h->restore.v[0].value);
    }
    h->is_wanted = wanted;
    h->is_behind = h->is_behind && !wanted;
    store_home(s, h);
}

static bool is_wanted_before(const struct sched_home *h, const struct sched_home *other)
{
    return h->is_behind != other->is_behind ? other->is_behind
                                            : h->number < other->number;
}

/* Give instances to idle homes, until the app has `count` homes with instances. */
static void
want_idle(struct scheduler *s, const char *app_id, uint32_t count, bool only_restores)
{
    for (uint32_t wanted = count_wanted(s, app_id); wanted < count; wanted++) {
        struct sched_home *lowest = NULL;
        for (struct sched_home *h = homes_first(s, app_id); h != NULL;
             h = homes_next(s, h)) {
            if (!h->is_wanted && h->state != HOME_GIVEN_UP &&
                (!only_restores || h->restore.count > 0) &&
                (lowest == NULL || is_wanted_before(h, lowest))) {
                lowest = h;
            }
        }
        if (lowest == NULL) {
            return;
        }
        set_wanted(s, lowest, true);
    }
}

/* The order in which homes lose their instances: first homes that were never used, then
 * homes without a task, then homes whose task is ending. A task that stays keeps its
 * home. */
static int rank_of(const struct sched_home *h)
{
    return h->state != HOME_MADE && h->restore.count == 0 ? 0
           : h->task == NULL                              ? 1
           : h->task->kill != KILL_NONE                   ? 2
           : h->task->phase == TASK_ENDED                 ? 2
                                                          : 3;
}

static bool houses_holder(const struct scheduler *s, const struct sched_home *h)
{
    return h->task != NULL && h->task->is_counted &&
           handover_role(s, h->task) == MU_ROLE_CHECK_PASSES;
}

/* Scaling down keeps the holder of a role, whatever its number. So after a stop, the
 * lowest number may have old data. Mark the idle homes that must not start first. */
static void mark_behind(struct scheduler *s, const char *app_id, bool is_stopping)
{
    bool has_newer = !is_stopping;
    for (struct sched_home *h = homes_first(s, app_id); h != NULL; h = homes_next(s, h)) {
        has_newer = has_newer || houses_holder(s, h);
    }
    for (struct sched_home *h = homes_first(s, app_id); h != NULL && has_newer;
         h = homes_next(s, h)) {
        if (!h->is_wanted && !h->is_behind && h->state != HOME_GIVEN_UP &&
            !(is_stopping && houses_holder(s, h))) {
            h->is_behind = true;
            store_home(s, h);
        }
    }
}

void homes_settle(struct scheduler *s, struct sched_app *a, uint32_t count)
{
    for (struct sched_home *h = homes_first(s, a->id); h != NULL; h = homes_next(s, h)) {
        if (h->state == HOME_MADE && h->task == NULL &&
            (!h->has_data || h->restore.count > 0)) {
            home_asked(s, h); /* wait for an offer that shows the home again */
        }
    }
    /* Homes that are being restored come first, because their kept data can expire. */
    want_idle(s, a->id, count, true);
    want_idle(s, a->id, count, false);
    uint32_t wanted = count_wanted(s, a->id);
    bool was_in_use = wanted > 0;
    for (int rank = 0; rank < 3 && wanted > count; rank++) {
        for (struct sched_home *h = homes_first(s, a->id); h != NULL && wanted > count;
             h = homes_next(s, h)) {
            if (!h->is_wanted || rank_of(h) != rank) {
                continue;
            }
            wanted--;
            if (rank == 0) {
                home_give_up(s, h); /* it has no data */
            } else {
                set_wanted(s, h, false);
            }
        }
    }
    if (was_in_use && plug_has_role_check(a->def)) {
        mark_behind(s, a->id, count == 0);
    }
}

/* ---- offers ---- */

bool homes_need_offers(const struct scheduler *s)
{
    if (s->homes.given_up == 0 && !s->homes.may_restore) {
        return false;
    }
    bool need = s->homes.given_up > 0 && is_polling(s);
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        need = need || (h->is_switched && h->state != HOME_GIVEN_UP && !h->is_lost);
        need = need || (h->state == HOME_GIVEN_UP &&
                        later_ms(h->asked_ms, CLEARING_TIMEOUT_MS) > s->now.mono_ms);
    }
    return need;
}

void homes_suspect_tasks(struct scheduler *s, const struct mu_agent_id *agent_id)
{
    if (s->homes.given_up == 0) {
        return;
    }
    mu_omap_foreach (e, &s->homes.all) {
        struct sched_home *h = e->value;
        if (agent_id == NULL || strcmp(h->agent_id.s, agent_id->s) == 0) {
            h->seems_unused = false;
        }
    }
}

/* An offer from the agent of h does not contain h, long after the last request. Either h
 * does not exist, or an unknown task holds h. The second case is possible because the
 * scheduler forgets a wiped task whose agent is unreachable, and the agent may return
 * with that task. If its volumes have been offered since h was given up, no task
 * holds it, so h is gone. Otherwise ask the master for its tasks, and decide when a later
 * offer arrives. */
static void on_missing(struct scheduler *s, struct sched_home *h)
{
    if (h->is_destroying || h->seems_unused) {
        home_forget(s, h);
        return;
    }
    h->seems_unused = true;
    h->asked_ms = s->now.mono_ms;
    reconcile_soon(s);
    /* The decision needs a later offer. The scheduler may have sent SUPPRESS while this
     * offer was on its way, and then no later offer would come. In that case, ask for
     * offers again. */
    s->demand.new_work = s->demand.new_work || s->demand.suppressed;
}

void homes_note_unknown_agent(struct scheduler *s, const struct mu_agent_id *agent_id)
{
    if (s->homes.given_up == 0) {
        return;
    }
    mu_omap_foreach (e, &s->homes.all) {
        struct sched_home *h = e->value;
        if (strcmp(h->agent_id.s, agent_id->s) == 0) {
            h->is_agent_unknown = true;
        }
    }
}

/* Only an offer from the agent of the given-up home h can show that h is gone. If that
 * agent has registered anew with another id, no such offer arrives any more. So adopt the
 * id of an agent on the same host. But a host can run two agents. If h adopted the id of
 * the wrong one, h would be forgotten although it exists. So wait long, and leave homes
 * with data alone. */
static void
follow_agent(const struct scheduler *s, struct sched_home *h, const struct mu_offer *o)
{
    bool is_replaced = h->is_agent_unknown && !h->has_data &&
                       texts_equal(o->hostname, h->host) &&
                       s->now.mono_ms - h->asked_ms >= CLEARING_TIMEOUT_MS;
    if (is_replaced || strcmp(o->agent_id.s, h->agent_id.s) == 0) {
        h->agent_id = o->agent_id;
        h->is_agent_unknown = false;
    }
}

/* The data of a switched home without room is a kept volume, which can expire. So the
 * replaced home must not become one too. In a move, it also stays until a task may have
 * run in its successor (way_back.h). On the same agent, it must make the room. */
static bool awaits_successor(const struct scheduler *s, const struct sched_home *old)
{
    for (const struct sched_home *h = homes_first(s, old->app_id);
         h != NULL && s->homes.may_restore; h = homes_next(s, h)) {
        if (h->is_switched && h->number == old->number && h->state != HOME_GIVEN_UP &&
            !h->is_lost &&
            (mu_resources_empty(&h->resources) || (!h->has_data && !h->is_from_backup)) &&
            strcmp(h->agent_id.s, old->agent_id.s) != 0) {
            return true;
        }
    }
    return false;
}

bool homes_clear_offer(struct scheduler *s, const struct mu_offer *o)
{
    if (s->homes.given_up == 0) {
        return false;
    }
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_ACCEPT);
    mu_omap_foreach_safe (e, &s->homes.all) {
        struct sched_home *h = e->value;
        uint64_t age_ms = s->now.mono_ms - h->asked_ms;
        if (!h->may_clear || h->task != NULL || h->is_being_taken_back) {
            continue;
        }
        follow_agent(s, h, o);
        if (!home_is_in(&o->resources, h->id.s)) {
            if (strcmp(o->agent_id.s, h->agent_id.s) == 0 && roles_fit_home(s, h, o) &&
                age_ms >= GONE_AFTER_MS) {
                on_missing(s, h);
            }
            continue;
        }
        if (h->keeps_data && awaits_successor(s, h)) {
            continue;
        }
        /* The agent may have restarted without retention since the restore was accepted.
         */
        if ((o->abilities & MU_CAN_KEEP) == 0 && heirs_exist(s, h)) {
            continue;
        }
        bool has_volumes = home_volume_is_in(&o->resources, h->id.s);
        /* If the last attempt has failed, wait before the next one. */
        if (!h->is_clearing || age_ms >= CLEARING_RETRY_MS ||
            (has_volumes && !h->is_destroying)) {
            if (h->keeps_data && !h->is_clearing && (o->abilities & MU_CAN_KEEP) == 0) {
                emit_log(s, MU_WARN,
                         "the data of persistent volumes is not kept, because that needs "
                         "the app scheduler of a Muster master and an agent "
                         "with --volume_retention: app=%s host=%s",
                         h->app_id, h->host);
            }
            h->is_clearing = true;
            h->is_destroying = h->is_destroying || has_volumes;
            h->asked_ms = s->now.mono_ms;
            home_add_clearing(&m, &o->resources, h->id.s,
                              h->keeps_data ? h->app_id : NULL);
        }
    }
    bool is_used = m.operation_count > 0;
    if (is_used) {
        emit_log(s, MU_INFO, "removing persistent volumes: host=%s offer=%s",
                 o->hostname != NULL ? o->hostname : "", o->id.s);
        mu_msg_add_offer_id(&m, &o->id);
        emit_send(s, &m); /* refuse_ms is 0, so the master offers the rest again */
        /* The master may have sent this offer before it received SUPPRESS. Ask for offers
         * again, because only later offers show whether the volumes are gone. */
        s->demand.new_work = s->demand.new_work || s->demand.suppressed;
    } else {
        mu_msg_release(&m);
    }
    return is_used;
}
