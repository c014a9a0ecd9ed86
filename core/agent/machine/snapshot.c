/* Writes the agent's whole state as records that can replace the journal. */
#include <string.h>

#include "agent/machine/attachments.h"
#include "agent/machine/executors/addresses.h"
#include "agent/machine/reservations.h"
#include "agent/machine/structs.h"

/* Find the newest acknowledged update of t. A snapshot contains this update and its ACK,
 * but no older acknowledged update. Returns NULL if no update is acknowledged. */
static const struct mu_task_status *newest_acknowledged(const struct task *t)
{
    for (size_t i = t->history.count; i-- > 0;) {
        const struct mu_task_status *s = &t->history.v[i];
        bool is_pending = false;
        for (size_t k = 0; k < t->updates.count; k++) {
            is_pending =
                is_pending || strcmp(t->updates.v[k].status.uuid.s, s->uuid.s) == 0;
        }
        if (!is_pending) {
            return s;
        }
    }
    return NULL;
}

/* Write an UPDATE record for u. The record contains the current check results, which may
 * be newer than u. */
static void snapshot_update(const struct task *t,
                            const struct update *u,
                            const struct agent_record *task,
                            void (*cb)(void *arg, const struct agent_record *r),
                            void *arg)
{
    struct agent_record r = *task;
    r.type = AGENT_REC_UPDATE;
    r.status = u->status;
    r.context = t->context;
    r.uuid = u->status.uuid;
    r.data = u->data;
    r.data_len = u->data_len;
    r.results = t->checks.results;
    r.running_wall_ms = t->running_wall_ms;
    cb(arg, &r);
}

__attribute__((noinline)) static void snapshot_task(
    const struct task *t, void (*cb)(void *arg, const struct agent_record *r), void *arg)
{
    struct agent_record r = {
        .type = AGENT_REC_TASK,
        .framework_id = t->framework.id,
        .task_id = t->info->id,
        .container_id = t->container_id,
        .task = t->info,
        .framework = t->framework,
        .sandbox = t->sandbox,
        .wall_ms = t->accepted_wall_ms,
        .kind = t->kind,
    }; /* borrows all its members, so it is not released */
    if (t->executor != NULL) {
        r.executor = t->executor->container_id;
    }
    memcpy(r.containerizer, t->containerizer, sizeof(r.containerizer));
    cb(arg, &r);
    r.task = NULL;
    r.framework = (struct mu_framework_info){0};
    r.sandbox = NULL;
    r.containerizer[0] = '\0';
    r.kind = 0;
    r.executor = (struct mu_container_id){0};
    /* The checks come before the updates, because the results in the updates refer to
     * these checks. */
    if (t->has_own_checks) {
        r.type = AGENT_REC_CHECKS;
        r.checks = t->checks.list;
        cb(arg, &r);
        r.checks = (struct mu_checks){0};
    }
    const struct mu_task_status *done = newest_acknowledged(t);
    if (done != NULL) {
        const struct update u = {.status = *done};
        snapshot_update(t, &u, &r, cb, arg);
        r.type = AGENT_REC_ACK;
        r.uuid = done->uuid;
        cb(arg, &r);
    }
    for (size_t i = 0; i < t->updates.count; i++) {
        snapshot_update(t, &t->updates.v[i], &r, cb, arg);
    }
    if (t->kill_asked) {
        r.type = AGENT_REC_KILL;
        r.has_grace = true;
        r.grace_ms = t->grace_ms;
        r.is_overdue = t->is_overdue;
        cb(arg, &r);
    }
}

void agent_snapshot(const struct agent *a,
                    void (*cb)(void *arg, const struct agent_record *r),
                    void *arg)
{
    struct agent_record r = {.type = AGENT_REC_RESET, .wall_ms = a->now.wall_ms};
    cb(arg, &r);
    if (!MU_ID_EMPTY(a->info.id)) {
        r.type = AGENT_REC_ID;
        r.agent_id = a->info.id;
        cb(arg, &r);
    }
    if (a->master.epoch != 0) {
        const struct agent_record epoch = {
            .type = AGENT_REC_EPOCH, .epoch = a->master.epoch, .wall_ms = a->now.wall_ms};
        cb(arg, &epoch);
    }
    reservations_snapshot(a, cb, arg);
    attachments_snapshot(a, cb, arg);
    mu_omap_foreach (e, &a->tasks) {
        snapshot_task(e->value, cb, arg);
    }
    agent_addresses_snapshot(a, cb, arg);
    for (size_t i = 0; i < a->garbage.count; i++) {
        struct agent_record g = {.type = AGENT_REC_FORGET,
                                 .sandbox = a->garbage.v[i].sandbox,
                                 .wall_ms = a->garbage.v[i].wall_ms};
        cb(arg, &g);
    }
}
