/* See blobs.h. */
#include "cli/translate/blobs.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/images/images.h"
#include "cli/translate/carried.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/postponed.h"
#include "cli/translate/stores.h"

/* The rest of `path` below the directory, or NULL. */
static const char *
rest_in_blob(struct cmp_run *r, const char *path, const char *directory)
{
    path = cmp_absolute(r, path);
    directory = cmp_absolute(r, directory);
    size_t len = strlen(directory);
    return cmp_lies_in(path, directory) && path[len] == '/' ? path + len + 1 : NULL;
}

static void add_blob_point(const struct cmp_copy_place *at,
                           json_t *points,
                           const char *target,
                           bool is_of_engine)
{
    const char *rest =
        rest_in_blob(at->all->r, cmp_path(at->all->r, "/", target), at->target);
    if (rest != NULL) {
        cmp_json_set(points, rest, json_boolean(is_of_engine));
    }
}

/* Return `points` of cli_pack_finish(). The agent creates the mount points of its own
 * mounts, but not those of the engine's. */
static json_t *find_blob_points(const struct cmp_copy_place *at)
{
    struct cmp_run *r = at->all->r;
    json_t *points = json_object();
    CMP_EACH(n, cmp_get(at->a->service, "volumes"))
    {
        add_blob_point(at, points, cmp_text(n, "target", ""),
                       !cmp_is(n, "type", "bind") && cmp_get(n, "store") == NULL);
    }
    CMP_EACH(n, cmp_get(at->a->service, "tmpfs"))
    {
        add_blob_point(at, points,
                       mu_arena_memdup(&r->arena, n->text, strcspn(n->text, ":")), true);
    }
    CMP_EACH(n, cmp_get(at->a->service, "configs"))
    {
        add_blob_point(at, points, cmp_text(n, "target", cmp_text(n, "source", "")),
                       false);
    }
    CMP_EACH(n, cmp_get(at->a->service, "secrets"))
    {
        const char *target = cmp_text(n, "target", cmp_text(n, "source", ""));
        add_blob_point(at, points, cmp_path(r, "/run/secrets", target), false);
    }
    return points;
}

/* A secret stays one when its directory outgrows the definition. */
static void
add_stored_keys(const struct cmp_copy_place *at, const json_t *order, json_t *keys)
{
    size_t i;
    const json_t *file, *unused;
    json_auto_t *points = find_blob_points(at);
    if (json_object_get(cmp_copies_stored(at), "secret") != NULL) {
        cmp_json_set(keys, cli_text(order, "only"), json_false());
    }
    json_array_foreach (cmp_carried_files(at->all, at->a), i, file) {
        const char *point,
            *rest = rest_in_blob(at->all->r, cli_text(file, "path"), at->target);
        bool is_own = rest != NULL && json_object_get(file, "secret") != NULL;
        json_object_foreach (points, point, unused) {
            is_own = is_own && !cmp_lies_in(rest, point);
        }
        if (is_own) {
            cmp_json_set(keys, rest, json_false());
        }
    }
}

static void
add_declared_key(struct cmp_run *r, const char *top, const char *path, json_t *keys)
{
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    if (r->world->find(r->world->arg, path, &real) == 0) {
        return;
    }
    const char *rest = rest_in_blob(r, mu_buf_str(&real), top);
    if (rest != NULL) {
        cmp_json_set(keys, rest, json_true());
    }
}

static void
add_declared_keys(const struct cmp_apps *all, const json_t *order, json_t *keys)
{
    const struct cmp_world *w = all->r->world;
    MU_AUTO_BUF(top, CMP_TEXT_MAX);
    (void)w->find(w->arg, cli_text(order, "folder"), &top); /* it was just scanned */
    CMP_EACH(secret, cmp_get(all->root, "secrets"))
    {
        const struct cmp_node *file = cmp_get(secret, "file");
        if (file != NULL) {
            add_declared_key(all->r, mu_buf_str(&top),
                             cmp_path(all->r, file->folder, file->text), keys);
        }
    }
    CMP_EACH(file, all->r->env_files)
    {
        add_declared_key(all->r, mu_buf_str(&top), file->text, keys);
    }
}

const char *cmp_blobs_obstacle(const struct cmp_blob_source *source)
{
    return cli_integer(source->scan, "bytes") > CMP_BLOB_BYTES_MAX
               ? "The masters store at most 1 GiB for a mount."
               : NULL;
}

struct cmp_blob cmp_blobs_pack(const struct cmp_blob_source *source)
{
    const struct cmp_apps *all = source->mounts[0].all;
    const char *obstacle = cmp_blobs_obstacle(source);
    if (obstacle != NULL) {
        return (struct cmp_blob){.obstacle = obstacle};
    }
    if (all->r->world->packer == NULL) {
        /* A global service has no volume to fall back on, but its file is valid. */
        return (struct cmp_blob){
            .pack = cmp_is_global(source->mounts[0].a) ? json_null() : NULL,
            .obstacle = "Only 'muster apply' can upload it to the masters."};
    }
    json_auto_t *order = json_deep_copy(source->order);
    json_t *keys = json_object();
    for (size_t i = 0; i < source->mount_count; i++) {
        add_stored_keys(&source->mounts[i], order, keys);
    }
    add_declared_keys(all, order, keys);
    bool lacks_secrets = all->cluster->lacks_secrets;
    cmp_json_set(order, "keys", keys);
    /* Without secrets, a suspect would get into the definition, which more people see. */
    cmp_json_set(order, "suspectsMax",
                 json_integer(lacks_secrets ? 0 : (json_int_t)source->suspects_max));
    const struct cmp_packer *packer = all->r->world->packer;
    json_t *pack = packer->pack(packer->arg, order);
    if (pack == NULL) {
        return (struct cmp_blob){.obstacle = "The masters have no image store."};
    }
    if (json_object_get(pack, "error") != NULL) {
        return (struct cmp_blob){.obstacle = cli_text(pack, "error"), .is_refused = true};
    }
    if (lacks_secrets && json_array_size(json_object_get(pack, "keys")) > 0) {
        return (struct cmp_blob){.obstacle =
                                     "The mount has key files, and the masters store no "
                                     "secrets. See 'muster secret key create'."};
    }
    return (struct cmp_blob){.pack = pack};
}

void cmp_blobs_mark(struct cmp_apps *all, struct cmp_node *entry, json_t *pack)
{
    json_t *packs = all->packs;
    const char *key = mu_arena_printf(&all->r->arena, "%zu", json_object_size(packs));
    cmp_json_set(packs, key, json_incref(pack));
    cmp_put_text(all->r, entry, "pack", key);
}

const json_t *cmp_blobs_get(const struct cmp_copy_place *at)
{
    return json_object_get(at->all->packs, cmp_text(at->entry, "pack", ""));
}

/* The value of this label is "ignored" of the mount's pack, as JSON. */
#define IGNORED_LABEL "MUSTER_COMPOSE_IGNORED_"
/* With this label, the mount's pack has private paths. Its value is "root" if the mount
 * itself is one, as in a checkout with a strict umask. */
#define PRIVATE_LABEL "MUSTER_COMPOSE_CLOSED_"

static const char *blob_label(const struct cmp_copy_place *at, const char *prefix)
{
    struct cmp_run *r = at->all->r;
    return mu_arena_printf(&r->arena, "%s%s", prefix,
                           strrchr(cmp_store_name(r, "dir", at->target), '-') + 1);
}

static const char *stored_blob_label(const struct cmp_copy_place *at, const char *prefix)
{
    return cli_text(json_object_get(cmp_stored(at->all, at->a), "labels"),
                    blob_label(at, prefix));
}

static void
set_blob_label(const struct cmp_copy_place *at, const char *prefix, const char *text)
{
    cmp_json_set(json_object_get(at->a->json, "labels"), blob_label(at, prefix),
                 json_string(text));
}

static void label_ignored(const struct cmp_copy_place *at, const char *name)
{
    const json_t *paths = json_object_get(cmp_blobs_get(at), "ignored");
    mu_auto_free char *fresh =
        json_array_size(paths) > 0 ? json_dumps(paths, JSON_COMPACT) : NULL;
    /* The same files must restart nothing, even from a copy without git. */
    const char *text = cli_is(cmp_copies_stored(at), "blob", name)
                           ? stored_blob_label(at, IGNORED_LABEL)
                           : fresh;
    if (text != NULL && text[0] != '\0') {
        set_blob_label(at, IGNORED_LABEL, text);
    }
}

void cmp_blobs_find_missing(const struct cmp_copy_place *at, const char *local)
{
    size_t i;
    const json_t *path;
    json_auto_t *paths = json_loads(stored_blob_label(at, IGNORED_LABEL), 0, NULL);
    json_array_foreach (paths, i, path) {
        if (json_is_string(path)) {
            cmp_copies_note_if_missing(at, local, json_string_value(path));
        }
    }
}

/* ---- private paths ---- */

/* If the service has the same files with no private path, return that pack. */
static const json_t *find_stored_open_pack(const struct cmp_copy_place *at,
                                           struct cli_pack_use use)
{
    const struct cmp_packer *packer = at->all->r->world->packer;
    if (json_object_get(cmp_copies_stored(at), "blob") == NULL) {
        return NULL;
    }
    json_auto_t *order = json_deep_copy(json_object_get(use.pack, "order"));
    cmp_json_set(order, "opensAll", json_true());
    use.pack = packer->pack(packer->arg, order);
    use.is_needed = false;
    mu_auto_free char *name = use.pack != NULL ? packer->name(packer->arg, &use) : NULL;
    return name != NULL && cli_is(cmp_copies_stored(at), "blob", name) ? use.pack : NULL;
}

/* Root does not count, because a server that starts as root may switch its user. */
static bool runs_as_private_owner(const struct cmp_copy_place *at, const json_t *pack)
{
    json_int_t owner = cli_integer(pack, "privateOwner");
    const char *user = cmp_text(at->a->service, "user", "");
    const char *id = mu_arena_printf(&at->all->r->arena, "%lld", (long long)owner);
    return owner != 0 && strcspn(user, ":") == strlen(id) &&
           strncmp(user, id, strlen(id)) == 0;
}

/* The pack has private paths, which the running service may read only because its own
 * copy has none. Returns the pack that the service gets. */
static const json_t *settle_private_paths(const struct cmp_copy_place *at,
                                          const struct cli_pack_use *use)
{
    const char *stored = stored_blob_label(at, PRIVATE_LABEL);
    bool closes_root = json_is_true(json_object_get(use->pack, "privateRoot"));
    if (stored[0] == '\0' || (closes_root && strcmp(stored, "root") != 0)) {
        const json_t *open = find_stored_open_pack(at, *use);
        if (open != NULL && (!cmp_rides_along(at->all, at->a, false) ||
                             cmp_files_must_wait(at->all, at->a))) {
            cmp_warn(at->all->r, at->entry,
                     "Every user in the container can read the private files in %s, "
                     "until the service next changes.",
                     at->target);
            return open;
        }
        if (!runs_as_private_owner(at, use->pack)) {
            cmp_kept_guard(at->all, at->a, CMP_KEPT_OPEN_COPY, at->target);
        }
    }
    set_blob_label(at, PRIVATE_LABEL, closes_root ? "root" : "true");
    return use->pack;
}

const char *cmp_blobs_name(const struct cmp_copy_place *at)
{
    size_t i;
    const json_t *key;
    struct cmp_run *r = at->all->r;
    const struct cmp_app *owner = at->a->original != NULL ? at->a->original : at->a;
    json_auto_t *points = find_blob_points(at);
    struct cli_pack_use use = {.pack = cmp_blobs_get(at),
                               .points = points,
                               .repository = mu_arena_printf(
                                   &r->arena, "%s/%s", at->all->group + 1, owner->name),
                               .is_needed = !at->a->is_left_out};
    json_array_foreach (json_object_get(use.pack, "keys"), i, key) {
        cmp_json_set(points, cli_text(key, "path"), json_false());
    }
    if (json_object_get(use.pack, "privateOwner") != NULL) {
        use.pack = settle_private_paths(at, &use);
    }
    mu_auto_free char *name = r->world->packer->name(r->world->packer->arg, &use);
    if (name == NULL) {
        cmp_error(r, at->entry,
                  "The temporary directory is full. Set TMPDIR to another one.");
        return "";
    }
    label_ignored(at, name);
    json_t *suspects = json_object_get(use.pack, "suspects");
    if (json_object_size(suspects) > 0 && use.is_needed &&
        !cli_is(cmp_copies_stored(at), "blob", name)) {
        cmp_warn(r, at->entry,
                 "Files that git ignores or that others may not read, such as '%s' (%zu "
                 "in all), do not fit into secrets. The masters store them unencrypted. "
                 "If one holds a password, move it to 'secrets'.",
                 json_object_iter_key(json_object_iter(suspects)),
                 json_object_size(suspects));
    }
    return mu_arena_strdup(&r->arena, name);
}
