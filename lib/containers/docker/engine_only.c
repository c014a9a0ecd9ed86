#include "engine_only.h"

#include <muster/network.h>

#include "kit/alloc.h"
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
                                       const struct dkr_description *d)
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

bool plug_needs_engine(const struct mu_container_info *container,
                       struct mu_buf *out_setting)
{
    struct dkr_description d = {0};
    const char *network = dkr_params_network(&container->parameters);
    if (network == NULL) {
        network = container->network_name != NULL ? container->network_name : "";
    }
    struct dkr_params_target target = {.description = &d, .network = network};
    /* After an error, the description has the parameters before the invalid one. */
    (void)!dkr_params_apply(&container->parameters, &target, NULL);
    const struct {
        const char *kind, *value;
    } findings[] = {
        {"the parameter", d.engine_parameter},
        {"the mount of", find_path_of_engine(container, &d)},
        {"the Docker network", find_network_of_engine(container)},
    };
    bool needs = false;
    for (size_t i = 0; !needs && i < PLUG_COUNT_OF(findings); i++) {
        needs = findings[i].value != NULL;
        if (needs && out_setting != NULL) {
            (void)mu_buf_printf(out_setting, "%s '%s'", findings[i].kind,
                                findings[i].value);
        }
    }
    const char *key = find_compose_key(d.engine_parameter);
    if (key != NULL && out_setting != NULL) {
        (void)mu_buf_printf(out_setting, " (in Compose: %s)", key);
    }
    dkr_description_release(&d);
    return needs;
}
