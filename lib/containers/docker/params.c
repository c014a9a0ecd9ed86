/* The table of docker command line options, and the functions for common kinds of values.
 *
 * Each option has one row. A typed option sets a member of the description. Every other
 * option sets a field of the Engine API, which is named by its path (fields.h), and its
 * row says whether a container without an engine can do without that field. Options with
 * a syntax of their own are in params_special.c. If an option is repeated, a list gets
 * all values. Otherwise the last value wins, as on the command line. The exception is
 * `net` or `network`, whose first value wins. */
#include "params.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "params_mount.h"
#include "params_special.h"
#include "text.h"
#include "values.h"

typedef int (*param_apply_cb)(struct dkr_params_target *t,
                              const char *path,
                              const char *value,
                              struct mu_error *err);

enum member_type { NO_MEMBER, TEXT, TEXTS, SWITCH, NUMBER, SIZE, PAIRS };

struct param {
    const char *names; /* separated by blanks */
    param_apply_cb apply;
    /* The field. For ignored() it is the option's name, and for refused() the reason. */
    const char *path;
    enum member_type type;
    size_t offset; /* of the member in struct mu_container_description */
    /* The values that need no engine, with a blank before and after each. NULL: all. */
    const char *native_values;
    uint32_t ability; /* for an option that needs an engine; 0: MU_CONTAINERIZER_ENGINE */
};

#define MEMBER(kind, member)                                                             \
    .type = (kind), .offset = offsetof(struct mu_container_description, member)
#define FIELD(function, field) .apply = (function), .path = (field)
#define ENGINE_ONLY .native_values = " "
#define NEEDS(name) .ability = MU_CONTAINERIZER_##name

/* Split "key=value". The caller frees *out_key. */
static int split_pair(const char *text, char **out_key, struct mu_error *err)
{
    const char *equals = strchr(text, '=');
    if (equals == NULL || equals == text) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not key=value", text);
    }
    *out_key = plug_copy(text, (size_t)(equals - text));
    return 0;
}

static int
set_typed(void *member, enum member_type type, const char *value, struct mu_error *err)
{
    struct mu_given_number *number = member;
    struct mu_given_switch *on_or_off = member;
    mu_auto_free char *key = NULL;
    int rc = 0;
    switch (type) {
    case TEXT:
        mu_text_set(member, value);
        break;
    case TEXTS:
        mu_strings_add(member, value);
        break;
    case SWITCH:
        on_or_off->is_given = true;
        return dkr_parse_bool(value, &on_or_off->is_on, err);
    case NUMBER:
        number->is_given = true;
        return dkr_parse_int(value, &number->value, err);
    case SIZE:
        number->is_given = true;
        return dkr_parse_size(value, &number->value, err);
    case PAIRS:
        rc = split_pair(value, &key, err);
        if (key != NULL) {
            mu_pairs_set(member, key, value + strlen(key) + 1);
        }
        break;
    case NO_MEMBER:
        break;
    }
    return rc;
}

/* The next functions read a value and write it into the field `path`. */
static int as_string(struct dkr_params_target *t,
                     const char *path,
                     const char *value,
                     struct mu_error *err)
{
    (void)err;
    dkr_fields_string(&t->description->engine_fields, path, NULL, value);
    return 0;
}

static int as_int(struct dkr_params_target *t,
                  const char *path,
                  const char *value,
                  struct mu_error *err)
{
    int64_t number = 0;
    int rc = dkr_parse_int(value, &number, err);
    if (rc == 0) {
        dkr_fields_int(&t->description->engine_fields, path, number);
    }
    return rc;
}

static int as_bool(struct dkr_params_target *t,
                   const char *path,
                   const char *value,
                   struct mu_error *err)
{
    bool on = false;
    int rc = dkr_parse_bool(value, &on, err);
    if (rc == 0) {
        dkr_fields_bool(&t->description->engine_fields, path, on);
    }
    return rc;
}

static int as_size(struct dkr_params_target *t,
                   const char *path,
                   const char *value,
                   struct mu_error *err)
{
    int64_t bytes = 0;
    int rc = dkr_parse_size(value, &bytes, err);
    if (rc == 0) {
        dkr_fields_int(&t->description->engine_fields, path, bytes);
    }
    return rc;
}

static int as_duration(struct dkr_params_target *t,
                       const char *path,
                       const char *value,
                       struct mu_error *err)
{
    int64_t ns = 0;
    int rc = dkr_parse_duration_ns(value, &ns, err);
    if (rc == 0) {
        dkr_fields_int(&t->description->engine_fields, path, ns);
    }
    return rc;
}

/* Read "key=value". The key replaces the "*" at the end of path. */
static int as_pair(struct dkr_params_target *t,
                   const char *path,
                   const char *value,
                   struct mu_error *err)
{
    mu_auto_free char *key = NULL;
    int rc = split_pair(value, &key, err);
    if (key != NULL) {
        dkr_fields_string(&t->description->engine_fields, path, key,
                          value + strlen(key) + 1);
    }
    return rc;
}

/* Options that only bound the log need no engine: see conduct.c. */
static int as_log_option(struct dkr_params_target *t,
                         const char *path,
                         const char *value,
                         struct mu_error *err)
{
    t->needs_engine = !dkr_starts_with(value, "max-size=") &&
                      !dkr_starts_with(value, "max-file=") &&
                      !dkr_starts_with(value, "compress=");
    return as_pair(t, path, value, err);
}

/* Nothing to do: other code reads this option. */
static int handled(struct dkr_params_target *t,
                   const char *path,
                   const char *value,
                   struct mu_error *err)
{
    (void)t, (void)path, (void)value, (void)err;
    return 0;
}

/* The option only has a meaning for the docker client, or Muster chooses its value.
 * Remember its name, so that the caller can log it. */
static int ignored(struct dkr_params_target *t,
                   const char *path,
                   const char *value,
                   struct mu_error *err)
{
    (void)value, (void)err;
    mu_strings_add(&t->description->ignored, path);
    return 0;
}

/* The option would need a docker client, or would break Muster's control of the
 * container. */
static int refused(struct dkr_params_target *t,
                   const char *path,
                   const char *value,
                   struct mu_error *err)
{
    (void)t, (void)value;
    return mu_fail(err, MU_E_INVALID, "not allowed: %s", path);
}

/* clang-format off */
static const struct param params[] = {
    /* the process */
    {"env e", .apply = dkr_param_env},
    {"label l", FIELD(dkr_param_label, "Labels.*")},
    {"user u", MEMBER(TEXT, user)},
    {"workdir w", MEMBER(TEXT, workdir)},
    {"hostname h", MEMBER(TEXT, host_name)},
    {"domainname", MEMBER(TEXT, domain_name)},
    {"entrypoint", MEMBER(TEXT, entrypoint)},
    {"tty t", MEMBER(SWITCH, has_tty)},
    {"stop-signal", MEMBER(TEXT, stop_signal)},
    {"stop-timeout", FIELD(as_int, "StopTimeout")},
    {"init", MEMBER(SWITCH, has_init)},
    /* files */
    {"volume v", FIELD(dkr_param_volume, "HostConfig.Binds.+")},
    {"mount", .apply = dkr_param_mount},
    {"tmpfs", .apply = dkr_param_tmpfs},
    {"volumes-from", FIELD(as_string, "HostConfig.VolumesFrom.+"), ENGINE_ONLY},
    {"volume-driver", FIELD(as_string, "HostConfig.VolumeDriver"), ENGINE_ONLY},
    {"read-only", MEMBER(SWITCH, is_read_only)},
    {"storage-opt", FIELD(as_pair, "HostConfig.StorageOpt.*"), ENGINE_ONLY},
    {"shm-size", MEMBER(SIZE, shm_bytes)},
    /* network */
    {"net network", .apply = handled, .native_values = " host none bridge default "},
    {"net-alias network-alias", FIELD(dkr_param_endpoint, "NetworkingConfig.EndpointsConfig.*.Aliases.+"), ENGINE_ONLY},
    {"ip", FIELD(dkr_param_endpoint, "NetworkingConfig.EndpointsConfig.*.IPAMConfig.IPv4Address"), ENGINE_ONLY},
    {"ip6", FIELD(dkr_param_endpoint, "NetworkingConfig.EndpointsConfig.*.IPAMConfig.IPv6Address"), ENGINE_ONLY},
    {"link-local-ip", FIELD(dkr_param_endpoint, "NetworkingConfig.EndpointsConfig.*.IPAMConfig.LinkLocalIPs.+"), ENGINE_ONLY},
    {"link", FIELD(dkr_param_link, "HostConfig.Links.+"), ENGINE_ONLY},
    {"mac-address", FIELD(dkr_param_mac_address, "MacAddress"), ENGINE_ONLY},
    {"expose", .apply = dkr_param_expose},
    {"publish p", .apply = dkr_param_publish, ENGINE_ONLY},
    {"publish-all P", FIELD(as_bool, "HostConfig.PublishAllPorts"), .native_values = " false "},
    {"add-host", MEMBER(TEXTS, extra_hosts)},
    {"dns", MEMBER(TEXTS, dns_servers)},
    {"dns-search", MEMBER(TEXTS, dns_search)},
    {"dns-opt dns-option", MEMBER(TEXTS, dns_options)},
    /* memory */
    {"memory m", MEMBER(SIZE, limits.memory_bytes)},
    {"memory-swap", MEMBER(SIZE, limits.memory_and_swap_bytes)},
    {"memory-reservation", MEMBER(SIZE, limits.reserved_bytes)},
    {"memory-swappiness", MEMBER(NUMBER, limits.swappiness)},
    {"kernel-memory", FIELD(as_size, "HostConfig.KernelMemory"), ENGINE_ONLY},
    {"oom-kill-disable", FIELD(as_bool, "HostConfig.OomKillDisable"), .native_values = " false "},
    {"oom-score-adj", MEMBER(NUMBER, oom_score)},
    /* processor */
    {"cpu-shares c", MEMBER(NUMBER, limits.cpu_shares)},
    {"cpus", .apply = dkr_param_cpus},
    {"cpu-period", MEMBER(NUMBER, limits.cpu_period_us)},
    {"cpu-quota", MEMBER(NUMBER, limits.cpu_quota_us)},
    {"cpu-rt-period", FIELD(as_int, "HostConfig.CpuRealtimePeriod"), ENGINE_ONLY},
    {"cpu-rt-runtime", FIELD(as_int, "HostConfig.CpuRealtimeRuntime"), ENGINE_ONLY},
    {"cpuset-cpus", FIELD(as_string, "HostConfig.CpusetCpus"), ENGINE_ONLY},
    {"cpuset-mems", FIELD(as_string, "HostConfig.CpusetMems"), ENGINE_ONLY},
    /* other limits */
    {"pids-limit", MEMBER(NUMBER, limits.pids)},
    {"ulimit", .apply = dkr_param_ulimit},
    {"blkio-weight", FIELD(as_int, "HostConfig.BlkioWeight"), ENGINE_ONLY},
    {"blkio-weight-device", .apply = dkr_param_device_weight, ENGINE_ONLY},
    {"device-read-bps", FIELD(dkr_param_device_rate, "HostConfig.BlkioDeviceReadBps"), ENGINE_ONLY},
    {"device-write-bps", FIELD(dkr_param_device_rate, "HostConfig.BlkioDeviceWriteBps"), ENGINE_ONLY},
    {"device-read-iops", FIELD(dkr_param_device_iops, "HostConfig.BlkioDeviceReadIOps"), ENGINE_ONLY},
    {"device-write-iops", FIELD(dkr_param_device_iops, "HostConfig.BlkioDeviceWriteIOps"), ENGINE_ONLY},
    /* rights and devices */
    {"privileged", MEMBER(SWITCH, is_privileged)},
    {"cap-add", MEMBER(TEXTS, added_capabilities)},
    {"cap-drop", MEMBER(TEXTS, dropped_capabilities)},
    {"security-opt", .apply = dkr_param_security_opt},
    {"group-add", MEMBER(TEXTS, added_groups)},
    {"device", .apply = dkr_param_device},
    {"device-cgroup-rule", FIELD(as_string, "HostConfig.DeviceCgroupRules.+"), ENGINE_ONLY},
    {"gpus", .apply = dkr_param_gpus, ENGINE_ONLY},
    /* namespaces and runtime */
    {"userns", FIELD(as_string, "HostConfig.UsernsMode"), .native_values = " host "},
    {"pid", MEMBER(TEXT, pid_mode), .native_values = " host "},
    {"ipc", MEMBER(TEXT, ipc_mode), .native_values = " host private shareable "},
    {"uts", MEMBER(TEXT, uts_mode), .native_values = " host "},
    {"cgroupns", FIELD(as_string, "HostConfig.CgroupnsMode"), ENGINE_ONLY},
    {"cgroup-parent", FIELD(as_string, "HostConfig.CgroupParent"), ENGINE_ONLY},
    {"sysctl", MEMBER(PAIRS, sysctls)},
    {"runtime", FIELD(as_string, "HostConfig.Runtime"), .native_values = " runc "},
    {"isolation", FIELD(as_string, "HostConfig.Isolation"), .native_values = " default "},
    {"log-driver", FIELD(as_string, "HostConfig.LogConfig.Type"), .native_values = " json-file local "},
    {"log-opt", FIELD(as_log_option, "HostConfig.LogConfig.Config.*")},
    /* health checks by the engine */
    {"health-cmd", FIELD(dkr_param_health_cmd, "Healthcheck.Test"), ENGINE_ONLY},
    {"health-interval", FIELD(as_duration, "Healthcheck.Interval"), ENGINE_ONLY},
    {"health-timeout", FIELD(as_duration, "Healthcheck.Timeout"), ENGINE_ONLY},
    {"health-start-period", FIELD(as_duration, "Healthcheck.StartPeriod"), ENGINE_ONLY},
    {"health-retries", FIELD(as_int, "Healthcheck.Retries"), ENGINE_ONLY},
    {"no-healthcheck", FIELD(dkr_param_no_healthcheck, "Healthcheck.Test")},
    /* Muster's own: see containers/partners.h and conduct.c */
    {"unset-env", MEMBER(TEXTS, env)},
    {"stored-variables", .apply = handled}, /* an agent that cannot insert them refuses it */
    {"open-stdin", MEMBER(SWITCH, has_open_stdin)},
    {"hook hook-arg hook-env hook-user hook-workdir hook-privileged hook-kill-after", .apply = handled, ENGINE_ONLY, NEEDS(HOOKS)},
    {"join-network join-pid join-ipc share-network share-pid share-ipc", .apply = handled, ENGINE_ONLY, NEEDS(PARTNERS)},
    /* would interfere with Muster's own control of the container */
    {"interactive i", FIELD(ignored, "interactive")},
    {"rm", FIELD(ignored, "rm")},
    {"detach d", FIELD(ignored, "detach")},
    {"sig-proxy", FIELD(ignored, "sig-proxy")},
    {"attach a", FIELD(ignored, "attach")},
    {"detach-keys", FIELD(ignored, "detach-keys")},
    {"disable-content-trust", FIELD(ignored, "disable-content-trust")},
    {"name", FIELD(ignored, "name")},
    {"restart", FIELD(ignored, "restart")},
    {"cidfile", FIELD(refused, "there is no client that could write it")},
    {"env-file", FIELD(refused, "there is no client that could read it; use env")},
    {"label-file", FIELD(refused, "there is no client that could read it; use label")},
};
/* clang-format on */

const char *dkr_params_names(size_t index)
{
    return index < PLUG_COUNT_OF(params) ? params[index].names : NULL;
}

/* names is a list such as "env e". */
static bool has_name(const char *names, const char *wanted)
{
    size_t len = strlen(wanted);
    for (const char *p = names; *p != '\0'; p += strspn(p, " ")) {
        size_t name_len = strcspn(p, " ");
        if (name_len == len && memcmp(p, wanted, len) == 0) {
            return true;
        }
        p += name_len;
    }
    return false;
}

/* Users may write "--env" or "env". */
static const char *without_dashes(const char *key)
{
    return key + strspn(key, "-");
}

static const struct param *find(const char *key)
{
    const char *name = without_dashes(key);
    for (size_t i = 0; *name != '\0' && i < PLUG_COUNT_OF(params); i++) {
        if (has_name(params[i].names, name)) {
            return &params[i];
        }
    }
    return NULL;
}

/* Users read this text, so leave out what may be a secret: the values of hooks, and
 * options such as a share's password or a log service's token. */
static char *name_parameter(const char *key, const char *value)
{
    enum { SHOWN_MAX = 80 };
    const char *name = without_dashes(key);
    size_t len = strcspn(value, "=,\" \n");
    if (dkr_starts_with(name, "hook-") || dkr_equal(name, "health-cmd") ||
        dkr_equal(name, "device-cgroup-rule")) {
        len = 0;
    }
    if (dkr_equal(name, "mount")) {
        const char *options = strstr(value, "volume-opt");
        len = options != NULL ? (size_t)(options - value) : strlen(value);
        while (len > 0 && strchr(",\"", value[len - 1]) != NULL) {
            len--;
        }
    }
    return len > 0 && len <= SHOWN_MAX ? plug_format("%s=%.*s", name, (int)len, value)
                                       : plug_strdup(name);
}

static int apply_one(const struct param *param,
                     const struct mu_pair *given,
                     struct dkr_params_target *t,
                     struct mu_error *err)
{
    struct mu_container_description *d = t->description;
    const char *value = given->value == NULL ? "" : given->value;
    t->needs_engine =
        param->native_values != NULL && !has_name(param->native_values + 1, value);
    int rc = param->apply != NULL
                 ? param->apply(t, param->path, value, err)
                 : set_typed((char *)d + param->offset, param->type, value, err);
    if (rc < 0 || !t->needs_engine) {
        return rc;
    }
    d->needs |= param->ability != 0 ? param->ability : MU_CONTAINERIZER_ENGINE;
    if (d->engine_setting == NULL) {
        d->engine_setting = name_parameter(given->key, value);
    }
    return 0;
}

int dkr_params_apply(const struct mu_pairs *list,
                     struct dkr_params_target *target,
                     struct mu_error *err)
{
    for (size_t i = 0; i < list->count; i++) {
        const char *key = list->v[i].key;
        const struct param *param = find(key);
        if (param == NULL) {
            /* An unknown option may be important to the user, so do not ignore it. */
            return mu_fail(err, MU_E_INVALID, "docker parameter '%s' is not known", key);
        }
        int rc = apply_one(param, &list->v[i], target, err);
        if (rc < 0) {
            return mu_wrap(err, rc, "docker parameter '%s'", key);
        }
    }
    return 0;
}

const char *dkr_params_network(const struct mu_pairs *list)
{
    for (size_t i = 0; i < list->count; i++) {
        const char *name = without_dashes(list->v[i].key);
        if (dkr_equal(name, "net") || dkr_equal(name, "network")) {
            return list->v[i].value;
        }
    }
    return NULL;
}

bool dkr_network_is_user_defined(const char *network)
{
    static const char *const built_in[] = {"", "default", "bridge", "host", "none"};

    for (size_t i = 0; i < PLUG_COUNT_OF(built_in); i++) {
        if (dkr_equal(network, built_in[i])) {
            return false;
        }
    }
    return !dkr_starts_with(network, "container:");
}
