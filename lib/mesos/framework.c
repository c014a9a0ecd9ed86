/* See framework.h. */
#include "mesos/framework.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/labels.h"
#include "mesos/times.h"

#define TYPE(name) MESOS__V1__FRAMEWORK_INFO__CAPABILITY__TYPE__##name

static const struct {
    Mesos__V1__FrameworkInfo__Capability__Type type;
    uint32_t bit;
} capabilities[] = {
    {TYPE(REVOCABLE_RESOURCES), MU_CAP_REVOCABLE_RESOURCES},
    {TYPE(TASK_KILLING_STATE), MU_CAP_TASK_KILLING_STATE},
    {TYPE(GPU_RESOURCES), MU_CAP_GPU_RESOURCES},
    {TYPE(SHARED_RESOURCES), MU_CAP_SHARED_RESOURCES},
    {TYPE(PARTITION_AWARE), MU_CAP_PARTITION_AWARE},
    {TYPE(MULTI_ROLE), MU_CAP_MULTI_ROLE},
    {TYPE(RESERVATION_REFINEMENT), MU_CAP_RESERVATION_REFINEMENT},
    {TYPE(REGION_AWARE), MU_CAP_REGION_AWARE},
};

static uint32_t read_capabilities(const Mesos__V1__FrameworkInfo *m)
{
    uint32_t bits = 0;
    for (size_t i = 0; i < m->n_capabilities; i++) {
        for (size_t k = 0; k < MU_COUNT_OF(capabilities); k++) {
            bool is_this = m->capabilities[i]->has_type &&
                           m->capabilities[i]->type == capabilities[k].type;
            bits |= is_this ? capabilities[k].bit : 0;
        }
    }
    return bits;
}

/* True if the framework has sent `role`. The field has a default, so it is never NULL. */
static bool has_role(const Mesos__V1__FrameworkInfo *m)
{
    const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(
        &mesos__v1__framework_info__descriptor, "role");
    return mesos_field_is_set(&m->base, f);
}

void mesos_framework_read(const Mesos__V1__FrameworkInfo *m,
                          struct mu_framework_info *out)
{
    struct mu_framework_info f = {0};
    if (m->id != NULL) {
        (void)snprintf(f.id.s, sizeof(f.id.s), "%s", m->id->value);
    }
    mu_text_set(&f.name, m->name);
    mu_text_set(&f.user, m->user);
    mu_text_set(&f.role, has_role(m) ? m->role : NULL);
    mu_text_set(&f.hostname, m->hostname);
    mu_text_set(&f.principal, m->principal);
    mu_text_set(&f.webui_url, m->webui_url);
    /* Mesos accepts a negative time. Like 0, it means that the framework is removed as
     * soon as its connection ends. */
    int64_t timeout_ms = mesos_ms_from_seconds(m->failover_timeout);
    f.failover_timeout_ms = timeout_ms > 0 ? (uint64_t)timeout_ms : 0;
    f.checkpoint = m->checkpoint != 0;
    /* The process `muster scheduler` sets the member `muster`. That process makes all
     * decisions about its tasks itself, like the app scheduler inside a master. */
    f.capabilities = read_capabilities(m) | (m->muster ? MU_CAP_MUSTER : MU_CAP_MESOS) |
                     (m->muster_moves ? MU_CAP_MOVES : 0u);
    for (size_t i = 0; i < m->n_roles; i++) {
        mu_strings_add(&f.roles, m->roles[i]);
    }
    mesos_labels_read(m->labels, &f.labels);
    *out = f;
}

static void write_capabilities(Mesos__V1__FrameworkInfo *m, uint32_t bits)
{
    m->capabilities = mu_xcalloc(MU_COUNT_OF(capabilities), sizeof(*m->capabilities));
    for (size_t i = 0; i < MU_COUNT_OF(capabilities); i++) {
        if ((bits & capabilities[i].bit) != 0) {
            Mesos__V1__FrameworkInfo__Capability *c =
                mesos_message_create(&mesos__v1__framework_info__capability__descriptor);
            c->has_type = 1;
            c->type = capabilities[i].type;
            m->capabilities[m->n_capabilities++] = c;
        }
    }
}

Mesos__V1__FrameworkInfo *mesos_framework_create(const struct mu_framework_info *f)
{
    Mesos__V1__FrameworkInfo *m =
        mesos_message_create(&mesos__v1__framework_info__descriptor);
    m->user = mu_xstrdup(f->user != NULL ? f->user : "");
    m->name = mu_xstrdup(f->name != NULL ? f->name : "");
    m->id = MU_ID_EMPTY(f->id) ? NULL : mesos_framework_id_create(f->id.s);
    m->has_failover_timeout = 1;
    m->failover_timeout = (double)f->failover_timeout_ms / 1000.0;
    m->has_checkpoint = 1;
    m->checkpoint = f->checkpoint;
    if (f->role != NULL) {
        m->role = mu_xstrdup(f->role);
    }
    m->hostname = mu_xstrdup(f->hostname);
    m->principal = mu_xstrdup(f->principal);
    m->webui_url = mu_xstrdup(f->webui_url);
    m->labels = mesos_labels_create(&f->labels);
    m->n_roles = f->roles.count;
    m->roles = mu_xcalloc(f->roles.count, sizeof(*m->roles));
    for (size_t i = 0; i < f->roles.count; i++) {
        m->roles[i] = mu_xstrdup(f->roles.v[i]);
    }
    write_capabilities(m, f->capabilities);
    m->has_muster = m->muster = (f->capabilities & MU_CAP_MUSTER) != 0;
    m->has_muster_moves = m->muster_moves = (f->capabilities & MU_CAP_MOVES) != 0;
    return m;
}
