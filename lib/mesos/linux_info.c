/* See linux_info.h. */
#include "mesos/linux_info.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "containers/linux_info.h"
#include "containers/rlimits.h"
#include "mesos/fields.h"

#define CAPABILITY_NAMES (&mesos__v1__capability_info__capability__descriptor)
#define RLIMIT_NAMES (&mesos__v1__rlimit_info__rlimit__type__descriptor)
#define RLIMIT_PREFIX "RLMT_"
#define IPC_PRIVATE_MODE MESOS__V1__LINUX_INFO__IPC_MODE__PRIVATE
#define IPC_SHARE_MODE MESOS__V1__LINUX_INFO__IPC_MODE__SHARE_PARENT

/* ---- reading ---- */

/* Returns NULL for UNKNOWN, and for a number that has no name. */
static const char *known_name(const ProtobufCEnumDescriptor *names, int number)
{
    const ProtobufCEnumValue *v = protobuf_c_enum_descriptor_get_value(names, number);
    return v != NULL && number != 0 ? v->name : NULL;
}

static int64_t limit_number(bool is_given, uint64_t value)
{
    return is_given && value <= INT64_MAX ? (int64_t)value : -1;
}

/* As in Mesos, a limit without numbers means that there is no limit. */
static int read_rlimits(const Mesos__V1__RLimitInfo *m,
                        struct mu_container_info *out,
                        struct mu_error *err)
{
    uint32_t seen = 0;
    for (size_t i = 0; m != NULL && i < m->n_rlimits; i++) {
        const Mesos__V1__RLimitInfo__RLimit *r = m->rlimits[i];
        const char *name = known_name(RLIMIT_NAMES, (int)r->type);
        if (name == NULL || (seen >> r->type & 1) != 0) {
            return mu_fail(err, MU_E_INVALID,
                           "Each rlimit needs a known 'type' of its own");
        }
        seen |= 1u << r->type;
        if (r->has_soft != r->has_hard || r->soft > r->hard) {
            return mu_fail(err, MU_E_INVALID,
                           "The rlimit %s needs both 'soft' and 'hard' or neither, and "
                           "'soft' must not be above 'hard'",
                           name);
        }
        char text[64];
        (void)snprintf(text, sizeof(text), "%s=%" PRId64 ":%" PRId64,
                       name + strlen(RLIMIT_PREFIX), limit_number(r->has_soft, r->soft),
                       limit_number(r->has_hard, r->hard));
        for (char *c = text; *c != '='; c++) {
            *c = (char)tolower((unsigned char)*c);
        }
        mu_pairs_add(&out->parameters,
                     out->type == MU_CONTAINER_DOCKER ? "ulimit" : PLUG_RLIMIT, text);
    }
    return 0;
}

/* *out gets one bit for each index of CAPABILITY_NAMES. */
static int
capability_set(const Mesos__V1__CapabilityInfo *m, uint64_t *out, struct mu_error *err)
{
    for (size_t i = 0; m != NULL && i < m->n_capabilities; i++) {
        int number = (int)m->capabilities[i];
        if (known_name(CAPABILITY_NAMES, number) == NULL) {
            return mu_fail(err, MU_E_INVALID, "'linux_info' has an unknown capability");
        }
        *out |= UINT64_C(1) << (protobuf_c_enum_descriptor_get_value(CAPABILITY_NAMES,
                                                                     number) -
                                CAPABILITY_NAMES->values);
    }
    return 0;
}

/* Add one parameter with all names. If `key` is NULL, add Docker's options. */
static void add_capability_set(uint64_t set, const char *key, struct mu_pairs *out)
{
    struct mu_buf names;
    mu_buf_init(&names, 1024);
    if (key == NULL) {
        mu_pairs_add(out, "cap-drop", "ALL");
    }
    for (unsigned i = 0; i < CAPABILITY_NAMES->n_values; i++) {
        const char *name = CAPABILITY_NAMES->values[i].name;
        if ((set >> i & 1) != 0 && key == NULL) {
            mu_pairs_add(out, "cap-add", name);
        } else if ((set >> i & 1) != 0) {
            mu_buf_printf(&names, "%s%s", names.len > 0 ? "," : "", name);
        }
    }
    if (key != NULL) {
        mu_pairs_add(out, key, mu_buf_str(&names));
    }
    mu_buf_release(&names);
}

static int read_capability_sets(const Mesos__V1__LinuxInfo *m,
                                struct mu_container_info *out,
                                struct mu_error *err)
{
    if (m->capability_info != NULL && m->effective_capabilities != NULL) {
        return mu_fail(
            err, MU_E_INVALID,
            "Only one of 'capability_info' or 'effective_capabilities' may be set");
    }
    const Mesos__V1__CapabilityInfo *own =
        m->capability_info != NULL ? m->capability_info : m->effective_capabilities;
    bool has_effective = own != NULL, has_bounding = m->bounding_capabilities != NULL;
    uint64_t effective = 0, bounding = 0;
    if (capability_set(own, &effective, err) < 0 ||
        capability_set(m->bounding_capabilities, &bounding, err) < 0) {
        return MU_E_INVALID;
    }
    if (has_bounding && (effective & ~bounding) != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "'bounding_capabilities' must contain all effective capabilities");
    }
    if (out->type == MU_CONTAINER_DOCKER && (has_effective || has_bounding)) {
        if (out->privileged) {
            return mu_fail(
                err, MU_E_INVALID,
                "Docker cannot limit the capabilities of a privileged container");
        }
        /* Docker has one set for both purposes. The smaller set gives no right that the
         * task has not asked for. */
        add_capability_set(has_effective ? effective : bounding, NULL, &out->parameters);
        return 0;
    }
    if (has_effective) {
        add_capability_set(effective, PLUG_EFFECTIVE_CAPABILITIES, &out->parameters);
    }
    if (has_bounding) {
        add_capability_set(bounding, PLUG_BOUNDING_CAPABILITIES, &out->parameters);
    }
    return 0;
}

static int read_seccomp(const Mesos__V1__SeccompInfo *m,
                        struct mu_container_info *out,
                        struct mu_error *err)
{
    bool is_docker = out->type == MU_CONTAINER_DOCKER;
    if (m->profile_name != NULL && m->unconfined) {
        return mu_fail(err, MU_E_INVALID,
                       "'seccomp' cannot have both a 'profile_name' and 'unconfined'");
    }
    if (m->profile_name != NULL && is_docker) {
        return mu_fail(
            err, MU_E_INVALID,
            "Docker does not know the seccomp profile '%.100s'. Use the container "
            "type MESOS, or put the profile's text into the parameter 'security-opt'",
            m->profile_name);
    }
    if (m->profile_name != NULL) {
        mu_pairs_add(&out->parameters, PLUG_SECCOMP_PROFILE, m->profile_name);
    } else if (m->unconfined) {
        mu_pairs_add(&out->parameters,
                     is_docker ? "security-opt" : PLUG_SECCOMP_UNCONFINED,
                     is_docker ? "seccomp=unconfined" : "true");
    }
    return 0;
}

static int read_namespaces(const Mesos__V1__LinuxInfo *m,
                           struct mu_container_info *out,
                           struct mu_error *err)
{
    bool is_docker = out->type == MU_CONTAINER_DOCKER;
    bool is_private = m->ipc_mode == IPC_PRIVATE_MODE;
    struct mu_pairs *p = &out->parameters;
    if (m->has_ipc_mode && !is_private && m->ipc_mode != IPC_SHARE_MODE) {
        return mu_fail(err, MU_E_INVALID, "'ipc_mode' must be PRIVATE or SHARE_PARENT");
    }
    if (m->has_shm_size && (!is_private || m->shm_size == 0)) {
        return mu_fail(err, MU_E_INVALID,
                       "'shm_size' must be at least 1, and needs the 'ipc_mode' PRIVATE");
    }
    if (m->has_ipc_mode && is_docker) {
        mu_pairs_add(p, "ipc", is_private ? "private" : "host");
    } else if (m->has_ipc_mode) {
        mu_pairs_add(p, PLUG_IPC_MODE,
                     is_private ? PLUG_IPC_PRIVATE : PLUG_IPC_SHARE_PARENT);
    }
    if (m->has_shm_size) {
        char size[16];
        (void)snprintf(size, sizeof(size), "%u%s", m->shm_size, is_docker ? "m" : "");
        mu_pairs_add(p, is_docker ? "shm-size" : PLUG_SHM_SIZE, size);
    }
    if (m->share_pid_namespace && is_docker) {
        mu_pairs_add(p, "pid", "host");
    } else if (m->has_share_pid_namespace && !is_docker) {
        mu_pairs_add(p, PLUG_SHARE_PID, m->share_pid_namespace ? "true" : "false");
    }
    return 0;
}

int mesos_linux_info_read(const Mesos__V1__ContainerInfo *m,
                          struct mu_container_info *out,
                          struct mu_error *err)
{
    const Mesos__V1__LinuxInfo *l = m->linux_info;
    int status = l != NULL ? read_capability_sets(l, out, err) : 0;
    if (status == 0 && l != NULL && l->seccomp != NULL) {
        status = read_seccomp(l->seccomp, out, err);
    }
    if (status == 0 && l != NULL) {
        status = read_namespaces(l, out, err);
    }
    return status < 0 ? status : read_rlimits(m->rlimit_info, out, err);
}

/* ---- writing ---- */

/* A name that Mesos does not have becomes UNKNOWN, so that the receiver refuses it. */
static int number_of_name(const ProtobufCEnumDescriptor *names, const char *name)
{
    const ProtobufCEnumValue *v =
        protobuf_c_enum_descriptor_get_value_by_name(names, name);
    return v != NULL ? v->value : 0;
}

static Mesos__V1__CapabilityInfo *create_capability_set(const char *list)
{
    if (list == NULL) {
        return NULL;
    }
    Mesos__V1__CapabilityInfo *m =
        mesos_message_create(&mesos__v1__capability_info__descriptor);
    mu_auto_free char *copy = mu_xstrdup(list);
    char *save = NULL;
    m->capabilities = mu_xcalloc(strlen(list) / 2 + 1, sizeof(*m->capabilities));
    for (const char *name = strtok_r(copy, ",", &save); name != NULL;
         name = strtok_r(NULL, ",", &save)) {
        name += strncmp(name, "CAP_", 4) == 0 ? 4 : 0;
        m->capabilities[m->n_capabilities++] =
            (Mesos__V1__CapabilityInfo__Capability)number_of_name(CAPABILITY_NAMES, name);
    }
    return m;
}

static void
append_rlimit(const struct plug_rlimits *all, unsigned i, Mesos__V1__RLimitInfo *m)
{
    Mesos__V1__RLimitInfo__RLimit *r =
        mesos_message_create(&mesos__v1__rlimit_info__rlimit__descriptor);
    char name[32];
    (void)snprintf(name, sizeof(name), RLIMIT_PREFIX "%s", plug_rlimit_name(i));
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)toupper((unsigned char)*c);
    }
    r->has_type = 1;
    r->type = (Mesos__V1__RLimitInfo__RLimit__Type)number_of_name(RLIMIT_NAMES, name);
    r->has_soft = r->has_hard = all->v[i].soft != UINT64_MAX;
    r->soft = all->v[i].soft;
    r->hard = all->v[i].hard;
    m->rlimits[m->n_rlimits++] = r;
}

static Mesos__V1__RLimitInfo *create_rlimits(const struct mu_pairs *parameters)
{
    struct plug_rlimits all = {0};
    for (size_t i = 0; i < parameters->count; i++) {
        if (strcmp(parameters->v[i].key, PLUG_RLIMIT) == 0) {
            (void)plug_rlimits_put(&all, parameters->v[i].value); /* we wrote the text */
        }
    }
    if (all.given == 0) {
        return NULL;
    }
    Mesos__V1__RLimitInfo *m = mesos_message_create(&mesos__v1__rlimit_info__descriptor);
    m->rlimits = mu_xcalloc(PLUG_RLIMITS, sizeof(*m->rlimits));
    for (unsigned i = 0; i < PLUG_RLIMITS; i++) {
        if ((all.given >> i & 1) != 0) {
            append_rlimit(&all, i, m);
        }
    }
    return m;
}

void mesos_linux_info_write(const struct mu_pairs *parameters,
                            Mesos__V1__ContainerInfo *m)
{
    /* Older versions sent nothing of such a definition, and a master might refuse it. */
    if (mu_pairs_get(parameters, PLUG_MAY_RUN_UNCONFINED) != NULL) {
        return;
    }
    m->rlimit_info = create_rlimits(parameters);
    if (parameters->count == (m->rlimit_info != NULL ? m->rlimit_info->n_rlimits : 0)) {
        return;
    }
    Mesos__V1__LinuxInfo *l = mesos_message_create(&mesos__v1__linux_info__descriptor);
    m->linux_info = l;
    l->effective_capabilities =
        create_capability_set(mu_pairs_get(parameters, PLUG_EFFECTIVE_CAPABILITIES));
    l->bounding_capabilities =
        create_capability_set(mu_pairs_get(parameters, PLUG_BOUNDING_CAPABILITIES));
    const char *profile = mu_pairs_get(parameters, PLUG_SECCOMP_PROFILE);
    if (profile != NULL || mu_pairs_get(parameters, PLUG_SECCOMP_UNCONFINED) != NULL) {
        l->seccomp = mesos_message_create(&mesos__v1__seccomp_info__descriptor);
        l->seccomp->profile_name = mu_xstrdup(profile);
        l->seccomp->has_unconfined = l->seccomp->unconfined = profile == NULL;
    }
    const char *mode = mu_pairs_get(parameters, PLUG_IPC_MODE);
    const char *size = mu_pairs_get(parameters, PLUG_SHM_SIZE);
    const char *share = mu_pairs_get(parameters, PLUG_SHARE_PID);
    if (mode != NULL) {
        l->has_ipc_mode = 1;
        l->ipc_mode =
            strcmp(mode, PLUG_IPC_PRIVATE) == 0 ? IPC_PRIVATE_MODE : IPC_SHARE_MODE;
    }
    uint64_t mib = 0;
    l->has_shm_size = size != NULL && mu_parse_u64(size, &mib, NULL) == 0;
    l->shm_size = (uint32_t)mib;
    l->has_share_pid_namespace = share != NULL;
    l->share_pid_namespace = share != NULL && strcmp(share, "true") == 0;
}
