/* See secrets.h. */
#include "cli/commands/secrets.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include <muster/text.h>

#include "apps/project_secrets.h"
#include "apps/secret_names.h"
#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/user_files.h"
#include "system/clock.h"

enum {
    TYPED_MAX = 4096, /* a terminal of Linux drops the rest of a longer line */
    PASTE_MS = 100,   /* how long to wait for further lines of a pasted text */
};

/* The refusal does not repeat the word, since it may be NAME=VALUE. */
static bool take_secret_name(struct cli_session *s, struct plug_secret_name *out)
{
    bool is_name = plug_secret_name(s->args.words.v[0], out);
    if (!is_name) {
        cli_error(s, "%s", PLUG_SECRET_NAME_RULE);
    }
    return is_name;
}

/* ---- the value ---- */

void cli_secret_trim(struct mu_buf *value)
{
    MU_AUTO_BUF(text, 2 * value->len);
    if (mu_text_decode(mu_buf_str(value), value->len, &text, NULL) < 0) {
        return;
    }
    const char *s = mu_buf_str(&text);
    size_t len = 0;
    while ((unsigned char)s[len] >= ' ' || s[len] == '\t') {
        len++;
    }
    /* Random bytes can look like UTF-16, so that needs a line end as well. */
    bool has_mark = strncmp(mu_buf_str(value), "\xef\xbb\xbf", 3) == 0;
    if (strcmp(s + len, "\n") == 0 || strcmp(s + len, "\r\n") == 0 ||
        (has_mark && s[len] == '\0')) {
        mu_buf_release(value);
        mu_buf_init(value, len);
        (void)mu_buf_append(value, s, len);
    }
}

/* Returns the number of bytes, or -1 after a signal. */
static ssize_t read_typed_line(struct cli_session *s, char line[TYPED_MAX])
{
    struct pollfd p[] = {{STDIN_FILENO, POLLIN, 0}, {s->interrupt.fd, POLLIN, 0}};
    while (s->interrupt.caught == 0 && p[0].revents == 0) {
        (void)poll(p, MU_COUNT_OF(p), -1);
        (void)cli_interrupt_take(&s->interrupt);
    }
    return s->interrupt.caught != 0 ? -1 : read(STDIN_FILENO, line, TYPED_MAX);
}

int cli_secret_ask(struct cli_session *s,
                   const char *prompt,
                   const struct termios *before,
                   struct mu_buf *out)
{
    /* None of these may leave the terminal without its echo. */
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, 0};
    char line[TYPED_MAX];
    struct termios quiet = *before;
    quiet.c_lflag = (quiet.c_lflag | ICANON) & ~(tcflag_t)ECHO;
    cli_interrupt_open(&s->interrupt, signals);
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
    (void)cli_screen_write(&s->err, prompt, strlen(prompt));
    ssize_t len = read_typed_line(s, line);
    /* The shell would run the further lines of a pasted text, so take them away. Without
     * ICANON, a last line that has no end can be read too. */
    quiet.c_lflag &= ~(tcflag_t)ICANON;
    quiet.c_cc[VMIN] = 1;
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
    bool has_more = false;
    struct pollfd p = {STDIN_FILENO, POLLIN, 0};
    for (char c; poll(&p, 1, PASTE_MS) > 0 && read(STDIN_FILENO, &c, 1) == 1;) {
        has_more = has_more || c != '\n';
    }
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, before);
    (void)cli_screen_write(&s->err, "\n", 1);
    cli_interrupt_close(&s->interrupt);
    if (len < 0) {
        return CLI_INTERRUPTED;
    }
    if (has_more || len == TYPED_MAX) {
        cli_error(s, "Nothing is stored. A value of several lines, or a very long one, "
                     "must come from a file or a pipe.");
        return CLI_FAILED;
    }
    (void)mu_buf_append(out, line, (size_t)len - (len > 0 && line[len - 1] == '\n'));
    return CLI_DONE;
}

int cli_secret_read(struct cli_session *s,
                    const char *name,
                    const char *path,
                    struct mu_buf *out)
{
    struct termios terminal;
    if (strcmp(path, "-") == 0 && tcgetattr(STDIN_FILENO, &terminal) == 0) {
        mu_auto_free char *prompt = mu_xasprintf("The value of %s (not shown): ", name);
        return cli_secret_ask(s, prompt, &terminal, out);
    }
    int status = cli_read_input(path, out);
    if (status == -EFBIG) {
        cli_error(s, "The value is larger than the limit of %d KiB.", CLI_SECRET_MAX_KIB);
    } else if (status < 0) {
        /* The word may be the value itself, so the message does not repeat it. */
        cli_error(s, "The file with the value cannot be read: %s.", mu_strerror(status));
        cli_hint(s, "The value itself is never an argument, because other users could "
                    "see it. Without a file, the command asks for it.");
    } else if (!cli_has(&s->args, CLI_EXACT)) {
        cli_secret_trim(out);
    }
    return status < 0 ? CLI_FAILED : CLI_DONE;
}

int cli_secret_store(struct cli_session *s,
                     const char *name,
                     const char *value,
                     bool *out_has_changed)
{
    struct cli_reply r;
    mu_auto_free char *path = mu_xasprintf("/muster/secrets/%s?roll=false", name);
    int status = cli_put_bytes(s, path, value, strlen(value), &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        *out_has_changed = json_is_true(json_object_get(r.json, "changed"));
    }
    cli_reply_release(&r);
    return status;
}

/* ---- users ---- */

/* The row that has the deployed values: for a variable, that of its copy. May be NULL. */
static const json_t *deployed_row(const json_t *secrets, const json_t *row)
{
    const char *name = cli_text(row, "name");
    const struct plug_project_secret secret = plug_project_secret_parse(name);
    if (secret.kind != PLUG_SECRET_VARIABLE) {
        return row;
    }
    mu_auto_free char *copy = mu_xasprintf("%.*s" PLUG_DEPLOYED_VARIABLES "%s",
                                           secret.project_len, name, secret.key);
    return cli_find(secrets, "name", copy);
}

json_t *cli_secret_user_ids(const json_t *row)
{
    const json_t *users = json_object_get(json_object_get(row, "variable"), "users");
    if (users != NULL) {
        return json_deep_copy(users);
    }
    json_t *ids = json_array();
    (void)json_array_extend(ids, json_object_get(row, "apps"));
    (void)json_array_extend(ids, json_object_get(row, "jobs"));
    return ids;
}

char *cli_secret_users(const struct cli_session *s, const json_t *row)
{
    size_t i;
    json_t *id;
    json_auto_t *ids = cli_secret_user_ids(row), *app_ids = json_array(),
                *job_ids = json_array();
    json_array_foreach (ids, i, id) {
        bool is_app = json_is_string(id) && json_string_value(id)[0] == '/';
        (void)json_array_append(is_app ? app_ids : job_ids, id);
    }
    mu_auto_free char *apps = cli_service_names(s, app_ids);
    mu_auto_free char *jobs = cli_service_names(s, job_ids);
    if (jobs[0] == '\0') {
        return mu_steal(&apps);
    }
    return mu_xasprintf("%s%s%s %s", apps, apps[0] != '\0' ? "; " : "",
                        json_array_size(job_ids) > 1 ? "jobs" : "job", jobs);
}

/* ---- the commands ---- */

static const char *flag_text(const struct cli_session *s, enum cli_option option)
{
    return cli_has(&s->args, option) ? "true" : "false";
}

static void say_what_is_set(struct cli_session *s, const json_t *answer)
{
    const char *name = cli_text(answer, "name");
    const char *be = cli_has(&s->args, CLI_DRY_RUN) ? "would be" : "is";
    mu_auto_free char *apps = cli_joined(json_object_get(answer, "apps"));
    if (json_is_true(json_object_get(answer, "changed"))) {
        cli_say(s, "The secret %s %s stored.", name, be);
    } else {
        cli_say(s, "The secret %s has this value already.", name);
    }
    if (apps[0] != '\0') {
        cli_say(s, "It %s released to %s.", be, apps);
    }
}

/* The route's `force` also skips the guards of data. The leader checks those before it
 * looks for deployments, so --force first sends the value without it. */
static int put_secret(struct cli_session *s,
                      const char *name,
                      const struct mu_buf *value,
                      struct cli_reply *out)
{
    bool cancels = cli_has(&s->args, CLI_FORCE);
    bool may_lose = cli_has(&s->args, GUARD_DATA_LOSS);
    mu_auto_free char *path =
        mu_xasprintf("/muster/secrets/%s?dryRun=%s&newKey=%s", name,
                     flag_text(s, CLI_DRY_RUN), flag_text(s, CLI_NEW_KEY));
    if (!cancels || !may_lose) {
        mu_auto_free char *unforced =
            mu_xasprintf("%s%s", path, may_lose ? "&allowDataLoss=true" : "");
        int status =
            cli_send_bytes(s, "PUT", unforced, mu_buf_str(value), value->len, out);
        if (status != CLI_DONE || out->status != 409 || !cancels) {
            return status;
        }
        cli_reply_release(out);
    }
    mu_auto_free char *forced = mu_xasprintf("%s&force=true", path);
    return cli_send_bytes(s, "PUT", forced, mu_buf_str(value), value->len, out);
}

int cli_secret_set(struct cli_session *s)
{
    struct plug_secret_name name;
    if (!take_secret_name(s, &name)) {
        return CLI_USAGE;
    }
    const struct plug_project_secret secret = plug_project_secret_parse(name.s);
    if (secret.kind == PLUG_SECRET_VARIABLE_COPY) {
        cli_hint(
            s,
            "Warning: The next deploy overwrites this value. To change the variable, "
            "run 'muster compose -p %.*s variables set %s'.",
            secret.project_len, name.s, secret.key);
    }
    MU_AUTO_BUF(value, (size_t)CLI_SECRET_MAX_KIB * 1024);
    int status = cli_secret_read(
        s, name.s, s->args.words.count > 1 ? s->args.words.v[1] : "-", &value);
    if (status != CLI_DONE) {
        return status;
    }
    /* An unset variable or a failed command in a script must not replace a password. */
    if (value.len == 0 && !cli_has(&s->args, CLI_EXACT)) {
        cli_error(s, "The value is empty. To store it anyway, add --exact.");
        return CLI_FAILED;
    }
    struct cli_reply r;
    status = put_secret(s, name.s, &value, &r);
    bool is_good = status == CLI_DONE && cli_reply_is_good(&r);
    bool deploys =
        cli_text(r.json, "deploymentId")[0] != '\0' && !cli_has(&s->args, CLI_DRY_RUN);
    if (is_good && !s->wants_json) {
        say_what_is_set(s, r.json);
    } else if (is_good && !deploys) {
        cli_print_json(s, json_incref(r.json));
    }
    if (status == CLI_DONE && (!is_good || deploys)) {
        return cli_follow_change(s, &r, CLI_OTHER_GOAL, NULL);
    }
    cli_reply_release(&r);
    return status;
}

static json_t *rows_for_people(const json_t *secrets)
{
    size_t i;
    json_t *row, *rows = json_array();
    json_array_foreach (secrets, i, row) {
        if (!plug_project_secret_parse(cli_text(row, "name")).is_internal) {
            (void)json_array_append(rows, row);
        }
    }
    return rows;
}

static void
print_secrets(struct cli_session *s, const json_t *secrets, const json_t *rows)
{
    static const struct cli_column columns[] = {
        {"NAME", false, false},
        {"AGE", true, false},
        {"USED BY", false, true},
        {"HAS AN OLDER VALUE", false, true},
    };
    struct cli_table t;
    size_t i;
    json_t *secret;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    bool has_variables = false;
    json_array_foreach (rows, i, secret) {
        char age[CLI_AMOUNT_TEXT];
        const char *name = cli_text(secret, "name");
        const struct plug_project_secret parsed = plug_project_secret_parse(name);
        mu_auto_free char *variable =
            parsed.kind == PLUG_SECRET_VARIABLE
                ? mu_xasprintf("variable %s of %.*s", parsed.key, parsed.project_len,
                               name)
                : NULL;
        mu_auto_free char *users = cli_secret_users(s, secret);
        mu_auto_free char *outdated =
            cli_joined(json_object_get(deployed_row(secrets, secret), "outdated"));
        has_variables |= variable != NULL;
        cli_table_add(&t, CLI_PLAIN, variable != NULL ? variable : name);
        cli_table_add(&t, CLI_PLAIN,
                      cli_format_age(cli_text(secret, "set"), rt_clock_wall_ms(), age));
        cli_table_add(&t, CLI_PLAIN, users);
        cli_table_add(&t, CLI_YELLOW, outdated);
    }
    cli_print_table(s, &t);
    if (has_variables) {
        cli_hint(s, "To change a variable: muster compose -p PROJECT variables set NAME");
    }
}

int cli_secret_list(struct cli_session *s)
{
    json_t *answer = NULL;
    int status = cli_get(s, "/muster/secrets", &answer);
    if (status != CLI_DONE) {
        return status;
    }
    const char *group = s->args.words.count > 0 ? s->args.words.v[0] : "";
    json_t *secrets = json_object_get(answer, "secrets");
    cli_keep_below(secrets, group, (const char *[]){"name", "apps", NULL});
    json_auto_t *rows = rows_for_people(secrets);
    if (s->wants_json) {
        cli_print_json(s, json_incref(answer));
    } else if (json_array_size(rows) == 0 && group[0] != '\0') {
        cli_say(s, "There are no secrets of '%s'.", group);
    } else if (json_array_size(rows) == 0) {
        cli_say(s, "There are no secrets. 'muster secret set NAME' stores one.");
    } else {
        print_secrets(s, secrets, rows);
    }
    size_t i;
    json_t *problem;
    json_array_foreach (json_object_get(answer, "problems"), i, problem) {
        cli_hint(s, "%s", json_is_string(problem) ? json_string_value(problem) : "");
    }
    json_decref(answer);
    return CLI_DONE;
}

/* The leader cannot refuse this, because `compose variables rm` uses the same route. */
static int check_variable_unused(struct cli_session *s, const char *name)
{
    const struct plug_project_secret secret = plug_project_secret_parse(name);
    if (secret.kind != PLUG_SECRET_VARIABLE) {
        return CLI_DONE;
    }
    json_auto_t *listing = NULL;
    int status = cli_get(s, "/muster/secrets", &listing);
    const json_t *secrets = json_object_get(listing, "secrets");
    mu_auto_free char *users = cli_secret_users(s, cli_find(secrets, "name", name));
    if (status != CLI_DONE || users[0] == '\0') {
        return status;
    }
    cli_error(s, "The variable %s is used by %s.", secret.key, users);
    cli_hint(s, "To remove it anyway, run 'muster compose -p %.*s variables rm %s'.",
             secret.project_len, name, secret.key);
    return CLI_CONFLICT;
}

int cli_secret_delete(struct cli_session *s)
{
    struct plug_secret_name name;
    if (!take_secret_name(s, &name)) {
        return CLI_USAGE;
    }
    int status = check_variable_unused(s, name.s);
    if (status != CLI_DONE) {
        return status;
    }
    mu_auto_free char *path = mu_xasprintf("/muster/secrets/%s", name.s);
    struct cli_reply r;
    status = cli_ask(s, "DELETE", path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(r.json));
    } else if (status == CLI_DONE) {
        cli_say(s, "The secret %s is deleted.", name.s);
    }
    cli_reply_release(&r);
    return status;
}
