/* See replaced.h. */
#include "cli/apply/replaced.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/translate/stores.h"
#include "cli/volumes/written.h"

enum { NAMED_ENTRIES_MAX = 8 };

/* The directory that a service has at a target. */
struct place {
    const char *volume; /* NULL: there is no such directory */
    const char *below;  /* the path in the volume. "": the whole volume */
    const char *key;    /* as the Compose file writes it */
    bool is_writable;
    bool has_code; /* the volume has files of the project too */
};

struct search {
    struct cli_session *s;
    const struct cli_stack *stack;
    json_t *hazards;
    struct mu_arena arena;
};

static const char *join(struct search *h, const char *folder, const char *name)
{
    bool has_both = folder[0] != '\0' && name[0] != '\0';
    return mu_arena_printf(&h->arena, "%s%s%s", folder, has_both ? "/" : "", name);
}

static const json_t *mounts_of(const json_t *app)
{
    return json_object_get(cli_description(app), "mounts");
}

/* What the service has at a path of its container: a part of the innermost mount there.
 */
static struct place shown_at(struct search *h, const json_t *app, const char *target)
{
    size_t i;
    const json_t *each, *mount = NULL;
    json_array_foreach (mounts_of(app), i, each) {
        if (cmp_lies_in(target, cli_text(each, "target")) &&
            strlen(cli_text(each, "target")) > strlen(cli_text(mount, "target"))) {
            mount = each;
        }
    }
    const json_t *entry = cmp_stored_volume(app, cli_text(mount, "target"));
    const char *volume = cli_text(mount, "volume"), *path = cli_text(entry, "hostPath");
    if (!plug_compose_is_relative(cli_mount_kind(mount)) ||
        cli_volume_has_one_file(volume) || volume[0] == '\0' ||
        !cmp_lies_in(path, volume)) {
        return (struct place){0};
    }
    const char *top = path + strlen(volume),
               *rest = target + strlen(cli_text(mount, "target"));
    top = top[0] == '\0' || strcmp(top, "/.") == 0 ? "" : top + 1;
    const char *below = join(h, top, rest + (rest[0] == '/'));
    return (struct place){volume, below, join(h, cli_text(mount, "source"), below),
                          cli_is(entry, "mode", "RW"),
                          cli_mount_kind(mount) == MU_COMPOSE_BOTH};
}

static struct place place_at(struct search *h, const json_t *app, const char *target)
{
    const struct place shown = shown_at(h, app, target);
    return shown.is_writable ? shown : (struct place){0};
}

/* The whole volume of a mount that is no relative path. */
static struct place volume_at(const json_t *app, const char *target)
{
    const json_t *mount = cli_find(mounts_of(app), "target", target);
    const char *volume = cli_text(mount, "volume"), *key = cli_text(mount, "source");
    /* The target of a volume that is not mounted is its name. */
    if (volume[0] == '\0' || target[0] != '/' ||
        plug_compose_is_relative(cli_mount_kind(mount))) {
        return (struct place){0};
    }
    return (struct place){
        .volume = volume, .below = "", .key = key[0] != '\0' ? key : target};
}

static struct place any_place_at(struct search *h, const json_t *app, const char *target)
{
    const struct place volume = volume_at(app, target);
    return volume.volume != NULL ? volume : place_at(h, app, target);
}

static bool lies_in_place(struct place part, struct place whole)
{
    return part.volume != NULL && whole.volume != NULL &&
           strcmp(part.volume, whole.volume) == 0 &&
           (whole.below[0] == '\0' || cmp_lies_in(part.below, whole.below));
}

static bool is_same_place(struct place a, struct place b)
{
    return lies_in_place(a, b) && lies_in_place(b, a);
}

/* Add the entries that have data, on any host. Returns false if a volume
 * cannot be read. */
static bool find_data(struct search *h,
                      const char *volume,
                      struct cli_written_search search,
                      json_t *names)
{
    size_t i;
    const json_t *row;
    bool is_read = true;
    search.skips_caches = true;
    json_array_foreach (h->stack->cluster.volumes, i, row) {
        if (cli_is_volume(row, cli_text(row, "app"), volume)) {
            struct cli_end e = {.s = h->s, .volume = row, .is_optional = true};
            is_read &= cli_written_find(&e, search, names) == CLI_DONE;
            cli_end_release(&e);
        }
    }
    return is_read;
}

static const char *list_names(struct search *h, json_t *names)
{
    const char *text = "", *name;
    const json_t *unused;
    size_t count = 0;
    json_object_foreach (names, name, unused) {
        if (count == NAMED_ENTRIES_MAX) {
            return mu_arena_printf(&h->arena, "%s and %zu more", text,
                                   json_object_size(names) - count);
        }
        text =
            mu_arena_printf(&h->arena, "%s%s%s", text, count++ > 0 ? ", " : ": ", name);
    }
    return text;
}

static void add_hazard(struct search *h,
                       const char *change,
                       const char *key,
                       json_t *names,
                       const char *advice)
{
    const char *text =
        mu_arena_printf(&h->arena, "%s the files that services have written to %s%s.%s",
                        change, key, list_names(h, names), advice);
    /* The name of a file need not be UTF-8. */
    (void)json_array_append_new(
        h->hazards, json_pack("{ss sb so}", "kind", "replacedBindMount", "needsForce",
                              true, "message", json_string_nocheck(text)));
}

static const char *word_replacement(struct search *h,
                                    const char *service,
                                    const char *key,
                                    const char *target)
{
    return mu_arena_printf(
        &h->arena, "%s would get the new %s %s at %s, without", service,
        key[0] == '.' || key[0] == '~' ? "directory" : "volume", key, target);
}

/* The paths in the volume that the service does not lose with the target: another mount
 * has hidden them, or a mount of their own shows them now. */
static json_t *find_unaffected(struct search *h,
                               const json_t *old,
                               const json_t *app,
                               const char *target)
{
    size_t i;
    const json_t *mount;
    const struct place before = any_place_at(h, old, target);
    json_t *paths = json_object();
    json_array_foreach (mounts_of(old), i, mount) {
        const char *inner = cli_text(mount, "target");
        if (cmp_lies_in(inner, target) && strcmp(inner, target) != 0) {
            (void)json_object_set_new(
                paths, join(h, before.below, inner + strlen(target) + 1), json_true());
        }
    }
    json_array_foreach (mounts_of(app), i, mount) {
        const struct place part = shown_at(h, app, cli_text(mount, "target"));
        if (lies_in_place(part, before)) {
            (void)json_object_set_new(paths, part.below, json_true());
        }
    }
    return paths;
}

static bool is_mounted_by(struct search *h, const json_t *app, struct place at)
{
    size_t i;
    const json_t *mount;
    bool is = false;
    json_array_foreach (mounts_of(app), i, mount) {
        is |= is_same_place(at, any_place_at(h, app, cli_text(mount, "target")));
    }
    return is;
}

static bool is_mounted_by_any(struct search *h, struct place at)
{
    size_t i;
    const json_t *app;
    bool is = false;
    json_array_foreach (json_object_get(h->stack->group, "apps"), i, app) {
        is |= is_mounted_by(h, app, at);
    }
    return is;
}

/* The user switches to another set of data. */
static bool
is_existing_volume(const struct search *h, struct place before, struct place after)
{
    return after.below[0] == '\0' && strcmp(after.volume, before.volume) != 0 &&
           cli_find(h->stack->cluster.volumes, "path", after.volume) != NULL;
}

/* The target at which the service gets something in place of `before`, or NULL. That is
 * the same target, or any new mount if no service keeps `before`. */
static const char *
find_successor(struct search *h, const json_t *old, const json_t *app, const char *target)
{
    size_t i;
    const json_t *mount;
    const struct place before = any_place_at(h, old, target);
    const struct place same = any_place_at(h, app, target);
    if (same.volume != NULL) {
        return is_same_place(before, same) || is_existing_volume(h, before, same)
                   ? NULL
                   : target;
    }
    bool is_dropped = cli_find(mounts_of(old), "target", target) != NULL &&
                      !is_mounted_by_any(h, before);
    json_array_foreach (is_dropped ? mounts_of(app) : NULL, i, mount) {
        const char *other = cli_text(mount, "target");
        const struct place now = any_place_at(h, app, other);
        if (now.volume != NULL && !is_same_place(now, any_place_at(h, old, other)) &&
            !is_mounted_by(h, old, now) && !is_existing_volume(h, before, now)) {
            return other;
        }
    }
    return NULL;
}

/* A named volume counts only if a relative path takes its target. Its other changes are
 * plain in the file, and an anonymous volume often has only an image's files. */
static struct place
guarded_place(struct search *h, const json_t *old, const json_t *app, const char *target)
{
    bool is_named =
        cli_mount_kind(cli_find(mounts_of(old), "target", target)) == MU_COMPOSE_VOLUME;
    const struct place named = volume_at(old, target);
    return is_named && named.volume != NULL && place_at(h, app, target).volume != NULL
               ? named
               : place_at(h, old, target);
}

/* Does the service lose sight of the place, although the file does not plainly drop a
 * directory of data? */
static bool
is_hidden(struct search *h, const json_t *app, const char *target, struct place before)
{
    size_t i;
    const json_t *mount;
    bool is_covered = cli_find(mounts_of(app), "target", target) != NULL;
    bool is =
        any_place_at(h, app, target).volume == NULL && (before.has_code || is_covered);
    json_array_foreach (mounts_of(app), i, mount) {
        const char *other = cli_text(mount, "target");
        bool is_beneath =
            is_covered && cmp_lies_in(target, other) && strcmp(target, other) != 0;
        is &= is_beneath || !lies_in_place(before, shown_at(h, app, other));
    }
    return is;
}

static const char *
advise_mount(struct search *h, struct place before, const char *target, json_t *names)
{
    const char *name;
    const json_t *is_directory;
    json_object_foreach (before.has_code ? names : NULL, name, is_directory) {
        if (json_is_true(is_directory)) {
            return mu_arena_printf(&h->arena,
                                   " The mount %s/%s:%s/%s would keep that directory.",
                                   before.key, name, target, name);
        }
    }
    return "";
}

static void
check_target(struct search *h, const json_t *old, const json_t *app, const char *target)
{
    const struct place before = guarded_place(h, old, app, target);
    if (before.volume == NULL || is_mounted_by(h, app, before) ||
        json_object_get(h->stack->replaced_paths, before.volume) != NULL) {
        return;
    }
    const char *successor = find_successor(h, old, app, target);
    if (successor == NULL && !is_hidden(h, app, target, before)) {
        return;
    }
    json_auto_t *lost = json_object(), *unaffected = find_unaffected(h, old, app, target);
    /* The volume is not new, so no deploy fills it again. */
    const struct cli_written_search search = {
        .top = before.below, .skipped = unaffected, .counts_seeds = true};
    if (find_data(h, before.volume, search, lost) && json_object_size(lost) == 0) {
        return;
    }
    const char *service = cli_service_name(h->s, cli_text(app, "id"));
    const char *change =
        successor != NULL
            ? word_replacement(h, service, any_place_at(h, app, successor).key, successor)
            : mu_arena_printf(&h->arena, "%s would no longer get", service);
    add_hazard(h, change, before.key, lost, advise_mount(h, before, target, lost));
}

static void check_service(struct search *h, const json_t *app)
{
    size_t i;
    const json_t *mount;
    const char *id = cli_text(app, "id"),
               *former = cli_text(h->stack->former_services, id);
    const json_t *old =
        cli_find(h->stack->cluster.apps, "id", former[0] != '\0' ? former : id);
    json_array_foreach (mounts_of(old), i, mount) {
        check_target(h, old, app, cli_text(mount, "target"));
    }
    json_array_foreach (mounts_of(app), i, mount) {
        if (cli_find(mounts_of(old), "target", cli_text(mount, "target")) == NULL) {
            check_target(h, old, app, cli_text(mount, "target"));
        }
    }
}

void cli_replaced_find(struct cli_session *s,
                       const struct cli_stack *stack,
                       json_t *hazards)
{
    struct search h = {.s = s, .stack = stack, .hazards = hazards};
    size_t i;
    const char *volume;
    const json_t *path, *app;
    json_object_foreach (stack->replaced_paths, volume, path) {
        json_auto_t *names = json_object();
        /* A volume that cannot be read counts as having data. */
        if (!find_data(&h, volume, (struct cli_written_search){.top = ""}, names) ||
            json_object_size(names) > 0) {
            add_hazard(&h,
                       word_replacement(&h, cli_text(path, "service"),
                                        cli_text(path, "after"),
                                        cli_text(path, "target")),
                       cli_text(path, "before"), names, "");
        }
    }
    json_array_foreach (json_object_get(stack->group, "apps"), i, app) {
        if (!cli_is_volume_owner(app)) {
            check_service(&h, app);
        }
    }
    mu_arena_release(&h.arena);
}
