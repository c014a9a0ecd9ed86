/* See moved_paths.h. */
#include "cli/translate/names/moved_paths.h"

#include <string.h>
#include <sys/stat.h>

#include "apps/compose/conventions.h"
#include "apps/image_repository.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/translate/description.h"
#include "cli/translate/holders.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"

const char *cmp_path_key(struct cmp_run *r, const char *base, const char *path)
{
    const char *up = "";
    char *above = mu_arena_strdup(&r->arena, strcmp(base, "/") == 0 ? "" : base);
    while (!cmp_lies_in(path, above)) {
        *strrchr(above, '/') = '\0';
        up = mu_arena_printf(&r->arena, "/..%s", up);
    }
    return mu_arena_printf(&r->arena, "%s%s", up[0] != '\0' ? up + 1 : ".",
                           path + strlen(above));
}

static const char *first_name_of(struct cmp_run *r, const char *key, bool is_file)
{
    return cmp_store_name(r, is_file ? PLUG_NAME_OF_FILE : PLUG_NAME_OF_DIRECTORY, key);
}

/* Keys have dots, so they are no paths for cmp_text(). */
static const char *text_for_key(const struct cmp_node *map, const char *key)
{
    const struct cmp_node *n = cmp_member(map, key);
    return n != NULL ? n->text : NULL;
}

/* Does a path of the file, other than `key`, have this volume? */
static bool
is_taken(const struct cmp_moved_paths *moved, const char *volume, const char *key)
{
    CMP_EACH(n, moved->volumes)
    {
        if (strcmp(n->text, volume) == 0 && strcmp(n->key, key) != 0 &&
            cmp_member(moved->mounted, n->key) != NULL) {
            return true;
        }
    }
    return false;
}

/* The same, or does such a path lie in a former one that has the volume? */
static bool
is_needed(const struct cmp_moved_paths *moved, const char *volume, const char *key)
{
    CMP_EACH(n, moved->volumes)
    {
        bool is_holder = strcmp(n->text, volume) == 0 && strcmp(n->key, key) != 0;
        CMP_EACH(path, is_holder ? moved->mounted : NULL)
        {
            if (cmp_lies_in(path->key, n->key) && strcmp(path->key, key) != 0) {
                return true;
            }
        }
    }
    return false;
}

const char *cmp_moved_paths_volume(const struct cmp_moved_paths *moved,
                                   struct cmp_run *r,
                                   const char *key,
                                   bool is_file)
{
    const char *name = text_for_key(moved->volumes, key);
    if (name != NULL &&
        plug_has_made_name(name, is_file ? PLUG_NAME_OF_FILE : PLUG_NAME_OF_DIRECTORY)) {
        return name;
    }
    name = first_name_of(r, key, is_file);
    for (unsigned n = 2; is_needed(moved, name, key); n++) {
        name = first_name_of(r, mu_arena_printf(&r->arena, "%s %u", key, n), is_file);
    }
    return name;
}

/* ---- the search ---- */

struct move_search {
    struct cmp_apps *all;
    struct cmp_moved_paths *moved;
    const char *directory;    /* the project's; NULL: not known */
    bool takes_other_targets; /* a replacement need not have the stored target */
};

typedef void (*stored_path_cb)(const struct move_search *s,
                               const json_t *app,
                               const json_t *mount);

static void each_stored_path(const struct move_search *s, stored_path_cb cb)
{
    size_t i, k;
    const json_t *app, *mount;
    json_array_foreach (s->all->cluster->apps, i, app) {
        json_array_foreach (json_object_get(cli_description(app), "mounts"), k, mount) {
            if (plug_compose_is_relative(cli_mount_kind(mount)) &&
                cli_text(mount, "source")[0] != '\0' &&
                cli_text(mount, "volume")[0] != '\0') {
                cb(s, app, mount);
            }
        }
    }
}

/* The first claim of a path or a volume wins. */
static void
claim_volume(const struct move_search *s, const char *key, const json_t *mount)
{
    struct cmp_run *r = s->all->r;
    const char *volume = cli_text(mount, "volume"), *former = cli_text(mount, "source");
    if (cmp_member(s->moved->volumes, key) != NULL || is_taken(s->moved, volume, key)) {
        return;
    }
    key = mu_arena_strdup(&r->arena, key);
    cmp_put_text(r, s->moved->volumes, key, mu_arena_strdup(&r->arena, volume));
    if (strcmp(key, former) != 0) {
        cmp_put_text(r, s->moved->former, key, mu_arena_strdup(&r->arena, former));
        cmp_note(s->all, json_sprintf("%s keeps the data of %s.", key, former));
    }
}

/* The key that the stored path has from the project's present directory. */
static const char *
present_key(const struct move_search *s, const json_t *app, const json_t *mount)
{
    /* Paths may lead out of the repository, so it gets some directories above it. */
    static const char top[] = "/1/2/3/4/5/6/7/8";
    struct cmp_run *r = s->all->r;
    const char *key = cli_text(mount, "source");
    const char *directory = cli_text(cli_description(app), "directory");
    if (s->directory == NULL || directory[0] == '\0' || key[0] == '~' ||
        strcmp(directory, s->directory) == 0) {
        return key;
    }
    return cmp_path_key(
        r, cmp_absolute(r, mu_arena_printf(&r->arena, "%s/%s", top, s->directory)),
        cmp_absolute(r, mu_arena_printf(&r->arena, "%s/%s/%s", top, directory, key)));
}

static void
claim_unmoved(const struct move_search *s, const json_t *app, const json_t *mount)
{
    const char *key = cli_text(mount, "source"), *volume = cli_text(mount, "volume");
    /* A volume that the app has dropped may have gone to another path since. */
    bool is_dropped =
        cli_is(mount, "target", volume) && cmp_stored_volume(app, volume) == NULL;
    if (!is_dropped && strcmp(present_key(s, app, mount), key) == 0) {
        claim_volume(s, key, mount);
    }
}

static void
claim_moved(const struct move_search *s, const json_t *app, const json_t *mount)
{
    const char *key = present_key(s, app, mount);
    if (cmp_member(s->moved->mounted, key) != NULL) {
        claim_volume(s, key, mount);
    }
}

/* The directory may have moved together with the Compose file. */
static void
claim_by_key(const struct move_search *s, const json_t *app, const json_t *mount)
{
    (void)app;
    claim_volume(s, cli_text(mount, "source"), mount);
}

/* The file may return to the path that has created the volume, as after `git revert`. */
static void
claim_returned(const struct move_search *s, const json_t *app, const json_t *mount)
{
    (void)app;
    const char *volume = cli_text(mount, "volume");
    CMP_EACH(path, s->moved->mounted)
    {
        if (cli_is(
                mount, "volume",
                first_name_of(s->all->r, path->key, cli_volume_has_one_file(volume))) &&
            !is_needed(s->moved, volume, path->key)) {
            claim_volume(s, path->key, mount);
        }
    }
}

/* A single file lies in its volume under its own name, so that name must stay. */
static bool has_whole_volume(const json_t *app, const json_t *mount, const char *key)
{
    const char *volume = cli_text(mount, "volume"), *slash = strrchr(key, '/');
    /* A removed service keeps a target only for a whole volume. */
    if (cli_is_volume_owner(app)) {
        return true;
    }
    const char *path =
        cli_text(cmp_stored_volume(app, cli_text(mount, "target")), "hostPath");
    if (!cmp_lies_in(path, volume)) {
        return false;
    }
    const char *below = path + strlen(volume);
    return plug_has_made_name(volume, PLUG_NAME_OF_FILE)
               ? slash != NULL && strcmp(below, slash) == 0
               : strcmp(below, "/.") == 0;
}

/* Does the entry mount a path that has no volume yet, and could take this one? */
static bool
is_new_path(const struct move_search *s, const struct cmp_node *entry, const char *volume)
{
    const char *key = cmp_text(entry, "path_key", NULL);
    if (key == NULL || cmp_member(s->moved->volumes, key) != NULL ||
        is_taken(s->moved, volume, key)) {
        return false;
    }
    const char *own =
        first_name_of(s->all->r, key, plug_has_made_name(volume, PLUG_NAME_OF_FILE));
    return cmp_store_keeper(s->all, own, NULL) == NULL || strcmp(own, volume) == 0;
}

static bool has_overlap(const struct cmp_node *paths, const char *key)
{
    CMP_EACH(n, paths)
    {
        if (cmp_lies_in(key, n->key) || cmp_lies_in(n->key, key)) {
            return true;
        }
    }
    return false;
}

/* Has the file dropped the path of this stored mount? A mount of a part of the path keeps
 * the volume. */
static bool is_dropped_path(const struct move_search *s, const json_t *mount)
{
    const char *volume = cli_text(mount, "volume");
    CMP_EACH(path, s->moved->mounted)
    {
        if (cmp_lies_in(path->key, cli_text(mount, "source"))) {
            return false;
        }
    }
    return plug_compose_is_relative(cli_mount_kind(mount)) &&
           cli_mount_kind(mount) != MU_COMPOSE_FILES &&
           !cli_is(mount, "target", volume) && !is_taken(s->moved, volume, "");
}

/* Returns the entry of the service that mounts a new path in place of the stored one, or
 * NULL. *out_choices counts the entries that could be meant. */
static const struct cmp_node *find_replacement(const struct move_search *s,
                                               const struct cmp_app *a,
                                               const json_t *mount,
                                               size_t *out_choices)
{
    const struct cmp_node *elsewhere = NULL;
    size_t choices = 0;
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        if (!is_new_path(s, entry, cli_text(mount, "volume"))) {
            continue;
        }
        if (cli_is(mount, "target",
                   cmp_absolute(s->all->r, cmp_text(entry, "target", "/")))) {
            *out_choices = 1;
            return entry;
        }
        if (s->takes_other_targets && !cmp_is(entry, "read_only", "true") &&
            is_dropped_path(s, mount) &&
            !has_overlap(s->moved->volumes, cmp_text(entry, "path_key", ""))) {
            elsewhere = entry;
            choices++;
        }
    }
    *out_choices = choices;
    return elsewhere;
}

static size_t count_dropped_paths(const struct move_search *s, const json_t *app)
{
    size_t i, count = 0;
    const json_t *mount;
    json_array_foreach (json_object_get(cli_description(app), "mounts"), i, mount) {
        count += is_dropped_path(s, mount);
    }
    return count;
}

/* The leader's guard takes the same services for renamed ones. */
static bool
is_renamed_to(const struct cmp_apps *all, const json_t *app, const struct cmp_app *a)
{
    const json_t *docker = json_object_get(json_object_get(app, "container"), "docker");
    const json_t *stored = cli_find(all->cluster->apps, "id", a->id);
    return !a->is_job && (stored == NULL || cli_is_volume_owner(stored)) &&
           !cli_is_volume_owner(app) && cmp_has_left_file(all, cli_text(app, "id")) &&
           plug_is_same_image_repository(cli_text(docker, "image"),
                                         cmp_text(a->service, "image", ""));
}

/* A read-only file is a copy, even if it lies in a directory with a volume. */
static bool is_copied_file(struct cmp_apps *all, const struct cmp_node *entry)
{
    MU_AUTO_BUF(real, CMP_TEXT_MAX);
    const struct cmp_world *w = all->r->world;
    const char *local = cmp_path(all->r, all->folder, cmp_text(entry, "path_key", ""));
    return cmp_is(entry, "read_only", "true") && S_ISREG(w->find(w->arg, local, &real));
}

/* Is the key that of the part of a volume that the stored mount shows? */
static bool is_stored_part(const json_t *app, const json_t *mount, const char *key)
{
    const char *source = cli_text(mount, "source"), *volume = cli_text(mount, "volume");
    const char *path =
        cli_text(cmp_stored_volume(app, cli_text(mount, "target")), "hostPath");
    return cmp_lies_in(key, source) && cmp_lies_in(path, volume) &&
           strcmp(key + strlen(source), path + strlen(volume)) == 0;
}

static bool is_unchanged_part(const struct move_search *s,
                              const struct cmp_app *a,
                              const struct cmp_node *entry)
{
    const json_t *app = cli_find(s->all->cluster->apps, "id", a->id);
    const char *target = cmp_absolute(s->all->r, cmp_text(entry, "target", "/"));
    const json_t *mount =
        cli_find(json_object_get(cli_description(app), "mounts"), "target", target);
    return mount != NULL && is_stored_part(app, mount, cmp_text(entry, "path_key", ""));
}

/* A path of the file that needs the stored volume as it is, and does not move along with
 * `key`. Or NULL. */
static const char *
find_sharer(const struct move_search *s, const json_t *mount, const char *key)
{
    for (const struct cmp_app *a = s->all->v; a < s->all->v + s->all->count; a++) {
        CMP_EACH(entry, cmp_get(a->service, "volumes"))
        {
            const char *other = cmp_text(entry, "path_key", "");
            if (cmp_lies_in(other, cli_text(mount, "source")) &&
                (!cmp_lies_in(other, key) || is_unchanged_part(s, a, entry)) &&
                cmp_member(s->moved->volumes, other) == NULL &&
                !is_copied_file(s->all, entry)) {
                return other;
            }
        }
    }
    return NULL;
}

/* Carry out --keep-mount-data for the entry that replaces the stored mount. */
static void hand_over(const struct move_search *s,
                      const json_t *app,
                      const json_t *mount,
                      const struct cmp_node *entry,
                      bool is_clear)
{
    struct cmp_run *r = s->all->r;
    const char *key = cmp_text(entry, "path_key", ""),
               *source = cli_text(mount, "source");
    const char *sharer = find_sharer(s, mount, key);
    if (!is_clear) {
        cmp_error(r, entry,
                  "--keep-mount-data cannot tell which path gets the data of %s. "
                  "First deploy that path with the target %s, and then change the "
                  "target.",
                  source, cli_text(mount, "target"));
    } else if (!has_whole_volume(app, mount, key)) {
        cmp_warn(r, entry,
                 "%s cannot keep the data of %s, because it would get only a part of "
                 "that volume. 'muster volume copy' can bring it over.",
                 key, source);
    } else if (sharer != NULL) {
        cmp_error(r, entry,
                  "%s cannot get the data of %s, because %s stays in that directory. "
                  "Deploy without --keep-mount-data to see the other ways.",
                  key, source, sharer);
    } else {
        claim_volume(s, key, mount);
    }
}

/* Without the flag, this only notes where it would help. */
static void
claim_replaced(const struct move_search *s, const json_t *app, const json_t *mount)
{
    struct cmp_apps *all = s->all;
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        bool is_renamed = is_renamed_to(all, app, a);
        if (is_renamed && all->prunes) {
            cmp_json_set(all->out->former_services, a->id,
                         json_string(cli_text(app, "id")));
        }
        size_t choices = 0;
        const struct cmp_node *entry = cli_is(app, "id", a->id) || is_renamed
                                           ? find_replacement(s, a, mount, &choices)
                                           : NULL;
        const char *key = cmp_text(entry, "path_key", "");
        if (entry == NULL || is_stored_part(app, mount, key)) {
            continue;
        }
        bool is_clear = cli_is(mount, "target",
                               cmp_absolute(all->r, cmp_text(entry, "target", "/"))) ||
                        (choices == 1 && count_dropped_paths(s, app) <= 1);
        if (all->keeps_mount_data) {
            hand_over(s, app, mount, entry, is_clear);
        } else if (has_whole_volume(app, mount, key) &&
                   find_sharer(s, mount, key) == NULL) {
            cmp_json_set(all->out->keepable_volumes, cli_text(mount, "volume"),
                         json_true());
        }
    }
}

/* The run would create the empty volume, and the next deploy would take it for intended.
 */
static void
refuse_replacing_run(const struct move_search *s, const json_t *app, const json_t *mount)
{
    struct cmp_apps *all = s->all;
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        bool is_run_of_app = a->original != NULL && cli_is(app, "id", a->original->id);
        size_t choices;
        const struct cmp_node *entry =
            is_run_of_app && cli_mount_kind(mount) == MU_COMPOSE_DATA
                ? find_replacement(s, a->original, mount, &choices)
                : NULL;
        if (entry != NULL && !cmp_is(entry, "read_only", "true")) {
            cmp_error(all->r, entry,
                      "%s would start empty, in place of the data of %s. Run 'muster "
                      "compose up' first.",
                      cmp_text(entry, "path_key", ""), cli_text(mount, "source"));
        }
    }
}

/* The leader stops the deploy only if that also removes the former service. */
static void
warn_of_renamed(const struct move_search *s, const json_t *app, const json_t *mount)
{
    struct cmp_apps *all = s->all;
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        size_t choices;
        const struct cmp_node *entry = !a->is_left_out && is_renamed_to(all, app, a)
                                           ? find_replacement(s, a, mount, &choices)
                                           : NULL;
        if (entry != NULL && cli_mount_kind(mount) == MU_COMPOSE_DATA) {
            cmp_warn(
                all->r, entry,
                "%s starts without the data of %s, which stays with %s. If you have "
                "renamed that service, 'muster volume copy' can bring the data over.",
                cmp_text(entry, "path_key", ""), cli_text(mount, "source"),
                cli_text(app, "id"));
        }
    }
}

/* The leader cannot tell whether a service has written beside the project's files. */
static void
note_replaced(const struct move_search *s, const json_t *app, const json_t *mount)
{
    struct cmp_apps *all = s->all;
    const char *volume = cli_text(mount, "volume");
    if (cli_mount_kind(mount) != MU_COMPOSE_BOTH || !is_dropped_path(s, mount) ||
        json_object_get(all->out->replaced_paths, volume) != NULL) {
        return;
    }
    /* A single file is not renamed to a path at another target. */
    struct move_search own = *s;
    own.takes_other_targets = !cli_volume_has_one_file(volume);
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        const struct cmp_app *service = a->original != NULL ? a->original : a;
        bool is_same = cli_is(app, "id", service->id) ||
                       (all->prunes && is_renamed_to(all, app, service));
        size_t choices;
        const struct cmp_node *entry =
            is_same && !a->is_left_out ? find_replacement(&own, service, mount, &choices)
                                       : NULL;
        if (entry != NULL && !cmp_is(entry, "read_only", "true")) {
            cmp_json_set(all->out->replaced_paths, volume,
                         json_pack("{ss ss ss ss}", "service", service->service->key,
                                   "target", cmp_text(entry, "target", ""), "before",
                                   cli_text(mount, "source"), "after",
                                   cmp_text(entry, "path_key", "")));
        }
    }
}

void cmp_moved_paths_find(struct cmp_apps *all, struct cmp_moved_paths *out)
{
    struct cmp_run *r = all->r;
    *out = (struct cmp_moved_paths){cmp_new(r, CLI_NODE_MAP, all->root),
                                    cmp_new(r, CLI_NODE_MAP, all->root),
                                    cmp_new(r, CLI_NODE_MAP, all->root)};
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        CMP_EACH(entry, cmp_get(a->service, "volumes"))
        {
            const char *key = cmp_text(entry, "path_key", NULL);
            if (key != NULL) {
                cmp_put_text(r, out->mounted, key, "");
            }
        }
    }
    struct move_search s = {all, out, cmp_description_directory(all), false};
    each_stored_path(&s, claim_unmoved);
    each_stored_path(&s, claim_moved);
    each_stored_path(&s, claim_by_key);
    each_stored_path(&s, claim_returned);
    /* A path at the same target has the first claim. */
    each_stored_path(&s, claim_replaced);
    s.takes_other_targets = true;
    each_stored_path(&s, claim_replaced);
    if (!all->keeps_mount_data) {
        each_stored_path(&s, refuse_replacing_run);
        each_stored_path(&s, note_replaced);
    }
    if (!all->keeps_mount_data && !all->prunes) {
        each_stored_path(&s, warn_of_renamed);
    }
}
