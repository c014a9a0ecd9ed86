/* See kills.h. */
#include "machine/tasks/kills.h"

#include <string.h>

#include "apps/app_executor.h"
#include "base/alloc.h"
#include "base/sm.h"
#include "machine/apps/apps.h"
#include "machine/deployments/deployments.h"
#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/orphans/ended.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/executor_info.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

#define KILLS_PER_STEP 500u
/* Each step that kills scans the app's tasks, so not every event may cause one. */
#define KILLS_PAUSE_MS 10u

void task_forget(struct scheduler *s, struct sched_task *t)
{
    emit_log(s, MU_INFO, "forgetting a task, because its agent is unreachable: task=%s",
             t->id);
    ended_add(s, t->id);
    task_end(s, t, t->state);
    store_task(s, t, false);
}

static void send_kill(struct scheduler *s,
                      const struct sched_task *t,
                      const struct mu_task_id *id,
                      const uint64_t *grace_ms)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_KILL);
    m.task_id = *id;
    m.agent_id = t->agent->id;
    if (task_rare(t)->grace.is_given) {
        grace_ms = &task_rare(t)->grace.ms;
    }
    m.has_grace = grace_ms != NULL;
    m.grace_ms = grace_ms != NULL ? *grace_ms : 0;
    emit_send(s, &m);
}

/* Send a separate KILL for each container of a pod instance, because each container can
 * have its own grace period. */
static void send_kills_of_containers(struct scheduler *s, const struct sched_task *t)
{
    const struct mu_pod *pod = t->def->pod;
    for (size_t i = 0; i < t->containers.count; i++) {
        const struct scheduler_container *c = &t->containers.v[i];
        const uint64_t *grace_ms = t->def->has_kill_grace ? &t->def->kill_grace_ms : NULL;
        for (size_t k = 0; pod != NULL && k < pod->container_count; k++) {
            const struct mu_pod_container *def = &pod->containers[k];
            if (strcmp(def->name, c->name) == 0 && def->has_kill_grace) {
                grace_ms = &def->kill_grace_ms;
            }
        }
        if (!mu_task_state_is_terminal(c->state)) {
            struct mu_task_id id;
            container_task_id(t->id, c->name, &id);
            send_kill(s, t, &id, grace_ms);
        }
    }
}

void task_end_executor(struct scheduler *s, const struct sched_task *t)
{
    if (s->link == LINK_SUBSCRIBED && plug_app_has_executor(t->def)) {
        struct mu_msg m;
        mu_msg_init(&m, MU_MSG_SHUTDOWN_EXECUTOR);
        m.agent_id = t->agent->id;
        app_executor_id(t->id, &m.executor_id);
        emit_send(s, &m);
    }
}

/* A custom executor carries out KILL itself. If it has not done so in time, its end is
 * the only way to end the task. */
static void insist_on_kill(struct scheduler *s, struct sched_task *t)
{
    uint64_t grace_ms = t->def->has_kill_grace ? t->def->kill_grace_ms : 0;
    if (task_rare(t)->grace.is_given) {
        grace_ms = task_rare(t)->grace.ms;
    }
    if (task_rare(t)->kill_overdue_ms == 0) {
        task_edit_rare(t)->kill_overdue_ms =
            later_ms(later_ms(task_kill_leaves_ms(t), grace_ms), s->cfg.kill_retry_ms);
    } else if (s->now.mono_ms >= task_rare(t)->kill_overdue_ms) {
        task_end_executor(s, t);
    }
}

void task_send_kill(struct scheduler *s, struct sched_task *t)
{
    /* Set the time even if no KILL can be sent now. Otherwise the timer for the next
     * attempt would be due at once. */
    task_edit_rare(t)->kill_sent_ms = s->now.mono_ms;
    if (s->link != LINK_SUBSCRIBED) {
        return; /* link_on_subscribed() sends it */
    }
    if (t->containers.count > 0) {
        send_kills_of_containers(s, t);
    } else {
        const struct mu_task_id id = task_id_of(t);
        send_kill(s, t, &id, t->def->has_kill_grace ? &t->def->kill_grace_ms : NULL);
        insist_on_kill(s, t);
    }
    s->stats.kills++;
}

void task_on_kill_held(struct scheduler *s,
                       struct sched_task *t,
                       const char *waiting_for,
                       uint64_t left_ms)
{
    if (t == NULL || t->phase != TASK_LAUNCHED) {
        return;
    }
    bool is_held = waiting_for[0] != '\0';
    mu_text_set(&task_edit_rare(t)->held_for, is_held ? waiting_for : NULL);
    task_edit_rare(t)->held_until_ms = later_ms(s->now.mono_ms, is_held ? left_ms : 0);
    /* The executor's time to obey begins when it gets the KILL. */
    if (task_rare(t)->kill_overdue_ms != 0) {
        task_edit_rare(t)->kill_overdue_ms = 0;
        insist_on_kill(s, t);
    }
    task_touch(s, t);
}

static void send_or_put_off(struct scheduler *s, struct sched_task *t)
{
    struct unsent_kills *u = &s->unsent_kills;
    if (s->kills_left > 0) {
        kills_send_stored(s, t);
        return;
    }
    /* Without this time, the timer that repeats KILL would be due at once. */
    task_edit_rare(t)->kill_sent_ms = s->now.mono_ms;
    if (u->ids.count == 0) {
        timer_set(s, &u->timer, later_ms(s->now.mono_ms, KILLS_PAUSE_MS));
    }
    mu_strings_add(&u->ids, t->id);
}

void task_kill(struct scheduler *s, struct sched_task *t, bool is_stored)
{
    if (t->kill != KILL_NONE || t->phase == TASK_ENDED) {
        return;
    }
    t->kill =
        (uint8_t)mu_sm_move(&kill_sm, t->kill, is_stored ? KILL_STORED : KILL_DECIDED);
    if (t->phase == TASK_LAUNCHED && t->state == MU_TASK_UNREACHABLE &&
        !task_must_be_awaited(t)) {
        task_forget(s, t); /* KILL cannot reach an unreachable agent */
        return;
    }
    /* A task in TASK_PREPARING needs no KILL, because the master does not know it.
     * send_accept() in launch/launches.c does not launch it. */
    if (t->phase == TASK_LAUNCHED && is_stored) {
        send_or_put_off(s, t);
    } else if (t->phase == TASK_LAUNCHED) {
        store_task(s, t, true);
    }
    task_touch(s, t);
}

/* Give t the grace period of its app's change, and return whether it has got one. That is
 * only for tasks from before the deployment. The grace period of a task with a `pre_stop`
 * hook includes the hook's time, and its containerizer has a timer of its own. */
static bool take_given_grace(struct sched_task *t)
{
    const struct deployment *d = t->app->deployment;
    if (d == NULL || !d->changes[t->app->change].grace.is_given ||
        t->def->version_ms >= d->version_ms ||
        mu_pairs_get(&t->def->parameters, "hook-kill-after") != NULL) {
        return false;
    }
    task_edit_rare(t)->grace = d->changes[t->app->change].grace;
    return true;
}

void kills_repeat(struct scheduler *s, struct sched_app *a)
{
    mu_omap_foreach (e, &a->tasks) {
        struct sched_task *t = e->value;
        if (t->phase != TASK_LAUNCHED || t->kill == KILL_NONE || !take_given_grace(t)) {
            continue;
        }
        store_task(s, t, false);
        if (t->kill == KILL_STORED) {
            send_or_put_off(s, t);
        }
    }
}

uint32_t kills_per_step(const struct scheduler *s)
{
    return s->cfg.has_small_steps ? 1 : KILLS_PER_STEP;
}

bool kills_have_room(struct scheduler *s, struct sched_app *a)
{
    if (a->kills_resume_ms <= s->now.mono_ms) {
        if (s->kills_left > 0) {
            return true;
        }
        a->kills_resume_ms = later_ms(s->now.mono_ms, KILLS_PAUSE_MS);
    }
    timer_set(s, &a->walk_timer, a->kills_resume_ms);
    return false;
}

void kills_add(struct scheduler *s, struct sched_task *t)
{
    if (t->kill == KILL_NONE && t->phase != TASK_ENDED) {
        s->kills_left -= s->kills_left > 0;
        (void)take_given_grace(t); /* otherwise the definition decides */
    }
    task_kill(s, t, false);
}

void kills_send_stored(struct scheduler *s, struct sched_task *t)
{
    s->kills_left -= s->kills_left > 0;
    task_send_kill(s, t);
}

void kills_on_timer(struct scheduler *s)
{
    struct unsent_kills *u = &s->unsent_kills;
    for (uint32_t n = 0; n < kills_per_step(s) && u->next < u->ids.count; n++) {
        mu_auto_free char *id = mu_steal(&u->ids.v[u->next]);
        struct sched_task *t = task_get(s, id);
        u->next++;
        if (t != NULL && t->phase == TASK_LAUNCHED && t->kill == KILL_STORED) {
            kills_send_stored(s, t);
            task_touch(s, t);
        }
    }
    if (u->next < u->ids.count) {
        timer_set(s, &u->timer, later_ms(s->now.mono_ms, KILLS_PAUSE_MS));
    } else {
        kills_clear(s);
    }
}

void kills_clear(struct scheduler *s)
{
    mu_strings_release(&s->unsent_kills.ids);
    s->unsent_kills.next = 0;
}
