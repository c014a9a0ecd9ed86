/* See orders.h. */
#include "cli/volumes/orders.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/sources.h"

struct order_plan {
    struct cli_session *s;
    const struct cli_selection *selection;
    json_t *model, *orders;
    bool is_forced;
};

void cli_orders_insert(const json_t *apps, json_t *orders, json_t *order)
{
    size_t at = 0;
    for (; at < json_array_size(orders); at++) {
        const json_t *app =
            cli_find(apps, "id", cli_text(json_array_get(orders, at), "app"));
        if (cli_find(json_object_get(app, "borrows"), "app", cli_text(order, "app")) !=
            NULL) {
            break;
        }
    }
    (void)json_array_insert(orders, at, order);
}

static void add_order(const struct order_plan *p, const char *owner)
{
    json_auto_t *order = json_copy(p->model);
    (void)json_object_set_new(order, "app", json_string(owner));
    cli_orders_insert(p->selection->apps, p->orders, order);
}

static bool is_own_app_selected(const struct cli_selection *selection)
{
    return selection->name == NULL &&
           json_object_get(selection->owners, selection->id) != NULL;
}

/* Must two of the orders' owners end up on one host? */
static bool has_tied_orders(const struct order_plan *p)
{
    size_t i, k;
    const json_t *order, *other;
    json_array_foreach (p->orders, i, order) {
        json_auto_t *tied = json_object();
        cli_collect_tied(p->selection->apps, cli_text(order, "app"), tied);
        json_array_foreach (p->orders, k, other) {
            if (k != i && json_object_get(tied, cli_text(other, "app")) != NULL) {
                return true;
            }
        }
    }
    return false;
}

/* ---- moves ---- */

/* The leader would refuse only when it is this volume's turn, with others moved already.
 */
static int check_movable(const struct order_plan *p, const json_t *row)
{
    const struct cli_selection *selection = p->selection;
    const char *owner = cli_text(row, "app");
    mu_auto_free char *project = mu_xstrdup(selection->id);
    if (cli_find(selection->apps, "id", selection->id) != NULL) {
        *strrchr(project, '/') = '\0';
    }
    if (!cli_is_below(owner, project)) {
        cli_error(p->s,
                  "%s shares a volume with %s. Move each app by itself, with --force.",
                  project, owner);
        return CLI_CONFLICT;
    }
    if (cli_volume_row_kind(row) == MU_COMPOSE_PIN && !p->is_forced) {
        cli_error(
            p->s,
            "'%s' stands for a path of the host, which no move copies. Once the new "
            "host has those files, run 'muster volume move %s --to=HOST --force'.",
            cli_text(row, "path"), project);
        return CLI_CONFLICT;
    }
    size_t i;
    const json_t *other;
    json_array_foreach (selection->rows, i, other) {
        if (cli_volume_is_of_instance(other) && cli_is(other, "app", owner) &&
            !cli_is(other, "instance", cli_text(row, "instance"))) {
            cli_error(p->s,
                      "%s has several instances. Move each by the id of a volume, which "
                      "'muster volume list' shows.",
                      owner);
            return CLI_CONFLICT;
        }
    }
    return CLI_DONE;
}

static bool is_tied_to_other_owner(const struct cli_selection *selection, const char *id)
{
    size_t i;
    const json_t *row;
    json_auto_t *tied = json_object();
    cli_collect_tied(selection->apps, id, tied);
    json_array_foreach (selection->rows, i, row) {
        if (cli_volume_is_of_instance(row) && !cli_is(row, "app", id) &&
            json_object_get(tied, cli_text(row, "app")) != NULL) {
            return true;
        }
    }
    return false;
}

/* The leader separates tied volumes only with `force`, which also skips other checks. */
static void explain_tied_move(const struct order_plan *p)
{
    const struct cli_selection *selection = p->selection;
    mu_auto_free char *project = mu_xstrdup(selection->id);
    *strrchr(project, '/') = '\0';
    cli_error(p->s, "These volumes move in several steps, and their services are down "
                    "until the last one finishes.");
    cli_hint(
        p->s,
        "Make sure that the new host can run all of these services, and that the old one "
        "has a --volume_retention. Then run: muster volume move %s --to=HOST --force",
        is_own_app_selected(selection) ? project : p->s->args.words.v[0]);
}

/* Volumes that have arrived are left out, so a repeated command completes the move. */
static int plan_moves(const struct order_plan *p)
{
    const struct cli_selection *selection = p->selection;
    /* --force lets one app leave the volumes that it shares. */
    if (is_own_app_selected(selection) &&
        (p->is_forced || !selection->is_service ||
         !is_tied_to_other_owner(selection, selection->id))) {
        return CLI_DONE;
    }
    size_t i;
    const char *owner, *to = cli_text(p->model, "node");
    const json_t *row;
    json_auto_t *tied = json_object();
    json_object_foreach (selection->owners, owner, row) {
        cli_collect_tied(selection->apps, owner, tied);
    }
    json_array_foreach (selection->rows, i, row) {
        owner = cli_text(row, "app");
        if (!cli_volume_is_of_instance(row) || json_object_get(tied, owner) == NULL ||
            cli_is(row, "host", to) || cli_is(row, "node", to)) {
            continue;
        }
        int status = check_movable(p, row);
        if (status != CLI_DONE) {
            return status;
        }
        if (cli_find(p->orders, "app", owner) == NULL) {
            add_order(p, owner);
        }
    }
    if (json_array_size(p->orders) == 0) {
        cli_error(p->s, "%s has no volume that is not there already.", selection->id);
        return CLI_CONFLICT;
    }
    if (!p->is_forced && has_tied_orders(p)) {
        explain_tied_move(p);
        return CLI_CONFLICT;
    }
    return CLI_DONE;
}

/* ---- backups and restores ---- */

static bool has_backup_id(const json_t *instances, const char *owner, const char *wanted)
{
    size_t i;
    const json_t *one;
    bool has = false;
    json_array_foreach (instances, i, one) {
        has |= cli_is(one, "app", owner) && cli_sources_has_backup(one, wanted);
    }
    return has;
}

/* The id of a backup belongs to one owner. The leader may not list an old backup. */
static int narrow_to_backup(const struct order_plan *p, const char *wanted)
{
    json_auto_t *known = NULL;
    int status = cli_backups_ask(p->s, "GET", "", NULL, &known);
    if (status != CLI_DONE) {
        return status;
    }
    for (size_t i = json_array_size(p->orders); i-- > 0;) {
        if (!has_backup_id(json_object_get(known, "instances"),
                           cli_text(json_array_get(p->orders, i), "app"), wanted)) {
            (void)json_array_remove(p->orders, i);
        }
    }
    if (json_array_size(p->orders) > 0 && cli_is(p->model, "kind", "restore")) {
        mu_auto_free char *title = cli_selection_title(
            p->selection, cli_text(json_array_get(p->orders, 0), "app"));
        cli_hint(p->s, "The backup %s is of %s. All other volumes keep their data.",
                 wanted, title);
    }
    return CLI_DONE;
}

/* With `or_files`, a read-only copy of the project's files counts like a pin. */
static bool
has_only_pins(const struct cli_selection *selection, const char *owner, bool or_files)
{
    const json_t *app = cli_find(selection->apps, "id", owner);
    json_t *volumes = json_object_get(selection->owners, owner);
    const char *name;
    const json_t *unused;
    json_object_foreach (volumes, name, unused) {
        uint32_t kind = cli_volume_kind(app, name);
        if (kind != MU_COMPOSE_PIN && (!or_files || kind != MU_COMPOSE_FILES)) {
            return false;
        }
    }
    return true;
}

/* Warns if the owner is left out. */
static bool takes_part(const struct order_plan *p, const char *owner)
{
    const json_t *app = cli_find(p->selection->apps, "id", owner);
    mu_auto_free char *title = cli_selection_title(p->selection, owner);
    if (!json_is_object(json_object_get(app, "backup"))) {
        cli_hint(p->s,
                 "Warning: These volumes are left out, because they have no 'backup': %s",
                 title);
        return false;
    }
    if (cli_selection_is_guest_of(p->selection, owner)) {
        cli_hint(p->s,
                 "Warning: The volumes of the service %s are left out. Name it, or the "
                 "project.",
                 owner);
        return false;
    }
    const char *other = cli_selection_other_volume(p->selection, owner);
    if (other != NULL && cli_is(p->model, "kind", "restore") &&
        !cli_has(&p->s->args, GUARD_DATA_LOSS)) {
        cli_hint(p->s,
                 "Warning: The restore of %s is left out, because it would also "
                 "replace '%s'. Name the project, or add --allow-data-loss.",
                 title, other);
        return false;
    }
    return true;
}

/* Only the user knows whether the services can work with data of different ages. */
static int refuse_mixed_restore(const struct order_plan *p)
{
    size_t i;
    const json_t *order;
    cli_error(p->s, "Nothing is restored, because that would mix old and new data.");
    cli_hint(p->s, "To restore only the parts that have a backup, name each of them:");
    json_array_foreach (p->orders, i, order) {
        cli_hint(p->s, "  muster volume restore %s --backup=latest",
                 cli_text(order, "app") + 1);
    }
    return CLI_CONFLICT;
}

static void hint_shared_volumes(const struct order_plan *p)
{
    const char *owner;
    json_t *volumes;
    json_object_foreach (p->selection->owners, owner, volumes) {
        const json_t *app = cli_find(p->selection->apps, "id", owner);
        if (strcmp(owner, p->selection->id) != 0 &&
            !has_only_pins(p->selection, owner, false) &&
            json_is_object(json_object_get(app, "backup"))) {
            mu_auto_free char *title = cli_selection_title(p->selection, owner);
            cli_hint(p->s,
                     "The shared volumes are left out: %s. To restore them too, name "
                     "the project.",
                     title);
        }
    }
}

static int plan_with_backups(const struct order_plan *p)
{
    const struct cli_selection *selection = p->selection;
    if (is_own_app_selected(selection) && json_object_size(selection->owners) == 1) {
        return CLI_DONE;
    }
    bool restores = cli_is(p->model, "kind", "restore");
    /* Other services may write to the volumes that this one borrows. */
    if (restores && is_own_app_selected(selection) &&
        !has_only_pins(selection, selection->id, false)) {
        hint_shared_volumes(p);
        return CLI_DONE;
    }
    const char *owner, *wanted = cli_text(p->model, "backup");
    json_t *volumes;
    bool omits_data = false;
    json_object_foreach (selection->owners, owner, volumes) {
        if (has_only_pins(selection, owner, false)) {
            continue;
        }
        if (takes_part(p, owner)) {
            add_order(p, owner);
        } else {
            omits_data |= !has_only_pins(selection, owner, true);
        }
    }
    /* The id of a backup names one part. */
    bool names_backup = wanted[0] != '\0' && strcmp(wanted, "latest") != 0;
    if (restores && omits_data && !names_backup && json_array_size(p->orders) > 0) {
        return refuse_mixed_restore(p);
    }
    int status = CLI_DONE;
    if (json_array_size(p->orders) > 1 && names_backup) {
        status = narrow_to_backup(p, wanted);
    }
    if (status == CLI_DONE && json_array_size(p->orders) == 0 &&
        !is_own_app_selected(selection)) {
        cli_error(p->s, "No backup applies to '%s'. See 'muster volume backups %s'.",
                  p->s->args.words.v[0], selection->id);
        return CLI_CONFLICT;
    }
    if (status == CLI_DONE && restores && cli_has(&p->s->args, CLI_DETACH) &&
        json_object_get(p->model, "node") == NULL && has_tied_orders(p)) {
        cli_error(
            p->s,
            "These volumes must be on one host. Add --node, or leave out --detach.");
        return CLI_USAGE;
    }
    return status;
}

int cli_orders_check_retention(struct cli_session *s, const json_t *order)
{
    if (!json_is_true(json_object_get(order, "force")) ||
        cli_has(&s->args, GUARD_DATA_LOSS)) {
        return CLI_DONE;
    }
    mu_auto_free char *app = cli_encode(cli_text(order, "app"));
    mu_auto_free char *path = mu_xasprintf("/muster/volumes?app=%s", app);
    /* The leader explains an unknown app when it gets the order. */
    json_auto_t *list = cli_peek_json(s, path);
    const char *instance = cli_text(order, "instance");
    size_t i;
    const json_t *row;
    json_array_foreach (json_object_get(list, "volumes"), i, row) {
        if (cli_volume_is_of_instance(row) && json_object_get(row, "notKept") != NULL &&
            (instance[0] == '\0' || cli_is(row, "instance", instance))) {
            cli_error(
                s, "Nothing is changed, because %s would not keep the replaced data. %s",
                cli_text(row, "host"), cli_text(row, "notKept"));
            cli_hint(s, "To go on anyway, add --allow-data-loss.");
            return CLI_CONFLICT;
        }
    }
    return CLI_DONE;
}

int cli_orders_plan(struct cli_session *s,
                    const struct cli_selection *selection,
                    json_t *model,
                    json_t *out)
{
    const struct order_plan p = {s, selection, model, out,
                                 json_is_true(json_object_get(model, "force"))};
    if (json_object_size(selection->owners) == 0 && selection->name != NULL) {
        cli_error(s, "%s has no volume '%s'. See 'muster volume list %s'.", selection->id,
                  selection->name, selection->id);
        return CLI_NOT_FOUND;
    }
    if (cli_is(model, "kind", "restore") &&
        cli_selection_check_whole(s, selection) != CLI_DONE) {
        return CLI_USAGE;
    }
    if (json_object_size(selection->owners) == 0) {
        return CLI_DONE; /* a pod, or the leader says what is wrong */
    }
    return cli_is(model, "kind", "move") ? plan_moves(&p) : plan_with_backups(&p);
}
