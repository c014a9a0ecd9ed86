/* See backups.h. */
#include "cli/translate/backups.h"

#include <string.h>

#include "apps/backups/pins.h"
#include "base/alloc.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/translate/holders.h"
#include "cli/translate/names/volume_keys.h"
#include "cli/translate/places.h"
#include "cli/translate/stores.h"

static json_t *persistent_of(const json_t *app, const char *name)
{
    return json_object_get(cmp_stored_volume(app, name), "persistent");
}

/* Turn a path in the container into one in the app's own volumes, or return NULL. If the
 * path is in a borrowed volume instead, set *out_shared to the target of that mount. */
static const char *path_in_volumes(struct cmp_run *r,
                                   const json_t *app,
                                   const char *path,
                                   const char **out_shared)
{
    size_t i, longest = 0;
    const json_t *mount;
    const char *found = "";
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        mount) {
        const char *target = cli_text(mount, "containerPath");
        target = target[0] == '/' ? cmp_absolute(r, target) : "";
        if (strlen(target) > longest && cmp_lies_in(path, target)) {
            const char *source = cli_text(mount, "hostPath");
            longest = strlen(target);
            found = source[0] == '/' || source[0] == '\0'
                        ? ""
                        : cmp_absolute(r, mu_arena_printf(&r->arena, "/%s%s", source,
                                                          path + longest)) +
                              1;
        }
    }
    const char *name = mu_arena_memdup(&r->arena, found, strcspn(found, "/"));
    if (cli_find(json_object_get(app, "borrows"), "containerPath", name) != NULL) {
        *out_shared = mu_arena_memdup(&r->arena, path, longest);
    }
    return persistent_of(app, name) != NULL ? found : NULL;
}

/* `volume` is NULL for the backup of a service. */
static void translate_dump_path(struct cmp_run *r,
                                const struct cmp_node *at,
                                const json_t *app,
                                const char *volume,
                                json_t *backup)
{
    const char *given = cli_text(backup, "path"), *path = given, *shared = NULL;
    if (given[0] == '\0') {
        return;
    }
    if (cli_is_volume_owner(app)) {
        cmp_error(r, at,
                  "This volume is shared, so no service runs the command of its backup. "
                  "Use the method 'freeze' or 'stop'.");
        return;
    }
    if (given[0] == '/') {
        path = path_in_volumes(r, app, cmp_absolute(r, given), &shared);
    } else if (volume != NULL) {
        given += cmp_begins(given, "./") ? 2 : strcmp(given, ".") == 0;
        path = mu_arena_printf(&r->arena, "%s%s%s", volume, given[0] != '\0' ? "/" : "",
                               given);
    }
    if (shared != NULL) {
        cmp_error(r, at,
                  "The 'path' %s is in a volume that is shared or has the project's "
                  "files, and a dump needs a volume of its own service. "
                  "Use a named volume, or a new directory with 'x-muster: {mounts: {%s: "
                  "data}}'.",
                  given, shared);
    } else if (path == NULL) {
        cmp_error(r, at,
                  "The 'path' %s is not in a volume of %s. Let the command write into a "
                  "named volume of that service.",
                  given, cli_text(app, "id"));
    } else {
        cmp_json_set(backup, "path", json_string(path));
    }
}

/* `app` gets a backup that is written in a volume or in another service. */
static void
note_backup_place(struct cmp_apps *all, const json_t *app, const struct cmp_node *backup)
{
    if (backup != NULL) {
        struct cmp_node *own = cmp_new(all->r, CLI_NODE_MAP, backup);
        cmp_put(own, "backup", cmp_copy(all->r, backup));
        cmp_places_note_merge(all, cli_text(app, "id"), app, own);
    }
}

/* The `x-muster` of the volume has become a part of its `persistent`. */
static void lift_backup(struct cmp_apps *all, const struct cmp_node *volume, json_t *apps)
{
    struct cmp_run *r = all->r;
    const struct cmp_node *at = cmp_get(volume, "x-muster.backup");
    const char *name = cmp_volume_store_name(all, volume);
    bool is_used = false;
    size_t i;
    json_t *app;
    json_array_foreach (apps, i, app) {
        json_t *backup = json_object_get(persistent_of(app, name), "backup"),
               *earlier = json_object_get(app, "backup");
        if (backup == NULL) {
            continue;
        }
        translate_dump_path(r, at, app, name, backup);
        if (earlier != NULL && !json_equal(earlier, backup)) {
            cmp_error(r, at,
                      "One backup covers all volumes of %s, which already has a "
                      "different 'backup' from its service or another volume. Write it "
                      "once, or the same each time.",
                      cli_text(app, "id"));
        }
        note_backup_place(all, app, at);
        cmp_json_set(app, "backup", json_incref(backup));
        (void)json_object_del(persistent_of(app, name), "backup");
        is_used = true;
    }
    if (at != NULL && !is_used) {
        cmp_warn(r, at,
                 "This 'backup' has no effect, because no active service has '%s' as a "
                 "persistent volume.",
                 volume->key);
    }
}

/* ---- the backup of a service ---- */

static bool has_data_of_its_own(const json_t *app)
{
    size_t i;
    const json_t *volume;
    bool has = false;
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        volume) {
        const json_t *persistent = json_object_get(volume, "persistent");
        bool is_pin =
            cli_volume_kind(app, cli_text(volume, "containerPath")) == MU_COMPOSE_PIN;
        has |= persistent != NULL && !is_pin;
    }
    return has;
}

/* Return the service's backup as a holder can have it. The dump and the check are about
 * the service's own volumes, if it has any. */
static json_t *backup_for_holder(const json_t *service)
{
    static const char *const of_dump[] = {"method", "cmd", "path", "maxPauseSeconds",
                                          "followsRole"};
    json_t *backup = json_deep_copy(json_object_get(service, "backup"));
    if (!has_data_of_its_own(service)) {
        return backup;
    }
    bool dumps = cli_is(backup, "method", "command");
    for (size_t i = 0; dumps && i < MU_COUNT_OF(of_dump); i++) {
        (void)json_object_del(backup, of_dump[i]);
    }
    (void)json_object_del(json_object_get(backup, "verify"), "cmd");
    return backup;
}

/* Give the service's backup to the holder of a volume that it borrows. Return true if the
 * volume is saved. */
static bool cover_loan(struct cmp_apps *all,
                       const struct cmp_app *a,
                       const struct cmp_store *store,
                       json_t *apps)
{
    const struct cmp_node *at = cmp_get(a->service, "x-muster.backup");
    json_t *owner = cli_find(apps, "id", store->owner);
    json_auto_t *wanted = backup_for_holder(a->json);
    bool is_holder = cli_is_volume_owner(owner);
    if (is_holder && json_object_get(owner, "backup") == NULL) {
        note_backup_place(all, owner, at);
        cmp_json_set(owner, "backup", json_incref(wanted));
        if (json_object_get(cli_find(all->cluster->apps, "id", store->owner), "backup") ==
            NULL) {
            cmp_note(all,
                     json_sprintf("The backup of '%s' also covers '%s' and the volumes "
                                  "that are shared with it, and %s all services that use "
                                  "them.",
                                  a->service->key, store->shown,
                                  cli_is(wanted, "method", "stop") ? "stops"
                                                                   : "briefly freezes"));
        }
    }
    const json_t *backup = json_object_get(owner, "backup");
    if (!json_is_object(backup) || cli_is(backup, "method", "command")) {
        cmp_warn(all->r, at,
                 "This backup lacks the shared volume '%s'. It belongs to %s, so give "
                 "that service a 'backup' with the method 'freeze' or 'stop'.",
                 store->shown, store->owner);
        return false;
    }
    if (!json_equal(backup, wanted)) {
        cmp_warn(all->r, at,
                 "These settings do not apply to '%s', which is saved with the different "
                 "'backup' of %s.",
                 store->shown, store->owner);
    }
    return true;
}

/* Can the service write data to this entry that lies in no persistent volume? The service
 * has no volume of its own. */
static bool is_outside(const struct cmp_node *entry)
{
    const char *source = cmp_text(entry, "source", "");
    if (cmp_get(entry, "store") != NULL || cmp_is(entry, "read_only", "true")) {
        return false;
    }
    return cmp_is(entry, "type", "bind")
               ? source[0] == '/' && plug_may_hold_data(source)
               : cmp_is(entry, "type", "volume") &&
                     !cmp_is(cmp_wish(entry), "kind", "temporary");
}

/* The masters name what the backup of an app lacks, but this app gets none. */
static void name_gaps(struct cmp_run *r, const struct cmp_app *a, bool saves_any)
{
    MU_AUTO_BUF(gaps, CMP_TEXT_MAX);
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        if (is_outside(entry)) {
            (void)mu_buf_printf(&gaps, "%s%s", gaps.len > 0 ? ", " : "",
                                cmp_text(entry, "target", ""));
        }
    }
    const struct cmp_node *at = cmp_get(a->service, "x-muster.backup");
    if (gaps.len > 0) {
        (saves_any ? cmp_warn : cmp_error)(
            r, at,
            "The backup of '%s' %s %s, because it holds neither paths of the host nor "
            "volumes that Docker keeps. "
            "Use a named volume, which 'muster volume copy' can fill, or %ssave that "
            "data in another way.",
            a->service->key, saves_any ? "lacks" : "would be empty. It lacks",
            mu_buf_str(&gaps), saves_any ? "" : "remove 'backup' and ");
    } else if (!saves_any) {
        cmp_error(r, at,
                  "'%s' has no volume of its own, so its backup would be empty. Give it "
                  "a named volume, or put 'backup' into the service that has the data.",
                  a->service->key);
    }
}

static void
spread_service_backup(struct cmp_apps *all, const struct cmp_app *a, json_t *apps)
{
    /* The masters judge any other value. */
    if (cmp_get(a->service, "x-muster.backup") == NULL ||
        !json_is_object(json_object_get(a->json, "backup"))) {
        return;
    }
    bool saves_any = false;
    for (const struct cmp_store *store = all->stores; store != NULL;
         store = store->next) {
        bool has_data = store->kind != MU_COMPOSE_PIN &&
                        !json_is_true(json_object_get(store->folder, "readOnly"));
        if (has_data && store->users[a - all->v] && strcmp(store->owner, a->id) != 0) {
            saves_any |= cover_loan(all, a, store, apps);
        }
    }
    if (!has_data_of_its_own(a->json)) {
        name_gaps(all->r, a, saves_any);
        (void)json_object_del(a->json, "backup");
    }
}

void cmp_backups_write(struct cmp_apps *all, json_t *group)
{
    json_t *apps = json_object_get(group, "apps");
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        translate_dump_path(all->r, cmp_get(a->service, "x-muster.backup"), a->json, NULL,
                            json_object_get(a->json, "backup"));
    }
    CMP_EACH(volume, cmp_get(all->root, "volumes"))
    {
        lift_backup(all, volume, apps);
    }
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        spread_service_backup(all, a, apps);
    }
}
