/* See volume_keys.h. */
#include "cli/translate/names/volume_keys.h"

#include <string.h>
#include <strings.h>

#include "apps/applying/owners.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/postponed.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"

/* What the cluster knows about a store. All fields are NULL if it has no such store. */
struct volume_identity {
    const char *store, *key;
    const char *name; /* NULL: none is recorded */
};

static const char *label_of_store(const struct cmp_apps *all, const char *store)
{
    return mu_arena_printf(&all->r->arena, PLUG_LABEL_VOLUME "%s", store);
}

/* `first_key` is the key after which the store is named. */
static struct volume_identity identity_of(const struct cmp_apps *all,
                                          const char *first_key)
{
    const char *store = cmp_volume_name(all->r, first_key);
    const json_t *owner = cmp_store_keeper(all, store, NULL);
    if (owner == NULL) {
        return (struct volume_identity){0};
    }
    const char *text =
        cli_text(json_object_get(owner, "labels"), label_of_store(all, store));
    const char *blank = strchr(text, ' ');
    if (blank == NULL) {
        return (struct volume_identity){store, first_key, NULL};
    }
    const char *key = mu_arena_memdup(&all->r->arena, text, (size_t)(blank - text));
    return (struct volume_identity){store, key, blank + 1};
}

enum identity_field { BY_KEY, BY_NAME };

static struct volume_identity
find_recorded(const struct cmp_apps *all, enum identity_field field, const char *text)
{
    size_t i;
    const char *label;
    const json_t *app, *unused;
    json_array_foreach (all->cluster->apps, i, app) {
        json_object_foreach (json_object_get(app, "labels"), label, unused) {
            if (!cmp_begins(label, PLUG_LABEL_VOLUME)) {
                continue;
            }
            const struct volume_identity v =
                identity_of(all, label + strlen(PLUG_LABEL_VOLUME));
            if (v.name != NULL && strcmp(field == BY_KEY ? v.key : v.name, text) == 0) {
                return v;
            }
        }
    }
    return (struct volume_identity){0};
}

static struct volume_identity find_by_key(const struct cmp_apps *all, const char *key)
{
    const struct volume_identity v = identity_of(all, key);
    return v.store != NULL && strcmp(v.key, key) == 0 ? v
                                                      : find_recorded(all, BY_KEY, key);
}

static struct volume_identity find_by_name(const struct cmp_apps *all, const char *name)
{
    const struct volume_identity v = find_recorded(all, BY_NAME, name);
    size_t len = strlen(all->project);
    if (v.store != NULL || strncasecmp(name, all->project, len) != 0 ||
        name[len] != '_') {
        return v;
    }
    /* A volume has the default name unless another one is recorded. */
    const struct volume_identity usual = identity_of(all, name + len + 1);
    return usual.name == NULL ? usual : v;
}

static bool is_key_in_file(const struct cmp_apps *all, const char *key)
{
    return cmp_member(cmp_get(all->root, "volumes"), key) != NULL;
}

const char *cmp_volume_engine_name(const struct cmp_apps *all,
                                   const struct cmp_node *volume)
{
    return cmp_text(volume, "name",
                    mu_arena_printf(&all->r->arena, "%s_%s", all->project, volume->key));
}

const char *cmp_volume_store_name(const struct cmp_apps *all,
                                  const struct cmp_node *volume)
{
    if (!all->is_private) {
        return cmp_volume_name(all->r, volume->key);
    }
    struct volume_identity v = find_by_key(all, volume->key);
    if (v.store != NULL) {
        return v.store;
    }
    const char *name = cmp_volume_engine_name(all, volume);
    v = find_by_name(all, name);
    if (v.store != NULL && !is_key_in_file(all, v.key)) {
        return v.store;
    }
    /* The store that is named after this key may have passed to another key. */
    v = identity_of(all, volume->key);
    CMP_EACH(other, cmp_get(all->root, "volumes"))
    {
        if (v.name != NULL && (strcmp(other->key, v.key) == 0 ||
                               strcmp(cmp_volume_engine_name(all, other), v.name) == 0)) {
            return cmp_store_name(all->r, "volume", name);
        }
    }
    return cmp_volume_name(all->r, volume->key);
}

/* The key of the volume that the stored service has at `target`, if that key has left the
 * file, and its name is unknown. A CLI before 0.5.0 records no names. */
static const char *
replaced_key_of(const struct cmp_apps *all, const json_t *stored, const char *target)
{
    const char *path = cli_text(cmp_stored_volume(stored, target), "hostPath");
    const struct volume_identity v =
        identity_of(all, mu_arena_memdup(&all->r->arena, path, strcspn(path, "/")));
    if (v.store == NULL || v.name != NULL || cmp_is_derived_name(v.store) ||
        is_key_in_file(all, v.key)) {
        return NULL;
    }
    return v.key;
}

static bool is_service_in_file(const struct cmp_apps *all, const json_t *stored)
{
    for (size_t i = 0; i < all->count; i++) {
        if (cli_is(stored, "id", all->v[i].id)) {
            return true;
        }
    }
    return false;
}

/* The service may have been renamed together with the key. */
static const char *
find_replaced_key(const struct cmp_apps *all, const struct cmp_app *a, const char *target)
{
    size_t i;
    const json_t *app;
    const char *key = replaced_key_of(all, cmp_stored(all, a), target);
    json_array_foreach (all->cluster->apps, i, app) {
        if (key == NULL && !is_service_in_file(all, app)) {
            key = replaced_key_of(all, app, target);
        }
    }
    return key;
}

/* A CLI before 0.5.0 gives a renamed key a second, empty store. */
static void check_single_store(struct cmp_apps *all, const struct cmp_node *volume)
{
    const char *name = cmp_volume_engine_name(all, volume);
    const struct volume_identity keyed = find_by_key(all, volume->key);
    const struct volume_identity named = find_by_name(all, name);
    if (keyed.store == NULL || keyed.name != NULL || named.store == NULL ||
        strcmp(keyed.store, named.store) == 0) {
        return;
    }
    const char *text = mu_arena_printf(
        &all->r->arena,
        "The key '%s' has a volume, but the data of '%s' is in the volume '%s'. To use "
        "that data, choose a new key. Otherwise remove 'name'.",
        volume->key, name, named.store);
    /* Without a record, the project may have run like this since before the upgrade. */
    if (named.name == NULL || all->renames_volumes) {
        cmp_warn(all->r, volume, "%s", text);
    } else {
        cmp_error(all->r, volume, "%s", text);
    }
}

void cmp_volume_check_name(struct cmp_apps *all,
                           const struct cmp_app *a,
                           const struct cmp_node *volume,
                           const char *target)
{
    check_single_store(all, volume);
    const char *name = cmp_volume_engine_name(all, volume);
    struct volume_identity v = find_by_key(all, volume->key);
    bool renames_volumes = all->renames_volumes;
    bool has_new_name = v.name != NULL && strcmp(v.name, name) != 0;
    if (has_new_name && !renames_volumes) {
        cmp_error(all->r, volume,
                  "'%s' would get the data of the volume '%s'. For an empty volume, "
                  "change its key too. To rename the volume, add --rename-volumes.",
                  volume->key, v.name);
    } else if (has_new_name) {
        cmp_warn(all->r, volume,
                 "'%s' keeps its data, although its name was '%s'. For an empty volume, "
                 "change its key too.",
                 volume->key, v.name);
    }
    if (v.store != NULL) {
        return;
    }
    v = find_by_name(all, name);
    if (v.store != NULL && is_key_in_file(all, v.key) && !renames_volumes) {
        cmp_error(all->r, volume,
                  "'%s' would start empty, because the data of '%s' belongs to the key "
                  "'%s'. Remove that key from the file, or add --rename-volumes.",
                  volume->key, name, v.key);
    }
    if (v.store != NULL || cmp_get(volume, "name") == NULL) {
        return;
    }
    const char *replaced = find_replaced_key(all, a, target);
    if (replaced != NULL && !renames_volumes) {
        cmp_error(all->r, volume,
                  "'%s' would start empty in the place of '%s', whose 'name' is not "
                  "recorded. To keep the data, write 'name: %s_%s'. For an empty volume, "
                  "add --rename-volumes.",
                  volume->key, replaced, all->project, replaced);
        return;
    }
    cmp_warn(all->r, cmp_get(volume, "name"),
             "'name' has no effect outside this project. To use a volume that Docker has "
             "on the host, add 'external: true'.");
}

/* Without a record, a `name` may be as old as the volume, or come from an override that
 * means another volume. Recording it would let that override delete the data. */
static bool may_record_name(const struct cmp_apps *all, const char *key)
{
    const struct volume_identity v = identity_of(all, key);
    return v.store == NULL || v.name != NULL || all->renames_volumes;
}

void cmp_volume_keys_write(struct cmp_apps *all,
                           const struct cmp_app *service,
                           json_t *app)
{
    const char *label, *id = cli_text(app, "id");
    json_t *value, *labels = json_object_get(app, "labels");
    const json_t *stored = cli_find(all->cluster->apps, "id", id);
    /* A volume that has left the file keeps its data, and may return. */
    json_object_foreach (json_object_get(stored, "labels"), label, value) {
        if (cmp_begins(label, PLUG_LABEL_VOLUME)) {
            cmp_json_set(labels, label, json_incref(value));
        }
    }
    for (const struct cmp_store *store = all->stores; store != NULL;
         store = store->next) {
        const struct cmp_node *volume = store->declared;
        if (volume == NULL || store->owner == NULL || strcmp(store->owner, id) != 0) {
            continue;
        }
        label = label_of_store(all, store->name);
        bool is_renamed = strcmp(store->name, cmp_volume_name(all->r, volume->key)) != 0;
        if (!is_renamed && !may_record_name(all, volume->key)) {
            continue;
        }
        if (!is_renamed && cmp_get(volume, "name") == NULL) {
            (void)json_object_del(labels, label); /* it may be absent */
        } else if (is_renamed || service == NULL ||
                   cmp_rides_along(all, service,
                                   json_object_get(labels, label) != NULL)) {
            cmp_json_set(
                labels, label,
                json_sprintf("%s %s", volume->key, cmp_volume_engine_name(all, volume)));
        }
    }
}
