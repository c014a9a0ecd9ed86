/* See backup.h. Both commands check the whole file themselves. So a download that was cut
 * off never replaces a good backup, and a damaged file never reaches a master. */
#include "cli/commands/backup.h"

#include <errno.h>
#include <string.h>

#include <muster/kind/api.h>
#include <muster/time.h>

#include "backup/backup_file.h"
#include "base/alloc.h"
#include "cli/commands/backup_changes.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/proxy.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "cli/user_files.h"
#include "system/clock.h"

enum {
    PIECE_BYTES = CLI_PROXY_BODY_MAX,
    /* How long to repeat a restore that has changed nothing, and the pause between. */
    REPEAT_MS = 30000,
    PAUSE_MS = 500,
    /* How long to wait for the optional list of tokens. */
    TOKENS_MS = 5000,
    /* How long the next leader may take to finish a restore. */
    LOAD_MS = 600000,
};

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

/* Print what the file holds. `changes` is for JSON, and may be NULL. */
static void describe(struct cli_session *s,
                     const char *path,
                     const struct backup_file *file,
                     size_t len,
                     json_t *changes)
{
    const struct backup_counts n = backup_file_count(file);
    char when[MU_TIME_TEXT], size[CLI_AMOUNT_TEXT];
    mu_time_format(file->saved_ms, when);
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:I, s:I, s:I, s:I, s:I, s:O*}", "saved", when,
                                    "bytes", (json_int_t)len, "apps", (json_int_t)n.apps,
                                    "tasks", (json_int_t)n.tasks, "agents",
                                    (json_int_t)n.agents, "jobs", (json_int_t)n.jobs,
                                    "changes", changes));
        return;
    }
    mu_auto_free char *agents =
        file->has_master ? mu_xasprintf("%zu agent%s", n.agents, plural(n.agents))
                         : mu_xstrdup("nothing of the masters");
    mu_auto_free char *jobs = mu_xasprintf("%zu job%s, ", n.jobs, plural(n.jobs));
    cli_say(s, "%s holds the state of %s: %s%zu app%s, %zu task%s and %s (%s).", path,
            when, n.jobs > 0 ? jobs : "", n.apps, plural(n.apps), n.tasks,
            plural(n.tasks), agents, cli_format_bytes((double)len, size));
}

/* Return an object whose names are the ids of the keys that the file's secrets need. */
static json_t *keys_of_secrets(const struct backup_file *file)
{
    json_t *ids = json_object();
    struct backup_entries list = file->stores[BACKUP_APPS];
    struct mu_registry_op e;
    while (backup_entries_take(&list, &e)) {
        if (strncmp(e.key, "secrets/", strlen("secrets/")) != 0) {
            continue;
        }
        /* A sealed text is "FORMAT:KEY_ID:DATA". */
        json_t *record = json_loadb(e.value, e.value_len, 0, NULL);
        const char *colon = strchr(cli_text(record, "sealed"), ':');
        if (colon != NULL) {
            (void)json_object_setn_new(ids, colon + 1, strcspn(colon + 1, ":"),
                                       json_true());
        }
        json_decref(record);
    }
    return ids;
}

/* This goes to standard output, because cron mails the errors of a nightly backup. */
static void remind_of_key(struct cli_session *s, const struct backup_file *file)
{
    json_t *ids = keys_of_secrets(file), *unused;
    const char *id;
    json_object_foreach (ids, id, unused) {
        cli_say(s,
                "Its secrets need the key %s, which is not in the file. 'muster secret "
                "key export' saves it.",
                id);
    }
    json_decref(ids);
}

int cli_backup_save(struct cli_session *s)
{
    const char *path = s->args.words.v[0];
    if (strcmp(path, "-") == 0) {
        cli_error(s, "A backup needs the name of a file. For a file named -, write ./-");
        return CLI_USAGE;
    }
    return cli_backup_save_to(s, path);
}

int cli_backup_save_to(struct cli_session *s, const char *path)
{
    struct mu_buf body = {0};
    struct backup_file file;
    struct mu_error err;
    int status = cli_get_bytes(s, "/muster/backup", &body);
    if (status == CLI_DONE &&
        backup_file_decode(mu_buf_str(&body), body.len, &file, &err) < 0) {
        cli_error(s, "The master's response was not saved: %s.", err.text);
        status = CLI_FAILED;
    }
    if (status == CLI_DONE) {
        status = cli_write_file(s, path, body.data, body.len);
    }
    if (status == CLI_DONE) {
        describe(s, path, &file, body.len, NULL);
    }
    if (status == CLI_DONE && !s->wants_json) {
        remind_of_key(s, &file);
    }
    mu_buf_release(&body);
    return status;
}

/* ---- restore ---- */

/* A master ends the agent of a machine that is down, with all its tasks. */
static void warn_of_down_machines(struct cli_session *s, const struct backup_file *file)
{
    struct backup_entries list = file->stores[BACKUP_MASTER];
    struct mu_registry_op e;
    while (backup_entries_take(&list, &e)) {
        if (strcmp(e.key, "maintenance") != 0) {
            continue;
        }
        json_t *record = json_loadb(e.value, e.value_len, 0, NULL), *machine;
        size_t i;
        json_array_foreach (json_object_get(record, "down"), i, machine) {
            const char *name = cli_text(machine, "hostname");
            cli_hint(s,
                     "In this backup, the machine %s is DOWN for maintenance. If it runs "
                     "tasks now, the restore stops them, so drain it first.",
                     name[0] != '\0' ? name : cli_text(machine, "ip"));
        }
        json_decref(record);
    }
}

/* A dry run must work without a master, so it only names the keys. */
static void warn_of_other_key(struct cli_session *s, const struct backup_file *file)
{
    json_t *ids = keys_of_secrets(file), *unused;
    const char *id;
    struct cli_reply r = {0};
    /* A master answers this itself, also while it waits for a backup. */
    bool is_known = json_object_size(ids) > 0 && !cli_has(&s->args, CLI_DRY_RUN) &&
                    cli_ask(s, "GET", "/muster/secrets-key", NULL, &r) == CLI_DONE &&
                    cli_reply_is_good(&r);
    const char *own = cli_text(r.json, "key");
    const json_t *ring = json_object_get(r.json, "keys");
    for (size_t i = 0; json_is_string(json_array_get(ring, i)); i++) {
        (void)json_object_del(ids, json_string_value(json_array_get(ring, i)));
    }
    json_object_foreach (ids, id, unused) {
        if (!is_known) {
            cli_hint(s, "Its secrets need the key %s on every master.", id);
        } else if (strcmp(own, id) != 0) {
            cli_hint(s,
                     "Its secrets need the key %s, but the master has %s%s. No task that "
                     "uses them can start until every master gets that key with 'muster "
                     "secret key import'.",
                     id, own[0] != '\0' ? "the key " : "none", own);
        }
    }
    cli_reply_release(&r);
    json_decref(ids);
}

/* Compare the file with a backup of this moment. Returns NULL if the masters give none.
 * That is no error, because a restore is often for a cluster that does not work. */
static json_t *
find_changes(struct cli_session *s, const struct backup_file *file, struct mu_error *why)
{
    struct cli_answer answer = {0};
    struct backup_file now;
    json_t *changes = NULL;
    /* A large backup takes long, so a small request finds out whether a leader works. */
    int rc = cli_client_peek(s->client, "/muster/deployments/none", &answer, why);
    if (rc == 0 && answer.status != 503) {
        mu_buf_release(&answer.body);
        rc = cli_client_call(s->client, "GET", "/muster/backup", NULL, &answer, why);
    }
    const char *body = mu_buf_str(&answer.body);
    if (rc == 0 && answer.status != 200) {
        json_auto_t *json = json_loadb(body, answer.body.len, 0, NULL);
        rc = mu_fail(why, MU_E_UNAVAILABLE, "the master returned status %ld. %s",
                     answer.status, cli_text(json, "message"));
    }
    if (rc == 0 && backup_file_decode(body, answer.body.len, &now, why) == 0) {
        changes = cli_backup_changes(&now, file);
    }
    why->code = rc;
    mu_buf_release(&answer.body);
    return changes;
}

static void say_changes(struct cli_session *s, const json_t *changes)
{
    size_t i;
    json_t *one;
    cli_say(
        s,
        json_array_size(changes) > 0
            ? "The restore puts the history of versions and runs back, and changes this:"
            : "The restore changes no definition, secret or setting.");
    json_array_foreach (changes, i, one) {
        cli_say(s, "  %s %s %s", cli_text(one, "kind"), cli_text(one, "id"),
                cli_text(one, "change"));
    }
    cli_say(s, "If users or tokens have changed since the backup, the restore suspends "
               "all of them until you run 'muster token resume'.");
    if (cli_find(changes, "kind", "secret") != NULL) {
        cli_hint(
            s, "Running tasks keep the values of their secrets, but new tasks get those "
               "of the backup. Set the secrets that you have changed again afterwards.");
    }
}

/* Say what the file holds, and what it replaces. Returns the exit status. */
static int announce(struct cli_session *s,
                    const char *path,
                    const struct backup_file *file,
                    size_t len)
{
    struct mu_error why = {0};
    /* Without --replace, a restore is only for a cluster that has nothing to lose. */
    bool compares = cli_has(&s->args, CLI_DRY_RUN) || cli_has(&s->args, CLI_REPLACE);
    json_auto_t *changes = compares ? find_changes(s, file, &why) : NULL;
    describe(s, path, file, len, changes);
    if (changes != NULL && !s->wants_json) {
        say_changes(s, changes);
    } else if (changes == NULL && compares) {
        cli_hint(s, "It is not known what the restore changes: %s", why.text);
    }
    return why.code == -ECANCELED ? CLI_INTERRUPTED : CLI_DONE;
}

/* Send all pieces. *out is the last answer. */
static int
send_once(struct cli_session *s, const struct mu_buf *file, struct cli_reply *out)
{
    int status = CLI_DONE;
    for (size_t at = 0; at < file->len; at += PIECE_BYTES) {
        size_t left = file->len - at;
        mu_auto_free char *path =
            mu_xasprintf("/muster/backup?offset=%zu&size=%zu&replace=%s", at, file->len,
                         cli_has(&s->args, CLI_REPLACE) ? "true" : "false");
        cli_reply_release(out);
        status = cli_send_bytes(s, "POST", path, file->data + at,
                                left < PIECE_BYTES ? left : PIECE_BYTES, out);
        if (status != CLI_DONE || !cli_reply_is_good(out)) {
            break;
        }
    }
    return status;
}

static int send_file(struct cli_session *s, const struct mu_buf *file)
{
    uint64_t until_ms = rt_clock_now_ms() + REPEAT_MS;
    struct cli_reply r = {0};
    int status = send_once(s, file, &r);
    /* On this route, 503 means that nothing has changed. Masters that have just started
     * answer so until one of them leads. */
    while (status == CLI_DONE && r.status == 503 && rt_clock_now_ms() < until_ms) {
        status = cli_interrupt_wait(&s->interrupt, PAUSE_MS) ? CLI_INTERRUPTED
                                                             : send_once(s, file, &r);
    }
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

static void warn_of_suspension(struct cli_session *s)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    cli_client_set_patience(s->client, TOKENS_MS);
    /* A cluster without users and tokens may lack this route. */
    int rc = cli_client_call(s->client, "GET", "/muster/tokens", NULL, &answer, &err);
    cli_client_set_patience(s->client, LOAD_MS);
    json_auto_t *list = json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL);
    mu_buf_release(&answer.body);
    /* 401: the credentials that have sent the backup are suspended too. */
    if ((rc == 0 && answer.status == 401) ||
        json_is_true(json_object_get(list, "suspended"))) {
        cli_hint(s, "Warning: The restore has suspended all users and tokens, because "
                    "the backup may contain revoked ones.");
        cli_hint(s, "As admin, check 'muster user list' and 'muster token list'. Then "
                    "run 'muster token resume'.");
    }
}

static int wait_until_loaded(struct cli_session *s)
{
    struct cli_reply r;
    cli_client_set_patience(s->client, LOAD_MS);
    /* The app scheduler loads its store last, and answers this with 503 until then. A
     * master without an app scheduler answers 501 when it has loaded its own store. */
    int status = cli_ask(s, "GET", "/muster/apps?search=%20", NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r) && r.status != 501) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    if (status != CLI_DONE) {
        cli_hint(s, "The backup is stored. The next master that leads restores it.");
    } else if (!s->wants_json) {
        cli_say(s, "The backup is restored. 'muster status' shows the cluster.");
    }
    if (status == CLI_DONE || r.status == 401) {
        warn_of_suspension(s);
    }
    return status;
}

int cli_backup_restore_bytes(struct cli_session *s,
                             const char *path,
                             const struct mu_buf *bytes,
                             bool has_keys)
{
    struct backup_file file = {0};
    struct mu_error err;
    if (backup_file_decode(mu_buf_str(bytes), bytes->len, &file, &err) < 0) {
        cli_error(s, "%s cannot be restored: %s.", path, err.text);
        return CLI_FAILED;
    }
    int status = announce(s, path, &file, bytes->len);
    warn_of_down_machines(s, &file);
    if (!has_keys) {
        warn_of_other_key(s, &file);
    }
    if (status == CLI_DONE && !cli_has(&s->args, CLI_DRY_RUN)) {
        /* A script is not asked. Without --replace, it cannot replace any state. */
        bool is_confirmed =
            cli_has(&s->args, CLI_YES) ||
            cli_confirm_if_interactive(
                s, cli_has(&s->args, CLI_REPLACE)
                       ? "Replace all apps and settings of the cluster with it?"
                       : "Restore it?");
        status = is_confirmed ? send_file(s, bytes) : CLI_FAILED;
        status = status == CLI_DONE ? wait_until_loaded(s) : status;
    }
    return status;
}

int cli_backup_restore(struct cli_session *s)
{
    const char *path = s->args.words.v[0];
    MU_AUTO_BUF(bytes, MU_BACKUP_MAX);
    int rc = cli_read_bytes(path, &bytes);
    if (rc < 0) {
        cli_error(s, "%s cannot be restored: %s.", path, mu_strerror(rc));
        return CLI_FAILED;
    }
    return cli_backup_restore_bytes(s, path, &bytes, false);
}
