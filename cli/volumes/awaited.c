/* See awaited.h. */
#include "cli/volumes/awaited.h"

#include <string.h>

#include "cli/fields.h"

struct label_changes {
    const json_t *folder;
    json_t *changed, *unchanged;
};

static void
sort_labels(struct label_changes *c, const json_t *released, const json_t *stored)
{
    size_t i;
    const char *label;
    const json_t *service, *hash;
    json_array_foreach (released, i, service) {
        const char *id = cli_text(service, "id");
        const json_t *old = json_object_get(cli_find(stored, "id", id), "labels");
        json_object_foreach (json_object_get(c->folder, "labels"), label, hash) {
            const char *text = json_string_value(hash);
            /* The agent ignores the hash 0 of a path without files. */
            if (text[strspn(text, "0")] == '\0' ||
                !cli_is(json_object_get(service, "labels"), label, text)) {
                continue;
            }
            (void)json_array_append_new(
                cli_is(old, label, text) ? c->unchanged : c->changed,
                json_pack("{s:s, s:s, s:s}", "app", id, "label", label, "hash", text));
        }
    }
}

/* Such a service names the new files already, so its launch is no sign of the release. */
static bool has_service_ahead(const struct label_changes *c)
{
    size_t i;
    const json_t *one;
    json_array_foreach (c->unchanged, i, one) {
        if (cli_find(c->changed, "label", cli_text(one, "label")) != NULL) {
            return true;
        }
    }
    return false;
}

/* Whether a job may run before the app, and see the directory without naming its files.
 */
static bool has_unlabeled_migration(const struct cli_folder_users *users,
                                    const json_t *app,
                                    const json_t *changed)
{
    size_t i;
    const json_t *name;
    json_array_foreach (json_object_get(json_object_get(app, "release"), "before"), i,
                        name) {
        const char *id = json_is_string(name) ? json_string_value(name) : "";
        const json_t *job = cli_find(users->jobs, "id", id);
        const char *lender = cli_text(json_object_get(job, "run"), "like");
        if (job == NULL || (cli_find(changed, "app", lender) != NULL &&
                            cli_find(changed, "app", id) == NULL)) {
            return true;
        }
    }
    return false;
}

json_t *cli_awaited_labels(const struct cli_folder_users *users, const json_t *folder)
{
    json_auto_t *changed = json_array();
    json_auto_t *unchanged = json_array();
    struct label_changes c = {folder, changed, unchanged};
    sort_labels(&c, users->apps, users->stored_apps);
    /* The leader sends the agent only the labels of apps. */
    if (json_array_size(changed) == 0) {
        return NULL;
    }
    sort_labels(&c, users->jobs, users->stored_jobs);
    size_t i;
    const json_t *app;
    json_array_foreach (users->apps, i, app) {
        if (has_unlabeled_migration(users, app, changed)) {
            return NULL;
        }
    }
    return has_service_ahead(&c) ? NULL : json_incref(changed);
}

static bool has_path_named(const json_t *mounts, const char *field, const char *name)
{
    size_t i;
    const json_t *mount;
    json_array_foreach (mounts, i, mount) {
        for (const char *at = strchr(cli_text(mount, field), '/'); at != NULL;
             at = strchr(at + 1, '/')) {
            size_t len = strcspn(at + 1, "/");
            if (len == strlen(name) && strncmp(at + 1, name, len) == 0) {
                return true;
            }
        }
    }
    return false;
}

bool cli_awaited_may_be_mount(const struct cli_folder_users *users,
                              const json_t *folder,
                              const char *path)
{
    /* Links can lead anywhere in the directory, so compare only the last name. */
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    size_t i;
    const json_t *id;
    json_array_foreach (json_object_get(folder, "services"), i, id) {
        const json_t *app = cli_find(users->apps, "id", json_string_value(id));
        const json_t *run =
            json_object_get(cli_find(users->jobs, "id", json_string_value(id)), "run");
        const json_t *volumes = json_object_get(
            app != NULL ? json_object_get(app, "container") : run, "volumes");
        if (has_path_named(volumes, "hostPath", name) ||
            has_path_named(volumes, "containerPath", name) ||
            has_path_named(json_object_get(app != NULL ? app : run, "files"), "path",
                           name)) {
            return true;
        }
    }
    return false;
}
