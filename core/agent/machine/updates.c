/* See updates.h. The agent sends only the oldest update of each task, and repeats it
 * after 10 s, then at doubled intervals of up to 10 min. It sends nothing while the link
 * is down. After each registration it sends the oldest update of every task at once. */
#include "agent/machine/updates.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/machine/drain.h"
#include "agent/machine/effects.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/journal.h"
#include "agent/machine/task_list.h"
#include "agent/machine/timers.h"
#include "domain/task.h"
#include "domain/uuid.h"

#define RETRY_MIN_MS 10000u
#define RETRY_MAX_MS 600000u
/* A custom executor may send updates faster than the framework acknowledges them. */
#define PENDING_MAX 1000u
#define PENDING_BYTES_MAX (8u * 1024 * 1024)
/* An update with more bytes than this is large. A large update must fit into a record of
 * the journal, in base64. After a registration, all of them must fit into the link's
 * queue. */
#define SMALL_BYTES_MAX (1024u * 1024)
#define LARGE_BYTES_MAX (10u * 1024 * 1024)
#define ALL_LARGE_BYTES_MAX (40u * 1024 * 1024)
#define FINISHED_MAX 32u

enum mu_task_state agent_update_state_for(const struct mu_framework_info *f,
                                          enum mu_task_state state)
{
    return (f->capabilities & MU_CAP_PARTITION_AWARE) != 0 ? state : MU_TASK_LOST;
}

static void fill_status(struct agent *a,
                        struct mu_task_status *s,
                        enum mu_task_state state,
                        const char *reason,
                        const char *message)
{
    s->agent_id = a->info.id;
    s->state = state;
    s->source = MU_SOURCE_AGENT;
    s->wall_ms = a->now.wall_ms;
    (void)snprintf(s->reason, sizeof(s->reason), "%s", reason == NULL ? "" : reason);
    task_status_set_message(s, message == NULL ? "" : message);
}

/* Return true if, in Mesos, the command executor would send this update. All other
 * updates come from the Mesos agent, and have one of the agent's reasons. */
static bool is_from_executor(enum mu_task_state state, const char *reason)
{
    static const char *const reasons[] = {AGENT_REASON_HEALTH, AGENT_REASON_CHECK,
                                          "REASON_COMMAND_EXECUTOR_FAILED",
                                          "REASON_MAX_COMPLETION_TIME_REACHED"};
    bool is_own = reason == NULL && state != MU_TASK_STAGING;
    for (size_t i = 0; i < MU_COUNT_OF(reasons) && reason != NULL; i++) {
        is_own = is_own || strcmp(reason, reasons[i]) == 0;
    }
    return is_own;
}

/* Fill in a status about a task that this agent has. */
static void fill_task_status(struct agent *a,
                             const struct task *t,
                             struct mu_task_status *s,
                             enum mu_task_state state,
                             const char *reason,
                             const char *message)
{
    s->task_id = t->info->id;
    s->framework_id = t->framework.id;
    s->container_id = t->container_id;
    fill_status(a, s, state, reason, message);
    memcpy(s->ip, t->ip, sizeof(s->ip));
    s->end = t->end;
    s->wait_status = t->wait_status;
    if (t->kind != KIND_GUEST && (t->framework.capabilities & MU_CAP_MESOS) != 0 &&
        is_from_executor(state, reason)) {
        s->source = MU_SOURCE_EXECUTOR;
    }
    /* The last check result of an ended task says nothing about why it has ended, unless
     * the agent has killed the task for being unhealthy. */
    struct check_health health = checks_health(&t->checks);
    if (!mu_task_state_is_terminal(state) || t->is_unhealthy) {
        s->has_healthy = health.is_known;
        s->healthy = health.is_good;
    }
}

static bool is_about_checks(const struct mu_task_status *s)
{
    return s->state == MU_TASK_RUNNING && (strcmp(s->reason, AGENT_REASON_HEALTH) == 0 ||
                                           strcmp(s->reason, AGENT_REASON_CHECK) == 0);
}

void agent_update_remove(struct task *t, size_t i)
{
    free(t->updates.v[i].data);
    MU_VEC_REMOVE(&t->updates, i);
}

static void add_to_queue(struct agent *a, struct task *t, const struct update *u)
{
    size_t n = t->updates.count;
    /* The updates of a custom executor are never replaced, because it expects an
     * acknowledgement for each of them. */
    if (n > 0 && t->kind != KIND_GUEST && is_about_checks(&u->status) &&
        is_about_checks(&t->updates.v[n - 1].status)) {
        /* Replace the older update, even if it was sent already. Its acknowledgement then
         * matches no update and is ignored. */
        agent_update_remove(t, n - 1);
        if (n == 1) {
            agent_timer_set(a, t, TIMER_RETRY, MU_NEVER_MS);
        }
    }
    /* Updates about an executor's container are only journalled. They are never sent. */
    if (!agent_task_is_hidden(t)) {
        MU_VEC_PUSH(&t->updates, *u);
    }
    /* The health of a task may change thousands of times. Of consecutive updates with the
     * same state, the history keeps only the newest, so it stays short. */
    size_t last = t->history.count;
    if (last > 0 && t->history.v[last - 1].state == u->status.state) {
        t->history.v[last - 1] = u->status;
    } else {
        MU_VEC_PUSH(&t->history, u->status);
    }
    t->state = u->status.state;
    t->terminal = mu_task_state_is_terminal((enum mu_task_state)t->state);
    t->terminal_acknowledged = agent_task_is_hidden(t) && t->terminal;
    if (t->terminal) {
        agent_task_ended(a);
    }
    if (t->executor != NULL) {
        agent_executor_mark(a, t->executor);
    }
}

void agent_update_replay(struct agent *a,
                         struct task *t,
                         const struct mu_task_status *s,
                         const char *data,
                         size_t data_len)
{
    const struct update u = {.status = *s,
                             .durable = true,
                             .data = data_len > 0 ? mu_xmemdup(data, data_len) : NULL,
                             .data_len = data_len};
    add_to_queue(a, t, &u);
}

/* Queue an update and journal it. */
static void add(struct agent *a, struct task *t, const struct update *u)
{
    enum mu_task_state state = (enum mu_task_state)u->status.state;
    /* Updates about checks have the state TASK_RUNNING too. Only the first TASK_RUNNING
     * shows when the task started to run. */
    if (state == MU_TASK_RUNNING && t->running_wall_ms == 0) {
        t->running_wall_ms = a->now.wall_ms;
    }
    t->context = agent_task_context(t); /* the update may outlive the executor */
    add_to_queue(a, t, u);
    if (!agent_task_is_hidden(t)) {
        a->valid_updates++;
        a->ended[state] += t->terminal;
        /* As in Mesos, a task without an executor of its own also counts as an
         * executor. */
        a->ended_executors += t->terminal && t->kind == KIND_COMMAND;
    }
    agent_journal_add_update(a, t, u);
    if (t->kind == KIND_NESTED) {
        struct agent_effect *fx = agent_emit(a, AGENT_FX_TELL);
        fx->container_id = t->container_id;
        mu_msg_init(&fx->msg, MU_MSG_STATUS_UPDATE);
        mu_msg_add_status(&fx->msg, &u->status);
    }
}

/* Frameworks of Mesos replace a task that is lost with its agent, but not one that is
 * killed. So they must not see the kills of a retiring agent. */
static void explain_retirement(const struct task *t, struct mu_task_status *s)
{
    bool is_ended = s->state == MU_TASK_KILLED ||
                    (s->source == MU_SOURCE_AGENT &&
                     strcmp(s->reason, "REASON_EXECUTOR_TERMINATED") == 0);
    if (t->is_retired && is_ended && (t->framework.capabilities & MU_CAP_MESOS) != 0) {
        s->state = agent_update_state_for(&t->framework, MU_TASK_GONE);
        (void)snprintf(s->reason, sizeof(s->reason), "REASON_AGENT_REMOVED");
    }
}

void agent_update_add(struct agent *a,
                      struct task *t,
                      enum mu_task_state state,
                      const char *reason,
                      const char *message)
{
    MU_PRE(!t->terminal);
    struct update u = {0};
    fill_task_status(a, t, &u.status, state, reason, message);
    agent_drain_explain(a, t, &u.status);
    explain_retirement(t, &u.status);
    mu_uuid_draw(&a->prng, &u.status.uuid);
    add(a, t, &u);
}

/* ---- updates of custom executors ---- */

void agent_update_confirm(struct agent *a,
                          const struct executor *e,
                          const struct mu_task_status *s)
{
    struct mu_msg *m = agent_emit_tell(a, e, MU_MSG_ACK_UPDATE);
    m->task_id = s->task_id;
    m->uuid = s->uuid;
}

/* Tell the custom executor that the journal has its update. */
static void confirm(struct agent *a, const struct task *t, struct update *u)
{
    bool is_own = t->kind == KIND_GUEST && u->status.source == MU_SOURCE_EXECUTOR;
    if (is_own && !u->is_confirmed && t->executor != NULL) {
        u->is_confirmed = true;
        agent_update_confirm(a, t->executor, &u->status);
    }
}

void agent_update_confirm_all(struct agent *a, struct task *t)
{
    for (size_t i = 0; i < t->updates.count; i++) {
        if (t->updates.v[i].durable) {
            confirm(a, t, &t->updates.v[i]);
        }
    }
}

/* Has the executor sent this update before? */
static bool is_known(struct agent *a, struct task *t, const struct mu_task_status *s)
{
    const struct mu_uuid *uuid = &s->uuid;
    for (size_t i = 0; i < t->updates.count; i++) {
        struct update *u = &t->updates.v[i];
        if (strcmp(u->status.uuid.s, uuid->s) == 0) {
            /* The executor has missed the acknowledgement. Send it again now, or as soon
             * as the journal has the update. */
            u->is_confirmed = false;
            if (u->durable && !a->journal.has_failed) {
                confirm(a, t, u);
            }
            return true;
        }
    }
    for (size_t i = 0; i < t->finished.count; i++) {
        if (strcmp(t->finished.v[i].s, uuid->s) == 0) {
            agent_update_confirm(a, t->executor, s);
            return true;
        }
    }
    return false;
}

/* The sum over either the large or the small updates of t. */
static size_t pending_bytes(const struct task *t, bool are_large)
{
    size_t bytes = 0;
    for (size_t i = 0; i < t->updates.count; i++) {
        size_t len = t->updates.v[i].data_len;
        bytes += (len > SMALL_BYTES_MAX) == are_large ? len : 0;
    }
    return bytes;
}

/* Give u the whole TaskStatus of the executor. If that is too large, the framework still
 * gets the state, because the executor would not repeat the update. */
static void take_data(struct agent *a, struct update *u, const struct mu_msg *m)
{
    size_t all = m->data_len;
    if (m->data_len > SMALL_BYTES_MAX) {
        mu_omap_foreach (e, &a->tasks) {
            all += pending_bytes(e->value, true);
        }
    }
    if (m->data_len <= LARGE_BYTES_MAX && all <= ALL_LARGE_BYTES_MAX) {
        u->data = m->data_len > 0 ? mu_xmemdup(m->data, m->data_len) : NULL;
        u->data_len = m->data_len;
        return;
    }
    mu_auto_free char *text =
        mu_xasprintf("The agent has dropped the data and labels of this status of %zu "
                     "bytes, because %s. %s",
                     m->data_len,
                     m->data_len > LARGE_BYTES_MAX
                         ? "the limit is 10 MiB"
                         : "40 MiB of large statuses are not acknowledged yet",
                     u->status.message);
    task_status_set_message(&u->status, text);
    agent_log(a, MU_WARN,
              "data of an update dropped, because it is too large: task=%s bytes=%zu",
              u->status.task_id.s, m->data_len);
}

/* Keep the result of the executor's check, for the master's answers to RECONCILE. */
static void take_result(struct task *t, const struct mu_msg *m)
{
    for (size_t i = 0; i < t->checks.list.count && m->results.count > 0; i++) {
        if (t->checks.list.v[i].purpose == MU_CHECK_GENERAL) {
            struct mu_check_result *r = &t->checks.results.v[i];
            r->is_known = m->results.v[0].is_known;
            r->is_good = m->results.v[0].is_good;
            r->status = m->results.v[0].status;
        }
    }
}

/* Return true if the queue of t is too full for another update. A terminal update is
 * always accepted, because a task has only one such update. Also, the executor would not
 * repeat a dropped update until it subscribes again. */
static bool is_full(const struct task *t, const struct mu_msg *m)
{
    size_t bytes =
        pending_bytes(t, false) + (m->data_len > SMALL_BYTES_MAX ? 0 : m->data_len);
    return !mu_task_state_is_terminal((enum mu_task_state)m->statuses[0].state) &&
           (t->updates.count >= PENDING_MAX || bytes > PENDING_BYTES_MAX);
}

bool agent_update_pass(struct agent *a, struct task *t, const struct mu_msg *m)
{
    const struct mu_task_status *s = &m->statuses[0];
    if (is_known(a, t, s)) {
        return false;
    }
    /* A task ends only once. Acknowledge the update anyway, so that the executor does not
     * repeat it. */
    if (t->terminal) {
        a->invalid_updates++;
        agent_log(a, MU_WARN, "update ignored, because the task has ended: task=%s",
                  t->info->id.s);
        agent_update_confirm(a, t->executor, s);
        return false;
    }
    if (is_full(t, m)) {
        agent_log(a, MU_WARN,
                  "update ignored, because the framework has yet to acknowledge others: "
                  "task=%s waiting=%zu",
                  t->info->id.s, t->updates.count);
        return false;
    }
    struct update u = {.status = *s};
    take_data(a, &u, m);
    take_result(t, m);
    u.status.task_id = t->info->id;
    u.status.framework_id = t->framework.id;
    u.status.agent_id = a->info.id;
    u.status.source = MU_SOURCE_EXECUTOR;
    if (MU_ID_EMPTY(u.status.container_id)) {
        u.status.container_id = t->container_id;
    } else if (strcmp(u.status.container_id.s, t->container_id.s) != 0) {
        t->context.parent = t->container_id; /* the task has a nested container */
    }
    if (u.status.ip[0] == '\0') { /* the address at which the task can be reached */
        (void)snprintf(u.status.ip, sizeof(u.status.ip), "%s",
                       t->ip[0] != '\0'     ? t->ip
                       : a->info.ip != NULL ? a->info.ip
                                            : "");
    }
    u.status.wall_ms = s->wall_ms == 0 ? a->now.wall_ms : s->wall_ms;
    agent_drain_explain(a, t, &u.status);
    explain_retirement(t, &u.status);
    add(a, t, &u);
    return true;
}

/* The framework has acknowledged the oldest update of t. */
static void finish_head(struct agent *a, struct task *t)
{
    if (t->kind == KIND_GUEST) {
        confirm(a, t, &t->updates.v[0]);
        agent_update_remember(t, &t->updates.v[0].status.uuid);
    }
    agent_update_remove(t, 0);
}

void agent_update_remember(struct task *t, const struct mu_uuid *uuid)
{
    MU_VEC_PUSH(&t->finished, *uuid);
    if (t->finished.count > FINISHED_MAX) {
        MU_VEC_REMOVE(&t->finished, 0);
    }
}

/* ---- sending ---- */

/* A task that has ended may still have external volumes on this host. Until they are
 * detached, the agent must not report the end to the master: see attachments.h. */
static bool is_end_secret(const struct task *t)
{
    return t->terminal && t->volume_count > 0;
}

const struct mu_task_status *agent_update_newest_told(const struct task *t)
{
    size_t skipped = is_end_secret(t) ? 1 : 0;
    return t->history.count > skipped ? &t->history.v[t->history.count - 1 - skipped]
                                      : NULL;
}

static struct mu_msg *
send_status(struct agent *a, const struct task *t, const struct mu_task_status *s)
{
    struct mu_msg *m = agent_emit_send(a, MU_MSG_STATUS_UPDATE);
    m->framework_id = t->framework.id;
    m->task_id = t->info->id;
    /* s may be old, because it is repeated until it is acknowledged. The master also
     * needs the newest state, because it offers the resources of an ended task at
     * once. */
    const struct mu_task_status *newest = agent_update_newest_told(t);
    m->latest_state = newest != NULL ? newest->state : MU_TASK_STAGING;
    mu_msg_add_status(m, s);
    m->context = agent_task_context(t);
    mu_check_results_copy(&m->results, &t->checks.results);
    /* In Mesos, a task that names no executor runs in a command executor that has the
     * task's id. */
    if (t->kind == KIND_COMMAND) {
        memcpy(m->executor_id.s, t->info->id.s, sizeof(m->executor_id.s));
    } else {
        m->executor_id = t->info->executor->id;
    }
    return m;
}

/* Send the oldest update of t, if it is durable, and plan to repeat it. */
static void send_head(struct agent *a, struct task *t)
{
    /* After a crash the agent would not know an update that the journal does not contain,
     * and might report something else. So the update waits until it is durable. */
    if (!a->master.is_registered || t->updates.count == 0 || !t->updates.v[0].durable) {
        return;
    }
    if (t->updates.count == 1 && is_end_secret(t)) {
        return; /* agent_update_release() sends it */
    }
    const struct update *u = &t->updates.v[0];
    mu_msg_set_data(send_status(a, t, &u->status), u->data, u->data_len);
    agent_timer_set(a, t, TIMER_RETRY, a->now.mono_ms + t->retry_interval_ms);
}

void agent_update_durable(struct agent *a, struct task *t, const struct mu_uuid *uuid)
{
    for (size_t i = 0; i < t->updates.count; i++) {
        if (strcmp(t->updates.v[i].status.uuid.s, uuid->s) == 0) {
            t->updates.v[i].durable = true;
            if (!a->journal.has_failed) {
                confirm(a, t, &t->updates.v[i]);
            }
            if (t->executor != NULL) {
                agent_executor_mark(a, t->executor);
            }
            if (i == 0) { /* later updates wait until the first is acknowledged */
                t->retry_interval_ms = RETRY_MIN_MS;
                send_head(a, t);
            }
            return;
        }
    }
}

void agent_update_release(struct agent *a, struct task *t)
{
    if (t->terminal && t->updates.count == 1) {
        t->retry_interval_ms = RETRY_MIN_MS;
        send_head(a, t);
    }
}

struct task *agent_update_on_acknowledged(struct agent *a, const struct mu_msg *m)
{
    struct task *t = agent_task_find(a, &m->framework_id, &m->task_id);
    if (t == NULL || t->updates.count == 0 ||
        strcmp(t->updates.v[0].status.uuid.s, m->uuid.s) != 0) {
        return NULL; /* a repeat, or the update was replaced or never journalled */
    }
    bool terminal =
        mu_task_state_is_terminal((enum mu_task_state)t->updates.v[0].status.state);
    agent_journal_add(a, AGENT_REC_ACK, t)->uuid = m->uuid;
    finish_head(a, t);
    agent_timer_set(a, t, TIMER_RETRY, MU_NEVER_MS);
    t->retry_interval_ms = RETRY_MIN_MS;
    t->terminal_acknowledged = t->terminal_acknowledged || terminal;
    send_head(a, t);
    return terminal ? t : NULL;
}

void agent_update_resend_all(struct agent *a)
{
    mu_omap_foreach (e, &a->tasks) {
        struct task *t = e->value;
        /* The retry interval may have grown on the old link, so reset it. */
        t->retry_interval_ms = RETRY_MIN_MS;
        send_head(a, t);
    }
}

void agent_update_pause(struct agent *a)
{
    mu_omap_foreach (e, &a->tasks) {
        agent_timer_set(a, e->value, TIMER_RETRY, MU_NEVER_MS);
    }
}

/* A framework that does not answer may be overloaded, so each wait is twice as long. */
void agent_update_on_retry(struct agent *a, struct task *t)
{
    t->retry_interval_ms =
        t->retry_interval_ms * 2 > RETRY_MAX_MS ? RETRY_MAX_MS : t->retry_interval_ms * 2;
    send_head(a, t);
}

void agent_update_tell(struct agent *a,
                       struct task *t,
                       const char *reason,
                       const char *message)
{
    if (a->master.is_registered && t->state == MU_TASK_RUNNING) {
        struct mu_task_status s = {0};
        fill_task_status(a, t, &s, MU_TASK_RUNNING, reason, message);
        (void)send_status(a, t, &s);
    }
}

void agent_update_tell_progress(struct agent *a,
                                struct task *t,
                                const char *message,
                                uint64_t next_ms)
{
    if (a->master.is_registered && t->state == MU_TASK_STARTING) {
        struct mu_task_status s = {0};
        fill_task_status(a, t, &s, MU_TASK_STARTING, NULL, message);
        send_status(a, t, &s)->heartbeat_ms = next_ms;
    }
}

void agent_update_unkept(struct agent *a,
                         const struct mu_framework_id *f,
                         const struct mu_task_id *t,
                         enum mu_task_state state,
                         const char *reason,
                         const char *message)
{
    /* Without a link, drop the update. When the agent registers again, the master asks
     * about each task that the registration lacks. */
    if (a->master.id == 0) {
        return;
    }
    struct mu_task_status s = {.task_id = *t, .framework_id = *f};
    fill_status(a, &s, state, reason, message);
    mu_uuid_draw(&a->prng, &s.uuid);
    struct mu_msg *m = agent_emit_send(a, MU_MSG_STATUS_UPDATE);
    m->framework_id = *f;
    m->task_id = *t;
    m->latest_state = state;
    mu_msg_add_status(m, &s);
}
