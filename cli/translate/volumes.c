/* See volumes.h. */
#include "cli/translate/volumes.h"

#include <string.h>
#include <sys/stat.h>

#include "apps/backups/pins.h"
#include "apps/compose/conventions.h"
#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/anonymous.h"
#include "cli/translate/carried.h"
#include "cli/translate/copies.h"
#include "cli/translate/engine/hooks.h"
#include "cli/translate/engine/sharing.h"
#include "cli/translate/holders.h"
#include "cli/translate/names/renewals.h"
#include "cli/translate/names/volume_keys.h"
#include "cli/translate/paths.h"
#include "cli/translate/postponed.h"
#include "cli/translate/reading/project.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"
#include "cli/volumes/owners.h"

/* ---- the entries of a service ---- */

static struct cmp_node *entries_of(struct cmp_run *r, const struct cmp_app *a)
{
    if (cmp_get(a->service, "volumes") == NULL) {
        cmp_put(a->service, "volumes", cmp_new(r, CLI_NODE_LIST, a->service));
    }
    return cmp_get(a->service, "volumes");
}

static bool is_same_target(struct cmp_run *r, const char *one, const char *other)
{
    return one[0] == '/' && other[0] == '/' &&
           strcmp(cmp_absolute(r, one), cmp_absolute(r, other)) == 0;
}

static struct cmp_node *
entry_at(struct cmp_run *r, const struct cmp_app *a, const char *target)
{
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        if (!cmp_is_full(r) && is_same_target(r, cmp_text(entry, "target", ""), target)) {
            return entry;
        }
    }
    return NULL;
}

static bool has_tmpfs_at(struct cmp_run *r, const struct cmp_app *a, const char *target)
{
    CMP_EACH(n, cmp_get(a->service, "tmpfs"))
    {
        const char *path = mu_arena_memdup(&r->arena, n->text, strcspn(n->text, ":"));
        if (!cmp_is_full(r) && is_same_target(r, path, target)) {
            return true;
        }
    }
    return false;
}

static bool is_unnamed(const struct cmp_node *entry)
{
    return cmp_is(entry, "type", "volume") && cmp_text(entry, "source", "")[0] == '\0';
}

static bool is_free_target(struct cmp_run *r, const struct cmp_app *a, const char *path)
{
    return path[0] == '/' && entry_at(r, a, path) == NULL && !has_tmpfs_at(r, a, path);
}

static void add_image_volume(struct cmp_run *r, struct cmp_app *a, const char *path)
{
    if (is_free_target(r, a, path)) {
        struct cmp_node *entry = cmp_new(r, CLI_NODE_MAP, a->service);
        cmp_put_text(r, entry, "type", "volume");
        cmp_put_text(r, entry, "target", cmp_absolute(r, path));
        cmp_put_text(r, entry, "of_image", "true");
        cmp_append(entries_of(r, a), entry);
    }
}

/* A service that 0.6.0 has deployed keeps the data of a relative VOLUME in its container,
 * and the leader does not know that. So the persistent volume waits for a restart, and
 * cli/apply/unguarded.h guards that restart. Returns true if the volume must wait. */
static bool
guard_relative_volume(struct cmp_apps *all, const struct cmp_app *a, const char *path)
{
    const json_t *app = cli_find(all->cluster->apps, "id", a->id);
    if (cli_integer(app, "instances") == 0 || cmp_stored_volume(app, path) != NULL ||
        !is_free_target(all->r, a, path)) {
        return false;
    }
    cmp_json_add(all->out->unguarded_paths, a->id, json_string(path));
    return !cmp_rides_along(all, a, false);
}

static void add_image_volumes(struct cmp_apps *all, struct cmp_app *a)
{
    size_t i;
    const json_t *v, *app = cli_find(all->cluster->apps, "id", a->id);
    const char *path;
    json_auto_t *declared = cmp_image_volumes(a->image_facts);
    json_object_foreach (declared, path, v) {
        /* A job's container gets the volume anyway, and a changed job may run again. */
        if (!json_is_true(v) || (!a->is_job && !guard_relative_volume(all, a, path))) {
            add_image_volume(all->r, a, path);
        }
    }
    /* While nobody can tell what the image declares, the service keeps what it has. */
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        v) {
        path = cli_text(v, "containerPath");
        if (a->image_facts == NULL &&
            plug_volume_number(cli_text(v, "hostPath"),
                               cmp_anonymous_volume_name(all->r, a->name, path)) > 0) {
            add_image_volume(all->r, a, path);
        }
    }
}

/* Return the wish as a map with checked members. */
static struct cmp_node *read_wish(struct cmp_run *r, struct cmp_node *given)
{
    struct cmp_node *wish = cmp_new(r, CLI_NODE_MAP, given);
    int64_t bytes, uid, gid;
    if (given->kind != CLI_NODE_MAP) {
        cmp_put_text(r, wish, "kind", given->text);
        return wish;
    }
    CMP_EACH(n, given)
    {
        bool is_boolean = strcmp(n->text, "true") == 0 || strcmp(n->text, "false") == 0;
        if (strcmp(n->key, "sendIgnored") == 0 &&
            (is_boolean || n->kind == CLI_NODE_LIST)) {
            cmp_put(wish, n->key, cmp_copy(r, n));
        } else if (strcmp(n->key, "size") == 0 && cmp_parse_bytes(n->text, &bytes)) {
            cmp_put_text(r, wish, "size",
                         mu_arena_printf(&r->arena, "%lld", (long long)bytes));
        } else if (strcmp(n->key, "owner") == 0 && cli_owner_parse(n->text, &uid, &gid)) {
            cmp_put_text(
                r, wish, "owner",
                mu_arena_printf(&r->arena, "%lld:%lld", (long long)uid, (long long)gid));
        } else if (strcmp(n->key, "kind") == 0 ||
                   (strcmp(n->key, "shared") == 0 && is_boolean)) {
            cmp_put_text(r, wish, n->key, n->text);
        } else {
            cmp_error(r, n,
                      "A mount takes 'kind', 'size: 5g', 'shared' with true or false, "
                      "'owner' with numbers such as \"999:999\", and 'sendIgnored' with "
                      "true, false or a list of paths.");
        }
    }
    return wish;
}

/* The entry of the service's secrets or configs with this target, or NULL. */
static struct cmp_node *
declared_at(struct cmp_run *r, const struct cmp_app *a, const char *target)
{
    static const char *const sections[][2] = {{"secrets", "/run/secrets"},
                                              {"configs", "/"}};
    for (size_t i = 0; i < MU_COUNT_OF(sections); i++) {
        CMP_EACH(entry, cmp_get(a->service, sections[i][0]))
        {
            const char *own = cmp_text(entry, "target", cmp_text(entry, "source", ""));
            if (!cmp_is_full(r) &&
                is_same_target(r, cmp_path(r, sections[i][1], own), target)) {
                return entry;
            }
        }
    }
    return NULL;
}

/* Under Compose, the file of a config is a read-only bind mount. So it may be a folder,
 * and it may be larger than a definition. */
static void bind_large_configs(struct cmp_apps *all, struct cmp_app *a)
{
    struct cmp_run *r = all->r;
    CMP_EACH(entry, cmp_get(a->service, "configs"))
    {
        const char *name = cmp_text(entry, "source", "");
        const struct cmp_node *file =
            cmp_get(cmp_member(cmp_get(all->root, "configs"), name), "file");
        json_auto_t *scan =
            file != NULL && file->text[0] != '/' && !cmp_is_full(r)
                ? cmp_copies_look(r, cmp_path(r, file->folder, file->text))
                : NULL;
        if (file != NULL && (S_ISDIR(cli_integer(json_object_get(scan, "top"), "mode")) ||
                             cli_integer(scan, "bytes") > CMP_COPIED_BYTES_MAX)) {
            struct cmp_node *bind = cmp_new(r, CLI_NODE_MAP, entry);
            bind->folder = file->folder;
            cmp_put_text(r, bind, "type", "bind");
            cmp_put_text(r, bind, "source", file->text);
            cmp_put_text(
                r, bind, "target",
                cmp_absolute(r, cmp_path(r, "/", cmp_text(entry, "target", name))));
            cmp_put_text(r, bind, "read_only", "true");
            cmp_append(entries_of(r, a), bind);
            cmp_remove(cmp_get(a->service, "configs"), entry);
        }
    }
}

/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
static void apply_wish(struct cmp_apps *all, struct cmp_app *a, struct cmp_node *given)
{
    struct cmp_node *wish = read_wish(all->r, given),
                    *entry = entry_at(all->r, a, given->key);
    const char *kind = cmp_text(wish, "kind", NULL);
    bool is_bind = cmp_is(entry, "type", "bind"),
         is_absolute = is_bind && cmp_text(entry, "source", "")[0] == '/';
    struct cmp_node *declared = declared_at(all->r, a, given->key);
    bool is_copy = cmp_is(wish, "kind", "files") || cmp_is(wish, "kind", "copies");
    const struct cmp_node *volume =
        cmp_member(cmp_get(all->root, "volumes"), cmp_text(entry, "source", ""));
    bool is_on_every_host = !is_bind && cmp_is(volume, "external", "true") &&
                            cmp_is(wish, "kind", "anywhere");
    if (all->is_private && is_copy && wish->count == 1 &&
        (declared != NULL || (is_bind && !is_absolute))) {
        entry = declared != NULL ? declared : entry;
    } else if (cmp_is(wish, "kind", "temporary") && given->key[0] == '/' &&
               (entry == NULL || is_unnamed(entry))) {
        cmp_json_add(all->out->temporary_paths, a->id,
                     json_string(cmp_absolute(all->r, given->key)));
    } else if (!all->is_private || cmp_is_global(a)) {
        cmp_error(
            all->r, given, "%s",
            all->is_private
                ? "A global service takes only 'temporary', 'files' and 'copies' here."
                : "This needs the private network. Add --network=private.");
    } else if (entry == NULL) {
        /* Without the image's facts, it may be a VOLUME. */
        (a->image_facts != NULL ? cmp_error : cmp_warn)(
            all->r, given, "'%s' has no known volume at '%s'. Write the 'target' of one.",
            a->service->key, given->key);
    } else if (cmp_get(wish, "owner") != NULL && (!is_bind || is_absolute)) {
        cmp_error(all->r, given, "'owner' is for a relative path.");
    } else if (cmp_get(wish, "sendIgnored") != NULL &&
               (!is_bind || cmp_is(wish, "kind", "data"))) {
        cmp_error(all->r, given,
                  "'sendIgnored' is for a relative path that is not 'data'.");
    } else if (is_absolute ? !cmp_is(wish, "kind", "anywhere") || wish->count > 1
                           : kind != NULL && !is_on_every_host &&
                                 (!is_bind || (!is_copy && strcmp(kind, "data") != 0 &&
                                               strcmp(kind, "both") != 0))) {
        cmp_error(
            all->r, given,
            "A relative path can be 'files', 'copies', 'data' or 'both', an absolute one "
            "or an external volume 'anywhere', and a volume without a name 'temporary'.");
    }
    if (entry != NULL) {
        cmp_put(entry, "wish", wish);
    }
}

static void prepare_entries(struct cmp_apps *all, struct cmp_app *a)
{
    struct cmp_node *own = cmp_get(a->service, "x-muster"),
                    *wishes = cmp_member(own, "mounts");
    if (all->is_private && !cmp_is_global(a)) {
        bind_large_configs(all, a);
        add_image_volumes(all, a);
    }
    if (wishes != NULL) {
        cmp_remove(own, wishes); /* it is no member of the app */
        if (wishes->kind != CLI_NODE_MAP) {
            cmp_error(all->r, wishes, "'mounts' must be a map, as in {/data: data}.");
            return;
        }
    }
    CMP_EACH(given, wishes)
    {
        apply_wish(all, a, given);
    }
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        cmp_put_text(all->r, entry, "of", a->name);
    }
}

/* `volumes_from`. An entry of the service itself hides one with the same target. */
/* NOLINTNEXTLINE(misc-no-recursion): each service is visited once */
static void inherit_entries(struct cmp_apps *all, struct cmp_app *a, bool *seen)
{
    bool is_hook = cmp_get(a->service, CMP_PRE_START) != NULL;
    if (seen[a - all->v] || (is_hook && !all->is_private)) {
        return;
    }
    seen[a - all->v] = true;
    CMP_EACH(from, cmp_get(a->service, "volumes_from"))
    {
        const char *mode = from->text + strcspn(from->text, ":");
        struct cmp_app *other =
            cmp_app_find(all, mu_arena_memdup(&all->r->arena, from->text,
                                              (size_t)(mode - from->text)));
        if (!all->is_private) {
            cmp_error(all->r, from,
                      "Muster cannot do 'volumes_from' outside the private network. Add "
                      "--network=private.");
            continue;
        }
        if (other == NULL || cmp_is_global(a) || cmp_is_global(other) ||
            (mode[0] != '\0' && strcmp(mode, ":ro") != 0 && strcmp(mode, ":rw") != 0)) {
            cmp_error(all->r, from,
                      "'volumes_from' takes SERVICE or SERVICE:ro of this project, and "
                      "neither service may be global. Name the volumes in 'volumes'.");
            continue;
        }
        a->needs[other - all->v] |= !is_hook;
        inherit_entries(all, other, seen);
        CMP_EACH(entry, cmp_get(other->service, "volumes"))
        {
            const char *target = cmp_text(entry, "target", "");
            struct cmp_node *own = entry_at(all->r, a, target);
            /* A hook must not make the replicas share what each has for itself. */
            bool is_separate = is_hook && is_unnamed(entry) && cmp_replicas(other) > 1;
            if (other == a || is_separate || cmp_is_full(all->r) ||
                cmp_is(entry, "type", "tmpfs") ||
                (own != NULL && !cmp_is(own, "of_image", "true")) ||
                has_tmpfs_at(all->r, a, target)) {
                continue;
            }
            if (own != NULL) {
                cmp_remove(entries_of(all->r, a), own);
            }
            cmp_put_text(all->r, entry, "is_lent", "true");
            own = cmp_copy(all->r, entry);
            if (strcmp(mode, ":ro") == 0) {
                cmp_put_text(all->r, own, "read_only", "true");
            }
            cmp_append(entries_of(all->r, a), own);
        }
    }
}

/* ---- volumes ---- */

/* Only the agent knows whether the service has changed the volume. An image's own VOLUME
 * usually has data, so it is worth a note only after `down`, where Docker Compose would
 * fill a new one. */
static void note_hidden_image(struct cmp_apps *all,
                              const struct cmp_app *a,
                              const struct cmp_node *entry)
{
    const json_t *stored = cli_find(all->cluster->apps, "id", a->id);
    const json_t *docker =
        json_object_get(json_object_get(stored, "container"), "docker");
    bool is_expected =
        cmp_is(entry, "of_image", "true") && cli_integer(stored, "instances") > 0;
    if (stored != NULL && !is_expected && !a->is_left_out && cmp_replicas(a) > 0 &&
        !cli_is(docker, "image", cli_text(a->docker, "image"))) {
        cmp_note(all, json_sprintf(
                          "The anonymous volume %s of '%s' gets the new image's files "
                          "only if it is unchanged and not shared. 'muster compose up "
                          "-V' replaces it with a new volume.",
                          cmp_text(entry, "target", ""), a->service->key));
    }
}

/* As under Docker Compose, -V does not recreate the dependencies of the named services.
 */
static bool is_renewed(const struct cmp_apps *all, const char *app_name)
{
    bool is_named = all->wishes->service_count == 0;
    for (size_t i = 0; i < all->wishes->service_count; i++) {
        const struct cmp_app *a = cmp_app_find(all, all->wishes->services[i]);
        is_named |= a != NULL && strcmp(a->name, app_name) == 0;
    }
    return all->wishes->renews_anonymous && is_named;
}

static struct cmp_store *
unnamed_store(struct cmp_apps *all, struct cmp_app *a, const struct cmp_node *entry)
{
    const char *target = cmp_text(entry, "target", "");
    if (cmp_is(cmp_wish(entry), "kind", "temporary") ||
        (a->is_job && !cmp_is(entry, "is_lent", "true"))) {
        return NULL;
    }
    const char *of = cmp_text(entry, "of", "");
    const char *first = cmp_anonymous_volume_name(all->r, of, target);
    const char *name = cmp_renewals_current(all, first);
    bool exists = cmp_store_keeper(all, name, NULL) != NULL;
    bool renews = exists && is_renewed(all, of);
    if (!exists && cmp_is(entry, "of", a->name)) {
        cmp_detail(
            all,
            json_sprintf("%s of '%s' becomes a persistent volume%s. %sIf it holds "
                         "nothing to keep, write 'x-muster: {mounts: {%s: temporary}}'.",
                         target, a->service->key,
                         cmp_is(entry, "of_image", "true")
                             ? ", because the image declares a VOLUME"
                             : "",
                         cmp_replicas(a) > 1 ? "Each instance then stays on its host, "
                                               "and stops before its replacement starts. "
                                             : "",
                         target));
    } else if (!renews && cmp_is(entry, "of", a->name)) {
        note_hidden_image(all, a, entry);
    }
    struct cmp_store *store =
        cmp_store_get(all, renews ? cmp_renewals_next(all, first) : name, target, entry);
    store->replaced = renews ? name : NULL;
    store->kind = MU_COMPOSE_ANONYMOUS;
    return store;
}

/* Returns NULL for the volumes that Docker keeps. mounts.c reports undeclared ones. */
static struct cmp_store *
named_store(struct cmp_apps *all, const struct cmp_app *a, const struct cmp_node *entry)
{
    const struct cmp_node *volume =
        cmp_member(cmp_get(all->root, "volumes"), cmp_text(entry, "source", ""));
    if (volume == NULL || cmp_is(volume, "external", "true") ||
        strcmp(cmp_text(volume, "driver", "local"), "local") != 0 ||
        cmp_first(cmp_get(volume, "driver_opts")) != NULL) {
        return NULL;
    }
    cmp_volume_check_name(all, a, volume, cmp_text(entry, "target", ""));
    const char *name = cmp_volume_store_name(all, volume);
    struct cmp_store *store = cmp_store_get(all, name, volume->key, entry);
    store->declared = volume;
    if (store->settings == NULL) {
        store->settings = cmp_get(volume, "x-muster");
    }
    if (cmp_store_keeper(all, name, NULL) == NULL) {
        cmp_json_set(all->out->fresh_volumes, cmp_volume_engine_name(all, volume),
                     json_string(name));
    }
    return store;
}

static void plan_volume(struct cmp_apps *all, struct cmp_app *a, struct cmp_node *entry)
{
    struct cmp_store *store =
        is_unnamed(entry) ? unnamed_store(all, a, entry) : named_store(all, a, entry);
    const char *below = cmp_text(entry, "volume.subpath", NULL);
    if (store == NULL) {
        return;
    }
    if (below != NULL &&
        strstr(mu_arena_printf(&all->r->arena, "/%s/", below), "/../") != NULL) {
        cmp_error(all->r, entry,
                  "A 'subpath' must stay inside its volume. Write it without '..'.");
    }
    /* Only a mount of the volume's own name gets the image's files. */
    if (below == NULL && cmp_is(entry, "volume.nocopy", "true")) {
        below = ".";
    }
    if (below == NULL) {
        cmp_json_set(a->json, "fillVolumes", json_true());
    }
    cmp_store_mount(all, store, a, entry, below);
}

/* ---- absolute paths ---- */

/* The entry's path if it can hold data that only one host has, or NULL. */
static const char *host_path_of(struct cmp_run *r, const struct cmp_node *entry)
{
    const char *source = cmp_text(entry, "source", "");
    if (!cmp_is(entry, "type", "bind") || source[0] != '/' || cmp_is_full(r) ||
        cmp_is(cmp_wish(entry), "kind", "anywhere")) {
        return NULL;
    }
    source = cmp_absolute(r, source);
    return plug_is_system_path(source) ? NULL : source;
}

static void plan_pin(struct cmp_apps *all, struct cmp_app *a, struct cmp_node *entry)
{
    const char *path = host_path_of(all->r, entry);
    if (path == NULL || cmp_is(entry, "read_only", "true")) {
        return;
    }
    struct cmp_store *store =
        cmp_store_get(all, cmp_store_name(all->r, PLUG_NAME_OF_PIN, path), path, entry);
    if (store->kind == MU_COMPOSE_PIN) {
        return;
    }
    store->kind = MU_COMPOSE_PIN;
    for (size_t i = 0; i < all->count; i++) {
        CMP_EACH(other, cmp_get(all->v[i].service, "volumes"))
        {
            const char *seen = host_path_of(all->r, other);
            store->users[i] |= seen != NULL && !cmp_is_global(&all->v[i]) &&
                               (cmp_lies_in(seen, path) || cmp_lies_in(path, seen));
        }
    }
    if (cmp_store_keeper(all, store->name, NULL) == NULL) {
        cmp_detail(all,
                   json_sprintf("'%s' writes to %s, so it stays on one host. If all "
                                "hosts share that path, write 'x-muster: {mounts: {%s: "
                                "anywhere}}'.",
                                a->service->key, path, cmp_text(entry, "target", "")));
    }
}

/* The label tells the scheduler that the file asks for several writers. */
static void label_writers(struct cmp_apps *all, struct cmp_app *a)
{
    bool shares = false, is_stated = true;
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        const char *path = cmp_text(entry, "store", "");
        const char *name = mu_arena_memdup(&all->r->arena, path, strcspn(path, "/"));
        if (!cmp_is(entry, "read_only", "true") &&
            cli_find(json_object_get(a->json, "borrows"), "volume", name) != NULL) {
            shares = true;
            is_stated &= cmp_replicas(a) > 1 || cmp_is(cmp_wish(entry), "shared", "true");
        }
    }
    const json_t *stored = json_object_get(cmp_stored(all, a), "labels");
    if (shares && is_stated && !a->is_job &&
        cmp_rides_along(all, a, json_object_get(stored, PLUG_LABEL_WRITERS) != NULL)) {
        cmp_json_set(json_object_get(a->json, "labels"), PLUG_LABEL_WRITERS,
                     json_string("several"));
    }
}

void cmp_volumes_plan(struct cmp_apps *all)
{
    bool seen[CMP_SERVICES_MAX] = {0};
    for (size_t i = 0; i < all->count; i++) {
        prepare_entries(all, &all->v[i]);
    }
    for (size_t i = 0; i < all->count; i++) {
        inherit_entries(all, &all->v[i], seen);
    }
    if (!all->is_private) {
        return;
    }
    for (struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        CMP_EACH(entry, cmp_is_global(a) ? NULL : cmp_get(a->service, "volumes"))
        {
            if (cmp_is(entry, "type", "volume") && !cmp_is_full(all->r)) {
                plan_volume(all, a, entry);
            }
            plan_pin(all, a, entry);
        }
    }
    cmp_paths_plan(all);
    cmp_sharing_plan(all);
    cmp_holders_plan(all);
    for (size_t i = 0; i < all->count; i++) {
        label_writers(all, &all->v[i]);
    }
    if (all->cluster->apps == NULL) {
        cmp_note(all,
                 json_string("This is the translation of a first 'muster apply', without "
                             "the volumes that images declare, and it copies no local "
                             "files into a volume. A project that runs may have its data "
                             "in other volumes: take its apps from 'muster export'."));
    }
}
