/* See offer_write.h. */
#include "mesos/offer_write.h"

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/resources.h"

static Mesos__V1__URL *create_url(const struct mu_offer *o)
{
    Mesos__V1__URL *url = mesos_message_create(&mesos__v1__url__descriptor);
    url->scheme = mu_xstrdup("http");
    url->address = mesos_message_create(&mesos__v1__address__descriptor);
    url->address->hostname = mu_xstrdup(o->hostname != NULL ? o->hostname : "");
    url->address->ip = o->ip != NULL ? mu_xstrdup(o->ip) : NULL;
    url->address->port = (int32_t)o->port;
    /* Frameworks append the path of an agent's endpoint to this path. */
    url->path = mu_xstrdup("/slave(1)");
    return url;
}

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
    m->url = create_url(o);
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
    m->url = create_url(o);
    m->unavailability = create_unavailability(&o->unavailable);
    if (is_multi) {
        m->allocation_info =
            mesos_message_create(&mesos__v1__resource__allocation_info__descriptor);
        m->allocation_info->role = mu_xstrdup(role);
    }
    if ((capabilities & MU_CAP_MUSTER) != 0) {
        m->has_muster_abilities = 1;
        m->muster_abilities = o->abilities;
    }
    m->n_executor_ids = o->executors.count;
    m->executor_ids = mu_xcalloc(o->executors.count, sizeof(*m->executor_ids));
    for (size_t i = 0; i < o->executors.count; i++) {
        m->executor_ids[i] = mesos_executor_id_create(o->executors.v[i]);
    }
    return m;
}
