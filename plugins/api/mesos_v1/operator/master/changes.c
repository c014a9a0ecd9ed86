/* See changes.h. */
#include "operator/master/changes.h"

#include <stdlib.h>

#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/operator/agent_write.h"
#include "mesos/operator/framework_write.h"
#include "mesos/operator/task_row_write.h"
#include "mesos/status.h"

#define TYPE(name) MESOS__V1__MASTER__EVENT__TYPE__##name
#define CREATE(name) mesos_message_create(&mesos__v1__master__##name##__descriptor)

Mesos__V1__Master__Event *event_create(Mesos__V1__Master__Event__Type type)
{
    Mesos__V1__Master__Event *e = CREATE(event);
    e->has_type = 1;
    e->type = type;
    return e;
}

static void write_agent(void *arg, const void *row)
{
    struct change *c = arg;
    c->event = event_create(TYPE(AGENT_ADDED));
    c->event->agent_added = CREATE(event__agent_added);
    c->event->agent_added->agent = mesos_agent_row_create(row);
}

static void write_framework(void *arg, const void *data)
{
    struct change *c = arg;
    const struct mu_framework_row *row = data;
    mu_text_set(&c->framework_user, row->user);
    if (c->news->type == MASTER_FRAMEWORK_ADDED) {
        c->event = event_create(TYPE(FRAMEWORK_ADDED));
        c->event->framework_added = CREATE(event__framework_added);
        c->event->framework_added->framework = mesos_framework_row_create(row);
    } else if (c->news->type == MASTER_FRAMEWORK_UPDATED) {
        c->event = event_create(TYPE(FRAMEWORK_UPDATED));
        c->event->framework_updated = CREATE(event__framework_updated);
        c->event->framework_updated->framework = mesos_framework_row_create(row);
    } else {
        c->event = event_create(TYPE(FRAMEWORK_REMOVED));
        c->event->framework_removed = CREATE(event__framework_removed);
        c->event->framework_removed->framework_info =
            mesos_framework_info_row_create(row);
    }
}

static void take_user(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_framework_row *)row)->user);
}

static void write_task(struct change *c)
{
    const struct master_news *n = c->news;
    if (n->type == MASTER_TASK_ADDED) {
        c->event = event_create(TYPE(TASK_ADDED));
        c->event->task_added = CREATE(event__task_added);
        c->event->task_added->task = mesos_task_row_create(n->task, n->state, NULL, 0);
        return;
    }
    const struct mesos_status_more more = {
        .executor_id = n->task->executor != NULL ? &n->task->executor->id : NULL};
    c->event = event_create(TYPE(TASK_UPDATED));
    c->event->task_updated = CREATE(event__task_updated);
    c->event->task_updated->framework_id = mesos_framework_id_create(n->framework_id.s);
    c->event->task_updated->status = mesos_status_create(&n->status, &more);
    c->event->task_updated->state = (Mesos__V1__TaskState)n->state;
}

void change_init(struct change *c,
                 const struct mu_master *master,
                 const struct master_news *news)
{
    *c = (struct change){.news = news};
    switch ((enum master_news_type)news->type) {
    case MASTER_AGENT_ADDED:
        break; /* change_event() creates the event for each viewer */
    case MASTER_AGENT_REMOVED:
        c->event = event_create(TYPE(AGENT_REMOVED));
        c->event->agent_removed = CREATE(event__agent_removed);
        c->event->agent_removed->agent_id = mesos_agent_id_create(news->agent_id.s);
        break;
    case MASTER_FRAMEWORK_ADDED:
    case MASTER_FRAMEWORK_UPDATED:
    case MASTER_FRAMEWORK_REMOVED:
        (void)master->core->core.query(&master->core->core, MU_Q_FRAMEWORKS,
                                       news->framework_id.s, write_framework, c);
        break;
    case MASTER_TASK_ADDED:
    case MASTER_TASK_UPDATED:
        (void)master->core->core.query(&master->core->core, MU_Q_FRAMEWORKS,
                                       news->framework_id.s, take_user,
                                       &c->framework_user);
        write_task(c);
        break;
    }
}

void change_release(struct change *c)
{
    mesos_message_destroy(c->event != NULL ? &c->event->base : NULL);
    free(c->framework_user);
}

static bool is_visible(const struct change *c, const struct plug_viewer *v)
{
    if (c->news->task != NULL) {
        return plug_sees_task(v, c->news->task, c->framework_user);
    }
    return MU_ID_EMPTY(c->news->framework_id) ||
           plug_may(v, MU_ACTION_VIEW_FRAMEWORKS, c->framework_user);
}

bool change_is_shared(const struct change *c)
{
    /* The event for a new agent differs between viewers, because only some viewers may
     * see the agent's reservations. */
    return c->news->type != MASTER_AGENT_ADDED;
}

const Mesos__V1__Master__Event *change_event(struct change *c,
                                             const struct plug_viewer *v)
{
    if (!change_is_shared(c)) {
        mesos_message_destroy(c->event != NULL ? &c->event->base : NULL);
        c->event = NULL;
        (void)plug_view(v, MU_Q_AGENTS, c->news->agent_id.s, write_agent, c);
        return c->event;
    }
    return c->event != NULL && is_visible(c, v) ? c->event : NULL;
}
