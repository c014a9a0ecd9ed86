/* See scheduler_client_events.h. */
#include "mesos/scheduler_client_events.h"

#include <string.h>

#include "base/alloc.h"
#include "domain/message.h"
#include "mesos/fields.h"
#include "mesos/json_read.h"
#include "mesos/labels.h"
#include "mesos/muster_members.h"
#include "mesos/offers.pb-c.h"
#include "mesos/resources.h"
#include "mesos/scheduler.pb-c.h"
#include "mesos/status.h"
#include "mesos/times.h"

/* ---- offers ---- */

/* Reads an offer as a framework gets it from a master. Any thread may call this. */

/* Read each resource separately, so that an unsupported resource does not make the whole
 * list fail. */
static void read_resources(const Mesos__V1__Offer *m, struct mu_resources *out)
{
    for (size_t i = 0; i < m->n_resources; i++) {
        struct mu_resources one = {0};
        const char *role = NULL;
        struct mu_error err;
        int rc = mesos_resources_read(&m->resources[i], 1, &one, &role, &err);
        if (rc == 0) {
            rc = mu_resources_add(out, &one, &err);
        }
        (void)rc; /* skip a resource that the app scheduler cannot use */
        mu_resources_release(&one);
    }
}

static struct mu_unavailability read_unavailability(const Mesos__V1__Unavailability *m)
{
    struct mu_unavailability u = {0};
    if (m != NULL) {
        int64_t duration_ns = m->duration != NULL ? m->duration->nanoseconds : 0;
        u.is_set = true;
        u.start_ns = m->start->nanoseconds;
        u.duration_ns = duration_ns > 0 ? (uint64_t)duration_ns : 0;
    }
    return u;
}

/* Like mesos_offer_read(), but for an inverse offer, which has no resources. */
static int mesos_inverse_offer_read(const Mesos__V1__InverseOffer *m,
                                    struct mu_offer *out,
                                    struct mu_error *err)
{
    struct mu_offer o = {.unavailable = read_unavailability(m->unavailability)};
    int rc = MU_ID_SET(&o.id, "offer id", m->id->value, err);
    rc = rc < 0 ? rc
                : MU_ID_SET(&o.framework_id, "framework id", m->framework_id->value, err);
    if (rc == 0 && m->agent_id != NULL) {
        rc = MU_ID_SET(&o.agent_id, "agent id", m->agent_id->value, err);
    }
    if (rc == 0) {
        *out = o;
    }
    return rc;
}

/* Resources that struct mu_resources cannot hold, such as revocable ones, are
 * left out, because the app scheduler cannot use them. MU_E_INVALID: an id is too long.
 * *out is only written on success, and the caller releases it. */
static int
mesos_offer_read(const Mesos__V1__Offer *m, struct mu_offer *out, struct mu_error *err)
{
    struct mu_offer o = {0};
    int rc = MU_ID_SET(&o.id, "offer id", m->id->value, err);
    rc = rc < 0 ? rc
                : MU_ID_SET(&o.framework_id, "framework id", m->framework_id->value, err);
    rc = rc < 0 ? rc : MU_ID_SET(&o.agent_id, "agent id", m->agent_id->value, err);
    if (rc < 0) {
        return rc;
    }
    o.hostname = mu_xstrdup(m->hostname);
    if (m->url != NULL) {
        o.ip = mu_xstrdup(m->url->address->ip);
        o.port = (uint32_t)m->url->address->port;
    }
    /* A Mesos master does not send muster_abilities. All Mesos agents support
     * executors, reservations and persistent volumes. Since Mesos 1.6 they also grow
     * volumes. They read linux_info if their isolators are on. */
    o.abilities = m->has_muster_abilities ? m->muster_abilities
                                          : MU_CAN_RESERVE | MU_CAN_RESIZE |
                                                MU_CAN_LINUX_INFO | MU_CAN_EXECUTE;
    /* The operations of Mesos' API cannot ask an agent to keep or to restore data. */
    o.abilities &= ~(uint32_t)(MU_CAN_KEEP | MU_CAN_RESTORE);
    o.runtimes = m->has_muster_runtimes ? m->muster_runtimes : 0;
    o.unavailable = read_unavailability(m->unavailability);
    read_resources(m, &o.resources);
    mesos_attributes_read(m->attributes, m->n_attributes, &o.attributes);
    for (size_t i = 0; i < m->n_executor_ids; i++) {
        mu_strings_add(&o.executors, m->executor_ids[i]->value);
    }
    *out = o;
    return 0;
}

/* ---- events ---- */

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
    out->abilities = m->muster_abilities;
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

/* Add the general check and its result. Mesos leaves the value out before the first
 * attempt, and after an attempt that has timed out. */
static void read_general_check(const Mesos__V1__CheckStatusInfo *m, struct mu_msg *out)
{
    mu_checks_add(&out->checks)->purpose = MU_CHECK_GENERAL;
    struct mu_check_result *r = mu_check_results_add(&out->results);
    if (m->command != NULL && m->command->has_exit_code) {
        r->is_known = true;
        r->status = m->command->exit_code;
        r->is_good = r->status == 0;
        r->cause = r->is_good ? NULL : mu_xasprintf("exit status %d", r->status);
    } else if (m->http != NULL && m->http->has_status_code) {
        r->is_known = true;
        r->status = (int32_t)m->http->status_code;
        r->is_good = r->status >= 200 && r->status < 400;
        r->cause = r->is_good ? NULL : mu_xasprintf("HTTP status %d", r->status);
    } else if (m->tcp != NULL && m->tcp->has_succeeded) {
        r->is_known = true;
        r->is_good = m->tcp->succeeded != 0;
        r->status = r->is_good;
        r->cause = r->is_good ? NULL : mu_xstrdup("no connection");
    }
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
        rc = mesos_muster_status_read(ev->update->status->muster, &out->statuses[0],
                                      &out->results, err);
    }
    const Mesos__V1__CheckStatusInfo *general = ev->update->status->check_status;
    if (rc == 0 && out->results.count == 0 && general != NULL) {
        read_general_check(general, out);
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
