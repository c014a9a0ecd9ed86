/* See removal.h. */
#include "cli/compose/removal.h"

#include <string.h>

#include "apps/compose/conventions.h"
#include "base/alloc.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/projects/requests.h"
#include "cli/translate/names/renewals.h"
#include "cli/translate/stores.h"
#include "kit/texts.h"

/* ---- the selected volumes ---- */

/* The name that Docker Compose gives a row of the project's `volumes`, or NULL if none is
 * recorded (compose/names/volume_keys.h). */
static const char *recorded_name_of(const json_t *group, const json_t *volume)
{
    const json_t *owner =
        cli_find(json_object_get(group, "apps"), "id", cli_text(volume, "app"));
    mu_auto_free char *label =
        mu_xasprintf(PLUG_LABEL_VOLUME "%s", cli_text(volume, "path"));
    const char *blank = strchr(cli_text(json_object_get(owner, "labels"), label), ' ');
    return blank != NULL ? blank + 1 : NULL;
}

static const char *default_name_of(struct verb *v, const char *key)
{
    const char *project = cli_text(json_object_get(v->outline, "config"), "name");
    project = v->outline != NULL ? project : v->group;
    char *name =
        mu_arena_printf(&v->texts.arena, "%s_%s", project + (project[0] == '/'), key);
    for (char *slash = name; (slash = strchr(slash, '/')) != NULL;) {
        *slash = '_';
    }
    return name;
}

const char *verb_volume_name(struct verb *v, const json_t *group, const json_t *volume)
{
    const char *recorded = recorded_name_of(group, volume);
    return recorded != NULL ? recorded : default_name_of(v, cli_text(volume, "path"));
}

/* Compose deletes a volume by its `name`. An override for tests may give the same key
 * another name, and so means another volume. */
static int add_named_volume(struct verb *v,
                            const json_t *project,
                            const json_t *group,
                            const char *key,
                            struct mu_strings *out)
{
    size_t i;
    const json_t *row,
        *declared = json_object_get(
            json_object_get(json_object_get(v->outline, "config"), "volumes"), key);
    if (declared == NULL || json_is_true(json_object_get(declared, "external"))) {
        return CLI_DONE;
    }
    const char *usual = default_name_of(v, key), *name = cli_text(declared, "name");
    name = name[0] != '\0' ? name : usual;
    json_array_foreach (json_object_get(project, "volumes"), i, row) {
        const char *recorded = recorded_name_of(group, row),
                   *path = cli_text(row, "path");
        bool has_key =
            recorded == NULL && strcmp(path, cmp_volume_name(&v->texts, key)) == 0;
        if (has_key && strcmp(name, usual) != 0 &&
            !cli_skips_guard(&v->s->args, GUARD_VOLUME_NAMES)) {
            cli_error(v->s,
                      "Nothing is changed, because the deployed volume '%s' is not known "
                      "to have the name '%s', and may be another file's. To delete it, "
                      "add --rename-volumes.",
                      key, name);
            return CLI_CONFLICT;
        }
        if (has_key || strcmp(name, verb_volume_name(v, group, row)) == 0) {
            mu_strings_add(out, path);
        }
    }
    return CLI_DONE;
}

/* Anonymous volumes may come from the image, so only the stored definition has them all.
 * Without files, it also tells the named ones. */
static void add_mounted_volumes(struct verb *v,
                                const json_t *project,
                                const json_t *app,
                                struct mu_strings *out)
{
    size_t i, k;
    const json_t *mount, *row;
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        mount) {
        const char *source = cli_text(mount, "hostPath");
        mu_auto_free char *name = mu_xstrndup(source, strcspn(source, "/"));
        const char *anonymous =
            cmp_anonymous_volume_name(&v->texts, strrchr(cli_text(app, "id"), '/') + 1,
                                      cli_text(mount, "containerPath"));
        if (v->outline == NULL || plug_volume_number(name, anonymous) > 0) {
            mu_strings_add(out, name);
        }
        /* The next `up` would return to a volume that `up -V` has replaced. */
        json_array_foreach (json_object_get(project, "volumes"), k, row) {
            if (plug_volume_number(name, anonymous) > 0 && !cli_is(row, "path", name) &&
                plug_volume_number(cli_text(row, "path"), anonymous) > 0) {
                mu_strings_add(out, cli_text(row, "path"));
            }
        }
    }
}

static int find_selected_volumes(struct verb *v,
                                 const json_t *project,
                                 const struct verb_selection *selection,
                                 struct mu_strings *out)
{
    size_t i;
    const json_t *row;
    if (v->outline == NULL && selection->is_whole) {
        json_array_foreach (json_object_get(project, "volumes"), i, row) {
            mu_strings_add(out, cli_text(row, "path"));
        }
        return CLI_DONE;
    }
    json_auto_t *group = NULL, *services = verb_chosen_services(v, false);
    int status = json_array_size(json_object_get(project, "apps")) > 0
                     ? verb_read_definitions(v, &group)
                     : CLI_DONE;
    const char *name;
    json_object_foreach (services, name, row) {
        const json_t *entry;
        json_array_foreach (json_object_get(row, "volumes"), i, entry) {
            if (status == CLI_DONE && cli_is(entry, "type", "volume")) {
                status =
                    add_named_volume(v, project, group, cli_text(entry, "source"), out);
            }
        }
    }
    json_array_foreach (json_object_get(group, "apps"), i, row) {
        const char *id = cli_text(row, "id");
        /* As under Compose, an orphan's volumes stay. */
        if (plug_is_listed(&selection->paths, id) &&
            (v->outline == NULL ||
             json_object_get(services, verb_service_name(v, id)) != NULL)) {
            add_mounted_volumes(v, project, row, out);
        }
    }
    return status;
}

/* ---- the request ---- */

static json_t *encode_names(const struct mu_strings *names)
{
    json_t *list = json_array();
    for (size_t i = 0; i < names->count; i++) {
        (void)json_array_append_new(list, json_string(names->v[i]));
    }
    return list;
}

int verb_remove(struct verb *v,
                const json_t *project,
                const struct verb_selection *selection)
{
    struct mu_strings volumes = {0};
    int status = find_selected_volumes(v, project, selection, &volumes);
    json_auto_t *order =
        json_pack("{s:s, s:o}", "action", "remove", "volumes", encode_names(&volumes));
    if (v->outline != NULL || !selection->is_whole) {
        (void)json_object_set_new(order, "services", encode_names(&selection->paths));
    }
    if (status == CLI_DONE) {
        status = cli_project_order(v->s, v->group, order);
    }
    mu_strings_release(&volumes);
    return status;
}
