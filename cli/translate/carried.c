/* See carried.h. */
#include "cli/translate/carried.h"

#include <string.h>

#include "cli/described.h"
#include "cli/fields.h"
#include "cli/translate/stores.h"
#include "containers/compose_labels.h"

const json_t *cmp_stored(const struct cmp_apps *all, const struct cmp_app *a)
{
    return cli_find(a->is_job ? all->cluster->jobs : all->cluster->apps, "id", a->id);
}

const json_t *cmp_stored_task(const struct cmp_apps *all, const struct cmp_app *a)
{
    const json_t *stored = cmp_stored(all, a);
    return a->is_job ? json_object_get(stored, "run") : stored;
}

bool cmp_is_new(const struct cmp_apps *all, const struct cmp_app *a)
{
    const json_t *stored = cmp_stored(all, a);
    /* Of a retired owner, only one that `down --volumes` has left has a service's
     * settings. */
    return stored == NULL || (cli_is_volume_owner(stored) && !cli_is_service(stored));
}

bool cmp_has_exited(const json_t *app)
{
    return json_object_get(app, "mayFinish") != NULL &&
           cli_integer(app, "instances") > 0 &&
           json_array_size(json_object_get(app, "tasks")) == 0;
}

bool cmp_carries_parameter(const struct cmp_apps *all,
                           const struct cmp_app *a,
                           const char *key,
                           const char *value)
{
    size_t i;
    const json_t *container =
        json_object_get(cmp_stored(all, a), a->is_job ? "run" : "container");
    const json_t *parameter, *docker = json_object_get(container, "docker");
    json_array_foreach (json_object_get(docker, "parameters"), i, parameter) {
        if (cli_is(parameter, "key", key) && cli_is(parameter, "value", value)) {
            return true;
        }
    }
    return false;
}

bool cmp_carries_container_name(const struct cmp_apps *all,
                                const struct cmp_app *a,
                                const char *name)
{
    return cli_is(json_object_get(cmp_stored(all, a), "labels"),
                  PLUG_LABEL_CONTAINER_NAME, name);
}

const json_t *cmp_carried_networks(const struct cmp_apps *all, const struct cmp_app *a)
{
    return json_object_get(cmp_stored_task(all, a), "sharedNetworks");
}

const json_t *cmp_carried_image(const struct cmp_apps *all,
                                const struct cmp_app *a,
                                const json_t *facts)
{
    return facts == NULL ? cmp_stored(all, a) : NULL;
}

const json_t *cmp_carried_ports(const struct cmp_apps *all, const struct cmp_app *a)
{
    return json_object_get(json_object_get(cmp_stored(all, a), "container"),
                           "portMappings");
}

bool cmp_was_guessed(const struct cmp_apps *all, const struct cmp_app *a, unsigned port)
{
    size_t i;
    const json_t *declared, *description = cli_description(cmp_stored(all, a));
    json_array_foreach (json_object_get(description, "ports"), i, declared) {
        if (cli_integer(declared, "port") == port &&
            !json_is_true(json_object_get(declared, "udp"))) {
            return false;
        }
    }
    return description != NULL;
}

const json_t *cmp_carried_files(const struct cmp_apps *all, const struct cmp_app *a)
{
    return json_object_get(cmp_stored_task(all, a), "files");
}

const json_t *
cmp_carried_file(const struct cmp_apps *all, const struct cmp_app *a, const char *target)
{
    return cli_find(cmp_carried_files(all, a), "path", cmp_absolute(all->r, target));
}

bool cmp_carries_files_below(const struct cmp_apps *all,
                             const struct cmp_app *a,
                             const char *target)
{
    size_t i;
    const json_t *file, *files = cmp_carried_files(all, a);
    target = cmp_absolute(all->r, target);
    json_array_foreach (files, i, file) {
        const char *path = cli_text(file, "path");
        if (json_object_get(file, "folder") == NULL && cmp_lies_in(path, target) &&
            strcmp(path, target) != 0) {
            return true;
        }
    }
    return false;
}
