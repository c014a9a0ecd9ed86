#include "needs.h"

#include <muster/network.h>

#include "kit/alloc.h"
#include "kit/texts.h"
#include "params.h"
#include "text.h"

/* The engine's socket and its data exist only on a host with an engine. */
static bool is_path_of_engine(const char *path)
{
    static const char data[] = "/var/lib/docker";
    if (path == NULL || path[0] != '/') {
        return false;
    }
    return dkr_equal(strrchr(path, '/'), "/docker.sock") || dkr_equal(path, data) ||
           (dkr_starts_with(path, data) && path[strlen(data)] == '/');
}

static const char *find_path_of_engine(const struct mu_container_info *container,
                                       const struct mu_container_description *d)
{
    for (size_t i = 0; i < container->volumes.count; i++) {
        if (is_path_of_engine(container->volumes.v[i].host_path)) {
            return container->volumes.v[i].host_path;
        }
    }
    for (size_t i = 0; i < d->mount_count; i++) {
        if (is_path_of_engine(d->mounts[i].source)) {
            return d->mounts[i].source;
        }
    }
    return NULL;
}

static const char *find_network_of_engine(const struct mu_container_info *container)
{
    const char *name = container->network_name;
    /* A parameter replaces this network, and is judged like every other parameter. */
    bool is_of_engine = container->network == MU_NETWORK_USER && name != NULL &&
                        !dkr_equal(name, MU_PRIVATE_NETWORK) &&
                        dkr_params_network(&container->parameters) == NULL;
    return is_of_engine ? name : NULL;
}

/* The author of a Compose file has never seen these parameters. */
static const char *find_compose_key(const char *parameter)
{
    static const struct {
        const char *parameter, *key;
    } keys[] = {
        {"hook=post-start", "post_start"},
        {"hook=pre-stop", "pre_stop"},
        {"join-network", "network_mode"},
        {"share-network", "another service's network_mode"},
        {"join-pid", "pid"},
        {"share-pid", "another service's pid"},
        {"join-ipc", "ipc"},
        {"share-ipc", "another service's ipc"},
        {"log-driver", "logging.driver"},
        {"log-opt", "logging.options"},
        {"mount", "the volume's external, driver or driver_opts, or deploy.mode: global"},
        {"cpuset-cpus", "cpuset"},
        {"cgroupns", "cgroup"},
        {"blkio-weight", "blkio_config"},
        {"blkio-weight-device", "blkio_config"},
        {"device-read-bps", "blkio_config"},
        {"device-write-bps", "blkio_config"},
        {"device-read-iops", "blkio_config"},
        {"device-write-iops", "blkio_config"},
    };
    if (parameter == NULL) {
        return NULL;
    }
    mu_auto_free char *name =
        plug_format("%.*s", (int)strcspn(parameter, "="), parameter);
    for (size_t i = 0; i < PLUG_COUNT_OF(keys); i++) {
        if (dkr_equal(keys[i].parameter, parameter) ||
            dkr_equal(keys[i].parameter, name)) {
            return keys[i].key;
        }
    }
    return NULL;
}

static bool has_tmpfs(const struct mu_container_description *d)
{
    bool has = d->is_read_only.is_on || d->shm_bytes.is_given;
    for (size_t i = 0; i < d->mount_count; i++) {
        has = has || d->mounts[i].kind == MU_MOUNT_TMPFS;
    }
    return has;
}

static bool has_privileges(const struct mu_container_description *d)
{
    return d->is_privileged.is_on || plug_same_text(d->pid_mode, "host") ||
           plug_same_text(d->ipc_mode, "host") || plug_same_text(d->uts_mode, "host") ||
           d->added_capabilities.count > 0 || d->dropped_capabilities.count > 0 ||
           d->added_groups.count > 0 || d->security_options.count > 0 ||
           d->device_count > 0 || d->sysctls.count > 0;
}

static bool has_limits(const struct mu_container_description *d)
{
    const struct mu_container_limits *l = &d->limits;
    return l->nano_cpus.is_given || l->pids.is_given || l->swappiness.is_given ||
           l->memory_and_swap_bytes.is_given || d->oom_score.is_given ||
           d->ulimit_count > 0;
}

static bool has_bridge(const struct mu_container_info *container)
{
    const char *asked = dkr_params_network(&container->parameters);
    if (asked != NULL && (dkr_equal(asked, "bridge") || dkr_equal(asked, "default"))) {
        return true;
    }
    return container->ports.count > 0 ||
           (asked == NULL && container->network == MU_NETWORK_BRIDGE);
}

/* `d` has only the container's parameters. */
static uint32_t needs_of_settings(const struct mu_container_info *container,
                                  const struct mu_container_description *d)
{
    const struct {
        bool holds;
        uint32_t ability;
    } rows[] = {
        {has_tmpfs(d), MU_CONTAINERIZER_TMPFS},
        {container->privileged || has_privileges(d), MU_CONTAINERIZER_PRIVILEGES},
        {has_limits(d), MU_CONTAINERIZER_LIMITS},
        {d->has_init.is_on, MU_CONTAINERIZER_INIT},
        {d->has_tty.is_on || d->has_open_stdin.is_on, MU_CONTAINERIZER_TTY},
        {has_bridge(container), MU_CONTAINERIZER_BRIDGE},
    };
    uint32_t needs = d->needs;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        needs |= rows[i].holds ? rows[i].ability : 0u;
    }
    return needs;
}

uint32_t plug_container_needs(const struct mu_container_info *container,
                              struct mu_buf *out_setting)
{
    struct mu_container_description d = {0};
    const char *network = dkr_params_network(&container->parameters);
    if (network == NULL) {
        network = container->network_name != NULL ? container->network_name : "";
    }
    struct dkr_params_target target = {.description = &d, .network = network};
    /* After an error, the description has the parameters before the invalid one. */
    (void)!dkr_params_apply(&container->parameters, &target, NULL);
    uint32_t needs = needs_of_settings(container, &d);
    const struct {
        const char *kind, *value;
        uint32_t ability;
    } findings[] = {
        {"the parameter", d.engine_setting, 0},
        {"the mount of", find_path_of_engine(container, &d), MU_CONTAINERIZER_ENGINE},
        {"the Docker network", find_network_of_engine(container),
         MU_CONTAINERIZER_ENGINE},
    };
    bool is_named = out_setting == NULL;
    for (size_t i = 0; i < PLUG_COUNT_OF(findings); i++) {
        if (findings[i].value == NULL) {
            continue;
        }
        needs |= findings[i].ability;
        if (!is_named) {
            (void)mu_buf_printf(out_setting, "%s '%s'", findings[i].kind,
                                findings[i].value);
            is_named = true;
        }
    }
    const char *key = find_compose_key(d.engine_setting);
    if (key != NULL && out_setting != NULL) {
        (void)mu_buf_printf(out_setting, " (in Compose: %s)", key);
    }
    dkr_description_release(&d);
    return needs;
}
