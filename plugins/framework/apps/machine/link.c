/* See link.h. */
#include "machine/link.h"

#include <string.h>

#include "base/alloc.h"
#include "base/sm.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/homes/settle.h"
#include "machine/launch/launches.h"
#include "machine/machine.h"
#include "machine/orphans/ended.h"
#include "machine/roles.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/reconcile.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

static void move(struct scheduler *s, enum link_state to)
{
    s->link = mu_sm_move(&link_sm, s->link, to);
}

/* Send SUBSCRIBE or UPDATE_FRAMEWORK. */
static void send_info(struct scheduler *s, enum mu_msg_type type)
{
    bool has_many_roles = s->roles.are_many;
    struct mu_framework_info f = {
        .id = s->framework_id,
        .name = mu_xstrdup(s->cfg.name),
        .user = mu_xstrdup(s->cfg.user),
        .role = has_many_roles ? NULL : mu_xstrdup(s->cfg.role),
        .hostname = mu_xstrdup(s->cfg.hostname),
        .webui_url = mu_xstrdup(s->cfg.webui_url),
        .principal = mu_xstrdup(s->cfg.principal),
        .failover_timeout_ms = s->cfg.failover_timeout_ms,
        /* In Mesos, the tasks of a framework survive a restart of their agent only with
         * `checkpoint`. */
        .checkpoint = true,
        /* PARTITION_AWARE: the master reports TASK_UNREACHABLE instead of TASK_LOST when
         * an agent is disconnected. MOVES: this scheduler itself moves its tasks off an
         * agent that is drained (moves/leaving.h). */
        .capabilities = MU_CAP_PARTITION_AWARE | MU_CAP_TASK_KILLING_STATE |
                        MU_CAP_MOVES | (s->cfg.has_remote_master ? MU_CAP_MUSTER : 0u) |
                        (has_many_roles ? MU_CAP_MULTI_ROLE : 0u),
    };
    if (has_many_roles) {
        /* Tasks from the time with one role name none. The master charges them to the
         * first role. */
        mu_strings_add(&f.roles, s->cfg.role);
    }
    mu_omap_foreach (e, &s->roles.used) {
        if (has_many_roles && strcmp(e->key, s->cfg.role) != 0) {
            mu_strings_add(&f.roles, e->key);
        }
        ((struct sched_role *)e->value)->is_suppressed = false;
    }
    struct mu_msg m;
    mu_msg_init(&m, type);
    mu_msg_set_framework(&m, &f);
    mu_framework_info_release(&f);
    emit_send(s, &m);
}

void link_subscribe(struct scheduler *s)
{
    if (s->link != LINK_UP || s->state != SCHED_READY) {
        return;
    }
    (void)roles_update(s); /* the message has all roles anyway */
    send_info(s, MU_MSG_SUBSCRIBE);
    move(s, LINK_SUBSCRIBING);
}

void link_settle(struct scheduler *s)
{
    if (s->link == LINK_SUBSCRIBED && roles_update(s)) {
        send_info(s, MU_MSG_UPDATE_FRAMEWORK);
        s->demand.suppressed = false; /* the message names no suppressed role */
        s->demand.new_work = true;
    }
}

void link_on_connected(struct scheduler *s)
{
    if (s->link != LINK_DOWN) {
        link_on_disconnected(s); /* a new link replaces the old one */
    }
    move(s, LINK_UP);
    link_subscribe(s);
}

void link_on_disconnected(struct scheduler *s)
{
    if (s->link == LINK_DOWN) {
        return;
    }
    launch_on_disconnect(s);
    move(s, LINK_DOWN);
}

/* Repeat what may have been lost or left undone without a link. The tally tells which
 * apps are concerned, so that a subscription does not visit a million tasks. */
static void resume_app(struct scheduler *s, struct sched_app *a)
{
    /* No task was moved off its agent while the link was down. */
    bool has_moves = a->slots.def != NULL;
    for (uint32_t c = 0; c < CLASS_COUNT; c++) {
        has_moves = has_moves || a->tally.leaving[c] > 0;
    }
    if (has_moves) {
        app_mark_dirty(s, a);
    }
    if (tally_both(&a->tally, CLASS_KILLING) == 0) {
        return;
    }
    mu_omap_foreach (e, &a->tasks) {
        struct sched_task *t = e->value;
        if (t->kill == KILL_STORED && t->phase == TASK_LAUNCHED) {
            task_send_kill(s, t);
            task_touch(s, t);
        }
    }
}

void link_on_subscribed(struct scheduler *s, const struct mu_msg *m)
{
    /* Ignore a SUBSCRIBED message that is repeated or late. */
    if (s->link != LINK_SUBSCRIBING) {
        return;
    }
    move(s, LINK_SUBSCRIBED);
    s->subscriptions++;
    s->hosts.early_version_ms = s->last_version_ms;
    s->hosts.is_complete = false;
    s->is_master_of_mesos = s->cfg.has_remote_master && m->abilities == 0;
    if (strcmp(s->framework_id.s, m->framework_id.s) != 0) {
        if (!MU_ID_EMPTY(s->framework_id)) {
            emit_log(s, MU_ERROR, "the master changed the framework id: from=%s to=%s",
                     s->framework_id.s, m->framework_id.s);
        }
        s->framework_id = m->framework_id;
        s->framework_stored = false;
        store_framework(s);
    }
    emit_log(s, MU_INFO, "subscribed to the master: framework=%s", s->framework_id.s);
    emit_event(s, MU_EV_SCHEDULER_REGISTERED)->text =
        mu_arena_strdup(&s->arena, s->framework_id.s);
    /* The master may still hold back resources that were declined over an earlier link.
     * Let demand_settle() send REVIVE if an app needs offers. */
    s->demand.suppressed = false;
    s->demand.new_work = true;
    /* Do not restart a timer that is already set. Otherwise a link that breaks often
     * would postpone the killing of surplus tasks for ever. */
    if (!s->may_kill_surplus && !mu_heap_has(&s->scale_timer.node)) {
        timer_set(s, &s->scale_timer,
                  later_ms(s->now.mono_ms, s->cfg.scale_apps_initial_ms));
    }
    mu_omap_foreach (e, &s->with_tasks) {
        resume_app(s, e->value);
    }
    orphans_forget_all(s); /* the master reports them again, and the queue too */
    s->orphans.has_queue = false;
    /* The master's answers about tasks may have been lost when the previous link
     * broke. */
    homes_suspect_tasks(s, NULL);
    reconcile_begin(s);
}

/* The master has removed this framework and all its tasks. So forget the tasks and the
 * framework id. The next subscription creates a new framework. */
static void on_removed(struct scheduler *s)
{
    mu_list_each (struct sched_task, t, &s->known, known) {
        if (t->phase == TASK_LAUNCHED) {
            ended_add(s, t->id); /* its agent may be away */
            task_end(s, t, MU_TASK_KILLED);
            emit_task_event(s, t, "framework was removed");
            store_task(s, t, false);
        }
    }
    s->framework_id = (struct mu_framework_id){0};
    s->framework_stored = false;
    store_framework(s);
}

void link_on_error(struct scheduler *s, const struct mu_msg *m)
{
    const char *text = m->text != NULL ? m->text : "";
    emit_log(s, MU_ERROR, "the master refused the subscription: reason=%s", text);
    /* Mesos has no error code for a removed framework, so match the text of the error. */
    bool removed = s->link == LINK_SUBSCRIBING && !MU_ID_EMPTY(s->framework_id) &&
                   strstr(text, "has been removed") != NULL;
    /* The master ends the stream after ERROR. The scheduler subscribes again when the
     * driver reports the next link. */
    if (s->link == LINK_SUBSCRIBED || s->link == LINK_SUBSCRIBING) {
        launch_on_disconnect(s);
        move(s, LINK_UP);
    }
    if (removed) {
        on_removed(s);
    }
}
