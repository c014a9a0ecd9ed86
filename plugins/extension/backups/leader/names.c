/* See names.h. */
#include "leader/names.h"

#include "apps/applying/owners.h"
#include "apps/compose/volumes.h"
#include "kit/alloc.h"

char *bk_name_of_volume(const struct bk_env *env, const char *app_id, const char *volume)
{
    struct mu_app *app = bk_app(env, app_id);
    char *name = plug_volume_name(app, volume);
    mu_app_unref(app);
    return name;
}

static void collect_names(const struct mu_app *app, json_t *names)
{
    for (size_t i = 0; i < app->disk_count; i++) {
        const char *volume = app->disks[i].container_path;
        if (!plug_volume_is_pin(app, volume)) {
            mu_auto_free char *name = plug_volume_name(app, volume);
            json_object_set_new(names, volume, bk_string(name));
        }
    }
}

void bk_names_add(const struct bk_env *env, json_t *row)
{
    struct mu_app *app = bk_app(env, plug_get_text(row, NAMED.app));
    if (app == NULL) {
        return;
    }
    json_auto_t *by_path = json_object();
    collect_names(app, by_path);
    const char *path;
    json_t *name, *names = json_array();
    json_object_foreach (by_path, path, name) {
        json_array_append(names, name);
    }
    plug_set(row, NAMED.names, names);
    plug_set(row, NAMED.onlyVolumes, plug_only_owns_volumes(app) ? json_true() : NULL);
    mu_app_unref(app);
}

struct project_names {
    const char *app_id;
    json_t *names;
};

static void collect_sibling(void *arg, const void *row)
{
    const struct project_names *p = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    size_t len = (size_t)(strrchr(p->app_id, '/') + 1 - p->app_id);
    if (strncmp(app->id, p->app_id, len) == 0 && strchr(app->id + len, '/') == NULL &&
        (plug_is_compose_service(app) || plug_only_owns_volumes(app))) {
        collect_names(app, p->names);
    }
}

json_t *bk_names_of_project(const struct bk_env *env, const char *app_id)
{
    struct project_names p = {app_id, json_object()};
    (void)env->core->query(env->core, MU_Q_APPS, NULL, collect_sibling, &p);
    return p.names;
}
