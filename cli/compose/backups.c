/* See backups.h. */
#include "cli/compose/backups.h"

#include <string.h>

#include "cli/compose/holders.h"
#include "cli/compose/stores.h"
#include "cli/fields.h"

static json_t *persistent_of(const json_t *app, const char *name)
{
    return json_object_get(cmp_stored_volume(app, name), "persistent");
}

/* Turn a path in the container into one in the app's own volumes, or return NULL. */
static const char *path_in_volumes(struct cmp_run *r, const json_t *app, const char *path)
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
    return persistent_of(app, name) != NULL ? found : NULL;
}

/* `volume` is NULL for the backup of a service. */
static void translate_dump_path(struct cmp_run *r,
                                const struct cmp_node *at,
                                const json_t *app,
                                const char *volume,
                                json_t *backup)
{
    const char *given = cli_text(backup, "path"), *path = given;
    if (given[0] == '\0') {
        return;
    }
    if (json_object_get(json_object_get(app, "labels"), CMP_LABEL_HOLDER) != NULL) {
        cmp_error(r, at,
                  "This volume is shared, so no service runs the command of its backup. "
                  "Use the method 'freeze' or 'stop'.");
        return;
    }
    if (given[0] == '/') {
        path = path_in_volumes(r, app, cmp_absolute(r, given));
    } else if (volume != NULL) {
        given += cmp_begins(given, "./") ? 2 : strcmp(given, ".") == 0;
        path = mu_arena_printf(&r->arena, "%s%s%s", volume, given[0] != '\0' ? "/" : "",
                               given);
    }
    if (path == NULL) {
        cmp_error(r, at,
                  "The 'path' %s lies in no volume of %s. Let the command write into a "
                  "named volume of that service.",
                  given, cli_text(app, "id"));
    } else {
        cmp_json_set(backup, "path", json_string(path));
    }
}

/* The `x-muster` of the volume has become a part of its `persistent`. */
static void lift_backup(struct cmp_run *r, const struct cmp_node *volume, json_t *apps)
{
    const struct cmp_node *at = cmp_get(volume, "x-muster.backup");
    const char *name = cmp_volume_name(r, volume->key);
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

static void check_service_backup(struct cmp_run *r, const struct cmp_app *a, json_t *apps)
{
    const struct cmp_node *at = cmp_get(a->service, "x-muster.backup");
    size_t i;
    const json_t *loan;
    if (at == NULL) {
        return;
    }
    if (a->is_job || (!a->has_persistent_volume &&
                      cmp_get(a->service, "x-muster.container.volumes") == NULL)) {
        cmp_error(r, at,
                  "'%s' has no volume of its own. For a shared volume, put 'backup' into "
                  "the 'x-muster' of the top-level volume.",
                  a->service->key);
        return;
    }
    json_array_foreach (json_object_get(a->json, "borrows"), i, loan) {
        if (json_object_get(cli_find(apps, "id", cli_text(loan, "app")), "backup") ==
            NULL) {
            cmp_warn(r, at,
                     "This backup lacks the shared volume '%s'. Put a 'backup' into the "
                     "'x-muster' of the top-level volume.",
                     cli_text(loan, "volume"));
        }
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
        lift_backup(all->r, volume, apps);
    }
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        check_service_backup(all->r, a, apps);
    }
}
