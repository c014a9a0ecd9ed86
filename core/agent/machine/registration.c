/* See registration.h. */
#include "agent/machine/registration.h"

#include <string.h>

#include "agent/machine/drain.h"
#include "agent/machine/effects.h"
#include "agent/machine/executors/addresses.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/journal.h"
#include "agent/machine/offers.h"
#include "agent/machine/progress.h"
#include "agent/machine/reservations.h"
#include "agent/machine/task_list.h"
#include "agent/machine/updates.h"

#define BACKOFF_MAX_MS 60000u
#define RETRY_MIN_MS 500u /* the master needs time to write the admission */
#define REFUSED_WAIT_MS 5000u
/* A master that has lost the leadership may not know this until its ZooKeeper session
 * ends. So the agent ignores a leader with an older epoch. But the epochs start again at
 * a low number if ZooKeeper's data is deleted. The agent assumes such a deletion when the
 * newest known leader has been silent for this long, and then accepts an older epoch. */
#define OLD_LEADER_MS 120000u
/* The same time for an agent that follows an election. An election names a deposed master
 * only for moments, so a master that it keeps naming is the leader. */
#define ELECTED_LEADER_MS 15000u
/* The longest pause before the agent asks again after it has rejected a master. */
#define REJECTED_WAIT_MAX_S 5u

/* A random time between 0 and f * 2^n, where f is the configured back-off and n the
 * number of attempts. The limit is one minute. */
static uint64_t backoff(struct agent *a)
{
    uint64_t bound = a->cfg.registration_backoff_ms;
    for (unsigned i = 0; i < a->master.attempts && bound < BACKOFF_MAX_MS; i++) {
        bound *= 2;
    }
    bound = bound > BACKOFF_MAX_MS ? BACKOFF_MAX_MS : bound;
    return mu_prng_range(&a->prng, 0, bound);
}

void agent_want_registration(struct agent *a)
{
    if (a->master.id == 0 || a->state != AGENT_RUNNING || a->master.is_registered ||
        a->retirement >= RETIREMENT_LEAVING) {
        return;
    }
    a->master.attempts = 0;
    /* The first registration starts at once. Later ones wait for a short random time,
     * because many agents may come back together after a failover of the master. */
    uint64_t spread = a->cfg.registration_backoff_ms / 10;
    a->master.register_at_ms =
        a->now.mono_ms +
        (a->master.was_registered ? mu_prng_range(&a->prng, 0, spread) : 0);
    /* After one rejection, the next master is probably the newest one. After more, the
     * agent probably reaches the same master again and again. */
    unsigned wait_s = a->master.rejections > 0 ? a->master.rejections - 1 : 0;
    a->master.register_at_ms +=
        UINT64_C(1000) * (wait_s < REJECTED_WAIT_MAX_S ? wait_s : REJECTED_WAIT_MAX_S);
}

void agent_link_changed(struct agent *a, uint64_t link)
{
    a->master.id = link;
    a->master.was_told_shutdown = a->master.handles_shutdown = false;
    a->master.is_registered = false;
    a->master.register_at_ms = a->master.silence_at_ms = MU_NEVER_MS;
    agent_update_pause(a);
    agent_want_registration(a);
}

void agent_reconnect(struct agent *a)
{
    if (a->master.id != 0) {
        agent_emit(a, AGENT_FX_RECONNECT)->link = a->master.id;
        agent_link_changed(a, 0);
    }
}

size_t agent_task_count(const struct agent *a)
{
    return a->tasks.count;
}

/* Report t in a REREGISTER message. The record contains the update that the framework has
 * not acknowledged yet, or the newest update if all are acknowledged. */
static void add_record(struct mu_msg *m, const struct task *t)
{
    const struct mu_task_status *newest = agent_update_newest_told(t);
    struct mu_task_record r = {.info = t->info,
                               .state = newest != NULL ? newest->state : MU_TASK_STAGING,
                               .terminal_acknowledged = t->terminal_acknowledged,
                               .results = t->checks.results,
                               .context = agent_task_context(t)};
    /* Leave out a terminal update that is held back until the task's volumes are
     * detached. */
    bool is_told = t->updates.count > 1 || (newest != NULL && newest->state == t->state);
    if (t->updates.count > 0 && is_told) {
        r.status = t->updates.v[0].status;
    } else if (newest != NULL) {
        r.status = *newest;
    } else {
        r.status = (struct mu_task_status){.task_id = t->info->id,
                                           .framework_id = t->framework.id,
                                           .agent_id = m->agent_id,
                                           .state = MU_TASK_STAGING,
                                           .source = MU_SOURCE_AGENT};
    }
    mu_msg_add_record(m, &r);
    /* List each framework only once. */
    for (size_t i = 0; i < m->framework_count; i++) {
        if (strcmp(m->frameworks[i].id.s, t->framework.id.s) == 0) {
            return;
        }
    }
    mu_msg_add_framework(m, &t->framework);
}

/* Send the agent's info and all its tasks. Plan the next try, in case no answer comes. */
static void send_registration(struct agent *a)
{
    bool again = !MU_ID_EMPTY(a->info.id);
    struct mu_msg *m = agent_emit_send(a, again ? MU_MSG_REREGISTER : MU_MSG_REGISTER);
    struct mu_agent_info *info = mu_msg_set_agent(m, &a->info);
    m->uuid = a->process;
    /* The master offers only resources that the agent has registered with. */
    if (a->is_withdrawn) {
        mu_msg_set_text(m, agent_unwell(a));
        mu_resources_release(&info->resources);
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct task *t = e->value;
        if (!agent_task_is_hidden(t)) {
            add_record(m, t);
        }
    }
    mu_omap_foreach (e, &a->executors) {
        const struct executor *x = e->value;
        if (x->state != EXECUTOR_TERMINATED) {
            mu_msg_add_executor(m, x->info);
        }
    }
    agent_addresses_report(a, m);
    reservations_add_statuses(a, m);
    a->master.attempts++;
    uint64_t wait = backoff(a);
    a->master.register_at_ms =
        a->now.mono_ms + (wait < RETRY_MIN_MS ? RETRY_MIN_MS : wait);
}

void agent_registration_settle(struct agent *a)
{
    if (a->now.mono_ms >= a->master.silence_at_ms) {
        agent_log(a, MU_WARN,
                  "the master is silent, so the agent connects again: silence_ms=%llu",
                  (unsigned long long)a->master.silence_ms);
        agent_reconnect(a);
    }
    if (a->now.mono_ms >= a->master.register_at_ms) {
        send_registration(a);
    }
}

void agent_master_heard(struct agent *a)
{
    /* Until the agent is registered, it does not know if the sender is the newest
     * leader. */
    if (a->master.is_registered) {
        a->master.epoch_heard_ms = a->now.mono_ms;
    }
    if (a->master.is_registered && a->master.silence_ms != 0) {
        a->master.silence_at_ms = a->now.mono_ms + a->master.silence_ms;
    }
}

/* The master lists tasks that it expects on this agent. Report TASK_GONE for each such
 * task that the agent does not have. Otherwise the master would wait for them forever. */
static void report_unknown(struct agent *a, const struct mu_msg *m)
{
    for (size_t i = 0; i < m->status_count; i++) {
        const struct mu_task_status *s = &m->statuses[i];
        if (agent_task_find(a, &s->framework_id, &s->task_id) == NULL) {
            agent_update_unkept(a, &s->framework_id, &s->task_id, MU_TASK_GONE,
                                "REASON_RECONCILIATION",
                                "Reconciliation: task unknown to the agent");
        }
    }
}

/* Obey the leader of this epoch from now on. The journal gets the epoch before any record
 * that results from this leader's commands. */
static void obey(struct agent *a, uint64_t epoch)
{
    a->master.rejections = 0;
    a->master.rejected_epoch = 0;
    if (a->master.epoch != epoch) {
        a->master.epoch = epoch;
        agent_journal_add(a, AGENT_REC_EPOCH, NULL)->epoch = epoch;
    }
}

/* Obey the sender of m, or reject it and look for another master. The agent obeys only
 * the newest leader that it knows, also after a restart. */
static bool obey_or_reject(struct agent *a, const struct mu_msg *m)
{
    if (m->epoch >= a->master.epoch) {
        obey(a, m->epoch);
        return true;
    }
    uint64_t patience_ms = a->cfg.follows_election ? ELECTED_LEADER_MS : OLD_LEADER_MS;
    if (a->now.mono_ms - a->master.epoch_heard_ms >= patience_ms) {
        agent_log(
            a, MU_WARN,
            "the agent follows a master with an older epoch, because the newest one is "
            "silent (has the election lost its data?): epoch=%llu newest_epoch=%llu",
            (unsigned long long)m->epoch, (unsigned long long)a->master.epoch);
        obey(a, m->epoch);
        return true;
    }
    agent_log(
        a, m->epoch != a->master.rejected_epoch ? MU_WARN : MU_DEBUG,
        "the agent ignores a master that was replaced, and looks for the newest one: "
        "epoch=%llu newest_epoch=%llu",
        (unsigned long long)m->epoch, (unsigned long long)a->master.epoch);
    a->master.rejections++;
    a->master.rejected_epoch = m->epoch;
    agent_reconnect(a);
    return false;
}

bool agent_master_is_newest(struct agent *a, const struct mu_msg *m)
{
    return m->epoch == 0 || obey_or_reject(a, m);
}

void agent_on_registered(struct agent *a, const struct mu_msg *m)
{
    if (MU_ID_EMPTY(m->agent_id) || !obey_or_reject(a, m)) {
        return;
    }
    /* This is the first registration, and the master has chosen the id. */
    if (MU_ID_EMPTY(a->info.id)) {
        a->info.id = m->agent_id;
        agent_journal_add(a, AGENT_REC_ID, NULL)->agent_id = m->agent_id;
    } else if (strcmp(a->info.id.s, m->agent_id.s) != 0) {
        agent_log(a, MU_WARN,
                  "the master's answer is for another agent, waiting for the next one: "
                  "agent=%s other=%s",
                  a->info.id.s, m->agent_id.s);
        return;
    }
    bool first = !a->master.is_registered;
    a->master.is_registered = a->master.was_registered = true;
    a->master.register_at_ms = MU_NEVER_MS;
    a->master.silence_ms = m->heartbeat_ms;
    agent_master_heard(a);
    if (m->type == MU_MSG_REGISTERED) {
        a->master.registered_wall_ms = a->now.wall_ms;
    } else {
        a->master.reregistered_wall_ms = a->now.wall_ms;
    }
    /* The master may have changed, so send all unacknowledged updates again. */
    if (first) {
        agent_drain_forget(a);
        if (m->type == MU_MSG_REGISTERED) {
            agent_log(a, MU_INFO, "registered with the master: agent=%s", a->info.id.s);
        } else {
            agent_log(a, MU_INFO, "re-registered with the master: agent=%s",
                      a->info.id.s);
        }
        agent_update_resend_all(a);
        reservations_report_anew(a);
        agent_progress_tell_anew(a);
        agent_executors_mark_all(a); /* some may have ended in the meantime */
    }
    report_unknown(a, m);
}

void agent_on_refused(struct agent *a, const struct mu_msg *m)
{
    agent_log(a, MU_WARN, "the master refused this agent, trying again: reason=%s",
              m->text == NULL ? "no reason given" : m->text);
    a->master.is_registered = false;
    a->master.attempts++;
    a->master.register_at_ms = a->now.mono_ms + REFUSED_WAIT_MS + backoff(a);
}
