/* The app scheduler: creation, dispatch of events, and the order of a step.
 *
 * The scheduler goes from STOPPED to LOADING, where it reads the registry, and then to
 * READY. It can go back to STOPPED at any time. Then it drops all state, because another
 * leader may change the registry. When this process leads again, it loads everything from
 * the registry. */
#include "machine/scheduler.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/sm.h"
#include "base/vec.h"
#include "domain/task.h"
#include "machine/apps/apps.h"
#include "machine/apps/definition.h"
#include "machine/commands/commands.h"
#include "machine/commands/marks.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/converge.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/order.h"
#include "machine/deployments/resolving.h"
#include "machine/deployments/steps.h"
#include "machine/emit.h"
#include "machine/health/results.h"
#include "machine/holdups.h"
#include "machine/homes/homes.h"
#include "machine/homes/missing.h"
#include "machine/homes/pauses.h"
#include "machine/homes/rehearsal.h"
#include "machine/homes/settle.h"
#include "machine/launch/demand.h"
#include "machine/launch/launches.h"
#include "machine/launch/offers.h"
#include "machine/launch/queue.h"
#include "machine/link.h"
#include "machine/machine.h"
#include "machine/moves/leaving.h"
#include "machine/orphans/adopt.h"
#include "machine/orphans/reports.h"
#include "machine/orphans/wait.h"
#include "machine/releases/crashes.h"
#include "machine/releases/judge.h"
#include "machine/releases/runs.h"
#include "machine/roles.h"
#include "machine/secrets/values.h"
#include "machine/states.h"
#include "machine/store/answers.h"
#include "machine/store/commits.h"
#include "machine/store/load.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/launch_time.h"
#include "machine/tasks/reconcile.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/timeouts.h"
#include "machine/tasks/updates.h"
#include "machine/timers.h"

/* ---- the end of a leadership ---- */

/* Drops all state that the scheduler has built since this process became the leader. */

static void clear_apps(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->apps) {
        struct sched_app *a = e->value;
        /* This also removes the app from s->tree, and frees its service ports. */
        if (a->def != NULL) {
            app_define(s, a, NULL);
        }
        queue_want(s, a, NULL, 0);
        slots_define(s, a, NULL);
        slots_update_shown(s, a);
        app_free(s, a);
    }
}

/* The caller must first answer all waiting commands, with commands_fail_all(). */
static void begin_drop(struct scheduler *s)
{
    /* Forget the commits in progress. The registry's answers would refer to state that is
     * freed here. */
    answers_forget(s);
    offers_release(s);
    load_clear(s);
    struct mu_list *n;
    while ((n = mu_list_pop(&s->deployments)) != NULL) {
        deployment_free(mu_list_entry(n, struct deployment, link));
    }
    mu_omap_foreach (e, &s->apps) {
        struct sched_app *a = e->value;
        a->deployment = NULL;
        /* The next leader needs the record of the app's launch delay. Clear the flag, so
         * that the calls below do not remove that record from the registry. */
        a->launch.is_recorded = false;
    }
    s->is_dropping = true;
}

/* Free up to `most` tasks, or all if it is 0. After the last task, free all the rest. */
static void drop_some(struct scheduler *s, uint32_t most)
{
    struct sched_timer *const timers[] = {
        &s->reconcile.all_timer, &s->reconcile.unsure_timer, &s->scale_timer,
        &s->demand.timer,        &s->store.retry_timer,      &s->store.slow_timer,
        &s->load_timer,          &s->unsent_kills.timer,     &s->demand.spread_timer};
    /* app_free() requires an app without tasks, so free the tasks first. */
    for (uint32_t freed = 0; !mu_list_empty(&s->known); freed++) {
        if (freed == most && most > 0) {
            return;
        }
        task_free(s, mu_list_entry(s->known.next, struct sched_task, known));
    }
    s->is_dropping = false;
    clear_apps(s);
    kills_clear(s);
    ahead_clear(s);
    resolving_clear(s);
    homes_clear(s);
    orphans_clear(s);
    marks_clear(s);
    secrets_clear(s);
    roles_clear(s);
    leaving_clear(s);
    rebalance_clear(s);
    hosts_clear(s);
    runs_clear(s);
    /* A timer of the old state must not fire while the records are being loaded. */
    for (size_t i = 0; i < sizeof(timers) / sizeof(timers[0]); i++) {
        timer_set(s, timers[i], MU_NEVER_MS);
    }
    s->framework_id = (struct mu_framework_id){0};
    s->framework_stored = false;
    s->running_deployments = 0;
    s->demand.suppressed = false;
    s->demand.new_work = false;
    s->demand.revives = s->demand.revived_ms = s->demand.declines = 0;
    s->demand.offered_ms = 0;
    s->reconcile.to_ask_all = 0;
    s->reconcile.to_ask = 0;
    s->store.slow_pause_ms = 0;
    s->may_kill_surplus = false;
    s->launches.in_flight = 0;
    s->launches.paused_until_ms = 0;
    s->last_version_ms = 0;
}

/* ---- the step ---- */

static void copy_config(struct scheduler_config *dst, const struct scheduler_config *src)
{
    *dst = *src;
    dst->name = mu_xstrdup(src->name != NULL ? src->name : "marathon");
    dst->user = mu_xstrdup(src->user);
    dst->role = mu_xstrdup(src->role != NULL ? src->role : "*");
    dst->hostname = mu_xstrdup(src->hostname);
    dst->webui_url = mu_xstrdup(src->webui_url);
    dst->principal = mu_xstrdup(src->principal);
    dst->bridge_name = mu_xstrdup(src->bridge_name);
    /* run_timers() runs all timers that are due. A timer with a pause of 0 would be due
     * again at once, so the step would never end. */
    uint64_t *const pauses[] = {
        &dst->reconcile_initial_ms,   &dst->reconcile_interval_ms,
        &dst->scale_apps_interval_ms, &dst->kill_retry_ms,
        &dst->launch_timeout_ms,      &dst->launch_confirm_timeout_ms};
    for (size_t i = 0; i < sizeof(pauses) / sizeof(pauses[0]); i++) {
        *pauses[i] = *pauses[i] > 0 ? *pauses[i] : 1;
    }
    /* With a limit of 0, no app could ever launch a task. */
    dst->max_tasks_per_offer =
        dst->max_tasks_per_offer > 0 ? dst->max_tasks_per_offer : 1;
    dst->max_versions = dst->max_versions > 0 ? dst->max_versions : 1;
}

struct scheduler *scheduler_create(const struct scheduler_config *cfg)
{
    struct scheduler *s = MU_NEW(struct scheduler);
    copy_config(&s->cfg, cfg);
    mu_prng_seed(&s->prng, cfg->seed);
    s->tasks.seed = cfg->seed;
    mu_map_init(&s->agents, cfg->seed);
    mu_map_init(&s->orphans.by_id, cfg->seed);
    mu_map_init(&s->orphans.hosts, cfg->seed);
    mu_map_init(&s->orphans.ended, cfg->seed);
    struct mu_list *const lists[] = {
        &s->deployments,   &s->dirty_apps,         &s->dirty_deployments, &s->queue.ready,
        &s->queue.delayed, &s->store.ops,          &s->commands.waiting,  &s->known,
        &s->unheard,       &s->loading.deployments};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        mu_list_init(lists[i]);
    }
    /* run_timer() finds the struct around a timer by its kind. */
    s->reconcile.all_timer.kind = TIMER_RECONCILE;
    s->reconcile.unsure_timer.kind = TIMER_UNSURE;
    s->scale_timer.kind = TIMER_SCALE;
    s->unsent_kills.timer.kind = TIMER_KILLS;
    s->demand.timer.kind = TIMER_REVIVE;
    s->demand.spread_timer.kind = TIMER_SPREAD;
    s->vacancies.timer.kind = TIMER_HOLD;
    s->store.retry_timer.kind = TIMER_STORE;
    s->store.slow_timer.kind = TIMER_STORE_SLOW;
    s->load_timer.kind = TIMER_LOAD;
    s->leaving.timer.kind = TIMER_LEAVING;
    s->rebalance.timer.kind = TIMER_MOVES;
    s->runs.timer.kind = TIMER_RUNS;
    s->homes.timer.kind = TIMER_HOMES;
    s->orphans.wait_timer.kind = TIMER_RETURNS;
    s->orphans.redeploy_timer.kind = TIMER_REDEPLOY;
    s->ports.range = cfg->local_port_max > cfg->local_port_min
                         ? (size_t)(cfg->local_port_max - cfg->local_port_min)
                         : 0;
    s->ports.uses = mu_xcalloc(s->ports.range, sizeof(*s->ports.uses));
    s->holdups = holdups_create();
    s->store.next_token = 1;
    s->store.part_max = SCHED_STORE_PART_MAX;
    return s;
}

void scheduler_destroy(struct scheduler *s)
{
    if (s == NULL) {
        return;
    }
    /* The calls below emit effects, such as answers to waiting commands. The caller has
     * given no list for them, so drop the effects. */
    struct scheduler_effects dropped = {0};
    emit_begin(s, &dropped);
    commands_fail_all(s, MU_E_NOT_LEADER, "the scheduler ends");
    begin_drop(s);
    drop_some(s, 0);
    scheduler_effects_release(&dropped);
    MU_VEC_RELEASE(&s->arena_apps);
    mu_arena_release(&s->arena);
    task_index_release(&s->tasks);
    mu_map_release(&s->agents);
    mu_map_release(&s->orphans.by_id);
    mu_map_release(&s->orphans.hosts);
    mu_map_release(&s->orphans.ended);
    mu_omap_release(&s->apps);
    mu_omap_release(&s->with_tasks);
    mu_omap_release(&s->queue.waiting);
    mu_omap_release(&s->needs);
    mu_omap_release(&s->bad_hosts);
    mu_omap_release(&s->vacancies.by_app);
    mu_omap_release(&s->vacancies.by_agent);
    mu_omap_release(&s->tree);
    mu_omap_release(&s->borrowers);
    mu_omap_release(&s->followers);
    mu_omap_release(&s->claims);
    mu_omap_release(&s->leaving.agents);
    mu_omap_release(&s->homes.all);
    mu_heap_release(&s->timers);
    free(s->ports.uses);
    holdups_destroy(s->holdups);
    const char *const texts[] = {s->cfg.name,       s->cfg.user,      s->cfg.role,
                                 s->cfg.hostname,   s->cfg.webui_url, s->cfg.principal,
                                 s->cfg.bridge_name};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        free((void *)(uintptr_t)texts[i]);
    }
    free(s);
}

static void stop(struct scheduler *s)
{
    /* The link may be up although the scheduler is stopped, so reset the link before
     * checking the scheduler's state. */
    if (s->link != LINK_DOWN) {
        s->link = mu_sm_move(&link_sm, s->link, LINK_DOWN);
    }
    if (s->state == SCHED_STOPPED) {
        return;
    }
    /* Answer the commands first. begin_drop() frees the commands whose change is
     * being stored. */
    commands_fail_all(s, MU_E_NOT_LEADER,
                      "leadership was lost; whether the change was stored is not known");
    begin_drop(s);
    s->state = mu_sm_move(&sched_sm, s->state, SCHED_STOPPED);
    (void)emit_event(s, MU_EV_LEADERSHIP_LOST);
    emit_log(s, MU_INFO, "app scheduler stopped");
}

/* Give up leadership because the state in memory may be wrong. This drops all state, as
 * SCHED_EV_STOP does. */
static void give_up(struct scheduler *s, const char *why)
{
    emit_log(s, MU_WARN,
             "giving up leadership, because another master may have changed the apps: "
             "reason=%s",
             why);
    stop(s);
    (void)emit(s, SCHED_FX_ABDICATE);
}

/* Return the reason why the request to the registry failed. */
static const char *reason_of(const struct scheduler_event *ev)
{
    return ev->text != NULL && ev->text[0] != '\0' ? ev->text : mu_strerror(ev->status);
}

/* Start to read the registry. This is also called to retry after a failed attempt. */
static void load(struct scheduler *s)
{
    /* A failed attempt may have loaded some of the records. */
    begin_drop(s);
}

/* A new leadership reads the registry only when the old state is gone. */
static void continue_drop(struct scheduler *s)
{
    drop_some(s, s->cfg.drop_at_once);
    if (!s->is_dropping && s->state == SCHED_LOADING) {
        emit(s, SCHED_FX_LOAD)->epoch = s->epoch;
    }
}

static void start(struct scheduler *s, uint64_t epoch)
{
    /* Drop the state of an earlier leadership. Another leader may have changed the
     * registry since then. */
    stop(s);
    s->epoch = epoch;
    s->state = mu_sm_move(&sched_sm, s->state, SCHED_LOADING);
    load(s);
}

static void on_scale_timer(struct scheduler *s, struct sched_timer *t)
{
    /* Surplus tasks may be killed from this moment on, so check every app. As in
     * Marathon, the scheduler repeats this check at regular intervals. */
    s->may_kill_surplus = true;
    s->secrets.may_sweep = true;
    hosts_forget_stale(s);
    mu_omap_foreach (e, &s->apps) {
        app_mark_dirty(s, e->value);
    }
    timer_set(s, t, later_ms(s->now.mono_ms, s->cfg.scale_apps_interval_ms));
}

static void run_timer(struct scheduler *s, struct sched_timer *t)
{
    switch ((enum sched_timer_kind)t->kind) {
    case TIMER_TASK:
        task_on_timer(s, mu_container_of(t, struct sched_task, timer));
        return;
    case TIMER_APP:
        queue_on_timer(s, mu_container_of(t, struct sched_app, launch.timer));
        return;
    case TIMER_SPREAD:
        s->demand.new_work = true;
        return;
    case TIMER_PORTS:
        app_mark_dirty(s, mu_container_of(t, struct sched_app, listeners.timer));
        return;
    case TIMER_HOLD:
        vacancies_retry(s);
        return;
    case TIMER_WALK:
        app_mark_dirty(s, mu_container_of(t, struct sched_app, walk_timer));
        return;
    case TIMER_AHEAD:
    case TIMER_PLACES:
        ahead_on_timer(s, t);
        return;
    case TIMER_RESOLVE:
        resolving_on_timer(s, t);
        return;
    case TIMER_RELEASE:
        app_mark_dirty(s, mu_container_of(t, struct sched_app, release_timer));
        return;
    case TIMER_RUNS:
        s->runs.must_sweep = true;
        return;
    case TIMER_KILLS:
        kills_on_timer(s);
        return;
    case TIMER_RECONCILE:
        reconcile_all(s);
        return;
    case TIMER_UNSURE:
        reconcile_unsure(s);
        return;
    case TIMER_SCALE:
        on_scale_timer(s, t);
        return;
    case TIMER_REVIVE:
    case TIMER_MOVES:
        /* demand_settle() and rebalance_settle() run in each step, and check the time. */
        return;
    case TIMER_STORE:
        store_on_retry_timer(s);
        return;
    case TIMER_STORE_SLOW:
        store_on_slow_timer(s);
        return;
    case TIMER_LOAD:
        load(s);
        return;
    case TIMER_LEAVING:
        leaving_on_timer(s);
        return;
    case TIMER_HOMES:
        homes_on_timer(s);
        return;
    case TIMER_PAUSE:
        pauses_end(s, mu_container_of(t, struct sched_home, pause.timer));
        return;
    case TIMER_RETURNS:
        orphans_on_wait_timer(s);
        return;
    case TIMER_REDEPLOY:
        s->orphans.may_redeploy = true;
        return;
    }
}

static void run_timers(struct scheduler *s)
{
    struct sched_timer *t;
    while (!s->is_dropping && (t = timer_take_due(s)) != NULL) {
        run_timer(s, t);
    }
}

static void on_task_updates(struct scheduler *s, const struct mu_msg *m)
{
    struct scheduler_container *c; /* not needed: progress is kept per instance */
    const struct mu_task_status *st = m->statuses;
    if (m->heartbeat_ms > 0 && st->source == MU_SOURCE_MASTER &&
        strcmp(st->reason, MU_REASON_KILL_HELD) == 0) {
        task_on_kill_held(s, task_of_update(s, &st->task_id, &c), st->message,
                          m->heartbeat_ms);
        return;
    }
    /* The check results in a message belong to the task of its first status. If the
     * message names a check, it has only the result of Mesos' general check. */
    bool is_part = m->checks.count > 0;
    for (size_t i = 0; i < m->status_count; i++) {
        task_on_update(s, &m->statuses[i], i == 0 && !is_part ? &m->results : NULL);
    }
    for (size_t i = 0; i < m->record_count; i++) {
        task_on_update(s, &m->records[i].status, &m->records[i].results);
    }
    if (is_part) {
        results_take_part(s, &m->statuses[0].task_id, RUNNER_MESOS_CHECK, &m->results);
    }
    /* An UPDATE with heartbeat_ms reports the progress of a task's launch. */
    if (m->heartbeat_ms > 0) {
        launch_time_on_progress(s, task_of_update(s, &st->task_id, &c), st->message,
                                m->heartbeat_ms);
    }
}

static void on_message(struct scheduler *s, const struct mu_msg *m)
{
    /* The scheduler subscribes only when it is ready. So this message belongs to an
     * earlier subscription. */
    if (s->state != SCHED_READY) {
        return;
    }
    if (m->type == MU_MSG_SUBSCRIBED) {
        link_on_subscribed(s, m);
        return;
    }
    if (m->type == MU_MSG_ERROR) {
        link_on_error(s, m);
        return;
    }
    if (s->link != LINK_SUBSCRIBED) {
        return; /* the message belongs to an earlier subscription */
    }
    if (m->type == MU_MSG_OFFERS) {
        offers_on_message(s, m);
    } else if (m->type == MU_MSG_RESCIND) {
        launch_on_rescind(s, m);
    } else if (m->type == MU_MSG_SET_CHECKS) {
        results_take_part(s, &m->task_id, RUNNER_PROCESS, &m->results);
    } else if (m->type == MU_MSG_PREPARED) {
        if (!resolving_on_message(s, m)) {
            ahead_on_message(s, m);
            rehearsal_on_message(s, m);
        }
    } else if (m->type == MU_MSG_UPDATE) {
        on_task_updates(s, m);
    } else if (m->type == MU_MSG_FAILURE && MU_ID_EMPTY(m->executor_id)) {
        /* A FAILURE without an executor id reports a lost agent. A FAILURE with an
         * executor id reports the end of an executor. That case is ignored, because
         * the status updates of its tasks report the end too. */
        emit_log(s, MU_WARN, "the master reports a lost agent: agent=%s", m->agent_id.s);
        leaving_forget(s, &m->agent_id);
        hosts_forget(s, m->agent_id.s);
        hosts_reconsider_native(s);
        reconcile_guarded(s, &m->agent_id);
        /* The master sends no update for idle volumes of an agent that is removed, nor
         * for tasks that it has not seen since a failover. Their instances would wait for
         * the agent until the next reconciliation. */
        if (m->text != NULL && strstr(m->text, "marked gone") != NULL) {
            reconcile_soon(s);
        }
    } else if (m->type == MU_MSG_HOST_STATE) {
        hosts_on_message(s, m);
        missing_on_host(s, m);
    } else if (m->type == MU_MSG_INVERSE_OFFERS || m->type == MU_MSG_RESCIND_INVERSE) {
        leaving_on_message(s, m);
    } else if (m->type == MU_MSG_AGENT_REPORT || m->type == MU_MSG_DESCRIPTIONS) {
        orphans_on_message(s, m);
    }
}

/* The registry has answered a commit. */
static void on_committed(struct scheduler *s, const struct scheduler_event *ev)
{
    const char *text = reason_of(ev);
    if (!answers_take(s, ev->token, ev->status, text)) {
        give_up(s, text);
    }
}

static void dispatch(struct scheduler *s, const struct scheduler_event *ev)
{
    switch ((enum scheduler_event_type)ev->type) {
    case SCHED_EV_TICK:
        /* scheduler_step() has run the timers already. */
        return;
    case SCHED_EV_START:
        start(s, ev->epoch);
        return;
    case SCHED_EV_STOP:
        stop(s);
        return;
    case SCHED_EV_ENTRY:
        load_entry(s, ev->record);
        return;
    case SCHED_EV_APP_LOADED:
        load_open_app(s, ev->text);
        return;
    case SCHED_EV_LOADED:
        load_finished(s, ev->status, reason_of(ev));
        return;
    case SCHED_EV_COMMITTED:
        on_committed(s, ev);
        return;
    case SCHED_EV_CONNECTED:
        link_on_connected(s);
        return;
    case SCHED_EV_DISCONNECTED:
        link_on_disconnected(s);
        return;
    case SCHED_EV_MESSAGE:
        on_message(s, ev->msg);
        return;
    case SCHED_EV_COMMAND:
        commands_add(s, ev->token, ev->command);
        return;
    case SCHED_EV_RUN_CHANGED:
        if (s->state == SCHED_READY) {
            runs_on_change(s, ev->text);
        }
        return;
    case SCHED_EV_NETWORK_CHANGED:
        s->demand.new_work = s->demand.new_work || s->demand.awaits_network;
        s->demand.awaits_network = false;
        return;
    case SCHED_EV_ROLE_CHANGED:
        if (s->state == SCHED_READY && app_get(s, ev->text) != NULL) {
            app_mark_dirty(s, app_get(s, ev->text));
        }
        return;
    case SCHED_EV_JOB_ANSWERED:
        runs_on_answer(s, ev->token, ev->status, reason_of(ev));
        return;
    }
}

/* Bring apps and deployments up to date. Updating an app or a deployment may mark others
 * as dirty, so repeat until nothing is dirty. Apps come first, because the progress of a
 * deployment depends on its apps. */
static void converge(struct scheduler *s)
{
    for (;;) {
        struct mu_list *n = mu_list_pop(&s->dirty_apps);
        if (n != NULL) {
            struct sched_app *a = mu_list_entry(n, struct sched_app, dirty);
            orphans_adopt(s, a);
            listeners_settle(s, a);
            order_settle(s, a);
            crashes_judge(s, a);
            resolving_settle(s, a);
            converge_app(s, a);
            release_judge(s, a);
            app_free_if_idle(s, a);
            continue;
        }
        n = mu_list_pop(&s->dirty_deployments);
        if (n == NULL) {
            return;
        }
        deployment_advance(s, mu_list_entry(n, struct deployment, dirty));
    }
}

/* Commands and launches change apps, so converge() runs again after commands_run() and
 * after offers_settle(). store_flush() and demand_settle() send the result of the whole
 * step to the registry and the master, so these two calls must come last. */
static void settle(struct scheduler *s, const struct scheduler_event *ev)
{
    converge(s);
    orphans_redeploy(s);
    commands_run(s);
    converge(s);
    rebalance_settle(s);
    converge(s);
    /* The registry answers many commits in a row, so these steps must be short. */
    if (ev->type != SCHED_EV_COMMITTED) {
        offers_settle(s);
    }
    converge(s);
    runs_sweep(s);
    orphans_wait_settle(s);
    link_settle(s);
    store_flush(s);
    demand_settle(s);
}

void scheduler_step(struct scheduler *s,
                    const struct scheduler_event *ev,
                    struct scheduler_effects *out)
{
    s->now = ev->now;
    s->kills_left = kills_per_step(s);
    emit_begin(s, out);
    if (ev->oldest != NULL) {
        s->commands.oldest = *ev->oldest;
    }
    /* Run overdue timers first. The event then finds the same state as if the timers had
     * fired on time. */
    run_timers(s);
    dispatch(s, ev);
    /* The event may have set a timer that is due at once. */
    run_timers(s);
    /* While records are missing, every decision could be wrong. So a scheduler that is
     * still loading only stores the changes of open apps (store/load.h). */
    if (s->state == SCHED_READY) {
        settle(s, ev);
    } else if (s->is_dropping) {
        continue_drop(s);
    } else if (s->loading.open.count > 0) {
        commands_run(s);
        store_flush(s);
    }
    s->out = NULL;
}

uint64_t scheduler_deadline_ms(const struct scheduler *s)
{
    if (s->offers.count > 0 || s->is_dropping) {
        return s->now.mono_ms; /* the next step continues this work */
    }
    const struct mu_heap_node *n = mu_heap_top(&s->timers);
    return n != NULL ? n->key : MU_NEVER_MS;
}
