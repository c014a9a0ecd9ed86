/* See origins.h. */
#include "cli/volumes/origins.h"

#include <string.h>

#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* Map each app below `from` that has a backup to the app with its name below `to`. */
static void
add_counterparts(const json_t *rows, const char *from, const char *to, json_t *pairs)
{
    size_t i, len = strlen(from);
    const json_t *row;
    json_array_foreach (rows, i, row) {
        const char *app = cli_text(row, "app");
        if (strncmp(app, from, len) == 0 && app[len] == '/' &&
            json_array_size(json_object_get(row, "backups")) > 0) {
            (void)json_object_set_new(pairs, app, json_sprintf("%s%s", to, app + len));
        }
    }
}

/* A project must not get only some of its data. A deleted service may lack its
 * counterpart, because it may have left the file long ago. */
static int
check_counterparts(const struct cli_sources *sources, json_t *pairs, bool has_orders)
{
    struct cli_session *s = sources->s;
    const json_t *instances = json_object_get(sources->backups, "instances");
    int status = CLI_DONE;
    const char *from;
    const json_t *to;
    void *next;
    json_object_foreach_safe (pairs, next, from, to) {
        const char *id = json_string_value(to);
        if (status != CLI_DONE || cli_find(sources->selection->apps, "id", id) != NULL) {
            continue;
        }
        cli_hint(s, "%s has a backup, but there is no app %s.", from, id);
        if (cli_find(instances, "app", from) != NULL ||
            (json_object_size(pairs) == 1 && !has_orders)) {
            cli_error(
                s, "Nothing is restored. Apply that project first, or name single apps.");
            status = CLI_NOT_FOUND;
        }
        (void)json_object_del(pairs, from);
    }
    return status;
}

/* Returns NULL if an argument is not UTF-8. */
static json_t *make_order(const struct cli_session *s, const char *from, const char *to)
{
    const struct cli_arguments *args = &s->args;
    return json_pack("{s:s, s:s, s:s*, s:s*, s:s, s:s*, s:b, s:b}", "kind", "restore",
                     "app", to, "of", from, "instance", cli_value(args, CLI_INSTEAD_OF),
                     "backup", cli_value(args, CLI_FROM_BACKUP), "node",
                     cli_value(args, CLI_AT_NODE), "force", cli_has(args, CLI_FORCE_MOVE),
                     "emptyRest", cli_has(args, CLI_EMPTY_REST));
}

/* If the projects have given a volume to different apps, fill `orders`, and remove the
 * pairs that these replace. */
static void match_by_volume(const struct cli_sources *sources,
                            const char *to,
                            json_t *pairs,
                            json_t *orders)
{
    bool has_other = false;
    const char *app;
    const json_t *value;
    json_object_foreach (sources->selection->owners, app, value) {
        json_auto_t *order = make_order(sources->s, NULL, app);
        if (order != NULL && strrchr(app, '/') == app + strlen(to)) {
            has_other |= cli_sources_split(sources, order, orders);
        }
    }
    if (!has_other) {
        (void)json_array_clear(orders);
    }
    void *next;
    json_object_foreach_safe (pairs, next, app, value) {
        const char *namesake = json_string_value(value);
        const json_t *present = cli_find(sources->selection->apps, "id", namesake);
        bool is_covered = cli_find(orders, "of", app) != NULL &&
                          (present != NULL ? !cli_sources_is_dumped(present)
                                           : cli_sources_can_place(sources, orders, app));
        if (is_covered || cli_find(orders, "app", namesake) != NULL) {
            (void)json_object_del(pairs, app);
        }
    }
}

/* Returns the exit status. */
static int
pair_apps(const struct cli_sources *sources, const char *to, json_t *pairs, json_t *out)
{
    struct cli_session *s = sources->s;
    const char *from = sources->project;
    add_counterparts(json_object_get(sources->backups, "instances"), from, to, pairs);
    add_counterparts(json_object_get(sources->backups, "former"), from, to, pairs);
    if (json_object_size(pairs) == 0) {
        (void)json_object_set_new(pairs, from, json_string(to));
        return CLI_DONE;
    }
    bool takes_latest = !cli_has(&s->args, CLI_INSTEAD_OF) &&
                        strcmp(cli_value(&s->args, CLI_FROM_BACKUP), "latest") == 0;
    if (json_object_size(pairs) > 1 && !takes_latest) {
        cli_error(s,
                  "Several apps of %s have backups. Name one of them, or give only "
                  "--backup=latest.",
                  from);
        return CLI_USAGE;
    }
    if (takes_latest) {
        match_by_volume(sources, to, pairs, out);
    }
    return check_counterparts(sources, pairs, json_array_size(out) > 0);
}

int cli_origins_plan(const struct cli_sources *sources, json_t *out)
{
    struct cli_session *s = sources->s;
    const char *origin, *to = sources->selection->id;
    json_auto_t *pairs = json_object(), *sample = make_order(s, sources->project, to);
    if (sample == NULL) {
        cli_error(s, "The arguments are not valid UTF-8.");
        return CLI_USAGE;
    }
    int status = pair_apps(sources, to, pairs, out);
    const json_t *app;
    json_object_foreach (pairs, origin, app) {
        json_auto_t *order = make_order(s, origin, json_string_value(app));
        cli_sources_adapt(sources, order, out);
    }
    return status;
}
