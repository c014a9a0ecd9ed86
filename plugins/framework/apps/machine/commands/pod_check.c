/* See pod_check.h. */
#include "machine/commands/pod_check.h"

#include <string.h>

#include "base/check.h"
#include "launch/ports.h"
#include "machine/tasks/containers.h"

/* A container's name is the last part of its task id, and the task id is also used as a
 * directory name. The name must not contain '.', because the last '.' of the task id
 * separates the instance id from the name. */
static int check_name(const char *name, struct mu_error *err)
{
    size_t len = name != NULL ? strlen(name) : 0;
    bool is_good = len > 0 && len <= CONTAINER_NAME_MAX;
    for (size_t i = 0; is_good && i < len; i++) {
        char c = name[i];
        is_good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                  (c >= '0' && c <= '9') || c == '-' || c == '_';
    }
    return is_good ? 0
                   : mu_fail(err, MU_E_INVALID,
                             "'%.80s' is not a valid name of a container: it must have 1 "
                             "to %u letters, digits, '-' or '_'",
                             name != NULL ? name : "", CONTAINER_NAME_MAX);
}

static bool has_volume(const struct mu_pod *p, const char *name)
{
    bool found = false;
    for (size_t i = 0; !found && i < p->volume_count; i++) {
        found = name != NULL && strcmp(p->volumes[i].name, name) == 0;
    }
    return found;
}

static int check_container(const struct mu_pod *p, size_t index, struct mu_error *err)
{
    const struct mu_pod_container *c = &p->containers[index];
    int rc = check_name(c->name, err);
    bool has_needs = c->cpus_milli > 0 || c->mem_milli > 0 || c->disk_milli > 0 ||
                     c->gpus > 0 || c->endpoint_count > 0;
    /* The master refuses a task that uses no resources, so no instance would ever run. */
    if (rc == 0 && !has_needs) {
        rc = mu_fail(err, MU_E_INVALID,
                     "container '%s' needs resources, such as 0.1 cpus and 32 MB of "
                     "memory",
                     c->name);
    }
    for (size_t i = 0; rc == 0 && i < index; i++) {
        if (strcmp(p->containers[i].name, c->name) == 0) {
            rc = mu_fail(err, MU_E_INVALID, "two containers have the name '%s'", c->name);
        }
    }
    for (size_t i = 0; rc == 0 && i < c->mount_count; i++) {
        if (!has_volume(p, c->mounts[i].volume)) {
            rc = mu_fail(err, MU_E_INVALID,
                         "container '%s' mounts the volume '%.80s', which the pod does "
                         "not have",
                         c->name, c->mounts[i].volume != NULL ? c->mounts[i].volume : "");
        }
    }
    return rc;
}

/* The name of a volume is the name of a directory, which the containers share. */
static int check_volumes(const struct mu_pod *p, struct mu_error *err)
{
    for (size_t i = 0; i < p->volume_count; i++) {
        const char *name = p->volumes[i].name;
        if (name == NULL || name[0] == '\0' || name[0] == '.' ||
            strchr(name, '/') != NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "'%.80s' is not a valid name of a volume: it must not be "
                           "empty, begin with '.' or contain '/'",
                           name != NULL ? name : "");
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(p->volumes[k].name, name) == 0) {
                return mu_fail(err, MU_E_INVALID, "two volumes have the name '%.80s'",
                               name);
            }
        }
    }
    return 0;
}

/* The master refuses an executor with fewer resources than these, so every instance would
 * fail. */
static int check_executor(const struct mu_pod *p, struct mu_error *err)
{
    return p->executor_cpus_milli >= 10 && p->executor_mem_milli >= 32000 &&
                   p->executor_disk_milli > 0
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "the executor needs at least 0.01 cpus, 32 MB of memory and "
                         "some disk");
}

static int check_containers(const struct mu_app *app, struct mu_error *err)
{
    const struct mu_pod *p = app->pod;
    size_t endpoints = 0;
    if (p->container_count == 0) {
        return mu_fail(err, MU_E_INVALID, "a pod needs at least one container");
    }
    for (size_t i = 0; i < p->container_count; i++) {
        int rc = check_container(p, i, err);
        if (rc != 0) {
            return rc;
        }
        endpoints += p->containers[i].endpoint_count;
    }
    return endpoints == ports_defined(app)
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "the containers have %zu endpoints, but the pod has %zu",
                         endpoints, ports_defined(app));
}

/* Without exactly one network, the agent would refuse every instance. */
static int check_network(const struct mu_app *app, struct mu_error *err)
{
    return app->network_mode != MU_APP_NET_NONE && app->network_names.count <= 1
               ? 0
               : mu_fail(err, MU_E_INVALID, "a pod needs exactly one network");
}

int pod_check(const struct mu_app *app, const char **out_path, struct mu_error *err)
{
    if (app->pod == NULL) {
        return 0;
    }
    *out_path = "/volumes";
    int rc = check_volumes(app->pod, err);
    if (rc == 0) {
        *out_path = "/containers";
        rc = check_containers(app, err);
    }
    if (rc == 0) {
        *out_path = "/executorResources";
        rc = check_executor(app->pod, err);
    }
    if (rc == 0) {
        *out_path = "/networks";
        rc = check_network(app, err);
    }
    *out_path = rc == 0 ? NULL : *out_path;
    return rc;
}
