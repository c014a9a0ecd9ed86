/* See master_info.h. */
#include "mesos/scheduler/master_info.h"

#include <arpa/inet.h>

#include "base/alloc.h"
#include "mesos/fields.h"
#include "peers/mesos_release.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

static char *copy(const char *text)
{
    return mu_xstrdup(text != NULL ? text : "");
}

static void add_capabilities(Mesos__V1__MasterInfo *m)
{
    while (plug_master_capability(m->n_capabilities) != NULL) {
        m->n_capabilities++;
    }
    m->capabilities = mu_xcalloc(m->n_capabilities, sizeof(*m->capabilities));
    for (size_t i = 0; i < m->n_capabilities; i++) {
        const ProtobufCEnumValue *type = protobuf_c_enum_descriptor_get_value_by_name(
            &mesos__v1__master_info__capability__type__descriptor,
            plug_master_capability(i));
        m->capabilities[i] = CREATE(master_info__capability);
        m->capabilities[i]->has_type = 1;
        m->capabilities[i]->type = (Mesos__V1__MasterInfo__Capability__Type)type->value;
    }
}

Mesos__V1__MasterInfo *mesos_master_info_create(const struct mu_member *master)
{
    Mesos__V1__MasterInfo *m = CREATE(master_info);
    struct in_addr ip = {0};
    /* Mesos writes the four bytes as they are in memory. For an IPv6 address, this field
     * stays 0. */
    if (inet_pton(AF_INET, master->ip != NULL ? master->ip : "", &ip) == 1) {
        m->ip = ip.s_addr;
    }
    m->id = copy(master->id);
    m->port = master->port;
    m->pid =
        mu_xasprintf("master@%s:%u", master->ip != NULL ? master->ip : "", master->port);
    m->hostname = copy(master->hostname);
    m->version = copy(PLUG_MESOS_VERSION);
    m->address = CREATE(address);
    m->address->hostname = copy(master->hostname);
    m->address->ip = copy(master->ip);
    m->address->port = (int32_t)master->port;
    add_capabilities(m);
    return m;
}
