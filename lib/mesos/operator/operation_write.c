/* See operation_write.h. */
#include "mesos/operator/operation_write.h"

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/resources.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

Mesos__V1__OperationStatus *
mesos_operation_status_create(const struct mu_operation_status *s, bool has_reservations)
{
    const struct mesos_resources_form form = {.has_reservations = has_reservations};
    Mesos__V1__OperationStatus *m = CREATE(operation_status);
    m->operation_id = s->id != NULL ? mesos_operation_id_create(s->id) : NULL;
    m->state = (Mesos__V1__OperationState)s->state;
    m->message = mu_xstrdup(s->message);
    m->uuid = MU_ID_EMPTY(s->uuid) ? NULL : mesos_uuid_create(&s->uuid);
    m->agent_id = MU_ID_EMPTY(s->agent_id) ? NULL : mesos_agent_id_create(s->agent_id.s);
    mesos_resources_write(&s->converted, &form, &m->n_converted_resources,
                          &m->converted_resources);
    return m;
}

Mesos__V1__Operation *mesos_operation_row_create(const struct mu_framework_id *framework,
                                                 uint32_t type,
                                                 const struct mu_operation_status *s)
{
    Mesos__V1__Operation *m = CREATE(operation);
    m->framework_id = mesos_framework_id_create(framework->s);
    m->agent_id = mesos_agent_id_create(s->agent_id.s);
    m->info = CREATE(offer__operation);
    m->info->has_type = 1;
    m->info->type = (Mesos__V1__Offer__Operation__Type)type; /* same numbers as Mesos */
    m->info->id = s->id != NULL ? mesos_operation_id_create(s->id) : NULL;
    m->latest_status = mesos_operation_status_create(s, true);
    m->uuid = mesos_uuid_create(&s->operation);
    return m;
}
