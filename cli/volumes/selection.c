/* See selection.h. */
#include "cli/volumes/selection.h"

#include <string.h>

#include "apps/compose/volumes.h"
#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/translate/stores.h"
#include "cli/volumes/backups.h"

static const json_t *volume_entries(const json_t *app)
{
    return json_object_get(json_object_get(app, "container"), "volumes");
}

const char *cli_selection_name_in_file(const struct cli_selection *selection,
                                       const char *owner,
                                       const char *volume)
{
    size_t i;
    const json_t *row;
    json_array_foreach (selection->rows, i, row) {
        if (cli_is(row, "app", owner) && cli_is(row, "path", volume) &&
            json_object_get(row, "name") != NULL && cli_text(row, "name")[0] != '/') {
            return cli_text(row, "name");
        }
    }
    /* An app that has never run has no rows. */
    const json_t *app = cli_find(selection->apps, "id", owner);
    const json_t *mount =
        cli_find(json_object_get(cli_description(app), "mounts"), "volume", volume);
    const char *source = cli_text(mount, "source");
    return source[0] != '\0' && cli_mount_kind(mount) != MU_COMPOSE_PIN ? source : volume;
}

char *cli_selection_title(const struct cli_selection *selection, const char *owner)
{
    size_t i;
    const json_t *entry, *app = cli_find(selection->apps, "id", owner);
    json_auto_t *titles = json_array();
    json_array_foreach (volume_entries(app), i, entry) {
        const char *volume = cli_text(entry, "containerPath");
        if (cli_is_volume_owner(app) && strrchr(owner, '/') > owner &&
            cli_volume_kind(app, volume) != MU_COMPOSE_PIN) {
            (void)json_array_append_new(
                titles,
                json_sprintf("%.*s:%s", (int)(strrchr(owner, '/') - owner - 1), owner + 1,
                             cli_selection_name_in_file(selection, owner, volume)));
        }
    }
    return json_array_size(titles) > 0 ? cli_joined(titles) : mu_xstrdup(owner);
}

/* ".." does not contain "../..". */
static bool lies_in_name(const char *path, const char *name)
{
    if (!cli_is_below(path, name)) {
        return false;
    }
    mu_auto_free char *rest = mu_xasprintf("%s/", path + strlen(name));
    return strstr(rest, "/../") == NULL;
}

char *cli_path_in_volume(const char *volume, const char *name, const char *path)
{
    if (!lies_in_name(path, name)) {
        return NULL;
    }
    /* A file that is mounted by itself lies in its volume under its own name. */
    const char *slash = strrchr(name, '/');
    bool is_file = slash != NULL && cli_volume_has_one_file(volume);
    return mu_xasprintf("%s%s", volume,
                        path + (is_file ? (size_t)(slash - name) : strlen(name)));
}

static bool has_selected_name(const struct cli_selection *selection,
                              const char *owner,
                              const char *volume)
{
    return selection->name == NULL ||
           strcmp(selection->name,
                  cli_selection_name_in_file(selection, owner, volume)) == 0;
}

static void
select_volume(struct cli_selection *selection, const char *owner, const char *volume)
{
    if (json_object_get(selection->owners, owner) == NULL) {
        (void)json_object_set_new(selection->owners, owner, json_object());
    }
    (void)json_object_set_new(json_object_get(selection->owners, owner), volume,
                              json_true());
}

static void select_volumes_of(struct cli_selection *selection, const json_t *app)
{
    size_t i;
    const json_t *entry;
    if (cli_is(app, "id", selection->id) && cli_is_service(app)) {
        selection->is_service = true;
        json_array_foreach (json_object_get(app, "borrows"), i, entry) {
            select_volume(selection, cli_text(entry, "app"), cli_text(entry, "volume"));
        }
    }
    json_array_foreach (volume_entries(app), i, entry) {
        if (json_object_get(entry, "persistent") != NULL) {
            select_volume(selection, cli_text(app, "id"),
                          cli_text(entry, "containerPath"));
        }
    }
}

/* No description names a dropped volume, but its generated name tells whether the
 * selection's path, or a directory around it, has created it. */
static void resolve_dropped(struct cli_selection *selection, const char *volume)
{
    mu_auto_free char *start = mu_xstrdup(selection->path);
    while (!plug_volume_is_named_after(volume, start) && strchr(start, '/') != NULL) {
        *strrchr(start, '/') = '\0';
    }
    if (plug_volume_is_named_after(volume, start)) {
        mu_auto_free char *before = selection->path;
        selection->path = mu_xasprintf("%s%s", volume, before + strlen(start));
    }
}

/* Let the volume compete for the selection's path. The innermost volume wins. */
static void
offer_volume(struct cli_selection *selection, const char *owner, const char *volume)
{
    const char *name = cli_selection_name_in_file(selection, owner, volume);
    /* A generated name works too. A former key does not, because it may mean another
     * volume now. */
    if (cmp_is_derived_name(volume) && cli_is_below(selection->path, volume)) {
        const char *rest = selection->path + strlen(volume);
        mu_auto_free char *before = selection->path;
        selection->path =
            mu_xasprintf("%s%s", name, cli_volume_has_one_file(volume) ? "" : rest);
    }
    if (lies_in_name(selection->path, name) &&
        (selection->name == NULL || strlen(name) > strlen(selection->name))) {
        free(selection->name);
        selection->name = mu_xstrdup(name);
    }
}

/* Many services have an anonymous volume at /data, so such a name needs its service. */
static void resolve_target(struct cli_selection *selection)
{
    size_t i;
    const json_t *row, *best = NULL;
    json_array_foreach (selection->rows, i, row) {
        const char *name = cli_text(row, "name");
        if (name[0] == '/' && cli_is(row, "app", selection->id) &&
            cli_is_below(selection->path, name) &&
            strlen(name) > strlen(cli_text(best, "name"))) {
            best = row;
        }
    }
    if (best != NULL) {
        mu_auto_free char *before = selection->path;
        selection->path = mu_xasprintf("%s%s", cli_text(best, "path"),
                                       before + strlen(cli_text(best, "name")));
    }
}

static void narrow_selection(struct cli_selection *selection, const char *path)
{
    size_t i, len = strlen(path);
    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    selection->path = mu_xstrndup(path, len);
    resolve_target(selection);
    const char *owner, *volume;
    json_t *volumes, *value;
    json_auto_t *all = selection->owners;
    json_object_foreach (all, owner, volumes) {
        json_object_foreach (volumes, volume, value) {
            offer_volume(selection, owner, volume);
        }
    }
    /* A dropped or kept volume must not hide a directory of a mounted one. */
    const json_t *others = selection->name == NULL ? selection->rows : NULL;
    json_array_foreach (others, i, value) {
        if (cli_is_below(cli_text(value, "app"), selection->id)) {
            if (cli_is(value, "state", "dropped") && selection->name == NULL) {
                resolve_dropped(selection, cli_text(value, "path"));
            }
            offer_volume(selection, cli_text(value, "app"), cli_text(value, "path"));
        }
    }
    if (selection->name == NULL) {
        selection->name = mu_xstrdup(selection->path);
    }
    selection->owners = json_object();
    json_object_foreach (all, owner, volumes) {
        json_object_foreach (volumes, volume, value) {
            if (has_selected_name(selection, owner, volume)) {
                select_volume(selection, owner, volume);
            }
        }
    }
}

int cli_selection_read(struct cli_session *s,
                       const char *word,
                       const json_t *rows,
                       struct cli_selection *out)
{
    size_t i, len = strcspn(word, ":");
    mu_auto_free char *scope = mu_xstrndup(word, len);
    *out = (struct cli_selection){
        .id = cli_app_id(scope), .rows = rows, .owners = json_object()};
    json_auto_t *list = NULL;
    int status = cli_get(s, "/v2/apps?embed=apps.muster", &list);
    out->apps = json_incref(json_object_get(list, "apps"));
    const json_t *app;
    json_array_foreach (out->apps, i, app) {
        /* An empty variable in a script must not select the whole cluster. */
        if (strlen(out->id) > 1 && cli_is_below(cli_text(app, "id"), out->id)) {
            select_volumes_of(out, app);
        }
    }
    if (word[len] == ':') {
        narrow_selection(out, word + len + 1);
    }
    return status;
}

void cli_selection_release(struct cli_selection *selection)
{
    free(selection->id);
    free(selection->name);
    free(selection->path);
    json_decref(selection->apps);
    json_decref(selection->owners);
}

int cli_selection_check_whole(struct cli_session *s,
                              const struct cli_selection *selection)
{
    if (selection->name == NULL || strcmp(selection->name, selection->path) == 0) {
        return CLI_DONE;
    }
    cli_error(s,
              "'%s' is a part of the volume '%s', and a restore replaces a whole volume.",
              selection->path, selection->name);
    cli_hint(
        s, "To get only these files: muster volume copy --backup=latest %s:%s DIRECTORY",
        selection->id + 1, selection->path);
    return CLI_USAGE;
}

bool cli_selection_has_row(const struct cli_selection *selection, const json_t *row)
{
    const char *owner = cli_text(row, "app"), *volume = cli_text(row, "path");
    return json_object_get(json_object_get(selection->owners, owner), volume) != NULL ||
           (owner[0] != '\0' && cli_is_below(owner, selection->id) &&
            has_selected_name(selection, owner, volume));
}

bool cli_selection_is_guest_of(const struct cli_selection *selection, const char *owner)
{
    return selection->name == NULL && !cli_is_below(owner, selection->id) &&
           !cli_is_volume_owner(cli_find(selection->apps, "id", owner));
}

const char *cli_selection_other_volume(const struct cli_selection *selection,
                                       const char *owner)
{
    size_t i;
    const json_t *entry, *app = cli_find(selection->apps, "id", owner);
    json_array_foreach (volume_entries(app), i, entry) {
        const char *volume = cli_text(entry, "containerPath");
        if (json_object_get(entry, "persistent") != NULL &&
            cli_volume_kind(app, volume) != MU_COMPOSE_PIN &&
            json_object_get(json_object_get(selection->owners, owner), volume) == NULL) {
            return cli_selection_name_in_file(selection, owner, volume);
        }
    }
    return NULL;
}

void cli_collect_tied(const json_t *apps, const char *id, json_t *tied)
{
    (void)json_object_set_new(tied, id, json_true());
    for (size_t before = 0; before < json_object_size(tied);) {
        before = json_object_size(tied);
        size_t i, k;
        const json_t *app, *loan;
        json_array_foreach (apps, i, app) {
            json_array_foreach (json_object_get(app, "borrows"), k, loan) {
                const char *borrower = cli_text(app, "id"),
                           *lender = cli_text(loan, "app");
                if (json_object_get(tied, borrower) != NULL ||
                    json_object_get(tied, lender) != NULL) {
                    (void)json_object_set_new(tied, borrower, json_true());
                    (void)json_object_set_new(tied, lender, json_true());
                }
            }
        }
    }
}

bool cli_volume_is_of_instance(const json_t *row)
{
    return cli_text(row, "instance")[0] != '\0' && !cli_volume_is_given_up(row) &&
           !cli_is(row, "state", "unknown") && !cli_is(row, "state", "other") &&
           !cli_is(row, "state", "dropped");
}
