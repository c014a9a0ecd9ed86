/* See certificates.h. */
#include "cli/https/certificates.h"

#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/documents/clean_text.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "system/clock.h"

static json_t *ask_https(struct cli_session *s,
                         const char *method,
                         const char *path,
                         const json_t *body,
                         int *out_status)
{
    return cli_ask_plugin(s, method, path, body,
                          "The master lacks the extension certificates.", out_status);
}

static bool
add_file_member(struct cli_session *s, json_t *body, const char *member, const char *path)
{
    mu_auto_free char *text = NULL;
    struct mu_error err;
    if (cli_text_read(path, &text, &err) < 0) {
        cli_error(s, "%s.", err.text);
        if (strcmp(member, "pem") == 0) {
            cli_hint(s, "The file must be PEM. 'openssl pkcs12 -nodes -in FILE' converts "
                        "a .pfx file.");
        }
        return false;
    }
    size_t len = strlen(text);
    while (len > 0 && text[len - 1] == '\n') {
        len--;
    }
    return json_object_set_new(body, member, json_stringn(text, len)) == 0;
}

static bool fill_https_body(struct cli_session *s, json_t *body)
{
    /* In the order of the options. */
    static const char *const members[] = {"email", "directory", "staging",   "trust",
                                          "eab",   "provider",  "variables", "unchecked"};
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        enum cli_option option = (enum cli_option)(CLI_HTTPS_EMAIL + i);
        enum cli_kind kind = cli_option_row(option)->kind;
        const char *text = cli_value(&s->args, option);
        if (!cli_has(&s->args, option)) {
            continue;
        }
        if (kind == CLI_FILE) {
            if (!add_file_member(s, body, members[i], text)) {
                return false;
            }
        } else if (json_object_set_new(body, members[i],
                                       kind == CLI_TEXT ? json_string(text)
                                                        : json_true()) < 0) {
            cli_error(s, "--%s is not UTF-8.", members[i]);
            return false;
        }
    }
    return s->args.words.count < 2 || add_file_member(s, body, "pem", s->args.words.v[1]);
}

int cli_https_change(struct cli_session *s)
{
    static const struct https_form {
        const char *verb, *method, *path, *tail, *needs, *question;
    } forms[] = {
        {"enable", "PUT", "https", "", "email", NULL},
        {"disable", "DELETE", "https", "", NULL,
         "Stop serving all certificates that Muster has ordered?"},
        {"dns", "PUT", "https/zones/", "", "provider", NULL},
        {"console", "PUT", "https/console/", "", NULL, NULL},
        {"renew", "POST", "certificates/", "/renew", NULL, NULL},
        {"set", "PUT", "certificates/", "", NULL, NULL},
        {"remove", "DELETE", "certificates/", "", NULL, NULL},
    };
    const struct https_form *f = forms;
    while (strcmp(f->verb, strchr(s->command->name, ' ') + 1) != 0) {
        f++;
    }
    json_auto_t *body = json_object();
    bool removes = cli_has(&s->args, CLI_HTTPS_REMOVE);
    if (!fill_https_body(s, body) ||
        (f->question != NULL && !cli_has(&s->args, CLI_YES) &&
         !cli_confirm(s, f->question))) {
        return CLI_FAILED;
    }
    if (removes && json_object_size(body) > 0) {
        cli_error(s, "--remove takes neither --provider nor --login.");
        return CLI_USAGE;
    }
    if (!removes && f->needs != NULL && json_object_get(body, f->needs) == NULL) {
        cli_error(s, "--%s is missing. See 'muster help %s'.", f->needs,
                  s->command->name);
        return CLI_USAGE;
    }
    mu_auto_free char *name =
        cli_encode(s->args.words.count > 0 ? s->args.words.v[0] : "");
    mu_auto_free char *path = mu_xasprintf("/muster/%s%s%s", f->path, name, f->tail);
    int status;
    json_auto_t *answer =
        ask_https(s, removes ? "DELETE" : f->method, path, body, &status);
    if (answer != NULL) {
        cli_say(s, "%s", cli_text(answer, "message"));
    }
    return status;
}

/* ---- the list ---- */

/* Count the gateways that serve the certificate, and perhaps those that cannot. */
static size_t serving_gateways(const json_t *row, bool or_cannot)
{
    size_t i, count = 0;
    const json_t *g;
    json_array_foreach (json_object_get(row, "gateways"), i, g) {
        count += json_is_true(json_object_get(g, "serves")) ||
                 (or_cannot && !cli_is(g, "problem", ""));
    }
    return count;
}

static void
explain_certificate(struct cli_session *s, const json_t *row, __typeof__(cli_say) *print)
{
    const char *name = cli_text(row, "name");
    size_t i;
    const json_t *g;
    if (!cli_is(row, "reason", "")) {
        print(s, "%s %s: %s.", name,
              cli_is(row, "expires", "") ? "has no certificate" : "is not renewed",
              cli_text(row, "reason"));
    }
    if (!cli_is(row, "detail", "")) {
        print(s, "  lego: %s", cli_text(row, "detail"));
    }
    json_array_foreach (json_object_get(row, "gateways"), i, g) {
        if (!cli_is(g, "problem", "")) {
            print(s, "%s on %s: %s.", name, cli_text(g, "host"), cli_text(g, "problem"));
        }
    }
}

/* Like ask_https(), for the certificates of a group. */
static json_t *
ask_for_certificates(struct cli_session *s, const char *group, int *out_status)
{
    /* With --json, ask_https() would print the rows of all groups. */
    bool wants_json = s->wants_json;
    s->wants_json = false;
    json_t *answer = ask_https(s, "GET", "/muster/certificates", NULL, out_status);
    s->wants_json = wants_json;
    cli_keep_below(json_object_get(answer, "certificates"), group,
                   (const char *[]){"apps", NULL});
    if (answer != NULL && wants_json) {
        cli_print_json(s, answer);
        return NULL;
    }
    return answer;
}

int cli_certificate_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "NAME"},    {.title = "STATE"},    {.title = "SOURCE"},
        {.title = "EXPIRES"}, {.title = "GATEWAYS"}, {.title = "NEXT TRY (UTC)"}};
    int status;
    const char *group = s->args.words.count > 0 ? s->args.words.v[0] : "";
    json_auto_t *answer = ask_for_certificates(s, group, &status);
    const json_t *row, *rows = json_object_get(answer, "certificates");
    const char *zone;
    size_t i;
    if (json_array_size(rows) > 0) {
        struct cli_table t;
        cli_table_init(&t, columns, MU_COUNT_OF(columns));
        json_array_foreach (rows, i, row) {
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "name"));
            cli_table_add(&t, cli_is(row, "reason", "") ? CLI_PLAIN : CLI_RED,
                          cli_text(row, "state"));
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "source"));
            cli_table_addf(&t, CLI_PLAIN, "%.10s", cli_text(row, "expires"));
            cli_table_addf(&t, CLI_PLAIN, "%zu/%zu", serving_gateways(row, false),
                           json_array_size(json_object_get(row, "gateways")));
            cli_table_addf(&t, CLI_PLAIN, "%.16s", cli_text(row, "next_try"));
        }
        cli_print_table(s, &t);
    }
    json_array_foreach (rows, i, row) {
        explain_certificate(s, row, cli_say);
    }
    if (json_is_false(json_object_get(answer, "enabled"))) {
        cli_hint(s, "Muster orders no certificates. See 'muster help https enable'.");
    } else if (answer != NULL && json_array_size(rows) == 0) {
        cli_hint(s, "No app%s%s has a host name in 'expose'.",
                 group[0] != '\0' ? " of " : "", group);
    }
    if (!cli_is(answer, "directory", "")) {
        cli_say(s, "CA: %s, for %s", cli_text(answer, "directory"),
                cli_text(answer, "email"));
    }
    json_object_foreach (json_object_get(answer, "zones"), zone, row) {
        cli_say(s, "DNS zone: %s, at %s", zone, json_string_value(row));
    }
    if (!cli_is(answer, "console", "")) {
        cli_say(s, "Muster's page: https://%s", cli_text(answer, "console"));
    }
    return status;
}

/* ---- muster apply ---- */

struct certificate_look {
    struct cli_status_line line;
    const json_t *apps;
    json_t *rows;
};

static int look_at_certificates(void *arg)
{
    enum { CERTIFICATE_PATIENCE_MS = 40 * 1000 };
    struct certificate_look *l = arg;
    struct cli_session *s = l->line.s;
    struct cli_answer a = {0};
    struct mu_error err;
    json_auto_t *answer =
        cli_client_peek(s->client, "/muster/certificates", &a, &err) == 0
            ? json_loadb(mu_buf_str(&a.body), a.body.len, 0, NULL)
            : NULL;
    mu_buf_release(&a.body);
    json_t *row, *id;
    size_t i, k;
    bool waits = false;
    (void)json_array_clear(l->rows);
    json_array_foreach (json_object_get(answer, "certificates"), i, row) {
        bool is_ours = false;
        json_array_foreach (json_object_get(row, "apps"), k, id) {
            const json_t *app = json_is_string(id)
                                    ? cli_find(l->apps, "id", json_string_value(id))
                                    : NULL;
            is_ours = is_ours || (app != NULL && !cli_is(app, "action", "unlisted"));
        }
        if (is_ours && !cli_is(row, "state", "unused")) {
            (void)json_array_append(l->rows, row);
            waits = waits || cli_is(row, "state", "ordering") ||
                    (cli_is(row, "reason", "") &&
                     (cli_is(row, "expires", "") ||
                      serving_gateways(row, true) <
                          json_array_size(json_object_get(row, "gateways"))));
        }
    }
    if (!waits || cli_has(&s->args, CLI_DETACH) ||
        rt_clock_now_ms() - l->line.began_ms >= CERTIFICATE_PATIENCE_MS) {
        return CLI_DONE;
    }
    cli_status_line_show(&l->line, "Waiting for certificates");
    return CLI_LOOK_AGAIN;
}

void cli_certificates_report(struct cli_session *s, const json_t *apps)
{
    json_auto_t *rows = json_array();
    struct certificate_look l = {.apps = apps, .rows = rows};
    const json_t *row;
    size_t i;
    cli_status_line_begin(&l.line, s, "The order of certificates");
    (void)cli_wait(&l.line, look_at_certificates, &l);
    cli_status_line_clear(&l.line);
    cli_status_line_release(&l.line);
    json_array_foreach (rows, i, row) {
        explain_certificate(s, row, cli_hint);
        if (cli_is(row, "reason", "") && serving_gateways(row, false) == 0) {
            cli_hint(s,
                     "No gateway serves a certificate of %s yet. See 'muster certificate "
                     "list'.",
                     cli_text(row, "name"));
        } else if (cli_is(row, "reason", "") && !s->wants_json) {
            cli_say(s, "https://%s has its certificate.", cli_text(row, "name"));
        }
    }
}
