/* See events.h. The messages borrow their parts from the event. */
#include "scheduler/events.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/internal.pb-c.h"
#include "mesos/scheduler/event.h"
#include "wire/address.h"

#define TYPE(name) MESOS__V1__SCHEDULER__EVENT__TYPE__##name
#define INIT(name) MESOS__INTERNAL__##name##_MESSAGE__INIT

struct job {
    const struct mu_msg *msg;
    const struct v0_reader *reader;
    Mesos__V1__FrameworkID *framework_id;
    char *master_address;
    v0_event_cb cb;
    void *arg;
};

static void send_registered(const struct job *j,
                            const Mesos__V1__Scheduler__Event__Subscribed *e)
{
    Mesos__Internal__FrameworkRegisteredMessage first = INIT(FRAMEWORK_REGISTERED);
    Mesos__Internal__FrameworkReregisteredMessage again = INIT(FRAMEWORK_REREGISTERED);
    first.framework_id = again.framework_id = e->framework_id;
    first.master_info = again.master_info = e->master_info;
    j->cb(j->arg, j->reader->was_registered ? &again.base : &first.base);
}

/* The address to which the driver sends data for the executors of this agent. If the
 * address is empty, the driver sends the data to the master. */
static char *agent_address(const struct job *j, const struct mu_offer *o)
{
    struct v0_address a;
    bool is_direct = j->reader->framework->driver != NULL &&
                     (o->abilities & MU_CAN_V0) != 0 && o->ip != NULL &&
                     v0_address_make(V0_AGENT_NAME, o->ip, o->port, &a, NULL) == 0;
    return mu_xstrdup(is_direct ? a.text : "");
}

static void send_offers(const struct job *j, const Mesos__V1__Scheduler__Event__Offers *e)
{
    Mesos__Internal__ResourceOffersMessage m = INIT(RESOURCE_OFFERS);
    /* The process of a driver aborts if the two lists differ in length. */
    m.n_offers = m.n_pids = e->n_offers;
    m.offers = e->offers;
    m.pids = mu_xcalloc(m.n_pids, sizeof(*m.pids));
    for (size_t i = 0; i < m.n_pids; i++) {
        m.pids[i] = agent_address(j, &j->msg->offers[i]);
    }
    j->cb(j->arg, &m.base);
    for (size_t i = 0; i < m.n_pids; i++) {
        free(m.pids[i]);
    }
    free(m.pids);
}

static void send_update(const struct job *j, Mesos__V1__TaskStatus *status)
{
    Mesos__Internal__StatusUpdate update = MESOS__INTERNAL__STATUS_UPDATE__INIT;
    Mesos__Internal__StatusUpdateMessage m = INIT(STATUS_UPDATE);
    update.framework_id = j->framework_id;
    update.executor_id = status->executor_id;
    update.slave_id = status->agent_id;
    update.status = status;
    update.timestamp = status->timestamp;
    /* A driver acknowledges only an update with both a uuid and a pid. An update that
     * needs no acknowledgement must have neither. Acknowledgements go to the master, so
     * the pid names the master. */
    if (status->has_uuid) {
        update.has_uuid = 1;
        update.uuid = status->uuid;
        m.pid = j->master_address;
    }
    m.update = &update;
    j->cb(j->arg, &m.base);
}

static void send_failure(const struct job *j,
                         const Mesos__V1__Scheduler__Event__Failure *e)
{
    Mesos__Internal__LostSlaveMessage lost = INIT(LOST_SLAVE);
    Mesos__Internal__ExitedExecutorMessage exited = INIT(EXITED_EXECUTOR);
    lost.slave_id = exited.slave_id = e->agent_id;
    exited.framework_id = j->framework_id;
    exited.executor_id = e->executor_id;
    exited.status = e->status;
    j->cb(j->arg, e->executor_id != NULL ? &exited.base : &lost.base);
}

static void send_data(const struct job *j, const Mesos__V1__Scheduler__Event__Message *e)
{
    Mesos__Internal__ExecutorToFrameworkMessage m = INIT(EXECUTOR_TO_FRAMEWORK);
    m.slave_id = e->agent_id;
    m.framework_id = j->framework_id;
    m.executor_id = e->executor_id;
    m.data = e->data;
    j->cb(j->arg, &m.base);
}

static void on_event(void *arg, const Mesos__V1__Scheduler__Event *e)
{
    const struct job *j = arg;
    if (e->type == TYPE(SUBSCRIBED)) {
        send_registered(j, e->subscribed);
    } else if (e->type == TYPE(OFFERS)) {
        send_offers(j, e->offers);
    } else if (e->type == TYPE(RESCIND)) {
        Mesos__Internal__RescindResourceOfferMessage m = INIT(RESCIND_RESOURCE_OFFER);
        m.offer_id = e->rescind->offer_id;
        j->cb(j->arg, &m.base);
    } else if (e->type == TYPE(UPDATE)) {
        send_update(j, e->update->status);
    } else if (e->type == TYPE(FAILURE)) {
        send_failure(j, e->failure);
    } else if (e->type == TYPE(MESSAGE)) {
        send_data(j, e->message);
    } else if (e->type == TYPE(ERROR)) {
        Mesos__Internal__FrameworkErrorMessage m = INIT(FRAMEWORK_ERROR);
        m.message = e->error->message;
        j->cb(j->arg, &m.base);
    }
}

void v0_events_each(const struct mu_msg *msg,
                    const struct v0_reader *reader,
                    v0_event_cb cb,
                    void *arg)
{
    const struct scheduler_recipient v1 = {reader->master,
                                           reader->framework->capabilities};
    struct job j = {
        .msg = msg,
        .reader = reader,
        .framework_id = mesos_framework_id_create(reader->framework->id.s),
        .master_address = mu_xstrdup(reader->master_address),
        .cb = cb,
        .arg = arg,
    };
    scheduler_events_each(msg, &v1, on_event, &j);
    mesos_message_destroy(&j.framework_id->base);
    free(j.master_address);
}
