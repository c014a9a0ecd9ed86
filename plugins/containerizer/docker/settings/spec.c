#include "spec.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/network.h>

#include "containers/docker/text.h"
#include "containers/empty_directory.h"
#include "containers/refill.h"
#include "kit/alloc.h"

enum { LOG_FILES = 2, API_WITH_MOUNTS = 125 };
/* Limits for the size of one file of the engine's log. The minimum leaves space for a
 * burst of output. */
static const uint64_t log_min = 2500000, log_max = 100000000;

/* The data that the functions below share while they build one spec. */
struct build {
    const struct mu_container_spec *in;
    const struct mu_task_info *task;
    const struct mu_container_conduct *conduct;
    const struct dkr_spec_options *options;
    struct mu_engine_fields *fields;
};

void dkr_spec_name(const struct mu_container_id *id,
                   bool has_own_prefix,
                   char out[DKR_NAME_MAX])
{
    const char *prefix = has_own_prefix ? DKR_OWN_PREFIX : DKR_MESOS_PREFIX;
    (void)snprintf(out, DKR_NAME_MAX, "%s%s", prefix, id->s); /* fits */
}

/* ---- members that are fields of the same meaning ---- */

static void put_text(struct mu_engine_fields *f, const char *path, const char *text)
{
    if (text != NULL) {
        dkr_fields_string(f, path, NULL, text);
    }
}

static void
put_texts(struct mu_engine_fields *f, const char *path, const struct mu_strings *v)
{
    for (size_t i = 0; i < v->count; i++) {
        dkr_fields_string(f, path, NULL, v->v[i]);
    }
}

static void
put_switch(struct mu_engine_fields *f, const char *path, struct mu_given_switch value)
{
    if (value.is_given) {
        dkr_fields_bool(f, path, value.is_on);
    }
}

static void
put_number(struct mu_engine_fields *f, const char *path, struct mu_given_number number)
{
    if (number.is_given) {
        dkr_fields_int(f, path, number.value);
    }
}

static void put_process(struct mu_engine_fields *f,
                        const struct mu_container_description *d)
{
    put_text(f, "Image", d->image);
    put_texts(f, "Env.+", &d->env);
    put_text(f, "Entrypoint.+", d->entrypoint);
    put_texts(f, "Cmd.+", &d->args);
    put_text(f, "User", d->user);
    put_text(f, "WorkingDir", d->workdir);
    put_text(f, "StopSignal", d->stop_signal);
    put_switch(f, "Tty", d->has_tty);
    put_switch(f, "OpenStdin", d->has_open_stdin);
    put_switch(f, "HostConfig.Init", d->has_init);
    if (d->waits_for_client) {
        dkr_fields_bool(f, "StdinOnce", true);
    }
}

static void put_network(struct mu_engine_fields *f,
                        const struct mu_container_description *d)
{
    put_text(f, "HostConfig.NetworkMode", d->network);
    put_text(f, "Hostname", d->host_name);
    put_text(f, "Domainname", d->domain_name);
    put_texts(f, "HostConfig.ExtraHosts.+", &d->extra_hosts);
    put_texts(f, "HostConfig.Dns.+", &d->dns_servers);
    put_texts(f, "HostConfig.DnsSearch.+", &d->dns_search);
    put_texts(f, "HostConfig.DnsOptions.+", &d->dns_options);
    for (size_t i = 0; i < d->ports.count; i++) {
        const struct mu_port_mapping *port = &d->ports.v[i];
        char host_port[8];
        (void)snprintf(host_port, sizeof(host_port), "%u", port->host_port); /* fits */
        dkr_fields_publish(f, port->container_port, port->protocol, "", host_port);
    }
}

static void put_limits(struct mu_engine_fields *f,
                       const struct mu_container_limits *limits)
{
    put_number(f, "HostConfig.CpuShares", limits->cpu_shares);
    put_number(f, "HostConfig.CpuPeriod", limits->cpu_period_us);
    put_number(f, "HostConfig.CpuQuota", limits->cpu_quota_us);
    put_number(f, "HostConfig.NanoCpus", limits->nano_cpus);
    put_number(f, "HostConfig.Memory", limits->memory_bytes);
    put_number(f, "HostConfig.MemoryReservation", limits->reserved_bytes);
    put_number(f, "HostConfig.MemorySwap", limits->memory_and_swap_bytes);
    put_number(f, "HostConfig.MemorySwappiness", limits->swappiness);
    put_number(f, "HostConfig.PidsLimit", limits->pids);
}

void dkr_spec_limits(const struct mu_resources *resources,
                     const struct mu_limits *limits,
                     bool enable_cfs,
                     struct mu_engine_fields *out)
{
    struct mu_container_limits typed = {0};
    mu_container_describe_limits(resources, limits, enable_cfs, &typed);
    put_limits(out, &typed);
}

static void put_permissions(struct mu_engine_fields *f,
                            const struct mu_container_description *d)
{
    put_switch(f, "HostConfig.Privileged", d->is_privileged);
    put_switch(f, "HostConfig.ReadonlyRootfs", d->is_read_only);
    put_number(f, "HostConfig.ShmSize", d->shm_bytes);
    put_number(f, "HostConfig.OomScoreAdj", d->oom_score);
    put_texts(f, "HostConfig.CapAdd.+", &d->added_capabilities);
    put_texts(f, "HostConfig.CapDrop.+", &d->dropped_capabilities);
    put_texts(f, "HostConfig.GroupAdd.+", &d->added_groups);
    put_texts(f, "HostConfig.SecurityOpt.+", &d->security_options);
    put_text(f, "HostConfig.PidMode", d->pid_mode);
    put_text(f, "HostConfig.IpcMode", d->ipc_mode);
    put_text(f, "HostConfig.UTSMode", d->uts_mode);
    for (size_t i = 0; i < d->ulimit_count; i++) {
        put_text(f, "HostConfig.Ulimits.+.Name", d->ulimits[i].name);
        dkr_fields_int(f, "HostConfig.Ulimits.$.Soft", d->ulimits[i].soft);
        dkr_fields_int(f, "HostConfig.Ulimits.$.Hard", d->ulimits[i].hard);
    }
    for (size_t i = 0; i < d->device_count; i++) {
        put_text(f, "HostConfig.Devices.+.PathOnHost", d->devices[i].source);
        put_text(f, "HostConfig.Devices.$.PathInContainer", d->devices[i].target);
        put_text(f, "HostConfig.Devices.$.CgroupPermissions", d->devices[i].access);
    }
    for (size_t i = 0; i < d->sysctls.count; i++) {
        dkr_fields_string(f, "HostConfig.Sysctls.*", d->sysctls.v[i].key,
                          d->sysctls.v[i].value);
    }
}

/* ---- mounts ---- */

static void put_long_mount(struct mu_engine_fields *f, const struct mu_mount *m)
{
    static const char *const types[] = {[MU_MOUNT_BIND] = "bind",
                                        [MU_MOUNT_TMPFS] = "tmpfs",
                                        [MU_MOUNT_ANONYMOUS] = "volume"};
    put_text(f, "HostConfig.Mounts.+.Type", types[m->kind]);
    put_text(f, "HostConfig.Mounts.$.Source", m->source);
    put_text(f, "HostConfig.Mounts.$.Target", m->target);
    if (m->is_read_only) {
        dkr_fields_bool(f, "HostConfig.Mounts.$.ReadOnly", true);
    }
    if (m->kind == MU_MOUNT_ANONYMOUS && !m->is_seeded) {
        dkr_fields_bool(f, "HostConfig.Mounts.$.VolumeOptions.NoCopy", true);
    }
    put_number(f, "HostConfig.Mounts.$.TmpfsOptions.SizeBytes", m->tmpfs_bytes);
    put_number(f, "HostConfig.Mounts.$.TmpfsOptions.Mode", m->tmpfs_mode);
}

/* A Bind (as in "docker run -v") creates a missing host directory. But its syntax allows
 * no colon in a path, so such paths become a Mount. */
static void put_bind(struct mu_engine_fields *f,
                     const struct mu_mount *m,
                     bool is_mount_preferred,
                     unsigned api)
{
    bool has_colon = strchr(m->source, ':') != NULL || strchr(m->target, ':') != NULL;
    if ((has_colon || is_mount_preferred) && api >= API_WITH_MOUNTS) {
        put_long_mount(f, m);
        return;
    }
    mu_auto_free char *bind =
        plug_format("%s:%s%s%s", m->source, m->target, m->options != NULL ? ":" : "",
                    m->options != NULL ? m->options : "");
    put_text(f, "HostConfig.Binds.+", bind);
}

/* The engine fills an empty volume of its own with the image's files. So the first
 * container gets the directory as such a volume. It has no name, and goes with the
 * container. The engine unmounts the directory before that, so the data stays. Later
 * containers get a plain bind, which keeps the engine's removals away from the data. */
static void put_seeded(struct mu_engine_fields *f, const struct mu_mount *m)
{
    static const char options[] =
        "HostConfig.Mounts.$.VolumeOptions.DriverConfig.Options.*";
    put_text(f, "HostConfig.Mounts.+.Type", "volume");
    put_text(f, "HostConfig.Mounts.$.Target", m->target);
    put_text(f, "HostConfig.Mounts.$.VolumeOptions.DriverConfig.Name", "local");
    dkr_fields_string(f, options, "type", "none");
    dkr_fields_string(f, options, "o", "bind");
    dkr_fields_string(f, options, "device", m->source);
}

/* container/filled.h may empty the volume before the create call. The order matters,
 * because a cancelled launch may be doing that right now. */
static bool may_be_empty(const struct mu_mount *m)
{
    return (m->refill_image != NULL && plug_refill_is_due(m->source, m->refill_image)) ||
           plug_is_empty_directory(m->source);
}

static void
put_mount(struct mu_engine_fields *f, const struct mu_mount *m, unsigned api_version)
{
    if (m->is_long_form) {
        put_long_mount(f, m);
    } else if (m->kind == MU_MOUNT_ANONYMOUS) {
        dkr_fields_empty(f, "Volumes.*", m->target);
    } else if (m->kind == MU_MOUNT_TMPFS) {
        dkr_fields_string(f, "HostConfig.Tmpfs.*", m->target, m->options);
    } else if (m->is_pinned) {
        put_bind(f, m, true, api_version);
    } else if (m->is_seeded && may_be_empty(m)) {
        put_seeded(f, m);
    } else {
        put_bind(f, m, false, api_version);
    }
}

void dkr_spec_encode(struct mu_container_description *d,
                     unsigned api_version,
                     struct mu_engine_fields *out)
{
    put_process(out, d);
    for (size_t i = 0; i < d->mount_count; i++) {
        put_mount(out, &d->mounts[i], api_version);
    }
    put_network(out, d);
    put_limits(out, &d->limits);
    put_permissions(out, d);
    dkr_fields_move(out, &d->engine_fields);
}

/* ---- what only containers of an engine have ---- */

/* Add the labels by which Muster finds its containers. They come last, so that no
 * parameter can replace them. */
static void build_labels(struct build *b)
{
    const struct mu_container_spec *in = b->in;

    dkr_fields_string(b->fields, "Labels.*", DKR_LABEL_AGENT, in->agent_label);
    dkr_fields_string(b->fields, "Labels.*", DKR_LABEL_CONTAINER, in->id.s);
    dkr_fields_string(b->fields, "Labels.*", DKR_LABEL_TASK, b->task->id.s);
    dkr_fields_string(b->fields, "Labels.*", DKR_LABEL_FRAMEWORK,
                      b->task->framework_id.s);
    /* Mesos sets this label, too. */
    dkr_fields_string(b->fields, "Labels.*", "MESOS_TASK_ID", b->task->id.s);
}

static void build_joins(struct build *b)
{
    static const char *const modes[MU_NAMESPACE_COUNT] = {
        [MU_NAMESPACE_NETWORK] = "HostConfig.NetworkMode",
        [MU_NAMESPACE_PID] = "HostConfig.PidMode",
        [MU_NAMESPACE_IPC] = "HostConfig.IpcMode"};
    for (size_t i = 0; b->options->partner != NULL && i < MU_NAMESPACE_COUNT; i++) {
        if (b->conduct->joins[i]) {
            mu_auto_free char *mode = plug_format("container:%s", b->options->partner);
            dkr_fields_string(b->fields, modes[i], NULL, mode);
        }
    }
    if (b->conduct->shares[MU_NAMESPACE_IPC].count > 0 &&
        dkr_fields_find(b->fields, "HostConfig.IpcMode") == NULL) {
        dkr_fields_string(b->fields, "HostConfig.IpcMode", NULL, "shareable");
    }
}

static void put_log_size(struct mu_engine_fields *f, uint64_t file_bytes)
{
    char text[24];
    uint64_t size = file_bytes < log_min ? log_min : file_bytes;
    size = size > log_max ? log_max : size;
    (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)size); /* fits */
    dkr_fields_string(f, "HostConfig.LogConfig.Config.*", "max-size", text);
    dkr_fields_string(f, "HostConfig.LogConfig.Config.*", "max-file", "2");
}

/* The agent copies the engine's log, and the task's limit applies to that copy. The
 * engine must not drop output before the agent has read it. With one file, it would empty
 * that file at each rotation, and a burst would pass through several small files. */
static void widen_engine_log(const struct build *b)
{
    const struct mu_container_conduct *c = b->conduct;
    if (c->log_files > 0 && (c->log_files < LOG_FILES || c->log_file_bytes < log_min)) {
        put_log_size(b->fields, c->log_max_bytes / LOG_FILES);
    }
}

static int
build_all(struct build *b, struct mu_container_description *d, struct mu_error *err)
{
    const struct dkr_spec_options *options = b->options;
    unsigned api_version = options->common.options.api_version;
    if (!d->joins_private_network && dkr_equal(d->network, DKR_PRIVATE_NETWORK)) {
        return mu_fail(
            err, MU_E_INVALID,
            "the network '" DKR_PRIVATE_NETWORK
            "' passes nothing. The private network is called '" MU_PRIVATE_NETWORK "'");
    }
    /* The sandbox exists, so it can be a Mount, which allows all characters. */
    mu_auto_free char *source = plug_strdup(b->in->sandbox);
    char writable[] = "rw";
    const struct mu_mount sandbox = {.kind = MU_MOUNT_BIND,
                                     .source = source,
                                     .target = d->sandbox_directory,
                                     .options = writable};
    put_bind(b->fields, &sandbox, true, api_version);
    dkr_spec_encode(d, api_version, b->fields);
    widen_engine_log(b);
    build_joins(b);
    build_labels(b);
    return 0;
}

int dkr_spec_build(const struct mu_container_spec *in,
                   const struct dkr_spec_options *options,
                   struct dkr_spec *out,
                   struct mu_error *err)
{
    char name[DKR_NAME_MAX];
    struct dkr_host_settings common = options->common;
    DKR_AUTO_CONDUCT(conduct, in->task);
    struct dkr_spec made = {0};
    struct build b = {.in = in,
                      .task = in->task,
                      .conduct = conduct,
                      .options = options,
                      .fields = &made.fields};
    dkr_spec_name(&in->id, options->has_own_prefix, name);
    common.options.container_name = name;
    int rc = dkr_describe(in, &common, &made.description, err);
    if (rc < 0 || (rc = build_all(&b, made.description, err)) < 0) {
        dkr_spec_release(&made);
        return rc;
    }
    *out = made;
    return 0;
}

bool dkr_spec_bound_log(struct dkr_spec *spec, uint64_t output_max)
{
    struct mu_engine_fields *f = &spec->fields;
    if (output_max == 0 || dkr_fields_find(f, "HostConfig.LogConfig.Type") != NULL ||
        dkr_fields_find(f, "HostConfig.LogConfig.Config.*") != NULL) {
        /* The task's own choice of a log wins. */
        return false;
    }
    dkr_fields_string(f, "HostConfig.LogConfig.Type", NULL, "json-file");
    put_log_size(f, output_max / LOG_FILES);
    return true;
}

void dkr_spec_release(struct dkr_spec *spec)
{
    dkr_fields_release(&spec->fields);
    mu_container_description_destroy(spec->description);
    *spec = (struct dkr_spec){0};
}
