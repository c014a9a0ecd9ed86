#include "spec.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>

#include "apps/app_network.h"
#include "apps/local_volume.h"
#include "containers/codec_dns.h"
#include "containers/compose_labels.h"
#include "containers/oom.h"
#include "containers/partners.h"
#include "containers/task_network.h"
#include "containers/volume_parts.h"
#include "hooks.h"
#include "kit/alloc.h"
#include "params.h"
#include "params_special.h"
#include "text.h"
#include "variables.h"

enum {
    /* The size limit for a variable or a path. The kernel refuses variables above this
     * size. */
    TEXT_MAX = 128 * 1024,
    /* Mesos uses the same period, shares and minimums, so a task gets the same limits
     * from Muster as from Mesos. The minimums are those of the kernel. */
    CFS_PERIOD_US = 100000,
    CFS_QUOTA_MIN_US = 1000,
    CPU_SHARES_PER_CPU = 1024,
    CPU_SHARES_MIN = 2,
    LOG_FILES = 2,
};
static const int64_t mib = 1024 * 1024;
static const int64_t memory_min_mib = 32;
/* Limits for the size of one file of the engine's log. The minimum leaves space for a
 * burst of output. */
static const uint64_t log_min = 4000000, log_max = 100000000;

/* The data that the functions below share while they build one spec. */
struct build {
    const struct mu_container_spec *in;
    const struct mu_task_info *task;
    const struct mu_container_info *container;
    const struct dkr_spec_options *options;
    struct dkr_fields *fields;
    const char *image, *network;
};

void dkr_spec_name(const struct mu_container_id *id,
                   bool has_own_prefix,
                   char out[DKR_NAME_MAX])
{
    const char *prefix = has_own_prefix ? DKR_OWN_PREFIX : DKR_MESOS_PREFIX;
    (void)snprintf(out, DKR_NAME_MAX, "%s%s", prefix, id->s); /* fits */
}

char *dkr_spec_pins(const char *work_dir, const char *container_id)
{
    return plug_format("%s" DKR_PINS "%s", work_dir, container_id);
}

char *dkr_image_with_tag(const char *image)
{
    /* A colon before the last slash belongs to the port of a registry, not to a tag. */
    const char *slash = strrchr(image, '/');
    const char *name = slash == NULL ? image : slash + 1;
    if (strpbrk(name, ":@") != NULL) {
        return plug_strdup(image);
    }
    size_t len = strlen(image);
    char *tagged = plug_alloc(len + sizeof(":latest"));
    memcpy(tagged, image, len);
    memcpy(tagged + len, ":latest", sizeof(":latest"));
    return tagged;
}

static int check_member(const struct build *b, struct mu_error *err)
{
    const char *option = plug_task_member(b->task) != NULL
                             ? plug_network_option(&b->container->parameters)
                             : NULL;
    return option != NULL
               ? mu_fail(err, MU_E_INVALID,
                         "the parameter '%s' is not possible in the private network",
                         option)
               : plug_check_member(b->task, b->container, err);
}

static int find_network(struct build *b, struct mu_error *err)
{
    /* The user's --network parameter wins over the task's network mode. */
    const char *asked = dkr_params_network(&b->container->parameters);
    if (asked != NULL) {
        /* The command line also has a longer form, "name=NET,alias=NAME". It is not
         * supported. */
        if (*asked == '\0' || strchr(asked, '=') != NULL || strchr(asked, ',') != NULL) {
            return mu_fail(err, MU_E_INVALID, "network '%s' is not a name", asked);
        }
        b->network = asked;
        return 0;
    }
    switch (b->container->network) {
    case 0: /* not given: the host's network, as in Mesos */
    case MU_NETWORK_HOST:
        b->network = "host";
        return 0;
    case MU_NETWORK_BRIDGE:
        b->network = "bridge";
        return 0;
    case MU_NETWORK_NONE:
        b->network = "none";
        return 0;
    case MU_NETWORK_USER:
        b->network = b->options->network != NULL ? b->options->network
                                                 : b->container->network_name;
        if (b->network == NULL || *b->network == '\0') {
            return mu_fail(err, MU_E_INVALID, "network mode USER without a network name");
        }
        return 0;
    default:
        return mu_fail(err, MU_E_INVALID, "network mode %u is not known",
                       b->container->network);
    }
}

static void add_env(struct build *b, const char *name, const char *value)
{
    struct mu_buf text;
    mu_buf_init(&text, TEXT_MAX);
    (void)mu_buf_printf(&text, "%s=%s", name, value == NULL ? "" : value);
    dkr_fields_string(b->fields, "Env.+", NULL, mu_buf_str(&text));
    mu_buf_release(&text);
}

/* Write the environment. Errors name a variable, but not its value, which may be a
 * secret. */
static int build_env(struct build *b, struct mu_error *err)
{
    char name[DKR_NAME_MAX];

    for (size_t i = 0; b->in->env != NULL && i < b->in->env->count; i++) {
        const struct mu_pair *pair = &b->in->env->v[i];
        size_t value_len = pair->value == NULL ? 0 : strlen(pair->value);
        if (*pair->key == '\0' || strchr(pair->key, '=') != NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "'%s' is not a valid name for an environment variable",
                           pair->key);
        }
        if (strlen(pair->key) + value_len + 2 > TEXT_MAX) {
            return mu_fail(err, MU_E_INVALID,
                           "environment variable '%s' is longer than %d bytes", pair->key,
                           TEXT_MAX);
        }
        /* This variable is set below, to the path of the sandbox in the container. */
        if (!dkr_equal(pair->key, "MESOS_SANDBOX")) {
            add_env(b, pair->key, pair->value);
        }
    }
    dkr_spec_name(&b->in->id, b->options->has_own_prefix, name);
    add_env(b, "MESOS_SANDBOX", b->options->sandbox_directory);
    /* Mesos sets this variable, too. */
    add_env(b, "MESOS_CONTAINER_NAME", name);
    return 0;
}

static int build_command(struct build *b, struct mu_error *err)
{
    const struct mu_command *command = &b->task->command;

    if (command->shell) {
        if (!command->has_value || command->value == NULL) {
            return mu_fail(err, MU_E_INVALID, "a shell command without a value");
        }
        /* The image may have an entrypoint of its own. That entrypoint would get the
         * shell command as its arguments. So replace it with the shell, as Mesos does. */
        dkr_fields_string(b->fields, "Entrypoint.+", NULL, "/bin/sh");
        dkr_fields_string(b->fields, "Cmd.+", NULL, "-c");
        dkr_fields_string(b->fields, "Cmd.+", NULL, command->value);
        return 0;
    }
    /* If the command has neither a value nor arguments, the engine runs the image's own
     * command. */
    if (command->has_value && command->value != NULL) {
        dkr_fields_string(b->fields, "Cmd.+", NULL, command->value);
    }
    for (size_t i = 0; i < command->args.count; i++) {
        dkr_fields_string(b->fields, "Cmd.+", NULL, command->args.v[i]);
    }
    return 0;
}

static int64_t memory_bytes(int64_t mem_milli)
{
    int64_t bytes = 0;
    if (__builtin_mul_overflow(mem_milli / 1000, mib, &bytes) ||
        __builtin_add_overflow(bytes, mem_milli % 1000 * mib / 1000, &bytes)) {
        /* The limit does not fit into the engine's 64-bit number, so it is in effect
         * unlimited. */
        return INT64_MAX;
    }
    return bytes > memory_min_mib * mib ? bytes : memory_min_mib * mib;
}

static void add_cpus(int64_t cpus_milli, int64_t quota_milli, struct dkr_fields *out)
{
    /* Shares are a weight: they matter only while the processors are busy. The quota is a
     * hard limit. */
    int64_t shares = cpus_milli * CPU_SHARES_PER_CPU / 1000;
    dkr_fields_int(out, "HostConfig.CpuShares",
                   shares > CPU_SHARES_MIN ? shares : CPU_SHARES_MIN);
    if (quota_milli > 0) {
        int64_t quota = quota_milli * (CFS_PERIOD_US / 1000);
        dkr_fields_int(out, "HostConfig.CpuPeriod", CFS_PERIOD_US);
        dkr_fields_int(out, "HostConfig.CpuQuota",
                       quota > CFS_QUOTA_MIN_US ? quota : CFS_QUOTA_MIN_US);
    }
}

void dkr_spec_limits(const struct mu_resources *resources,
                     const struct mu_limits *limits,
                     bool enable_cfs,
                     struct dkr_fields *out)
{
    int64_t cpus_milli = mu_resources_scalar(resources, "cpus");
    int64_t mem_milli = mu_resources_scalar(resources, "mem");
    int64_t own_cpus = limits == NULL ? 0 : limits->cpus_milli;
    int64_t own_mem = limits == NULL ? 0 : limits->mem_milli;

    /* A task's own limit wins over the agent's --cgroups_enable_cfs. */
    int64_t quota_milli = own_cpus > 0                  ? own_cpus
                          : own_cpus == 0 && enable_cfs ? cpus_milli
                                                        : 0;
    /* Ignore numbers that would overflow. No host has so many processors. */
    if (cpus_milli > 0 && cpus_milli < INT64_MAX / CPU_SHARES_PER_CPU &&
        quota_milli < INT64_MAX / CFS_PERIOD_US) {
        add_cpus(cpus_milli, quota_milli, out);
    }
    if (mem_milli > 0 && own_mem != MU_UNLIMITED) {
        dkr_fields_int(out, "HostConfig.Memory",
                       memory_bytes(own_mem > 0 ? own_mem : mem_milli));
    }
    /* If the hard limit is higher or missing, reserve the requested memory, so that the
     * task keeps it when the host runs out of memory. */
    if (mem_milli > 0 && (own_mem == MU_UNLIMITED || own_mem > mem_milli)) {
        dkr_fields_int(out, "HostConfig.MemoryReservation", memory_bytes(mem_milli));
    }
}

static void
add_bind_mount(struct build *b, const char *host, const char *target, bool read_only)
{
    dkr_fields_string(b->fields, "HostConfig.Mounts.+.Type", NULL, "bind");
    dkr_fields_string(b->fields, "HostConfig.Mounts.$.Source", NULL, host);
    dkr_fields_string(b->fields, "HostConfig.Mounts.$.Target", NULL, target);
    if (read_only) {
        dkr_fields_bool(b->fields, "HostConfig.Mounts.$.ReadOnly", true);
    }
}

/* Bind a host path to a path in the container. A Bind (as in "docker run -v") creates a
 * missing host directory. But its syntax allows no colon in a path, so such paths become
 * a Mount. */
static void
add_bind(struct build *b, const char *host, const char *target, bool read_only)
{
    bool has_colon = strchr(host, ':') != NULL || strchr(target, ':') != NULL;
    if (has_colon && b->options->api_version >= 125) {
        add_bind_mount(b, host, target, read_only);
        return;
    }
    struct mu_buf bind;
    mu_buf_init(&bind, TEXT_MAX);
    (void)mu_buf_printf(&bind, "%s:%s:%s", host, target, read_only ? "ro" : "rw");
    dkr_fields_string(b->fields, "HostConfig.Binds.+", NULL, mu_buf_str(&bind));
    mu_buf_release(&bind);
}

/* The engine fills an empty volume of its own with the image's files. So the first
 * container gets the directory as such a volume. It has no name, and goes with the
 * container. The engine unmounts the directory before that, so the data stays. Later
 * containers get a plain bind, which keeps the engine's removals away from the data. */
static bool
add_filled(struct build *b, const char *host, const char *target, bool read_only)
{
    static const char options[] =
        "HostConfig.Mounts.$.VolumeOptions.DriverConfig.Options.*";
    const char *paths = mu_pairs_get(&b->task->labels, PLUG_LABEL_FILLS);
    mu_auto_free char *line = plug_format("\n%s\n", target);
    bool is_volume = false;
    for (size_t i = 0; i < b->task->own_volumes.count; i++) {
        is_volume = is_volume || dkr_equal(b->task->own_volumes.v[i], host);
    }
    if (paths == NULL || read_only || !is_volume || strstr(paths, line) == NULL ||
        !plug_is_empty_directory(host)) {
        return false;
    }
    dkr_fields_string(b->fields, "HostConfig.Mounts.+.Type", NULL, "volume");
    dkr_fields_string(b->fields, "HostConfig.Mounts.$.Target", NULL, target);
    dkr_fields_string(b->fields, "HostConfig.Mounts.$.VolumeOptions.DriverConfig.Name",
                      NULL, "local");
    dkr_fields_string(b->fields, options, "type", "none");
    dkr_fields_string(b->fields, options, "o", "bind");
    dkr_fields_string(b->fields, options, "device", host);
    return true;
}

/* Return true if a component of the path is "..". */
static bool has_dot_dot(const char *path)
{
    for (const char *p = path; *p != '\0'; p += strspn(p, "/")) {
        size_t len = strcspn(p, "/");
        if (len == 2 && memcmp(p, "..", 2) == 0) {
            return true;
        }
        p += len;
    }
    return false;
}

static char *join(const char *directory, const char *path)
{
    struct mu_buf text;
    mu_buf_init(&text, TEXT_MAX);
    (void)mu_buf_printf(&text, "%s/%s", directory, path);
    return mu_buf_take(&text);
}

static int
build_volume(struct build *b, const struct mu_volume *volume, struct mu_error *err)
{
    const char *inside = volume->container_path;
    const char *outside = volume->host_path;

    if (inside == NULL || *inside == '\0') {
        return mu_fail(err, MU_E_INVALID, "a volume without a container path");
    }
    if (outside == NULL || *outside == '\0') { /* a directory of the sandbox */
        outside = inside + strspn(inside, "/");
        if (*inside != '/') {
            /* This directory is in the sandbox, which is mounted anyway. It needs no
             * mount of its own. */
            return 0;
        }
    }
    if (*outside != '/' && *inside != '/') {
        return mu_fail(err, MU_E_INVALID,
                       "volume '%s': host path '%s' and container path are both relative",
                       inside, outside);
    }
    if (*outside != '/' && has_dot_dot(outside)) {
        return mu_fail(err, MU_E_INVALID,
                       "volume '%s': host path '%s' leaves the sandbox", inside, outside);
    }
    /* A relative path means a path in the sandbox, on the host as well as in the
     * container. */
    char *host = *outside == '/' ? plug_strdup(outside) : join(b->in->sandbox, outside);
    char *target = *inside == '/' ? plug_strdup(inside)
                                  : join(b->options->sandbox_directory, inside);
    if (b->options->pins_parts && plug_part_of(outside) != NULL) {
        mu_auto_free char *pins = dkr_spec_pins(b->in->agent_label, b->in->id.s);
        mu_auto_free char *pin =
            plug_format("%s/%td", pins, volume - b->container->volumes.v);
        (b->options->api_version >= 125 ? add_bind_mount : add_bind)(b, pin, target,
                                                                     volume->read_only);
    } else if (!add_filled(b, host, target, volume->read_only)) {
        add_bind(b, host, target, volume->read_only);
    }
    free(host);
    free(target);
    return 0;
}

static int build_volumes(struct build *b, struct mu_error *err)
{
    if (b->options->api_version >= 125) {
        /* The sandbox exists, so it can be a Mount, which allows all characters. */
        dkr_fields_string(b->fields, "HostConfig.Mounts.+.Type", NULL, "bind");
        dkr_fields_string(b->fields, "HostConfig.Mounts.$.Source", NULL, b->in->sandbox);
        dkr_fields_string(b->fields, "HostConfig.Mounts.$.Target", NULL,
                          b->options->sandbox_directory);
    } else {
        add_bind(b, b->in->sandbox, b->options->sandbox_directory, false);
    }
    for (size_t i = 0; i < b->container->volumes.count; i++) {
        int rc = build_volume(b, &b->container->volumes.v[i], err);
        if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

static int build_ports(struct build *b, struct mu_error *err)
{
    const struct mu_port_mappings *ports = &b->container->ports;

    if (ports->count > 0 &&
        (dkr_equal(b->network, "host") || dkr_equal(b->network, "none"))) {
        return mu_fail(err, MU_E_INVALID,
                       "port mappings are not possible with network '%s'", b->network);
    }
    for (size_t i = 0; i < ports->count; i++) {
        const struct mu_port_mapping *port = &ports->v[i];
        char host_port[8];
        /* The task may only use ports that it was offered. Otherwise two tasks could ask
         * for the same port. */
        if (!mu_resources_has_port(&b->task->resources, port->host_port)) {
            return mu_fail(err, MU_E_INVALID, "Port [%u] not included in resources",
                           port->host_port);
        }
        if (port->container_port == 0) {
            return mu_fail(err, MU_E_INVALID, "a port mapping without a container port");
        }
        (void)snprintf(host_port, sizeof(host_port), "%u", port->host_port); /* fits */
        dkr_fields_publish(b->fields, port->container_port,
                           port->protocol[0] == '\0' ? "tcp" : port->protocol, "",
                           host_port);
    }
    return 0;
}

static int build_network(struct build *b, struct mu_error *err)
{
    const char *hostname = b->container->hostname;

    dkr_fields_string(b->fields, "HostConfig.NetworkMode", NULL, b->network);
    if (hostname != NULL && *hostname != '\0') {
        if (dkr_equal(b->network, "host")) {
            return mu_fail(err, MU_E_INVALID,
                           "a hostname is not possible with network 'host'");
        }
        dkr_fields_string(b->fields, "Hostname", NULL, hostname);
    }
    return build_ports(b, err);
}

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

static void add_all(struct build *b, const char *path, const struct mu_strings *texts)
{
    for (size_t i = 0; i < texts->count; i++) {
        dkr_fields_string(b->fields, path, NULL, texts->v[i]);
    }
}

static void build_dns(struct build *b)
{
    static const char *const paths[] = {"HostConfig.Dns.+", "HostConfig.DnsSearch.+",
                                        "HostConfig.DnsOptions.+"};
    if (dkr_equal(b->network, "none") || dkr_starts_with(b->network, "container:")) {
        return;
    }
    if (plug_task_chains_resolvers(b->task) &&
        dkr_equal(b->network, DKR_PRIVATE_NETWORK)) {
        dkr_fields_unset(b->fields, "HostConfig.Dns");
    }
    bool is_set[PLUG_COUNT_OF(paths)];
    for (size_t i = 0; i < PLUG_COUNT_OF(paths); i++) {
        is_set[i] = dkr_fields_find(b->fields, paths[i]) != NULL;
    }
    bool is_bridge = dkr_equal(b->network, "bridge") || dkr_equal(b->network, "default");
    struct plug_dns of_flag = {0};
    const struct plug_dns *dns = is_set[0] ? NULL : b->options->task_dns;
    /* As in Mesos, the agent's default applies only if no parameter of the task is about
     * name servers. */
    if (!is_set[0] && !is_set[1] && !is_set[2] && !dkr_equal(b->network, "host") &&
        plug_dns_find(b->options->dns, is_bridge ? PLUG_DNS_BRIDGE : PLUG_DNS_USER,
                      b->network, &of_flag)) {
        dns = &of_flag;
    }
    if (dns != NULL) {
        const struct mu_strings *lists[] = {&dns->nameservers, &dns->search,
                                            &dns->options};
        for (size_t i = 0; i < PLUG_COUNT_OF(paths); i++) {
            if (!is_set[i]) {
                add_all(b, paths[i], lists[i]);
            }
        }
    }
    plug_dns_release(&of_flag);
}

/* Apply the agent's flags where the task's parameters have set nothing. */
static void build_default_limits(struct build *b)
{
    const struct plug_rlimits *r = &b->options->rlimits;
    for (unsigned i = 0; i < PLUG_RLIMITS; i++) {
        bool is_wanted = (r->given >> i & 1) != 0;
        for (size_t k = 0; is_wanted && k < b->fields->count; k++) {
            const struct dkr_field *f = &b->fields->v[k];
            is_wanted = !dkr_equal(f->path, "HostConfig.Ulimits.+.Name") ||
                        !dkr_equal(f->text, plug_rlimit_name(i));
        }
        if (is_wanted) {
            dkr_fields_string(b->fields, "HostConfig.Ulimits.+.Name", NULL,
                              plug_rlimit_name(i));
            dkr_fields_int(b->fields, "HostConfig.Ulimits.$.Soft", (int64_t)r->v[i].soft);
            dkr_fields_int(b->fields, "HostConfig.Ulimits.$.Hard", (int64_t)r->v[i].hard);
        }
    }
    const struct dkr_field *memory = dkr_fields_find(b->fields, "HostConfig.Memory");
    if (b->options->limits_swap && memory != NULL &&
        dkr_fields_find(b->fields, "HostConfig.MemorySwap") == NULL) {
        dkr_fields_int(b->fields, "HostConfig.MemorySwap", memory->number);
    }
}

static void build_default_oom_score(struct build *b)
{
    const struct dkr_field *limit = dkr_fields_find(b->fields, "HostConfig.Memory");
    int64_t reserved = memory_bytes(mu_resources_scalar(&b->task->resources, "mem"));
    int score = plug_oom_score(reserved, limit != NULL ? limit->number : 0,
                               b->options->host_memory_bytes);
    if (score != 0 && dkr_fields_find(b->fields, "HostConfig.OomScoreAdj") == NULL) {
        dkr_fields_int(b->fields, "HostConfig.OomScoreAdj", score);
    }
}

static int build_joins(struct build *b, struct mu_error *err)
{
    const struct mu_pairs *list = &b->container->parameters;
    for (size_t i = 0; i < list->count; i++) {
        const struct mu_pair *p = &list->v[i];
        bool is_network = plug_option_is_in(" join-network ", p->key);
        if (!plug_option_is_in(PLUG_OPTIONS_JOIN, p->key)) {
            continue;
        }
        if (p->value == NULL || !dkr_equal(p->value, plug_partner_name(list))) {
            return mu_fail(err, MU_E_INVALID,
                           "all docker parameters 'join-...' must name the same app");
        }
        if (is_network && !dkr_equal(b->network, "none")) {
            return mu_fail(
                err, MU_E_INVALID,
                "docker parameter 'join-network' needs the network mode 'none'");
        }
        if (b->options->partner != NULL) {
            mu_auto_free char *mode = plug_format("container:%s", b->options->partner);
            const char *path = is_network ? "HostConfig.NetworkMode"
                               : plug_option_is_in(" join-pid ", p->key)
                                   ? "HostConfig.PidMode"
                                   : "HostConfig.IpcMode";
            dkr_fields_string(b->fields, path, NULL, mode);
        }
    }
    if (plug_option_find(list, " share-ipc ") != NULL &&
        dkr_fields_find(b->fields, "HostConfig.IpcMode") == NULL) {
        dkr_fields_string(b->fields, "HostConfig.IpcMode", NULL, "shareable");
    }
    return 0;
}

static void build_default_host_name(struct build *b)
{
    const char *name = b->options->host_name;
    const char *network = dkr_fields_find(b->fields, "HostConfig.NetworkMode")->text;
    const struct dkr_field *uts = dkr_fields_find(b->fields, "HostConfig.UTSMode");
    bool is_shared = dkr_equal(network, "host") ||
                     dkr_starts_with(network, "container:") ||
                     (uts != NULL && uts->text[0] != '\0');
    if (name != NULL && name[0] != '\0' && !is_shared &&
        dkr_fields_find(b->fields, "Hostname") == NULL) {
        dkr_fields_string(b->fields, "Hostname", NULL, name);
    }
}

static int build_all(struct build *b, struct dkr_spec *out, struct mu_error *err)
{
    struct dkr_params_target target = {.fields = b->fields,
                                       .api_version = b->options->api_version};
    int rc = check_member(b, err);
    if (rc < 0 || (rc = find_network(b, err)) < 0) {
        return rc;
    }
    if (b->options->network == NULL && dkr_equal(b->network, DKR_PRIVATE_NETWORK)) {
        return mu_fail(
            err, MU_E_INVALID,
            "the network '" DKR_PRIVATE_NETWORK
            "' passes nothing. The private network is called '" MU_PRIVATE_NETWORK "'");
    }
    dkr_fields_string(b->fields, "Image", NULL, b->image);
    if ((rc = build_env(b, err)) < 0 || (rc = build_command(b, err)) < 0 ||
        (rc = build_volumes(b, err)) < 0 || (rc = build_network(b, err)) < 0) {
        return rc;
    }
    dkr_spec_limits(&b->task->resources, &b->task->limits, b->options->enable_cfs,
                    b->fields);
    if (b->container->privileged) {
        dkr_fields_bool(b->fields, "HostConfig.Privileged", true);
    }
    if (b->task->has_terminal) {
        dkr_fields_bool(b->fields, "Tty", true);
        dkr_fields_bool(b->fields, "OpenStdin", true);
    }
    if (mu_pairs_get(&b->task->labels, PLUG_LABEL_ATTACHED) != NULL) {
        dkr_fields_bool(b->fields, "OpenStdin", true);
        dkr_fields_bool(b->fields, "StdinOnce", true);
    }
    target.network = b->network;
    /* The user's docker parameters come after the task's other settings, because a later
     * setting replaces an earlier setting. */
    rc = dkr_params_apply(&b->container->parameters, &target, err);
    /* Hand the list over before rc is checked, so that the caller frees it after an
     * error, too. */
    out->ignored = target.ignored;
    if (rc < 0 || (rc = build_joins(b, err)) < 0 ||
        (rc = dkr_variables_fill(b->in, b->fields, err)) < 0 ||
        (rc = dkr_hooks_check(&b->container->parameters, err)) < 0) {
        return rc;
    }
    build_dns(b);
    build_default_host_name(b);
    build_default_limits(b);
    build_default_oom_score(b);
    build_labels(b);
    const struct dkr_field *tty = dkr_fields_find(b->fields, "Tty");
    out->has_tty = tty != NULL && tty->number != 0;
    return 0;
}

int dkr_spec_build(const struct mu_container_spec *in,
                   const struct dkr_spec_options *options,
                   struct dkr_spec *out,
                   struct mu_error *err)
{
    const struct mu_container_info *container = &in->task->container;
    struct dkr_spec made = {0};
    struct build b = {.in = in,
                      .task = in->task,
                      .container = container,
                      .options = options,
                      .fields = &made.fields,
                      .network = ""};

    if (container->image == NULL || *container->image == '\0') {
        return mu_fail(err, MU_E_INVALID, "a docker container without an image");
    }
    if (in->sandbox == NULL || in->sandbox[0] != '/') {
        return mu_fail(err, MU_E_INVALID, "the sandbox is not an absolute path");
    }
    char *image = dkr_image_with_tag(container->image);
    b.image = image;
    int rc = build_all(&b, &made, err);
    made.image = image;
    if (rc < 0) {
        dkr_spec_release(&made);
        return rc;
    }
    *out = made;
    return 0;
}

bool dkr_spec_bound_log(struct dkr_spec *spec, uint64_t output_max)
{
    struct dkr_fields *f = &spec->fields;
    uint64_t size = output_max / LOG_FILES;
    char text[24];

    if (output_max == 0 || dkr_fields_find(f, "HostConfig.LogConfig.Type") != NULL ||
        dkr_fields_find(f, "HostConfig.LogConfig.Config.*") != NULL) {
        /* The task's own choice of a log wins. */
        return false;
    }
    size = size < log_min ? log_min : size;
    size = size > log_max ? log_max : size;
    (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)size); /* fits */
    dkr_fields_string(f, "HostConfig.LogConfig.Type", NULL, "json-file");
    dkr_fields_string(f, "HostConfig.LogConfig.Config.*", "max-size", text);
    dkr_fields_string(f, "HostConfig.LogConfig.Config.*", "max-file", "2");
    return true;
}

void dkr_spec_release(struct dkr_spec *spec)
{
    dkr_fields_release(&spec->fields);
    mu_strings_release(&spec->ignored);
    free(spec->image);
    *spec = (struct dkr_spec){0};
}
