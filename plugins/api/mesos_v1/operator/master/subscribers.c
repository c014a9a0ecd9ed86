/* See subscribers.h. */
#include "operator/master/subscribers.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "frameworks/event_stream.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/master.pb-c.h"
#include "mesos/operator/rows_write.h"
#include "mesos/status.h"
#include "operator/master/reads.h"
#include "operator/master/state_text.h"
#include "rights/viewer.h"

#define TYPE(name) MESOS__V1__MASTER__EVENT__TYPE__##name

/* ---- changes ---- */

/* Converts the changes that the master's state machine reports (struct master_news) to
 * events for the clients of SUBSCRIBE. */

/* One change, with the data that is needed to check who may see it. */
struct change {
    const struct master_news *news;   /* borrowed */
    Mesos__V1__Master__Event *event;  /* see change_event() */
    const struct plug_viewer *viewer; /* for whom an agent is written */
    char *framework_role;             /* of a task's framework */
    char *framework_user;             /* NULL: unknown, or the change is about an agent */
};

#define CREATE(name) mesos_message_create(&mesos__v1__master__##name##__descriptor)

static Mesos__V1__Master__Event *event_create(Mesos__V1__Master__Event__Type type)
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
    c->event->agent_added->agent = master_agent_message(c->viewer, row);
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

static void take_framework(void *arg, const void *data)
{
    struct change *c = arg;
    const struct mu_framework_row *row = data;
    mu_text_set(&c->framework_user, row->user);
    mu_text_set(&c->framework_role, row->role);
}

static void write_task(struct change *c)
{
    const struct master_news *n = c->news;
    if (n->type == MASTER_TASK_ADDED) {
        c->event = event_create(TYPE(TASK_ADDED));
        c->event->task_added = CREATE(event__task_added);
        c->event->task_added->task = mesos_task_row_create(
            n->task, n->task->role != NULL ? n->task->role : c->framework_role, n->state,
            NULL, 0, NULL);
        return;
    }
    c->event = event_create(TYPE(TASK_UPDATED));
    c->event->task_updated = CREATE(event__task_updated);
    c->event->task_updated->framework_id = mesos_framework_id_create(n->framework_id.s);
    c->event->task_updated->status =
        mesos_status_create_shown(n->task, &n->status, &n->context);
    c->event->task_updated->state = (Mesos__V1__TaskState)n->state;
}

static void change_init(struct change *c,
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
                                       news->framework_id.s, take_framework, c);
        write_task(c);
        break;
    }
}

static void change_release(struct change *c)
{
    mesos_message_destroy(c->event != NULL ? &c->event->base : NULL);
    free(c->framework_user);
    free(c->framework_role);
}

static bool is_visible(const struct change *c, const struct plug_viewer *v)
{
    if (c->news->task != NULL) {
        return plug_sees_task(v, c->news->task, c->framework_user);
    }
    return MU_ID_EMPTY(c->news->framework_id) ||
           plug_may(v, MU_ACTION_VIEW_FRAMEWORKS, c->framework_user);
}

/* True if all viewers who may see the change get the same event. */
static bool change_is_shared(const struct change *c)
{
    /* The event for a new agent differs between viewers, because only some viewers may
     * see the agent's reservations. */
    return c->news->type != MASTER_AGENT_ADDED;
}

/* Return the event for this viewer, without the parts that the viewer may not see. The
 * event is valid until the next call. Returns NULL if the viewer may not see the change,
 * or if the agent or framework no longer exists. */
static const Mesos__V1__Master__Event *change_event(struct change *c,
                                                    const struct plug_viewer *v)
{
    if (!change_is_shared(c)) {
        mesos_message_destroy(c->event != NULL ? &c->event->base : NULL);
        c->event = NULL;
        c->viewer = v;
        (void)plug_view(v, MU_Q_AGENTS, c->news->agent_id.s, write_agent, c);
        return c->event;
    }
    return c->event != NULL && is_visible(c, v) ? c->event : NULL;
}

/* ---- subscribers ---- */

struct subscriber {
    struct mu_list node; /* in subscribers.list, oldest first */
    struct subscribers *owner;
    char *principal;
    struct event_stream *stream;
};

struct subscribers {
    const struct mu_host *host;
    const struct mu_master *master;
    size_t max, count;
    struct mu_list list;
    struct mu_timer *heartbeat; /* one timer for all subscribers */
};

/* ---- the list ---- */

static struct subscriber *of_node(struct mu_list *node)
{
    return mu_list_entry(node, struct subscriber, node);
}

static void forget(struct subscriber *one)
{
    struct subscribers *s = one->owner;
    mu_list_remove(&one->node);
    s->count--;
    if (s->count == 0) {
        s->master->want_news(s->master, false);
        host_timer_stop(s->host, &s->heartbeat);
    }
    free(one->principal);
    free(one);
}

static void on_gone(void *arg)
{
    forget(arg);
}

static void end(struct subscriber *one)
{
    event_stream_end(one->stream);
    forget(one);
}

void subscribers_end_all(struct subscribers *s)
{
    while (!mu_list_empty(&s->list)) {
        end(of_node(s->list.next));
    }
}

/* ---- events ---- */

static void on_heartbeat(void *arg)
{
    struct subscribers *s = arg;
    Mesos__V1__Master__Event *e = event_create(TYPE(HEARTBEAT));
    s->heartbeat = s->host->timer_start(s->host, STATE_HEARTBEAT_MS, on_heartbeat, s);
    struct event_record r = {.event = &e->base};
    mu_list_foreach (node, &s->list) {
        event_stream_share(of_node(node)->stream, &r);
    }
    event_record_release(&r);
    mesos_message_destroy(&e->base);
}

void subscribers_tell(struct subscribers *s, const struct master_news *news)
{
    if (s->count == 0) { /* another plugin wants the news */
        return;
    }
    struct change c;
    change_init(&c, s->master, news);
    struct event_record r = {0};
    mu_list_foreach (node, &s->list) {
        const struct subscriber *one = of_node(node);
        struct master_viewer v;
        master_viewer_init(&v, s->master, one->principal);
        const Mesos__V1__Master__Event *e = change_event(&c, &v.see);
        if (e == NULL) {
            continue;
        }
        if (change_is_shared(&c)) {
            r.event = &e->base;
            event_stream_share(one->stream, &r);
        } else {
            event_stream_send(one->stream, &e->base);
        }
    }
    event_record_release(&r);
    change_release(&c);
}

/* ---- SUBSCRIBE ---- */

static int write_state(void *arg, struct mu_buf *out)
{
    return state_text_next(arg, out);
}

static void destroy_state(void *arg)
{
    state_text_destroy(arg);
}

/* The changes from now on wait behind SUBSCRIBED, so the client misses none. If the state
 * takes several turns of the loop, it may already show some of them. */
static void greet(const struct subscriber *one, bool is_protobuf)
{
    const struct event_source state = {
        write_state, destroy_state,
        state_text_create(one->owner->master, one->principal, "SUBSCRIBED", is_protobuf)};
    event_stream_begin_with(one->stream, &state);
    Mesos__V1__Master__Event *e = event_create(TYPE(HEARTBEAT));
    event_stream_send(one->stream, &e->base);
    mesos_message_destroy(&e->base);
}

void subscribers_add(struct subscribers *s, struct operator_call *c)
{
    mu_auto_free char *principal = mu_xstrdup(c->principal);
    bool wants_protobuf = c->wants_protobuf;
    struct mu_http_exchange *x = operator_call_take(c);
    if (x == NULL) {
        return;
    }
    if (s->count >= s->max) {
        end(of_node(s->list.next));
    }
    if (s->count == 0) {
        s->master->want_news(s->master, true);
        s->heartbeat = s->host->timer_start(s->host, STATE_HEARTBEAT_MS, on_heartbeat, s);
    }
    struct subscriber *one = MU_NEW(struct subscriber);
    *one = (struct subscriber){.owner = s, .principal = mu_steal(&principal)};
    mu_list_init(&one->node);
    mu_list_append(&s->list, &one->node);
    s->count++;
    one->stream = event_stream_open(s->host, x, NULL, wants_protobuf, on_gone, one);
    greet(one, wants_protobuf);
}

/* ---- life ---- */

struct subscribers *subscribers_create(const struct mu_master *master, size_t max)
{
    struct subscribers *s = MU_NEW(struct subscribers);
    *s = (struct subscribers){.host = master->core->host, .master = master, .max = max};
    mu_list_init(&s->list);
    return s;
}

size_t subscribers_count(const struct subscribers *s)
{
    return s->count;
}

void subscribers_destroy(struct subscribers *s)
{
    if (s != NULL) {
        subscribers_end_all(s);
        free(s);
    }
}
