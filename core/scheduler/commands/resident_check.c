/* See resident_check.h. The resources of an instance are reserved for as long as its data
 * exists. So an update can change neither the volumes nor the resources. The error
 * messages about such updates are Marathon's. */
#include "scheduler/commands/resident_check.h"

#include <string.h>

#include "domain/app/app.h"
#include "scheduler/homes/resources.h"

#define FIXED(what)                                                                      \
    "Services with persistent volumes configured may not change " what                   \
    ". If you need to make this change, please create a new service."

/* A path becomes the name of a directory in the sandbox, and a part of the volume's id.
 */
static int
check_paths(const struct mu_app *app, const char **out_path, struct mu_error *err)
{
    *out_path = "/container/volumes";
    for (size_t i = 0; i < app->disk_count; i++) {
        const char *path = app->disks[i].container_path;
        if (path[0] == '\0' || strchr(path, '/') != NULL || strcmp(path, ".") == 0 ||
            strcmp(path, "..") == 0 || strlen(path) > HOME_PATH_MAX) {
            return mu_fail(
                err, MU_E_INVALID,
                "the containerPath '%.100s' of a persistent volume must be the "
                "name of a directory, without '/' and with at most %u bytes",
                path, HOME_PATH_MAX);
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(app->disks[k].container_path, path) == 0) {
                return mu_fail(err, MU_E_INVALID,
                               "two persistent volumes have the containerPath '%s'",
                               path);
            }
        }
        if (app->disks[i].size_milli <= 0) {
            return mu_fail(err, MU_E_INVALID, "the persistent volume '%s' needs a size",
                           path);
        }
    }
    return 0;
}

/* Fixed host ports are part of the reserved resources, so they must not change either. */
static bool same_host_ports(const struct mu_app *a, const struct mu_app *b)
{
    if (a->network_mode != b->network_mode || a->port_count != b->port_count ||
        a->mapping_count != b->mapping_count || a->require_ports != b->require_ports) {
        return false;
    }
    bool same = true;
    for (size_t i = 0; a->require_ports && i < a->port_count; i++) {
        same = same && a->ports[i].port == b->ports[i].port;
    }
    for (size_t i = 0; i < a->mapping_count; i++) {
        same = same && a->mappings[i].has_host_port == b->mappings[i].has_host_port &&
               a->mappings[i].host_port == b->mappings[i].host_port;
    }
    return same;
}

int resident_check(const struct mu_app *old,
                   const struct mu_app *app,
                   const char **out_path,
                   struct mu_error *err)
{
    int rc = check_paths(app, out_path, err);
    if (rc == 0 && old != NULL && !app_same_disks(old, app)) {
        rc = mu_fail(err, MU_E_INVALID, "Persistent volumes can not be changed!");
    }
    if (rc != 0) {
        return rc;
    }
    *out_path = NULL;
    if (old == NULL || app->disk_count == 0) {
        return 0;
    }
    const struct {
        const char *path;
        bool is_same;
    } fixed[] = {
        {"/cpus", old->cpus_milli == app->cpus_milli},
        {"/mem", old->mem_milli == app->mem_milli},
        {"/disk", old->disk_milli == app->disk_milli},
        {"/gpus", old->gpus == app->gpus},
    };
    for (size_t i = 0; i < sizeof(fixed) / sizeof(fixed[0]); i++) {
        if (!fixed[i].is_same) {
            *out_path = fixed[i].path;
            return mu_fail(err, MU_E_INVALID, FIXED("resource requirements"));
        }
    }
    if (!same_host_ports(old, app)) {
        *out_path = "/ports";
        return mu_fail(err, MU_E_INVALID, FIXED("host ports"));
    }
    return 0;
}
