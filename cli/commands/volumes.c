/* See volumes.h. */
#include "cli/commands/volumes.h"

#include <string.h>
#include <unistd.h>

#include <muster/task.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/output/status_line.h"
#include "cli/output/usage_text.h"
#include "cli/session.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/operations.h"
#include "cli/volumes/selection.h"
#include "cli/volumes/titles.h"

/* ---- list ---- */

/* Add the cells STATE and DETAILS. docs/reference/muster-api.md lists the states. */
static void add_state(struct cli_table *t, const json_t *row)
{
    static const struct {
        const char *state, *text, *member;
        enum cli_colour colour;
    } states[] = {
        {"used", "by ", "task", CLI_GREEN},
        {"waiting", "its instance is not running", "", CLI_YELLOW},
        {"creating", "", "", CLI_YELLOW},
        {"held", "for the apps that share it", "", CLI_DIM},
        {"dropped", "the app does not name it any more", "", CLI_DIM},
        {"idle", "the app was scaled down", "", CLI_DIM},
        {"restoring", "from ", "from", CLI_YELLOW},
        {"releasing", "waits for its task or a job's run to stop, or for its host", "",
         CLI_YELLOW},
        {"kept", "old copy, until ", "keptUntil", CLI_PLAIN},
        {"unknown", "no app has it", "", CLI_RED},
        {"other", "of the role ", "role", CLI_PLAIN},
    };
    size_t i = 0;
    while (i < MU_COUNT_OF(states) && !cli_is(row, "state", states[i].state)) {
        i++;
    }
    bool is_known = i < MU_COUNT_OF(states);
    cli_table_add(t, is_known ? states[i].colour : CLI_PLAIN, cli_text(row, "state"));
    if (cli_is(row, "state", "waiting") &&
        json_is_true(json_object_get(row, "hostAway"))) {
        cli_table_add(t, CLI_RED, "its host is away");
        return;
    }
    if (json_is_true(json_object_get(row, "current"))) {
        cli_table_add(t, CLI_GREEN, "current data of a stopped service");
        return;
    }
    struct plug_task_name name;
    const char *detail = is_known ? cli_text(row, states[i].member) : "";
    cli_table_addf(t, CLI_PLAIN, "%s%s%s", is_known ? states[i].text : "",
                   cli_is(row, "state", "used") ? plug_task_name(detail, &name) : detail,
                   json_is_true(json_object_get(row, "inUse")) ? ", in use" : "");
}

static void print_table(struct cli_session *s, const json_t *volumes)
{
    static const struct cli_column columns[] = {
        {.title = "VOLUME"},
        {.title = "APP"},
        {.title = "PATH"},
        {.title = "USED", .is_right = true},
        {.title = "HOST"},
        {.title = "STATE"},
        {.title = "DETAILS", .can_shrink = true},
        {.title = "BACKUP"},
    };
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *row;
    json_array_foreach (volumes, i, row) {
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "id"));
        mu_auto_free char *scope = cli_volume_scope(row);
        cli_table_add(&t, CLI_PLAIN, s->is_verbose ? cli_text(row, "app") : scope);
        cli_table_add(&t, CLI_PLAIN, cli_volume_name(row));
        cli_table_add(&t, CLI_PLAIN,
                      cli_bytes_usage(json_object_get(row, "used"), NULL).text);
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "host"));
        add_state(&t, row);
        cli_backups_add_cell(&t, json_object_get(row, "backup"));
    }
    cli_print_table(s, &t);
}

static void hint_away(struct cli_session *s, const json_t *answer)
{
    size_t i;
    json_t *host;
    json_array_foreach (json_object_get(answer, "awayHosts"), i, host) {
        cli_hint(s, "%s is not connected, so its kept volumes are not known.",
                 json_is_string(host) ? json_string_value(host) : "A host");
    }
}

static int keep_selected_rows(struct cli_session *s, json_t *rows)
{
    json_auto_t *all = json_copy(rows);
    CLI_AUTO_SELECTION selection = {0};
    int status = cli_selection_read(s, s->args.words.v[0], all, &selection);
    for (size_t i = json_array_size(rows); i-- > 0;) {
        if (!cli_selection_has_row(&selection, json_array_get(rows, i))) {
            (void)json_array_remove(rows, i);
        }
    }
    return status;
}

int cli_volume_list(struct cli_session *s)
{
    json_auto_t *answer = NULL;
    int status = cli_view_own(s, "/muster/volumes", &answer);
    json_t *volumes = json_object_get(answer, "volumes");
    if (status == CLI_DONE && s->args.words.count > 0) {
        status = keep_selected_rows(s, volumes);
    }
    if (status != CLI_DONE) {
        return status;
    }
    cli_backups_annotate(s, volumes);
    if (s->wants_json) {
        cli_print_json(s, json_is_array(volumes) ? json_incref(volumes) : json_array());
    } else if (json_array_size(volumes) == 0) {
        cli_hint(s, "There are no volumes.");
    } else {
        print_table(s, volumes);
    }
    hint_away(s, answer);
    return CLI_DONE;
}

/* ---- restore and delete ---- */

static bool is_on_node(const struct cli_session *s, const json_t *row)
{
    const char *node =
        cli_value(&s->args, cli_has(&s->args, CLI_AT_NODE) ? CLI_AT_NODE : CLI_ON_NODE);
    return node == NULL || cli_is(row, "host", node) || cli_is(row, "node", node);
}

/* An id is used up by its restore, so this command is safe to repeat. */
static void
hint_restore_command(struct cli_session *s, const json_t *row, const char *app)
{
    cli_hint(s, "  muster volume restore '%s' %s --node=%s  # kept since %s",
             cli_text(row, "id"), app, cli_text(row, "host"), cli_text(row, "keptAt"));
}

/* Kept data has the first names of its volume and its service. */
static void warn_of_unmatched(struct cli_session *s,
                              const struct cli_selection *selection,
                              const json_t *row)
{
    const char *owner, *path = cli_text(row, "path");
    const json_t *volumes;
    if (!cli_selection_has_row(selection, row) ||
        cli_volume_row_kind(row) == MU_COMPOSE_PIN) {
        return;
    }
    cli_hint(s,
             "Warning: The kept volume '%s' of %s is left out, because no such volume is "
             "deployed.",
             path, cli_text(row, "app"));
    json_object_foreach (selection->owners, owner, volumes) {
        if (json_object_get(volumes, path) != NULL) {
            hint_restore_command(s, row, owner);
            return;
        }
    }
    cli_hint(s,
             "Deploy a new project with the volume '%s', and rename it only after this "
             "command:",
             path);
    hint_restore_command(s, row, "APP");
}

/* A kept volume may be what an earlier move or restore has replaced. The cluster does not
 * record that, so only the user can prefer it to a present volume. */
static int
check_nothing_replaced(struct cli_session *s, const json_t *rows, const json_t *kept)
{
    size_t i;
    const json_t *row;
    bool replaces = false;
    json_array_foreach (rows, i, row) {
        replaces |= !cli_is(row, "state", "kept") &&
                    cli_find(kept, "app", cli_text(row, "app")) != NULL;
    }
    if (!replaces) {
        return CLI_DONE;
    }
    cli_error(s, "Nothing is restored, because the present volumes may have newer data.");
    cli_hint(s, "Stop the services, and choose the copies that replace them:");
    json_array_foreach (kept, i, row) {
        /* One volume stands for all of its instance. */
        const json_t *first = cli_find(kept, "instance", cli_text(row, "instance"));
        if (first == NULL || cli_is(first, "path", cli_text(row, "path"))) {
            hint_restore_command(s, row, cli_text(row, "app"));
        }
    }
    return CLI_CONFLICT;
}

/* Collect the kept volumes of a project, a service or PROJECT:NAME. Lenders come first,
 * because the leader refuses them while their borrowers run. */
static int find_selected(struct cli_session *s, const json_t *rows, json_t *out)
{
    CLI_AUTO_SELECTION selection = {0};
    int status = cli_selection_read(s, s->args.words.v[0], rows, &selection);
    status = status != CLI_DONE ? status : cli_selection_check_whole(s, &selection);
    if (status != CLI_DONE) {
        return status;
    }
    size_t i;
    json_t *row;
    json_array_foreach (rows, i, row) {
        const char *owner = cli_text(row, "app");
        const json_t *volumes = json_object_get(selection.owners, owner);
        if (!cli_is(row, "state", "kept") || !is_on_node(s, row) ||
            cli_selection_is_guest_of(&selection, owner)) {
            continue;
        }
        if (json_object_get(volumes, cli_text(row, "path")) == NULL) {
            warn_of_unmatched(s, &selection, row);
            continue;
        }
        const char *other = cli_selection_other_volume(&selection, owner);
        if (other != NULL) {
            cli_error(s,
                      "That would also replace '%s'. Name the project, or the volume %s.",
                      other, cli_text(row, "id"));
            return CLI_FAILED;
        }
        size_t k, at = json_array_size(out);
        const json_t *app;
        json_array_foreach (selection.apps, k, app) {
            if (cli_find(json_object_get(app, "borrows"), "app", owner) != NULL) {
                at = 0;
            }
        }
        (void)json_array_insert(out, at, row);
    }
    return selection.name != NULL ? CLI_DONE : check_nothing_replaced(s, rows, out);
}

/* Collect the rows that the first word names: a volume, or else an instance, or else (if
 * by_app) the kept volumes of an app or of a selection. The caller owns *out. */
static int find(struct cli_session *s, bool by_app, json_t **out)
{
    const char *word = s->args.words.v[0];
    mu_auto_free char *app = cli_app_id(word);
    json_t *answer, *row, *found = json_array();
    int status = cli_view_own(s, "/muster/volumes", &answer);
    if (status != CLI_DONE) {
        json_decref(found);
        return status;
    }
    for (int way = 0; way < (by_app ? 3 : 2) && json_array_size(found) == 0; way++) {
        size_t i;
        json_array_foreach (json_object_get(answer, "volumes"), i, row) {
            bool is_kept = cli_is(row, "state", "kept");
            bool is_meant =
                way == 0   ? cli_is(row, "id", word)
                : way == 1 ? !is_kept && word[0] != '\0' && cli_is(row, "instance", word)
                           : is_kept && cli_is(row, "app", app);
            if (is_meant && is_on_node(s, row)) {
                (void)json_array_append(found, row);
            }
        }
    }
    if (by_app && json_array_size(found) == 0 && s->args.words.count == 1) {
        status = find_selected(s, json_object_get(answer, "volumes"), found);
    }
    if (status != CLI_DONE) {
        json_decref(found);
    } else if (json_array_size(found) == 0) {
        cli_error(s, "There is no volume %s'%s'%s.", by_app ? "" : "with the id ", word,
                  by_app ? ", and no kept volume of such an app" : "");
        cli_hint(s, "'muster volume list' shows all volumes.%s",
                 by_app ? " Deploy a deleted project before you restore it."
                        : " Give the id of the copy that you mean.");
        hint_away(s, answer);
        json_decref(found);
        status = CLI_NOT_FOUND;
    } else {
        *out = found;
    }
    json_decref(answer);
    return status;
}

/* Return true if the rows are one volume, or the volumes of one instance. Otherwise print
 * them. */
static bool require_one(struct cli_session *s, const json_t *rows)
{
    const char *instance = cli_text(json_array_get(rows, 0), "instance");
    for (size_t i = 1; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        /* A move or a restore that fails can leave an older copy of the same volume. */
        bool is_copy = false;
        for (size_t k = 0; k < i && cli_is(row, "state", "kept"); k++) {
            is_copy |= cli_is(json_array_get(rows, k), "path", cli_text(row, "path"));
        }
        if (instance[0] == '\0' || is_copy || !cli_is(row, "instance", instance)) {
            cli_error(s,
                      "'%s' can mean several volumes. Name one by its id, or use --node.",
                      s->args.words.v[0]);
            if (!s->wants_json) {
                print_table(s, rows);
            }
            return false;
        }
    }
    return true;
}

/* Send a request about the volume `id` of `row`. The caller releases *out in any case. */
static int send_about(struct cli_session *s,
                      const char *method,
                      const char *id,
                      const json_t *row,
                      const char *rest,
                      struct cli_reply *out)
{
    mu_auto_free char *volume = cli_encode(id);
    mu_auto_free char *node = cli_encode(cli_text(row, "node"));
    mu_auto_free char *path =
        mu_xasprintf("/muster/volumes/%s%snode=%s", volume, rest, node);
    int status = cli_ask(s, method, path, NULL, out);
    return status == CLI_DONE && !cli_reply_is_good(out) ? cli_reply_explain(s, out)
                                                         : status;
}

/* The command that starts an app without instances. The caller frees it. */
static char *start_command_of(struct cli_session *s, const char *id)
{
    json_auto_t *app = NULL;
    const char *slash = strrchr(id, '/');
    if (slash == NULL || slash == id || cli_view_app(s, id, &app) != CLI_DONE ||
        json_object_get(app, "compose_summary") == NULL) {
        return mu_xasprintf("muster app scale %s 1", id);
    }
    mu_auto_free char *project = mu_xstrndup(id + 1, (size_t)(slash - id - 1));
    /* Of a removed service, only the volumes are left. */
    if (cli_is_volume_owner(json_object_get(app, "definition"))) {
        return mu_xasprintf("muster compose -p %s up -d", project);
    }
    return mu_xasprintf("muster compose -p %s start %s", project, slash + 1);
}

static void tell_restore(struct cli_session *s, const json_t *row, const json_t *answer)
{
    const char *app = cli_text(answer, "app");
    mu_auto_free char *title = cli_volume_title(row);
    if (json_object_get(row, "onlyVolumes") != NULL && cli_is(row, "app", app)) {
        cli_say(s, "The services that mount %s start on %s, with the kept data.", title,
                cli_text(answer, "host"));
    } else {
        cli_say(s, "The next instance of %s starts on %s, with the kept data.", app,
                cli_text(answer, "host"));
    }
    if (json_array_size(json_object_get(answer, "replaces")) > 0) {
        cli_say(s, "It replaces an instance, whose data becomes a kept volume in turn.");
    }
    if (cli_integer(answer, "instances") == 0) {
        mu_auto_free char *start = start_command_of(s, app);
        cli_hint(s, "The data can expire until that instance starts: %s", start);
    } else if (cli_has(&s->args, CLI_DETACH)) {
        mu_auto_free char *scope = cli_volume_scope(row);
        cli_hint(s, "To see what it waits for: muster app why %s",
                 cli_is(row, "app", app) ? scope : app);
    }
}

/* `rows` are the kept volumes of one instance. Appends the response to `out`. */
static int restore_kept(struct cli_session *s, const json_t *rows, json_t *out)
{
    const json_t *row = json_array_get(rows, 0);
    const char *instead = cli_value(&s->args, CLI_INSTEAD_OF);
    mu_auto_free char *id =
        cli_app_id(s->args.words.count > 1 ? s->args.words.v[1] : cli_text(row, "app"));
    mu_auto_free char *app = cli_encode(id);
    mu_auto_free char *replace = cli_encode(instead != NULL ? instead : "");
    mu_auto_free char *rest =
        mu_xasprintf("/restore?app=%s&replace=%s&%s", app, replace,
                     cli_is(row, "id", s->args.words.v[0]) ? "" : "any=true&");
    struct cli_reply r;
    int status = send_about(s, "POST", cli_text(row, "id"), row, rest, &r);
    if (status == CLI_DONE) {
        (void)json_array_append(out, r.json);
    }
    if (status == CLI_DONE && !s->wants_json) {
        tell_restore(s, row, r.json);
    }
    cli_reply_release(&r);
    return status;
}

/* Return one array of rows for each owner. */
static json_t *group_by_owner(const json_t *rows)
{
    size_t i;
    json_t *row, *groups = json_object();
    json_array_foreach (rows, i, row) {
        const char *owner = cli_text(row, "app");
        if (json_object_get(groups, owner) == NULL) {
            (void)json_object_set_new(groups, owner, json_array());
        }
        (void)json_array_append(json_object_get(groups, owner), row);
    }
    return groups;
}

struct kept_restores {
    struct cli_status_line line;
    json_t *responses; /* of the apps that want an instance */
};

/* A callback of cli_wait(). The instance that a restore replaces may still look ready. */
static int look_at_kept_restores(void *arg)
{
    struct kept_restores *w = arg;
    size_t i;
    const json_t *row;
    json_auto_t *list = NULL;
    bool is_pending = false;
    int status = cli_view_own(w->line.s, "/muster/volumes", &list);
    json_array_foreach (json_object_get(list, "volumes"), i, row) {
        is_pending |= cli_is(row, "state", "restoring") &&
                      cli_find(w->responses, "app", cli_text(row, "app")) != NULL;
    }
    if (status == CLI_DONE) {
        struct mu_strings unready = {0};
        status = cli_volumes_await_users(w->line.s, NULL, w->responses, &unready);
        mu_strings_release(&unready);
    }
    return status == CLI_DONE && is_pending ? CLI_LOOK_AGAIN : status;
}

static int await_kept_restores(struct cli_session *s, const json_t *responses)
{
    size_t i;
    json_t *response;
    json_auto_t *awaited = json_array();
    json_array_foreach (responses, i, response) {
        if (cli_integer(response, "instances") > 0) {
            (void)json_array_append(awaited, response);
        }
    }
    if (json_array_size(awaited) == 0) {
        return CLI_DONE;
    }
    struct kept_restores w = {.responses = awaited};
    cli_status_line_begin(&w.line, s, "The restore");
    int status = cli_wait(&w.line, look_at_kept_restores, &w);
    cli_status_line_release(&w.line);
    if (status == CLI_TIMED_OUT) {
        cli_hint(s,
                 "Timed out. The restore continues, and 'muster volume list' shows it.");
    }
    return status;
}

int cli_volume_restore(struct cli_session *s)
{
    if (cli_has(&s->args, CLI_FROM_BACKUP)) {
        return cli_volume_operate(s);
    }
    if (cli_has(&s->args, CLI_FORCE_MOVE) || cli_has(&s->args, CLI_EMPTY_REST)) {
        cli_error(s, "--empty-rest and --force need --backup.");
        return CLI_USAGE;
    }
    json_auto_t *found = NULL, *responses = json_array();
    int status = find(s, true, &found);
    json_auto_t *groups = group_by_owner(found);
    const char *owner;
    const json_t *rows;
    json_object_foreach (groups, owner, rows) {
        if (!require_one(s, rows)) {
            return CLI_USAGE;
        }
    }
    json_object_foreach (groups, owner, rows) {
        if (status == CLI_DONE) {
            status = restore_kept(s, rows, responses);
        }
        if (status != CLI_DONE && json_object_size(groups) > 1) {
            mu_auto_free char *scope = cli_volume_scope(json_array_get(rows, 0));
            cli_hint(s, "Not restored: the volumes of %s.", scope);
            hint_restore_command(s, json_array_get(rows, 0), owner);
        }
    }
    if (status == CLI_DONE && !cli_has(&s->args, CLI_DETACH)) {
        status = await_kept_restores(s, responses);
    }
    if (s->wants_json && json_object_size(groups) > 1) {
        cli_print_json(s, json_pack("{s:O}", "restores", responses));
    } else if (s->wants_json && status == CLI_DONE) {
        cli_print_json(s, json_incref(json_array_get(responses, 0)));
    }
    return status;
}

int cli_volume_delete(struct cli_session *s)
{
    json_t *rows = NULL;
    int status = find(s, false, &rows);
    if (status != CLI_DONE || !require_one(s, rows)) {
        json_decref(rows);
        return status != CLI_DONE ? status : CLI_USAGE;
    }
    bool cancels = cli_is(json_array_get(rows, 0), "state", "restoring");
    if (!cancels && !cli_has(&s->args, CLI_YES) && isatty(STDIN_FILENO) == 1) {
        if (!s->wants_json) {
            print_table(s, rows);
        }
        bool is_current =
            json_is_true(json_object_get(json_array_get(rows, 0), "current"));
        if (!cli_confirm_if_interactive(
                s, is_current ? "This is the current data, and the service would start "
                                "empty. Destroy it for good?"
                              : "Destroy this data for good?")) {
            cli_error(s, "Nothing was deleted.");
            json_decref(rows);
            return CLI_FAILED;
        }
    }
    struct cli_reply r;
    status =
        send_about(s, "DELETE", s->args.words.v[0], json_array_get(rows, 0), "?", &r);
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:O}", "deleted", rows));
    } else if (status == CLI_DONE && cancels) {
        cli_say(s, "The restore is cancelled, and its data stays kept.");
    } else if (status == CLI_DONE) {
        cli_say(s, "%s is deleted.", s->args.words.v[0]);
    }
    cli_reply_release(&r);
    json_decref(rows);
    return status;
}
