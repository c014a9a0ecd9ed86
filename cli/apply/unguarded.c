/* See unguarded.h. */
#include "cli/apply/unguarded.h"

#include <string.h>

#include "apps/mounts/parameters.h"
#include "base/alloc.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/translate/description.h"
#include "cli/translate/facts.h"
#include "cli/translate/stores.h"

struct unguarded_search {
    struct cli_session *s;
    const struct cli_stack *stack;
    const json_t *diff;
    json_t *hazards;
    bool has_guards; /* the leader has */
};

/* Takes `message`. */
static void add_hazard(const struct unguarded_search *u,
                       const char *kind,
                       const char *id,
                       const char *path,
                       bool needs_force,
                       json_t *message)
{
    json_auto_t *hazard = json_pack("{sssssssbso}", "kind", kind, "app", id, "path", path,
                                    "needsForce", needs_force, "message", message);
    size_t i;
    const json_t *known;
    json_array_foreach (u->hazards, i, known) {
        if (cli_is(known, "kind", kind) && cli_is(known, "app", id) &&
            cli_is(known, "path", path)) {
            return;
        }
    }
    (void)json_array_append(u->hazards, hazard);
}

static const json_t *docker_of(const json_t *app)
{
    return json_object_get(json_object_get(app, "container"), "docker");
}

static void put_path(json_t *paths, const char *path, size_t len, bool is_unnamed)
{
    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    (void)json_object_setn_new(paths, path, len, json_boolean(is_unnamed));
}

/* Fill `paths`: a path in the container -> whether a volume without a name is there. */
static int find_unnamed(struct cli_session *s, const json_t *app, json_t *paths)
{
    size_t i;
    json_t *one;
    json_auto_t *facts = NULL;
    int status =
        cmp_ask_facts(s, cli_text(app, "id"), cli_text(docker_of(app), "image"), &facts);
    if (json_object_get(facts, "unknown") != NULL) {
        cli_hint(
            s,
            "Warning: It is unknown whether the image of %s declares a VOLUME, whose "
            "data this release would lose. %s",
            cli_text(app, "id"), cli_text(facts, "unknown"));
    }
    json_array_foreach (json_object_get(facts, "volumes"), i, one) {
        if (json_is_string(one)) {
            put_path(paths, json_string_value(one), json_string_length(one), true);
        }
    }
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        one) {
        const char *path = cli_text(one, "containerPath");
        put_path(paths, path, strlen(path), false);
    }
    json_array_foreach (json_object_get(docker_of(app), "parameters"), i, one) {
        PLUG_AUTO_MOUNT_PARAMETER p = {0};
        if (plug_mount_parameter_parse(cli_text(one, "key"), cli_text(one, "value"),
                                       &p)) {
            put_path(paths, p.target, strlen(p.target), p.kind == PLUG_MOUNT_ANONYMOUS);
        }
    }
    return status;
}

static bool has_text(const json_t *list, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(json_string_value(json_array_get(list, i)), text) == 0) {
            return true;
        }
    }
    return false;
}

static int
find_anonymous(const struct unguarded_search *u, const json_t *old, const json_t *now)
{
    const char *path, *id = cli_text(old, "id");
    const json_t *is_unnamed,
        *change = cli_find(json_object_get(u->diff, "apps"), "id", id);
    bool stops =
        json_array_size(json_object_get(change, "replaces")) > 0 ||
        (json_object_get(now, "instances") != NULL && cli_integer(now, "instances") == 0);
    if (json_array_size(json_object_get(old, "tasks")) == 0 ||
        (!cli_is(change, "action", "delete") && !stops)) {
        return CLI_DONE;
    }
    const json_t *temporary = json_object_get(u->stack->temporary_paths, id);
    json_auto_t *paths = json_object();
    int status = find_unnamed(u->s, old, paths);
    json_object_foreach (paths, path, is_unnamed) {
        if (json_is_true(is_unnamed) && !has_text(temporary, path)) {
            add_hazard(u, "anonymousVolume", id, path, true, json_string(""));
        }
    }
    return status;
}

static void
find_unmounted(const struct unguarded_search *u, const json_t *old, const json_t *now)
{
    size_t i;
    const json_t *mount;
    const char *id = cli_text(old, "id");
    bool leaves_form = cli_has_private_form(old) && !u->stack->is_private;
    json_array_foreach (json_object_get(json_object_get(old, "container"), "volumes"), i,
                        mount) {
        const char *path = cli_text(mount, "containerPath"),
                   *source = cli_text(mount, "hostPath");
        size_t len = strcspn(source, "/");
        mu_auto_free char *name = mu_xstrndup(source, len);
        const json_t *loan = cli_find(json_object_get(old, "borrows"), "volume", name);
        bool stays = cli_find(json_object_get(now, "borrows"), "volume", name) != NULL ||
                     (loan == NULL && cmp_stored_volume(now, name) != NULL);
        if (len > 0 && path[0] == '/' && !stays) {
            add_hazard(u, "unmountedVolume", id, path, leaves_form,
                       json_sprintf("%s no longer gets the volume %s at %s. The data "
                                    "stays until 'muster volume delete'.",
                                    id, name, path));
        }
    }
}

/* The data that the app's instances write, as identity -> a name for people. */
static json_t *written_data(const json_t *app)
{
    size_t i;
    const json_t *one;
    json_t *data = json_object();
    if (cli_integer(app, "instances") == 0) {
        return data;
    }
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        one) {
        const char *path = cli_text(one, "hostPath");
        if (cli_is(one, "mode", "RO") || path[0] == '\0') {
            continue;
        }
        if (path[0] != '/') {
            mu_auto_free char *name = mu_xstrndup(path, strcspn(path, "/"));
            const json_t *loan =
                cli_find(json_object_get(app, "borrows"), "volume", name);
            mu_auto_free char *identity =
                mu_xasprintf("%s of %s", name,
                             loan != NULL ? cli_text(loan, "app") : cli_text(app, "id"));
            (void)json_object_set_new(data, identity, json_string(name));
        } else if (plug_kind_of_host_path(path) == PLUG_MOUNT_HOST_PATH) {
            (void)json_object_set_new(data, path, json_string(path));
        }
    }
    json_array_foreach (json_object_get(docker_of(app), "parameters"), i, one) {
        PLUG_AUTO_MOUNT_PARAMETER p = {0};
        if (plug_mount_parameter_parse(cli_text(one, "key"), cli_text(one, "value"),
                                       &p) &&
            p.kind == PLUG_MOUNT_ENGINE_VOLUME && p.is_writable) {
            (void)json_object_set_new(data, p.source, json_string(p.source));
        }
    }
    return data;
}

/* The data that a service of this release begins to write -> whether that service runs
 * already. */
static json_t *taken_data(const struct cli_stack *stack, const json_t *stored_apps)
{
    size_t i;
    const json_t *app, *unused;
    const char *identity;
    json_t *taken = json_object();
    json_array_foreach (json_object_get(stack->group, "apps"), i, app) {
        const json_t *old = cli_find(stored_apps, "id", cli_text(app, "id"));
        json_auto_t *before = written_data(old);
        json_auto_t *after = written_data(app);
        json_object_foreach (after, identity, unused) {
            if (json_object_get(before, identity) == NULL &&
                !json_is_true(json_object_get(taken, identity))) {
                (void)json_object_set_new(
                    taken, identity, json_boolean(cli_integer(old, "instances") > 0));
            }
        }
    }
    return taken;
}

static void
find_rival(const struct unguarded_search *u, const json_t *old, const json_t *taken)
{
    const char *identity, *id = cli_text(old, "id");
    bool is_left_out = has_text(u->stack->inactive, id);
    const json_t *name,
        *now = cli_find(is_left_out ? u->stack->whole_apps
                                    : json_object_get(u->stack->group, "apps"),
                        "id", id);
    /* The mounts of a service whose profile is off are not known. */
    if ((is_left_out ? now == NULL : u->has_guards) ||
        cli_number(json_object_get(old, "upgradeStrategy"), "maximumOverCapacity") > 0) {
        return;
    }
    bool stops = now != NULL
                     ? !is_left_out && cli_integer(now, "instances") == 0
                     : cli_is(cli_find(json_object_get(u->diff, "apps"), "id", id),
                              "action", "delete");
    json_auto_t *before = written_data(old);
    json_auto_t *after = written_data(now);
    json_object_foreach (before, identity, name) {
        const json_t *taker_runs = json_object_get(taken, identity);
        if (taker_runs == NULL || json_object_get(after, identity) != NULL ||
            (stops && json_is_false(taker_runs))) {
            continue;
        }
        add_hazard(
            u, "secondService", id, "", true,
            json_sprintf("'%s' moves from %s to another service, and both could use it "
                         "at once. Stop the old user first: muster app scale %s 0",
                         json_string_value(name), id, id + 1));
    }
}

static void find_split_data(const struct unguarded_search *u)
{
    const char *id;
    const json_t *path;
    json_object_foreach (u->stack->split_paths, id, path) {
        const json_t *row = cli_find(json_object_get(u->diff, "apps"), "id", id);
        const json_t *change =
            cli_find(json_object_get(row, "changes"), "member", "instances");
        if (change != NULL && cli_number(change, "before") <= 1) {
            add_hazard(
                u, "splitData", id, json_string_value(path), true,
                json_sprintf("A second replica of %s would get half of the clients, but "
                             "an empty volume at %s. If that is intended, set 'shared: "
                             "false' for the path under 'x-muster.mounts'.",
                             id, json_string_value(path)));
        }
    }
}

int cli_unguarded_find(struct cli_session *s,
                       const struct cli_stack *stack,
                       const json_t *diff,
                       json_t *hazards)
{
    const struct unguarded_search u = {s, stack, diff, hazards,
                                       json_object_get(diff, "hazards") != NULL};
    size_t i;
    const json_t *old, *stored_apps = stack->cluster.apps;
    json_auto_t *taken = taken_data(stack, stored_apps);
    bool has_descriptions = cmp_description_is_stored(&stack->cluster);
    if (!has_descriptions) {
        find_split_data(&u);
    }
    json_array_foreach (stored_apps, i, old) {
        if (!has_descriptions) {
            find_rival(&u, old, taken);
        } else if (cli_is_described(old)) {
            continue;
        }
        const json_t *now =
            cli_find(json_object_get(stack->group, "apps"), "id", cli_text(old, "id"));
        if (!u.has_guards && cli_integer(now, "instances") > 0) {
            find_unmounted(&u, old, now);
        }
        int status = find_anonymous(&u, old, now);
        if (status != CLI_DONE) {
            return status;
        }
    }
    return CLI_DONE;
}
