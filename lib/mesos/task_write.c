/* See task_write.h. */
#include "mesos/task_write.h"

#include <math.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/mesos_checks.h"
#include "mesos/container_read.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/json_read.h"
#include "mesos/labels.h"
#include "mesos/linux_info.h"
#include "mesos/muster_members.h"
#include "mesos/resources.h"
#include "mesos/times.h"
#include "mesos/values.h"

/* ---- the command ---- */

static Mesos__V1__Environment *create_environment(const struct mu_pairs *env)
{
    Mesos__V1__Environment *m = mesos_message_create(&mesos__v1__environment__descriptor);
    m->n_variables = env->count;
    m->variables = mu_xcalloc(env->count, sizeof(*m->variables));
    for (size_t i = 0; i < env->count; i++) {
        m->variables[i] =
            mesos_message_create(&mesos__v1__environment__variable__descriptor);
        m->variables[i]->name = mu_xstrdup(env->v[i].key);
        m->variables[i]->value = mu_xstrdup(env->v[i].value);
    }
    return m;
}

static Mesos__V1__CommandInfo__URI *create_uri(const struct mu_uri *u)
{
    Mesos__V1__CommandInfo__URI *m =
        mesos_message_create(&mesos__v1__command_info__uri__descriptor);
    m->value = mu_xstrdup(u->uri);
    m->has_extract = m->has_executable = m->has_cache = 1;
    m->extract = u->extract;
    m->executable = u->executable;
    m->cache = u->cache;
    m->output_file = mu_xstrdup(u->output_file);
    return m;
}

static Mesos__V1__CommandInfo *create_command(const struct mu_command *c)
{
    Mesos__V1__CommandInfo *m =
        mesos_message_create(&mesos__v1__command_info__descriptor);
    m->has_shell = 1;
    m->shell = c->shell;
    m->value = c->has_value ? mu_xstrdup(c->value) : NULL;
    m->user = mu_xstrdup(c->user);
    m->n_arguments = c->args.count;
    m->arguments = mu_xcalloc(c->args.count, sizeof(*m->arguments));
    for (size_t i = 0; i < c->args.count; i++) {
        m->arguments[i] = mu_xstrdup(c->args.v[i]);
    }
    m->environment = c->env.count > 0 ? create_environment(&c->env) : NULL;
    m->n_uris = c->uris.count;
    m->uris = mu_xcalloc(c->uris.count, sizeof(*m->uris));
    for (size_t i = 0; i < c->uris.count; i++) {
        m->uris[i] = create_uri(&c->uris.v[i]);
    }
    return m;
}

/* ---- the container ---- */

static Mesos__V1__Volume *create_volume(const struct mu_volume *v)
{
    static const char shared[] = "../../";
    Mesos__V1__Volume *m = mesos_message_create(&mesos__v1__volume__descriptor);
    m->container_path = mu_xstrdup(v->container_path);
    m->mode = v->read_only ? MESOS__V1__VOLUME__MODE__RO : MESOS__V1__VOLUME__MODE__RW;
    if (v->host_path == NULL || strncmp(v->host_path, shared, strlen(shared)) != 0) {
        m->host_path = mu_xstrdup(v->host_path);
        return m;
    }
    /* A directory that all tasks of a group share: see struct mu_volume. */
    m->source = mesos_message_create(&mesos__v1__volume__source__descriptor);
    m->source->has_type = 1;
    m->source->type = MESOS__V1__VOLUME__SOURCE__TYPE__SANDBOX_PATH;
    m->source->sandbox_path =
        mesos_message_create(&mesos__v1__volume__source__sandbox_path__descriptor);
    m->source->sandbox_path->has_type = 1;
    m->source->sandbox_path->type = MESOS__V1__VOLUME__SOURCE__SANDBOX_PATH__TYPE__PARENT;
    m->source->sandbox_path->path = mu_xstrdup(v->host_path + strlen(shared));
    return m;
}

static Mesos__V1__ContainerInfo__DockerInfo *
create_docker(const struct mu_container_info *c)
{
    Mesos__V1__ContainerInfo__DockerInfo *m =
        mesos_message_create(&mesos__v1__container_info__docker_info__descriptor);
    m->image = mu_xstrdup(c->image != NULL ? c->image : "");
    m->has_network = m->has_privileged = m->has_force_pull_image = 1;
    /* Our enum uses the same numbers as Mesos' enum. */
    m->network = (Mesos__V1__ContainerInfo__DockerInfo__Network)c->network;
    m->privileged = c->privileged;
    m->force_pull_image = c->force_pull;
    m->n_port_mappings = c->ports.count;
    m->port_mappings = mu_xcalloc(c->ports.count, sizeof(*m->port_mappings));
    for (size_t i = 0; i < c->ports.count; i++) {
        Mesos__V1__ContainerInfo__DockerInfo__PortMapping *p = mesos_message_create(
            &mesos__v1__container_info__docker_info__port_mapping__descriptor);
        p->host_port = c->ports.v[i].host_port;
        p->container_port = c->ports.v[i].container_port;
        p->protocol = mu_xstrdup(c->ports.v[i].protocol);
        m->port_mappings[i] = p;
    }
    m->n_parameters = c->parameters.count;
    m->parameters = mu_xcalloc(c->parameters.count, sizeof(*m->parameters));
    for (size_t i = 0; i < c->parameters.count; i++) {
        m->parameters[i] = mesos_message_create(&mesos__v1__parameter__descriptor);
        m->parameters[i]->key = mu_xstrdup(c->parameters.v[i].key);
        m->parameters[i]->value = mu_xstrdup(c->parameters.v[i].value);
    }
    return m;
}

static Mesos__V1__ContainerInfo__MesosInfo *
create_native(const struct mu_container_info *c)
{
    Mesos__V1__ContainerInfo__MesosInfo *m =
        mesos_message_create(&mesos__v1__container_info__mesos_info__descriptor);
    if (c->image != NULL) {
        m->image = mesos_message_create(&mesos__v1__image__descriptor);
        m->image->type = MESOS__V1__IMAGE__TYPE__DOCKER;
        m->image->has_cached = 1;
        m->image->cached = !c->force_pull;
        m->image->docker = mesos_message_create(&mesos__v1__image__docker__descriptor);
        m->image->docker->name = mu_xstrdup(c->image);
    }
    return m;
}

/* A container in a network of its own has a NetworkInfo. The port mappings of a Docker
 * container are in DockerInfo. Those of other containers are in NetworkInfo, where the
 * network plugins of Mesos read them. */
static Mesos__V1__NetworkInfo *create_network(const struct mu_container_info *c)
{
    Mesos__V1__NetworkInfo *m =
        mesos_message_create(&mesos__v1__network_info__descriptor);
    m->name = mu_xstrdup(c->network_name);
    m->n_port_mappings = c->type == MU_CONTAINER_DOCKER ? 0 : c->ports.count;
    m->port_mappings = mu_xcalloc(m->n_port_mappings, sizeof(*m->port_mappings));
    for (size_t i = 0; i < m->n_port_mappings; i++) {
        Mesos__V1__NetworkInfo__PortMapping *p =
            mesos_message_create(&mesos__v1__network_info__port_mapping__descriptor);
        p->host_port = c->ports.v[i].host_port;
        p->container_port = c->ports.v[i].container_port;
        p->protocol = mu_xstrdup(c->ports.v[i].protocol);
        m->port_mappings[i] = p;
    }
    return m;
}

static Mesos__V1__Parameters *create_options(const struct mu_pairs *options)
{
    Mesos__V1__Parameters *m = mesos_message_create(&mesos__v1__parameters__descriptor);
    m->parameter = mu_xcalloc(options->count, sizeof(*m->parameter));
    for (size_t i = 0; i < options->count; i++) {
        const char *key = options->v[i].key;
        if (strcmp(key, MESOS_DVDI_DRIVER) == 0) {
            continue;
        }
        bool has_prefix = strncmp(key, MESOS_DVDI_PREFIX, strlen(MESOS_DVDI_PREFIX)) == 0;
        Mesos__V1__Parameter *p = mesos_message_create(&mesos__v1__parameter__descriptor);
        p->key = mu_xstrdup(has_prefix ? key + strlen(MESOS_DVDI_PREFIX) : key);
        p->value = mu_xstrdup(options->v[i].value);
        m->parameter[m->n_parameter++] = p;
    }
    return m;
}

static Mesos__V1__Volume *create_external_volume(const struct mu_external_volume *v)
{
    Mesos__V1__Volume *m = mesos_message_create(&mesos__v1__volume__descriptor);
    const char *driver = mu_pairs_get(&v->options, MESOS_DVDI_DRIVER);
    m->container_path = mu_xstrdup(v->container_path);
    m->mode = v->read_only ? MESOS__V1__VOLUME__MODE__RO : MESOS__V1__VOLUME__MODE__RW;
    m->source = mesos_message_create(&mesos__v1__volume__source__descriptor);
    m->source->has_type = 1;
    m->source->type = MESOS__V1__VOLUME__SOURCE__TYPE__DOCKER_VOLUME;
    m->source->docker_volume =
        mesos_message_create(&mesos__v1__volume__source__docker_volume__descriptor);
    m->source->docker_volume->name = mu_xstrdup(v->name);
    m->source->docker_volume->driver = mu_xstrdup(driver != NULL ? driver : v->provider);
    m->source->docker_volume->driver_options = create_options(&v->options);
    return m;
}

/* The agent adds a host volume to the task for each external volume that it attaches.
 * This function finds such a volume, so that the message does not list it twice. */
static bool has_volume(const struct mu_volumes *volumes, const char *container_path)
{
    for (size_t i = 0; i < volumes->count; i++) {
        if (strcmp(volumes->v[i].container_path, container_path) == 0) {
            return true;
        }
    }
    return false;
}

static void add_volumes(const struct mu_volumes *own,
                        const struct mu_external_volumes *externals,
                        Mesos__V1__ContainerInfo *m)
{
    m->volumes = mu_xcalloc(own->count + externals->count, sizeof(*m->volumes));
    for (size_t i = 0; i < own->count; i++) {
        m->volumes[m->n_volumes++] = create_volume(&own->v[i]);
    }
    for (size_t i = 0; i < externals->count; i++) {
        const struct mu_external_volume *v = &externals->v[i];
        if (!has_volume(own, v->container_path)) {
            m->volumes[m->n_volumes++] = create_external_volume(v);
        }
    }
}

static Mesos__V1__ContainerInfo *
create_container(const struct mu_container_info *c,
                 const struct mu_external_volumes *externals)
{
    bool is_docker = c->type == MU_CONTAINER_DOCKER;
    bool has_network =
        c->network == MU_NETWORK_USER || (c->network == MU_NETWORK_BRIDGE && !is_docker);
    if (c->type == MU_CONTAINER_NONE && !has_network && externals->count == 0) {
        return NULL; /* as in Marathon, a plain command has no ContainerInfo */
    }
    Mesos__V1__ContainerInfo *m =
        mesos_message_create(&mesos__v1__container_info__descriptor);
    m->type = is_docker ? MESOS__V1__CONTAINER_INFO__TYPE__DOCKER
                        : MESOS__V1__CONTAINER_INFO__TYPE__MESOS;
    m->hostname = mu_xstrdup(c->hostname);
    m->docker = is_docker ? create_docker(c) : NULL;
    m->mesos = is_docker ? NULL : create_native(c);
    if (!is_docker) {
        mesos_linux_info_write(&c->parameters, m);
    }
    add_volumes(&c->volumes, externals, m);
    if (has_network) {
        m->n_network_infos = 1;
        m->network_infos = mu_xcalloc(1, sizeof(*m->network_infos));
        m->network_infos[0] = create_network(c);
    }
    return m;
}

/* ---- checks ---- */

static void write_target(const struct mu_check *c, Mesos__V1__HealthCheck *m)
{
    Mesos__V1__NetworkInfo__Protocol ip = c->is_ipv6
                                              ? MESOS__V1__NETWORK_INFO__PROTOCOL__IPv6
                                              : MESOS__V1__NETWORK_INFO__PROTOCOL__IPv4;
    switch ((enum mu_check_protocol)c->protocol) {
    case MU_CHECK_HTTP:
    case MU_CHECK_HTTPS:
        m->type = MESOS__V1__HEALTH_CHECK__TYPE__HTTP;
        m->http =
            mesos_message_create(&mesos__v1__health_check__httpcheck_info__descriptor);
        m->http->port = c->port;
        m->http->path = mu_xstrdup(c->path);
        m->http->scheme = mu_xstrdup(c->protocol == MU_CHECK_HTTPS ? "https" : "http");
        m->http->has_protocol = 1;
        m->http->protocol = ip;
        break;
    case MU_CHECK_TCP:
        m->type = MESOS__V1__HEALTH_CHECK__TYPE__TCP;
        m->tcp =
            mesos_message_create(&mesos__v1__health_check__tcpcheck_info__descriptor);
        m->tcp->port = c->port;
        m->tcp->has_protocol = 1;
        m->tcp->protocol = ip;
        break;
    case MU_CHECK_COMMAND:
        m->type = MESOS__V1__HEALTH_CHECK__TYPE__COMMAND;
        m->command = mesos_message_create(&mesos__v1__command_info__descriptor);
        m->command->value = mu_xstrdup(c->command);
        break;
    }
}

static Mesos__V1__HealthCheck *create_health_check(const struct mu_check *c)
{
    Mesos__V1__HealthCheck *m =
        mesos_message_create(&mesos__v1__health_check__descriptor);
    m->has_type = 1;
    write_target(c, m);
    m->has_delay_seconds = m->has_interval_seconds = m->has_timeout_seconds = 1;
    m->delay_seconds = (double)c->delay_ms / 1000;
    m->interval_seconds = (double)c->interval_ms / 1000;
    m->timeout_seconds = (double)c->timeout_ms / 1000;
    m->has_grace_period_seconds = m->has_consecutive_failures = 1;
    m->grace_period_seconds = (double)c->grace_ms / 1000;
    /* max_failures 0 means that the task is never killed. Mesos has no value for this, so
     * use the largest number. */
    m->consecutive_failures = c->max_failures != 0 ? c->max_failures : UINT32_MAX;
    return m;
}

static Mesos__V1__CheckInfo *create_general_check(const struct mu_check *c)
{
    Mesos__V1__CheckInfo *m = mesos_message_create(&mesos__v1__check_info__descriptor);
    m->has_type = 1;
    if (c->protocol == MU_CHECK_COMMAND) {
        m->type = MESOS__V1__CHECK_INFO__TYPE__COMMAND;
        m->command = mesos_message_create(&mesos__v1__check_info__command__descriptor);
        m->command->command = mesos_message_create(&mesos__v1__command_info__descriptor);
        m->command->command->value = mu_xstrdup(c->command);
    } else if (c->protocol == MU_CHECK_TCP) {
        m->type = MESOS__V1__CHECK_INFO__TYPE__TCP;
        m->tcp = mesos_message_create(&mesos__v1__check_info__tcp__descriptor);
        m->tcp->port = c->port;
    } else {
        m->type = MESOS__V1__CHECK_INFO__TYPE__HTTP;
        m->http = mesos_message_create(&mesos__v1__check_info__http__descriptor);
        m->http->port = c->port;
        m->http->path = mu_xstrdup(c->path);
    }
    m->has_delay_seconds = m->has_interval_seconds = m->has_timeout_seconds = 1;
    m->delay_seconds = (double)c->delay_ms / 1000;
    m->interval_seconds = (double)c->interval_ms / 1000;
    m->timeout_seconds = (double)c->timeout_ms / 1000;
    return m;
}

/* ---- the task ---- */

Mesos__V1__DiscoveryInfo *mesos_discovery_create(const char *json)
{
    ProtobufCMessage *m = NULL;
    struct mu_error err;
    /* Muster has written this JSON itself, so a parse error is not expected. */
    if (json == NULL ||
        mesos_json_read(json, strlen(json), &mesos__v1__discovery_info__descriptor, &m,
                        &err) < 0) {
        return NULL;
    }
    return (Mesos__V1__DiscoveryInfo *)m;
}

static void add_limit(Mesos__V1__TaskInfo *m, const char *name, int64_t milli)
{
    if (milli == 0) {
        return;
    }
    Mesos__V1__TaskInfo__LimitsEntry *e =
        mesos_message_create(&mesos__v1__task_info__limits_entry__descriptor);
    e->key = mu_xstrdup(name);
    e->value = mesos_scalar_create(milli == MU_UNLIMITED ? 0 : milli);
    if (milli == MU_UNLIMITED) {
        e->value->value = HUGE_VAL; /* infinity */
    }
    m->limits[m->n_limits++] = e;
}

Mesos__V1__ExecutorInfo *mesos_executor_create(const struct mu_executor_info *e)
{
    Mesos__V1__ExecutorInfo *m =
        mesos_message_create(&mesos__v1__executor_info__descriptor);
    const struct mesos_resources_form form = {0};
    m->has_type = 1;
    bool is_custom = e->type == MU_EXECUTOR_CUSTOM;
    m->type = is_custom ? MESOS__V1__EXECUTOR_INFO__TYPE__CUSTOM
                        : MESOS__V1__EXECUTOR_INFO__TYPE__DEFAULT;
    m->command = is_custom ? create_command(&e->command) : NULL;
    m->source = mu_xstrdup(e->source);
    m->executor_id = mesos_executor_id_create(e->id.s);
    m->framework_id = mesos_framework_id_create(e->framework_id.s);
    mesos_resources_write(&e->resources, &form, &m->n_resources, &m->resources);
    m->labels = mesos_labels_create(&e->labels);
    m->container =
        create_container(&e->container, &(const struct mu_external_volumes){0});
    if (m->container != NULL && m->container->linux_info != NULL) {
        /* JSON would show the default, true, which Mesos refuses for an executor. */
        m->container->linux_info->has_share_cgroups = 1;
        m->container->linux_info->share_cgroups = 0;
    }
    return m;
}

static Mesos__V1__TTYInfo *create_terminal(const struct mu_task_info *t)
{
    Mesos__V1__TTYInfo *m = mesos_message_create(&mesos__v1__ttyinfo__descriptor);
    if (t->terminal_rows > 0 || t->terminal_columns > 0) {
        m->window_size =
            mesos_message_create(&mesos__v1__ttyinfo__window_size__descriptor);
        m->window_size->rows = t->terminal_rows;
        m->window_size->columns = t->terminal_columns;
    }
    return m;
}

/* Create a TaskInfo with the members that the operator API's message Task also has. */
static Mesos__V1__TaskInfo *create_shown(const struct mu_task_info *t)
{
    Mesos__V1__TaskInfo *m = mesos_message_create(&mesos__v1__task_info__descriptor);
    m->task_id = mesos_task_id_create(t->id.s);
    m->agent_id = mesos_agent_id_create(t->agent_id.s);
    m->container = create_container(&t->container, &t->externals);
    if (m->container != NULL && t->has_terminal) {
        m->container->tty_info = create_terminal(t);
    }
    m->labels = mesos_labels_create(&t->labels);
    m->discovery = mesos_discovery_create(t->discovery_json);
    if (t->has_kill_grace) {
        m->kill_policy = mesos_message_create(&mesos__v1__kill_policy__descriptor);
        m->kill_policy->grace_period = mesos_duration_create((int64_t)t->kill_grace_ms);
    }
    m->limits = mu_xcalloc(2, sizeof(*m->limits));
    add_limit(m, "cpus", t->limits.cpus_milli);
    add_limit(m, "mem", t->limits.mem_milli);
    return m;
}

static void add_health_check(Mesos__V1__TaskInfo *m, const struct mu_checks *checks)
{
    size_t check = mesos_checks_health(checks);
    if (check < checks->count) {
        m->health_check = create_health_check(&checks->v[check]);
    }
}

Mesos__V1__TaskInfo *mesos_task_create_shown(const struct mu_task_info *t)
{
    Mesos__V1__TaskInfo *m = create_shown(t);
    add_health_check(m, &t->checks);
    return m;
}

Mesos__V1__TaskInfo *mesos_task_create(const struct mu_task_info *t, bool is_for_muster)
{
    Mesos__V1__TaskInfo *m = create_shown(t);
    m->name = mu_xstrdup(t->name);
    /* Write the resources in Mesos' old form, without the list `reservations`. The app
     * scheduler has one role, and such a framework gets its offers in that form. */
    const struct mesos_resources_form form = {0};
    mesos_resources_write(&t->resources, &form, &m->n_resources, &m->resources);
    if (t->executor != NULL && t->executor->type == MU_EXECUTOR_CUSTOM &&
        !t->command.has_value && t->command.args.count == 0) {
        m->executor = mesos_executor_create(t->executor);
    } else {
        m->command = create_command(&t->command);
    }
    if (is_for_muster) {
        m->muster = mesos_muster_task_create(t);
        return m;
    }
    add_health_check(m, &t->checks);
    size_t general = mesos_checks_general(&t->checks);
    if (general < t->checks.count) {
        m->check = create_general_check(&t->checks.v[general]);
    }
    return m;
}
