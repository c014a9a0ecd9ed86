/* See framework_write.h. */
#include "mesos/operator/framework_write.h"

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/operator/resources_shown.h"
#include "mesos/times.h"
#include "mesos/wire.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

static char *copy(const char *text)
{
    return mu_xstrdup(text != NULL ? text : "");
}

/* ---- frameworks ---- */

static void write_roles(Mesos__V1__FrameworkInfo *m, const struct mu_framework_row *row)
{
    if (!row->has_many_roles) {
        m->role = copy(row->role);
        return;
    }
    m->n_roles = row->role_count;
    m->roles = mu_xcalloc(row->role_count, sizeof(*m->roles));
    for (size_t i = 0; i < row->role_count; i++) {
        m->roles[i] = mu_xstrdup(row->roles[i]);
    }
}

static void write_capabilities(Mesos__V1__FrameworkInfo *m,
                               const struct mu_framework_row *row)
{
    m->capabilities = mu_xcalloc(row->capability_count, sizeof(*m->capabilities));
    for (size_t i = 0; i < row->capability_count; i++) {
        const ProtobufCEnumValue *v = protobuf_c_enum_descriptor_get_value_by_name(
            &mesos__v1__framework_info__capability__type__descriptor,
            row->capabilities[i]);
        if (v != NULL) {
            Mesos__V1__FrameworkInfo__Capability *c = CREATE(framework_info__capability);
            c->has_type = 1;
            c->type = (Mesos__V1__FrameworkInfo__Capability__Type)v->value;
            m->capabilities[m->n_capabilities++] = c;
        }
    }
}

Mesos__V1__FrameworkInfo *
mesos_framework_info_row_create(const struct mu_framework_row *row)
{
    Mesos__V1__FrameworkInfo *m = CREATE(framework_info);
    m->id = mesos_framework_id_create(row->id);
    m->name = copy(row->name);
    m->user = copy(row->user);
    m->has_failover_timeout = m->has_checkpoint = 1;
    m->failover_timeout = (double)row->failover_timeout_ms / 1000.0;
    m->checkpoint = row->checkpoint;
    m->hostname = mu_xstrdup(row->hostname);
    m->principal = mu_xstrdup(row->principal);
    m->webui_url = mu_xstrdup(row->webui_url);
    m->labels = mesos_labels_create(row->labels);
    write_roles(m, row);
    write_capabilities(m, row);
    return m;
}

Mesos__V1__Master__Response__GetFrameworks__Framework *
mesos_framework_row_create(const struct mu_framework_row *row)
{
    Mesos__V1__Master__Response__GetFrameworks__Framework *m =
        CREATE(master__response__get_frameworks__framework);
    m->framework_info = mesos_framework_info_row_create(row);
    m->active = row->active;
    m->connected = row->connected;
    m->recovered = row->recovered;
    /* As in Mesos, reregistered_time equals registered_time until the framework fails
     * over. */
    m->registered_time = mesos_time_create(row->registered_ms);
    m->reregistered_time = mesos_time_create(
        row->reregistered_ms != 0 ? row->reregistered_ms : row->registered_ms);
    if (row->completed) {
        m->unregistered_time = mesos_time_create(row->unregistered_ms);
    }
    /* The master keeps only the sum over all roles of a framework. So the role of the
     * resources is known only if the framework has exactly one role. */
    const char *role = row->role_count == 1 ? row->roles[0] : NULL;
    mesos_resources_show(row->used, role, &m->n_allocated_resources,
                         &m->allocated_resources);
    mesos_resources_show(row->offered, role, &m->n_offered_resources,
                         &m->offered_resources);
    return m;
}

/* ---- offers ---- */

Mesos__V1__Offer *mesos_offer_row_create(const struct mu_offer_row *row,
                                         const char *hostname)
{
    Mesos__V1__Offer *m = CREATE(offer);
    m->id = mesos_offer_id_create(row->id);
    m->framework_id = mesos_framework_id_create(row->framework_id);
    m->agent_id = mesos_agent_id_create(row->agent_id);
    m->hostname = copy(hostname);
    m->allocation_info = CREATE(resource__allocation_info);
    m->allocation_info->role = copy(row->role);
    mesos_resources_show(row->resources, row->role, &m->n_resources, &m->resources);
    return m;
}

/* ---- executors ---- */

/* The message as the framework has sent it, or NULL. */
static Mesos__V1__ExecutorInfo *read_wire(const struct mu_executor_info *e)
{
    ProtobufCMessage *m = NULL;
    struct mu_error err;
    if (e->wire == NULL ||
        mesos_wire_read(e->wire, e->wire_len, &mesos__v1__executor_info__descriptor, &m,
                        &err) < 0) {
        return NULL;
    }
    return (Mesos__V1__ExecutorInfo *)m;
}

static void hide_environment(Mesos__V1__CommandInfo *command)
{
    if (command != NULL && command->environment != NULL) {
        mesos_message_destroy(&command->environment->base);
        command->environment = NULL;
    }
}

Mesos__V1__ExecutorInfo *mesos_executor_row_create(const struct mu_executor_info *e,
                                                   const char *role)
{
    Mesos__V1__ExecutorInfo *m = read_wire(e);
    if (m == NULL) {
        m = CREATE(executor_info);
        m->executor_id = mesos_executor_id_create(e->id.s);
        m->name = mu_xstrdup(e->name);
        m->labels = mesos_labels_create(&e->labels);
        m->has_type = 1;
        m->type = (Mesos__V1__ExecutorInfo__Type)e->type; /* same numbers as Mesos */
        mesos_resources_show(&e->resources, role, &m->n_resources, &m->resources);
    }
    if (m->framework_id == NULL) {
        m->framework_id = mesos_framework_id_create(e->framework_id.s);
    }
    hide_environment(m->command);
    return m;
}
