/* See backups.h. */
#include "cli/volumes/backups.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/volumes/titles.h"
#include "system/clock.h"

int cli_backups_ask(struct cli_session *s,
                    const char *method,
                    const char *rest,
                    const json_t *body,
                    json_t **out)
{
    struct cli_reply r;
    mu_auto_free char *path = mu_xasprintf("/muster/backups%s", rest);
    int status = cli_ask(s, method, path, body, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "Backups and moves of volumes need a master with "
                     "the extension backups.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        *out = json_incref(r.json);
    }
    cli_reply_release(&r);
    return status;
}

bool cli_operation_runs(const json_t *operation)
{
    return !cli_is(operation, "state", "done") && !cli_is(operation, "state", "failed");
}

char *cli_operation_text(const struct cli_session *s, const json_t *operation)
{
    const json_t *o = operation;
    bool runs = cli_operation_runs(o);
    const char *host = cli_text(o, cli_is(o, "kind", "backup") ? "from" : "to");
    const char *place = cli_is(o, "kind", "move") ? " to " : " on ";
    const char *note = runs ? cli_text(o, "note") : "";
    mu_auto_free char *title = cli_backup_title(s, o);
    const char *noun = cli_is(o, "kind", "verify") ? "test restore" : cli_text(o, "kind");
    return mu_xasprintf("The %s of %s%s%s%s%s%s%s",
                        cli_is(o, "kind", "delete") ? "deletion of a backup" : noun,
                        title, host[0] != '\0' ? place : "", host, runs ? ": " : "",
                        runs ? cli_text(o, "state") : "", note[0] != '\0' ? ", " : "",
                        note);
}

/* ---- for other commands ---- */

/* Return the instances that have `backup`, or NULL. Prints nothing. */
static json_t *peek_at_backups(struct cli_session *s)
{
    struct cli_answer a = {0};
    struct mu_error err;
    json_auto_t *all =
        cli_client_peek(s->client, "/muster/backups", &a, &err) == 0 && a.status == 200
            ? json_loadb(mu_buf_str(&a.body), a.body.len, JSON_ALLOW_NUL, NULL)
            : NULL;
    mu_buf_release(&a.body);
    return json_incref(json_object_get(all, "instances"));
}

bool cli_volume_is_given_up(const json_t *row)
{
    return cli_is(row, "state", "kept") || cli_is(row, "state", "releasing");
}

void cli_backups_annotate(struct cli_session *s, json_t *volumes)
{
    json_auto_t *instances = json_array_size(volumes) > 0 ? peek_at_backups(s) : NULL;
    size_t i;
    json_t *row;
    json_array_foreach (volumes, i, row) {
        const char *id = cli_text(row, "instance");
        if (instances == NULL || id[0] == '\0' || cli_volume_is_given_up(row)) {
            continue;
        }
        json_t *one = cli_find(instances, "instance", id);
        /* The method `command` saves only the volume that has the dump. */
        const char *dump = cli_text(one, "path");
        bool is_saved = one != NULL && !cli_is(row, "state", "dropped") &&
                        cli_volume_row_kind(row) != MU_COMPOSE_PIN &&
                        (dump[0] == '\0' || cli_is_below(dump, cli_text(row, "path")));
        (void)json_object_set(row, "backup", is_saved ? one : json_null());
    }
}

static bool has_gone_wrong(const json_t *instance, const char *attempt)
{
    return json_is_false(json_object_get(json_object_get(instance, attempt), "ok"));
}

static const char *age_of_backup(const json_t *row, char *out)
{
    return cli_format_age(cli_text(row, "time"), rt_clock_wall_ms(), out);
}

void cli_backups_add_cell(struct cli_table *t, const json_t *backup)
{
    char age[CLI_AMOUNT_TEXT];
    const json_t *newest = json_array_get(json_object_get(backup, "backups"), 0);
    const char *fault = json_is_true(json_object_get(backup, "lost"))
                            ? ", waits for a restore"
                        : json_object_get(backup, "shrunk") != NULL ? ", nearly empty"
                        : has_gone_wrong(backup, "last")  ? ", last attempt failed"
                        : has_gone_wrong(backup, "trial") ? ", test restore failed"
                        : json_is_true(json_object_get(backup, "overdue")) ? ", overdue"
                                                                           : "";
    cli_table_addf(t, fault[0] != '\0' ? CLI_RED : CLI_PLAIN, "%s%s%s",
                   age_of_backup(newest, age),
                   newest != NULL   ? " ago"
                   : backup != NULL ? "none"
                                    : "",
                   fault);
}

static void warn_of_target(struct cli_session *s, const json_t *instance)
{
    if (json_is_false(json_object_get(instance, "targetExists"))) {
        mu_auto_free char *title = cli_backup_title(s, instance);
        cli_hint(s,
                 "Warning: %s gets no backups until its target exists: muster backup "
                 "target add %s URL",
                 title, cli_text(instance, "to"));
    }
}

void cli_backups_check_targets(struct cli_session *s, const json_t *apps)
{
    json_auto_t *instances = peek_at_backups(s);
    size_t i;
    const json_t *app;
    json_array_foreach (apps, i, app) {
        warn_of_target(s, cli_find(instances, "app", cli_text(app, "id")));
    }
}

/* ---- muster volume backups ---- */

static const char *idle_mark(const json_t *instance)
{
    return json_is_true(json_object_get(instance, "idle")) ? " (idle volume)" : "";
}

static void print_saved_instances(struct cli_session *s, const json_t *instances)
{
    static const struct cli_column columns[] = {
        {.title = "APP"},
        {.title = "VOLUMES"},
        {.title = "HOST"},
        {.title = "TARGET"},
        {.title = "LAST BACKUP"},
        {.title = "LAST TEST RESTORE", .can_shrink = true},
        {.title = "NEXT", .can_shrink = true},
    };
    char age[CLI_AMOUNT_TEXT];
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    const json_t *one;
    json_array_foreach (instances, i, one) {
        const json_t *trial = json_object_get(one, "trial");
        mu_auto_free char *scope = cli_volume_scope(one),
                          *names = cli_joined(json_object_get(one, "names"));
        cli_table_addf(&t, CLI_PLAIN, "%s%s",
                       cli_service_name(s, s->is_verbose ? cli_text(one, "app") : scope),
                       idle_mark(one));
        cli_table_add(&t, CLI_PLAIN, names);
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "host"));
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "to"));
        cli_backups_add_cell(&t, one);
        if (json_is_true(json_object_get(trial, "ok")) &&
            json_object_get(one, "shrunk") == NULL) {
            cli_table_addf(&t, CLI_GREEN, "%s %s ago on %s",
                           json_is_true(json_object_get(trial, "checked")) ? "checked"
                                                                           : "restored",
                           age_of_backup(trial, age), cli_text(trial, "host"));
        } else {
            cli_table_add(&t, CLI_PLAIN,
                          has_gone_wrong(one, "trial") ? "failed" : "none");
        }
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "next"));
    }
    cli_print_table(s, &t);
}

static void print_snapshots(struct cli_session *s, const json_t *instances)
{
    static const struct cli_column columns[] = {
        {.title = "BACKUP"}, {.title = "TIME"},       {.title = "SIZE", .is_right = true},
        {.title = "HOST"},   {.title = "REPOSITORY"}, {.title = "OF"},
    };
    char size[CLI_AMOUNT_TEXT];
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i, k;
    const json_t *one, *row;
    json_array_foreach (instances, i, one) {
        json_array_foreach (json_object_get(one, "backups"), k, row) {
            double bytes = cli_number(row, "bytes");
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "id"));
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "time"));
            cli_table_add(&t, CLI_PLAIN, bytes > 0 ? cli_format_bytes(bytes, size) : "");
            cli_table_add(&t, CLI_PLAIN,
                          json_array_size(instances) > 1 ? cli_text(one, "host") : "");
            cli_table_addf(&t, CLI_PLAIN, "%s%s", cli_text(one, "repository"),
                           idle_mark(one));
            mu_auto_free char *title = cli_backup_title(s, one);
            cli_table_add(&t, CLI_PLAIN, json_array_size(instances) > 1 ? title : "");
        }
    }
    if (t.cells.count == 0) {
        cli_table_release(&t);
        return;
    }
    cli_write(s, "\n", 1);
    cli_print_table(s, &t);
}

/* Reasons stand below the tables, where a narrow terminal does not cut them. */
static void print_backup_reasons(struct cli_session *s, const json_t *one)
{
    static const struct {
        const char *attempt, *member, *text;
    } reasons[] = {
        {"last", "reason", "the backup failed"},
        {"trial", "reason", "the test restore failed"},
        {"last", "pruning", "nothing was pruned"},
    };
    char age[CLI_AMOUNT_TEXT];
    const char *app = cli_text(one, "app"), *host = cli_text(one, "host");
    mu_auto_free char *title = json_object_get(one, "onlyVolumes") != NULL
                                   ? cli_backup_title(s, one)
                                   : mu_xstrdup(app);
    for (size_t i = 0; i < MU_COUNT_OF(reasons); i++) {
        const json_t *attempt = json_object_get(one, reasons[i].attempt);
        const char *reason = cli_text(attempt, reasons[i].member);
        if (reason[0] != '\0') {
            cli_say(s, "%s on %s: %s %s ago: %s", title, host, reasons[i].text,
                    age_of_backup(attempt, age), reason);
        }
    }
    if (json_object_get(one, "shrunk") != NULL) {
        cli_say(s, "%s on %s: %s", title, host, cli_text(one, "shrunk"));
    }
    const json_t *gaps = json_object_get(one, "lacks");
    for (size_t i = 0; i < json_array_size(gaps); i++) {
        cli_say(s, "%s on %s: %s", title, host,
                cli_text(json_array_get(gaps, i), "message"));
    }
    bool is_lost = json_is_true(json_object_get(one, "lost"));
    if (is_lost && json_array_size(json_object_get(one, "backups")) == 0) {
        cli_say(s, "%s has lost its data on %s, and has no backup: muster app why %s",
                app, host, app);
    } else if (is_lost) {
        cli_say(s, "%s has lost its data on %s: muster volume restore %s --backup=latest",
                app, host, app);
    }
    warn_of_target(s, one);
}

/* The row of a standby repeats the backups of the role's holder. */
static void drop_standbys(json_t *instances)
{
    for (size_t i = json_array_size(instances); i-- > 0;) {
        if (json_is_true(json_object_get(json_array_get(instances, i), "standby"))) {
            (void)json_array_remove(instances, i); /* the index is valid */
        }
    }
}

int cli_volume_backups(struct cli_session *s)
{
    bool is_named = s->args.words.count > 0;
    mu_auto_free char *id = cli_app_id(is_named ? s->args.words.v[0] : "/");
    mu_auto_free char *app = cli_encode(id);
    mu_auto_free char *query = mu_xasprintf("?app=%s", app);
    json_auto_t *answer = NULL;
    int status = cli_backups_ask(s, "GET", is_named ? query : "", NULL, &answer);
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        cli_print_json(s, json_incref(answer));
        return CLI_DONE;
    }
    drop_standbys(json_object_get(answer, "instances"));
    const json_t *one, *instances = json_object_get(answer, "instances");
    if (json_array_size(instances) == 0) {
        cli_hint(s, "No instance%s%s has the field 'backup' in its definition.",
                 is_named ? " of " : "", is_named ? id : "");
    } else {
        print_saved_instances(s, instances);
    }
    if (is_named) {
        print_snapshots(s, instances);
        print_snapshots(s, json_object_get(answer, "former"));
    }
    size_t i;
    json_array_foreach (json_object_get(answer, "former"), i, one) {
        cli_say(s,
                "A former instance of %s has backups: muster volume restore %s APP "
                "--backup=latest",
                cli_text(one, "app"), cli_text(one, "app"));
    }
    json_array_foreach (instances, i, one) {
        print_backup_reasons(s, one);
    }
    json_array_foreach (json_object_get(answer, "operations"), i, one) {
        char age[CLI_AMOUNT_TEXT];
        mu_auto_free char *text = cli_operation_text(s, one);
        if (cli_operation_runs(one)) {
            cli_say(s, "%s (operation %s)", text, cli_text(one, "id"));
        } else if (cli_is(one, "state", "failed") &&
                   (cli_is(one, "kind", "move") || cli_is(one, "kind", "restore"))) {
            cli_say(s, "%s failed %s ago: %s", text,
                    cli_format_age(cli_text(one, "ended"), rt_clock_wall_ms(), age),
                    cli_text(one, "reason"));
        }
    }
    return CLI_DONE;
}
