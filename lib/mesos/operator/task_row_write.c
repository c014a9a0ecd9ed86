/* See task_row_write.h. */
#include "mesos/operator/task_row_write.h"

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/resources.h"
#include "mesos/status.h"
#include "mesos/task_write.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

/* Move a member of the TaskInfo to the Task. */
#define MOVE(task, info, member)                                                         \
    do {                                                                                 \
        (task)->member = (info)->member;                                                 \
        (info)->member = NULL;                                                           \
    } while (0)

/* The limits of Task and TaskInfo have the same members, but different C types. So the
 * list cannot be moved as a whole. */
static void move_limits(Mesos__V1__Task *m, Mesos__V1__TaskInfo *info)
{
    m->limits = mu_xcalloc(info->n_limits, sizeof(*m->limits));
    m->n_limits = info->n_limits;
    for (size_t i = 0; i < info->n_limits; i++) {
        m->limits[i] = CREATE(task__limits_entry);
        MOVE(m->limits[i], info->limits[i], key);
        MOVE(m->limits[i], info->limits[i], value);
    }
}

static void write_statuses(Mesos__V1__Task *m,
                           const struct mu_task_info *t,
                           const struct mu_task_status *statuses,
                           size_t count)
{
    const struct mesos_status_more more = {
        .executor_id = t->executor != NULL ? &t->executor->id : NULL};
    m->n_statuses = count;
    m->statuses = mu_xcalloc(count, sizeof(*m->statuses));
    for (size_t i = 0; i < count; i++) {
        m->statuses[i] = mesos_status_create(&statuses[i], &more);
    }
    if (count > 0) {
        const struct mu_task_status *last = &statuses[count - 1];
        m->has_status_update_state = 1;
        m->status_update_state = (Mesos__V1__TaskState)last->state;
        if (!MU_ID_EMPTY(last->uuid)) {
            m->has_status_update_uuid = 1;
            mesos_uuid_encode(&last->uuid, &m->status_update_uuid);
        }
    }
}

Mesos__V1__Task *mesos_task_row_create(const struct mu_task_info *t,
                                       uint32_t state,
                                       const struct mu_task_status *statuses,
                                       size_t status_count)
{
    Mesos__V1__Task *m = CREATE(task);
    Mesos__V1__TaskInfo *info = mesos_task_create_shown(t);
    const struct mesos_resources_form form = {
        .allocated_role = t->role != NULL ? t->role : "*", .has_reservations = true};
    m->name = mu_xstrdup(t->name != NULL ? t->name : "");
    m->framework_id = mesos_framework_id_create(t->framework_id.s);
    /* As in Mesos, a task with a command of its own has no executor id. */
    m->executor_id =
        t->executor != NULL ? mesos_executor_id_create(t->executor->id.s) : NULL;
    m->state = (Mesos__V1__TaskState)state; /* same numbers as Mesos */
    m->user = mu_xstrdup(t->command.user);
    mesos_resources_write(&t->resources, &form, &m->n_resources, &m->resources);
    MOVE(m, info, task_id);
    MOVE(m, info, agent_id);
    MOVE(m, info, labels);
    MOVE(m, info, discovery);
    MOVE(m, info, container);
    MOVE(m, info, health_check);
    MOVE(m, info, kill_policy);
    move_limits(m, info);
    mesos_message_destroy(&info->base);
    write_statuses(m, t, statuses, status_count);
    return m;
}
