/* See offer_read.h. */
#include "mesos/offer_read.h"

#include "base/alloc.h"
#include "mesos/labels.h"
#include "mesos/resources.h"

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

int mesos_inverse_offer_read(const Mesos__V1__InverseOffer *m,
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

int mesos_offer_read(const Mesos__V1__Offer *m,
                     struct mu_offer *out,
                     struct mu_error *err)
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
     * reservations and persistent volumes. Since Mesos 1.6 they also grow volumes. */
    o.abilities =
        m->has_muster_abilities ? m->muster_abilities : MU_CAN_RESERVE | MU_CAN_RESIZE;
    /* The operations of Mesos' API cannot ask an agent to keep or to restore data. */
    o.abilities &= ~(uint32_t)(MU_CAN_KEEP | MU_CAN_RESTORE);
    o.unavailable = read_unavailability(m->unavailability);
    read_resources(m, &o.resources);
    mesos_attributes_read(m->attributes, m->n_attributes, &o.attributes);
    for (size_t i = 0; i < m->n_executor_ids; i++) {
        mu_strings_add(&o.executors, m->executor_ids[i]->value);
    }
    *out = o;
    return 0;
}
