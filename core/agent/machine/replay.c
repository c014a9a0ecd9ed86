/* See replay.h. */
#include "agent/machine/replay.h"

#include <string.h>

#include "agent/machine/attachments.h"
#include "agent/machine/executors/addresses.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/gc.h"
#include "agent/machine/reservations.h"
#include "agent/machine/task_list.h"
#include "agent/machine/updates.h"

static void forget_all(struct agent *a)
{
    agent_tasks_clear(a);
    agent_executors_clear(a);
    agent_garbage_clear(a);
    reservations_forget_all(a);
    attachments_forget_all(a);
    a->info.id = (struct mu_agent_id){0};
    a->master.epoch = 0;
}

/* The work_dir may have been moved or copied since the record was written. So take only
 * the last components of the stored path, slaves/ID/frameworks/ID/executors/ID/runs/ID,
 * and put the current work_dir before them. For a task of a group, the path ends with an
 * additional tasks/ID. */
static char *find_sandbox(const struct agent *a, const char *stored)
{
    if (stored == NULL) {
        return NULL;
    }
    const char *at = stored + strlen(stored);
    for (int names = 1; names <= 10 && at > stored; names++) {
        do {
            at--;
        } while (at > stored && *at != '/');
        if (names % 2 == 0 && strncmp(at, "/slaves/", strlen("/slaves/")) == 0) {
            return mu_xasprintf("%s%s", a->work_dir, at);
        }
    }
    return mu_xstrdup(stored);
}

/* Find or add the executor of a task. A TASK record also describes the task's executor,
 * so no separate record creates an executor. */
static struct executor *
find_executor(struct agent *a, const struct agent_record *r, const char *sandbox)
{
    if (r->kind == KIND_COMMAND || r->task->executor == NULL) {
        return NULL;
    }
    struct executor *e = mu_omap_get(&a->executors, r->executor.s);
    if (e == NULL) {
        /* The sandbox of a task of a group is <executor's sandbox>/tasks/<id>. */
        mu_auto_free char *own =
            r->kind == KIND_NESTED
                ? agent_sandbox_path(a, &r->framework.id, r->task->executor->id.s,
                                     &r->executor)
                : mu_xstrdup(sandbox);
        char *tail = r->kind == KIND_MEMBER ? strstr(own, r->executor.s) : NULL;
        if (tail != NULL) {
            tail[strlen(r->executor.s)] = '\0';
        }
        e = agent_executor_add(a, r->task->executor, &r->framework, &r->executor, own);
    }
    return e;
}

static void replay_task(struct agent *a, const struct agent_record *r)
{
    struct task *t = agent_task_find(a, &r->framework_id, &r->task_id);
    if (r->task == NULL || (t != NULL && t->terminal)) {
        return; /* an earlier snapshot may contain the ended task already */
    }
    if (t == NULL) {
        mu_auto_free char *sandbox = find_sandbox(a, r->sandbox);
        struct task_place place = {.container_id = r->container_id,
                                   .sandbox = sandbox == NULL ? "" : sandbox};
        place.executor = find_executor(a, r, place.sandbox);
        place.kind = place.executor == NULL ? KIND_COMMAND : (enum task_kind)r->kind;
        t = agent_task_add(a, r->task, &r->framework, &place, PHASE_RECOVERING);
        t->accepted_wall_ms = r->wall_ms;
    }
    /* A task can have two TASK records. If the first one names no containerizer, a
     * restarted agent chooses again and writes a second one. */
    memcpy(t->containerizer, r->containerizer, sizeof(t->containerizer));
}

static void replay_update(struct agent *a, struct task *t, const struct agent_record *r)
{
    const struct mu_task_status *s = &r->status;
    agent_update_replay(a, t, s, r->data, r->data_len);
    if (r->context.pid != 0) { /* the context is optional */
        t->context = r->context;
    }
    if (t->terminal) {
        /* agent_known() leaves this task out, so the containerizer removes its
         * container. */
        agent_task_enter(t, PHASE_GONE);
    } else if (s->state == MU_TASK_RUNNING) {
        t->launched = true;
        memcpy(t->ip, s->ip, sizeof(t->ip));
        if (t->running_wall_ms == 0) {
            t->running_wall_ms =
                r->running_wall_ms != 0 ? r->running_wall_ms : s->wall_ms;
        }
    }
    checks_restore(&t->checks, &r->results);
}

static void replay_ack(struct task *t, const struct mu_uuid *uuid)
{
    if (t->updates.count == 0 || strcmp(t->updates.v[0].status.uuid.s, uuid->s) != 0) {
        return; /* an earlier snapshot may include this ACK's effect already */
    }
    if (mu_task_state_is_terminal((enum mu_task_state)t->updates.v[0].status.state)) {
        t->terminal_acknowledged = true;
    }
    if (t->kind == KIND_GUEST) {
        agent_update_remember(t, uuid);
    }
    agent_update_remove(t, 0);
}

/* The FORGET record of an executor contains no ids, so find the executor by its
 * sandbox. */
static void forget_executor(struct agent *a, const char *sandbox)
{
    mu_omap_foreach (entry, &a->executors) {
        struct executor *e = entry->value;
        if (e->tasks.count == 0 && e->nested.count == 0 && e->container == NULL &&
            strcmp(e->sandbox, sandbox) == 0) {
            agent_executor_remove(a, e);
            return;
        }
    }
}

static void replay_forget(struct agent *a, const struct agent_record *r)
{
    mu_auto_free char *sandbox = find_sandbox(a, r->sandbox);
    agent_garbage_add(a, sandbox, r->wall_ms);
    struct task *t = agent_task_find(a, &r->framework_id, &r->task_id);
    if (t != NULL) {
        agent_task_remove(a, t);
    } else if (sandbox != NULL) {
        forget_executor(a, sandbox);
    }
}

void agent_replay(struct agent *a, const struct agent_record *r)
{
    struct task *t = agent_task_find(a, &r->framework_id, &r->task_id);
    a->journal.record_count++;
    switch ((enum agent_record_type)r->type) {
    case AGENT_REC_ID:
        a->info.id = r->agent_id;
        break;
    case AGENT_REC_TASK:
        replay_task(a, r);
        break;
    case AGENT_REC_UPDATE:
        /* A snapshot before this record may contain the end of the task already. */
        if (t != NULL && !t->terminal) {
            replay_update(a, t, r);
        }
        break;
    case AGENT_REC_ACK:
        if (t != NULL) {
            replay_ack(t, &r->uuid);
        }
        break;
    case AGENT_REC_KILL:
        if (t != NULL) {
            t->kill_asked = true;
            t->grace_ms = r->grace_ms;
            t->is_overdue = r->is_overdue;
        }
        break;
    case AGENT_REC_FORGET:
        replay_forget(a, r);
        break;
    case AGENT_REC_RESET:
        forget_all(a);
        break;
    case AGENT_REC_EPOCH:
        a->master.epoch = r->epoch;
        break;
    case AGENT_REC_CHECKS:
        if (t != NULL) {
            checks_set(&t->checks, &r->checks);
            t->has_own_checks = true;
        }
        break;
    case AGENT_REC_OPERATION:
    case AGENT_REC_OPERATION_ACK:
        reservations_replay(a, r);
        break;
    case AGENT_REC_ATTACHED:
        attachments_replay(a, r);
        break;
    case AGENT_REC_ADDRESSES:
        agent_addresses_replay(a, r);
        break;
    }
}
