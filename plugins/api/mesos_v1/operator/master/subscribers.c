/* See subscribers.h. */
#include "operator/master/subscribers.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "frameworks/event_stream.h"
#include "mesos/fields.h"
#include "operator/master/changes.h"
#include "operator/master/reads.h"

#define HEARTBEAT_MS 15000u /* as in Mesos */
#define TYPE(name) MESOS__V1__MASTER__EVENT__TYPE__##name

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
        s->host->timer_cancel(s->host, s->heartbeat);
        s->heartbeat = NULL;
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
    s->heartbeat = s->host->timer_start(s->host, HEARTBEAT_MS, on_heartbeat, s);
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

static void send(const struct subscriber *one, Mesos__V1__Master__Event *e)
{
    event_stream_send(one->stream, &e->base);
    mesos_message_destroy(&e->base);
}

static void greet(const struct subscriber *one)
{
    struct master_viewer v;
    master_viewer_init(&v, one->owner->master, one->principal);
    Mesos__V1__Master__Event *e = event_create(TYPE(SUBSCRIBED));
    e->subscribed =
        mesos_message_create(&mesos__v1__master__event__subscribed__descriptor);
    e->subscribed->get_state = master_state_create(&v, true);
    e->subscribed->has_heartbeat_interval_seconds = 1;
    e->subscribed->heartbeat_interval_seconds = HEARTBEAT_MS / 1000.0;
    send(one, e);
    send(one, event_create(TYPE(HEARTBEAT)));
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
        s->heartbeat = s->host->timer_start(s->host, HEARTBEAT_MS, on_heartbeat, s);
    }
    struct subscriber *one = MU_NEW(struct subscriber);
    *one = (struct subscriber){.owner = s, .principal = mu_steal(&principal)};
    mu_list_init(&one->node);
    mu_list_append(&s->list, &one->node);
    s->count++;
    one->stream = event_stream_open(s->host, x, NULL, wants_protobuf, on_gone, one);
    greet(one);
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
