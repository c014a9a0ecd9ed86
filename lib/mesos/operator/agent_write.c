/* See agent_write.h. */
#include "mesos/operator/agent_write.h"

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/operator/resources_shown.h"
#include "mesos/times.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

static char *copy(const char *text)
{
    return mu_xstrdup(text != NULL ? text : "");
}

Mesos__V1__AgentInfo *mesos_agent_info_row_create(const struct mu_agent_row *row)
{
    static const struct mesos_resources_form form = {.has_reservations = true};
    Mesos__V1__AgentInfo *m = CREATE(agent_info);
    m->hostname = copy(row->hostname);
    m->id = mesos_agent_id_create(row->id);
    m->has_port = 1;
    m->port = (int32_t)row->port;
    mesos_resources_write(row->total, &form, &m->n_resources, &m->resources);
    mesos_attributes_write(row->attributes, &m->n_attributes, &m->attributes);
    return m;
}

static Mesos__V1__DrainInfo *create_drain(const struct mu_agent_row *row)
{
    Mesos__V1__DrainInfo *m = CREATE(drain_info);
    m->state = (Mesos__V1__DrainState)row->drain; /* same numbers as Mesos */
    m->config = CREATE(drain_config);
    m->config->has_mark_gone = 1;
    m->config->mark_gone = row->drain_marks_gone;
    if (row->drain_has_grace) {
        m->config->max_grace_period = mesos_duration_create((int64_t)row->drain_grace_ms);
    }
    return m;
}

Mesos__V1__Master__Response__GetAgents__Agent *
mesos_agent_row_create(const struct mu_agent_row *row)
{
    Mesos__V1__Master__Response__GetAgents__Agent *m =
        CREATE(master__response__get_agents__agent);
    m->agent_info = mesos_agent_info_row_create(row);
    m->active = row->active && !row->deactivated;
    m->has_deactivated = 1;
    m->deactivated = row->deactivated;
    m->version = copy(row->version);
    m->pid = mu_xasprintf("slave(1)@%s:%u", row->ip != NULL ? row->ip : "", row->port);
    m->registered_time = mesos_time_create(row->registered_ms);
    if (row->reregistered_ms != 0) {
        m->reregistered_time = mesos_time_create(row->reregistered_ms);
    }
    mesos_resources_show(row->total_detailed, NULL, &m->n_total_resources,
                         &m->total_resources);
    mesos_resources_show(row->used_detailed, NULL, &m->n_allocated_resources,
                         &m->allocated_resources);
    mesos_resources_show(row->offered_detailed, NULL, &m->n_offered_resources,
                         &m->offered_resources);
    if (row->drain != MU_DRAIN_NONE) {
        m->drain_info = create_drain(row);
        m->estimated_drain_start_time = mesos_time_create(row->drain_began_ms);
    }
    return m;
}
