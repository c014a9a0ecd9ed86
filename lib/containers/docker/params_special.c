/* Docker command line options with a syntax of their own. The table in params.c names
 * these functions. */
#include "params_special.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/resources.h>

#include "kit/alloc.h"
#include "text.h"
#include "values.h"

/* On the command line, "-e NAME" copies a variable from the environment of the docker
 * client. There is no client here, so the value must be given. */
DKR_SPECIAL(env)
{
    const char *equals = strchr(value, '=');
    if (equals == NULL || equals == value) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not NAME=value", value);
    }
    (void)path;
    mu_strings_add(&t->description->env, value);
    return 0;
}

/* A label without a value gets an empty value, as on the command line. */
DKR_SPECIAL(label)
{
    size_t len = strcspn(value, "=");
    if (len == 0) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not key=value", value);
    }
    char *key = plug_copy(value, len);
    dkr_fields_string(&t->description->engine_fields, path, key,
                      value[len] == '=' ? value + len + 1 : "");
    free(key);
    return 0;
}

DKR_SPECIAL(mac_address)
{
    (void)err;
    if (t->api_version >= 144) {
        /* Engines with API 1.44 or newer do not read the top-level field. */
        dkr_fields_string(&t->description->engine_fields,
                          "NetworkingConfig.EndpointsConfig.*.MacAddress", t->network,
                          value);
    } else {
        dkr_fields_string(&t->description->engine_fields, path, NULL, value);
    }
    return 0;
}

/* --expose PORT[-PORT][/PROTOCOL] */
DKR_SPECIAL(expose)
{
    struct dkr_port_range range;
    (void)path;
    int rc = dkr_parse_ports(value, &range, err);
    if (rc < 0) {
        return rc;
    }
    for (unsigned port = range.first; port <= range.last; port++) {
        dkr_fields_publish(&t->description->engine_fields, (uint16_t)port, range.protocol,
                           NULL, NULL);
    }
    return 0;
}

/* Return the last ':' that is outside brackets, or NULL. */
static const char *last_colon(const char *text)
{
    const char *found = NULL;
    int depth = 0;
    for (const char *p = text; *p != '\0'; p++) {
        if (*p == '[') {
            depth++;
        } else if (*p == ']') {
            depth--;
        } else if (*p == ':' && depth == 0) {
            found = p;
        }
    }
    return found;
}

/* Split "ip:ports" or "ports". The ports may be empty: then the engine picks a port. An
 * IPv6 address loses its brackets. */
static void split_host(char *text, const char **out_ip, const char **out_ports)
{
    const char *colon = last_colon(text);
    *out_ip = "";
    *out_ports = text;
    if (colon != NULL) {
        char *end = text + (colon - text);
        *end = '\0';
        *out_ports = end + 1;
        *out_ip = text;
        if (text[0] == '[' && end > text && end[-1] == ']') {
            end[-1] = '\0';
            *out_ip = text + 1;
        }
    }
}

static int publish(struct dkr_params_target *t,
                   char *host_part,
                   const char *container_part,
                   struct mu_error *err)
{
    struct dkr_port_range inside;
    struct dkr_port_range outside = {0};
    const char *ip = "";
    const char *ports = "";
    int rc = dkr_parse_ports(container_part, &inside, err);
    if (rc < 0) {
        return rc;
    }
    split_host(host_part, &ip, &ports);
    bool is_fixed = *ports != '\0';
    if (is_fixed) {
        rc = dkr_parse_ports(ports, &outside, err);
        if (rc < 0) {
            return rc;
        }
        if (outside.last - outside.first != inside.last - inside.first) {
            /* Each port of the container belongs to one port of the host. */
            return mu_fail(err, MU_E_INVALID, "the ranges differ in length");
        }
    }
    for (unsigned i = 0; i <= (unsigned)(inside.last - inside.first); i++) {
        char host_port[8] = "";
        if (is_fixed) {
            (void)snprintf(host_port, sizeof(host_port), "%u", outside.first + i);
        }
        dkr_fields_publish(&t->description->engine_fields, (uint16_t)(inside.first + i),
                           inside.protocol, ip, host_port);
    }
    return 0;
}

/* --publish [[IP:][HOST_PORTS]:]CONTAINER_PORTS[/PROTOCOL] */
DKR_SPECIAL(publish)
{
    const char *colon = last_colon(value);
    const char *inside = colon == NULL ? value : colon + 1;
    char *host_part = plug_copy(value, colon == NULL ? 0 : (size_t)(colon - value));

    (void)path;
    int rc = publish(t, host_part, inside, err); /* host_part may be empty */
    free(host_part);
    return rc;
}

/* Return true if `known` has each of the options, which have commas between them. An
 * option with a value counts as "NAME=". */
static bool has_only(const char *options, const char *known)
{
    for (const char *at = options; *at != '\0'; at += strspn(at, ",")) {
        size_t len = strcspn(at, ",=");
        mu_auto_free char *word = plug_format(" %.*s ", (int)len + (at[len] == '='), at);
        if (strstr(known, word) == NULL || strchr(word + 1, ' ')[1] != '\0') {
            return false;
        }
        at += strcspn(at, ",");
    }
    return true;
}

static bool has_read_only_option(const char *options)
{
    mu_auto_free char *list = plug_format(",%s,", options);
    return strstr(list, ",ro,") != NULL;
}

/* --volume [HOST_PATH:]CONTAINER_PATH[:OPTIONS] */
DKR_SPECIAL(volume)
{
    if (*value == '\0') {
        return mu_fail(err, MU_E_INVALID, "it names no path");
    }
    if (strchr(value, ':') == NULL) {
        dkr_description_add_mount(t->description, MU_MOUNT_ANONYMOUS, NULL, value)
            ->is_seeded = true;
        return 0;
    }
    mu_auto_free char *copy = plug_strdup(value);
    char *options = copy;
    const char *source = dkr_cut(&options, ":");
    const char *target = dkr_cut(&options, ":");
    /* Native hosts use no SELinux labels, and the last three options are for macOS. */
    if (source[0] != '/' || target[0] != '/' ||
        (options != NULL &&
         !has_only(options, " ro rw rprivate z Z cached delegated consistent "))) {
        t->needs_engine = true;
        dkr_fields_string(&t->description->engine_fields, path, NULL, value);
        return 0;
    }
    struct mu_mount *m =
        dkr_description_add_mount(t->description, MU_MOUNT_BIND, source, target);
    m->options = plug_strdup(options);
    m->is_read_only = options != NULL && has_read_only_option(options);
    return 0;
}

/* --tmpfs PATH[:OPTIONS] */
DKR_SPECIAL(tmpfs)
{
    size_t len = strcspn(value, ":");
    (void)path;
    if (len == 0) {
        return mu_fail(err, MU_E_INVALID, "it names no path");
    }
    mu_auto_free char *target = plug_copy(value, len);
    struct mu_mount *m =
        dkr_description_add_mount(t->description, MU_MOUNT_TMPFS, NULL, target);
    m->options = plug_strdup(value[len] == ':' ? value + len + 1 : "");
    m->is_read_only = has_read_only_option(m->options);
    t->needs_engine = !has_only(m->options, " ro rw exec noexec suid nosuid dev nodev"
                                            " defaults atime noatime relatime size= mode="
                                            " uid= gid= nr_inodes= nr_blocks= ");
    return 0;
}

/* The engine accepts these options only in a network that a user created. In its built-in
 * networks, the engine chooses addresses and names itself. */
DKR_SPECIAL(endpoint)
{
    if (!dkr_network_is_user_defined(t->network)) {
        return mu_fail(err, MU_E_INVALID,
                       "it needs a user-defined network, but the network is '%s'",
                       t->network);
    }
    dkr_fields_string(&t->description->engine_fields, path, t->network, value);
    return 0;
}

/* In a network that a user created, a link belongs to the container's endpoint. Elsewhere
 * it is a setting of the container. */
DKR_SPECIAL(link)
{
    (void)err;
    if (dkr_network_is_user_defined(t->network)) {
        dkr_fields_string(&t->description->engine_fields,
                          "NetworkingConfig.EndpointsConfig.*.Links.+", t->network,
                          value);
    } else {
        dkr_fields_string(&t->description->engine_fields, path, NULL, value);
    }
    return 0;
}

/* --cpus NUMBER, such as 1.5. The engine counts in billionths of a processor. */
DKR_SPECIAL(cpus)
{
    int64_t milli = 0;
    int rc = mu_milli_parse(value, &milli, err);
    if (rc < 0) {
        return rc;
    }
    if (milli <= 0 || milli > INT64_MAX / 1000000) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not a number of CPUs", value);
    }
    /* The engine refuses a quota and NanoCpus together. The user's parameter replaces the
     * quota that Muster has set. */
    struct mu_container_limits *limits = &t->description->limits;
    limits->cpu_quota_us = limits->cpu_period_us = (struct mu_given_number){0};
    limits->nano_cpus = dkr_number_of(milli * 1000000);
    (void)path;
    return 0;
}

/* --ulimit NAME=SOFT[:HARD]. Without HARD, both limits are SOFT. */
DKR_SPECIAL(ulimit)
{
    const char *equals = strchr(value, '=');
    int64_t soft = 0;
    int64_t hard = 0;

    if (equals == NULL || equals == value) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not name=soft:hard", value);
    }
    size_t soft_len = strcspn(equals + 1, ":");
    char *soft_text = plug_copy(equals + 1, soft_len);
    int rc = dkr_parse_int(soft_text, &soft, err);
    free(soft_text);
    hard = soft;
    if (rc == 0 && equals[1 + soft_len] == ':') {
        rc = dkr_parse_int(equals + 1 + soft_len + 1, &hard, err);
    }
    if (rc < 0) {
        return rc;
    }
    char *name = plug_copy(value, (size_t)(equals - value));
    (void)path;
    dkr_description_add_ulimit(t->description, name, soft, hard);
    free(name);
    return 0;
}

static bool is_permissions(const char *text)
{
    return *text != '\0' && strspn(text, "rwm") == strlen(text);
}

/* --device HOST_PATH[:CONTAINER_PATH][:PERMISSIONS] */
DKR_SPECIAL(device)
{
    char *copy = plug_strdup(value);
    char *rest = copy;
    const char *outside = dkr_cut(&rest, ":");
    const char *inside = rest == NULL ? outside : dkr_cut(&rest, ":");
    const char *rights = rest == NULL ? "rwm" : rest;
    int rc = 0;

    (void)path;
    if (rest == NULL && inside != outside && is_permissions(inside)) { /* device:rights */
        rights = inside;
        inside = outside;
    }
    if (*outside == '\0' || *inside == '\0' || !is_permissions(rights)) {
        rc = mu_fail(err, MU_E_INVALID, "'%s' is not device:path:permissions", value);
    } else if (outside[0] != '/' && strchr(outside, '=') != NULL) {
        /* A name of the Container Device Interface, such as nvidia.com/gpu=all. Among
         * the devices, the engine would take it for a path. */
        struct mu_engine_fields *fields = &t->description->engine_fields;
        dkr_fields_string(fields, "HostConfig.DeviceRequests.+.Driver", NULL, "cdi");
        dkr_fields_string(fields, "HostConfig.DeviceRequests.$.DeviceIDs.+", NULL,
                          outside);
        t->needs_engine = true;
    } else {
        struct mu_container_description *d = t->description;
        d->devices =
            plug_grow(d->devices, d->device_count, &d->device_cap, sizeof(*d->devices));
        d->devices[d->device_count++] = (struct mu_device){
            plug_strdup(outside), plug_strdup(inside), plug_strdup(rights)};
        t->needs_engine = outside[0] != '/';
    }
    free(copy);
    return rc;
}

/* Split "path:value". The caller frees *out_device. */
static int split_device(const char *value,
                        char **out_device,
                        const char **out_rest,
                        struct mu_error *err)
{
    /* Split at the last colon, because names below /dev/disk/by-path contain colons,
     * too. */
    const char *colon = strrchr(value, ':');
    if (colon == NULL || colon == value || colon[1] == '\0') {
        return mu_fail(err, MU_E_INVALID, "'%s' is not device:value", value);
    }
    *out_device = plug_copy(value, (size_t)(colon - value));
    *out_rest = colon + 1;
    return 0;
}

/* The four options that limit a device's I/O rate differ only in the name of their array.
 * The list of fields does not copy paths, so every path must be a string constant in this
 * table. */
static void add_throttle(struct mu_engine_fields *f,
                         const char *array,
                         const char *device,
                         int64_t rate)
{
    static const struct {
        const char *array, *path, *rate;
    } throttles[] = {
#define THROTTLE(name)                                                                   \
    {"HostConfig." name, "HostConfig." name ".+.Path", "HostConfig." name ".$.Rate"}
        THROTTLE("BlkioDeviceReadBps"),
        THROTTLE("BlkioDeviceWriteBps"),
        THROTTLE("BlkioDeviceReadIOps"),
        THROTTLE("BlkioDeviceWriteIOps"),
#undef THROTTLE
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(throttles); i++) {
        if (dkr_equal(throttles[i].array, array)) {
            dkr_fields_string(f, throttles[i].path, NULL, device);
            dkr_fields_int(f, throttles[i].rate, rate);
        }
    }
}

/* --device-read-bps DEVICE:RATE and --device-write-bps. The rate may have a unit, such as
 * 10mb. */
DKR_SPECIAL(device_rate)
{
    char *device = NULL;
    const char *rest = NULL;
    int64_t rate = 0;
    int rc = split_device(value, &device, &rest, err);
    if (rc == 0) {
        rc = dkr_parse_size(rest, &rate, err);
    }
    if (rc == 0) {
        add_throttle(&t->description->engine_fields, path, device, rate);
    }
    free(device);
    return rc;
}

/* --device-read-iops DEVICE:RATE and --device-write-iops */
DKR_SPECIAL(device_iops)
{
    char *device = NULL;
    const char *rest = NULL;
    int64_t rate = 0;
    int rc = split_device(value, &device, &rest, err);
    if (rc == 0) {
        rc = dkr_parse_int(rest, &rate, err);
    }
    if (rc == 0) {
        add_throttle(&t->description->engine_fields, path, device, rate);
    }
    free(device);
    return rc;
}

/* --blkio-weight-device DEVICE:WEIGHT */
DKR_SPECIAL(device_weight)
{
    char *device = NULL;
    const char *rest = NULL;
    int64_t weight = 0;
    (void)path;
    int rc = split_device(value, &device, &rest, err);
    if (rc == 0) {
        rc = dkr_parse_int(rest, &weight, err);
    }
    if (rc == 0) {
        dkr_fields_string(&t->description->engine_fields,
                          "HostConfig.BlkioWeightDevice.+.Path", NULL, device);
        dkr_fields_int(&t->description->engine_fields,
                       "HostConfig.BlkioWeightDevice.$.Weight", weight);
    }
    free(device);
    return rc;
}

/* --gpus all, --gpus COUNT or --gpus device=ID,ID. For the engine, the count -1 means
 * all. */
DKR_SPECIAL(gpus)
{
    int64_t count = -1;
    (void)path;
    if (dkr_starts_with(value, "device=")) {
        char *list = plug_strdup(value + strlen("device="));
        dkr_fields_string(&t->description->engine_fields,
                          "HostConfig.DeviceRequests.+.Driver", NULL, "");
        char *rest = list;
        while (rest != NULL) {
            const char *id = dkr_cut(&rest, ",");
            dkr_fields_string(&t->description->engine_fields,
                              "HostConfig.DeviceRequests.$.DeviceIDs.+", NULL, id);
        }
        free(list);
    } else {
        if (!dkr_equal(value, "all")) {
            int rc = dkr_parse_int(value, &count, err);
            if (rc < 0) {
                return rc;
            }
        }
        dkr_fields_int(&t->description->engine_fields,
                       "HostConfig.DeviceRequests.+.Count", count);
    }
    dkr_fields_string(&t->description->engine_fields,
                      "HostConfig.DeviceRequests.$.Capabilities.+.+", NULL, "gpu");
    return 0;
}

/* Returns false if only an engine knows the option. It is "NAME", "NAME=VALUE" or, in an
 * older form, "NAME:VALUE". */
static bool read_security_option(const char *option, struct mu_container_description *out)
{
    size_t len = strcspn(option, strchr(option, '=') != NULL ? "=" : ":");
    mu_auto_free char *name = plug_copy(option, len);
    const char *value = option + len + (option[len] != '\0');
    if (dkr_equal(name, "no-new-privileges")) {
        return dkr_parse_bool(value, &out->no_new_privileges, NULL) == 0;
    }
    if (dkr_equal(name, "seccomp")) {
        out->lacks_seccomp = dkr_equal(value, "unconfined");
        return out->lacks_seccomp || dkr_equal(value, "builtin");
    }
    if (dkr_equal(name, "apparmor")) {
        out->lacks_apparmor = dkr_equal(value, "unconfined");
        return out->lacks_apparmor || dkr_equal(value, "docker-default");
    }
    return dkr_equal(name, "label") && dkr_equal(value, "disable");
}

DKR_SPECIAL(security_opt)
{
    /* The docker client reads a profile's file and sends its content. The engine does not
     * read the file. */
    if (dkr_starts_with(value, "seccomp=") && !dkr_equal(value, "seccomp=unconfined") &&
        !dkr_equal(value, "seccomp=builtin") && value[strlen("seccomp=")] != '{') {
        return mu_fail(err, MU_E_INVALID,
                       "a seccomp profile must be given as its JSON text, not as a file");
    }
    (void)path;
    mu_strings_add(&t->description->security_options, value);
    t->needs_engine = !read_security_option(value, t->description);
    return 0;
}

/* Remove an earlier value first. Otherwise a repeated option would append a second
 * command. */
DKR_SPECIAL(health_cmd)
{
    (void)err;
    dkr_fields_unset(&t->description->engine_fields, path);
    dkr_fields_string(&t->description->engine_fields, "Healthcheck.Test.+", NULL,
                      "CMD-SHELL");
    dkr_fields_string(&t->description->engine_fields, "Healthcheck.Test.+", NULL, value);
    return 0;
}

/* "NONE" switches off the health check that the image defines. */
DKR_SPECIAL(no_healthcheck)
{
    bool on = false;
    int rc = dkr_parse_bool(value, &on, err);
    if (rc == 0 && on) {
        dkr_fields_unset(&t->description->engine_fields, path);
        dkr_fields_string(&t->description->engine_fields, "Healthcheck.Test.+", NULL,
                          "NONE");
    }
    return rc;
}
