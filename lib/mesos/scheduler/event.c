/* See event.h. */
#include "mesos/scheduler/event.h"

#include "base/alloc.h"
#include "domain/message.h"
#include "mesos/agent.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/muster_members.h"
#include "mesos/offers.pb-c.h"
#include "mesos/operator/operation_write.h"
#include "mesos/resources.h"
#include "mesos/scheduler/master_info.h"
#include "mesos/status.h"

/* ---- offers ---- */

/* Creates the messages Offer and InverseOffer. Any thread may call this. */

/* `capabilities` has the bits (enum mu_framework_capability) of the framework that gets
 * the offer. These bits decide the form of the resources (see resources.h). */
Mesos__V1__Offer *mesos_offer_create(const struct mu_offer *o, uint32_t capabilities);

/* o->unavailable must be set. */
Mesos__V1__InverseOffer *mesos_inverse_offer_create(const struct mu_offer *o);

static Mesos__V1__Unavailability *create_unavailability(const struct mu_unavailability *u)
{
    if (!u->is_set) {
        return NULL;
    }
    Mesos__V1__Unavailability *m =
        mesos_message_create(&mesos__v1__unavailability__descriptor);
    m->start = mesos_message_create(&mesos__v1__time_info__descriptor);
    m->start->nanoseconds = u->start_ns;
    if (u->duration_ns > 0) {
        m->duration = mesos_message_create(&mesos__v1__duration_info__descriptor);
        m->duration->nanoseconds = (int64_t)u->duration_ns;
    }
    return m;
}

Mesos__V1__InverseOffer *mesos_inverse_offer_create(const struct mu_offer *o)
{
    Mesos__V1__InverseOffer *m =
        mesos_message_create(&mesos__v1__inverse_offer__descriptor);
    m->id = mesos_offer_id_create(o->id.s);
    m->url = mesos_agent_url_create(o->hostname, o->ip, o->port);
    m->framework_id = mesos_framework_id_create(o->framework_id.s);
    m->agent_id = mesos_agent_id_create(o->agent_id.s);
    m->unavailability = create_unavailability(&o->unavailable);
    return m;
}

Mesos__V1__Offer *mesos_offer_create(const struct mu_offer *o, uint32_t capabilities)
{
    Mesos__V1__Offer *m = mesos_message_create(&mesos__v1__offer__descriptor);
    const char *role = o->role != NULL ? o->role : "*";
    /* As in Mesos, only frameworks with MULTI_ROLE get allocation_info. */
    bool is_multi = (capabilities & MU_CAP_MULTI_ROLE) != 0;
    const struct mesos_resources_form form = {
        .allocated_role = is_multi ? role : NULL,
        .has_reservations = (capabilities & MU_CAP_RESERVATION_REFINEMENT) != 0,
    };
    m->id = mesos_offer_id_create(o->id.s);
    m->framework_id = mesos_framework_id_create(o->framework_id.s);
    m->agent_id = mesos_agent_id_create(o->agent_id.s);
    m->hostname = mu_xstrdup(o->hostname != NULL ? o->hostname : "");
    mesos_resources_write(&o->resources, &form, &m->n_resources, &m->resources);
    mesos_attributes_write(&o->attributes, &m->n_attributes, &m->attributes);
    m->url = mesos_agent_url_create(o->hostname, o->ip, o->port);
    m->unavailability = create_unavailability(&o->unavailable);
    if (is_multi) {
        m->allocation_info =
            mesos_message_create(&mesos__v1__resource__allocation_info__descriptor);
        m->allocation_info->role = mu_xstrdup(role);
    }
    if ((capabilities & MU_CAP_MUSTER) != 0) {
        m->has_muster_abilities = 1;
        m->muster_abilities = o->abilities;
        m->has_muster_runtimes = o->runtimes != 0;
        m->muster_runtimes = o->runtimes;
    }
    m->n_executor_ids = o->executors.count;
    m->executor_ids = mu_xcalloc(o->executors.count, sizeof(*m->executor_ids));
    for (size_t i = 0; i < o->executors.count; i++) {
        m->executor_ids[i] = mesos_executor_id_create(o->executors.v[i]);
    }
    return m;
}

/* ---- events ---- */

#define TYPE(name) MESOS__V1__SCHEDULER__EVENT__TYPE__##name
#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

typedef Mesos__V1__Scheduler__Event event;

/* ---- SUBSCRIBED ---- */

static char *copy(const char *text)
{
    return mu_xstrdup(text != NULL ? text : "");
}

static void
write_subscribed(event *e, const struct mu_msg *msg, const struct scheduler_recipient *to)
{
    e->type = TYPE(SUBSCRIBED);
    e->subscribed = CREATE(scheduler__event__subscribed);
    e->subscribed->framework_id = mesos_framework_id_create(msg->framework_id.s);
    e->subscribed->has_heartbeat_interval_seconds = 1;
    e->subscribed->heartbeat_interval_seconds = (double)msg->heartbeat_ms / 1000.0;
    e->subscribed->master_info = mesos_master_info_create(to->master);
    e->subscribed->has_muster_abilities = (to->capabilities & MU_CAP_MUSTER) != 0;
    e->subscribed->muster_abilities = MU_ABILITIES;
}

/* ---- the other events ---- */

static void write_offers(event *e, const struct mu_msg *msg, uint32_t capabilities)
{
    e->type = TYPE(OFFERS);
    e->offers = CREATE(scheduler__event__offers);
    e->offers->n_offers = msg->offer_count;
    e->offers->offers = mu_xcalloc(msg->offer_count, sizeof(*e->offers->offers));
    for (size_t i = 0; i < msg->offer_count; i++) {
        e->offers->offers[i] = mesos_offer_create(&msg->offers[i], capabilities);
    }
}

static void write_inverse_offers(event *e, const struct mu_msg *msg)
{
    e->type = TYPE(INVERSE_OFFERS);
    e->inverse_offers = CREATE(scheduler__event__inverse_offers);
    e->inverse_offers->n_inverse_offers = msg->offer_count;
    e->inverse_offers->inverse_offers =
        mu_xcalloc(msg->offer_count, sizeof(*e->inverse_offers->inverse_offers));
    for (size_t i = 0; i < msg->offer_count; i++) {
        e->inverse_offers->inverse_offers[i] =
            mesos_inverse_offer_create(&msg->offers[i]);
    }
}

static void write_failure(event *e, const struct mu_msg *msg)
{
    e->type = TYPE(FAILURE);
    e->failure = CREATE(scheduler__event__failure);
    e->failure->agent_id = mesos_agent_id_create(msg->agent_id.s);
    if (!MU_ID_EMPTY(msg->executor_id)) {
        e->failure->executor_id = mesos_executor_id_create(msg->executor_id.s);
        e->failure->has_status = 1;
        e->failure->status = msg->exit_status;
    }
}

static void write_message(event *e, const struct mu_msg *msg)
{
    e->type = TYPE(MESSAGE);
    e->message = CREATE(scheduler__event__message);
    e->message->agent_id = mesos_agent_id_create(msg->agent_id.s);
    e->message->executor_id = mesos_executor_id_create(msg->executor_id.s);
    e->message->data.data = mu_xmemdup(msg->data != NULL ? msg->data : "", msg->data_len);
    e->message->data.len = msg->data_len;
}

static void
write_operation(event *e, const struct mu_operation_status *s, uint32_t capabilities)
{
    e->type = TYPE(UPDATE_OPERATION_STATUS);
    e->update_operation_status = CREATE(scheduler__event__update_operation_status);
    e->update_operation_status->status = mesos_operation_status_create(
        s, (capabilities & MU_CAP_RESERVATION_REFINEMENT) != 0);
}

static Mesos__V1__TaskStatus *create_status(const struct mu_msg *msg,
                                            const struct scheduler_recipient *recipient)
{
    const struct mesos_status_more more = {
        .executor_id = &msg->executor_id,
        .wire = msg->data,
        .wire_len = msg->data_len,
        .checks = &msg->checks,
        .results = &msg->results,
        .context = &msg->context,
        .keeps_words = (recipient->capabilities & MU_CAP_MUSTER) != 0,
    };
    Mesos__V1__TaskStatus *m = mesos_status_create(&msg->statuses[0], &more);
    if ((recipient->capabilities & MU_CAP_MUSTER) != 0) {
        m->muster = mesos_muster_status_create(&msg->statuses[0], &msg->results);
    }
    return m;
}

/* Returns false if the message is not for schedulers. */
static bool
fill(event *e, const struct mu_msg *msg, const struct scheduler_recipient *recipient)
{
    e->has_type = 1;
    switch (msg->type) {
    case MU_MSG_SUBSCRIBED:
        write_subscribed(e, msg, recipient);
        return true;
    case MU_MSG_OFFERS:
        write_offers(e, msg, recipient->capabilities);
        return true;
    case MU_MSG_INVERSE_OFFERS:
        write_inverse_offers(e, msg);
        return true;
    case MU_MSG_UPDATE:
        /* If an UPDATE has heartbeat_ms, it is only a report on the progress of a launch.
         * Mesos has no such updates. */
        if (msg->heartbeat_ms != 0) {
            return false;
        }
        e->type = TYPE(UPDATE);
        e->update = CREATE(scheduler__event__update);
        e->update->status = create_status(msg, recipient);
        return true;
    case MU_MSG_FAILURE:
        write_failure(e, msg);
        return true;
    case MU_MSG_EXECUTOR_DATA:
        write_message(e, msg);
        return true;
    case MU_MSG_OPERATION_STATUS:
        write_operation(e, &msg->operation_statuses[0], recipient->capabilities);
        return true;
    case MU_MSG_ERROR:
        e->type = TYPE(ERROR);
        e->error = CREATE(scheduler__event__error);
        e->error->message = copy(msg->text);
        return true;
    case MU_MSG_HEARTBEAT:
        e->type = TYPE(HEARTBEAT);
        return true;
    default:
        return false;
    }
}

/* An event names one offer, but a message can name several. */
static void write_rescind(event *e, uint32_t type, const struct mu_offer_id *id)
{
    e->has_type = 1;
    if (type == MU_MSG_RESCIND) {
        e->type = TYPE(RESCIND);
        e->rescind = CREATE(scheduler__event__rescind);
        e->rescind->offer_id = mesos_offer_id_create(id->s);
    } else {
        e->type = TYPE(RESCIND_INVERSE_OFFER);
        e->rescind_inverse_offer = CREATE(scheduler__event__rescind_inverse_offer);
        e->rescind_inverse_offer->inverse_offer_id = mesos_offer_id_create(id->s);
    }
}

void scheduler_events_each(const struct mu_msg *msg,
                           const struct scheduler_recipient *recipient,
                           void (*cb)(void *arg, const event *e),
                           void *arg)
{
    bool is_rescind = msg->type == MU_MSG_RESCIND || msg->type == MU_MSG_RESCIND_INVERSE;
    for (size_t i = 0; is_rescind && i < msg->offer_id_count; i++) {
        event *e = CREATE(scheduler__event);
        write_rescind(e, msg->type, &msg->offer_ids[i]);
        cb(arg, e);
        mesos_message_destroy(&e->base);
    }
    if (!is_rescind) {
        event *e = CREATE(scheduler__event);
        if (fill(e, msg, recipient)) {
            cb(arg, e);
        }
        mesos_message_destroy(&e->base);
    }
}
