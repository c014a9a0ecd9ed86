/* See agent.h. */
#include "mesos/agent.h"

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/resources.h"

Mesos__V1__AgentInfo *mesos_agent_create(const struct mu_agent_info *a)
{
    /* Executors get resources in Mesos' newer form, with the list `reservations` (see
     * resources.h). In that form, an unreserved resource has no role. */
    static const struct mesos_resources_form form = {.has_reservations = true};
    Mesos__V1__AgentInfo *m = mesos_message_create(&mesos__v1__agent_info__descriptor);
    m->hostname = mu_xstrdup(a->hostname == NULL ? "" : a->hostname);
    m->id = mesos_agent_id_create(a->id.s);
    m->has_port = 1;
    m->port = (int32_t)a->port;
    mesos_resources_write(&a->resources, &form, &m->n_resources, &m->resources);
    mesos_attributes_write(&a->attributes, &m->n_attributes, &m->attributes);
    return m;
}
