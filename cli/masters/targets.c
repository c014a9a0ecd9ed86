/* See targets.h. */
#include "cli/masters/targets.h"

#include <stdio.h>
#include <unistd.h>

#include "backup/backup_file.h"
#include "base/alloc.h"
#include "cli/commands/backup.h"
#include "cli/commands/drain.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/documents/clean_text.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "os/beyond_posix.h"
#include "system/clock.h"

#define TARGETS "/muster/backups/targets"

/* The leader ends a step that makes no progress, so the command can wait long. */
enum { PATIENCE_MS = 24 * 3600 * 1000, PAUSE_MS = 1000, PASSWORD_BYTES = 20 };

/* Return {url, login?, password?}, or print an error and return NULL. */
static json_t *read_access(struct cli_session *s, const char *url)
{
    json_auto_t *body = json_pack("{s:o?}", "url", json_string(url));
    for (int is_login = 0; is_login < 2; is_login++) {
        const char *path =
            cli_value(&s->args, is_login ? CLI_LOGIN_FILE : CLI_PASSWORD_FILE);
        mu_auto_free char *text = NULL;
        struct mu_error err;
        if (path == NULL) {
            continue;
        }
        if (cli_text_read(path, &text, &err) < 0) {
            cli_error(s, "%s.", err.text);
            return NULL;
        }
        size_t len = strlen(text);
        while (len > 0 && text[len - 1] == '\n') {
            len--;
        }
        (void)json_object_set_new(body, is_login ? "login" : "password",
                                  json_stringn(text, len));
    }
    return json_incref(body);
}

/* The user gets the password before the leader does. So no lost answer leaves a
 * repository that nobody can open. */
static int make_password(struct cli_session *s, json_t *body)
{
    unsigned char bytes[PASSWORD_BYTES];
    char password[2 * PASSWORD_BYTES + 1];
    if (getentropy(bytes, sizeof(bytes)) < 0) {
        cli_error(s, "The system gives no random bytes. Use --password-file.");
        return CLI_FAILED;
    }
    for (size_t i = 0; i < sizeof(bytes); i++) {
        (void)snprintf(password + 2 * i, 3, "%02x", bytes[i]);
    }
    (void)json_object_set_new(body, "password", json_string(password));
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s}", "password", password));
    } else {
        cli_say(s, "Password: %s", password);
        cli_say(s, "Keep it outside the cluster, with the URL and the credentials. It is "
                   "not shown again, and no backup opens without it.");
    }
    return s->is_output_lost ? CLI_FAILED : CLI_DONE;
}

static int
change(struct cli_session *s, const char *method, const char *name, json_t *body)
{
    mu_auto_free char *segment = cli_encode(name);
    mu_auto_free char *path = mu_xasprintf(TARGETS "/%s", segment);
    struct cli_reply r;
    cli_client_set_patience(s->client, PATIENCE_MS);
    int status = cli_ask(s, method, path, body, &r);
    bool is_new = status == CLI_DONE && r.status == 428;
    if (is_new && (status = make_password(s, body)) == CLI_DONE) {
        cli_reply_release(&r);
        status = cli_ask(s, method, path, body, &r);
    }
    cli_client_reset_patience(s->client);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    if (status != CLI_DONE && is_new) {
        cli_hint(s, "Repeat the command with --password-file: with the target's own "
                    "password if it has backups, and else with the one above.");
    } else if (cli_text(r.json, "hostKey")[0] != '\0') {
        cli_hint(s, "From now on, the server must have this key: %s",
                 cli_text(r.json, "hostKey"));
    }
    cli_reply_release(&r);
    return status;
}

static int wait_for_save(struct cli_session *s, const char *name, bool prints_json)
{
    do {
        json_auto_t *answer = NULL;
        int status = cli_get(s, TARGETS, &answer);
        json_t *row = cli_find(json_object_get(answer, "targets"), "name", name);
        if (status != CLI_DONE) {
            return status;
        }
        if (json_is_true(json_object_get(row, "saving")) && cli_is(row, "problem", "")) {
            continue;
        }
        if (row == NULL || !cli_is(row, "problem", "")) {
            cli_error(s, "The target was added, but %s.",
                      row != NULL ? cli_text(row, "problem") : "somebody has removed it");
            return CLI_FAILED;
        }
        if (prints_json) {
            cli_print_json(s, json_incref(row));
        }
        return CLI_DONE;
    } while (!cli_interrupt_wait(&s->interrupt, PAUSE_MS));
    return CLI_INTERRUPTED;
}

static int target_add(struct cli_session *s)
{
    const char *name = s->args.words.v[1];
    json_auto_t *body = read_access(s, s->args.words.v[2]);
    if (cli_has(&s->args, CLI_REPLACE_URL)) {
        (void)json_object_set_new(body, "replace", json_string("url"));
    }
    int status = body != NULL ? change(s, "PUT", name, body) : CLI_FAILED;
    if (status != CLI_DONE) {
        return status;
    }
    if (!s->wants_json) {
        cli_say(s,
                "The target %s works for the leader, which saves the cluster there now, "
                "and every night.",
                name);
    }
    bool has_printed =
        !cli_has(&s->args, CLI_PASSWORD_FILE) && !cli_is(body, "password", "");
    return wait_for_save(s, name, s->wants_json && !has_printed);
}

static int target_remove(struct cli_session *s)
{
    const char *name = s->args.words.v[1];
    int status = change(s, "DELETE", name, NULL);
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:s}", "removed", name));
    } else if (status == CLI_DONE) {
        cli_say(s,
                "The target %s is removed. Its backups stay, and open with its password.",
                name);
    }
    return status;
}

static int target_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {{"NAME", false, false},
                                                {"URL", false, false},
                                                {"APPS", true, false},
                                                {"SAVED", false, false},
                                                {"STATE", false, false}};
    json_auto_t *answer = NULL;
    int status = cli_get(s, TARGETS, &answer);
    json_t *row, *rows = json_object_get(answer, "targets");
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(answer));
    } else if (status == CLI_DONE && json_array_size(rows) == 0) {
        cli_hint(s, "There is no target. 'muster backup target add' makes one.");
    } else if (status == CLI_DONE && cli_is(json_array_get(rows, 0), "url", "")) {
        /* A deployer gets only the names. */
        for (size_t i = 0; i < json_array_size(rows); i++) {
            cli_say(s, "%s", cli_text(json_array_get(rows, i), "name"));
        }
    } else if (status == CLI_DONE) {
        struct cli_table t;
        char age[CLI_AMOUNT_TEXT];
        size_t i;
        cli_table_init(&t, columns, MU_COUNT_OF(columns));
        json_array_foreach (rows, i, row) {
            const char *problem = cli_text(row, "problem");
            const char *state =
                json_is_true(json_object_get(row, "saving")) ? "saving" : "ok";
            (void)cli_format_age(cli_text(row, "saved"), rt_clock_wall_ms(), age);
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "name"));
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "url"));
            cli_table_addf(&t, CLI_PLAIN, "%zu",
                           json_array_size(json_object_get(row, "apps")));
            cli_table_addf(&t, CLI_PLAIN, "%s%s", age, age[0] != '\0' ? " ago" : "never");
            cli_table_add(&t, problem[0] != '\0' ? CLI_RED : CLI_GREEN,
                          problem[0] != '\0' ? problem : state);
        }
        cli_print_table(s, &t);
    }
    return status;
}

int cli_backup_target(struct cli_session *s)
{
    const struct cli_arguments *a = &s->args;
    bool has_options = cli_has(a, CLI_LOGIN_FILE) || cli_has(a, CLI_PASSWORD_FILE) ||
                       cli_has(a, CLI_REPLACE_URL);
    const char *verb = a->words.v[0];
    bool adds = strcmp(verb, "add") == 0 || strcmp(verb, "create") == 0;
    bool removes = strcmp(verb, "remove") == 0 || strcmp(verb, "delete") == 0;
    if (adds && a->words.count == 3) {
        return target_add(s);
    }
    if (strcmp(verb, "list") == 0 && a->words.count == 1 && !has_options) {
        return target_list(s);
    }
    if (removes && a->words.count == 2 && !has_options) {
        return target_remove(s);
    }
    cli_error(s, "Write 'muster backup target' with 'add NAME URL [OPTION...]', 'list' "
                 "or 'remove NAME'.");
    return CLI_USAGE;
}

/* ---- recover ---- */

/* `before` lists the nodes from before the restore, which disconnects even live agents.
 */
static int
remove_old_agents(struct cli_session *s, const struct mu_buf *bytes, const json_t *before)
{
    struct backup_file file = {0};
    struct mu_registry_op e;
    json_auto_t *now = NULL;
    size_t count = 0;
    bool removes = cli_has(&s->args, CLI_ALL_GONE);
    int status = backup_file_decode(bytes->data, bytes->len, &file, NULL) < 0
                     ? CLI_FAILED
                     : cli_get(s, "/muster/nodes", &now);
    while (status == CLI_DONE && backup_entries_take(&file.stores[BACKUP_MASTER], &e)) {
        const char *id = strncmp(e.key, "agents/", 7) == 0 ? e.key + 7 : NULL;
        if (id != NULL && !cli_node_is_live(before, id) && !cli_node_is_live(now, id)) {
            status = removes ? cli_node_mark_gone(s, id) : CLI_DONE;
            count++;
            const json_t *node = cli_find(json_object_get(now, "nodes"), "id", id);
            if (!removes && node != NULL) {
                /* A new host may have the same name. */
                cli_hint(s, "The old %s has the id %s.", cli_text(node, "hostname"), id);
            }
        }
    }
    if (status == CLI_DONE && count > 0) {
        cli_hint(
            s,
            removes
                ? "The old hosts are removed. 'muster volume backups' lists the apps for "
                  "'muster volume restore APP --backup=latest'."
                : "Volumes wait for their old hosts. For a lost host, run 'muster node "
                  "remove HOST', and then 'muster volume restore APP --backup=latest'.");
    }
    return status;
}

static int fetch(struct cli_session *s, json_t *access, struct mu_buf *out)
{
    json_auto_t *body = json_pack("{s:s*}", "backup", cli_value(&s->args, CLI_SAVE_ID));
    (void)json_object_update(body, access);
    mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
    const struct mu_buf request = {.data = text, .len = text != NULL ? strlen(text) : 0};
    struct cli_reply r;
    cli_hint(s, "The leader fetches the state, the keys and the images.");
    cli_client_set_patience(s->client, PATIENCE_MS);
    int status = cli_exchange_bytes(s, "/muster/backups/recovery", &request, &r, out);
    cli_client_reset_patience(s->client);
    status = status == CLI_DONE && r.status != 200 ? cli_reply_explain(s, &r) : status;
    cli_reply_release(&r);
    return status;
}

int cli_backup_recover(struct cli_session *s)
{
    const char *url = s->args.words.v[0];
    json_auto_t *access = read_access(s, url);
    json_auto_t *targets = NULL, *nodes = NULL, *restored = NULL;
    MU_AUTO_BUF(file, 0);
    /* A GET waits until the leader has loaded the targets. */
    int status = access != NULL ? cli_get(s, TARGETS, &targets) : CLI_FAILED;
    status = status != CLI_DONE ? status : fetch(s, access, &file);
    status = status != CLI_DONE ? status : cli_get(s, "/muster/nodes", &nodes);
    if (status != CLI_DONE) {
        return status;
    }
    /* The target's name follows the file, in a line of its own. */
    const char *end = os_find_last(mu_buf_str(&file), '\n', file.len);
    const char *name = end != NULL ? end + 1 : "";
    file.len = end != NULL ? (size_t)(end - file.data) : 0;
    status = cli_backup_restore_bytes(s, url, &file, true);
    if (status != CLI_DONE) {
        return status;
    }
    status = remove_old_agents(s, &file, nodes);
    /* The saved login may be revoked, and the target may have moved. */
    (void)json_object_set_new(access, "replace", json_string("url"));
    status = status != CLI_DONE ? status : cli_get(s, TARGETS, &restored);
    status = status != CLI_DONE ? status : change(s, "PUT", name, access);
    if (status != CLI_DONE) {
        cli_hint(s, "The state is back. Check 'muster node list' and 'muster backup "
                    "target list'.");
    }
    return status;
}
