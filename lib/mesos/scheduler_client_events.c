/* See scheduler_client_events.h. */
#include "mesos/scheduler_client_events.h"

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/json_read.h"
#include "mesos/muster_members.h"
#include "mesos/offer_read.h"
#include "mesos/scheduler.pb-c.h"
#include "mesos/status.h"
#include "mesos/times.h"

/* Mesos' interval of heartbeats. It is used if SUBSCRIBED does not name an interval. */
#define HEARTBEAT_MS 15000

typedef Mesos__V1__Scheduler__Event event_t;

static int read_subscribed(const event_t *ev, struct mu_msg *out, struct mu_error *err)
{
    const Mesos__V1__Scheduler__Event__Subscribed *m = ev->subscribed;
    mu_msg_init(out, MU_MSG_SUBSCRIBED);
    int64_t beat_ms = m->has_heartbeat_interval_seconds
                          ? mesos_ms_from_seconds(m->heartbeat_interval_seconds)
                          : 0;
    out->heartbeat_ms = (uint64_t)(beat_ms > 0 ? beat_ms : HEARTBEAT_MS);
    if (m->master_info != NULL) {
        mu_msg_set_text(out, m->master_info->id);
    }
    return MU_ID_SET(&out->framework_id, "framework id", m->framework_id->value, err);
}

static int read_offers(const event_t *ev, struct mu_msg *out, struct mu_error *err)
{
    mu_msg_init(out, MU_MSG_OFFERS);
    for (size_t i = 0; i < ev->offers->n_offers; i++) {
        struct mu_offer offer;
        int rc = mesos_offer_read(ev->offers->offers[i], &offer, err);
        if (rc < 0) {
            return rc;
        }
        mu_msg_add_offer(out, &offer);
        mu_offer_release(&offer);
    }
    return 0;
}

static int read_rescind(const Mesos__V1__OfferID *m,
                        enum mu_msg_type type,
                        struct mu_msg *out,
                        struct mu_error *err)
{
    struct mu_offer_id id;
    mu_msg_init(out, type);
    int rc = MU_ID_SET(&id, "offer id", m->value, err);
    if (rc == 0) {
        mu_msg_add_offer_id(out, &id);
    }
    return rc;
}

static int
read_inverse_offers(const event_t *ev, struct mu_msg *out, struct mu_error *err)
{
    mu_msg_init(out, MU_MSG_INVERSE_OFFERS);
    for (size_t i = 0; i < ev->inverse_offers->n_inverse_offers; i++) {
        struct mu_offer offer;
        int rc =
            mesos_inverse_offer_read(ev->inverse_offers->inverse_offers[i], &offer, err);
        if (rc < 0) {
            return rc;
        }
        mu_msg_add_offer(out, &offer);
    }
    return 0;
}

static int read_update(const event_t *ev,
                       const struct mu_framework_id *framework_id,
                       struct mu_msg *out,
                       struct mu_error *err)
{
    struct mu_task_status s = {0};
    mu_msg_init(out, MU_MSG_UPDATE);
    int rc = mesos_status_read(ev->update->status, &s, err);
    if (rc == 0) {
        s.framework_id = *framework_id;
        mu_msg_add_status(out, &s);
        rc = mesos_muster_status_read(ev->update->status->muster, &out->results, err);
    }
    return rc;
}

static int read_failure(const event_t *ev, struct mu_msg *out, struct mu_error *err)
{
    const Mesos__V1__Scheduler__Event__Failure *m = ev->failure;
    mu_msg_init(out, MU_MSG_FAILURE);
    int rc = 0;
    if (m->agent_id != NULL) {
        rc = MU_ID_SET(&out->agent_id, "agent id", m->agent_id->value, err);
    }
    if (rc == 0 && m->executor_id != NULL) {
        rc = MU_ID_SET(&out->executor_id, "executor id", m->executor_id->value, err);
    }
    return rc;
}

/* Check which member is set, and not the type, because an event can lack the member that
 * its type names. Such an event becomes MU_MSG_NONE. */
static int read_event(const event_t *ev,
                      const struct mu_framework_id *framework_id,
                      struct mu_msg *out,
                      struct mu_error *err)
{
    if (ev->subscribed != NULL) {
        return read_subscribed(ev, out, err);
    }
    if (ev->offers != NULL) {
        return read_offers(ev, out, err);
    }
    if (ev->rescind != NULL) {
        return read_rescind(ev->rescind->offer_id, MU_MSG_RESCIND, out, err);
    }
    if (ev->inverse_offers != NULL) {
        return read_inverse_offers(ev, out, err);
    }
    if (ev->rescind_inverse_offer != NULL) {
        return read_rescind(ev->rescind_inverse_offer->inverse_offer_id,
                            MU_MSG_RESCIND_INVERSE, out, err);
    }
    if (ev->update != NULL) {
        return read_update(ev, framework_id, out, err);
    }
    if (ev->failure != NULL) {
        return read_failure(ev, out, err);
    }
    if (ev->error != NULL) {
        mu_msg_init(out, MU_MSG_ERROR);
        mu_msg_set_text(out, ev->error->message);
        return 0;
    }
    bool is_beat = ev->type == MESOS__V1__SCHEDULER__EVENT__TYPE__HEARTBEAT;
    mu_msg_init(out, is_beat ? MU_MSG_HEARTBEAT : MU_MSG_NONE);
    return 0;
}

int mesos_event_read(const char *text,
                     size_t len,
                     const struct mu_framework_id *framework_id,
                     struct mu_msg *out,
                     struct mu_error *err)
{
    ProtobufCMessage *m = NULL;
    int rc =
        mesos_json_read(text, len, &mesos__v1__scheduler__event__descriptor, &m, err);
    if (rc < 0) {
        return rc;
    }
    struct mu_msg msg;
    rc = read_event((const event_t *)m, framework_id, &msg, err);
    mesos_message_destroy(m);
    if (rc < 0) {
        mu_msg_release(&msg);
        return rc;
    }
    *out = msg;
    return 0;
}
