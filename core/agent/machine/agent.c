/* The agent's entry points: create, destroy, step, deadline. structs.h has its data. */
#include "agent/machine/agent.h"

#include <stdlib.h>

#include "agent/machine/attachments.h"
#include "agent/machine/drain.h"
#include "agent/machine/effects.h"
#include "agent/machine/executors/addresses.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/executors/executors.h"
#include "agent/machine/gc.h"
#include "agent/machine/journal.h"
#include "agent/machine/offers.h"
#include "agent/machine/probes.h"
#include "agent/machine/progress.h"
#include "agent/machine/recovery.h"
#include "agent/machine/registration.h"
#include "agent/machine/replay.h"
#include "agent/machine/reservations.h"
#include "agent/machine/retirement.h"
#include "agent/machine/shutdown.h"
#include "agent/machine/structs.h"
#include "agent/machine/task_end.h"
#include "agent/machine/task_list.h"
#include "agent/machine/task_start.h"
#include "agent/machine/timers.h"
#include "agent/machine/updates.h"
#include "domain/uuid.h"

struct agent *agent_create(const struct agent_config *cfg)
{
    struct agent *a = MU_NEW(struct agent);
    a->cfg = *cfg;
    a->cfg.environment = (struct mu_pairs){0};
    mu_pairs_copy(&a->cfg.environment, &cfg->environment);
    mu_agent_info_copy(&a->info, &cfg->info);
    a->info.id = (struct mu_agent_id){0};
    a->work_dir = mu_xstrdup(cfg->work_dir);
    mu_prng_seed(&a->prng, cfg->seed);
    /* The random id of this process comes from a separate generator. Taking the id from
     * a->prng would shift the sequence that a->prng produces for a seed. */
    struct mu_prng own;
    mu_prng_seed(&own, ~cfg->seed);
    mu_uuid_draw(&own, &a->process);
    mu_omap_init(&a->tasks);
    mu_omap_init(&a->containers);
    mu_omap_init(&a->executors);
    mu_heap_init(&a->wakes);
    checks_plan_init(&a->plan, cfg->seed);
    a->master.register_at_ms = a->master.silence_at_ms = a->journal.heal_at_ms =
        a->withdraw_at_ms = a->disk.measure_at_ms = a->retirement_at_ms =
            a->shutdown.at_ms = MU_NEVER_MS;
    return a;
}

void agent_destroy(struct agent *a)
{
    if (a == NULL) {
        return;
    }
    agent_tasks_release(a);
    agent_executors_clear(a);
    mu_heap_release(&a->wakes);
    checks_plan_release(&a->plan);
    agent_journal_release(a);
    agent_garbage_clear(a);
    reservations_forget_all(a);
    attachments_forget_all(a);
    mu_agent_info_release(&a->info);
    mu_pairs_release(&a->cfg.environment);
    free(a->expelled_why);
    free(a->work_dir);
    free(a);
}

static void on_replay(struct agent *a, const struct agent_event *ev)
{
    MU_PRE(a->state == AGENT_REPLAYING);
    if (ev->type == AGENT_EV_REPLAY) {
        agent_replay(a, ev->record);
    } else {
        agent_recovery_begin(a);
    }
}

static void on_journalled(struct agent *a, const struct agent_event *ev)
{
    if (ev->status < 0 && agent_journal_fail(a, ev->token, ev->status)) {
        agent_disk_blame(a, ev->status);
        reservations_on_journal_failed(a);
    }
    /* Records become durable in the order of their tokens, so one token covers all
     * earlier records too. This loop also runs if the journal has failed. Running tasks
     * then continue and their updates are sent, although a crash of the agent would lose
     * these updates. */
    struct pending_record p;
    while (agent_journal_take(a, ev->token, &p)) {
        struct task *t = p.key == NULL ? NULL : mu_omap_get(&a->tasks, p.key);
        if (p.next == DURABLE_PREPARE_TASK && t != NULL && t->phase == PHASE_ACCEPTED) {
            agent_task_prepare(a, t);
        } else if (p.next == DURABLE_SEND_UPDATE && t != NULL) {
            agent_update_durable(a, t, &p.uuid);
        } else if (p.next == DURABLE_OPERATION) {
            reservations_on_journalled(a, &p.uuid);
        } else if (p.next == DURABLE_ATTACHED) {
            attachments_on_journalled(a, p.token);
        } else if (p.next == DURABLE_ADDRESS && t != NULL) {
            agent_executor_on_address_durable(a, t->executor);
        }
        free(p.key);
    }
}

static void on_compacted(struct agent *a, const struct agent_event *ev)
{
    bool had_failed = a->journal.has_failed;
    agent_journal_on_compacted(a, ev);
    if (had_failed && !a->journal.has_failed) {
        agent_executors_confirm_all(a);
    }
}

/* The framework has acknowledged an update. After the terminal update is acknowledged,
 * the agent may forget the task. */
static void on_acknowledged(struct agent *a, const struct mu_msg *m)
{
    struct task *ended = agent_update_on_acknowledged(a, m);
    if (ended != NULL) {
        agent_task_maybe_forget(a, ended);
    }
}

static void on_message(struct agent *a, const struct agent_event *ev)
{
    if (ev->link != a->master.id || a->master.id == 0 || a->state != AGENT_RUNNING) {
        return; /* the message came on an old link */
    }
    const struct mu_msg *m = ev->msg;
    agent_master_heard(a); /* every message shows that the master lives */
    if (m->type == MU_MSG_REGISTERED || m->type == MU_MSG_REREGISTERED) {
        agent_on_registered(a, m);
    } else if (m->type == MU_MSG_REFUSED) {
        agent_on_refused(a, m);
    } else if (m->type == MU_MSG_SHUTDOWN) {
        if (agent_master_is_newest(a, m)) {
            agent_on_shutdown(a, m);
        }
    } else if (m->type == MU_MSG_PING) {
        /* A ping only tests the link, so the agent need not be registered. */
        agent_emit_send(a, MU_MSG_PONG)->abilities = a->info.abilities;
        a->master.handles_shutdown |= m->latest_state == MU_DRAINING;
    } else if (!a->master.is_registered) {
        /* Until the agent is registered, the sender may be a master that was replaced:
         * see obey_or_reject() in registration.c. */
        agent_log(a, MU_WARN,
                  "message ignored, because the agent is not registered: type=%s",
                  mu_msg_type_name((enum mu_msg_type)m->type));
    } else if (m->type == MU_MSG_RUN_TASK && m->tasks[0]->executor == NULL) {
        agent_task_on_run(a, m);
    } else if (m->type == MU_MSG_RUN_TASK || m->type == MU_MSG_RUN_GROUP) {
        agent_executor_on_run(a, m);
    } else if (m->type == MU_MSG_SHUTDOWN_EXECUTOR) {
        agent_executor_on_shutdown(a, m);
    } else if (m->type == MU_MSG_EXECUTOR_DATA) {
        agent_executor_on_data(a, m);
    } else if (m->type == MU_MSG_UPDATE_FRAMEWORK) {
        agent_address_on_framework(a, m->framework);
    } else if (m->type == MU_MSG_KILL_TASK) {
        agent_task_on_kill(a, m);
    } else if (m->type == MU_MSG_ACK_UPDATE) {
        on_acknowledged(a, m);
    } else if (m->type == MU_MSG_SET_CHECKS) {
        agent_probes_on_set(a, m);
    } else if (m->type == MU_MSG_APPLY) {
        reservations_on_apply(a, m);
    } else if (m->type == MU_MSG_ACK_OPERATION) {
        reservations_on_acknowledged(a, m);
    } else if (m->type == MU_MSG_DRAIN) {
        agent_drain_on_message(a, m);
    } else {
        agent_log(a, MU_WARN, "message ignored, because agents do not handle it: type=%s",
                  mu_msg_type_name((enum mu_msg_type)m->type));
    }
}

static void on_exited(struct agent *a, const struct agent_event *ev)
{
    struct task *t = mu_omap_get(&a->containers, ev->container_id->s);
    /* The agent may have forgotten the task already. */
    if (t != NULL) {
        agent_task_on_exited(a, t, ev->exit);
    }
}

static void on_probed(struct agent *a, const struct agent_event *ev)
{
    struct task *t = agent_probes_on_probed(a, ev);
    if (t != NULL) {
        agent_task_kill(a, t, NULL);
    }
}

static void on_volumes(struct agent *a, const struct agent_event *ev)
{
    if (ev->type == AGENT_EV_VOLUMES) {
        reservations_on_volumes(a, ev);
    } else {
        attachments_on_answer(a, ev);
    }
}

static void run_timers(struct agent *a)
{
    struct task *t;
    enum task_timer which;
    while (agent_timer_take(a, &t, &which)) {
        switch (which) {
        case TIMER_KILL:
        case TIMER_DESTROY:
            agent_task_on_end_timer(a, t);
            break;
        case TIMER_STARTING:
            agent_progress_on_timer(a, t);
            break;
        case TIMER_RETRY:
            agent_update_on_retry(a, t);
            break;
        case TIMER_LATEST:
            agent_task_on_overdue(a, t);
            break;
        case TIMER_SUBSCRIBE:
            agent_executor_on_silence(a, t);
            break;
        case TIMER_COUNT:
            break;
        }
    }
}

static void settle_volumes(struct agent *a)
{
    struct task *t;
    const char *why;
    attachments_settle(a);
    while (attachments_take(a, &t, &why)) {
        agent_task_on_volumes(a, t, why);
    }
}

/* Do everything that is due, and handle the consequences of the event. The order matters.
 * Sandboxes are removed before the disk is checked, because the disk is full only if no
 * sandbox can be removed. The offers come after the disk and the journal, because a
 * failure of either withdraws the resources. The retirement depends on all other steps,
 * so it comes last. */
static void settle(struct agent *a)
{
    agent_registration_settle(a);
    run_timers(a);
    settle_volumes(a);
    agent_executors_settle(a);
    agent_probes_run_due(a);
    agent_garbage_collect(a);
    agent_journal_settle(a);
    agent_disk_settle(a, a->is_removing);
    bool must_tell_totals = reservations_settle(a);
    agent_offers_tell_lacks(a);
    bool must_tell_runtimes = agent_offers_tell_runtimes(a);
    if (agent_offers_settle(a) || must_tell_totals || must_tell_runtimes) {
        agent_reconnect(a);
    }
    agent_retirement_settle(a);
    agent_shutdown_settle(a);
}

static void
begin_step(struct agent *a, const struct agent_event *ev, struct agent_effects *out)
{
    a->now = ev->now;
    a->out = out;
    agent_offers_set_lacks(a, ev->lacks);
    agent_offers_set_runtimes(a, ev->runtimes);
    if (a->start_wall_ms == 0) { /* agent_create() does not know the time */
        a->start_wall_ms = ev->now.wall_ms;
    }
}

void agent_step(struct agent *a, const struct agent_event *ev, struct agent_effects *out)
{
    begin_step(a, ev, out);
    switch ((enum agent_event_type)ev->type) {
    case AGENT_EV_TICK:
        break;
    case AGENT_EV_REPLAY:
    case AGENT_EV_REPLAYED:
        on_replay(a, ev);
        break;
    case AGENT_EV_JOURNALLED:
        on_journalled(a, ev);
        break;
    case AGENT_EV_COMPACTED:
        on_compacted(a, ev);
        break;
    case AGENT_EV_MASTER:
        agent_link_changed(a, ev->link);
        break;
    case AGENT_EV_MESSAGE:
        on_message(a, ev);
        break;
    case AGENT_EV_CONTAINER:
        agent_recovery_on_container(a, ev);
        break;
    case AGENT_EV_RECOVERED:
        agent_recovery_end(a, ev);
        break;
    case AGENT_EV_CHOSEN:
        agent_task_on_chosen(a, ev);
        break;
    case AGENT_EV_PREPARED:
        agent_task_on_prepared(a, ev);
        break;
    case AGENT_EV_LAUNCHED:
        agent_task_on_launched(a, ev);
        break;
    case AGENT_EV_EXITED:
        on_exited(a, ev);
        break;
    case AGENT_EV_DESTROYED:
        agent_task_on_destroyed(a, ev);
        break;
    case AGENT_EV_PROBED:
        on_probed(a, ev);
        break;
    case AGENT_EV_REMOVED:
        agent_garbage_on_removed(a, ev);
        break;
    case AGENT_EV_ROOM:
        a->disk.is_asked = false;
        agent_disk_measured(a, ev->room);
        break;
    case AGENT_EV_SEEN:
        agent_progress_on_seen(a, ev);
        break;
    case AGENT_EV_RETIRE:
        agent_retire(a);
        break;
    case AGENT_EV_HOST_STOPS:
        agent_shutdown_begin(a);
        break;
    case AGENT_EV_VOLUMES:
    case AGENT_EV_ATTACHED:
    case AGENT_EV_DETACHED:
        on_volumes(a, ev);
        break;
    case AGENT_EV_SUBSCRIBED:
    case AGENT_EV_UNSUBSCRIBED:
    case AGENT_EV_CALLED:
    case AGENT_EV_SCHEDULER_DATA:
        agent_executor_on_event(a, ev);
        break;
    }
    if (a->state == AGENT_RUNNING) {
        settle(a); /* after every event, so that a late TICK delays nothing */
    }
    a->out = NULL;
}

static uint64_t earlier(uint64_t x, uint64_t y)
{
    return x < y ? x : y;
}

uint64_t agent_deadline_ms(const struct agent *a)
{
    /* During the recovery, the agent runs no timers. It only waits for events. */
    if (a->state != AGENT_RUNNING) {
        return MU_NEVER_MS;
    }
    uint64_t at = earlier(a->journal.heal_at_ms,
                          earlier(a->master.silence_at_ms, a->master.register_at_ms));
    const struct mu_heap_node *wake = mu_heap_top(&a->wakes);
    at = earlier(at, earlier(agent_garbage_deadline_ms(a), checks_deadline_ms(&a->plan)));
    at = earlier(at, earlier(a->disk.measure_at_ms, a->withdraw_at_ms));
    at = earlier(at, earlier(a->retirement_at_ms, reservations_deadline_ms(a)));
    at = earlier(at, earlier(a->shutdown.at_ms, attachments_deadline_ms(a)));
    return earlier(at, wake == NULL ? MU_NEVER_MS : wake->key);
}
