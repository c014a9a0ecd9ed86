/* See sources.h. */
#include "cli/volumes/sources.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/session.h"

/* Times have one format, so they compare as text. */
static const char *latest_time(const json_t *row)
{
    return cli_text(json_array_get(json_object_get(row, "backups"), 0), "time");
}

/* The leader restores an app's newest backup, whichever target has it. */
static void drop_older_rows(json_t *saved)
{
    json_auto_t *seen = json_object();
    for (size_t i = json_array_size(saved); i-- > 0;) {
        const char *app = cli_text(json_array_get(saved, i), "app");
        if (json_object_get(seen, app) != NULL) {
            (void)json_array_remove(saved, i);
        } else {
            (void)json_object_set_new(seen, app, json_true());
        }
    }
}

/* One row for each app of the project that has backups, oldest first. */
static json_t *list_saved(const json_t *backups, const char *project)
{
    static const char *const lists[] = {"instances", "former"};
    json_t *saved = json_array(), *row;
    for (size_t k = 0, i; k < MU_COUNT_OF(lists); k++) {
        json_array_foreach (json_object_get(backups, lists[k]), i, row) {
            const char *app = cli_text(row, "app");
            if (latest_time(row)[0] == '\0' || !cli_is_below(app, project) ||
                strrchr(app, '/') != app + strlen(project)) {
                continue;
            }
            size_t at = json_array_size(saved);
            while (at > 0 && strcmp(latest_time(json_array_get(saved, at - 1)),
                                    latest_time(row)) > 0) {
                at--;
            }
            (void)json_array_insert(saved, at, row);
        }
    }
    drop_older_rows(saved);
    return saved;
}

/* The app with the newest backup of the volume, or NULL. */
static const char *find_source(const json_t *saved, const char *volume)
{
    size_t i, k;
    const json_t *row, *name;
    const char *source = NULL;
    json_array_foreach (saved, i, row) {
        json_array_foreach (json_object_get(row, "volumes"), k, name) {
            if (json_is_string(name) && strcmp(json_string_value(name), volume) == 0) {
                source = cli_text(row, "app");
            }
        }
    }
    return source;
}

/* Returns whether one of the apps that it adds to `chosen` is not the namesake. */
static bool choose_sources(const struct cli_sources *sources,
                           const json_t *saved,
                           const json_t *app,
                           const char *namesake,
                           json_t *chosen)
{
    bool has_other = false;
    const char *volume, *owner = cli_text(app, "id");
    const json_t *unused;
    json_object_foreach (json_object_get(sources->selection->owners, owner), volume,
                         unused) {
        const char *source = find_source(saved, volume);
        if (source == NULL || cli_volume_kind(app, volume) == MU_COMPOSE_PIN) {
            continue;
        }
        (void)json_object_set_new(chosen, source, json_true());
        if (strcmp(source, namesake) != 0) {
            has_other = true;
            cli_hint(sources->s, "The newest backup of the volume '%s' is that of %s.",
                     cli_selection_name_in_file(sources->selection, owner, volume),
                     source);
        }
    }
    return has_other;
}

bool cli_sources_is_dumped(const json_t *app)
{
    return cli_is(json_object_get(app, "backup"), "method", "command");
}

bool cli_sources_split(const struct cli_sources *sources, json_t *order, json_t *out)
{
    const char *owner = cli_text(order, "app"), *name = strrchr(owner, '/');
    const json_t *app = cli_find(sources->selection->apps, "id", owner);
    /* Other apps can have different volumes of one name. */
    if (!cli_has_private_form(app) && !cli_is_volume_owner(app)) {
        return false;
    }
    /* The restore of a dump must leave the database's own files as they are. */
    if (cli_sources_is_dumped(app)) {
        return false;
    }
    mu_auto_free char *project = sources->project != NULL
                                     ? mu_xstrdup(sources->project)
                                     : mu_xstrndup(owner, (size_t)(name - owner));
    mu_auto_free char *namesake = mu_xasprintf("%s%s", project, name);
    json_auto_t *saved = list_saved(sources->backups, project), *chosen = json_object();
    bool has_other = choose_sources(sources, saved, app, namesake, chosen);
    /* A backup from before 0.6.0 does not name its volumes. */
    const json_t *row = cli_find(saved, "app", namesake);
    if (has_other && row != NULL && json_object_get(row, "volumes") == NULL) {
        (void)json_object_set_new(chosen, namesake, json_true());
    }
    /* Where two backups have a volume, the newer one replaces the older. */
    size_t i, first = json_array_size(out);
    json_array_foreach (saved, i, row) {
        const char *source = cli_text(row, "app");
        if (json_object_get(chosen, source) == NULL) {
            continue;
        }
        json_t *part = json_copy(order);
        if (strcmp(source, owner) != 0) {
            (void)json_object_set_new(part, "of", json_string(source));
        }
        if (json_array_size(out) > first) {
            (void)json_object_del(part, "emptyRest"); /* the rest is restored by now */
        }
        (void)json_array_append_new(out, part);
    }
    return has_other;
}

bool cli_sources_can_place(const struct cli_sources *sources, const char *source)
{
    size_t i;
    const json_t *name;
    json_t *volumes;
    const char *owner;
    json_auto_t *saved = list_saved(sources->backups, sources->project),
                *present = json_object();
    json_object_foreach (sources->selection->owners, owner, volumes) {
        (void)json_object_update(present, volumes);
    }
    bool can = true;
    json_array_foreach (json_object_get(cli_find(saved, "app", source), "volumes"), i,
                        name) {
        can &= json_is_string(name) &&
               json_object_get(present, json_string_value(name)) != NULL;
    }
    return can;
}
