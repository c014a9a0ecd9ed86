/* See unguarded.h. */
#include "cli/apply/unguarded.h"

#include <string.h>

#include "apps/mounts/parameters.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/translate/anonymous.h"
#include "cli/translate/facts.h"

struct unguarded_search {
    struct cli_session *s;
    const struct cli_stack *stack;
    const json_t *diff;
    json_t *hazards;
};

static void add_anonymous_hazard(json_t *hazards, const char *id, const char *path)
{
    size_t i;
    const json_t *known;
    json_array_foreach (hazards, i, known) {
        if (cli_is(known, "kind", "anonymousVolume") && cli_is(known, "app", id) &&
            cli_is(known, "path", path)) {
            return;
        }
    }
    (void)json_array_append_new(hazards,
                                json_pack("{sssssssb}", "kind", "anonymousVolume", "app",
                                          id, "path", path, "needsForce", true));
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
    const char *target;
    json_auto_t *declared = cmp_image_volumes(facts);
    json_object_foreach (declared, target, one) {
        put_path(paths, target, strlen(target), true);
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
    const json_t *unguarded = json_object_get(u->stack->unguarded_paths, id);
    for (size_t i = 0; i < json_array_size(unguarded); i++) {
        path = json_string_value(json_array_get(unguarded, i));
        put_path(paths, path, strlen(path), true);
    }
    int status = cli_is_described(old) ? CLI_DONE : find_unnamed(u->s, old, paths);
    json_object_foreach (paths, path, is_unnamed) {
        if (json_is_true(is_unnamed) && !has_text(temporary, path)) {
            add_anonymous_hazard(u->hazards, id, path);
        }
    }
    return status;
}

int cli_unguarded_find(struct cli_session *s,
                       const struct cli_stack *stack,
                       const json_t *diff,
                       json_t *hazards)
{
    const struct unguarded_search u = {s, stack, diff, hazards};
    size_t i;
    const json_t *old;
    json_array_foreach (stack->cluster.apps, i, old) {
        const json_t *now =
            cli_find(json_object_get(stack->group, "apps"), "id", cli_text(old, "id"));
        int status = find_anonymous(&u, old, now);
        if (status != CLI_DONE) {
            return status;
        }
    }
    return CLI_DONE;
}
