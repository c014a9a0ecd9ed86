/* See v0_read.h. */
#include "mesos/executor/v0_read.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "mesos/executor/call.h"
#include "mesos/times.h"

int mesos_v0_update_read(const Mesos__Internal__StatusUpdate *update,
                         const struct mu_framework_id *framework,
                         const struct mu_executor_id *executor,
                         struct mu_msg *out,
                         struct mu_error *err)
{
    if (update->executor_id == NULL ||
        strcmp(update->executor_id->value, executor->s) != 0 ||
        strcmp(update->framework_id->value, framework->s) != 0) {
        return mu_fail(err, MU_E_INVALID, "the update does not name this executor");
    }
    /* Complete the status. In v0, some of its members are in the enclosing StatusUpdate
     * instead, and the agent has to set the others. `status` and `call` are shallow
     * copies, so they must not be freed. */
    Mesos__V1__TaskStatus status = *update->status;
    status.has_uuid = update->has_uuid;
    status.uuid = update->uuid;
    status.has_source = 1;
    status.source = MESOS__V1__TASK_STATUS__SOURCE__SOURCE_EXECUTOR;
    status.executor_id = update->executor_id;
    status.agent_id = NULL; /* the agent knows its own id */
    if (!status.has_timestamp) {
        status.has_timestamp = 1;
        status.timestamp = update->timestamp;
    }
    const Mesos__V1__Executor__Call call = {.framework_id = update->framework_id,
                                            .executor_id = update->executor_id};
    return mesos_executor_update_read(&call, &status, out, err);
}

/* ---- the order of repeated updates ---- */

struct place {
    Mesos__Internal__StatusUpdate *update;
    int stage;
    int64_t wall_ms;
    size_t index;
};

static int stage_of(Mesos__V1__TaskState state)
{
    return state == MESOS__V1__TASK_STATE__TASK_STARTING  ? 0
           : state == MESOS__V1__TASK_STATE__TASK_RUNNING ? 1
           : state == MESOS__V1__TASK_STATE__TASK_KILLING ? 2
                                                          : 3;
}

static int compare(const void *left, const void *right)
{
    const struct place *x = left, *y = right;
    if (x->stage != y->stage) {
        return x->stage - y->stage;
    }
    if (x->wall_ms != y->wall_ms) {
        return x->wall_ms < y->wall_ms ? -1 : 1;
    }
    return (x->index > y->index) - (x->index < y->index);
}

/* The driver library for Go lists its updates in a random order, and its timestamps are
 * whole seconds. So sort first by the task's state (starting, running, killing, others),
 * and only then by time. */
void mesos_v0_updates_sort(Mesos__Internal__ReregisterExecutorMessage *m)
{
    if (m->n_updates < 2) {
        return;
    }
    struct place *places = mu_xcalloc(m->n_updates, sizeof(*places));
    for (size_t i = 0; i < m->n_updates; i++) {
        Mesos__Internal__StatusUpdate *u = m->updates[i];
        places[i] = (struct place){u, stage_of(u->status->state),
                                   mesos_ms_from_seconds(u->timestamp), i};
    }
    qsort(places, m->n_updates, sizeof(*places), compare);
    for (size_t i = 0; i < m->n_updates; i++) {
        m->updates[i] = places[i].update;
    }
    free(places);
}

void mesos_v0_tasks_read(const Mesos__Internal__ReregisterExecutorMessage *m,
                         struct mu_msg *out)
{
    const Mesos__V1__Executor__Call__Subscribe subscribe = {
        .n_unacknowledged_tasks = m->n_tasks, .unacknowledged_tasks = m->tasks};
    mesos_executor_subscribe_read(&subscribe, out);
}
