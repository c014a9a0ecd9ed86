/* See replaced.h. */
#include "cli/apply/replaced.h"

#include <string.h>

#include "apps/compose/conventions.h"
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
    const char
        *volume;       /* NULL: the target is not in the volume of a relative directory */
    const char *below; /* the path in the volume. "": the whole volume */
    const char *key;   /* as the Compose file writes it */
    bool is_writable;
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

static struct place place_at(struct search *h, const json_t *app, const char *target)
{
    const json_t *mount = cli_find(mounts_of(app), "target", target);
    const json_t *entry = cmp_stored_volume(app, target);
    const char *volume = cli_text(mount, "volume"), *path = cli_text(entry, "hostPath");
    if (!plug_has_made_name(volume, PLUG_NAME_OF_DIRECTORY) ||
        !cmp_lies_in(path, volume)) {
        return (struct place){0};
    }
    const char *below = path + strlen(volume);
    below = below[0] == '\0' || strcmp(below, "/.") == 0 ? "" : below + 1;
    return (struct place){volume, below, join(h, cli_text(mount, "source"), below),
                          cli_is(entry, "mode", "RW")};
}

static bool is_same_place(struct place a, struct place b)
{
    return a.volume != NULL && b.volume != NULL && strcmp(a.volume, b.volume) == 0 &&
           strcmp(a.below, b.below) == 0;
}

/* Add the entries of the place that have data, on any host. Returns false if a volume
 * cannot be read. */
static bool
find_data(struct search *h, struct place at, const json_t *skipped, json_t *names)
{
    size_t i;
    const json_t *row;
    bool is_read = true;
    json_array_foreach (h->stack->cluster.volumes, i, row) {
        if (cli_is_volume(row, cli_text(row, "app"), at.volume)) {
            struct cli_end e = {.s = h->s, .volume = row, .is_optional = true};
            is_read &= cli_written_find(&e, at.below, skipped, names) == CLI_DONE;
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

/* `path` is like a value of `replaced_paths`. `advice` may be NULL. */
static void
add_hazard(struct search *h, const json_t *path, json_t *names, const char *advice)
{
    const char *text = mu_arena_printf(
        &h->arena,
        "%s would get the new directory %s at %s, without the files that services have "
        "written to %s%s.",
        cli_text(path, "service"), cli_text(path, "after"), cli_text(path, "target"),
        cli_text(path, "before"), list_names(h, names));
    /* The name of a file need not be UTF-8. */
    (void)json_array_append_new(h->hazards,
                                json_pack("{ss sb so ss*}", "kind", "replacedBindMount",
                                          "needsForce", true, "message",
                                          json_string_nocheck(text), "advice", advice));
}

/* A directory in the place that another service goes on writing to is that service's
 * data.
 */
static void add_foreign(struct search *h, struct place at, const char *id, json_t *paths)
{
    size_t i, k;
    const json_t *app, *mount;
    json_array_foreach (json_object_get(h->stack->group, "apps"), i, app) {
        json_array_foreach (cli_is(app, "id", id) ? NULL : mounts_of(app), k, mount) {
            const struct place other = place_at(h, app, cli_text(mount, "target"));
            if (other.is_writable && strcmp(other.volume, at.volume) == 0 &&
                strlen(other.below) > strlen(at.below)) {
                (void)json_object_set_new(paths, other.below, json_true());
            }
        }
    }
}

/* The paths in the volume that the service does not lose with the target, because a mount
 * below the target has hidden them, or goes on showing them. */
static json_t *find_unaffected(struct search *h,
                               const json_t *old,
                               const json_t *app,
                               const char *target)
{
    const struct place before = place_at(h, old, target);
    json_t *paths = json_object();
    const json_t *const versions[] = {old, app};
    for (size_t k = 0, i; k < MU_COUNT_OF(versions); k++) {
        const json_t *mount;
        json_array_foreach (mounts_of(versions[k]), i, mount) {
            const char *inner = cli_text(mount, "target");
            if (!cmp_lies_in(inner, target) || strcmp(inner, target) == 0) {
                continue;
            }
            const struct place part = {
                .volume = before.volume,
                .below = join(h, before.below, inner + strlen(target) + 1)};
            if (versions[k] == old || is_same_place(part, place_at(h, app, inner))) {
                (void)json_object_set_new(paths, part.below, json_true());
            }
        }
    }
    add_foreign(h, before, cli_text(app, "id"), paths);
    return paths;
}

/* The flag hands over a whole volume, to a path that is then alone in it. */
static bool can_hand_over(struct search *h, struct place before, struct place after)
{
    size_t i, k;
    const json_t *app, *mount;
    bool can = before.below[0] == '\0';
    json_array_foreach (json_object_get(h->stack->group, "apps"), i, app) {
        json_array_foreach (mounts_of(app), k, mount) {
            const struct place other = place_at(h, app, cli_text(mount, "target"));
            can &= other.volume == NULL || strcmp(other.volume, before.volume) != 0 ||
                   cmp_lies_in(other.key, after.key);
        }
    }
    return can;
}

static void
check_target(struct search *h, const json_t *old, const json_t *app, const char *target)
{
    const struct place before = place_at(h, old, target),
                       after = place_at(h, app, target);
    if (!before.is_writable || !after.is_writable || is_same_place(before, after) ||
        json_object_get(h->stack->replaced_paths, before.volume) != NULL) {
        return;
    }
    json_auto_t *lost = json_object(), *present = json_object();
    json_auto_t *unaffected = find_unaffected(h, old, app, target);
    json_auto_t *former = json_object();
    bool is_read = find_data(h, before, unaffected, lost);
    /* The user may have copied the data, or may switch between two sets of it. */
    if (strcmp(before.volume, after.volume) == 0) {
        (void)json_object_set_new(former, before.below, json_true());
    }
    if (json_object_size(lost) > 0 && find_data(h, after, former, present)) {
        const char *name;
        const json_t *unused;
        json_object_foreach (present, name, unused) {
            (void)json_object_del(lost, name);
        }
    }
    if (is_read && json_object_size(lost) == 0) {
        return;
    }
    json_auto_t *path =
        json_pack("{ss ss ss ss}", "service", cli_service_name(h->s, cli_text(app, "id")),
                  "target", target, "before", before.key, "after", after.key);
    const char *advice = mu_arena_printf(
        &h->arena,
        "To keep the data, leave the path as %s, or add a mount such as %s/NAME:%s/NAME "
        "for each directory of data.",
        before.key, before.key, target);
    add_hazard(h, path, lost, can_hand_over(h, before, after) ? NULL : advice);
}

void cli_replaced_find(struct cli_session *s,
                       const struct cli_stack *stack,
                       json_t *hazards)
{
    struct search h = {.s = s, .stack = stack, .hazards = hazards};
    size_t i, k;
    const char *volume;
    const json_t *path, *app, *mount;
    json_object_foreach (stack->replaced_paths, volume, path) {
        json_auto_t *names = json_object();
        /* A volume that cannot be read counts as having data. */
        if (!find_data(&h, (struct place){.volume = volume, .below = ""}, NULL, names) ||
            json_object_size(names) > 0) {
            add_hazard(&h, path, names, NULL);
        }
    }
    json_array_foreach (json_object_get(stack->group, "apps"), i, app) {
        const json_t *old = cli_find(stack->cluster.apps, "id", cli_text(app, "id"));
        json_array_foreach (mounts_of(old), k, mount) {
            check_target(&h, old, app, cli_text(mount, "target"));
        }
    }
    mu_arena_release(&h.arena);
}
