/* See rows_write.h. */
#include "mesos/operator/rows_write.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "mesos/agent.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/json_read.h"
#include "mesos/labels.h"
#include "mesos/resources.h"
#include "mesos/status.h"
#include "mesos/task_write.h"
#include "mesos/times.h"
#include "mesos/wire.h"
#include "peers/mesos_release.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

static char *copy(const char *text)
{
    return mu_xstrdup(text != NULL ? text : "");
}

/* Old clients read `role` and `reservation`, which describe the last, most refined
 * reservation. */
static void add_old_form(Mesos__V1__Resource *m)
{
    const Mesos__V1__Resource__ReservationInfo *last =
        m->n_reservations > 0 ? m->reservations[m->n_reservations - 1] : NULL;
    m->role = mu_xstrdup(last != NULL ? last->role : "*");
    if (last != NULL &&
        last->type == MESOS__V1__RESOURCE__RESERVATION_INFO__TYPE__DYNAMIC) {
        struct mu_pairs labels = {0};
        mesos_labels_read(last->labels, &labels);
        m->reservation = CREATE(resource__reservation_info);
        m->reservation->principal = mu_xstrdup(last->principal);
        m->reservation->labels = mesos_labels_create(&labels);
        mu_pairs_release(&labels);
    }
}

void mesos_resources_show(const struct mu_resources *r,
                          const char *allocated_role,
                          size_t *count,
                          Mesos__V1__Resource ***list)
{
    const struct mesos_resources_form form = {.allocated_role = allocated_role,
                                              .has_reservations = true};
    Mesos__V1__Resource **more = NULL;
    size_t more_count = 0;
    mesos_resources_write(r, &form, &more_count, &more);
    *list =
        mu_xrealloc_array(*list, *count + more_count + 1, sizeof(Mesos__V1__Resource *));
    for (size_t i = 0; i < more_count; i++) {
        add_old_form(more[i]);
        (*list)[(*count)++] = more[i];
    }
    free(more);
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
    m->unregistered_time = mesos_time_create(row->completed ? row->unregistered_ms : 0);
    return m;
}

Mesos__V1__Scheduler__OfferConstraints *
mesos_constraints_row_create(const struct mu_framework_row *row)
{
    const char *json = row->offer_constraints;
    ProtobufCMessage *m = NULL;
    struct mu_error err;
    if (json == NULL ||
        mesos_json_read(json, strlen(json),
                        &mesos__v1__scheduler__offer_constraints__descriptor, &m,
                        &err) < 0) {
        return CREATE(scheduler__offer_constraints);
    }
    return (Mesos__V1__Scheduler__OfferConstraints *)m;
}

/* ---- offers ---- */

Mesos__V1__Offer *mesos_offer_row_create(const struct mu_offer_row *row,
                                         const struct mu_agent_row *agent)
{
    Mesos__V1__Offer *m = CREATE(offer);
    m->id = mesos_offer_id_create(row->id);
    m->framework_id = mesos_framework_id_create(row->framework_id);
    m->agent_id = mesos_agent_id_create(row->agent_id);
    m->hostname = copy(agent->hostname);
    m->url = mesos_agent_url_create(agent->hostname, agent->ip, agent->port);
    mesos_attributes_write(agent->attributes, &m->n_attributes, &m->attributes);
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
    mesos_resources_allocate(m->resources, m->n_resources, role);
    hide_environment(m->command);
    return m;
}

/* ---- agents ---- */

Mesos__V1__AgentInfo *mesos_agent_info_row_create(const struct mu_agent_row *row)
{
    static const struct mesos_resources_form form = {.has_reservations = true};
    Mesos__V1__AgentInfo *m = CREATE(agent_info);
    m->hostname = copy(row->hostname);
    /* An agent has no id until it has registered. */
    m->id = row->id[0] != '\0' ? mesos_agent_id_create(row->id) : NULL;
    m->has_port = 1;
    m->port = (int32_t)row->port;
    mesos_resources_write(row->configured, &form, &m->n_resources, &m->resources);
    mesos_attributes_write(row->attributes, &m->n_attributes, &m->attributes);
    return m;
}

Mesos__V1__DrainConfig *mesos_drain_config_create(const struct mu_agent_row *row)
{
    Mesos__V1__DrainConfig *m = CREATE(drain_config);
    m->has_mark_gone = 1;
    m->mark_gone = row->drain_marks_gone;
    if (row->drain_has_grace) {
        m->max_grace_period = mesos_duration_create((int64_t)row->drain_grace_ms);
    }
    return m;
}

static void write_agent_capabilities(Mesos__V1__Master__Response__GetAgents__Agent *m,
                                     const struct mu_agent_row *row)
{
    m->capabilities = mu_xcalloc(row->capability_count, sizeof(*m->capabilities));
    for (size_t i = 0; i < row->capability_count; i++) {
        const ProtobufCEnumValue *v = protobuf_c_enum_descriptor_get_value_by_name(
            &mesos__v1__agent_info__capability__type__descriptor, row->capabilities[i]);
        if (v != NULL) {
            Mesos__V1__AgentInfo__Capability *c = CREATE(agent_info__capability);
            c->has_type = 1;
            c->type = (Mesos__V1__AgentInfo__Capability__Type)v->value;
            m->capabilities[m->n_capabilities++] = c;
        }
    }
}

Mesos__V1__Master__Response__GetAgents__Agent *
mesos_agent_row_create(const struct mu_agent_row *row)
{
    Mesos__V1__Master__Response__GetAgents__Agent *m =
        CREATE(master__response__get_agents__agent);
    m->agent_info = mesos_agent_info_row_create(row);
    /* Every agent keeps its tasks when it is restarted. */
    m->agent_info->has_checkpoint = m->agent_info->checkpoint = 1;
    m->active = row->active && !row->deactivated;
    m->has_deactivated = 1;
    m->deactivated = row->deactivated;
    m->version = copy(PLUG_MESOS_VERSION);
    m->muster_version = copy(row->version);
    m->muster_version[plug_release_len(m->muster_version)] = '\0';
    m->pid = mu_xasprintf("slave(1)@%s:%u", row->ip != NULL ? row->ip : "", row->port);
    m->registered_time = mesos_time_create(row->registered_ms);
    if (row->reregistered_ms != 0) {
        m->reregistered_time = mesos_time_create(row->reregistered_ms);
    }
    mesos_resources_show(row->total_detailed, NULL, &m->n_total_resources,
                         &m->total_resources);
    write_agent_capabilities(m, row);
    if (row->drain != MU_DRAIN_NONE) {
        m->drain_info = CREATE(drain_info);
        m->drain_info->state =
            (Mesos__V1__DrainState)row->drain; /* same numbers as Mesos */
        m->drain_info->config = mesos_drain_config_create(row);
        m->estimated_drain_start_time = mesos_time_create(row->drain_began_ms);
    }
    return m;
}

/* ---- tasks ---- */

/* Move a member of the TaskInfo to the Task. */
#define MOVE(task, info, member)                                                         \
    do {                                                                                 \
        (task)->member = (info)->member;                                                 \
        (info)->member = NULL;                                                           \
    } while (0)

/* The limits of Task and TaskInfo have the same members, but different C types. So the
 * list cannot be moved as a whole. */
static void move_limits(Mesos__V1__Task *m, Mesos__V1__TaskInfo *info)
{
    m->limits = mu_xcalloc(info->n_limits, sizeof(*m->limits));
    m->n_limits = info->n_limits;
    for (size_t i = 0; i < info->n_limits; i++) {
        m->limits[i] = CREATE(task__limits_entry);
        MOVE(m->limits[i], info->limits[i], key);
        MOVE(m->limits[i], info->limits[i], value);
    }
}

static void write_statuses(Mesos__V1__Task *m,
                           const struct mu_task_info *t,
                           const struct mu_task_status *statuses,
                           size_t count,
                           const struct mu_container_context *context)
{
    m->n_statuses = count;
    m->statuses = mu_xcalloc(count, sizeof(*m->statuses));
    for (size_t i = 0; i < count; i++) {
        m->statuses[i] = mesos_status_create_shown(t, &statuses[i], context);
    }
    if (count > 0) {
        const struct mu_task_status *last = &statuses[count - 1];
        m->has_status_update_state = 1;
        m->status_update_state = (Mesos__V1__TaskState)last->state;
        if (!MU_ID_EMPTY(last->uuid)) {
            m->has_status_update_uuid = 1;
            mesos_uuid_encode(&last->uuid, &m->status_update_uuid);
        }
    }
}

Mesos__V1__Task *mesos_task_row_create(const struct mu_task_info *t,
                                       const char *role,
                                       uint32_t state,
                                       const struct mu_task_status *statuses,
                                       size_t status_count,
                                       const struct mu_container_context *context)
{
    Mesos__V1__Task *m = CREATE(task);
    Mesos__V1__TaskInfo *info = mesos_task_create_shown(t);
    const struct mesos_resources_form form = {.allocated_role = role,
                                              .has_reservations = true};
    m->name = mu_xstrdup(t->name != NULL ? t->name : "");
    m->framework_id = mesos_framework_id_create(t->framework_id.s);
    /* As in Mesos, a task with a command of its own has no executor id. */
    m->executor_id =
        t->executor != NULL ? mesos_executor_id_create(t->executor->id.s) : NULL;
    m->state = (Mesos__V1__TaskState)state; /* same numbers as Mesos */
    m->user = mu_xstrdup(t->command.user);
    mesos_resources_write(&t->resources, &form, &m->n_resources, &m->resources);
    MOVE(m, info, task_id);
    MOVE(m, info, agent_id);
    MOVE(m, info, labels);
    MOVE(m, info, discovery);
    MOVE(m, info, container);
    MOVE(m, info, health_check);
    MOVE(m, info, kill_policy);
    move_limits(m, info);
    mesos_message_destroy(&info->base);
    write_statuses(m, t, statuses, status_count, context);
    return m;
}
