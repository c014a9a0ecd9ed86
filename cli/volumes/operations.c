/* See operations.h. */
#include "cli/volumes/operations.h"

#include <errno.h>
#include <string.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/commands/readiness.h"
#include "cli/connection/addresses.h"
#include "cli/connection/views.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/orders.h"
#include "cli/volumes/origins.h"
#include "cli/volumes/snapshots.h"
#include "cli/volumes/sources.h"
#include "cli/volumes/titles.h"

/* ---- following ---- */

struct followed_operations {
    struct cli_status_line *line;
    json_t *all; /* each as it was seen last */
};

static void tell_operation_end(struct cli_session *s, const json_t *o)
{
    char size[CLI_AMOUNT_TEXT];
    mu_auto_free char *text = cli_operation_text(s, o);
    if (cli_is(o, "state", "failed")) {
        cli_error(s, "%s has failed: %s", text, cli_text(o, "reason"));
        return;
    }
    const char *backup = cli_text(o, "backup");
    double bytes = cli_number(o, "bytes"), pause_s = cli_number(o, "pauseMs") / 1000;
    mu_auto_free char *paused = mu_xasprintf(" The app paused for %.2f s.", pause_s);
    if (!s->wants_json) {
        cli_say(s, "%s is done%s%s%s%s.%s", text, backup[0] != '\0' ? ": backup " : "",
                backup, bytes > 0 ? ", " : "",
                bytes > 0 ? cli_format_bytes(bytes, size) : "",
                pause_s > 0 ? paused : "");
    }
    if (cli_text(o, "note")[0] != '\0') {
        cli_hint(s, "Note: %s", cli_text(o, "note"));
    }
    if (cli_is(o, "cluster", "saving") || cli_is(o, "cluster", "failed")) {
        cli_hint(s,
                 "Warning: the target does not have the cluster's present state yet, "
                 "which 'muster backup recover' needs. See 'muster backup target list'.");
    }
}

static bool is_awaited(const json_t *o)
{
    return cli_operation_runs(o) || cli_is(o, "cluster", "saving");
}

/* Read one operation again. Returns like a callback of cli_wait(). */
static int refresh_operation(struct followed_operations *f, size_t index)
{
    struct cli_session *s = f->line->s;
    struct cli_answer a = {0};
    struct mu_error err;
    mu_auto_free char *id = cli_encode(cli_text(json_array_get(f->all, index), "id"));
    mu_auto_free char *path = mu_xasprintf("/muster/backups/operations/%s", id);
    int rc = cli_client_call(s->client, "GET", path, NULL, &a, &err);
    json_auto_t *o =
        rc == 0 ? json_loadb(mu_buf_str(&a.body), a.body.len, JSON_ALLOW_NUL, NULL)
                : NULL;
    mu_buf_release(&a.body);
    if (rc < 0 || a.status >= 500) {
        return rc == -ECANCELED ? CLI_INTERRUPTED : CLI_LOOK_NO_ANSWER;
    }
    if (a.status != 200 || !json_is_object(o)) {
        cli_status_line_clear(f->line);
        cli_error(s, "The leader does not report the result of the operation %s. %s", id,
                  cli_text(o, "message"));
        return CLI_FAILED;
    }
    (void)json_array_set(f->all, index, o);
    return CLI_LOOK_AGAIN;
}

static int look_at_operations(void *arg)
{
    enum { SHOWN_MAX = 5 };
    struct followed_operations *f = arg;
    mu_auto_free char *lines = mu_xstrdup("");
    size_t running = 0;
    for (size_t i = 0; i < json_array_size(f->all); i++) {
        int result = is_awaited(json_array_get(f->all, i)) ? refresh_operation(f, i)
                                                           : CLI_LOOK_AGAIN;
        if (result != CLI_LOOK_AGAIN) {
            return result;
        }
        const json_t *o = json_array_get(f->all, i);
        if (is_awaited(o) && running++ < SHOWN_MAX) {
            mu_auto_free char *text = cli_operation_text(f->line->s, o);
            mu_auto_free char *before = lines;
            lines = mu_xasprintf(
                "%s%s%s\n", before, text,
                cli_operation_runs(o) ? "" : ": the leader saves the cluster's state");
        }
    }
    if (running > 0) {
        cli_status_line_show(f->line, lines);
    }
    return running > 0 ? CLI_LOOK_AGAIN : CLI_DONE;
}

/* Updates the items of `all`. Returns the exit status of the wait alone. */
static int await_operations(struct cli_status_line *line, json_t *all)
{
    static const int signals[] = {SIGINT, 0};
    struct cli_session *s = line->s;
    cli_interrupt_open(&s->interrupt, signals);
    int status =
        cli_wait(line, look_at_operations, &(struct followed_operations){line, all});
    cli_interrupt_close(&s->interrupt);
    cli_status_line_clear(line);
    if (status == CLI_UNREACHABLE) {
        cli_error(s, "No master has responded for a minute.");
    }
    /* A backup has its data, even if the leader still saves the cluster's state. */
    bool runs = false;
    for (size_t i = 0; i < json_array_size(all); i++) {
        runs |= cli_operation_runs(json_array_get(all, i));
    }
    return status == CLI_TIMED_OUT && !runs ? CLI_DONE : status;
}

static bool has_failed_operation(const json_t *all)
{
    return cli_find(all, "state", "failed") != NULL;
}

/* Say how each operation has ended, or that it goes on. Returns the exit status. */
static int
tell_operations(struct cli_session *s, const json_t *all, bool waits, int status)
{
    size_t i;
    const json_t *o;
    json_array_foreach (all, i, o) {
        if (!cli_operation_runs(o)) {
            tell_operation_end(s, o);
        } else if (status != CLI_FAILED && (waits || !s->wants_json)) {
            mu_auto_free char *text = cli_operation_text(s, o);
            (waits ? cli_hint : cli_say)(s, "%s", text);
            cli_hint(s,
                     "It continues, and 'muster volume backups' shows it. To stop it: "
                     "muster volume cancel %s",
                     cli_text(o, "id"));
        }
    }
    return status == CLI_DONE && has_failed_operation(all) ? CLI_FAILED : status;
}

static int follow_operations(struct cli_status_line *line, json_t *all, bool waits)
{
    int status = waits ? await_operations(line, all) : CLI_DONE;
    return tell_operations(line->s, all, waits, status);
}

/* ---- the end of a restore or a move ---- */

int cli_volumes_await_users(struct cli_session *s,
                            const char *group,
                            const json_t *owners,
                            struct mu_strings *out_unready)
{
    size_t i, k;
    const json_t *app, *loan;
    json_auto_t *list = NULL, *ids = json_object();
    int status = cli_get(s, "/v2/apps?embed=apps.muster", &list);
    json_array_foreach (json_object_get(list, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        bool is_meant = group != NULL && cli_is_below(id, group);
        json_array_foreach (json_object_get(app, "borrows"), k, loan) {
            is_meant |= cli_find(owners, "app", cli_text(loan, "app")) != NULL;
        }
        if (is_meant) {
            (void)json_object_set_new(ids, id, json_true());
        }
    }
    /* The list has no pods. */
    json_array_foreach (owners, i, app) {
        (void)json_object_set_new(ids, cli_text(app, "app"), json_true());
    }
    const struct cli_readiness wish = {.group = "/", .ids = ids, .has_restarted = true};
    return status != CLI_DONE ? status : cli_await_readiness(s, wish, out_unready);
}

/* Mark the finished operation as failed, here and in the leader's record. `unready` may
 * be NULL. */
static void
report_operation_failure(struct cli_session *s, json_t *o, const char *unready)
{
    mu_auto_free char *id = cli_encode(cli_text(o, "id"));
    mu_auto_free char *path = mu_xasprintf("/muster/backups/operations/%s/failure", id);
    json_auto_t *report = json_pack("{s:s*}", "app", unready);
    struct cli_reply r;
    if (cli_ask(s, "POST", path, report, &r) == CLI_DONE && cli_reply_is_good(&r)) {
        (void)json_object_update(o, r.json);
    } else {
        (void)json_object_set_new(o, "state", json_string("failed"));
        (void)json_object_set_new(
            o, "reason",
            json_string(
                "the data is in place, but not all services are ready. The leader "
                "has not recorded this, and lists the operation as done"));
    }
    cli_reply_release(&r);
}

/* The data is in place. Wait for the selected services, and for all that use the data. */
static int conclude_operations(struct cli_session *s,
                               const char *group,
                               const json_t *orders,
                               json_t *all)
{
    struct mu_strings unready = {0};
    /* The services cannot start if their host lacks the release's files. */
    int status = cli_find(orders, "kind", "restore") != NULL
                     ? cli_snapshots_confirm_restore(s, orders)
                     : CLI_DONE;
    if (status == CLI_DONE) {
        status = cli_volumes_await_users(s, group, orders, &unready);
    }
    for (size_t i = 0;
         (status == CLI_FAILED || status == CLI_TIMED_OUT) && i < json_array_size(all);
         i++) {
        report_operation_failure(s, json_array_get(all, i),
                                 unready.count > 0 ? unready.v[0] : NULL);
    }
    mu_strings_release(&unready);
    return status;
}

/* ---- commands ---- */

static int finish_operations(struct cli_session *s, json_t *answer)
{
    struct cli_status_line line;
    cli_status_line_begin(&line, s, "The operation");
    int status = follow_operations(&line, json_object_get(answer, "operations"),
                                   !cli_has(&s->args, CLI_DETACH));
    cli_status_line_release(&line);
    if (s->wants_json) {
        cli_print_json(s, json_incref(answer));
    }
    return status;
}

/* Has an app inside this group an instance with volumes? */
static bool is_project_with_volumes(const json_t *volumes, const char *id)
{
    size_t i;
    const json_t *row;
    bool is = false;
    json_array_foreach (volumes, i, row) {
        is |= cli_volume_is_of_instance(row) && cli_is_below(cli_text(row, "app"), id) &&
              !cli_is(row, "app", id);
    }
    return is;
}

/* Begin a backup of each instance. One refusal does not hold the others back. */
static int back_up_project(struct cli_session *s,
                           const json_t *volumes,
                           const char *id,
                           json_t *order)
{
    size_t i;
    const json_t *row;
    json_auto_t *known = NULL, *begun = json_array();
    int status = cli_backups_ask(s, "GET", "", NULL, &known);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *instances = json_object_get(known, "instances");
    json_array_foreach (volumes, i, row) {
        const char *app = cli_text(row, "app");
        if (cli_volume_is_of_instance(row) && cli_is_below(app, id) &&
            cli_find(instances, "app", app) == NULL) {
            mu_auto_free char *title = cli_volume_title(row);
            cli_hint(s,
                     "Warning: The volume %s is not saved, because it has no 'backup'.",
                     title);
        }
    }
    json_array_foreach (instances, i, row) {
        json_auto_t *answer = NULL;
        if (cli_is_below(cli_text(row, "app"), id) && status != CLI_UNREACHABLE) {
            (void)json_object_set(order, "app", json_object_get(row, "app"));
            (void)json_object_set_new(order, "instance",
                                      json_string(cli_text(row, "instance")));
            int result = cli_backups_ask(s, "POST", "/operations", order, &answer);
            status = result != CLI_DONE ? result : status;
            (void)json_array_extend(
                begun, json_object_get(answer, "operations")); /* none after a refusal */
        }
    }
    if (json_array_size(begun) == 0) {
        cli_error(s, "No volume of %s is saved.", id);
        return status != CLI_DONE ? status : CLI_FAILED;
    }
    json_auto_t *all = json_pack("{s:O}", "operations", begun);
    int result = finish_operations(s, all);
    return result != CLI_DONE ? result : status;
}

/* Send the later moves of the same tied set to the host that the leader has chosen. */
static void
follow_first_move(const json_t *apps, const json_t *move, const json_t *orders)
{
    size_t i;
    json_t *order;
    json_auto_t *tied = json_object();
    cli_collect_tied(apps, cli_text(move, "app"), tied);
    json_array_foreach (orders, i, order) {
        if (json_object_get(order, "node") == NULL &&
            json_object_get(tied, cli_text(order, "app")) != NULL) {
            (void)json_object_set_new(order, "node", json_string(cli_text(move, "to")));
        }
    }
}

static bool has_repeated_app(const json_t *orders)
{
    size_t i;
    const json_t *order;
    bool has = false;
    json_array_foreach (orders, i, order) {
        has |= cli_find(orders, "app", cli_text(order, "app")) != order;
    }
    return has;
}

/* One operation at a time, because the host of a borrower follows from its lenders'. */
static int run_orders(struct cli_session *s,
                      const struct cli_selection *selection,
                      const json_t *orders)
{
    bool waits = !cli_has(&s->args, CLI_DETACH);
    bool moves = cli_find(orders, "kind", "move") != NULL;
    if (!waits && has_repeated_app(orders)) {
        cli_error(
            s, "These backups are restored one after the other, so leave out --detach.");
        return CLI_USAGE;
    }
    if (!waits && moves && json_array_size(orders) > 1) {
        cli_error(s, "These volumes move one after the other, so leave out --detach.");
        return CLI_USAGE;
    }
    struct cli_status_line line;
    json_auto_t *all = json_array();
    int status = CLI_DONE;
    size_t next = 0;
    cli_status_line_begin(&line, s, "The operation");
    while (status == CLI_DONE && !has_failed_operation(all) &&
           next < json_array_size(orders)) {
        json_auto_t *answer = NULL;
        status = cli_backups_ask(s, "POST", "/operations", json_array_get(orders, next++),
                                 &answer);
        if (status != CLI_DONE) {
            break;
        }
        json_t *begun = json_object_get(answer, "operations");
        status = waits ? await_operations(&line, begun) : CLI_DONE;
        (void)json_array_extend(all, begun);
        if (moves) {
            follow_first_move(selection->apps, json_array_get(begun, 0), orders);
        }
    }
    cli_status_line_release(&line);
    bool is_complete = status == CLI_DONE && !has_failed_operation(all);
    if (is_complete && waits && (moves || cli_find(orders, "kind", "restore") != NULL)) {
        status = conclude_operations(s, selection->name == NULL ? selection->id : NULL,
                                     orders, all);
    }
    status = tell_operations(s, all, waits, status);
    for (; next < json_array_size(orders); next++) {
        const json_t *order = json_array_get(orders, next);
        mu_auto_free char *title = cli_selection_title(selection, cli_text(order, "app"));
        cli_hint(s, "Not begun: the %s of %s.", cli_text(order, "kind"), title);
    }
    if (!is_complete && moves && json_array_size(orders) > 1) {
        cli_hint(s,
                 "A service is down while its volumes are on different hosts. To bring "
                 "them together, repeat the command with --to.");
    }
    if (s->wants_json && json_array_size(all) > 0) {
        cli_print_json(s, json_pack("{s:O}", "operations", all));
    }
    return status;
}

/* Nothing begins unless all orders pass. */
static int check_orders(struct cli_session *s, const json_t *orders)
{
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(orders); i++) {
        status = cli_orders_check_retention(s, json_array_get(orders, i));
    }
    return status;
}

static json_t *sort_lenders_first(const json_t *apps, const json_t *orders)
{
    size_t i;
    json_t *order, *sorted = json_array();
    json_array_foreach (orders, i, order) {
        cli_orders_insert(apps, sorted, order);
    }
    return sorted;
}

static int restore_elsewhere(struct cli_session *s, const json_t *rows)
{
    CLI_AUTO_SELECTION selection = {0};
    json_auto_t *backups = NULL, *planned = json_array();
    mu_auto_free char *from = cli_app_id(s->args.words.v[0]);
    if (strchr(from, ':') != NULL || strchr(s->args.words.v[1], ':') != NULL) {
        cli_error(
            s, "Name two projects or two apps. A restore covers all volumes of an app.");
        return CLI_USAGE;
    }
    int status = cli_backups_ask(s, "GET", "", NULL, &backups);
    status = status != CLI_DONE
                 ? status
                 : cli_selection_read(s, s->args.words.v[1], rows, &selection);
    const struct cli_sources sources = {s, &selection, backups, from};
    status = status != CLI_DONE ? status : cli_origins_plan(&sources, planned);
    json_auto_t *orders = sort_lenders_first(selection.apps, planned);
    status = status != CLI_DONE ? status : cli_sources_check(&sources, orders);
    status = status != CLI_DONE ? status : check_orders(s, orders);
    return status != CLI_DONE ? status : run_orders(s, &selection, orders);
}

/* Replace each order with those for the backups that have its volumes. */
static int follow_sources(struct cli_session *s,
                          const struct cli_selection *selection,
                          json_t *orders)
{
    size_t i;
    json_t *order;
    json_auto_t *backups = NULL, *planned = json_copy(orders);
    int status = cli_backups_ask(s, "GET", "", NULL, &backups);
    const struct cli_sources sources = {s, selection, backups, NULL};
    (void)json_array_clear(orders);
    json_array_foreach (planned, i, order) {
        json_auto_t *parts = json_array();
        if (cli_is(order, "backup", "latest") &&
            cli_sources_split(&sources, order, parts)) {
            (void)json_array_extend(orders, parts);
        } else {
            cli_sources_adapt(&sources, order, orders);
        }
    }
    return status != CLI_DONE ? status : cli_sources_check(&sources, orders);
}

int cli_volume_operate(struct cli_session *s)
{
    const char *word = s->args.words.v[0],
               *instance = cli_value(&s->args, CLI_INSTEAD_OF);
    json_auto_t *list = NULL;
    int status = cli_view_own(s, "/muster/volumes", &list);
    if (status != CLI_DONE) {
        return status;
    }
    if (s->args.words.count > 1) {
        return restore_elsewhere(s, json_object_get(list, "volumes"));
    }
    size_t i;
    const json_t *row;
    const char *owner = word;
    json_array_foreach (json_object_get(list, "volumes"), i, row) {
        if (instance == NULL && cli_volume_is_of_instance(row) &&
            (cli_is(row, "id", word) || cli_is(row, "instance", word))) {
            owner = cli_text(row, "app");
            instance = cli_text(row, "instance");
        }
    }
    mu_auto_free char *app = cli_app_id(owner);
    json_auto_t *order = json_pack(
        "{s:s, s:s, s:s*, s:s*, s:s*, s:b}", "kind", strchr(s->command->name, ' ') + 1,
        "app", app, "instance", instance, "backup", cli_value(&s->args, CLI_FROM_BACKUP),
        "node",
        cli_value(&s->args, cli_has(&s->args, CLI_TO_NODE) ? CLI_TO_NODE : CLI_AT_NODE),
        "force", cli_has(&s->args, CLI_FORCE_MOVE));
    if (order == NULL) {
        cli_error(s, "The arguments are not valid UTF-8.");
        return CLI_USAGE;
    }
    if (cli_has(&s->args, CLI_ACCEPT_SIZE)) {
        (void)json_object_set_new(order, "acceptSize", json_true());
    }
    if (cli_has(&s->args, CLI_EMPTY_REST)) {
        (void)json_object_set_new(order, "emptyRest", json_true());
    }
    if (cli_is(order, "kind", "backup") &&
        is_project_with_volumes(json_object_get(list, "volumes"), app)) {
        return back_up_project(s, json_object_get(list, "volumes"), app, order);
    }
    CLI_AUTO_SELECTION selection = {.rows = json_object_get(list, "volumes")};
    json_auto_t *orders = json_array();
    /* The leader itself adds the holders to the backup of a service. */
    if (instance == NULL &&
        (!cli_is(order, "kind", "backup") || strchr(word, ':') != NULL)) {
        status =
            cli_selection_read(s, word, json_object_get(list, "volumes"), &selection);
        if (status == CLI_DONE) {
            status = cli_orders_plan(s, &selection, order, orders);
        }
    }
    if (json_array_size(orders) == 0) {
        (void)json_array_append(orders, order);
    }
    if (status == CLI_DONE && instance == NULL && cli_is(order, "kind", "restore")) {
        status = follow_sources(s, &selection, orders);
    }
    status = status != CLI_DONE ? status : check_orders(s, orders);
    return status != CLI_DONE ? status : run_orders(s, &selection, orders);
}

/* Lend the row of the app, or of an app in the project, that has this backup. */
static const json_t *
find_backup_owner(const json_t *known, const char *app, const char *id)
{
    static const char *const lists[] = {"instances", "former"};
    for (size_t k = 0; k < MU_COUNT_OF(lists); k++) {
        size_t i;
        const json_t *row;
        json_array_foreach (json_object_get(known, lists[k]), i, row) {
            if ((cli_is(row, "app", app) || cli_is_below(cli_text(row, "app"), app)) &&
                cli_find(json_object_get(row, "backups"), "id", id) != NULL) {
                return row;
            }
        }
    }
    return NULL;
}

int cli_volume_forget(struct cli_session *s)
{
    const char *word = s->args.words.v[0], *id = s->args.words.v[1];
    mu_auto_free char *app = cli_app_id(word);
    json_auto_t *known = NULL, *answer = NULL;
    int status = cli_backups_ask(s, "GET", "", NULL, &known);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *row = find_backup_owner(known, app, id);
    if (row == NULL) {
        cli_error(s, "%s has no backup '%s'. See 'muster volume backups %s'.", app, id,
                  word);
        return CLI_NOT_FOUND;
    }
    mu_auto_free char *title = cli_backup_title(s, row);
    mu_auto_free char *question = mu_xasprintf(
        "Destroy the backup %s of %s, made at %s, for good?", id, title,
        cli_text(cli_find(json_object_get(row, "backups"), "id", id), "time"));
    if (!cli_has(&s->args, CLI_YES) && !cli_confirm(s, question)) {
        cli_error(s, "Nothing was deleted.");
        return CLI_FAILED;
    }
    json_auto_t *order =
        json_pack("{s:s, s:s, s:s, s:b}", "kind", "delete", "app", cli_text(row, "app"),
                  "backup", id, "force", cli_has(&s->args, GUARD_DATA_LOSS));
    status = cli_backups_ask(s, "POST", "/operations", order, &answer);
    return status != CLI_DONE ? status : finish_operations(s, answer);
}

/* From the switch on, only the end of an operation shows what a cancel has done. */
static bool is_past_switch(const json_t *o)
{
    return cli_is(o, "state", "switching") || cli_is(o, "state", "starting") ||
           cli_is(o, "state", "going back");
}

/* Wait for the end of a cancelled operation, and say where that leaves the instance. */
static int follow_cancelled(struct cli_session *s, json_t *o)
{
    json_auto_t *one = json_pack("[O]", o);
    struct cli_status_line line;
    cli_status_line_begin(&line, s, "The operation");
    int status =
        cli_wait(&line, look_at_operations, &(struct followed_operations){&line, one});
    cli_status_line_clear(&line);
    cli_status_line_release(&line);
    if (status != CLI_DONE) {
        cli_error(s, "The instance may be down. See 'muster volume backups'.");
        return status;
    }
    (void)json_object_del(o, "note");
    (void)json_object_update(o, json_array_get(one, 0));
    mu_auto_free char *text = cli_operation_text(s, o);
    if (json_is_true(json_object_get(o, "down"))) {
        cli_error(s, "%s cannot be undone: %s", text, cli_text(o, "reason"));
        return CLI_FAILED;
    }
    if (!s->wants_json && cli_is(o, "state", "done")) {
        cli_say(s, "%s was done already.", text);
    } else if (!s->wants_json) {
        cli_say(s, "%s has ended: %s.", text, cli_text(o, "reason"));
    }
    return CLI_DONE;
}

int cli_volume_cancel(struct cli_session *s)
{
    const char *word = s->args.words.v[0];
    mu_auto_free char *app = cli_app_id(word);
    json_auto_t *all = NULL;
    json_auto_t *cancelled = json_array();
    int status = cli_backups_ask(s, "GET", "", NULL, &all);
    size_t i;
    const json_t *o;
    json_array_foreach (json_object_get(all, "operations"), i, o) {
        if (!cli_operation_runs(o) ||
            (!cli_is(o, "id", word) && !cli_is(o, "app", app))) {
            continue;
        }
        mu_auto_free char *id = cli_encode(cli_text(o, "id"));
        mu_auto_free char *path = mu_xasprintf("/operations/%s", id);
        json_t *after = NULL;
        int result = cli_backups_ask(s, "DELETE", path, NULL, &after);
        if (result != CLI_DONE) {
            status = result;
            continue;
        }
        if (is_past_switch(after)) {
            result = follow_cancelled(s, after);
            status = result != CLI_DONE ? result : status;
        } else if (!s->wants_json) {
            cli_say(s, "The operation %s (%s of %s) %s.", id, cli_text(o, "kind"),
                    cli_text(o, "app"),
                    cli_is(after, "state", "done")     ? "was done already"
                    : cli_is(after, "state", "failed") ? "has failed already"
                                                       : "is cancelled");
        }
        (void)json_array_append_new(cancelled, after);
    }
    if (status == CLI_DONE && json_array_size(cancelled) == 0) {
        cli_error(s, "No running operation has the app or the id '%s'.", word);
        cli_hint(s, "'muster volume backups' shows the running operations.");
        status = CLI_NOT_FOUND;
    } else if (s->wants_json && json_array_size(cancelled) > 0) {
        cli_print_json(s, json_pack("{s:O}", "operations", cancelled));
    }
    return status;
}

/* ---- all instances of a host ---- */

/* Return the order for the next move, or NULL. It follows from the cluster's state alone,
 * so a repeated command goes on where an interrupted one has stopped. */
static json_t *next_move(const json_t *volumes, const json_t *apps, const char *node)
{
    size_t i;
    const json_t *row, *next = NULL, *loans = NULL, *ahead = NULL;
    json_array_foreach (volumes, i, row) {
        /* Lenders go first, because a borrower can start only beside them. */
        const json_t *own =
            json_object_get(cli_find(apps, "id", cli_text(row, "app")), "borrows");
        if (cli_volume_is_of_instance(row) && cli_is(row, "node", node) &&
            (next == NULL || cli_find(loans, "app", cli_text(row, "app")) != NULL ||
             (json_array_size(loans) > 0 && json_array_size(own) == 0))) {
            next = row;
            loans = own;
        }
    }
    if (next == NULL) {
        return NULL;
    }
    json_auto_t *tied = json_object();
    cli_collect_tied(apps, cli_text(next, "app"), tied);
    bool shares = json_object_size(tied) > 1, is_pinned = false;
    json_array_foreach (volumes, i, row) {
        /* Only a person may decide to leave a path of the host behind. */
        is_pinned |= cli_volume_is_of_instance(row) && cli_is(row, "node", node) &&
                     json_object_get(tied, cli_text(row, "app")) != NULL &&
                     cli_volume_row_kind(row) == MU_COMPOSE_PIN;
        if (shares && cli_volume_is_of_instance(row) && !cli_is(row, "node", node) &&
            json_object_get(tied, cli_text(row, "app")) != NULL &&
            (ahead == NULL || cli_is(ahead, "state", "idle"))) {
            ahead = row;
        }
    }
    return json_pack("{s:s, s:s, s:s, s:O*, s:b}", "kind", "move", "app",
                     cli_text(next, "app"), "instance", cli_text(next, "instance"),
                     "node", json_object_get(ahead, "node"), "force",
                     shares && !is_pinned);
}

/* Return the running moves that take an instance away from the node. */
static json_t *
moves_from(const json_t *operations, const json_t *volumes, const char *node)
{
    size_t i;
    json_t *o, *moves = json_array();
    json_array_foreach (operations, i, o) {
        if (cli_operation_runs(o) && cli_is(o, "kind", "move") &&
            cli_is(cli_find(volumes, "instance", cli_text(o, "instance")), "node",
                   node)) {
            (void)json_array_append(moves, o);
        }
    }
    return moves;
}

/* Return the rows of the copies that moves have left on the node. They include the moves
 * of an earlier command that has failed. */
static json_t *find_old_copies(const json_t *volumes, const char *node)
{
    size_t i;
    json_t *row, *copies = json_array();
    json_auto_t *in_use = json_array();
    json_array_foreach (volumes, i, row) {
        if (cli_volume_is_of_instance(row)) {
            (void)json_array_append(in_use, row);
        }
    }
    json_array_foreach (volumes, i, row) {
        if (cli_is(row, "node", node) && cli_volume_is_given_up(row) &&
            cli_find(in_use, "app", cli_text(row, "app")) != NULL) {
            (void)json_array_append(copies, row);
        }
    }
    return copies;
}

/* The moves of a drain are unrelated, so a service fails only those of its own data. */
static int await_moved_services(struct cli_session *s,
                                const json_t *apps,
                                json_t *owners,
                                json_t *moves)
{
    size_t i;
    json_t *move;
    struct mu_strings unready = {0};
    (void)json_array_extend(owners, moves);
    int status = json_array_size(owners) > 0
                     ? cli_volumes_await_users(s, NULL, owners, &unready)
                     : CLI_DONE;
    json_array_foreach (moves, i, move) {
        const char *app = cli_text(move, "app");
        for (size_t k = 0; k < unready.count; k++) {
            const json_t *loans =
                json_object_get(cli_find(apps, "id", unready.v[k]), "borrows");
            if (strcmp(unready.v[k], app) == 0 || cli_find(loans, "app", app) != NULL) {
                report_operation_failure(s, move, unready.v[k]);
                tell_operation_end(s, move);
                break;
            }
        }
    }
    if (unready.count > 0) {
        cli_hint(s, "This host may have the last working copy of that data. To drain it "
                    "anyway, leave out --move-volumes.");
    }
    mu_strings_release(&unready);
    return status;
}

int cli_volumes_move_away(struct cli_status_line *line, const char *node)
{
    struct cli_session *s = line->s;
    json_auto_t *all = json_array();
    int status = CLI_DONE;
    while (status == CLI_DONE) {
        json_auto_t *backups = NULL;
        json_auto_t *list = NULL;
        json_auto_t *apps = NULL;
        json_auto_t *begun = NULL;
        status = cli_backups_ask(s, "GET", "", NULL, &backups);
        status =
            status != CLI_DONE ? status : cli_get(s, "/v2/apps?embed=apps.muster", &apps);
        status = status != CLI_DONE ? status : cli_view_own(s, "/muster/volumes", &list);
        const json_t *volumes = json_object_get(list, "volumes");
        json_auto_t *moves =
            moves_from(json_object_get(backups, "operations"), volumes, node);
        if (json_array_size(moves) == 0) {
            json_auto_t *order = next_move(volumes, json_object_get(apps, "apps"), node);
            /* A borrower can start only after the last move. */
            if (order == NULL && status == CLI_DONE) {
                json_auto_t *copies = find_old_copies(volumes, node);
                return await_moved_services(s, json_object_get(apps, "apps"), copies,
                                            all);
            }
            if (order == NULL) {
                break;
            }
            status = cli_backups_ask(s, "POST", "/operations", order, &begun);
            (void)json_array_extend(moves, json_object_get(begun, "operations"));
        }
        status = status != CLI_DONE ? status : follow_operations(line, moves, true);
        (void)json_array_extend(all, moves);
    }
    return status;
}
